//! The workload of a scenario, as opposed to the system that stores its data: clients, keys,
//! locations, network and faults.

use indexmap::IndexSet;

use crate::text::{Document, quoted};

/// Keys of `[namespace.NAME]` by which workloads are compared.
const WORKLOAD_KEYS: [&str; 1] = ["keys"];
/// Keys of `[namespace.NAME]` that a system supplies, unless the workload has values of its own.
/// Those in a preset always belong to its system.
pub(super) const TIMEOUT_KEYS: [&str; 2] = ["timeout", "write_timeout"];
/// Paths outside the namespaces by which workloads are compared. Clients are compared, too, but key
/// by key.
const WORKLOAD_TABLES: [&str; 6] = [
    "locations.edges",
    "network",
    "traffic",
    "peak",
    "fault",
    "start",
];

/// The paths `namespace.NAME.KEY` for all namespaces of a document and all `keys`, whether they
/// have a value or not.
pub(super) fn namespace_paths(document: &Document, keys: &[&str]) -> Vec<String> {
    let mut paths = Vec::new();
    for name in quoted_keys(document, "namespace") {
        for key in keys {
            paths.push(format!("namespace.{name}.{key}"));
        }
    }
    paths
}

/// The namespaces that two scenarios have in common, quoted for paths.
pub(super) fn common_namespaces(first: &Document, second: &Document) -> Vec<String> {
    let second_names = quoted_keys(second, "namespace");
    let mut names = quoted_keys(first, "namespace");
    names.retain(|name| second_names.contains(name));
    names
}

/// The paths of the values that define the workload of a scenario in these namespaces.
pub(super) fn workload_paths(document: &Document, namespaces: &[String]) -> IndexSet<String> {
    let mut paths = IndexSet::from(WORKLOAD_TABLES.map(str::to_owned));

    for name in namespaces {
        for key in WORKLOAD_KEYS {
            paths.insert(format!("namespace.{name}.{key}"));
        }
        for key in TIMEOUT_KEYS {
            let path = format!("namespace.{name}.{key}");
            if is_set_by_user(document, &path) {
                paths.insert(path);
            }
        }
    }

    for name in quoted_keys(document, "client") {
        let client = format!("client.{name}");
        for key in quoted_keys(document, &client) {
            paths.insert(format!("{client}.{key}"));
        }
    }
    paths
}

/// Whether there is a value at a path, and it is not that of a preset.
pub(super) fn is_set_by_user(document: &Document, path: &str) -> bool {
    let value = document.get(path);
    value.is_some_and(|value| !document.is_in_preset(&value.span))
}

/// The keys of the table at a path, quoted for paths.
pub(super) fn quoted_keys(document: &Document, path: &str) -> Vec<String> {
    document
        .entries(path)
        .map(|entry| quoted(&entry.key))
        .collect()
}
