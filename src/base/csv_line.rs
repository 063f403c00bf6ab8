//! Splits CSV one line at a time.
//!
//! Standard CSV lets a quoted field span lines. In a log, one stray quote would then silently
//! swallow every row up to the next quote, so here a quote must close on its own line.

use std::collections::VecDeque;

use csv::{ByteRecord, Terminator};

use crate::InputError;

/// Guesses the delimiter from a header line. Recognizes tabs, semicolons, and pipes, and defaults
/// to a comma.
pub fn detect_delimiter(header: &[u8]) -> u8 {
    b"\t;|"
        .iter()
        .copied()
        .find(|byte| header.contains(byte))
        .unwrap_or(b',')
}

/// A single-line CSV parser. It reuses one `csv::Reader`, which costs far more to construct than a
/// line does to parse.
pub struct FieldSplitter {
    csv: csv::Reader<VecDeque<u8>>,
    delimiter: u8,
    record: ByteRecord,
}

impl FieldSplitter {
    /// Creates a splitter for fields separated by `delimiter`.
    pub fn new(delimiter: u8) -> FieldSplitter {
        FieldSplitter {
            csv: new_csv_reader(delimiter),
            delimiter,
            record: ByteRecord::new(),
        }
    }

    /// Splits `line` into unquoted fields. Trimming is left to the caller, because the CSV reader
    /// would allocate a new record to do it.
    ///
    /// # Errors
    /// Fails on an unclosed quote.
    pub fn split(&mut self, line: &[u8]) -> Result<&ByteRecord, InputError> {
        let input = self.csv.get_mut();
        input.extend(line);
        input.push_back(b'\n');
        let has_record = self
            .csv
            .read_byte_record(&mut self.record)
            .map_err(|error| InputError::new(error.to_string()))?;

        // The newline ends up in the last field only if a quote was left open.
        let last_field = self.record.iter().next_back().unwrap_or_default();
        let unclosed_field = last_field.strip_suffix(b"\n");

        // A missing record or an unclosed quote means the reader hit EOF. That state is sticky, so
        // start over with a new reader.
        if !has_record || unclosed_field.is_some() {
            self.csv = new_csv_reader(self.delimiter);
        }

        match unclosed_field {
            Some(field) => Err(unclosed_quote(line, field)),
            None => Ok(&self.record),
        }
    }
}

fn new_csv_reader(delimiter: u8) -> csv::Reader<VecDeque<u8>> {
    csv::ReaderBuilder::new()
        .has_headers(false)
        .delimiter(delimiter)
        // Callers check the field count and report their own error.
        .flexible(true)
        .terminator(Terminator::Any(b'\n'))
        .from_reader(VecDeque::new())
}

/// Builds an error that points at an unclosed quote. `content` is the unescaped text after it.
fn unclosed_quote(line: &[u8], content: &[u8]) -> InputError {
    // CSV escapes a quote by doubling it, so each quote in `content` takes two bytes in `line`.
    let written_length: usize = content
        .iter()
        .map(|&byte| if byte == b'"' { 2 } else { 1 })
        .sum();
    let through_opening_quote = &line[..line.len() - written_length];
    let position = String::from_utf8_lossy(through_opening_quote)
        .chars()
        .count();

    InputError::new(format!(
        "the quote at character {position} is not closed on this line"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that a quote in the middle of an unquoted field is literal, and that an unclosed
    /// quote is an error that doesn't affect the next line.
    #[test]
    fn quotes_end_with_their_line() {
        let mut splitter = FieldSplitter::new(b',');

        for (line, fields) in [
            (r#"1,"a",b"#, ["1", "a", "b"]),
            (r#"1,"a, ""b""",c"#, ["1", r#"a, "b""#, "c"]),
            (r#"1,5" pipe,c"#, ["1", r#"5" pipe"#, "c"]),
            (r#"1,5"" pipe,c"#, ["1", r#"5"" pipe"#, "c"]),
            (r#"1,"5" "pipe,c"#, ["1", r#"5 "pipe"#, "c"]),
            (r#"1,"",c"#, ["1", "", "c"]),
            ("1,a\rb,", ["1", "a\rb", ""]),
        ] {
            assert_eq!(splitter.split(line.as_bytes()).unwrap(), &fields[..]);
        }

        for (line, position) in [(r#"é,"a,b"#, 3), (r#"1,a,""#, 5), (r#"1,"a"",b"#, 3)] {
            let problem = splitter.split(line.as_bytes()).unwrap_err();
            assert_eq!(
                problem.message,
                format!("the quote at character {position} is not closed on this line")
            );
            assert_eq!(splitter.split(b"2,b").unwrap(), &["2", "b"][..]);
        }
    }

    /// Checks quote handling on lines longer than the CSV reader's buffer.
    #[test]
    fn splits_long_lines() {
        let mut splitter = FieldSplitter::new(b',');
        let key = "x".repeat(60_000);

        let closed = format!("1,\"{key}\"");
        assert_eq!(splitter.split(closed.as_bytes()).unwrap(), &["1", &key][..]);

        let unclosed = format!("1,\"{key}");
        assert!(splitter.split(unclosed.as_bytes()).is_err());
        assert_eq!(splitter.split(b"2,b").unwrap(), &["2", "b"][..]);
    }
}
