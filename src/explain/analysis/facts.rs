//! Reconstructs what happened to a stale read, from the trace of its key and the history of its
//! trial.

use edgelag_base::{Duration, Time, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::case::Case;
use edgelag_scenario::SingleCase;
use edgelag_sim::oracle::{Cause, ResponseSource};
use edgelag_sim::{History, Record, StepKind, TraceStep};

use super::missed_write::{MissedWrite, RequiredReplies, truncate_to_quorum};
use super::numbers::VersionNumbers;
use super::routing::ServingLocation;
use super::timeline::{HeldVersion, KeyTimeline, NodeId};
use super::value_path::{ServedValue, ValuePath};

/// The reconstructed events.
#[derive(Clone, Debug)]
pub struct ReadHistory {
    /// The read, or the get of an update.
    pub read: Record,
    pub key_name: String,
    pub(crate) served: ServingLocation,
    /// The source of the response: cache, fetch or coalesced fetch.
    pub(crate) source: ResponseSource,
    /// The returned value.
    pub(crate) response: ReadResponse,
    /// The cause of staleness.
    pub cause: Cause,
    /// The number of versions behind.
    pub behind: u32,
    /// The time between the commit of the first missed write and the start of the read.
    pub(crate) stale_by: Duration,
    /// The first missed write, or the one that a flow required.
    pub missed: MissedWrite,
    /// The newest version that was committed when the read started.
    pub(crate) newest: Version,
    /// The replicas that may store the key.
    pub(crate) replicas: Vec<NodeId>,
    /// The path of the value from the replicas to the read.
    pub value_path: ValuePath,
    /// The first later read of the key at the same location that returned the missed write or a
    /// newer one.
    pub(crate) later_read: Option<Record>,
    pub(crate) timeline: KeyTimeline,
    /// The numbers by which the story calls the versions.
    pub numbers: VersionNumbers,
}

/// The missed version, with the order in which to compare it.
#[derive(Clone, Copy)]
struct MissedVersion<'a> {
    numbers: &'a VersionNumbers,
    version: Version,
}

impl ReadHistory {
    /// Yields a node's copies of the missed write and of newer ones.
    pub(crate) fn new_values_at(&self, node: NodeId) -> impl Iterator<Item = &HeldVersion> {
        self.timeline.nodes[&node]
            .versions
            .iter()
            .filter(|held| self.reflects_missed_write(held.version))
    }

    /// Returns true if the missed write, or a newer one, reached every replica.
    pub(super) fn is_fully_replicated(&self) -> bool {
        self.replicas
            .iter()
            .all(|&replica| self.new_values_at(replica).next().is_some())
    }

    /// Returns the last time before the response that a replica went back to an old value, as what
    /// it held before and after.
    pub(crate) fn last_rollback_at(&self, replica: NodeId) -> Option<&[HeldVersion; 2]> {
        self.timeline.nodes[&replica]
            .versions
            .array_windows()
            .rfind(|[before, after]| {
                self.reflects_missed_write(before.version)
                    && !self.reflects_missed_write(after.version)
                    && after.since <= self.read.ended_at()
            })
    }

    /// Whether a read that returns this version does not miss the write.
    pub(crate) fn reflects_missed_write(&self, version: Version) -> bool {
        self.numbers.sees(version, self.missed.record.version())
    }

    /// Reconstructs a stale read of a history. `steps` is the trace of its key.
    pub(super) fn new(
        case: &Case,
        single_case: &SingleCase,
        history: &History,
        read: &Record,
        steps: &[TraceStep],
    ) -> ReadHistory {
        let first_missed = read.staleness().expect("the read is stale").first_missed;
        ReadHistory::for_missed_write(case, single_case, history, read, first_missed, steps)
    }

    /// Reconstructs a stale read with respect to any of the writes that the read missed, given by
    /// the time of its commit.
    pub(super) fn for_missed_write(
        case: &Case,
        single_case: &SingleCase,
        history: &History,
        read: &Record,
        committed_at: Time,
        steps: &[TraceStep],
    ) -> ReadHistory {
        let behind = read.versions_behind();
        let namespace = &case.namespaces[read.namespace];
        let required_replies = RequiredReplies::new(namespace, single_case);
        let key_ops = history.records_for_key(read.namespace, read.key);

        let timeline = KeyTimeline::new(namespace, steps);
        let value = find_served_value(read, steps);
        let served = ServingLocation::new(read, value.request, steps);
        let mut value_path = ValuePath::new(namespace, &served, value, steps, &timeline);
        truncate_to_quorum(
            &mut value_path.responses,
            |response| response.replica,
            required_replies.responses,
        );

        let numbers = VersionNumbers::new(case, read.namespace, history, &key_ops);
        let mut missed = MissedWrite::find(&key_ops, read, committed_at, &numbers, steps);
        missed.find_acknowledgments(steps, required_replies);
        missed.find_purges(steps, &value_path);
        let miss = MissedVersion {
            numbers: &numbers,
            version: missed.record.version(),
        };
        let placement = &namespace.placement;
        let replicas = placement
            .replicas()
            .filter(|&replica| namespace.policy.may_store(replica, read.key, placement))
            .map(|replica| NodeId::replica(namespace, replica));

        ReadHistory {
            read: *read,
            key_name: case.key_name(read.namespace, read.key),

            served,
            source: value.source,
            response: value.response,
            cause: read.cause().expect("the read is stale"),
            behind,
            stale_by: read.stale_by().expect("the read is stale"),
            missed,
            newest: newest_before(read, behind, &key_ops, miss),
            replicas: replicas.collect(),
            value_path,
            later_read: first_later_read(read, &key_ops, miss),
            timeline,
            numbers,
        }
    }
}

pub(super) fn find_served_value(read: &Record, steps: &[TraceStep]) -> ServedValue {
    for step in steps {
        if let StepKind::ReadCompleted {
            trace_id,
            location,
            sub_cache: sub,
            started_at: begun,
            source,
            response: snapshot,
            ..
        } = step.kind
            && step.at == read.ended_at()
            && begun == read.started_at
            && location == read.location
            && snapshot.version == read.version()
        {
            return ServedValue {
                request: trace_id,
                sub_cache: sub,
                source,
                response: snapshot,
            };
        }
    }
    unreachable!("tracing does not change a trial")
}

/// The newest version that had committed when a read began, which was `behind` by this many. It
/// is at least the missed version.
fn newest_before(read: &Record, behind: u32, key_ops: &[&Record], miss: MissedVersion) -> Version {
    let number = |version: Version| miss.numbers.get(version);
    let mut missed_writes: Vec<&Record> = key_ops.to_vec();
    missed_writes.retain(|write| {
        write
            .committed_at()
            .is_some_and(|time| time <= read.started_at)
            && number(write.version()) > number(read.version())
    });

    // Others may have committed at the same instant, but after the response.
    missed_writes.sort_by_key(|write| write.committed_at());
    missed_writes.truncate(behind as usize);

    let newest = missed_writes
        .iter()
        .map(|write| write.version())
        .max_by_key(|&version| number(version));
    newest
        .filter(|&newest| number(newest) > number(miss.version))
        .unwrap_or(miss.version)
}

fn first_later_read(read: &Record, key_ops: &[&Record], miss: MissedVersion) -> Option<Record> {
    key_ops
        .iter()
        .filter(|record| !record.is_write() && record.failure().is_none())
        .filter(|record| record.location == read.location && record.started_at > read.started_at)
        .filter(|record| miss.numbers.sees(record.version(), miss.version))
        .min_by_key(|record| record.started_at)
        .map(|&&record| record)
}
