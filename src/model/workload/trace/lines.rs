//! Reads a trace line by line, with a limit on the line length.

use std::io::{self, BufRead, BufReader, ErrorKind, Read};

use edgelag_base::InputError;
use edgelag_base::limits::TRACE_LINE_BYTES;

use super::text::TraceText;

const BYTE_ORDER_MARK: &[u8] = b"\xEF\xBB\xBF";

/// The read buffer size for decompressed text.
const BUFFER_BYTES: usize = 1 << 16;

/// A trace row that failed parsing or validation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BadRow {
    /// The one-based line number.
    pub line: u64,
    /// A single-line error message. It omits the line number so that repeated errors compare equal.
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

/// A cursor over a file's nonblank lines.
pub(super) struct LineReader {
    text: BufReader<TraceText>,
    /// The current line, stripped of any byte order mark and trailing whitespace.
    line: Vec<u8>,
    /// The one-based line number, counting blank lines.
    number: u64,
}

impl LineReader {
    /// Creates a reader positioned before the first line.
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

    /// Returns the file's SHA-256 digest. The result is only valid at EOF.
    pub(super) fn sha256(&self) -> [u8; 32] {
        self.text.get_ref().sha256()
    }

    /// Advances to the next nonblank line, returning false at EOF.
    ///
    /// # Errors
    /// Fails on an I/O error or an overlong line. An overlong line may never end, so the reader
    /// doesn't try to skip it.
    pub(super) fn advance(&mut self) -> io::Result<bool> {
        loop {
            self.line.clear();
            self.number += 1;

            // Allow one extra byte, which is either the newline or proof that the line is too long.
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

            // Concatenated files can have a byte order mark on any line.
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

    /// Reads `text` and formats each line as `number:line`.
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
