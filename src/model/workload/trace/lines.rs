//! Reads a CSV file line by line, and splits the lines into fields.
//!
//! In CSV, a quoted field can span lines. In a trace it cannot: one stray quote would swallow all
//! following rows, unnoticed and without a limit. So the CSV reader receives one line at a time.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, ErrorKind, Read};

use csv::{ByteRecord, Terminator};

use edgelag_base::Problem;
use edgelag_base::limits::TRACE_LINE_BYTES;

use super::text::TraceText;

const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";

/// Bytes of text that are read at once.
const BUFFER_BYTES: usize = 1 << 16;

/// A row that cannot be replayed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BadRow {
    /// Line number in the file, from 1.
    pub line: u64,
    /// What is wrong, in one line. Rows with the same error have the same text.
    pub problem: String,
}

impl BadRow {
    pub(super) fn new(line: u64, problem: Problem) -> BadRow {
        BadRow {
            line,
            problem: problem.message,
        }
    }
}

/// A cursor over the lines of a file that are not blank.
pub(super) struct LineReader {
    text: BufReader<TraceText>,
    /// The current line, without a byte order mark, and without white space at its end.
    line: Vec<u8>,
    /// The number of the current line, from 1. Blank lines count.
    number: u64,
}

impl LineReader {
    /// Starts before the first line.
    pub(super) fn new(file: Box<dyn Read + Send>) -> io::Result<LineReader> {
        Ok(LineReader {
            text: BufReader::with_capacity(BUFFER_BYTES, TraceText::new(file)?),
            line: Vec::new(),
            number: 0,
        })
    }

    pub(super) fn line(&self) -> &[u8] {
        &self.line
    }

    pub(super) fn number(&self) -> u64 {
        self.number
    }

    /// The SHA-256 of the file, after its last line has been read.
    pub(super) fn sha256(&self) -> [u8; 32] {
        self.text.get_ref().sha256()
    }

    /// Moves to the next line that is not blank. Returns `false` at the end of the file.
    ///
    /// # Errors
    /// The line cannot be read or exceeds the length limit. The rest of a long line is not read,
    /// because it may be endless.
    pub(super) fn advance(&mut self) -> io::Result<bool> {
        loop {
            self.line.clear();
            self.number += 1;

            // One byte beyond the limit is the line break, or shows that the line is too long.
            let mut limited = self.text.by_ref().take(TRACE_LINE_BYTES as u64 + 1);
            if limited.read_until(b'\n', &mut self.line)? == 0 {
                return Ok(false);
            }
            if self.line.len() > TRACE_LINE_BYTES && !self.line.ends_with(b"\n") {
                let message = format!(
                    "line {} exceeds the limit of {} KiB",
                    self.number,
                    TRACE_LINE_BYTES / 1024
                );
                return Err(io::Error::new(ErrorKind::InvalidData, message));
            }

            // Not only in the first line: a trace may consist of files that were joined.
            if self.line.starts_with(BYTE_ORDER_MARK) {
                self.line.drain(..BYTE_ORDER_MARK.len());
            }
            self.line.truncate(self.line.trim_ascii_end().len());
            if !self.line.is_empty() {
                return Ok(true);
            }
        }
    }
}

/// Splits lines into fields. It keeps its CSV reader, because building one takes as long as reading
/// many lines.
pub(super) struct FieldSplitter {
    csv: csv::Reader<VecDeque<u8>>,
    record: ByteRecord,
}

impl FieldSplitter {
    pub(super) fn new() -> FieldSplitter {
        FieldSplitter {
            csv: new_csv_reader(),
            record: ByteRecord::new(),
        }
    }

