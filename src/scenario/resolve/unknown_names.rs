//! Reports unknown names even when a scenario fails to deserialize.
//!
//! Name resolution normally runs after deserialization, so a type error would hide a misspelled
//! location until the next run. This best-effort pass walks the untyped document instead, skipping
//! values of the wrong type.

use std::collections::BTreeSet;

use edgelag_base::Spanned;

use crate::check::names::unknown_namespace_error;
use crate::resolve::locations::LocationTable;
use crate::resolve::thresholds::{ThresholdContext, parse_thresholds};
use crate::spec::locations::LocationsSpec;
use crate::text::{Diagnostic, Diagnostics, Document, Entry, Node};

/// Extends `errors` with any unknown locations, unknown namespaces, and invalid thresholds.
pub(crate) fn with_unknown_names(errors: Diagnostics, document: &Document) -> Diagnostics {
    let namespaces: Vec<&str> = document
        .entries("namespace")
        .map(|entry| entry.key.as_str())
        .collect();

    let mut errors: Vec<Diagnostic> = errors.into_iter().collect();
    check_locations(document, &mut errors);
    check_namespaces(document, &namespaces, &mut errors);
    check_thresholds(document, namespaces, &mut errors);
    Diagnostics::check(errors).expect_err("there was at least one error")
}

/// Collects `key` from every `[kind.NAME]` table, such as each client's `at`.
fn table_values<'d>(document: &'d Document, kind: &str, key: &str) -> Vec<&'d Node> {
    document
        .entries(kind)
        .filter_map(|entry| entry.node.as_table()?.get(key))
        .collect()
}

/// Collects `key` from every step of every client.
fn step_values<'d>(document: &'d Document, key: &str) -> Vec<&'d Node> {
    table_values(document, "client", "steps")
        .into_iter()
        .filter_map(Node::as_array)
        .flatten()
        .filter_map(|step| step.get(key))
        .collect()
}

/// Collects the namespace references in clients and their steps.
pub(crate) fn namespace_references(document: &Document) -> Vec<&Node> {
    let mut values = table_values(document, "client", "namespace");
    for operation in ["read", "write", "update", "delete"] {
        values.extend(step_values(document, operation));
    }
    values.retain(|value| !value.is_off());
    values
}

fn check_locations(document: &Document, errors: &mut Vec<Diagnostic>) {
    let spec = match document.get("locations").map(Node::deserialize) {
        None => LocationsSpec::default(),
        Some(Ok(spec)) => spec,
        // Without a valid `[locations]` table, a typo looks the same as a custom location.
        Some(Err(_)) => return,
    };
    // This pass only checks names, so discard errors in custom location definitions.
    let mut ignored_errors = Vec::new();
    let mut locations = LocationTable::new(&spec, &mut ignored_errors);

    let mut values = table_values(document, "client", "at");
    values.extend(step_values(document, "at"));
    values.retain(|value| !value.is_off());
    values.extend(table_values(document, "namespace", "replicas"));

    let mut seen_messages: BTreeSet<String> =
        errors.iter().map(|error| error.message.clone()).collect();
    for name in values.into_iter().flat_map(location_names) {
        if !locations.is_group(name.get_ref())
            && let Err(error) = locations.resolve_single(name.get_ref(), name.span())
            && seen_messages.insert(error.message.clone())
        {
            errors.push(error);
        }
    }
}

/// Extracts location names from a string, an array, or the keys of a name-to-number table.
fn location_names(value: &Node) -> Vec<Spanned<String>> {
    if let Some(table) = value.as_table() {
        let is_numeric = |entry: &Entry| entry.node.deserialize::<f64>().is_ok();
        if !table.iter().all(is_numeric) {
            return Vec::new();
        }
        let keys = table.iter();
        return keys
            .map(|entry| Spanned::new(entry.key_span.clone(), entry.key.clone()))
            .collect();
    }

    let items = value.as_array().unwrap_or(std::slice::from_ref(value));
    items
        .iter()
        .filter_map(|item| Some(Spanned::new(item.span.clone(), item.as_str()?.to_owned())))
        .collect()
}

fn check_namespaces(document: &Document, namespaces: &[&str], errors: &mut Vec<Diagnostic>) {
    // The missing `namespace` table is already an error. Don't flag every reference as well.
    if namespaces.is_empty() {
        return;
    }

    for value in namespace_references(document) {
        if let Some(name) = value.as_str()
            && !namespaces.contains(&name)
        {
            errors.push(unknown_namespace_error(
                name,
                value.span.clone(),
                namespaces,
            ));
        }
    }
}

fn check_thresholds(document: &Document, namespaces: Vec<&str>, errors: &mut Vec<Diagnostic>) {
    let Some(thresholds) = document.get("require").and_then(Node::as_array) else {
        return;
    };
    let texts: Vec<Spanned<String>> = thresholds
        .iter()
        .filter_map(|threshold| {
            Some(Spanned::new(
                threshold.span.clone(),
                threshold.as_str()?.to_owned(),
            ))
        })
        .collect();

    let context = ThresholdContext::without_case(namespaces);
    if let Err(threshold_errors) = parse_thresholds(&texts, document, &context) {
        errors.extend(threshold_errors);
    }
}
