//! Post-processes flow step errors that need context from the whole document.

use std::collections::{BTreeMap, BTreeSet};

use crate::text::{Diagnostic, Diagnostics, Document, Node};

const MAX_SECONDARY_SPANS: usize = 3;

/// Explains references to nonexistent steps, and deduplicates errors that repeat across steps.
pub(super) fn clarify_step_errors(errors: Diagnostics, document: &Document) -> Diagnostics {
    let step_lists: Vec<&Node> = document
        .entries("client")
        .filter_map(|client| client.node.get("steps"))
        .collect();

    let mut errors: Vec<Diagnostic> = errors.into_iter().collect();
    for list in &step_lists {
        if let Some(error) = missing_step_error(list) {
            errors.retain(|other| other.primary.span != list.span);
            errors.push(error);
        }
    }
    Diagnostics::check(merge_duplicates(errors, &step_lists))
        .expect_err("there was at least one error")
}

/// Returns a missing-step error if `steps` is a table with numeric keys. Setting a path such as
/// `steps.3.keep` creates such a table when the client has no step list.
fn missing_step_error(steps: &Node) -> Option<Diagnostic> {
    let numbered_entries = steps
        .as_table()?
        .iter()
        .filter_map(|entry| Some((entry.key.parse::<usize>().ok()?, entry)));
    // Steps are numbered from 1, so blame step 0 if present. Otherwise, blame the highest number,
    // which is the most likely to be out of range.
    let (number, entry) = numbered_entries.max_by_key(|&(number, _)| (number == 0, number))?;

    Some(Diagnostic::new_with_help(
        format!("these clients have no step {number}"),
        entry.key_span.clone(),
        "steps are numbered from 1; to add one, set the whole list: steps = [{ … }, { … }]",
    ))
}

/// Merges errors within `step_lists` that have the same message and help text.
fn merge_duplicates(errors: Vec<Diagnostic>, step_lists: &[&Node]) -> Vec<Diagnostic> {
    let spans = step_lists.iter().flat_map(|list| list.spans());
    let starts_in_steps: BTreeSet<usize> = spans.map(|span| span.start).collect();

    let mut merged: Vec<Diagnostic> = Vec::new();
    let mut index_by_text = BTreeMap::new();
    for error in errors {
        // Only merge errors that have help text. A generic message such as "expected a string" can
        // describe unrelated mistakes.
        if error.help.is_empty() || !starts_in_steps.contains(&error.primary.span.start) {
            merged.push(error);
            continue;
        }

        let text = (error.message.clone(), error.help.clone());
        let position = *index_by_text.entry(text).or_insert(merged.len());
        match merged.get_mut(position) {
            None => merged.push(error),
            Some(first) if first.secondary.len() < MAX_SECONDARY_SPANS => {
                *first = first.clone().with_secondary(error.primary.span, "and here");
            }
            Some(_) => {}
        }
    }
    merged
}
