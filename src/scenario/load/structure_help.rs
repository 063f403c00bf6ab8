//! Adds help for mistakes in a scenario's structure: misplaced keys and malformed faults.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::shape::Shape;
use crate::spec::faults::FaultSpec;
use crate::text::{Diagnostic, Diagnostics, Document, Node, nearest, quoted};

const FAULT_EXAMPLE: &str = "a complete fault is a [fault.outage] table with \
                             what.replica-down.at = \"Frankfurt\" and for = \"60s\"";

const PEAK_EXAMPLE: &str = "to simulate a traffic peak, add a [peak.sale] table with \
                            factor = 3 and for = \"10min\"";

/// The tables where a misplaced key may belong, most likely first. Searching the whole schema would
/// find unrelated keys with the same name, such as a trace's `ttl` column.
const COMMON_TABLES: [&str; 10] = [
    "namespace.NAME",
    "client.NAME",
    "namespace.NAME.cache.edge",
    "namespace.NAME.keys",
    "namespace.NAME.keys.popularity",
    "namespace.NAME.replication.primary-backup",
    "namespace.NAME.replication.quorum",
    "namespace.NAME.replication.consensus",
    "fault.NAME",
    "peak.NAME",
];

/// Keys that get no misplaced-key hint. They're so generic that the user more likely picked the
/// wrong name than the wrong table.
const GENERIC_KEYS: [&str; 8] = [
    "at",
    "client",
    "count",
    "namespace",
    "rate",
    "regions",
    "site",
    "start",
];

pub(super) fn add_structure_help(errors: Diagnostics, document: &Document) -> Diagnostics {
    let mut errors: Vec<Diagnostic> = errors.into_iter().collect();
    explain_misplaced_keys(document.root(), &Shape::scenario(), &mut errors);
    if let Some(error) = first_malformed_fault(document, &mut errors) {
        error.help.push(FAULT_EXAMPLE.to_owned());
    }
    Diagnostics::check(errors).expect_err("there was at least one error")
}

fn explain_misplaced_keys(node: &Node, table: &Shape, errors: &mut [Diagnostic]) {
    let fields = table.fields().collect_vec();
    for entry in node.as_table().into_iter().flatten() {
        if fields.is_empty() || fields.contains(&entry.key.as_str()) {
            explain_misplaced_keys(&entry.node, &table.child(&entry.key), errors);
        } else if let Some(error) = errors
            .iter_mut()
            .find(|error| error.primary.span == entry.key_span)
            && nearest(&entry.key, &fields).is_none()
            && let Some(help) = where_key_belongs(&entry.key, table)
        {
            error.help.insert(0, help);
        }
    }
}

fn where_key_belongs(key: &str, current: &Shape) -> Option<String> {
    if GENERIC_KEYS.contains(&key) {
        return None;
    }
    if key == "peak" {
        return Some(PEAK_EXAMPLE.to_owned());
    }
    // A nested `duration` may not mean the trial length, so don't just tell the user to move it to
    // the top level.
    if key == "duration" {
        let help = if current.has_field("for") {
            "did you mean `for`?"
        } else {
            "to set the trial length, move `duration` above the first table"
        };
        return Some(help.to_owned());
    }
    if Shape::scenario().has_field(key) {
        return Some(format!(
            "`{key}` is a top-level key; move it above the first table"
        ));
    }

    let home = COMMON_TABLES.iter().find(|path| {
        let table = path
            .split('.')
            .fold(Shape::scenario(), |shape, key| shape.child(key));
        table.has_field(key)
    })?;
    Some(format!("`{key}` belongs in `{home}`"))
}

/// Finds the first fault that fails to deserialize and returns its first diagnostic in `errors`.
fn first_malformed_fault<'e>(
    document: &Document,
    errors: &'e mut [Diagnostic],
) -> Option<&'e mut Diagnostic> {
    let faults = document.get("fault")?;
    let malformed = match faults.as_table() {
        None => faults,
        Some(table) => {
            &table
                .iter()
                .find(|entry| {
                    let path = format!("fault.{}", quoted(&entry.key));
                    !entry.node.is_off() && document.deserialize_at::<FaultSpec>(&path).is_err()
                })?
                .node
        }
    };

    let starts: BTreeSet<usize> = malformed.spans().iter().map(|span| span.start).collect();
    errors
        .iter_mut()
        .find(|error| starts.contains(&error.primary.span.start))
}
