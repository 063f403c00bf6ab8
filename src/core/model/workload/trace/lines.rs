//! Reads a CSV file line by line, with only one block of it in memory.

use std::io::{self, Read};

use super::text::TraceText;
use crate::base::limits::TRACE_LINE_BYTES;

/// Size of a block in bytes: a line with its line break and a byte order mark always fits.
const BLOCK: usize = 4 * TRACE_LINE_BYTES;

/// The lines of a file.
pub(super) struct Lines {
    text: TraceText,
    /// The current part of the text. Only `block[next..end]` has not been returned yet.
    block: Vec<u8>,
    next: usize,
    end: usize,
    is_at_end_of_file: bool,
    /// Where the current line begins and ends, without its line break.
    line: (usize, usize),
    number: u64,
}

/// A line without its line break.
pub(super) struct Line<'l> {
    pub(super) number: u64,
    pub(super) text: &'l [u8],
}

impl Lines {
    /// # Errors
    /// The beginning of the file cannot be read.
    pub(super) fn of(file: Box<dyn Read + Send>) -> io::Result<Lines> {
        let (text, block) = (TraceText::of(file)?, vec![0; BLOCK]);
        Ok(Lines {
            text,
            block,
            next: 0,
            end: 0,
            is_at_end_of_file: false,
            line: (0, 0),
            number: 0,
        })
    }

    /// Makes the next call return the current line again, without a byte order mark.
    pub(super) fn repeat(&mut self) {
        let (start, end) = self.line;
        let has_mark = self.block[start..end].starts_with(b"\xEF\xBB\xBF");
        self.next = start + if has_mark { 3 } else { 0 };
        self.number -= 1;
    }

    /// The SHA-256 of the file, after its last line has been read.
    pub(super) fn sha256(&self) -> [u8; 32] {
        self.text.sha256()
    }

    /// The current line.
    pub(super) fn current(&self) -> Line<'_> {
        Line {
            number: self.number,
            text: &self.block[self.line.0..self.line.1],
        }
    }

    /// Goes to the next line and finds its fields, if it is simple: it lies in the current block,
    /// is not empty, and contains neither quotes nor white space. Otherwise returns `false` and
    /// changes nothing but `ranges`.
    #[inline]
    pub(super) fn next_simple(&mut self, ranges: &mut Vec<(u32, u32)>) -> bool {
        ranges.clear();
        let mut from = 0;
        for (at, &byte) in self.block[self.next..self.end].iter().enumerate() {
            match byte {
                // Digits, letters, points, and characters beyond ASCII.
                b'-'.. => {}
                b',' => {
                    ranges.push((from, at as u32));
                    from = at as u32 + 1;
                }
                b'\n' if (1..=TRACE_LINE_BYTES).contains(&at) => {
                    ranges.push((from, at as u32));
                    self.line = (self.next, self.next + at);
                    self.next += at + 1;
                    self.number += 1;
                    return true;
                }
                b'!' | b'#'..=b'+' => {}
                _ => return false,
            }
        }
        false
    }

    /// The next line that is not empty; `None` at the end.
    ///
    /// # Errors
    /// The line cannot be read or exceeds the length limit. The rest of a long line is not read,
    /// because it may be endless.
    pub(super) fn next(&mut self) -> io::Result<Option<Line<'_>>> {
        loop {
            self.number += 1;
            let Some(end) = self.end_of_line()? else {
                return Ok(None);
            };
            let start = self.next;
            self.next = (end + 1).min(self.end);
            let text = self.block[start..end].trim_ascii_end();
            if !text.is_empty() {
                self.line = (start, start + text.len());
                return Ok(Some(self.current()));
            }
        }
    }

    /// Where the next line ends in the block; `None` at the end of the file.
    fn end_of_line(&mut self) -> io::Result<Option<usize>> {
        let mut searched = 0;
        loop {
            let rest = &self.block[self.next..self.end];
            let line_break = memchr::memchr(b'\n', &rest[searched..]).map(|at| searched + at);
            if line_break.unwrap_or(rest.len()) > TRACE_LINE_BYTES {
                let limit = TRACE_LINE_BYTES >> 10;
                let problem = format!("line {} exceeds the limit of {limit} KiB", self.number);
                return Err(io::Error::new(io::ErrorKind::InvalidData, problem));
            }
            match line_break {
                Some(length) => return Ok(Some(self.next + length)),
                None if self.is_at_end_of_file => return Ok((!rest.is_empty()).then_some(self.end)),
                None => searched = rest.len(),
            }
            self.read_block()?;
        }
    }

    /// Moves the rest to the beginning of the block and reads more of the file behind it.
    fn read_block(&mut self) -> io::Result<()> {
        self.block.copy_within(self.next..self.end, 0);
        (self.next, self.end) = (0, self.end - self.next);
        let read = self.text.read(&mut self.block[self.end..])?;
        self.end += read;
        self.is_at_end_of_file = read == 0;
        Ok(())
    }
}

