//! Reads a trace line by line, with a limit on the line length.

use std::io::{self, BufRead, BufReader, ErrorKind, Read};

use edgelag_base::InputError;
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
    pub(super) fn new(line: u64, error: InputError) -> BadRow {
        BadRow {
            line,
            problem: error.message,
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
    fn strips_byte_order_marks() {
        let lines = numbered_lines("\u{feff}a\n\u{feff}b\n".to_owned()).unwrap();
        assert_eq!(lines, ["1:a", "2:b"]);
    }

    #[test]
    fn line_limit_excludes_newline() {
        let longest = "x".repeat(TRACE_LINE_BYTES);
        for end in ["", "\n"] {
            let lines = numbered_lines(format!("a\n{longest}{end}")).unwrap();
            assert_eq!(lines.len(), 2);

            let error = numbered_lines(format!("a\n{longest}x{end}")).unwrap_err();
            assert_eq!(error.to_string(), "line 2 exceeds the limit of 64 KiB");
        }
    }
}
