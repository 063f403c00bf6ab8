//! Explains errors of the TOML parser to users who rarely write TOML.
//!
//! The parser has no error codes, so its errors are recognized by their messages.

use toml::de::Error;

use super::diagnostic::{Diagnostic, SourceRange, TEXT_START};
use super::source::line_number;

/// Maximum number of reported syntax errors. Further errors are usually consequences of the first.
const MAX_REPORTED_ERRORS: usize = 5;

/// Maximum number of the parser's errors that are looked at. A line can have several.
const MAX_INSPECTED_ERRORS: usize = 10 * MAX_REPORTED_ERRORS;

/// Explains the errors of a whole text, at most one for each line.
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

/// Explains the first error of a single value.
pub(super) fn explain_value(text: &str, errors: &[Error]) -> Option<Diagnostic> {
    let errors = one_error_per_line(text, errors);
    Some(errors.first()?.explain(text))
}

/// The most helpful error of each line.
fn one_error_per_line<'a>(text: &str, errors: &'a [Error]) -> Vec<SyntaxError<'a>> {
    // Once the parser has given up on a nested value, its other errors mean nothing.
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

/// An error of the parser, whose message has the form "{problem}, expected {expected}".
struct SyntaxError<'a> {
    problem: &'a str,
    /// The tokens that would be valid, separated by commas.
    expected: Option<&'a str>,
    is_too_deep: bool,
    span: SourceRange,
    /// The number of the line in which the span starts.
    line: usize,
}

impl<'a> SyntaxError<'a> {
    fn new(text: &str, error: &'a Error) -> Self {
        let (problem, expected) = match error.message().split_once(", expected ") {
            Some((problem, "nothing")) => (problem, None),
            Some((problem, expected)) => (problem, Some(expected)),
            None => (error.message(), None),
        };

        // The span is used to slice the text, which must not panic.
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

    /// The quote that would close a string, in backticks.
    fn missing_quote(&self) -> Option<&str> {
        self.expected
            .filter(|expected| matches!(*expected, "`\"`" | "`'`"))
    }

    /// Of several errors in one line, the error with the highest priority is shown. Causes rank
    /// above their consequences: an unclosed string also leaves its array or table unclosed, and an
    /// invalid key also has no value.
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

        // The parser guesses from the first letter what an unquoted word was meant to be.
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

/// The type of `a`, if the problem is that `a.b = …` follows `a = …`.
fn conflicting_type(problem: &str) -> Option<&str> {
    problem
        .strip_prefix("cannot extend value of type ")?
        .strip_suffix(" with a dotted key")
}

/// Turns `a, b, c` into `a, b or c`.
fn with_final_or(list: &str) -> String {
    match list.rsplit_once(", ") {
        Some((others, last)) => format!("{others} or {last}"),
        None => list.to_owned(),
    }
}

/// The error for a value without quotes, such as `60s`, or for a missing value.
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

/// Extends a span in both directions to the next delimiter: the parser may mark only a part of a
/// value.
fn expand_to_word(text: &str, span: &SourceRange) -> SourceRange {
    let before = text[..span.start].trim_end_matches(is_word_char);
    let after = text[span.end..].trim_start_matches(is_word_char);
    before.len()..text.len() - after.len()
}

fn is_word_char(character: char) -> bool {
    !character.is_whitespace() && !",[]{}#=\"'".contains(character)
}
