//! A history of operations, as `edgelag history export` and `edgelag probe` write it.
//!
//! One missing row can hide a stale read or feign one. So a line that cannot be read is never
//! skipped: the whole file is rejected.

mod rows;
mod versions;

use std::fmt;

use indexmap::IndexSet;
use thiserror::Error;

use edgelag_base::words::pluralize;
use edgelag_model::workload::OpKind;

use rows::{Row, RowReader, Status};

/// Limits the memory that a file can claim, to about 5 GB.
const MAX_OPERATIONS: usize = 10_000_000;

/// A client, a key or a value; `MeasuredHistory::name` has its text.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct Symbol(pub(crate) u32);

impl Symbol {
    /// The value of a key before its first write and after a delete.
    pub(crate) const EMPTY: Symbol = Symbol(0);
}

/// A row of a history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MeasuredOp {
    /// Its line in the file, from 1. It identifies the operation.
    pub line: u64,
    /// The client whose session it belongs to.
    pub client: Symbol,
    /// A read, a write or a delete.
    pub(crate) kind: OpKind,
    /// The key that it reads or changes.
    pub key: Symbol,
    /// The value that it wrote or returned.
    pub(crate) value: Symbol,
    /// Position of the value in the key's order of writes, if known; 0 is the initial value.
    pub(crate) version: Option<u64>,
    /// Start in nanoseconds.
    pub start: i64,
    /// End in nanoseconds; [`MeasuredOp::NEVER`] without a response.
    pub(crate) end: i64,
    /// Whether it is a read with a response, or a write that has not certainly failed.
    has_effect: bool,
}

impl MeasuredOp {
    /// The end of an operation without a response. Such a write can take effect at any time after
    /// its start, or never.
    pub(crate) const NEVER: i64 = i64::MAX;

    /// Whether it is a write or a delete.
    pub fn is_write(&self) -> bool {
        self.kind != OpKind::Read
    }

    /// Whether its client has received a successful response.
    pub fn has_succeeded(&self) -> bool {
        self.end != MeasuredOp::NEVER
    }
}

/// Why a file is no valid history.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("line {line}: {problem}")]
pub struct HistoryError {
    /// The line that shows it, from 1.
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

/// Valid lines of a history that say nothing about the store.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SkippedRows {
    /// Why they say nothing.
    reason: SkipReason,
    /// How many there are; at least 1.
    pub count: usize,
    /// The first of them, from 1.
    pub(crate) first_line: u64,
}

/// Why a valid line is not used.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum SkipReason {
    /// The line is empty.
    Empty,
    /// The operation has failed, or has no response.
    Unsuccessful,
}

impl SkipReason {
    /// Counts one more line.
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

/// `2 empty lines (first: line 7)`.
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

/// Operations of clients on keys.
#[derive(Clone, Debug)]
pub struct MeasuredHistory {
    /// All operations in order of their start.
    pub operations: Vec<MeasuredOp>,
    /// The default hasher is random, so no file can make its names collide.
    names: IndexSet<String>,
    empty_lines: Option<SkippedRows>,
}

impl MeasuredHistory {
    /// Reads a table with the columns `client,op,key,value,start_ns,end_ns,ok` and optionally
    /// `version`, in any order. Each further line is one operation, or empty.
    ///
    /// # Errors
    /// A column is missing, a line is invalid, a version has two values or two writes, or there are
    /// more than ten million rows.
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

    /// Whether a text begins with the columns of a history. Its first two lines are enough.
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

    /// The lines after the header that [`visibility`](crate::visibility()) does not use.
    pub fn skipped(&self) -> Vec<SkippedRows> {
        let mut unsuccessful = None;
        for operation in &self.operations {
            if !operation.has_succeeded() {
                SkipReason::Unsuccessful.record(&mut unsuccessful, operation.line);
            }
        }
        unsuccessful.into_iter().chain(self.empty_lines).collect()
    }

    /// The text of a client, key or value of this history.
    pub(crate) fn name(&self, name: Symbol) -> &str {
        &self.names[name.0 as usize]
    }

    /// The location of an operation. A simulated client is named population/location/user, that of
    /// a probe by its location.
    pub(crate) fn location(&self, operation: &MeasuredOp) -> &str {
        let client = self.name(operation.client);
        client.split('/').nth(1).unwrap_or(client)
    }
}

/// The two extreme numbers stand for "before all operations" and "never".
fn is_valid_timestamp(nanos: i64) -> bool {
    i64::MIN < nanos && nanos < MeasuredOp::NEVER
}
