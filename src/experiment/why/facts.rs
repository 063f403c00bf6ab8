//! Reconstructs what happened to a stale read, from the trace of its key and the history of its
//! trial.

use super::missed_write::{MissedWrite, RequiredReplies, committed, keep_first};
use super::routing::ServingLocation;
use super::selection::overdue;
use super::value_path::{ServedValue, ValuePath};
use edgelag_core::base::{LocationIx, ReplicaIx, Span, Time, Version};
use edgelag_core::case::{Case, Namespace};
use edgelag_core::model::cache::Snapshot;
use edgelag_core::truth::{AnswerSource, Cause};
use edgelag_scenario::SingleCase;
use edgelag_world::{History, Outcome, Record, RequestTrace, Step, StepKind};

/// The reconstructed events.
#[derive(Clone, Debug)]
pub struct ReadHistory {
    /// The read, or the get of an update.
    pub read: Record,
    /// The name of its key.
    pub key_name: String,
    /// The trace id of the read.
    pub trace_id: RequestTrace,
    /// The serving location.
    pub served: ServingLocation,
    /// The source of the answer: cache, fetch or coalesced fetch.
    pub source: AnswerSource,
    /// The returned value.
    pub snapshot: Snapshot,
    /// The cause of staleness.
    pub cause: Cause,
    /// The number of versions behind.
    pub behind: u32,
    /// The time between the commit of the first missed write and the start of the read.
    pub overdue: Span,
    /// The first missed write.
    pub missed: MissedWrite,
    /// The newest version that was committed when the read started.
    pub newest: Version,
    /// For each replica, when it received the missed write or a newer one.
    pub holders: Vec<ReplicaReceipt>,
    /// The path of the value from the replicas to the read.
    pub value_path: ValuePath,
    /// The first later read of the key at the same location that returned the missed write or a
    /// newer one.
    pub later_read: Option<Record>,
    /// The trace of the key.
    pub steps: Vec<Step>,
    /// If clocks order the writes: the time stamps of all writes of the key, in ascending order.
    pub stamps: Vec<u32>,
}

/// A replica and the time at which it received a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaReceipt {
    /// The number of the replica.
    pub replica: ReplicaIx,
    /// The location of the replica.
    pub at: LocationIx,
    /// The time; `None` if it never received the write.
    pub since: Option<Time>,
}

impl ReadHistory {
    /// Reconstructs a stale read of a history. `steps` is the trace of its key.
    pub(super) fn of(
        case: &Case,
        single_case: &SingleCase,
        history: &History,
        read: &Record,
        steps: &[Step],
    ) -> ReadHistory {
        let Outcome::Read {
            behind,
            first_missed,
        } = read.outcome
        else {
            unreachable!("only reads are selected");
        };
        let namespace = &case.namespaces[read.namespace];
        let required = RequiredReplies::of(namespace, single_case);
        let of_key: Vec<&Record> = history
            .records
            .iter()
            .filter(|record| record.namespace == read.namespace && record.key == read.key)
            .collect();

        let value = find_served_value(read, steps);
        let served = ServingLocation::of(read, value.request, steps);
        let mut value_path = ValuePath::of(namespace, &served, value, steps);
        keep_first(
            &mut value_path.answers,
            |answer| answer.replica,
            required.answers,
        );

        let mut missed = MissedWrite::find(&of_key, read, first_missed, steps);
        missed.find_acknowledgements(steps, required);
        missed.find_purges(steps, &value_path);
        let missed_version = missed.record.version;

        ReadHistory {
            read: *read,
            key_name: case.key_name(read.namespace, read.key),
            trace_id: value.request,
            served,
            source: value.source,
            snapshot: value.snapshot,
            cause: read.cause.expect("the read is stale"),
            behind,
            overdue: overdue(read).expect("the read is stale"),
            missed,
            newest: newest_before(read, &of_key, missed_version),
            holders: receipts(namespace, read, missed_version, steps),
            value_path,
            later_read: first_later_read(read, &of_key, missed_version),
            steps: steps.to_vec(),
            stamps: time_stamps(namespace, &of_key),
        }
    }
}

fn find_served_value(read: &Record, steps: &[Step]) -> ServedValue {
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
            && step.at == read.ended
            && begun == read.begun
            && location == read.location
            && snapshot.version == read.version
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

/// The newest version that had committed when a read began. An expiry has no record, so this is at
/// least the `missed` version.
fn newest_before(read: &Record, of_key: &[&Record], missed: Version) -> Version {
    of_key
        .iter()
        .filter(|record| committed(record).is_some_and(|time| time <= read.begun))
        .map(|record| record.version)
        .fold(missed, Version::max)
}

fn first_later_read(read: &Record, of_key: &[&Record], missed: Version) -> Option<Record> {
    of_key
        .iter()
        .filter(|record| !record.writes() && record.failure.is_none())
        .filter(|record| record.location == read.location && record.begun > read.begun)
        .filter(|record| record.version >= missed)
        .min_by_key(|record| record.begun)
        .map(|&&record| record)
}

fn time_stamps(namespace: &Namespace, of_key: &[&Record]) -> Vec<u32> {
    if !namespace.conflicts.uses_clocks() {
        return Vec::new();
    }

    let writes = of_key.iter().filter(|record| record.writes());
    let mut stamps: Vec<u32> = writes.map(|write| write.version.number()).collect();

    // Writes that failed before a replica accepted them have no version.
    stamps.retain(|&stamp| stamp > 0);
    stamps.sort_unstable();
    stamps.dedup();
    stamps
}

/// When each replica that may store the key of a read received the missed version.
fn receipts(
    namespace: &Namespace,
    read: &Record,
    missed: Version,
    steps: &[Step],
) -> Vec<ReplicaReceipt> {
    let placement = &namespace.placement;
    placement
        .replicas()
        .filter(|&replica| namespace.policy.may_store(replica, read.key, placement))
        .map(|replica| ReplicaReceipt {
            replica,
            at: placement.at[replica],
            since: held_since(steps, replica, missed),
        })
        .collect()
}

fn held_since(steps: &[Step], holder: ReplicaIx, version: Version) -> Option<Time> {
    steps.iter().find_map(|step| match step.what {
        StepKind::Applied { replica, held }
            if replica == holder && held.number() >= version.number() =>
        {
            Some(step.at)
        }
        _ => None,
    })
}
