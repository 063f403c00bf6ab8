//! The reads and writes of a probe, and their history.

use std::time::Instant;

use edgelag_model::workload::OpKind;

use super::process::ProcessError;
use crate::commands::files::HISTORY_COLUMNS;

/// A read or a write of the probe.
pub(super) struct TimedOperation<'a> {
    pub(super) location: &'a str,
    pub(super) kind: OpKind,
    pub(super) value: Value,
    pub(super) start: Instant,
    /// When the command answered, or why it did not.
    pub(super) end: Result<Instant, ProcessError>,
}

/// What an operation has written or read.
pub(super) enum Value {
    Version(u64),
    /// A read has succeeded without a value of the probe: the store has lost the key.
    Missing {
        /// The beginning of what the command printed instead.
        output: String,
    },
    /// A read has failed.
    Unknown,
}

/// Everything that a probe has measured.
pub(super) struct Measurement<'a> {
    /// The write of version 0, which all locations had seen before `start`.
    pub(super) first_write: TimedOperation<'a>,
    pub(super) start: Instant,
    /// In the order of their start.
    pub(super) operations: Vec<TimedOperation<'a>>,
    /// How many reads were due, at all locations together.
    pub(super) scheduled_reads: u64,
    /// How many of them began before the next one was due.
    pub(super) on_time_reads: u64,
}

impl<'a> Measurement<'a> {
    /// The measured writes.
    pub(super) fn writes(&self) -> Vec<&TimedOperation<'a>> {
        self.operations
            .iter()
            .filter(|operation| operation.kind == OpKind::Write)
            .collect()
    }

    pub(super) fn reads_at(&self, location: &str) -> Vec<&TimedOperation<'a>> {
        self.operations
            .iter()
            .filter(|operation| operation.kind == OpKind::Read && operation.location == location)
            .collect()
    }

    /// The operations on `key` in the format of `edgelag history export`.
    pub(super) fn to_csv(&self, key: &str) -> String {
        let mut text = format!("{HISTORY_COLUMNS}\n");
        // Without the first write, a checker would take a missing value for the initial one.
        text.push_str(&self.csv_row(&self.first_write, key));
        for operation in &self.operations {
            text.push_str(&self.csv_row(operation, key));
        }
        text
    }

    fn csv_row(&self, operation: &TimedOperation, key: &str) -> String {
        let (value, version) = match operation.value {
            Value::Version(version) => (version.to_string(), version.to_string()),
            // No value is older than none.
            Value::Missing { .. } => (String::new(), "0".to_owned()),
            Value::Unknown => (String::new(), String::new()),
        };
        let (end, status) = match operation.end {
            Ok(end) => (self.offset_nanos(end).to_string(), "ok"),
            // A write without a response may have taken effect.
            Err(_) => (String::new(), "info"),
        };

        let location = operation.location;
        let kind = operation.kind.name();
        let start = self.offset_nanos(operation.start);
        format!("{location},{kind},{key},{value},{start},{end},{status},{version}\n")
    }

    /// A time counted from the start of the measurement; negative before it.
    fn offset_nanos(&self, time: Instant) -> i128 {
        match time.checked_duration_since(self.start) {
            Some(elapsed) => elapsed.as_nanos().cast_signed(),
            None => -(self.start - time).as_nanos().cast_signed(),
        }
    }
}
