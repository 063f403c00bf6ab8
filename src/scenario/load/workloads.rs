//! Identifies a scenario's workload settings (clients, keys, locations, network, and faults), so
//! that workloads can be compared independently of the storage system.

use indexmap::IndexSet;

use crate::text::{Document, quoted};

/// The `[namespace.NAME]` keys included in a workload comparison.
const WORKLOAD_KEYS: [&str; 1] = ["keys"];
/// The timeout keys in `[namespace.NAME]`. They count as workload settings if the user sets them,
/// and as system settings if they come from a preset.
pub(super) const TIMEOUT_KEYS: [&str; 2] = ["timeout", "write_timeout"];
/// The non-namespace paths included in a workload comparison. Clients are compared separately, key
/// by key.
const WORKLOAD_TABLES: [&str; 6] = [
    "locations.edges",
    "network",
    "traffic",
    "peak",
    "fault",
    "start",
];

/// Returns the path `namespace.NAME.KEY` for every namespace in `document` and every key in `keys`,
/// whether or not the path has a value.
pub(super) fn namespace_paths(document: &Document, keys: &[&str]) -> Vec<String> {
    let mut paths = Vec::new();
    for name in quoted_keys(document, "namespace") {
        for key in keys {
            paths.push(format!("namespace.{name}.{key}"));
        }
    }
    paths
}

/// Returns the namespace names that appear in both documents, quoted for use in paths.
pub(super) fn common_namespaces(first: &Document, second: &Document) -> Vec<String> {
    let second_names = quoted_keys(second, "namespace");
    let mut names = quoted_keys(first, "namespace");
    names.retain(|name| second_names.contains(name));
    names
}

/// Returns the paths that define the workload in `document`, skipping any namespace not in
/// `namespaces`.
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

/// Returns true if `path` has a value that doesn't come from a preset.
pub(super) fn is_set_by_user(document: &Document, path: &str) -> bool {
    let value = document.get(path);
    value.is_some_and(|value| !document.is_in_preset(&value.span))
}

/// Returns the keys in the table at `path`, quoted for use in paths.
pub(super) fn quoted_keys(document: &Document, path: &str) -> Vec<String> {
    document
        .entries(path)
        .map(|entry| quoted(&entry.key))
        .collect()
}
