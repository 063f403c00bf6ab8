//! Reconstructs what happened to a stale read, from the trace of its key and the history of its
//! trial.

use edgelag_base::{Duration, Time, Version};
use edgelag_model::cache::Snapshot;
use edgelag_model::case::Case;
use edgelag_scenario::SingleCase;
use edgelag_sim::oracle::{Cause, ResponseSource};
use edgelag_sim::{History, Record, Step, StepKind};

use super::missed_write::{MissedWrite, RequiredReplies, keep_first};
use super::numbers::VersionNumbers;
use super::routing::ServingLocation;
use super::timeline::{Holding, KeyTimeline, NodeId};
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
    pub(crate) snapshot: Snapshot,
    /// The cause of staleness.
    pub cause: Cause,
    /// The number of versions behind.
    pub behind: u32,
    /// The time between the commit of the first missed write and the start of the read.
    pub(crate) overdue: Duration,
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
struct Miss<'a> {
    numbers: &'a VersionNumbers,
    version: Version,
}

impl ReadHistory {
    /// Yields a node's copies of the missed write and of newer ones.
    pub(crate) fn new_values_at(&self, node: NodeId) -> impl Iterator<Item = &Holding> {
        self.timeline.nodes[&node]
            .holdings
            .iter()
            .filter(|held| self.is_seen_by(held.version))
    }

    /// Returns true if the missed write, or a newer one, reached every replica.
    pub(super) fn is_fully_replicated(&self) -> bool {
        self.replicas
            .iter()
            .all(|&replica| self.new_values_at(replica).next().is_some())
    }

    /// Returns the last time before the response that a replica went back to an old value, as what
    /// it held before and after.
    pub(crate) fn setback_at(&self, replica: NodeId) -> Option<&[Holding; 2]> {
        self.timeline.nodes[&replica]
            .holdings
            .array_windows()
            .rfind(|[before, after]| {
                self.is_seen_by(before.version)
                    && !self.is_seen_by(after.version)
                    && after.since <= self.read.ended()
            })
    }

    /// Whether a read that returns this version does not miss the write.
    pub(crate) fn is_seen_by(&self, returned: Version) -> bool {
        self.numbers.sees(returned, self.missed.record.version())
    }

    /// Reconstructs a stale read of a history. `steps` is the trace of its key.
    pub(super) fn new(
        case: &Case,
        single_case: &SingleCase,
        history: &History,
        read: &Record,
        steps: &[Step],
    ) -> ReadHistory {
        let first_missed = read.staleness().expect("the read is stale").first_missed;
        ReadHistory::for_missed(case, single_case, history, read, first_missed, steps)
    }

    /// Reconstructs a stale read with respect to any of the writes that the read missed, given by
    /// the time of its commit.
    pub(super) fn for_missed(
        case: &Case,
        single_case: &SingleCase,
        history: &History,
        read: &Record,
        commit: Time,
        steps: &[Step],
    ) -> ReadHistory {
        let behind = read.behind();
        let namespace = &case.namespaces[read.namespace];
        let required = RequiredReplies::new(namespace, single_case);
        let of_key = history.of_key(read.namespace, read.key);

        let timeline = KeyTimeline::new(namespace, steps);
        let value = find_served_value(read, steps);
        let served = ServingLocation::new(read, value.request, steps);
        let mut value_path = ValuePath::new(namespace, &served, value, steps, &timeline);
        keep_first(
            &mut value_path.responses,
            |response| response.replica,
            required.responses,
        );

        let numbers = VersionNumbers::new(case, read.namespace, history, &of_key);
        let mut missed = MissedWrite::find(&of_key, read, commit, &numbers, steps);
        missed.find_acknowledgments(steps, required);
        missed.find_purges(steps, &value_path);
        let miss = Miss {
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
            snapshot: value.snapshot,
            cause: read.cause().expect("the read is stale"),
            behind,
            overdue: read.overdue().expect("the read is stale"),
            missed,
            newest: newest_before(read, behind, &of_key, miss),
            replicas: replicas.collect(),
            value_path,
            later_read: first_later_read(read, &of_key, miss),
            timeline,
            numbers,
        }
    }
}

pub(super) fn find_served_value(read: &Record, steps: &[Step]) -> ServedValue {
    for step in steps {
        if let StepKind::Answered {
            trace_id,
            location,
            sub,
            begun,
            source,
            snapshot,
            ..
        } = step.what
            && step.at == read.ended()
            && begun == read.begun
            && location == read.location
            && snapshot.version == read.version()
        {
            return ServedValue {
                request: trace_id,
                sub,
                source,
                snapshot,
            };
        }
    }
    unreachable!("tracing does not change a trial")
}

/// The newest version that had committed when a read began, which was `behind` by this many. It
/// is at least the missed version.
fn newest_before(read: &Record, behind: u32, of_key: &[&Record], miss: Miss) -> Version {
    let number = |version: Version| miss.numbers.of(version);
    let mut missed: Vec<&Record> = of_key.to_vec();
    missed.retain(|write| {
        write.committed().is_some_and(|time| time <= read.begun)
            && number(write.version()) > number(read.version())
    });

    // Others may have committed at the same instant, but after the response.
    missed.sort_by_key(|write| write.committed());
    missed.truncate(behind as usize);

    let newest = missed
        .iter()
        .map(|write| write.version())
        .max_by_key(|&one| number(one));
    newest
        .filter(|&newest| number(newest) > number(miss.version))
        .unwrap_or(miss.version)
}

fn first_later_read(read: &Record, of_key: &[&Record], miss: Miss) -> Option<Record> {
    of_key
        .iter()
        .filter(|record| !record.writes() && record.failure().is_none())
        .filter(|record| record.location == read.location && record.begun > read.begun)
        .filter(|record| miss.numbers.sees(record.version(), miss.version))
        .min_by_key(|record| record.begun)
        .map(|&&record| record)
}
