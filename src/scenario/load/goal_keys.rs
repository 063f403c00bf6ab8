//! The top-level keys for goals and the objective, before the document is deserialised.

use edgelag_model::case::Case;

use crate::text::{Diagnostic, Document};

/// The key of the list of goals.
pub(super) const REQUIRE: &str = "require";
/// The key of an objective whose lowest value is the best.
pub(super) const MINIMISE: &str = "minimise";
/// The key of an objective whose highest value is the best.
pub(super) const MAXIMISE: &str = "maximise";

/// Prepares `base` for a new value of the top-level `key`. A scenario has only one objective, so
/// `minimise` replaces `maximise`, and the other way round.
pub(super) fn remove_replaced_objective(base: &mut Document, key: &str) {
    match key {
        MINIMISE => base.take(MAXIMISE),
        MAXIMISE => base.take(MINIMISE),
        _ => None,
    };
}

/// Rejects a case whose objective differs from that of the `first` case: no best one could be
/// chosen. `case` was resolved from `document`.
pub(super) fn check_same_objective(
    case: &Case,
    first: &Case,
    document: &Document,
) -> Result<(), Diagnostic> {
    let is_same = match (&case.objective, &first.objective) {
        (Some(a), Some(b)) => a.selection == b.selection && a.minimise == b.minimise,
        (None, None) => true,
        _ => false,
    };
    if is_same {
        return Ok(());
    }

    let key = if document.get(MAXIMISE).is_some() {
        MAXIMISE
    } else {
        MINIMISE
    };
    let message = format!(
        "`{}` and `{}` have different objectives",
        first.label, case.label
    );
    let help = "set `minimise` or `maximise` once, for all cases";
    Err(Diagnostic::new_with_help(
        message,
        document.place_of(key),
        help,
    ))
}
