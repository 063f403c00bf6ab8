//! The objective of `edgelag solve`: the metric to optimise among the points of a sweep that meet
//! all gates.

use crate::resolve::gates::TextError;
use crate::resolve::gates::parse::{KnownNames, selection};
use crate::resolve::gates::syntax::normalise_spaces;
use crate::spec::run::SolveSpec;
use crate::text::{Diagnostics, Document};
use edgelag_core::case::Case;
use edgelag_core::case::Objective;

/// Parses the objective and checks that the case has what it names.
///
/// # Errors
/// The first error in the text.
pub(crate) fn objective(
    spec: &SolveSpec,
    document: &Document,
    case: &Case,
) -> Result<Objective, Diagnostics> {
    let (spanned_text, minimise) = match spec {
        SolveSpec::Minimise(spanned_text) => (spanned_text, true),
        SolveSpec::Maximise(spanned_text) => (spanned_text, false),
    };
    let text = spanned_text.get_ref();
    let parse = || {
        let rows = selection(text, &KnownNames::new(case))?;
        let ambiguous =
            |problem: &str, help: String| Err(TextError::new(0..text.len(), problem).help(help));
        if rows.op.is_none() && rows.metric.ops.len() > 1 {
            let help = format!("select one: op=\"{}\"", rows.metric.ops.join("\" or \""));
            return ambiguous("this metric is reported for more than one operation", help);
        }
        if rows.metric.stats.is_empty() && rows.location.is_none() {
            return ambiguous(
                "this metric is reported only for single locations",
                "select one: location=\"NAME\", or the worst one: location=\"each\"".to_owned(),
            );
        }
        let covers_all_namespaces = rows.op == Some("*");
        if rows.namespace.is_none() && case.namespaces.len() > 1 && !covers_all_namespaces {
            let help = "select one: namespace=\"NAME\"".to_owned();
            return ambiguous("this metric is reported for more than one namespace", help);
        }
        Ok(rows)
    };
    let rows = parse().map_err(|error| error.in_document(document, &spanned_text.span(), text))?;
    Ok(Objective {
        text: normalise_spaces(text, " "),
        rows,
        minimise,
    })
}
