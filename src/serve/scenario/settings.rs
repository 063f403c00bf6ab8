//! Builds the setting overrides that adapt the user's scenario for serving.

use edgelag_base::NamespaceIx;
use edgelag_model::case::ClientGroup;
use edgelag_scenario::{Scenario, quoted};

use crate::args::ServeArgs;

/// Minimum key count per namespace under `--no-traffic`.
const MIN_KEYS: usize = 100_000;

/// Name prefix that identifies external client groups.
pub(crate) const EXTERNAL_PREFIX: &str = "outside ";

pub(super) fn external_group_name(namespace: &str) -> String {
    format!("{EXTERNAL_PREFIX}{namespace}")
}

/// Returns the overrides needed to serve `scenario`.
///
/// Sessions start with no keys and cold caches. Simulated clients become read-only, so every value
/// comes from an external write.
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
    // Sampling won't work, because an external operation can touch any key at any time.
    settings.push("sample=off".to_owned());
    if case.objective.is_some() {
        // Disable the optimization objective. Like a threshold, it may refer to a client group that
        // doesn't exist in the served scenario.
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

/// Returns two overrides that replace a client group's table. The first removes the old table,
/// which would otherwise be merged with the new one.
fn replace_client_group(name: &str, table: &toml::Value) -> [String; 2] {
    let path = format!("client.{}", quoted(name));
    [format!("{path}={{}}"), format!("{path}={table}")]
}

/// Write-related keys in `[client.NAME]`.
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

/// Returns the group's TOML table with all write settings removed.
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

/// Returns the group's TOML table with `removed_keys` dropped and `extra_toml` added.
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

/// Builds the inline table for a namespace's external client group. The group spans all locations
/// and inherits its `access` delay from the namespace's first simulated group.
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
