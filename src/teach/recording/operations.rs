//! The operations of clients in a recording.

use std::collections::BTreeMap;

use serde::Serialize;

use edgelag_base::{Failure, LocationIx, Time, Version};
use edgelag_sim::oracle::{Cause, ResponseSource};
use edgelag_sim::{History, Record, StepKind, TraceId, TraceStep};

use super::messages::RequestNumbers;
use super::period::Period;

/// An operation of a client. An update has two: a read, and a write after the response.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedOperation {
    /// `read`, `write` or `delete`.
    pub kind: &'static str,
    /// The location of the client.
    pub location: u16,
    /// When it starts.
    pub begun_ns: i64,
    /// When the client gets the response or stops waiting; `None` if that is after the end of the
    /// recording.
    pub(crate) ended_ns: Option<i64>,
    /// The version that it returned or wrote, if known.
    pub version: Option<u32>,
    /// Whether it returned "not found" or deleted the key.
    pub(crate) is_absent: bool,
    /// The reason, if it failed.
    pub(crate) failure: Option<&'static str>,
    /// When a write committed.
    pub committed_ns: Option<i64>,
    /// How a read was answered.
    pub(crate) source: Option<&'static str>,
    /// The number of newer committed versions that a read missed; 0 if it was fresh.
    pub behind: u32,
    /// When the first version that a stale read missed had committed.
    pub missed_ns: Option<i64>,
    /// The cause of a stale read, as in tables.
    pub cause: Option<&'static str>,
    /// Whether it started after the warm-up, so that results include it.
    pub is_measured: bool,
    /// The number of its request among the messages, if it caused any.
    pub(crate) request: Option<u32>,
}

/// What identifies a read both in the history and in the trace, which share no number.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ReadJoinKey {
    started_at: Time,
    ended_at: Time,
    location: LocationIx,
    version: Version,
}

/// What only the trace knows about a read.
struct TracedRead {
    request: TraceId,
    source: ResponseSource,
}

/// The operations of a trace, by what the history knows about them.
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
                    started_at: begun,
                    response: snapshot,
                    source,
                    ..
                } => {
                    let key = ReadJoinKey {
                        started_at: begun,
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

/// The operations that overlap a period, in the order of their start.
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
    /// The operation without what happens at `until` or later.
    fn from_record(record: &Record, until: Time) -> RecordedOperation {
        let if_known = |time: Time| (time < until).then_some(time.signed_nanos());
        let has_ended = record.ended_at() < until;
        // A write has its version as soon as the coordinator issues it, a read only on response.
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

/// How a read was answered, for scripts.
const fn source_name(source: ResponseSource) -> &'static str {
    match source {
        ResponseSource::Hit => "hit",
        ResponseSource::Revalidating => "revalidating",
        ResponseSource::Coalesced => "coalesced",
        ResponseSource::Fetched => "fetched",
        ResponseSource::StaleIfError => "stale_if_error",
    }
}