/// Finds the fields of a line and trims white space.
///
/// # Errors
/// A quoted field is not closed. Fields of a trace cannot contain line breaks.
pub(super) fn fields<'l>(
    line: &'l [u8],
    unquoted: &'l mut csv::ByteRecord,
    ranges: &mut Vec<(u32, u32)>,
) -> Result<&'l [u8], String> {
    ranges.clear();
    if memchr::memchr(b'"', line).is_none() {
        let mut from = 0;
        for field in line.split(|&byte| byte == b',') {
            let trimmed = field.trim_ascii_start();
            let start = from + field.len() - trimmed.len();
            ranges.push((
                start as u32,
                (start + trimmed.trim_ascii_end().len()) as u32,
            ));
            from += field.len() + 1;
        }
        return Ok(line);
    }
    if let Some(open) = open_quote(line) {
        return Err(format!(
            "the quote at character {} is not closed on this line",
            open + 1
        ));
    }
    let mut reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .trim(csv::Trim::All)
        .from_reader(line);
    if reader.read_byte_record(unquoted).is_ok() {
        let mut from = 0;
        for field in unquoted.iter() {
            ranges.push((from as u32, (from + field.len()) as u32));
            from += field.len();
        }
    }
    Ok(unquoted.as_slice())
}

/// The position, in characters, of a quote that begins a field and is not closed.
fn open_quote(line: &[u8]) -> Option<usize> {
    enum State {
        Beginning,
        Plain,
        Quotes(usize),
        /// After a quote inside a quoted field: it closes the field or is the first of an escaped
        /// pair.
        Quote(usize),
    }
    let mut state = State::Beginning;
    for (at, &byte) in line.iter().enumerate() {
        state = match (state, byte) {
            (State::Beginning, b'"') => State::Quotes(at),
            (State::Quotes(from), b'"') => State::Quote(from),
            (State::Quotes(from), _) | (State::Quote(from), b'"') => State::Quotes(from),
            (_, b',') => State::Beginning,
            _ => State::Plain,
        };
    }
    match state {
        State::Quotes(from) => Some(String::from_utf8_lossy(&line[..from]).chars().count()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// By hand: only a quote that begins a field opens one.
    #[test]
    fn quotes_end_with_their_line() {
        for (line, open) in [
            ("1,\"a\",b", None),
            ("1,\"a, \"\"b\"\"\",c", None),
            ("1,5\" pipe,c", None),
            ("1,5\"\" pipe,c", None),
            ("1,\"5\" \"pipe,c", None),
            ("1,\"\",c", None),
            ("é,\"a,b", Some(2)),
            ("1,a,\"", Some(4)),
            ("1,\"a\"\",b", Some(2)),
        ] {
            assert_eq!(open_quote(line.as_bytes()), open, "{line}");
        }
    }
}
