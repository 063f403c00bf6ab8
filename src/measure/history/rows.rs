//! Parses a history file: a CSV header followed by one row per line.

use std::io::{Cursor, SeekFrom};

use csv::{Position, Reader, ReaderBuilder, StringRecord};
use serde::Deserialize;

use edgelag_model::workload::OpKind;

use super::{HistoryError, Problem};

/// Caps the parser's memory use. A line made up entirely of delimiters expands to eight times its
/// size when parsed.
pub(super) const MAX_LINE_BYTES: usize = 16 << 20;

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

const REQUIRED_COLUMNS: [&str; 7] = ["client", "op", "key", "value", "start_ns", "end_ns", "ok"];
const VERSION_COLUMN: &str = "version";

/// A raw, unvalidated row. Fields marked `invalid_option` become `None` when they fail to parse,
/// which lets the caller report a column-specific error.
#[derive(Debug, Deserialize)]
pub(super) struct Row<'r> {
    pub(super) client: &'r str,
    #[serde(deserialize_with = "csv::invalid_option")]
    pub(super) op: Option<Op>,
    pub(super) key: &'r str,
    pub(super) value: &'r str,
    #[serde(deserialize_with = "csv::invalid_option")]
    pub(super) start_ns: Option<i64>,
    /// Required only for successful operations.
    #[serde(deserialize_with = "csv::invalid_option")]
    pub(super) end_ns: Option<i64>,
    #[serde(deserialize_with = "csv::invalid_option")]
    pub(super) ok: Option<Status>,
    pub(super) version: Option<u64>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Op {
    Read,
    Write,
    Delete,
}

impl From<Op> for OpKind {
    fn from(op: Op) -> OpKind {
        match op {
            Op::Read => OpKind::Read,
            Op::Write => OpKind::Write,
            Op::Delete => OpKind::Delete,
        }
    }
}

/// An operation's completion status, using Jepsen's terminology.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Status {
    Ok,
    /// The operation definitely did not take effect.
    Fail,
    /// The operation got no response, so its effect is unknown.
    Info,
}

/// Splits `text` on `\n`, `\r\n`, or `\r` and yields each line, without its terminator, along with
/// its 1-based line number.
pub(super) fn numbered_lines(text: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    let text = text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text);
    let lines = text
        .split_inclusive(|&byte| byte == b'\n')
        .flat_map(|line| {
            let line = line.strip_suffix(b"\n").unwrap_or(line);
            let line = line.strip_suffix(b"\r").unwrap_or(line);
            line.split(|&byte| byte == b'\r')
        });
    (1..).zip(lines)
}

/// A line-at-a-time CSV parser. A whole-file parser would merge lines after a stray quote and skip
/// blank lines without counting them.
pub(super) struct RowReader<'t> {
    csv: Reader<Cursor<&'t [u8]>>,
    /// Lowercased column names.
    columns: StringRecord,
    /// Fields from the most recently parsed line.
    fields: StringRecord,
}

impl<'t> RowReader<'t> {
    /// Consumes the header from `lines` and creates a reader for the remaining rows.
    pub(super) fn from_header(
        lines: &mut impl Iterator<Item = (u64, &'t [u8])>,
    ) -> Result<RowReader<'t>, HistoryError> {
        // Skip the `sep=` line that some spreadsheets emit to declare the delimiter.
        let header = lines.find(|(number, line)| *number > 1 || !line.starts_with(b"sep="));
        let (number, header) = header.unwrap_or((1, b""));
        RowReader::new(header).map_err(|problem| problem.at_line(number))
    }

    fn new(header: &'t [u8]) -> Result<RowReader<'t>, Problem> {
        let delimiter = b"\t;|".iter().copied().find(|byte| header.contains(byte));
        let csv = ReaderBuilder::new()
            .delimiter(delimiter.unwrap_or(b','))
            .has_headers(false)
            .flexible(true)
            .from_reader(Cursor::new(header));

        let mut reader = RowReader {
            csv,
            columns: StringRecord::new(),
            fields: StringRecord::new(),
        };
        reader.split(header)?;
        for name in &reader.fields {
            reader.columns.push_field(&name.trim().to_lowercase());
        }

        for name in REQUIRED_COLUMNS.into_iter().chain([VERSION_COLUMN]) {
            match reader
                .columns
                .iter()
                .filter(|&column| column == name)
                .count()
            {
                0 if name != VERSION_COLUMN => return Err(Problem::MissingColumn(name)),
                0 | 1 => {}
                _ => return Err(Problem::RepeatedColumn(name)),
            }
        }
        Ok(reader)
    }

    /// Parses a non-empty line into a row.
    pub(super) fn read(&mut self, line: &'t [u8]) -> Result<Row<'_>, Problem> {
        self.split(line)?;

        let columns = self.columns.len();
        if self.fields.len() == columns - 1 && &self.columns[columns - 1] == VERSION_COLUMN {
            self.fields.push_field("");
        }
        // Extra fields usually mean that a lost newline merged two rows.
        if self.fields.len() != columns {
            let fields = self.fields.len();
            return Err(Problem::FieldCount { fields, columns });
        }

        // Only `version` can fail to deserialize; the other fields accept any text.
        let row = self.fields.deserialize(Some(&self.columns));
        row.map_err(|_| Problem::Version)
    }

    /// Splits a line into `self.fields`.
    fn split(&mut self, line: &'t [u8]) -> Result<(), Problem> {
        if line.len() > MAX_LINE_BYTES {
            return Err(Problem::LongLine);
        }
        let text = str::from_utf8(line).map_err(|_| Problem::Encoding)?;
        if text.matches('"').count() % 2 == 1 {
            return Err(Problem::OpenQuote);
        }

        // Reset the parser by seeking, which is much cheaper than building one per line.
        *self.csv.get_mut() = Cursor::new(line);
        self.csv
            .seek_raw(SeekFrom::Start(0), Position::new())
            .and_then(|()| self.csv.read_record(&mut self.fields))
            .map_err(|_| Problem::Encoding)?;
        Ok(())
    }
}
