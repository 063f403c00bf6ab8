//! Reconstructs the events behind a stale read from the key's trace and the trial's history.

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

/// The reconstructed events behind one stale read.
#[derive(Clone, Debug)]
pub struct ReadHistory {
    /// The stale read, which may be the get in a read-modify-write update.
    pub read: Record,
    pub key_name: String,
    pub(crate) served: ServingLocation,
    /// Whether the response came from a cache, a fetch, or a coalesced fetch.
    pub(crate) source: ResponseSource,
    pub(crate) response: ReadResponse,
    /// The reason the read was stale.
    pub cause: Cause,
    /// The number of committed versions that the read missed.
    pub behind: u32,
    /// Time from the first missed commit until the read started.
    pub(crate) stale_by: Duration,
    /// The first write that the read missed or, in a flow, the write it was required to see.
    pub missed: MissedWrite,
    /// The newest committed version when the read started.
    pub(crate) newest: Version,
    /// The replicas that may store the key.
    pub(crate) replicas: Vec<NodeId>,
    /// The path that the stale value took from the replicas to the client.
    pub value_path: ValuePath,
    /// The next read with the same key and location that saw the missed write or a newer one.
    pub(crate) later_read: Option<Record>,
    pub(crate) timeline: KeyTimeline,
    /// Display numbers for the key's versions.
    pub numbers: VersionNumbers,
}

/// A missed version and the numbering needed to compare other versions against it.
#[derive(Clone, Copy)]
struct MissedVersion<'a> {
    numbers: &'a VersionNumbers,
    version: Version,
}

impl ReadHistory {
    /// Yields the versions held by `node` that are at least as new as the missed write.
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

    /// Finds the last time `replica` rolled back past the missed write before the read completed.
    /// Returns the versions it held as `[before, after]`.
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

    /// Returns true if `version` is at least as new as the missed write.
    pub(crate) fn reflects_missed_write(&self, version: Version) -> bool {
        self.numbers.sees(version, self.missed.record.version())
    }

    /// Reconstructs a stale read, focusing on the first write it missed. `steps` is the key's
    /// trace.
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

    /// Reconstructs a stale read, focusing on the missed write that committed at `committed_at`.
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
            started_at,
            source,
            response: snapshot,
            ..
        } = step.kind
            && step.at == read.ended_at()
            && started_at == read.started_at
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

/// Returns the newest version committed when `read` started, given that it missed `behind`
/// versions. The result is never older than `miss`.
fn newest_before(read: &Record, behind: u32, key_ops: &[&Record], miss: MissedVersion) -> Version {
    let number = |version: Version| miss.numbers.get(version);
    let mut missed_writes: Vec<&Record> = key_ops.to_vec();
    missed_writes.retain(|write| {
        write
            .committed_at()
            .is_some_and(|time| time <= read.started_at)
            && number(write.version()) > number(read.version())
    });

    // Keep only the first `behind` writes. The rest share the read's start timestamp, but the
    // simulator committed them after it answered the read.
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
