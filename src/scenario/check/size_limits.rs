//! Limits on the size of a scenario, checked before the work that they bound.

use edgelag_base::limits::{ENTRIES, LIST_LIMITS, PAIRS, VALUES_PER_CASE};

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, Value};

/// Rejects lists and tables that are too long.
///
/// # Errors
/// One error for each list or table that is too long.
pub(crate) fn check_counts(document: &Document) -> Result<(), Diagnostics> {
    let mut errors = Vec::new();
    check_node(document.root(), &mut Vec::new(), &mut errors);
    Diagnostics::check(errors)
}

/// Checks `node`, whose keys from the root are `path`, and all nodes in it.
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

/// The error message if the list or table at `path` has too many `entries`, and `None` otherwise.
fn too_many_entries(entries: usize, path: &[&str]) -> Option<String> {
    // `limits.cases` limits the size of sweeps and the number of variants.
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

/// Whether a path matches a dotted key in which `*` stands for any name.
fn matches_pattern(path: &[&str], pattern: &str) -> bool {
    let expected_keys = pattern.split('.');
    expected_keys.clone().count() == path.len()
        && expected_keys
            .zip(path)
            .all(|(expected, &key)| expected == "*" || expected == key)
}

/// Rejects scenarios that are too large for their number of cases: each case holds all values of
/// the scenario. `max_cases` is the limit on cases that the scenario sets.
///
/// # Errors
/// The number of cases times the number of values exceeds the limit.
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

/// Rejects scenarios with too many pairs of a location and a replica or upper cache. For each
/// location, a case stores all replicas and upper caches in order of distance, so its memory grows
/// with the number of pairs.
///
/// `serving` is the number of replicas and upper caches of all namespaces.
///
/// # Errors
/// The number of pairs exceeds [`PAIRS`].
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
