//! Reconstructs what happened to a stale read, from the trace of its key and the history of its
//! trial.

use edgelag_base::{Duration, Time, Version};
use edgelag_model::cache::Snapshot;
use edgelag_model::case::{Case, Namespace};
use edgelag_scenario::{SingleCase, quoted};
use edgelag_sim::oracle::{Cause, ResponseSource};
use edgelag_sim::{History, Record, RequestTrace, Step, StepKind};

use super::holdings::{Miss, ReplicaReceipt};
use super::missed_write::{MissedWrite, RequiredReplies, keep_first};
use super::numbers::VersionNumbers;
use super::routing::ServingLocation;
use super::value_path::{ServedValue, ValuePath};

/// The reconstructed events.
#[derive(Clone, Debug)]
pub struct ReadHistory {
    /// The read, or the get of an update.
    pub read: Record,
    pub key_name: String,
    /// The trace id of the read.
    pub(crate) trace_id: RequestTrace,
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
    /// For each replica, when it received the missed write or a newer one.
    pub(crate) holders: Vec<ReplicaReceipt>,
    /// The path of the value from the replicas to the read.
    pub value_path: ValuePath,
    /// The first later read of the key at the same location that returned the missed write or a
    /// newer one.
    pub(crate) later_read: Option<Record>,
    /// The trace of the key.
    pub(crate) steps: Vec<Step>,
    /// The numbers by which the story calls the versions.
    pub numbers: VersionNumbers,
    /// A setting of the policy that decides what reads return, and that the trace does not show.
    pub(crate) read_rule: Option<ReadRule>,
}

/// How a policy serves reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ReadRule {
    /// With the state of this long ago.
    Past(Duration),
    /// At a random replica.
    RandomReplica,
    /// At a random backup.
    RandomBackup,
}

impl ReadRule {
    fn new(namespace: &Namespace, single_case: &SingleCase) -> Option<ReadRule> {
        let policy = format!("namespace.{}.replication", quoted(&namespace.name));
        if let Some(age) = single_case.read(&format!("{policy}.consensus.reads.past")) {
            return Some(ReadRule::Past(age));
        }

        let read_from: String = single_case.read(&format!("{policy}.primary-backup.read_from"))?;
        match read_from.as_str() {
            "random" => Some(ReadRule::RandomReplica),
            "random-backup" => Some(ReadRule::RandomBackup),
            _ => None,
        }
    }
}

impl ReadHistory {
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

        let value = find_served_value(read, steps);
        let served = ServingLocation::new(read, value.request, steps);
        let mut value_path = ValuePath::new(namespace, &served, value, steps);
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
            read_at: value.snapshot.read_at,
        };

        ReadHistory {
            read: *read,
            key_name: case.key_name(read.namespace, read.key),
            trace_id: value.request,
            served,
            source: value.source,
            snapshot: value.snapshot,
            cause: read.cause().expect("the read is stale"),
            behind,
            overdue: read.overdue().expect("the read is stale"),
            missed,
            newest: newest_before(read, behind, &of_key, miss),
            holders: receipts(namespace, read, miss, steps),
            value_path,
            later_read: first_later_read(read, &of_key, miss),
            steps: steps.to_vec(),
            numbers,
            read_rule: ReadRule::new(namespace, single_case),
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

/// What became of the missed version at each replica that may store the key of a read.
fn receipts(
    namespace: &Namespace,
    read: &Record,
    miss: Miss,
    steps: &[Step],
) -> Vec<ReplicaReceipt> {
    let placement = &namespace.placement;
    placement
        .replicas()
        .filter(|&replica| namespace.policy.may_store(replica, read.key, placement))
        .map(|replica| ReplicaReceipt::new(replica, placement.at[replica], miss, steps))
        .collect()
}
