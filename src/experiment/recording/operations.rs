//! The operations of clients in a recording.

use std::collections::BTreeMap;

use serde::Serialize;

use super::messages::RequestNumbers;
use edgelag_core::base::{LocationIx, Time, Version};
use edgelag_core::truth::{AnswerSource, Cause};
use edgelag_world::{History, Outcome, Record, RequestTrace, Step, StepKind};

/// An operation of a client. An update has two: a read, and a write after the answer.
#[derive(Clone, Debug, Serialize)]
pub struct Operation {
    /// `read`, `write` or `delete`.
    pub kind: &'static str,
    /// The location of the client.
    pub location: u16,
    /// When it starts.
    pub begun_ns: i64,
    /// When the client receives the answer or stops waiting; `None` if that is after the end of the
    /// recording.
    pub ended_ns: Option<i64>,
    /// The version that it returned or wrote, if known.
    pub version: Option<u32>,
    /// Whether it returned "not found" or deleted the key.
    pub is_absent: bool,
    /// The reason, if it failed.
    pub failure: Option<&'static str>,
    /// When a write committed.
    pub committed_ns: Option<i64>,
    /// How a read was answered.
    pub source: Option<&'static str>,
    /// The number of newer committed versions that a read missed; 0 if it was fresh.
    pub behind: u32,
    /// When the first version that a stale read missed had committed.
    pub missed_ns: Option<i64>,
    /// The cause of a stale read, as in tables.
    pub cause: Option<&'static str>,
    /// Whether it started after the warm-up, so that results include it.
    pub is_measured: bool,
    /// The number of its request among the messages, if it caused any.
    pub request: Option<u32>,
}

/// What identifies the answer to a read in history and trace: end, start, location, version.
type Answer = (Time, Time, LocationIx, Version);

/// The operations between `from` and `until`, in the order of their start.
pub(super) fn operations(
    history: &History,
    steps: &[Step],
    requests: &RequestNumbers,
    (from, until): (Time, Time),
) -> Vec<Operation> {
    let mut answers: BTreeMap<Answer, (RequestTrace, AnswerSource)> = BTreeMap::new();
    let mut writes: BTreeMap<Version, RequestTrace> = BTreeMap::new();
    for step in steps {
        match step.what {
            StepKind::Answered {
                trace_id,
                location,
                begun,
                snapshot,
                source,
                ..
            } => {
                answers.insert(
                    (step.at, begun, location, snapshot.version),
                    (trace_id, source),
                );
            }
            StepKind::Issued {
                trace_id, version, ..
            } => _ = writes.insert(version, trace_id),
            _ => {}
        }
    }
    let is_shown = |record: &&Record| record.begun < until && record.ended >= from;
    let mut records: Vec<&Record> = history.records.iter().filter(is_shown).collect();
    records.sort_by_key(|record| record.begun);
    let operation = |record: &Record| {
        let answer = answers.get(&(record.ended, record.begun, record.location, record.version));
        let request = if record.writes() {
            writes.get(&record.version)
        } else {
            answer.map(|(request, _)| request)
        };
        let source = answer
            .map(|(_, source)| source_name(*source))
            .filter(|_| !record.writes());
        Operation {
            request: request.and_then(|&request| requests.get(request)),
            source,
            ..Operation::of(record, until)
        }
    };
    records.into_iter().map(operation).collect()
}

impl Operation {
    /// The operation as known at `until`.
    fn of(record: &Record, until: Time) -> Operation {
        let known = |at: Time| (at < until).then_some(at.signed_nanos());
        let ended_ns = known(record.ended);
        let (behind, missed, committed) = match record.outcome {
            Outcome::Read {
                behind,
                first_missed,
            } => (behind, first_missed, Time::NEVER),
            Outcome::Write { committed } => (0, Time::NEVER, committed),
        };
        let is_known = if record.writes() {
            record.version.number() > 0
        } else {
            ended_ns.is_some() && record.failure.is_none()
        };
        Operation {
            kind: record.kind.name(),
            location: record.location.0,
            begun_ns: record.begun.signed_nanos(),
            ended_ns,
            version: is_known.then_some(record.version.number()),
            is_absent: is_known && record.version.is_absent(),
            failure: record
                .failure
                .filter(|_| ended_ns.is_some())
                .map(edgelag_core::base::Failure::name),
            committed_ns: known(committed),
            source: None,
            behind,
            missed_ns: known(missed),
            cause: record.cause.map(Cause::name),
            is_measured: record.measured,
            request: None,
        }
    }
}

/// How a read was answered, for scripts.
const fn source_name(source: AnswerSource) -> &'static str {
    match source {
        AnswerSource::Hit => "hit",
        AnswerSource::Revalidating => "revalidating",
        AnswerSource::Coalesced => "coalesced",
        AnswerSource::Fetched => "fetched",
        AnswerSource::StaleIfError => "stale_if_error",
        AnswerSource::Local(_) => "local",
    }
}
