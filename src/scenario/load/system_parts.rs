//! The system of a preset or a scenario, without its workload.

use crate::load::failure;
use crate::load::workloads::{SYSTEM_KEYS, paths, table_keys};
use crate::text::{Diagnostic, Document, Entry, Failure, Node, SourceRange, Table, Value};

/// The delays of single kinds of messages. They include the time that the system needs for them.
pub(crate) const LEGS: &str = "network.legs";

/// Reduces a preset or a scenario to its system, under the names of the namespaces and clients of a
/// workload.
pub(crate) fn only_system(
    mut base: Document,
    name: &str,
    workload: &Document,
    notes: &mut Vec<String>,
) -> Result<Document, Failure> {
    if base.get("fault").is_some() || namespace_has(&base, "outages") {
        notes.push(format!(
            "`{name}` runs without its own faults: the scenario defines them"
        ));
    }
    let namespace = take_namespace(&mut base).map_err(|error| failure(&base, error))?;
    let mut stored = Table::default();
    namespaces(workload)
        .into_iter()
        .for_each(|name| stored.put(entry(name, namespace.clone())));
    let mut root = Table::from_iter([table_entry("namespace", stored, &namespace.span)]);
    if let Some(site) = base.take("site") {
        root.put(entry("site", site));
    }
    for (table, key) in [("locations", "own"), ("network", "legs")] {
        if let Some(node) = base.take(&format!("{table}.{key}")) {
            root.put(table_entry(
                table,
                Table::from_iter([entry(key, node.clone())]),
                &node.span,
            ));
        }
    }
    // The session token belongs to the client library of the system.
    let clients = table_keys(&base, "client");
    if let Some(token) = clients
        .iter()
        .find_map(|client| base.take(&format!("client.{client}.token")))
    {
        root.put(clients_with_token(workload, &token));
    }
    base.replace_root(root);
    Ok(base)
}

/// The namespaces that a workload defines, or else those that its clients name. Some appear several
/// times.
fn namespaces(workload: &Document) -> Vec<&str> {
    let defined: Vec<&str> = workload
        .entries("namespace")
        .map(|entry| entry.key.as_str())
        .collect();
    if !defined.is_empty() {
        return defined;
    }
    let named = workload
        .entries("client")
        .filter_map(|client| client.node.as_table()?.get("namespace"));
    named.filter_map(Node::as_str).collect()
}

/// Takes the only namespace of a system, without the keys that belong to a workload.
fn take_namespace(system: &mut Document) -> Result<Node, Diagnostic> {
    let names = table_keys(system, "namespace");
    let [name] = &names[..] else {
        let place = system
            .get("namespace")
            .map_or(0..0, |node| node.span.clone());
        let problem = format!(
            "a system needs exactly one namespace; this one has {}",
            names.len()
        );
        return Err(Diagnostic::new(problem, place, ""));
    };
    let mut namespace = system
        .take(&format!("namespace.{name}"))
        .expect("it has this name");
    if let Value::Table(table) = &mut namespace.value {
        table.retain(|key| SYSTEM_KEYS.contains(&key));
    }
    Ok(namespace)
}

fn entry(key: &str, node: Node) -> Entry {
    Entry {
        key: key.to_owned(),
        key_span: node.span.clone(),
        node,
    }
}

fn table_entry(key: &str, table: Table, span: &SourceRange) -> Entry {
    entry(
        key,
        Node {
            span: span.clone(),
            value: Value::Table(table),
        },
    )
}

/// Gives the session token to all clients that have sessions.
fn clients_with_token(workload: &Document, token: &Node) -> Entry {
    let clients = workload.entries("client");
    let with_sessions = clients.filter(|client| {
        client
            .node
            .as_table()
            .is_some_and(|table| table.get("sessions").is_some())
    });
    let with_token = with_sessions.map(|client| {
        table_entry(
            &client.key,
            Table::from_iter([entry("token", token.clone())]),
            &client.key_span,
        )
    });
    table_entry("client", with_token.collect(), &token.span)
}

/// Whether any namespace has this key.
pub(super) fn namespace_has(document: &Document, key: &str) -> bool {
    paths(document, "namespace", &[key])
        .iter()
        .any(|path| document.get(path).is_some())
}
