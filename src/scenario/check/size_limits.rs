//! Rejects oversized scenarios before the loader spends time and memory on them.

use edgelag_base::limits::{ENTRIES, LIST_LIMITS, PAIRS, VALUES_PER_CASE};

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, Value};

/// Enforces the entry limits on lists and tables in `document`, except under `sweep` and `variant`.
///
/// # Errors
/// Returns one error per oversized list or table.
pub(crate) fn check_counts(document: &Document) -> Result<(), Diagnostics> {
    let mut errors = Vec::new();
    check_node(document.root(), &mut Vec::new(), &mut errors);
    Diagnostics::check(errors)
}

/// Recursively checks the entry counts in `node`, which is at key path `path`.
fn check_node<'n>(node: &'n Node, path: &mut Vec<&'n str>, errors: &mut Vec<Diagnostic>) {
    let entries = match &node.value {
        Value::Array(items) => items.len(),
        Value::Table(table) => table.len(),
        _ => return,
    };
    if let Some(message) = too_many_entries(entries, path) {
        errors.push(Diagnostic::unlabeled(message, node.span.clone()));
        return;
    }

    if let Value::Array(items) = &node.value {
        for item in items {
            check_node(item, path, errors);
        }
    } else if let Value::Table(table) = &node.value {
        for entry in table {
            path.push(&entry.key);
            check_node(&entry.node, path, errors);
            path.pop();
        }
    }
}

/// Returns an error message if `entries` exceeds the limit for the list or table at `path`.
fn too_many_entries(entries: usize, path: &[&str]) -> Option<String> {
    // Sweeps and variants are bounded by `limits.cases` instead.
    if matches!(path, ["sweep" | "variant", ..]) {
        return None;
    }

    let specific_limit = LIST_LIMITS
        .iter()
        .find(|limit| matches_pattern(path, limit.path));
    let (max_entries, entry_name) = match specific_limit {
        Some(limit) => (limit.max_entries, limit.entry_name),
        None => (ENTRIES, "entries"),
    };
    if entries <= max_entries {
        return None;
    }
    Some(format!(
        "{entries} {entry_name} exceed the limit of {max_entries}"
    ))
}

/// Returns true if `path` matches the dotted `pattern`, where `*` matches any one segment.
fn matches_pattern(path: &[&str], pattern: &str) -> bool {
    let expected_keys = pattern.split('.');
    expected_keys.clone().count() == path.len()
        && expected_keys
            .zip(path)
            .all(|(expected, &key)| expected == "*" || expected == key)
}

/// Bounds the total size of all cases, since each one holds a copy of every scenario value. The
/// budget scales with `max_cases`, the scenario's case limit.
///
/// # Errors
/// Fails if there are multiple cases and their combined value count exceeds the budget.
pub(crate) fn check_total_size(
    document: &Document,
    cases: usize,
    max_cases: u64,
    span: &SourceRange,
) -> Result<(), Diagnostic> {
    let values = document.root().node_count();
    let total_values = (values as u64).saturating_mul(cases as u64);
    let max_values = (VALUES_PER_CASE as u64).saturating_mul(max_cases);
    if cases == 1 || total_values <= max_values {
        return Ok(());
    }

    let message = format!(
        "{cases} cases of a scenario with {values} values exceed the limit of {max_values} values"
    );
    let help = "use fewer cases or a smaller scenario, or raise the limit: [limits] cases = …";
    Err(Diagnostic::new_with_help(message, span.clone(), help))
}

/// Bounds the memory used for routing. Each location stores every replica and upper cache sorted by
/// distance, so memory grows with `servers * locations`.
///
/// `servers` counts the replicas and upper caches across all namespaces.
///
/// # Errors
/// Fails if that product exceeds [`PAIRS`].
pub(crate) fn check_location_pairs(
    servers: usize,
    locations: usize,
    file: &ScenarioFile,
) -> Result<(), Diagnostic> {
    let pairs = servers * locations;
    if pairs > PAIRS
        && let Some(first_namespace) = file.namespace.values().next()
    {
        let message = format!(
            "{servers} replicas and upper caches with {locations} locations make {pairs} pairs; \
             the limit is {PAIRS}"
        );
        return Err(Diagnostic::unlabeled(
            message,
            first_namespace.replicas.span(),
        ));
    }
    Ok(())
}
