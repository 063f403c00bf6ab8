//! Adds help for mistakes in a scenario's structure: misplaced keys and malformed faults.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use itertools::Itertools;

use super::shape::Shape;
use crate::spec::faults::FaultSpec;
use crate::text::{Diagnostic, Diagnostics, Document, Node, nearest, quoted};

const FAULT_EXAMPLE: &str =
    "a complete fault: fault.outage = { what.replica-down.at = \"Frankfurt\", for = \"60s\" }";

/// Stands in for a name that the user chooses.
const NAME: &str = "NAME";

/// The length of a path such as `namespace.NAME.cache.edge`. Deeper tables mostly have generic
/// keys, such as `min`.
const MAX_DEPTH: usize = 4;

/// A key that's valid in more tables than this is too ambiguous for a suggestion.
const MAX_SUGGESTIONS: usize = 3;

/// The tables in the schema, shallowest first.
static TABLES: LazyLock<Vec<SchemaTable>> = LazyLock::new(|| {
    let mut tables = vec![SchemaTable::root()];
    let mut next = 0;
    while let Some(table) = tables.get(next)
        && table.path.len() < MAX_DEPTH
    {
        let keys = table.shape.fields().unique().chain([NAME]);
        let children = keys.map(|key| table.child(key)).collect_vec();
        tables.extend(children);
        next += 1;
    }
    tables
});

struct SchemaTable {
    path: Vec<&'static str>,
    shape: Shape,
}

impl SchemaTable {
    fn root() -> SchemaTable {
        SchemaTable {
            path: Vec::new(),
            shape: Shape::scenario(),
        }
    }

    fn child(&self, key: &str) -> SchemaTable {
        let segment = self
            .shape
            .fields()
            .find(|&field| field == key)
            .unwrap_or(NAME);
        SchemaTable {
            path: [&self.path[..], &[segment]].concat(),
            shape: self.shape.child(key),
        }
    }
}

pub(super) fn add_structure_help(errors: Diagnostics, document: &Document) -> Diagnostics {
    let mut errors: Vec<Diagnostic> = errors.into_iter().collect();
    explain_misplaced_keys(document.root(), &SchemaTable::root(), &mut errors);
    if let Some(error) = first_malformed_fault(document, &mut errors) {
        error.help.push(FAULT_EXAMPLE.to_owned());
    }
    Diagnostics::check(errors).expect_err("there was at least one error")
}

fn explain_misplaced_keys(node: &Node, table: &SchemaTable, errors: &mut [Diagnostic]) {
    let fields = table.shape.fields().collect_vec();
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

/// Names the shallowest tables that accept `key`, preferring those inside the `current` one.
fn where_key_belongs(key: &str, current: &SchemaTable) -> Option<String> {
    // Moving this key to the top level would silently change the trial length instead.
    if key == "duration" && current.shape.has_field("for") {
        return Some("did you mean `for`?".to_owned());
    }
    if Shape::scenario().has_field(key) {
        return Some(format!(
            "`{key}` is a top-level key; move it above the first table"
        ));
    }

    let homes = TABLES
        .iter()
        .filter(|table| table.shape.has_field(key))
        .min_set_by_key(|table| (!table.path.starts_with(&current.path), table.path.len()));
    let paths = homes
        .iter()
        .map(|table| format!("`{}`", table.path.join(".")))
        .join(" or ");
    (1..=MAX_SUGGESTIONS)
        .contains(&homes.len())
        .then(|| format!("`{key}` belongs in {paths}"))
}

/// Returns the first error in the first fault that doesn't deserialize.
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
