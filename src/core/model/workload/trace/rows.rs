//! Iterates over the rows of a trace.

use std::io;

use super::header::Columns;
use super::lines::{Line, Lines, fields};
use super::reader::{TraceReader, operation_kind, quoted};
use super::time_unit::{TimeUnit, parse_digits};
use crate::base::{Bytes, LocationIx, Problem, SourceFile, Span, Time};
use crate::model::workload::OpKind;

/// The rows of a trace file.
pub struct TraceRows {
    reader: TraceReader,
    lines: Lines,
    columns: Columns,
    /// The start time of the trial within the file.
    start: Option<u64>,
    /// The time in the file of the last valid row.
    last: Option<u64>,
    first_unsorted: Option<u64>,
    unquoted: csv::ByteRecord,
    field_ranges: Vec<(u32, u32)>,
}

/// One operation of a trace.
#[derive(Clone, Copy, Debug)]
pub struct TraceRow<'r> {
    /// Start time; `None` if it is before the start of the trial.
    pub at: Option<Time>,
    /// Location, if the trace contains it.
    pub location: Option<LocationIx>,
    /// Operation type.
    pub kind: OpKind,
    /// Name of the key.
    pub key: &'r [u8],
    /// Value size, if the trace contains it.
    pub size: Option<Bytes>,
    /// Time to live in caches, if the trace contains it.
    pub ttl: Option<Span>,
    /// Time after which the written value expires, if the trace contains it.
    pub expires: Option<Span>,
}

/// An invalid row.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BadRow {
    /// Line number in the file, from 1.
    pub line: u64,
    /// The problem.
    pub problem: String,
}

impl TraceRows {
    /// Opens a trace and finds its columns.
    ///
    /// # Errors
    /// The file cannot be read or a column is missing. The error is a message for the user.
    pub fn open(file: &SourceFile, reader: &TraceReader) -> Result<TraceRows, Problem> {
        let reason = |error: io::Error| Problem::new(error.to_string());
        let mut lines = file.open().and_then(Lines::of).map_err(reason)?;
        let first = lines.next().map_err(reason)?;
        let first = first.map(|line| line.text).ok_or_else(|| {
            Problem::new("it is empty; the first line must contain the column names")
        })?;
        let columns = reader
            .columns(first)
            .map_err(|text| Problem::from_displayed(&text))?;
        if !reader.spec.header {
            lines.repeat();
        }
        Ok(TraceRows {
            start: reader.start,
            reader: reader.clone(),
            lines,
            columns,
            last: None,
            first_unsorted: None,
            unquoted: csv::ByteRecord::new(),
            field_ranges: Vec::new(),
        })
    }

    /// Whether the trace contains locations.
    pub fn has_locations(&self) -> bool {
        self.columns.location.is_some()
    }

    /// The names of the unused columns.
    pub fn unread(&self) -> &[String] {
        &self.columns.unread
    }

    /// The time of the file at which trials start, after the first row has been read.
    pub fn start(&self) -> Option<u64> {
        self.start
    }

    /// The SHA-256 of the file, after its last row has been read.
    pub fn sha256(&self) -> [u8; 32] {
        self.lines.sha256()
    }

    /// The number of the first line whose time is earlier than that of a row before it, if any.
    pub fn first_unsorted(&self) -> Option<u64> {
        self.first_unsorted
    }

