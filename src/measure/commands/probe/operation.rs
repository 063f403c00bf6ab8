//! Stores a probe's operations and serializes them as a history file.

use std::time::Instant;

use edgelag_model::workload::OpKind;

use super::process::ProcessError;
use crate::commands::files::HISTORY_COLUMNS;

/// A read or write issued by the probe.
pub(super) struct TimedOperation<'a> {
    pub(super) location: &'a str,
    pub(super) kind: OpKind,
    pub(super) value: Value,
    pub(super) start: Instant,
    /// When the response arrived, or the error if the command failed.
    pub(super) end: Result<Instant, ProcessError>,
}

/// The value that an operation wrote or read.
pub(super) enum Value {
    Version(u64),
    /// The read succeeded but returned none of the probe's values. Either the store lost the key,
    /// or the command reported an error with exit code 0.
    Missing {
        /// The command's output, truncated.
        output: String,
    },
    /// The read failed.
    Unknown,
}

/// The raw results of a probe run.
pub(super) struct Measurement<'a> {
    /// The setup write (version 0). Every location observed it before `start`.
    pub(super) first_write: TimedOperation<'a>,
    pub(super) start: Instant,
    /// Sorted by start time.
    pub(super) operations: Vec<TimedOperation<'a>>,
    /// The number of reads scheduled across all locations.
    pub(super) scheduled_reads: u64,
    /// The number of reads that started before the following read was due.
    pub(super) on_time_reads: u64,
}

impl<'a> Measurement<'a> {
    /// Returns all writes except `first_write`.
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

    /// Serializes the run as operations on `key`, in `edgelag history export` format.
    pub(super) fn to_csv(&self, key: &str) -> String {
        let mut text = format!("{HISTORY_COLUMNS}\n");
        // Include the setup write, or a consistency checker would mistake a lost key for the
        // initial state.
        text.push_str(&self.csv_row(&self.first_write, key));
        for operation in &self.operations {
            text.push_str(&self.csv_row(operation, key));
        }
        text
    }

    fn csv_row(&self, operation: &TimedOperation, key: &str) -> String {
        let (value, version) = match operation.value {
            Value::Version(version) => (version.to_string(), version.to_string()),
            // A missing value ranks as the oldest version.
            Value::Missing { .. } => (String::new(), "0".to_owned()),
            Value::Unknown => (String::new(), String::new()),
        };
        let (end, status) = match operation.end {
            Ok(end) => (self.offset_nanos(end).to_string(), "ok"),
            // The outcome is indeterminate: an unacknowledged write may still have been applied.
            Err(_) => (String::new(), "info"),
        };

        let location = operation.location;
        let kind = operation.kind.name();
        let start = self.offset_nanos(operation.start);
        format!("{location},{kind},{key},{value},{start},{end},{status},{version}\n")
    }

    /// Converts `time` to nanoseconds since the run started. Earlier times are negative.
    fn offset_nanos(&self, time: Instant) -> i128 {
        match time.checked_duration_since(self.start) {
            Some(elapsed) => elapsed.as_nanos().cast_signed(),
            None => -(self.start - time).as_nanos().cast_signed(),
        }
    }
}
