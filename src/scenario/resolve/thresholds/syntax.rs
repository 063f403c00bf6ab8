//! Tokenizes threshold expressions: `metric{label="value", …}.stat < limit`.

use std::ops::Range;

use edgelag_base::Spanned;
use edgelag_model::case::MetricDefinition;

use crate::text::{Diagnostic, Document};

const LABELS_HELP: &str = "write labels as {namespace=\"NAME\", location=\"NAME\", op=\"read\"}";

/// A parse or validation error in a threshold expression.
pub(super) struct ThresholdError {
    /// Byte range relative to the expression, not the scenario file.
    range: Range<usize>,
    message: String,
    help: Vec<String>,
}

impl ThresholdError {
    pub(super) fn new(range: Range<usize>, message: impl Into<String>) -> ThresholdError {
        ThresholdError {
            range,
            message: message.into(),
            help: Vec::new(),
        }
    }

    /// Appends a help line.
    pub(super) fn help(mut self, help: impl Into<String>) -> ThresholdError {
        self.help.push(help.into());
        self
    }

    /// Flattens the message and help into one line, for input that didn't come from a scenario
    /// file.
    pub(super) fn into_message(mut self) -> String {
        self.help.insert(0, self.message);
        self.help.join("; ")
    }

    /// Converts this error to a diagnostic, mapping its range within `text` to a span in
    /// `document`.
    pub(super) fn into_diagnostic(self, text: &Spanned<String>, document: &Document) -> Diagnostic {
        let span = document.span_within_string(&text.span(), text.get_ref(), &self.range);
        let mut diagnostic = Diagnostic::unlabeled(self.message, span);
        diagnostic.help = self.help;
        diagnostic
    }
}

/// A token and its byte range in the expression. Empty if nothing matched.
pub(super) struct Lexeme<'t> {
    pub(super) text: &'t str,
    pub(super) range: Range<usize>,
}

/// A label filter, such as `op="read"`.
pub(super) struct LabelMatcher<'t> {
    pub(super) key: Lexeme<'t>,
    /// The unquoted, unescaped value.
    pub(super) value: String,
    pub(super) value_range: Range<usize>,
}

/// A cursor over a threshold expression that skips whitespace before each token.
pub(super) struct Scanner<'t> {
    text: &'t str,
    /// Byte offset of the remaining input.
    position: usize,
}

impl<'t> Scanner<'t> {
    pub(super) fn new(text: &'t str) -> Scanner<'t> {
        Scanner { text, position: 0 }
    }

    /// Consumes a metric name or operation prefix.
    pub(super) fn take_name(&mut self) -> Result<Lexeme<'t>, ThresholdError> {
        let name = self.take_word("_");
        if name.text.is_empty() {
            let help = "for example: 'stale_rate < 0.1%' or 'read.p99 < 50ms'";
            return Err(self.expected_error("a metric").help(help));
        }
        Ok(name)
    }

