//! Turns TOML parse errors into diagnostics for users who rarely write TOML.
//!
//! The parser exposes no error codes, so this module matches on message text.

use toml::de::Error;

use super::diagnostic::{Diagnostic, SourceRange, TEXT_START};
use super::source::line_number;

/// Maximum number of syntax errors to report. Later errors usually cascade from the first.
const MAX_REPORTED_ERRORS: usize = 5;

/// Maximum number of parse errors to inspect. One line can produce several.
const MAX_INSPECTED_ERRORS: usize = 10 * MAX_REPORTED_ERRORS;

/// Converts a document's parse errors into diagnostics, at most one per line.
pub(super) fn explain_document(text: &str, errors: &[Error]) -> Vec<Diagnostic> {
    let mut diagnostics = Vec::new();
    for error in one_error_per_line(text, errors)
        .iter()
        .take(MAX_REPORTED_ERRORS)
    {
        if error.problem == "duplicate key" {
            let message = format!("duplicate key `{}`", &text[error.span.clone()]);
            diagnostics.push(Diagnostic::new(
                message,
                error.span.clone(),
                "repeated here",
            ));
            continue;
        }

        let mut diagnostic = error.explain(text);
        diagnostic.message = format!(
            "syntax error on line {}: {}",
            error.line, diagnostic.message
        );
        diagnostics.push(diagnostic);
    }
    diagnostics
}

/// Returns a diagnostic for the first syntax error in a standalone value.
pub(super) fn explain_value(text: &str, errors: &[Error]) -> Option<Diagnostic> {
    let errors = one_error_per_line(text, errors);
    Some(errors.first()?.explain(text))
}

/// Selects the highest-priority error on each line.
fn one_error_per_line<'a>(text: &str, errors: &'a [Error]) -> Vec<SyntaxError<'a>> {
    // After the parser hits its recursion limit, all other errors are spurious.
    if let Some(depth_error) = errors.iter().find(|error| is_too_deep(error)) {
        return vec![SyntaxError::new(text, depth_error)];
    }

    let mut selected: Vec<SyntaxError> = Vec::new();
    for error in errors.iter().take(MAX_INSPECTED_ERRORS) {
        let error = SyntaxError::new(text, error);
        match selected
            .iter_mut()
            .find(|earlier| earlier.line == error.line)
        {
            Some(earlier) if error.priority() > earlier.priority() => *earlier = error,
            Some(_) => {}
            None => selected.push(error),
        }
    }
    selected
}

fn is_too_deep(error: &Error) -> bool {
    error.message().contains("recursion")
}

/// A parse error, split according to the message format "{problem}, expected {expected}".
struct SyntaxError<'a> {
    problem: &'a str,
    /// Comma-separated list of tokens the parser would have accepted.
    expected: Option<&'a str>,
    is_too_deep: bool,
    span: SourceRange,
    /// Line number where `span` starts.
    line: usize,
}

impl<'a> SyntaxError<'a> {
    fn new(text: &str, error: &'a Error) -> Self {
        let (problem, expected) = match error.message().split_once(", expected ") {
            Some((problem, "nothing")) => (problem, None),
            Some((problem, expected)) => (problem, Some(expected)),
            None => (error.message(), None),
        };

        // Slicing `text` would panic if the span weren't on character boundaries.
        let span = match error.span() {
            Some(span) if text.is_char_boundary(span.start) && text.is_char_boundary(span.end) => {
                span
            }
            _ => TEXT_START,
        };

        Self {
            problem,
            expected,
            is_too_deep: is_too_deep(error),
            line: line_number(text, span.start),
            span,
        }
    }

    /// Returns the expected closing quote, in backticks, if this error is an unclosed string.
    fn missing_quote(&self) -> Option<&str> {
        self.expected
            .filter(|expected| matches!(*expected, "`\"`" | "`'`"))
    }

    /// Ranks this error against others on the same line. The highest rank is reported.
    ///
    /// Root causes outrank cascading errors: an unclosed string also causes an unclosed array or
    /// table, and an invalid key also causes a missing value.
    fn priority(&self) -> u8 {
        if self.missing_quote().is_some() {
            return 2;
        }
        if self.problem == "invalid unquoted key" {
            return 1;
        }
        0
    }

    fn explain(&self, text: &str) -> Diagnostic {
        let span = self.span.clone();
        if self.is_too_deep {
            return Diagnostic::unlabeled("nested too deeply", span);
        }

        // The parser infers a bare word's type from its first letter, so missing quotes can surface
        // as any of these errors.
        if matches!(
            self.problem,
            "string values must be quoted" | "invalid boolean" | "invalid float"
        ) {
            return unquoted_value_error(text, span);
        }

        if let Some(quote) = self.missing_quote() {
            return Diagnostic::new("unclosed string", span, format!("expected {quote}"));
        }
        if let Some(expected) = self.expected {
            let label = format!("expected {}", with_final_or(expected));
            return Diagnostic::new(self.problem, span, label);
        }
        if let Some(kind) = conflicting_type(self.problem) {
            let key = &text[span.clone()];
            let message = format!("`{key}` is already set to a value of type {kind}");
            return Diagnostic::new(message, span, "a value of this type cannot contain keys");
        }
        Diagnostic::unlabeled(self.problem, span)
    }
}

/// Extracts the existing value's type from a dotted-key conflict error, such as the one for
/// `a.b = 2` after `a = 1`.
fn conflicting_type(problem: &str) -> Option<&str> {
    problem
        .strip_prefix("cannot extend value of type ")?
        .strip_suffix(" with a dotted key")
}

/// Rewrites `a, b, c` as `a, b or c`.
fn with_final_or(list: &str) -> String {
    match list.rsplit_once(", ") {
        Some((others, last)) => format!("{others} or {last}"),
        None => list.to_owned(),
    }
}

/// Builds the diagnostic for a missing value or an unquoted one, such as `60s`.
fn unquoted_value_error(text: &str, span: SourceRange) -> Diagnostic {
    const LABEL: &str = "expected a number, `true`, `false` or a quoted string";
    const TYPOGRAPHIC_QUOTES: [char; 5] = ['“', '”', '„', '‘', '’'];

    let word = expand_to_word(text, &span);
    let value = text[word.clone()].trim();
    if value.is_empty() {
        return Diagnostic::new("missing value", span, LABEL);
    }

    let message = format!("the value `{value}` needs quotes");
    let help = format!("use \"{}\"", value.trim_matches(TYPOGRAPHIC_QUOTES));
    Diagnostic::new(message, word, LABEL).with_help(help)
}

/// Expands `span` to the nearest delimiter on each side, since the parser may flag only part of a
/// value.
fn expand_to_word(text: &str, span: &SourceRange) -> SourceRange {
    let before = text[..span.start].trim_end_matches(is_word_char);
    let after = text[span.end..].trim_start_matches(is_word_char);
    before.len()..text.len() - after.len()
}

fn is_word_char(character: char) -> bool {
    !character.is_whitespace() && !",[]{}#=\"'".contains(character)
}
