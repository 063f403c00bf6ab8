//! The scenario of a session: the user's scenario with clients whose operations come from outside
//! the simulation.

use indexmap::IndexSet;

use crate::args::ServeArgs;
use edgelag_command::failure::CliError;
use edgelag_command::source;
use edgelag_command::source::Loaded;
use edgelag_core::base::{LocationIx, NamespaceIx, PopulationIx, SourceFile};
use edgelag_core::case::{Case, Population};
use edgelag_scenario::{Scenario, Setting, load, quoted};

/// The number of keys in a session without traffic, unless the scenario has more.
const KEYS: usize = 100_000;

/// The names of the clients whose operations come from outside begin with this.
pub(super) const OUTSIDE: &str = "outside ";

/// The scenario of a session.
pub(super) struct Session {
    pub(super) case: Case,
    /// The merged text, from which the session can be repeated.
    pub(super) text: String,
    /// The files that the scenario names.
    pub(super) files: Vec<(String, SourceFile)>,
    /// For each namespace, the clients whose operations come from outside.
    pub(super) outside: Vec<PopulationIx>,
    /// The locations where the scenario has clients, in its order.
    pub(super) client_locations: Vec<LocationIx>,
}

/// The scenario that repeats a session, with the files that it names.
pub(super) struct ReplayScenario {
    pub(super) scenario: Scenario,
    pub(super) files: Vec<(String, SourceFile)>,
}

impl Session {
    /// Loads the scenario and adds the clients.
    pub(super) fn load(args: &ServeArgs) -> Result<Session, CliError> {
        let Loaded {
            scenario, files, ..
        } = source::scenario(&args.scenario)?;
        check(&scenario, args.no_traffic)?;
        check_traffic(&scenario, args)?;
        let files: Vec<_> = files
            .into_iter()
            .map(|file| (file.name, file.content))
            .collect();
        let names = client_locations(&scenario.cases[0]);
        let settings = settings(&scenario, args);
        let mut scenario = load_text(&scenario.merged_toml, &settings, &files)?;
        let case = scenario.cases.remove(0);
        let position = |name: &String| case.locations.iter().position(|place| place.name == *name);
        let client_locations = names
            .iter()
            .filter_map(position)
            .map(LocationIx::from_position)
            .collect();
        let clients_of = |namespace: NamespaceIx| {
            let is_outside = |clients: &Population| {
                clients.name == outside_clients(&case.namespaces[namespace].name)
            };
            case.populations
                .iter()
                .position(is_outside)
                .map(PopulationIx::from_position)
        };
        let namespaces = (0..case.namespaces.len()).map(NamespaceIx::from_position);
        let outside = namespaces.filter_map(clients_of).collect();
        Ok(Session {
            text: scenario.merged_toml,
            case,
            files,
            outside,
            client_locations,
        })
    }

    /// The name of a location.
    pub(super) fn location(&self, location: LocationIx) -> &str {
        &self.case.locations[location].name
    }
}

/// The names of the locations where a case has clients.
fn client_locations(case: &Case) -> IndexSet<String> {
    let locations = case.populations.iter().flat_map(|clients| &clients.at);
    locations
        .map(|location| case.locations[*location].name.clone())
        .collect()
}

/// Loads a scenario with settings of this command.
pub(super) fn load_text(
    text: &str,
    settings: &[String],
    files: &[(String, SourceFile)],
) -> Result<Scenario, CliError> {
    let settings: Vec<_> = settings
        .iter()
        .map(|setting| Setting::new("serve", setting))
        .collect();
    load("session", text.as_bytes(), &settings, &|name| {
        find_file(files, name)
    })
    .map_err(|errors| CliError::User(format!("{}\n", errors.to_string().trim_end())))
}

/// One of the files that were read with the scenario.
pub(super) fn find_file(
    files: &[(String, SourceFile)],
    wanted: &str,
) -> Result<SourceFile, String> {
    let found = files.iter().find(|(name, _)| name == wanted);
    found
        .map(|(_, file)| file.clone())
        .ok_or_else(|| "it was not read before".to_owned())
}

/// The name of the clients of a namespace whose operations come from outside.
fn outside_clients(namespace: &str) -> String {
    format!("{OUTSIDE}{namespace}")
}

