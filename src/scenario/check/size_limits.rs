//! Limits on the size of a scenario, checked before it is resolved.

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, Value};
use edgelag_core::base::limits::{ENTRIES, LIST_LIMITS, PAIRS, VALUES_OF_A_CASE};

/// Rejects lists and tables that are too long.
///
/// # Errors
/// Each of them, with its limit.
pub(crate) fn check_counts(document: &Document) -> Result<(), Diagnostics> {
    let mut errors = Vec::new();
    count(document.root(), &mut Vec::new(), &mut errors);
    Diagnostics::check(errors)
}

fn count<'n>(node: &'n Node, path: &mut Vec<&'n str>, errors: &mut Vec<Diagnostic>) {
    let entries = match &node.value {
        Value::Array(items) => items.len(),
        Value::Table(table) => table.len(),
        _ => return,
    };
    // `limits.cases` limits the size of sweeps and the number of variants.
    let is_of_cases = matches!(path.first(), Some(&("sweep" | "variant")));
    let (max_entries, entry_name) = limit(path);
    if entries > max_entries && !is_of_cases {
        let problem = format!("{entries} {entry_name} exceed the limit of {max_entries}");
        errors.push(Diagnostic::new(problem, node.span.clone(), ""));
        return;
    }
    match &node.value {
        Value::Array(items) => items.iter().for_each(|item| count(item, path, errors)),
        Value::Table(table) => {
            for entry in table {
                path.push(&entry.key);
                count(&entry.node, path, errors);
                path.pop();
            }
        }
        _ => {}
    }
}

/// The limit for the list or table at a path, and a name for its entries.
fn limit(path: &[&str]) -> (usize, &'static str) {
    let matches_path = |pattern: &str| {
        let mut keys = pattern.split('.');
        path.iter().all(|key| {
            keys.next()
                .is_some_and(|expected| expected == "*" || expected == *key)
        }) && keys.next().is_none()
    };
    let specific = LIST_LIMITS.iter().find(|limit| matches_path(limit.path));
    specific.map_or((ENTRIES, "entries"), |limit| {
        (limit.max_entries, limit.entry_name)
    })
}

/// Rejects scenarios that are too large for their number of cases: each case holds all values of
/// the scenario.
///
/// # Errors
/// States both numbers and the limit. `most_cases` is the limit on cases that the scenario sets.
pub(crate) fn check_total_size(
    document: &Document,
    cases: usize,
    most_cases: u64,
    place: &SourceRange,
) -> Result<(), Diagnostic> {
    let values = document.root().size();
    let max_values = (VALUES_OF_A_CASE as u64).saturating_mul(most_cases);
    if cases == 1 || (values as u64).saturating_mul(cases as u64) <= max_values {
        return Ok(());
    }
    let problem = format!(
        "{cases} cases of a scenario with {values} values exceed the limit of {max_values} values"
    );
    let help = "use fewer cases or a smaller scenario, or raise the limit: [limits] cases = …";
    Err(Diagnostic::at(problem, place.clone(), help))
}

/// Rejects scenarios with too many pairs of a location and a replica or upper cache; the network
/// stores a distance for each pair.
///
/// # Errors
/// States the limit.
pub(crate) fn check_pairs(
    serving: usize,
    locations: usize,
    file: &ScenarioFile,
) -> Result<(), Diagnostic> {
    let pairs = serving * locations;
    let first = file.namespace.values().next().filter(|_| pairs > PAIRS);
    first.map_or(Ok(()), |first| {
        let problem = format!(
            "{serving} replicas and upper caches with {locations} locations make {pairs} pairs; the limit is {PAIRS}"
        );
        Err(Diagnostic::new(problem, first.replicas.span(), ""))
    })
}
