//! The system of a preset or a scenario, without its workload.

use crate::load::failure;
use crate::load::workloads::{SYSTEM_KEYS, paths, table_keys};
use crate::text::{Diagnostic, Document, Entry, Failure, Node, SourceRange, Table, Value};

/// The delays of single kinds of messages. They include the time that the system needs for them.
pub(crate) const LEGS: &str = "network.legs";

/// Reduces a preset or a scenario to its system, under the names of the namespaces and clients of a workload.
pub(crate) fn only_system(
    mut base: Document,
    name: &str,
    workload: &Document,
    notes: &mut Vec<String>,
) -> Result<Document, Failure> {
    if base.get("fault").is_some() || namespace_has(&base, "outages") {
        notes.push(format!("`{name}` runs without its own faults: the scenario defines them"));
    }
    let parts = system_parts(&mut base).map_err(|error| failure(&base, error))?;
    let mut root = Table::default();
    let mut stored = Table::default();
    for name in namespaces(workload) {
        let (key_span, node) = (parts.namespace.span.clone(), parts.namespace.clone());
        stored.put(Entry { key: name.to_owned(), key_span, node });
    }
    root.put(table_entry("namespace", stored, &parts.namespace.span));
    for (key, node) in [("site", parts.site), ("locations", parts.own_locations)] {
        if let Some(node) = node {
            root.put(Entry { key: key.to_owned(), key_span: node.span.clone(), node });
        }
    }
    if let Some(legs) = parts.legs {
        let entry = Entry { key: "legs".to_owned(), key_span: legs.span.clone(), node: legs.clone() };
        root.put(table_entry("network", Table::from_iter([entry]), &legs.span));
    }
    if let Some(token) = parts.token {
        root.put(clients_with_token(workload, &token));
    }
    base.replace_root(root);
    Ok(base)
}

/// The namespaces that a workload defines, or else those that its clients name. Some appear several times.
fn namespaces(workload: &Document) -> Vec<&str> {
    let entries = |name: &str| workload.get(name).and_then(Node::as_table).into_iter().flatten();
    let defined: Vec<&str> = entries("namespace").map(|entry| entry.key.as_str()).collect();
    if !defined.is_empty() {
        return defined;
    }
    let named = entries("client").filter_map(|client| client.node.as_table()?.get("namespace"));
    named.filter_map(Node::as_str).collect()
}

/// What a system defines, for a workload with any namespaces and clients.
struct SystemParts {
    namespace: Node,
    site: Option<Node>,
    own_locations: Option<Node>,
    legs: Option<Node>,
    /// The session token of its client library.
    token: Option<Node>,
}

fn system_parts(system: &mut Document) -> Result<SystemParts, Diagnostic> {
    let names = table_keys(system, "namespace");
    let [name] = &names[..] else {
        let place = system.get("namespace").map_or(0..0, |node| node.span.clone());
        let problem = format!("a system needs exactly one namespace; this one has {}", names.len());
        return Err(Diagnostic::new(problem, place, ""));
    };
    let mut namespace = system.take(&format!("namespace.{name}")).expect("it has this name");
    if let Value::Table(table) = &mut namespace.value {
        table.retain(|key| SYSTEM_KEYS.contains(&key));
    }
    let clients = table_keys(system, "client");
    let token = clients.iter().find_map(|client| system.take(&format!("client.{client}.token")));
    let own = system.take("locations.own");
    let own_locations = own.map(|own| {
        let span = own.span.clone();
        let entry = Entry { key: "own".to_owned(), key_span: span.clone(), node: own };
        Node { span, value: Value::Table(Table::from_iter([entry])) }
    });
    let legs = system.take(LEGS);
    Ok(SystemParts { namespace, site: system.take("site"), own_locations, legs, token })
}

fn table_entry(key: &str, table: Table, span: &SourceRange) -> Entry {
    let node = Node { span: span.clone(), value: Value::Table(table) };
    Entry { key: key.to_owned(), key_span: span.clone(), node }
}

/// Gives the session token to all clients that have sessions.
fn clients_with_token(workload: &Document, token: &Node) -> Entry {
    let clients = workload.get("client").and_then(Node::as_table).into_iter().flatten();
    let with_sessions =
        clients.filter(|client| client.node.as_table().is_some_and(|table| table.get("sessions").is_some()));
    let with_token = with_sessions.map(|client| {
        let token = Entry { key: "token".to_owned(), key_span: token.span.clone(), node: token.clone() };
        table_entry(&client.key, Table::from_iter([token]), &client.key_span)
    });
    table_entry("client", with_token.collect(), &token.span)
}

/// Whether any namespace has this key.
pub(super) fn namespace_has(document: &Document, key: &str) -> bool {
    paths(document, "namespace", &[key]).iter().any(|path| document.get(path).is_some())
}
