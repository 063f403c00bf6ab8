//! Splits a gate's text into its parts: `metric{label="name", …}.stat`, and the rest.

use std::ops::Range;

use crate::resolve::gates::TextError;

/// A part of the text with its position.
pub(crate) type Part<'t> = (&'t str, Range<usize>);

/// A label with its value, without the quotes.
pub(crate) struct Label<'t> {
    pub(crate) key: Part<'t>,
    pub(crate) name: String,
    pub(crate) name_at: Range<usize>,
}

/// Reads a text from left to right.
#[derive(Debug)]
pub(crate) struct Reader<'t> {
    text: &'t str,
    at: usize,
}

impl<'t> Reader<'t> {
    pub(crate) fn new(text: &'t str) -> Reader<'t> {
        Reader { text, at: 0 }
    }

    fn rest(&self) -> &'t str {
        &self.text[self.at..]
    }

    pub(crate) fn skip_blanks(&mut self) {
        self.at = self.text.len() - self.rest().trim_start().len();
    }

    /// Skips spaces, and takes the next character if it is `expected`.
    fn take_if(&mut self, expected: char) -> bool {
        self.skip_blanks();
        let is_next = self.rest().starts_with(expected);
        self.at += if is_next { expected.len_utf8() } else { 0 };
        is_next
    }

    /// Takes a word of letters, digits and the characters in `extra`; empty if there is none.
    fn take_word(&mut self, extra: &str) -> Part<'t> {
        self.skip_blanks();
        let is_part = |c: char| c.is_alphanumeric() || extra.contains(c);
        let length = self
            .rest()
            .find(|c| !is_part(c))
            .unwrap_or(self.rest().len());
        self.take_bytes(length)
    }

    fn take_bytes(&mut self, length: usize) -> Part<'t> {
        let range = self.at..self.at + length;
        self.at = range.end;
        (&self.text[range.clone()], range)
    }

    /// The position of the next character, or of the end.
    pub(crate) fn here(&self) -> Range<usize> {
        let length = self.rest().chars().next().map_or(0, char::len_utf8);
        self.at..self.at + length
    }

    pub(crate) fn metric(&mut self) -> Result<Part<'t>, TextError> {
        match self.take_word("_") {
            ("", _) => Err(TextError::new(self.here(), "expected a metric")
                .help("write e.g. 'stale_rate < 0.1%' or 'latency{op=\"read\"}.p99 < 50ms'")),
            metric => Ok(metric),
        }
    }

    /// Takes the labels in braces, if there are any.
    pub(crate) fn labels(&mut self) -> Result<Vec<Label<'t>>, TextError> {
        let mut labels = Vec::new();
        if !self.take_if('{') || self.take_if('}') {
            return Ok(labels);
        }
        loop {
            labels.push(self.label()?);
            match (self.take_if(','), self.take_if('}')) {
                (_, true) => return Ok(labels),
                (true, false) => {}
                _ => return Err(TextError::new(self.here(), "expected `,` or `}`").help(LABELS)),
            }
        }
    }

    fn label(&mut self) -> Result<Label<'t>, TextError> {
        let key = self.take_word("_");
        if key.0.is_empty() {
            return Err(TextError::new(self.here(), "expected a label").help(LABELS));
        }
        if !self.take_if('=') {
            return Err(TextError::new(self.here(), "expected `=`").help(LABELS));
        }
        self.skip_blanks();
        let begin = self.at;
        let name = if self.take_if('"') {
            self.quoted(begin)?
        } else {
            self.take_word("_-.:*").0.to_owned()
        };
        if self.at == begin {
            return Err(TextError::new(self.here(), "expected a name").help(LABELS));
        }
        Ok(Label {
            key,
            name,
            name_at: begin..self.at,
        })
    }

    /// Takes the rest of a quoted name. `\"` and `\\` stand for a quote and a backslash.
    fn quoted(&mut self, begin: usize) -> Result<String, TextError> {
        let mut name = String::new();
        let mut chars = self.rest().char_indices();
        while let Some((at, c)) = chars.next() {
            match c {
                '"' => {
                    self.at += at + 1;
                    return Ok(name);
                }
                '\\' => {
                    if let Some((_, c @ ('"' | '\\'))) = chars.next() {
                        name.push(c)
                    } else {
                        let escape_at = self.at + at;
                        let error =
                            TextError::new(escape_at..escape_at + 1, "invalid escape in the name");
                        return Err(
                            error.help(r#"write \\ for a backslash and \" for a quote in a name"#)
                        );
                    }
                }
                c => name.push(c),
            }
        }
        Err(TextError::new(
            begin..begin + 1,
            "the name has no closing quote",
        ))
    }

    /// Takes the statistic after a dot, if there is one. It may contain dots itself, such as
    /// `p99.9`.
    pub(crate) fn stat(&mut self) -> Option<Part<'t>> {
        self.take_if('.').then(|| self.take_word("_."))
    }

    /// Takes a comparison operator; empty if there is none.
    pub(crate) fn comparison(&mut self) -> Part<'t> {
        self.skip_blanks();
        let length = self
            .rest()
            .find(|c| !"<>=!".contains(c))
            .unwrap_or(self.rest().len());
        self.take_bytes(length)
    }

    /// Takes the rest of the text, without surrounding spaces.
    pub(crate) fn remainder(&mut self) -> Part<'t> {
        self.skip_blanks();
        self.take_bytes(self.rest().trim_end().len())
    }
}

const LABELS: &str = "write labels as {namespace=\"NAME\", location=\"NAME\", op=\"read\"}";

/// Replaces each run of spaces outside quotes with `blank`, and trims the text.
pub(crate) fn normalise_spaces(text: &str, blank: &str) -> String {
    let mut normalised = String::new();
    let (mut is_quoted, mut is_escaped, mut was_blank) = (false, false, false);
    for c in text.trim().chars() {
        if c.is_whitespace() && !is_quoted {
            was_blank = true;
            continue;
        }
        if std::mem::take(&mut was_blank) {
            normalised.push_str(blank);
        }
        normalised.push(c);
        is_quoted ^= c == '"' && !is_escaped;
        is_escaped = is_quoted && c == '\\' && !is_escaped;
    }
    normalised
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spaces_are_kept_only_in_quotes() {
        let text = " a{b =\n\"x  \\\" y\"}  <\t1 ms\n";
        assert_eq!(normalise_spaces(text, " "), "a{b = \"x  \\\" y\"} < 1 ms");
        assert_eq!(normalise_spaces(text, ""), "a{b=\"x  \\\" y\"}<1ms");
    }
}
