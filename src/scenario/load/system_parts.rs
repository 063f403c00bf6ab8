//! Separates the system of a preset or a scenario from its workload.

use super::workloads::{
    SYSTEM_KEYS, TIMEOUT_KEYS, TOKEN_KEY, any_namespace_has, has_own_value, namespace_paths,
    quoted_keys,
};
use crate::resolve::unknown_names::used_namespaces;
use crate::text::{Diagnostic, Document, Entry, LoadError, Node, SourceRange, Table, Value};

/// The table with the delay of each kind of message. It belongs to the system rather than to the
/// network of the workload, because these delays include the processing time of the system.
const LEGS: &str = "network.legs";

/// Removes the system from a scenario, so that only its workload remains. Returns the paths of the
/// removed values that the user wrote: nobody needs to be told that a system replaces a preset.
pub(super) fn remove_system(document: &mut Document) -> Vec<String> {
    let mut paths = vec!["site".to_owned(), LEGS.to_owned()];
    paths.extend(namespace_paths(document, &SYSTEM_KEYS));

    for path in namespace_paths(document, &TIMEOUT_KEYS) {
        if !has_own_value(document, &path) {
            paths.push(path);
        }
    }

    // The token of an extended preset belongs to that system. Other systems may not support it.
    for client in quoted_keys(document, "client") {
        let path = format!("client.{client}.{TOKEN_KEY}");
        if let Some(token) = document.get(&path)
            && document.is_from_preset(&token.place)
        {
            paths.push(path);
        }
    }

    let mut removed = Vec::new();
    for path in paths {
        if let Some(node) = document.take(&path)
            && !is_all_from_preset(&node, document)
        {
            removed.push(path);
        }
    }
    removed
}

pub(super) fn is_all_from_preset(node: &Node, document: &Document) -> bool {
    match node.as_table() {
        Some(table) if !table.is_empty() => table
            .iter()
            .all(|entry| is_all_from_preset(&entry.node, document)),
        _ => document.is_in_preset(&node.place),
    }
}

/// Reduces a preset or a scenario to its system, so that `workload` can be layered over it.
///
/// The single namespace of `base` is copied to each namespace of the workload, and the session
/// token of `base` to each of `session_clients`. `name` is what `notes` call the system.
pub(super) fn extract_system(
    mut base: Document,
    name: &str,
    workload: &Document,
    session_clients: &[&Entry],
    notes: &mut Vec<String>,
) -> Result<Document, LoadError> {
    if base.get("fault").is_some() || any_namespace_has(&base, "outages") {
        notes.push(format!(
            "`{name}` runs without its own faults: the scenario defines them"
        ));
    }

    let mut root = Table::default();
    let namespace = take_namespace(&mut base).map_err(|error| base.failure(error))?;
    root.push(copy_to_each_namespace(&namespace, workload));

    if let Some(sites) = base.take("site") {
        root.push(entry("site", sites));
    }
    // Replicas may stand at locations that the system defines itself.
    if let Some(locations) = base.take("locations.own") {
        root.push(nested_entry("locations", "own", locations));
    }
    if let Some(legs) = base.take(LEGS) {
        root.push(nested_entry("network", "legs", legs));
    }
    if let Some(token) = session_token(&base) {
        root.push(clients_with_token(token, session_clients));
    }

    base.replace_root(root);
    Ok(base)
}

/// Takes the only namespace of a system, without the keys that belong to a workload.
fn take_namespace(system: &mut Document) -> Result<Node, Diagnostic> {
    let names = quoted_keys(system, "namespace");
    let [name] = &names[..] else {
        let count = names.len();
        let message = format!("a system needs exactly one namespace; this one has {count}");
        let help = "only a single store can take another workload; leave this one out of the \
                    list, and run it by itself";
        let place = system.place_of("namespace");
        return Err(Diagnostic::new_with_help(message, place, help));
    };

    let mut namespace = system
        .take(&format!("namespace.{name}"))
        .expect("the name was just read from this table");
    if let Value::Table(table) = &mut namespace.value {
        table.retain(|key| SYSTEM_KEYS.contains(&key) || TIMEOUT_KEYS.contains(&key));
    }
    Ok(namespace)
}

/// The table `namespace`, with a copy of `template` for each namespace of the workload.
fn copy_to_each_namespace(template: &Node, workload: &Document) -> Entry {
    let mut namespaces = Table::default();
    for name in namespace_names(workload) {
        namespaces.put(entry(name, template.clone()));
    }
    table_entry("namespace", namespaces, &template.place)
}

/// The names of the namespaces that a workload defines. If it defines none, the names that its
/// clients refer to; a name then appears once for each use.
fn namespace_names(workload: &Document) -> Vec<&str> {
    let defined: Vec<&str> = workload
        .entries("namespace")
        .map(|entry| entry.key.as_str())
        .collect();
    if !defined.is_empty() {
        return defined;
    }

    let used = used_namespaces(workload);
    used.into_iter().filter_map(Node::as_str).collect()
}

/// The token of the first client that has one.
pub(super) fn session_token(system: &Document) -> Option<&Node> {
    system
        .entries("client")
        .find_map(|client| client.node.get(TOKEN_KEY))
}

/// The table `client`, which gives the token to each of `session_clients`.
pub(super) fn clients_with_token(token: &Node, session_clients: &[&Entry]) -> Entry {
    let mut clients = Table::default();
    for client in session_clients {
        let keys = Table::from_iter([entry(TOKEN_KEY, token.clone())]);
        clients.push(table_entry(&client.key, keys, &client.key_place));
    }
    table_entry("client", clients, &token.place)
}

/// Creates an entry. Its key is not written in any text, so the key gets the place of the value.
pub(super) fn entry(key: &str, node: Node) -> Entry {
    Entry {
        key: key.to_owned(),
        key_place: node.place.clone(),
        node,
    }
}

fn table_entry(key: &str, table: Table, place: &SourceRange) -> Entry {
    entry(key, Node::table(table, place.clone()))
}

/// The entry `outer.inner = node`.
fn nested_entry(outer: &str, inner: &str, node: Node) -> Entry {
    let place = node.place.clone();
    table_entry(outer, Table::from_iter([entry(inner, node)]), &place)
}
