//! The workload of a scenario, as opposed to the system that stores its data: clients, keys,
//! locations, network and faults.

use indexmap::IndexSet;

use crate::text::{Document, quoted};

/// Keys of `[namespace.NAME]` that belong to the system. All others belong to the workload.
pub(crate) const SYSTEM_KEYS: [&str; 9] = [
    "replicas",
    "replication",
    "catch_up",
    "cache",
    "conflicts",
    "quota",
    "limits",
    "price",
    "updates",
];
/// Keys of `[namespace.NAME]` by which workloads are compared.
const WORKLOAD_KEYS: [&str; 3] = ["keys", "outages", "timeout"];
/// Other tables by which workloads are compared, except clients.
const WORKLOAD_TABLES: [&str; 4] = ["locations.edges", "network", "fault", "start"];

/// The paths of the tables `parent.NAME.key`, for all names.
pub(crate) fn paths(document: &Document, parent: &str, keys: &[&str]) -> Vec<String> {
    let names = table_keys(document, parent).into_iter();
    names
        .flat_map(|name| keys.iter().map(move |key| format!("{parent}.{name}.{key}")))
        .collect()
}

/// The namespaces that two scenarios have in common, quoted for paths.
pub(crate) fn common_namespaces(a: &Document, b: &Document) -> Vec<String> {
    let others = table_keys(b, "namespace");
    table_keys(a, "namespace")
        .into_iter()
        .filter(|name| others.contains(name))
        .collect()
}

/// The paths of the values that define the workload of a scenario in these namespaces.
pub(crate) fn workload_paths(document: &Document, namespaces: &[String]) -> IndexSet<String> {
    let of_namespace = |name: &String| WORKLOAD_KEYS.map(|key| format!("namespace.{name}.{key}"));
    let of_client = |name: String| {
        let client = format!("client.{name}");
        // A session token belongs to the client library of the system.
        let keys = table_keys(document, &client)
            .into_iter()
            .filter(|key| key != "token");
        keys.map(|key| format!("{client}.{key}"))
            .collect::<Vec<_>>()
    };
    let tables = WORKLOAD_TABLES.map(str::to_owned).into_iter();
    let clients = table_keys(document, "client")
        .into_iter()
        .flat_map(of_client);
    tables
        .chain(namespaces.iter().flat_map(of_namespace))
        .chain(clients)
        .collect()
}

/// The keys of the table at a path, quoted for paths.
pub(crate) fn table_keys(document: &Document, path: &str) -> Vec<String> {
    document
        .entries(path)
        .map(|entry| quoted(&entry.key))
        .collect()
}
