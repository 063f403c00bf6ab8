//! The settings that turn the user's scenario into the served one.

use edgelag_base::NamespaceIx;
use edgelag_model::case::ClientGroup;
use edgelag_scenario::{Scenario, quoted};

use crate::args::ServeArgs;

/// The number of keys in a session without traffic, unless the scenario has more.
const MIN_KEYS: usize = 100_000;

/// The names of the clients whose operations come from outside begin with this.
pub(crate) const EXTERNAL_PREFIX: &str = "outside ";

/// The name of the clients of a namespace whose operations come from outside.
pub(super) fn external_group_name(namespace: &str) -> String {
    format!("{EXTERNAL_PREFIX}{namespace}")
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
        if args.no_traffic && namespace.catalog.count() < MIN_KEYS {
            settings.push(format!("{keys}.count={MIN_KEYS}"));
        }
    }

    let mut external_groups = Vec::new();
    for (position, namespace) in case.namespaces.iter().enumerate() {
        let name = quoted(&external_group_name(&namespace.name));
        let table = external_group_table(scenario, NamespaceIx::from_position(position));
        external_groups.push(format!("{name}={table}"));
    }
    if args.no_traffic {
        settings.push("client={}".to_owned());
        settings.push(format!("client={{ {} }}", external_groups.join(", ")));
        return settings;
    }

    for group in &case.client_groups {
        if !group.is_triggered() {
            let table = read_only_table(scenario, group);
            settings.extend(replace_client_group(&group.name, &table));
        }
    }
    for assignment in external_groups {
        settings.push(format!("client.{assignment}"));
    }
    settings
}

/// The assignments that replace the table of some clients, instead of merging into it.
fn replace_client_group(name: &str, table: &toml::Value) -> [String; 2] {
    let path = format!("client.{}", quoted(name));
    [format!("{path}={{}}"), format!("{path}={table}")]
}

/// Keys of `[client.NAME]` that concern writes.
const WRITE_SETTINGS: [&str; 8] = [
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
fn read_only_table(scenario: &Scenario, group: &ClientGroup) -> toml::Value {
    let mut table = patched_client_table(scenario, group, &WRITE_SETTINGS, "");
    let has_traffic = ["reads", "arrivals", "trace"]
        .iter()
        .any(|key| table.get(key).is_some());
    if !has_traffic {
        table = patched_client_table(scenario, group, &WRITE_SETTINGS, "reads = \"0/s\"");
    }
    table
}

/// The table of some clients without some keys and with other settings.
pub(crate) fn patched_client_table(
    scenario: &Scenario,
    group: &ClientGroup,
    removed_keys: &[&str],
    extra_toml: &str,
) -> toml::Value {
    let path = format!("client.{}", quoted(&group.name));
    let mut table: toml::Table = scenario.single_case(0).read(&path).unwrap_or_default();
    table.retain(|key, _| !removed_keys.contains(&key));
    table.extend(extra_toml.parse::<toml::Table>().unwrap_or_default());
    table.into()
}

/// The table of the clients at all locations whose operations come from outside. Their `access`
/// delay is that of the first simulated clients of the namespace.
fn external_group_table(scenario: &Scenario, namespace: NamespaceIx) -> String {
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

    let first_group = case
        .client_groups
        .iter()
        .find(|group| group.namespace == namespace);
    if let Some(group) = first_group {
        let path = format!("client.{}.access", quoted(&group.name));
        if let Some(access) = scenario.single_case(0).toml_at(&path) {
            table += &format!(", access = {access}");
        }
    }
    format!("{{ {table} }}")
}