    /// The next row, valid or invalid; `None` at the end.
    ///
    /// # Errors
    /// The rest of the file cannot be read.
    pub fn read(&mut self) -> io::Result<Option<Result<TraceRow<'_>, BadRow>>> {
        let is_simple = self.lines.next_simple(&mut self.field_ranges);
        if !is_simple && self.lines.next()?.is_none() {
            return Ok(None);
        }
        let Line { number, text } = self.lines.current();
        let invalid = |problem: String| BadRow {
            line: number,
            problem,
        };
        let text = if is_simple {
            text
        } else {
            match fields(text, &mut self.unquoted, &mut self.field_ranges) {
                Ok(text) => text,
                Err(problem) => return Ok(Some(Err(invalid(problem)))),
            }
        };
        let columns = &self.columns;
        if self.field_ranges.len() != columns.count {
            let s = if self.field_ranges.len() == 1 {
                ""
            } else {
                "s"
            };
            let problem = format!(
                "it has {} field{s}, but the first line has {}",
                self.field_ranges.len(),
                columns.count
            );
            return Ok(Some(Err(invalid(problem))));
        }
        let field_ranges = &self.field_ranges;
        let field = |at: usize| &text[field_ranges[at].0 as usize..field_ranges[at].1 as usize];
        let is_known_trace = self.last.is_some();
        Ok(Some(
            match row(
                &self.reader,
                columns,
                field,
                &mut self.start,
                is_known_trace,
            ) {
                Err(problem) => Err(invalid(problem)),
                Ok((time, _)) if self.last.is_some_and(|last| time < last) => {
                    self.first_unsorted.get_or_insert(number);
                    let time = quoted(field(columns.time));
                    Err(invalid(format!(
                        "the time {time} is earlier than in the previous row"
                    )))
                }
                Ok((time, row)) => {
                    self.last = Some(time);
                    Ok(row)
                }
            },
        ))
    }
}

/// Parses a row. Returns it with its time in the file. `is_known_trace`: earlier rows were valid.
fn row<'r>(
    reader: &TraceReader,
    columns: &Columns,
    field: impl Fn(usize) -> &'r [u8],
    start: &mut Option<u64>,
    is_known_trace: bool,
) -> Result<(u64, TraceRow<'r>), String> {
    let time = field(columns.time);
    let time = reader.time(time).ok_or_else(|| {
        let resembles_a_time = time
            .iter()
            .all(|byte| byte.is_ascii_digit() || b" .:+-TZ".contains(byte));
        let description = if is_known_trace || resembles_a_time {
            quoted(time)
        } else {
            "this field".to_owned()
        };
        reader.invalid_time(time, &description).message
    })?;
    let key = field(columns.key);
    if key.is_empty() {
        return Err("it has no key".to_owned());
    }
    let kind = match columns.operation.map(&field) {
        None => OpKind::Read,
        Some(word) => operation_kind(word).ok_or_else(|| {
            format!(
                "{} is not an operation; use read, write, update or delete, or names such as get, set, incr or del",
                quoted(word)
            )
        })?,
    };
    let location = match columns.location.map(&field) {
        None => None,
        Some(name) => Some(reader.location(name).map_err(|problem| problem.message)?),
    };
    let size = match columns.size.map(&field).filter(|size| !size.is_empty()) {
        None => None,
        Some(size) => {
            let bytes = parse_digits(size).filter(|&bytes| bytes <= 1 << 50);
            Some(Bytes::new(bytes.ok_or_else(|| {
                format!("{} is not a size in bytes", quoted(size))
            })?))
        }
    };
    let ttl = columns
        .ttl
        .map_or(Ok(None), |column| seconds(field(column)))?;
    let expires = columns
        .expires
        .map_or(Ok(None), |column| seconds(field(column)))?;
    let expires = expires.filter(|_| matches!(kind, OpKind::Write | OpKind::Update));
    let start = *start.get_or_insert(time);
    let at = time.checked_sub(start).map(|nanos| reader.scaled(nanos));
    Ok((
        time,
        TraceRow {
            at,
            location,
            kind,
            key,
            size,
            ttl,
            expires,
        },
    ))
}

/// Parses a time to live; `None` if the field is empty or 0.
fn seconds(ttl: &[u8]) -> Result<Option<Span>, String> {
    if ttl.is_empty() {
        return Ok(None);
    }
    let nanos = TimeUnit::Seconds.parse(ttl);
    let nanos = nanos.ok_or_else(|| format!("{} is not a TTL in seconds", quoted(ttl)))?;
    // A positive TTL that rounds to 0 must remain positive.
    let seconds = std::str::from_utf8(ttl)
        .ok()
        .and_then(|ttl| ttl.trim().parse::<f64>().ok());
    let is_positive = seconds.is_some_and(|seconds| seconds > 0.0);
    Ok(is_positive.then(|| Span::from_nanos(nanos.max(1))))
}
