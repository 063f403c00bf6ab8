//! Diagnoses misspelled namespace, client, peak, fault, and site names in key paths.

use super::patch::Edit;
use crate::text::{Diagnostic, Diagnostics, Document, Node, nearest, suggestion};

/// Top-level tables keyed by user-defined names.
const SECTIONS: [&str; 5] = ["namespace", "client", "peak", "fault", "site"];

/// Replaces errors about implicitly created tables with a "did you mean" suggestion when a similar
/// name exists. For example, the typo in `--set namespace.kvv.timeout=1s` creates a namespace with
/// no replicas.
pub(super) fn suggest_names(errors: Diagnostics, document: &Document) -> Diagnostics {
    let mut errors: Vec<Diagnostic> = errors.into_iter().collect();
    for section in SECTIONS {
        // An implicit table has no source text, so it shares its key's span.
        let implicit_tables = document
            .entries(section)
            .filter(|entry| entry.node.span == entry.key_span);
        for entry in implicit_tables {
            let points_at_table = |error: &&mut Diagnostic| error.primary.span == entry.key_span;
            let Some(error) = errors.iter_mut().find(points_at_table) else {
                continue;
            };

            let mut others = names(document.root(), section);
            others.retain(|&name| name != entry.key);
            if let Some(similar) = nearest(&entry.key, &others) {
                *error = Diagnostic::new_with_help(
                    format!("the scenario has no {section} `{}`", entry.key),
                    entry.key_span.clone(),
                    format!("did you mean `{similar}`?"),
                );
            }
        }
    }
    Diagnostics::check(errors).expect_err("there was at least one error")
}

/// Rejects an edit such as `fault.ct=off` whose target doesn't exist, since it would be a silent
/// no-op.
pub(super) fn check_disabled_entry_exists(edit: &Edit, root: &Node) -> Result<(), Diagnostic> {
    let [section, name] = &edit.path[..] else {
        return Ok(());
    };
    let known_names = names(root, &section.key);
    if !edit.value.is_off()
        || !SECTIONS.contains(&section.key.as_str())
        || known_names.contains(&name.key.as_str())
    {
        return Ok(());
    }

    let message = format!("the scenario has no {} `{}`", section.key, name.key);
    let error = Diagnostic::unlabeled(message, name.span.clone());
    if known_names.is_empty() {
        return Err(error);
    }
    Err(error.with_help(suggestion(&name.key, &known_names, "names")))
}

fn names<'n>(root: &'n Node, section: &str) -> Vec<&'n str> {
    let entries = root
        .get(section)
        .and_then(Node::as_table)
        .into_iter()
        .flatten();
    entries.map(|entry| entry.key.as_str()).collect()
}
