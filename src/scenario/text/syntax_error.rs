//! Explains errors of the TOML parser to users who rarely write TOML.

use std::ops::Range;

use toml::de::Error;

use super::diagnostic::Diagnostic;

/// Maximum number of syntax errors. Later ones are usually consequences of the first.
const ERROR_LIMIT: usize = 5;

/// Explains the errors of a whole text, at most one for each line.
pub(crate) fn explain_document(text: &str, errors: &[Error]) -> Vec<Diagnostic> {
    let explain = |(line, error): (usize, &Error)| {
        if split_message(error).0 == "duplicate key" {
            let place = error_range(text, error);
            return Diagnostic::new(
                format!("duplicate key `{}`", &text[place.clone()]),
                place,
                "repeated here",
            );
        }
        let diagnostic = explain(text, error);
        Diagnostic {
            message: format!("syntax error in line {}: {}", line + 1, diagnostic.message),
            ..diagnostic
        }
    };
    let first = one_error_per_line(text, errors).into_iter();
    first.take(ERROR_LIMIT).map(explain).collect()
}

/// Explains the first error of a single value.
pub(crate) fn explain_value(text: &str, errors: &[Error]) -> Option<Diagnostic> {
    let first = one_error_per_line(text, errors).into_iter().next()?;
    Some(explain(text, first.1))
}

/// The most helpful error of each line, with the index of the line.
fn one_error_per_line<'a>(text: &str, errors: &'a [Error]) -> Vec<(usize, &'a Error)> {
    if let Some(deep) = errors.iter().find(|error| is_too_deep(error)) {
        return vec![(line_index(text, error_range(text, deep).start), deep)];
    }
    let mut selected: Vec<(usize, &Error)> = Vec::new();
    for error in errors.iter().take(10 * ERROR_LIMIT) {
        let line = line_index(text, error_range(text, error).start);
        match selected.iter_mut().find(|(other, _)| *other == line) {
            Some((_, other)) if priority(error) > priority(other) => *other = error,
            Some(_) => {}
            None => selected.push((line, error)),
        }
    }
    selected
}

fn is_too_deep(error: &Error) -> bool {
    error.message().contains("recursion")
}

/// An unclosed string also leaves its array or table unclosed, and an invalid key has no value.
fn priority(error: &Error) -> u8 {
    match split_message(error) {
        (_, Some("`\"`" | "`'`")) => 2,
        ("invalid unquoted key", _) => 1,
        _ => 0,
    }
}

fn split_message(error: &Error) -> (&str, Option<&str>) {
    match error.message().split_once(", expected ") {
        Some((problem, "nothing")) => (problem, None),
        Some((problem, expected)) => (problem, Some(expected)),
        None => (error.message(), None),
    }
}

fn error_range(text: &str, error: &Error) -> Range<usize> {
    let range = error.span().unwrap_or(0..0);
    let is_valid = text.is_char_boundary(range.start) && text.is_char_boundary(range.end);
    if is_valid { range } else { 0..0 }
}

fn explain(text: &str, error: &Error) -> Diagnostic {
    let place = error_range(text, error);
    match split_message(error) {
        _ if is_too_deep(error) => Diagnostic::new("nested too deeply", place, ""),
        ("string values must be quoted" | "invalid boolean" | "invalid float", _) => {
            bare_value(text, place)
        }
        (_, Some(quote @ ("`\"`" | "`'`"))) => {
            Diagnostic::new("unclosed string", place, format!("expected {quote}"))
        }
        (problem, None) => match extended_type(problem) {
            Some(kind) => {
                let key = &text[place.clone()];
                let message = format!("`{key}` is already set to a value of type {kind}");
                Diagnostic::new(message, place, "a value of this type cannot contain keys")
            }
            None => Diagnostic::new(problem, place, ""),
        },
        (problem, Some(expected)) => {
            let label = format!("expected {}", alternatives(expected));
            Diagnostic::new(problem, place, label)
        }
    }
}

fn extended_type(problem: &str) -> Option<&str> {
    let rest = problem.strip_prefix("cannot extend value of type ")?;
    rest.strip_suffix(" with a dotted key")
}

/// `a, b, c` as `a, b or c`.
fn alternatives(list: &str) -> String {
    match list.rsplit_once(", ") {
        Some((init, last)) => format!("{init} or {last}"),
        None => list.to_owned(),
    }
}

fn bare_value(text: &str, place: Range<usize>) -> Diagnostic {
    let is_delimiter = |c: char| c.is_whitespace() || ",[]{}#=\"'".contains(c);
    let start = text[..place.start].rfind(is_delimiter);
    let start = start.map_or(0, |at| {
        at + text[at..].chars().next().map_or(0, char::len_utf8)
    });
    let end = text[place.end..].find(is_delimiter);
    let end = end.map_or(text.len(), |length| place.end + length);
    let value = text[start..end].trim();
    let label = "expected a number, `true`, `false` or a quoted string";
    if value.is_empty() {
        return Diagnostic::new("missing value", place, label);
    }
    let plain = value.trim_matches(['“', '”', '„', '‘', '’']);
    Diagnostic::new(
        format!("the value `{value}` needs quotes"),
        start..end,
        label,
    )
    .with_help(format!("write \"{plain}\""))
}

fn line_index(text: &str, offset: usize) -> usize {
    text[..offset].matches('\n').count()
}
