//! The settings that turn the user's scenario into the served one.

use edgelag_base::NamespaceIx;
use edgelag_model::case::Population;
use edgelag_scenario::{Scenario, quoted};

use crate::args::ServeArgs;

/// The number of keys in a session without traffic, unless the scenario has more.
const KEYS: usize = 100_000;

/// The names of the clients whose operations come from outside begin with this.
pub(crate) const OUTSIDE: &str = "outside ";

/// The name of the clients of a namespace whose operations come from outside.
pub(super) fn outside_clients(namespace: &str) -> String {
    format!("{OUTSIDE}{namespace}")
}

/// At first, no key exists and the caches are empty. Simulated clients only read, so that all
/// values come from outside.
pub(super) fn settings(scenario: &Scenario, args: &ServeArgs) -> Vec<String> {
    let case = &scenario.cases[0];
    let mut settings: Vec<String> = [
        "start=cold",
        "warmup=0s",
        "trials=1",
        "require=[]",
        "show=[]",
    ]
    .map(str::to_owned)
    .into();
    settings.push(format!("duration={}s", args.duration.as_secs_f64()));
    // An operation from outside can name any key at any time.
    settings.push("sample=off".to_owned());
    if case.objective.is_some() {
        // Like a threshold, it may name clients that the session does not have.
        settings.extend(["minimize=off", "maximize=off"].map(str::to_owned));
    }

    for namespace in &case.namespaces {
        let keys = format!("namespace.{}.keys", quoted(&namespace.name));
        settings.push(format!("{keys}.existing=0"));
        if args.no_traffic && namespace.catalog.count() < KEYS {
            settings.push(format!("{keys}.count={KEYS}"));
        }
    }

    let mut outside = Vec::new();
    for (position, namespace) in case.namespaces.iter().enumerate() {
        let name = quoted(&outside_clients(&namespace.name));
        let table = outside_table(scenario, NamespaceIx::from_position(position));
        outside.push(format!("{name}={table}"));
    }
    if args.no_traffic {
        settings.push("client={}".to_owned());
        settings.push(format!("client={{ {} }}", outside.join(", ")));
        return settings;
    }

    for clients in &case.populations {
        if !clients.is_triggered() {
            let table = read_only_table(scenario, clients);
            settings.extend(replace_clients(&clients.name, &table));
        }
    }
    for assignment in outside {
        settings.push(format!("client.{assignment}"));
    }
    settings
}

/// The assignments that replace the table of some clients, instead of merging into it.
fn replace_clients(name: &str, table: &toml::Value) -> [String; 2] {
    let path = format!("client.{}", quoted(name));
    [format!("{path}={{}}"), format!("{path}={table}")]
}

/// Keys of `[client.NAME]` that concern writes.
const WRITING: [&str; 8] = [
    "writes",
    "updates",
    "deletes",
    "mix",
    "write_keys",
    "think",
    "expires",
    "primary_after_write",
];

/// The table of some clients, changed so that they only read.
fn read_only_table(scenario: &Scenario, clients: &Population) -> toml::Value {
    let mut table = clients_with(scenario, clients, &WRITING, "");
    let has_traffic = ["reads", "arrivals", "trace"]
        .iter()
        .any(|key| table.get(key).is_some());
    if !has_traffic {
        table = clients_with(scenario, clients, &WRITING, "reads = \"0/s\"");
    }
    table
}

/// The table of some clients without some keys and with other settings.
pub(crate) fn clients_with(
    scenario: &Scenario,
    clients: &Population,
    removed: &[&str],
    added: &str,
) -> toml::Value {
    let path = format!("client.{}", quoted(&clients.name));
    let mut table: toml::Table = scenario.single_case(0).read(&path).unwrap_or_default();
    table.retain(|key, _| !removed.contains(&key));
    table.extend(added.parse::<toml::Table>().unwrap_or_default());
    table.into()
}

/// The table of the clients at all locations whose operations come from outside. Their `access`
/// delay is that of the first simulated clients of the namespace.
fn outside_table(scenario: &Scenario, namespace: NamespaceIx) -> String {
    let case = &scenario.cases[0];
    let locations: Vec<&str> = case
        .locations
        .iter()
        .filter(|location| !location.is_node())
        .map(|location| location.name.as_str())
        .collect();
    let mut table = format!(
        "at = {}, namespace = {}, arrivals.poisson = \"0/s\"",
        toml::Value::from(locations),
        toml::Value::from(case.namespaces[namespace].name.as_str()),
    );

    let similar = case
        .populations
        .iter()
        .find(|clients| clients.namespace == namespace);
    if let Some(clients) = similar {
        let path = format!("client.{}.access", quoted(&clients.name));
        if let Some(access) = scenario.single_case(0).toml_at(&path) {
            table += &format!(", access = {access}");
        }
    }
    format!("{{ {table} }}")
}
