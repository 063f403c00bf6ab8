//! Gates: conditions that the results must meet, such as `stale_rate{location="SIN"} < 0.1%`.

mod bound;
mod objective;
mod parse;
mod precision;
mod syntax;
mod table_names;

use std::collections::BTreeMap;
use std::ops::Range;

use crate::text::{Diagnostic, Diagnostics, Document};
use edgelag_core::base::Spanned;
use edgelag_core::case::GateCondition;
use parse::gate;
use syntax::normalise_spaces;

pub(crate) use objective::objective;
pub(crate) use parse::KnownNames;
pub use precision::precision;

/// An error in a text, at a range of its bytes.
struct TextError {
    at: Range<usize>,
    message: String,
    help: Vec<String>,
}

impl TextError {
    fn new(at: Range<usize>, message: impl Into<String>) -> TextError {
        TextError {
            at,
            message: message.into(),
            help: Vec::new(),
        }
    }

    fn help(mut self, help: impl Into<String>) -> TextError {
        self.help.push(help.into());
        self
    }

    /// The error as a diagnostic of the document. `place` is the position of the text.
    fn in_document(self, document: &Document, place: &Range<usize>, text: &str) -> Diagnostic {
        let at = document.within_string(place, text, &self.at);
        let diagnostic = Diagnostic::new(self.message, at, "");
        self.help
            .into_iter()
            .fold(diagnostic, Diagnostic::with_help)
    }
}

/// Parses the gates of a scenario and checks their names against those that are known.
///
/// # Errors
/// All errors that can be found.
pub(crate) fn parse_gates(
    texts: &[Spanned<String>],
    document: &Document,
    known: &KnownNames,
) -> Result<Vec<GateCondition>, Diagnostics> {
    let mut gates: Vec<GateCondition> = Vec::new();
    let (mut errors, mut seen) = (Vec::new(), BTreeMap::new());
    for text in texts {
        let first = *seen
            .entry(normalise_spaces(text.get_ref(), ""))
            .or_insert(text);
        if !std::ptr::eq(first, text) {
            let problem = Diagnostic::new(
                "the same gate is listed twice",
                text.span(),
                "repeated here",
            );
            errors.push(problem.with_secondary(first.span(), "first used here"));
            continue;
        }
        match gate(text.get_ref(), known) {
            Ok(gate) => gates.push(gate),
            Err(error) => {
                errors.push(error.in_document(document, &text.span(), text.get_ref()));
            }
        }
    }
    Diagnostics::check(errors)?;
    Ok(gates)
}
