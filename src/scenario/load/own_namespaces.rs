//! A preset is a store with an example workload. A file that extends it with namespaces of its own
//! wants the store, but seldom the example.

use super::sweep::is_swept;
use super::system_parts::{clients_with_token, entry, is_all_from_preset, session_token};
use crate::resolve::unknown_names::used_namespaces;
use crate::text::{Document, Entry, Node, Table, Value, quoted};

/// The name of the main namespace of every preset.
const EXAMPLE: &str = "kv";

/// Prepares a preset, which other files may have changed, for the `file` that is about to be layered
/// over it.
///
/// Each new namespace without a complete store gets that of the preset. The namespaces and the
/// clients of the preset are then removed, unless a file builds on them.
pub(super) fn share_store_of_preset(preset: &mut Document, file: &Document) {
    let Some(mut store) = preset.get(&format!("namespace.{EXAMPLE}")).cloned() else {
        return;
    };

    let mut names = new_namespaces_without_store(file, preset);
    // A name that nothing refers to is probably misspelt, and is better reported.
    names.retain(|name| refers_to(file, name));

    let is_one_of_them = |name: &Node| name.as_str().is_some_and(|name| names.contains(&name));
    if !used_namespaces(file).into_iter().any(is_one_of_them) {
        return;
    }

    if let Value::Table(table) = &mut store.value {
        table.take("keys");
    }
    let copies = names.iter().map(|name| entry(name, store.clone()));
    let namespaces = Node::table(copies.collect(), store.place.clone());
    let mut additions = Table::from_iter([entry("namespace", namespaces)]);

    if let Some(token) = session_token(preset) {
        let clients: Vec<&Entry> = file
            .entries("client")
            .filter(|client| {
                client
                    .node
                    .get("sessions")
                    .is_some_and(|node| !node.is_off())
            })
            .filter(|client| names.iter().any(|name| client.node.mentions(name)))
            .collect();
        additions.push(clients_with_token(token, &clients));
    }

    if has_only_example_workload(preset) && !builds_on_example(file, preset) {
        preset.take("namespace");
        preset.take("client");
    }
    preset.layer_table(additions, &[]);
}

fn new_namespaces_without_store<'f>(file: &'f Document, preset: &Document) -> Vec<&'f str> {
    let mut names = Vec::new();
    for Entry { key, node, .. } in file.entries("namespace") {
        let path = format!("namespace.{}", quoted(key));
        let has_replicas =
            node.get("replicas").is_some() || is_swept(file, &format!("{path}.replicas"));
        let has_store = has_replicas && node.get("replication").is_some();

        if preset.get(&path).is_none() && !node.is_off() && !has_store {
            names.push(key.as_str());
        }
    }
    names
}

/// Whether a table of the file names the namespace. Top-level texts, such as the title, never do.
fn refers_to(file: &Document, namespace: &str) -> bool {
    let mut entries = file.root().as_table().into_iter().flatten();
    entries.any(|entry| !entry.node.is_scalar() && entry.node.mentions(namespace))
}

/// Whether the files between the preset and the scenario have left its workload as it is.
fn has_only_example_workload(preset: &Document) -> bool {
    let other_namespaces = preset
        .entries("namespace")
        .filter(|entry| entry.key != EXAMPLE);
    other_namespaces
        .chain(preset.entries("client"))
        .all(|entry| is_all_from_preset(&entry.node, preset))
}

/// Whether the file changes or names a namespace of the preset, or changes a client of the preset
/// without giving it another namespace.
fn builds_on_example(file: &Document, preset: &Document) -> bool {
    let uses_namespace = preset.entries("namespace").any(|Entry { key, .. }| {
        file.table(&format!("namespace.{}", quoted(key))).is_some() || refers_to(file, key)
    });
    let changes_client = preset
        .entries("client")
        .filter_map(|client| file.table(&format!("client.{}", quoted(&client.key))))
        .any(|changes| changes.get("namespace").is_none() && changes.get("steps").is_none());

    uses_namespace || changes_client
}

/// A note on each client of a preset that runs beside those of the user, who has never named it.
pub(super) fn example_client_notes(document: &Document) -> Vec<String> {
    let (examples, own): (Vec<&Entry>, Vec<&Entry>) = document
        .entries("client")
        .filter(|client| !client.node.is_off())
        .partition(|client| is_all_from_preset(&client.node, document));
    if own.is_empty() {
        return Vec::new();
    }

    let mut notes = Vec::new();
    for Entry { key, .. } in examples {
        notes.push(format!(
            "the preset's clients `{key}` run beside yours; to remove them: --set client.{key}=off"
        ));
    }
    notes
}