    /// The fields of a line, without their quotes. The caller trims the fields that it needs:
    /// the CSV reader would allocate a new record for that.
    ///
    /// # Errors
    /// A quoted field is not closed.
    pub(super) fn split(&mut self, line: &[u8]) -> Result<&ByteRecord, Problem> {
        let input = self.csv.get_mut();
        input.extend(line);
        input.push_back(b'\n');
        let has_record = self
            .csv
            .read_byte_record(&mut self.record)
            .expect("a flexible reader of bytes in memory cannot fail");

        // Only an open quote turns the line break into a part of the last field.
        let last_field = self.record.iter().next_back().unwrap_or_default();
        let unclosed_field = last_field.strip_suffix(b"\n");

        // In these cases the CSV reader has read to the end of its input. It then remains at "end
        // of file" even if more input arrives, so it must be replaced.
        if !has_record || unclosed_field.is_some() {
            self.csv = new_csv_reader();
        }

        match unclosed_field {
            Some(field) => Err(unclosed_quote(line, field)),
            None => Ok(&self.record),
        }
    }
}

fn new_csv_reader() -> csv::Reader<VecDeque<u8>> {
    csv::ReaderBuilder::new()
        .has_headers(false)
        // A wrong number of fields makes a bad row, with a message of our own.
        .flexible(true)
        .terminator(Terminator::Any(b'\n'))
        .from_reader(VecDeque::new())
}

/// Describes a quote that is not closed. `content` is the text of the field, from that quote to the
/// end of the line.
fn unclosed_quote(line: &[u8], content: &[u8]) -> Problem {
    // In the line, each quote of the content is written twice.
    let written_length: usize = content
        .iter()
        .map(|&byte| if byte == b'"' { 2 } else { 1 })
        .sum();
    let through_opening_quote = &line[..line.len() - written_length];
    let position = String::from_utf8_lossy(through_opening_quote)
        .chars()
        .count();

    Problem::new(format!(
        "the quote at character {position} is not closed on this line"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lines of a text, each after its number.
    fn numbered_lines(text: String) -> io::Result<Vec<String>> {
        let mut reader = LineReader::new(Box::new(io::Cursor::new(text)))?;
        let mut lines = Vec::new();
        while reader.advance()? {
            let line = String::from_utf8_lossy(reader.line());
            lines.push(format!("{}:{line}", reader.number()));
        }
        Ok(lines)
    }

    #[test]
    fn blank_lines_are_skipped_but_counted() {
        let lines = numbered_lines("\na\r\n \t\r\n\n b \nc".to_owned()).unwrap();
        assert_eq!(lines, ["2:a", "5: b", "6:c"]);
    }

    #[test]
    fn byte_order_marks_are_removed() {
        let lines = numbered_lines("\u{feff}a\n\u{feff}b\n".to_owned()).unwrap();
        assert_eq!(lines, ["1:a", "2:b"]);
    }

    #[test]
    fn the_limit_of_a_line_excludes_its_line_break() {
        let longest = "x".repeat(TRACE_LINE_BYTES);
        for end in ["", "\n"] {
            let lines = numbered_lines(format!("a\n{longest}{end}")).unwrap();
            assert_eq!(lines.len(), 2);

            let error = numbered_lines(format!("a\n{longest}x{end}")).unwrap_err();
            assert_eq!(error.to_string(), "line 2 exceeds the limit of 64 KiB");
        }
    }

    /// By hand: only a quote that begins a field opens one. An open one does not affect the next
    /// line.
    #[test]
    fn quotes_end_with_their_line() {
        let mut splitter = FieldSplitter::new();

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

    /// The line is longer than the buffer of the CSV reader.
    #[test]
    fn long_lines_are_split_as_a_whole() {
        let mut splitter = FieldSplitter::new();
        let key = "x".repeat(60_000);

        let closed = format!("1,\"{key}\"");
        assert_eq!(splitter.split(closed.as_bytes()).unwrap(), &["1", &key][..]);

        let unclosed = format!("1,\"{key}");
        assert!(splitter.split(unclosed.as_bytes()).is_err());
        assert_eq!(splitter.split(b"2,b").unwrap(), &["2", "b"][..]);
    }
}
