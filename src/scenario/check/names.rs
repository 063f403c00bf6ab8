//! Checks of the names that a scenario gives to its tables.

use crate::text::{Diagnostic, SimilarNames, check_name};
use edgelag_core::base::Spanned;

/// Reports invalid names, and names that differ only in upper and lower case.
pub(crate) fn check_table_names<'a>(
    names: impl Iterator<Item = &'a Spanned<String>>,
    errors: &mut Vec<Diagnostic>,
) {
    let mut known_names = SimilarNames::default();
    for name in names {
        if let Err(problem) = check_name(name.get_ref()) {
            errors.push(Diagnostic::from_problem(problem, name.span()));
        }
        if let Some(similar_name) = known_names.add(name.get_ref()) {
            let problem = format!(
                "two names differ only in upper and lower case; the other one is `{similar_name}`"
            );
            errors.push(Diagnostic::new(problem, name.span(), ""));
        }
    }
}
