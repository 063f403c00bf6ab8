//! Parses the operation histories written by `edgelag history export` and `edgelag probe`.
//!
//! Dropping even one row could hide a stale read or make a fresh read look stale. The parser
//! therefore rejects the whole file if any line is malformed.

mod rows;
mod versions;

use std::fmt;

use indexmap::IndexSet;
use thiserror::Error;

use edgelag_base::words::pluralize;
use edgelag_model::workload::OpKind;

use rows::{Row, RowReader, Status};

/// Caps a history's memory use at roughly 5 GB.
const MAX_OPERATIONS: usize = 10_000_000;

/// An interned client name, key, or value. `MeasuredHistory::name` resolves it to a string.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct Symbol(pub(crate) u32);

impl Symbol {
    /// The value that a key holds before its first write and after a delete.
    pub(crate) const EMPTY: Symbol = Symbol(0);
}

/// One operation, parsed from a row in a history file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MeasuredOp {
    /// The 1-based line number, which doubles as the operation's ID.
    pub line: u64,
    /// The client session that issued the operation.
    pub client: Symbol,
    /// Whether this is a read, write, or delete.
    pub(crate) kind: OpKind,
    /// The key being read or modified.
    pub key: Symbol,
    /// The value written or read.
    pub(crate) value: Symbol,
    /// The value's position in the key's write order, if known. Version 0 is the initial value.
    pub(crate) version: Option<u64>,
    /// Start time, in nanoseconds.
    pub start: i64,
    /// End time, in nanoseconds, or [`MeasuredOp::NEVER`] if the operation failed or got no
    /// response.
    pub(crate) end: i64,
    /// True for a successful read, or for a write that may have taken effect.
    has_effect: bool,
}

impl MeasuredOp {
    /// The sentinel end time for an operation with no successful response. A write that got no
    /// response is indeterminate: it may take effect at any time after it starts, or not at all.
    pub(crate) const NEVER: i64 = i64::MAX;

    /// Returns whether this operation is a write or a delete.
    pub fn is_write(&self) -> bool {
        self.kind != OpKind::Read
    }

    /// Returns whether the client received a successful response.
    pub fn has_succeeded(&self) -> bool {
        self.end != MeasuredOp::NEVER
    }
}

/// An error from parsing or validating a history file.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("line {line}: {problem}")]
pub struct HistoryError {
    /// The 1-based line number where the error was detected.
    pub line: u64,
    problem: Problem,
}

#[derive(Clone, PartialEq, Eq, Debug, Error)]
enum Problem {
    #[error("it is not valid UTF-8")]
    Encoding,
    #[error("it is longer than {} MiB", rows::MAX_LINE_BYTES >> 20)]
    LongLine,
    #[error("unclosed quote")]
    OpenQuote,
    #[error("the column `{0}` is missing")]
    MissingColumn(&'static str),
    #[error("the column `{0}` appears twice")]
    RepeatedColumn(&'static str),
    #[error("it has {}, but there are {columns} columns", pluralize(*.fields, "field"))]
    FieldCount { fields: usize, columns: usize },
    #[error("`op` must be read, write or delete")]
    Op,
    #[error("`start_ns` must be an integer")]
    Start,
    #[error("`end_ns` must be an integer, at least `start_ns`")]
    End,
    #[error("`ok` must be ok, fail or info")]
    Status,
    #[error("`version` must be a non-negative integer or empty")]
    Version,
    #[error("version {version} has a different value on line {other_line}")]
    TwoValues { version: u64, other_line: u64 },
    #[error("line {other_line} writes version {version} too; keep only one row")]
    TwoWrites { version: u64, other_line: u64 },
    #[error("more than ten million operations; use a shorter history")]
    TooManyOperations,
}

impl Problem {
    fn at_line(self, line: u64) -> HistoryError {
        HistoryError {
            line,
            problem: self,
        }
    }
}

/// A summary of valid history lines that were skipped for the same reason.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SkippedRows {
    reason: SkipReason,
    /// The number of skipped lines. Always at least 1.
    pub count: usize,
    /// The 1-based number of the first skipped line.
    pub(crate) first_line: u64,
}

/// The reason for skipping a valid line.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum SkipReason {
    /// The line is blank.
    Empty,
    /// The operation failed or got no response.
    Unsuccessful,
}

impl SkipReason {
    /// Adds `line` to the `skipped` summary, creating the summary on first use.
    fn record(self, skipped: &mut Option<SkippedRows>, line: u64) {
        let skipped = skipped.get_or_insert(SkippedRows {
            reason: self,
            count: 0,
            first_line: line,
        });
        skipped.count += 1;
        skipped.first_line = skipped.first_line.min(line);
    }
}

