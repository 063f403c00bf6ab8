//! Explains shares of traffic that are written in the wrong place, such as `at = { FRA = 3 }`.

use itertools::Itertools;

use crate::text::{Diagnostic, Diagnostics, Document, Entry, Node, Table, Value};

/// Replaces the errors in each such table by one that shows the right form.
pub(super) fn clarify_weight_errors(errors: Diagnostics, document: &Document) -> Diagnostics {
    let mut errors: Vec<Diagnostic> = errors.into_iter().collect();
    for client in document.entries("client") {
        for entry in client.node.as_table().into_iter().flatten() {
            if let Some(error) = misplaced_weights_error(entry) {
                let places = entry.node.places();
                errors.retain(|other| !places.contains(&&other.primary.place));
                errors.push(error);
            }
        }
    }
    Diagnostics::check(errors).expect_err("there was at least one error")
}

fn misplaced_weights_error(entry: &Entry) -> Option<Diagnostic> {
    let weights = as_weights(&entry.node)?;
    let place = entry.node.place.clone();

    match entry.key.as_str() {
        "at" => {
            let names = weights
                .iter()
                .map(|weight| format!("{:?}", weight.key))
                .join(", ");
            let help = format!("write at = [{names}], and move this table to `weights.each`");
            Some(Diagnostic::new_with_help(
                "`at` takes no weights",
                place,
                help,
            ))
        }
        "weights" => Some(Diagnostic::new_with_help(
            "the weights of locations need the key `each`",
            place,
            "write weights.each = { … }",
        )),
        _ => None,
    }
}

/// The table, if it seems to have a number for each of some locations.
fn as_weights(node: &Node) -> Option<&Table> {
    // These keys show that another form was meant.
    const KEYWORDS: [&str; 3] = ["each", "population", "top"];

    let table = node.as_table().filter(|table| !table.is_empty())?;
    for Entry { key, node, .. } in table {
        let is_number = matches!(node.value, Value::Integer(_) | Value::Float(_));
        if !is_number || KEYWORDS.contains(&key.as_str()) {
            return None;
        }
    }
    Some(table)
}
