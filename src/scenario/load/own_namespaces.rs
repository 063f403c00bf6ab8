//! A preset is a store with an example workload. A file that extends it with namespaces of its own
//! wants the store, but seldom the example.

use super::system_parts::{clients_with_token, entry, is_all_from_preset, session_token};
use crate::resolve::unknown_names::used_namespaces;
use crate::text::{Document, Entry, Node, Table, Value, quoted};

/// Prepares a preset for the `file` that is about to be layered over it.
///
/// Each new namespace without `replication` gets the store of the preset. The namespace and the
/// clients of the preset are then removed, unless the file builds on them.
pub(super) fn share_store_of_preset(preset: &mut Document, file: &Document) {
    let Some(example) = preset.entries("namespace").next().cloned() else {
        return;
    };
    let names = namespaces_without_store(file, &example.key);
    let is_one_of_them = |name: &Node| name.as_str().is_some_and(|name| names.contains(&name));

    // A name that no client uses is probably misspelt, and is better reported.
    if !used_namespaces(file).into_iter().any(is_one_of_them) {
        return;
    }

    let mut store = example.node.clone();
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

    if !builds_on_example(file, preset, &example.key) {
        preset.take("namespace");
        preset.take("client");
    }
    preset.layer_table(additions, &[]);
}

fn namespaces_without_store<'f>(file: &'f Document, example: &str) -> Vec<&'f str> {
    let mut names = Vec::new();
    for Entry { key, node, .. } in file.entries("namespace") {
        if key != example && !node.is_off() && node.get("replication").is_none() {
            names.push(key.as_str());
        }
    }
    names
}

/// Whether the file changes or names the namespace `example`, or changes a client of the preset
/// without giving it another namespace.
fn builds_on_example(file: &Document, preset: &Document, example: &str) -> bool {
    let changes_namespace = file
        .table(&format!("namespace.{}", quoted(example)))
        .is_some();
    let changes_client = preset
        .entries("client")
        .filter_map(|client| file.table(&format!("client.{}", quoted(&client.key))))
        .any(|changes| changes.get("namespace").is_none() && changes.get("steps").is_none());

    changes_namespace || changes_client || file.root().mentions(example)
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