/// Formats the summary as, for example, `2 empty lines (first: line 7)`.
impl fmt::Display for SkippedRows {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let noun = match self.reason {
            SkipReason::Empty => "empty line",
            SkipReason::Unsuccessful => "failed or unanswered operation",
        };
        let lines = pluralize(self.count, noun);
        write!(f, "{lines} (first: line {})", self.first_line)
    }
}

/// A validated log of client reads, writes, and deletes.
#[derive(Clone, Debug)]
pub struct MeasuredHistory {
    /// All operations, sorted by start time.
    pub operations: Vec<MeasuredOp>,
    /// Interned strings, indexed by `Symbol`. The default hasher is randomly seeded, which prevents
    /// hash flooding by a crafted file.
    names: IndexSet<String>,
    empty_lines: Option<SkippedRows>,
}

impl MeasuredHistory {
    /// Parses a history table. The header must list the columns
    /// `client,op,key,value,start_ns,end_ns,ok` and optionally `version`, in any order. Every
    /// nonblank line after the header is one operation.
    ///
    /// # Errors
    /// Fails if a column is missing, a line is malformed, a version has conflicting values or is
    /// written twice, or the table exceeds ten million rows.
    pub fn read(text: impl AsRef<[u8]>) -> Result<MeasuredHistory, HistoryError> {
        let mut history = MeasuredHistory {
            operations: Vec::new(),
            names: IndexSet::from_iter([String::new()]),
            empty_lines: None,
        };

        let mut lines = rows::numbered_lines(text.as_ref());
        let mut reader = RowReader::from_header(&mut lines)?;
        for (number, line) in lines {
            if line.trim_ascii().is_empty() {
                SkipReason::Empty.record(&mut history.empty_lines, number);
                continue;
            }
            reader
                .read(line)
                .and_then(|row| history.add(number, &row))
                .map_err(|problem| problem.at_line(number))?;
        }

        history.operations.sort_by_key(|operation| operation.start);
        versions::check(&history.operations)?;
        Ok(history)
    }

    /// Returns whether `text` starts with a valid history header. Reads at most the first two
    /// lines.
    pub fn has_header(text: &[u8]) -> bool {
        RowReader::from_header(&mut rows::numbered_lines(text)).is_ok()
    }

    fn add(&mut self, line: u64, row: &Row) -> Result<(), Problem> {
        if self.operations.len() == MAX_OPERATIONS {
            return Err(Problem::TooManyOperations);
        }

        let kind = OpKind::from(row.op.ok_or(Problem::Op)?);
        let start = row.start_ns.filter(|&start| is_valid_timestamp(start));
        let start = start.ok_or(Problem::Start)?;
        let status = row.ok.ok_or(Problem::Status)?;

        let end = match (status, row.end_ns) {
            (Status::Ok, Some(end)) if is_valid_timestamp(end) && end >= start => end,
            (Status::Ok, _) => return Err(Problem::End),
            (Status::Fail | Status::Info, _) => MeasuredOp::NEVER,
        };
        let has_effect = match status {
            Status::Ok => true,
            Status::Info => kind != OpKind::Read,
            Status::Fail => false,
        };

        let record = MeasuredOp {
            line,
            client: self.intern(row.client),
            kind,
            key: self.intern(row.key),
            value: match kind {
                OpKind::Delete => Symbol::EMPTY,
                _ => self.intern(row.value),
            },
            version: row.version,
            start,
            end,
            has_effect,
        };
        self.operations.push(record);
        Ok(())
    }

    fn intern(&mut self, text: &str) -> Symbol {
        let index = match self.names.get_index_of(text) {
            Some(index) => index,
            None => self.names.insert_full(text.to_owned()).0,
        };
        Symbol(index as u32)
    }

    /// Summarizes the lines that [`visibility`](crate::visibility()) ignores: unsuccessful
    /// operations and blank lines.
    pub fn skipped(&self) -> Vec<SkippedRows> {
        let mut unsuccessful = None;
        for operation in &self.operations {
            if !operation.has_succeeded() {
                SkipReason::Unsuccessful.record(&mut unsuccessful, operation.line);
            }
        }
        unsuccessful.into_iter().chain(self.empty_lines).collect()
    }

    /// Resolves a symbol from this history to its string.
    pub(crate) fn name(&self, name: Symbol) -> &str {
        &self.names[name.0 as usize]
    }

    /// Extracts an operation's location from its client name. Simulated clients are named
    /// `group/location/user`, while probe clients use just the location.
    pub(crate) fn location(&self, operation: &MeasuredOp) -> &str {
        let client = self.name(operation.client);
        client.split('/').nth(1).unwrap_or(client)
    }
}

/// Returns whether `nanos` is a valid timestamp. `i64::MIN` and `i64::MAX` are reserved as
/// sentinels for "before all operations" and "never."
fn is_valid_timestamp(nanos: i64) -> bool {
    i64::MIN < nanos && nanos < MeasuredOp::NEVER
}