    /// Consumes `.METRIC` if it names a known metric. Otherwise, backtracks and returns `None`.
    pub(super) fn take_metric_after_dot(&mut self) -> Option<Lexeme<'t>> {
        let start = self.position;
        if self.take_char('.') {
            let name = self.take_word("_");
            if MetricDefinition::from_name(name.text).is_some() {
                return Some(name);
            }
        }
        self.position = start;
        None
    }

    /// Consumes an optional `{key=value, ...}` list, allowing a trailing comma.
    pub(super) fn take_labels(&mut self) -> Result<Vec<LabelMatcher<'t>>, ThresholdError> {
        let mut labels = Vec::new();
        if !self.take_char('{') {
            return Ok(labels);
        }

        let mut label_may_follow = true;
        while !self.take_char('}') {
            if !label_may_follow {
                return Err(self.expected_error("`,` or `}`").help(LABELS_HELP));
            }
            labels.push(self.take_label()?);
            label_may_follow = self.take_char(',');
        }
        Ok(labels)
    }

    /// Consumes an optional `.STATISTIC` suffix. The statistic can contain dots, as in `p99.9`.
    pub(super) fn take_stat(&mut self) -> Option<Lexeme<'t>> {
        if !self.take_char('.') {
            return None;
        }
        Some(self.take_word("_."))
    }

    /// Consumes a run of operator characters without validating the operator.
    pub(super) fn take_operator(&mut self) -> Lexeme<'t> {
        self.take_while(|c| "<>=!".contains(c))
    }

    /// Consumes the remaining input and returns it trimmed.
    pub(super) fn take_remainder(&mut self) -> Lexeme<'t> {
        self.skip_spaces();
        self.take_bytes(self.rest().trim_end().len())
    }

    /// Builds an "expected ..." error that points at the next character or the end of input.
    pub(super) fn expected_error(&self, expected: &str) -> ThresholdError {
        let length = self.rest().chars().next().map_or(0, char::len_utf8);
        ThresholdError::new(
            self.position..self.position + length,
            format!("expected {expected}"),
        )
    }

    fn take_label(&mut self) -> Result<LabelMatcher<'t>, ThresholdError> {
        let key = self.take_word("_");
        if key.text.is_empty() {
            return Err(self.expected_error("a label").help(LABELS_HELP));
        }
        if !self.take_char('=') {
            return Err(self.expected_error("`=`").help(LABELS_HELP));
        }

        self.skip_spaces();
        let start = self.position;
        let value = if self.take_char('"') {
            self.take_quoted_value(start)?
        } else {
            self.take_word("_-.:*").text.to_owned()
        };
        let value_range = start..self.position;
        if value_range.is_empty() {
            return Err(self.expected_error("a name").help(LABELS_HELP));
        }

        Ok(LabelMatcher {
            key,
            value,
            value_range,
        })
    }

    /// Consumes a string through its closing quote, unescaping `\"` and `\\`. The caller has
    /// already consumed the quote at byte offset `opening_quote`.
    fn take_quoted_value(&mut self, opening_quote: usize) -> Result<String, ThresholdError> {
        let mut value = String::new();
        let mut chars = self.rest().char_indices();

        while let Some((offset, c)) = chars.next() {
            let position = self.position + offset;
            match c {
                '"' => {
                    self.position = position + 1;
                    return Ok(value);
                }
                '\\' => {
                    let Some((_, escaped @ ('"' | '\\'))) = chars.next() else {
                        let message = "invalid escape in the name";
                        let help = r#"write \\ for a backslash and \" for a quote in a name"#;
                        return Err(ThresholdError::new(position..position + 1, message).help(help));
                    };
                    value.push(escaped);
                }
                _ => value.push(c),
            }
        }

        Err(ThresholdError::new(
            opening_quote..opening_quote + 1,
            "the name has no closing quote",
        ))
    }

    fn rest(&self) -> &'t str {
        &self.text[self.position..]
    }

    fn skip_spaces(&mut self) {
        self.position = self.text.len() - self.rest().trim_start().len();
    }

    /// Skips whitespace, then consumes `expected` if it comes next. Returns `true` on a match.
    fn take_char(&mut self, expected: char) -> bool {
        self.skip_spaces();
        let is_next = self.rest().starts_with(expected);
        if is_next {
            self.position += expected.len_utf8();
        }
        is_next
    }

    /// Consumes a run of characters that are alphanumeric or in `extra`.
    fn take_word(&mut self, extra: &str) -> Lexeme<'t> {
        self.take_while(|c| c.is_alphanumeric() || extra.contains(c))
    }

    fn take_while(&mut self, predicate: impl Fn(char) -> bool) -> Lexeme<'t> {
        self.skip_spaces();
        let rest = self.rest();
        let length = rest.find(|c| !predicate(c)).unwrap_or(rest.len());
        self.take_bytes(length)
    }

    fn take_bytes(&mut self, length: usize) -> Lexeme<'t> {
        let range = self.position..self.position + length;
        self.position = range.end;
        Lexeme {
            text: &self.text[range.clone()],
            range,
        }
    }
}

/// Strips unquoted whitespace, so that thresholds that differ only in spacing compare equal.
pub(super) fn remove_spaces(text: &str) -> String {
    replace_spaces(text, "")
}

/// Trims `text` and collapses each run of unquoted whitespace to one space.
pub(super) fn collapse_spaces(text: &str) -> String {
    replace_spaces(text, " ")
}

/// Trims `text` and substitutes `separator` for each run of unquoted whitespace.
fn replace_spaces(text: &str, separator: &str) -> String {
    let mut normalized = String::new();
    let mut in_quotes = false;
    let mut after_backslash = false;
    let mut after_space = false;

    for c in text.trim().chars() {
        if c.is_whitespace() && !in_quotes {
            after_space = true;
            continue;
        }
        if after_space {
            normalized.push_str(separator);
            after_space = false;
        }
        normalized.push(c);

        if after_backslash {
            after_backslash = false;
        } else if c == '"' {
            in_quotes = !in_quotes;
        } else if c == '\\' && in_quotes {
            after_backslash = true;
        }
    }
    normalized
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preserves_only_quoted_whitespace() {
        let text = " a{b =\n\"x  \\\" y\"}  <\t1 ms\n";

        assert_eq!(collapse_spaces(text), "a{b = \"x  \\\" y\"} < 1 ms");
        assert_eq!(remove_spaces(text), "a{b=\"x  \\\" y\"}<1ms");
    }
}
