//! Builds a recording's client operations by joining the history with the trace.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_base::{Failure, LocationIx, Time, Version};
use edgelag_sim::oracle::{Cause, ResponseSource};
use edgelag_sim::{History, Record, StepKind, TraceId, TraceStep};

use super::messages::RequestNumbers;
use super::period::Period;

/// A client operation. An update appears as two operations: a read, and then a write once the read
/// returns.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedOperation {
    /// One of `read`, `write`, or `delete`.
    pub kind: &'static str,
    /// The client's location index.
    pub location: u16,
    /// The start time.
    pub begun_ns: i64,
    /// The time the client got a response or gave up, or `None` if it's still waiting when the
    /// recording ends.
    pub(crate) ended_ns: Option<i64>,
    /// The version read or written, if known.
    pub version: Option<u32>,
    /// Whether the operation is a delete or a read that returned "not found".
    pub(crate) is_absent: bool,
    /// The failure reason, if the operation failed.
    pub(crate) failure: Option<&'static str>,
    /// The commit time, for a write that commits before the recording ends.
    pub committed_ns: Option<i64>,
    /// The source of a read's response, such as `hit` or `fetched`.
    pub(crate) source: Option<&'static str>,
    /// The number of committed versions that a read missed, or 0 for a fresh read.
    pub behind: u32,
    /// The commit time of the first version that a stale read missed.
    pub missed_ns: Option<i64>,
    /// A stale read's cause, as named in the output tables.
    pub cause: Option<&'static str>,
    /// Whether the operation started after the warm-up and therefore counts toward the results.
    pub is_measured: bool,
    /// The request number that links this operation to its messages, or `None` if it sent none.
    pub(crate) request: Option<u32>,
}

/// A composite key for joining reads between the history and the trace, which have no ID in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ReadJoinKey {
    started_at: Time,
    ended_at: Time,
    location: LocationIx,
    version: Version,
}

/// Read details that the trace has but the history lacks.
struct TracedRead {
    request: TraceId,
    source: ResponseSource,
}

/// An index for finding the traced operation that matches a history record.
#[derive(Default)]
struct TracedOperations {
    reads: BTreeMap<ReadJoinKey, TracedRead>,
    writes: BTreeMap<Version, TraceId>,
}

impl TracedOperations {
    fn new(steps: &[TraceStep]) -> TracedOperations {
        let mut index = TracedOperations::default();
        for step in steps {
            match step.kind {
                StepKind::ReadCompleted {
                    trace_id,
                    location,
                    started_at,
                    response: snapshot,
                    source,
                    ..
                } => {
                    let key = ReadJoinKey {
                        started_at,
                        ended_at: step.at,
                        location,
                        version: snapshot.version,
                    };
                    index.reads.insert(
                        key,
                        TracedRead {
                            request: trace_id,
                            source,
                        },
                    );
                }
                StepKind::Issued {
                    trace_id, version, ..
                } => {
                    index.writes.insert(version, trace_id);
                }
                _ => {}
            }
        }
        index
    }

    fn find_read(&self, record: &Record) -> Option<&TracedRead> {
        self.reads.get(&ReadJoinKey {
            started_at: record.started_at,
            ended_at: record.ended_at(),
            location: record.location,
            version: record.version(),
        })
    }
}

/// Returns the operations that overlap `period`, sorted by start time.
pub(super) fn operations(
    history: &History,
    steps: &[TraceStep],
    requests: &RequestNumbers,
    period: Period,
) -> Vec<RecordedOperation> {
    let mut records: Vec<&Record> = history
        .records
        .iter()
        .filter(|record| record.started_at < period.until && record.ended_at() >= period.from)
        .collect();
    records.sort_by_key(|record| record.started_at);

    let trace_index = TracedOperations::new(steps);
    let mut operations = Vec::new();
    for record in records {
        let mut operation = RecordedOperation::from_record(record, period.until);
        if record.is_write() {
            if let Some(&request) = trace_index.writes.get(&record.version()) {
                operation.request = requests.get(request);
            }
        } else if let Some(read) = trace_index.find_read(record) {
            operation.request = requests.get(read.request);
            operation.source = Some(source_name(read.source));
        }
        operations.push(operation);
    }
    operations
}

impl RecordedOperation {
    /// Converts a history record, omitting any response or commit at or after `until`.
    fn from_record(record: &Record, until: Time) -> RecordedOperation {
        let if_known = |time: Time| (time < until).then_some(time.signed_nanos());
        let has_ended = record.ended_at() < until;
        // A write's version is known once the coordinator assigns it. A read's version isn't known
        // until the response arrives.
        let version = if record.is_write() || has_ended {
            record.known_version()
        } else {
            None
        };

        let mut operation = RecordedOperation {
            kind: record.kind.name(),
            location: record.location.0,
            begun_ns: record.started_at.signed_nanos(),
            ended_ns: if_known(record.ended_at()),
            version: version.map(Version::number),
            is_absent: version.is_some_and(Version::is_absent),
            failure: None,
            committed_ns: record.committed_at().and_then(if_known),
            source: None,
            behind: record.versions_behind(),
            missed_ns: record
                .staleness()
                .and_then(|stale| if_known(stale.first_missed)),
            cause: record.cause().map(Cause::name),
            is_measured: record.measured,
            request: None,
        };
        if has_ended {
            operation.failure = record.failure().map(Failure::name);
        }
        operation
    }
}

/// Returns the machine-readable name for `source`.
const fn source_name(source: ResponseSource) -> &'static str {
    match source {
        ResponseSource::Hit => "hit",
        ResponseSource::Revalidating => "revalidating",
        ResponseSource::Coalesced => "coalesced",
        ResponseSource::Fetched => "fetched",
        ResponseSource::StaleIfError => "stale_if_error",
    }
}
