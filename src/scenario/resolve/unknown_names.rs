//! Finds unknown names in a scenario that cannot be deserialized.
//!
//! Names are normally checked after deserialization, so the user would see these errors only in a
//! second attempt. This module therefore works on the untyped document, and skips each value that
//! has an unexpected type.

use std::collections::BTreeSet;

use edgelag_base::Spanned;

use crate::check::names::unknown_namespace_error;
use crate::resolve::locations::LocationTable;
use crate::resolve::thresholds::{ThresholdContext, parse_thresholds};
use crate::spec::locations::LocationsSpec;
use crate::text::{Diagnostic, Diagnostics, Document, Entry, Node};

/// Adds the errors in names of locations, namespaces and metrics to other errors of the scenario.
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

/// The values of a key in all tables of a kind, such as `at` of all clients.
fn table_values<'d>(document: &'d Document, kind: &str, key: &str) -> Vec<&'d Node> {
    document
        .entries(kind)
        .filter_map(|entry| entry.node.as_table()?.get(key))
        .collect()
}

/// The values of a key in all steps of all clients.
fn step_values<'d>(document: &'d Document, key: &str) -> Vec<&'d Node> {
    table_values(document, "client", "steps")
        .into_iter()
        .filter_map(Node::as_array)
        .flatten()
        .filter_map(|step| step.get(key))
        .collect()
}

/// The values with which clients and their steps name a namespace.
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
        // `[locations]` is invalid, so any name could be the name of an own location.
        Some(Err(_)) => return,
    };
    // Only unknown names are reported here, not errors in the definitions of own locations.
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

/// The names in a value that is a name, a list of names, or a table with a number for each name.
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
    // A scenario without namespaces gets one error for the missing table, rather than one error for
    // each reference.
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