/// Rejects scenarios that cannot be served.
fn check(scenario: &Scenario, no_traffic: bool) -> Result<(), CliError> {
    let [case] = &scenario.cases[..] else {
        return Err(CliError::user(format!(
            "`serve` needs a single system, but the scenario has {} cases\n  = help: use a \
             scenario without `sweep`, `variant` and `compare`",
            scenario.cases.len()
        )));
    };
    if let Some(merging) = case
        .namespaces
        .iter()
        .find(|namespace| namespace.conflicts.merges())
    {
        return Err(CliError::user(format!(
            "the replicas of namespace `{}` merge concurrent writes; `serve` cannot merge values",
            merging.name
        )));
    }
    if let Some(fed) = case
        .namespaces
        .iter()
        .find(|namespace| namespace.change_stream.is_some())
    {
        return Err(CliError::user(format!(
            "the values of namespace `{}` arrive from another one, which `serve` does not \
             support\n  = help: remove `source`",
            fed.name
        )));
    }
    if !no_traffic && let Some((_, flow)) = case.reported_flows().next() {
        return Err(CliError::user(format!(
            "clients `{}` have `steps`, which `serve` does not simulate\n  = help: remove all \
             simulated clients: --no-traffic",
            flow.name
        )));
    }
    let reads_several =
        |clients: &&Population| case.step_of(clients).is_some_and(|step| step.keys > 1);
    if let Some(clients) = case
        .populations
        .iter()
        .find(reads_several)
        .filter(|_| !no_traffic)
    {
        return Err(CliError::user(format!(
            "clients `{}` read several keys at once, which `serve` does not support\n  = help: \
             remove all simulated clients: --no-traffic",
            clients.name
        )));
    }
    let lists = |clients: &&Population| clients.lists_keys();
    if let Some(clients) = case.populations.iter().find(lists).filter(|_| !no_traffic) {
        return Err(CliError::user(format!(
            "clients `{}` list keys, which `serve` does not simulate\n  = help: remove all \
             simulated clients: --no-traffic",
            clients.name
        )));
    }
    match case.trace_clients().next() {
        Some(clients) if !no_traffic => Err(CliError::user(format!(
            "clients `{}` replay a trace, which `serve` does not support\n  = help: remove all \
             simulated clients: --no-traffic",
            clients.name
        ))),
        _ => Ok(()),
    }
}

/// Rejects a session with more reads than the scenario allows. A run would simulate a sample.
fn check_traffic(scenario: &Scenario, args: &ServeArgs) -> Result<(), CliError> {
    let clients = scenario.cases[0].populations.iter();
    let rate: f64 = clients.map(Population::reads_per_second).sum();
    let reads = rate * args.horizon.as_secs_f64();
    let limit = scenario.max_operations as f64;
    if args.no_traffic || reads <= limit {
        return Ok(());
    }

    Err(CliError::user(format!(
        "the clients of the scenario would read {reads:.1e} times in this session, and `serve` \
         simulates every read; the limit is {limit:.1e}\n  = help: remove all simulated clients, so \
         that only your own reads fill the caches: --no-traffic\n  = help: or end the session \
         earlier: --horizon TIME"
    )))
}

/// The settings that turn a scenario into that of a session. At first, no key exists and the caches
/// are empty. Simulated clients only read, so that all values come from outside.
fn settings(scenario: &Scenario, args: &ServeArgs) -> Vec<String> {
    let case = &scenario.cases[0];
    let horizon = args.horizon.as_secs_f64();
    let mut settings: Vec<String> = ["start=cold", "warmup=0s", "trials=1", "require=[]"]
        .map(str::to_owned)
        .into();
    settings.push(format!("horizon={horizon}s"));
    // An operation from outside can name any key at any time.
    settings.push("sample=off".to_owned());
    if case.objective.is_some() {
        // Like a goal, it may name clients that the session does not have. This removes `maximise`,
        // too.
        settings.push("minimise=off".to_owned());
    }
    let tables = case.namespaces.iter().enumerate().map(|(at, namespace)| {
        let name = quoted(&outside_clients(&namespace.name));
        (
            name,
            outside_table(scenario, NamespaceIx::from_position(at)),
        )
    });
    for namespace in &case.namespaces {
        let keys = format!("namespace.{}.keys", quoted(&namespace.name));
        settings.push(format!("{keys}.existing=0"));
        if args.no_traffic && namespace.catalogue.count() < KEYS {
            settings.push(format!("{keys}.count={KEYS}"));
        }
    }
    if args.no_traffic {
        let tables: Vec<String> = tables
            .map(|(name, table)| format!("{name} = {table}"))
            .collect();
        settings.push(format!("client={{ {} }}", tables.join(", ")));
        return settings;
    }
    let read_only = |clients: &Population| {
        let table = read_only_table(scenario, clients);
        format!("client.{}={table}", quoted(&clients.name))
    };
    let arriving = case
        .populations
        .iter()
        .filter(|clients| !clients.follows_a_step());
    settings.extend(arriving.map(read_only));
    settings.extend(tables.map(|(name, table)| format!("client.{name}={table}")));
    settings
}

/// Keys of `[client.NAME]` that concern writes.
const WRITING: [&str; 9] = [
    "writes",
    "updates",
    "deletes",
    "lists",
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

    if let Some(toml::Value::Table(sessions)) = table.get_mut("sessions") {
        sessions.remove("read_back");
    }
    table
}

/// The table of some clients without some keys and with other settings.
pub(super) fn clients_with(
    scenario: &Scenario,
    clients: &Population,
    removed: &[&str],
    added: &str,
) -> toml::Value {
    let path = format!("client.{}", quoted(&clients.name));
    let mut table: toml::Table = scenario.single_case(0, 0).read(&path).unwrap_or_default();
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
        .map(|place| place.name.as_str())
        .collect();
    let similar = case
        .populations
        .iter()
        .find(|clients| clients.namespace == namespace);
    let access = similar.and_then(|clients| {
        let access = scenario
            .single_case(0, 0)
            .toml_at(&format!("client.{}.access", quoted(&clients.name)))?;
        Some(format!(", access = {access}"))
    });
    format!(
        "{{ at = {}, namespace = {}, arrivals.poisson = \"0/s\"{} }}",
        toml::Value::from(locations),
        toml::Value::from(case.namespaces[namespace].name.as_str()),
        access.unwrap_or_default()
    )
}
