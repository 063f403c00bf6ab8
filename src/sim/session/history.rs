//! Stores a trial's operations and failed flows for analysis after the run.

use std::collections::BTreeMap;

use rustc_hash::{FxHashMap, FxHashSet};

use edgelag_base::{Duration, Failure, FlowIx, KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::case::FlowFailure;
use edgelag_model::workload::OpKind;

use crate::oracle::{
    Cause, ClientId, Ordinal, SessionOp, ViolatedGuarantees, WriteOrder, find_violations,
};

/// A log of one trial's operations.
///
/// Records are in start order, except that a retry is logged as soon as the previous attempt fails.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// One record per attempt. See [`Record`] for how updates are logged.
    pub records: Vec<Record>,
    /// A sorted list of the namespaces whose replicas merge writes, leaving versions only partially
    /// ordered.
    pub unordered: Vec<NamespaceIx>,
    /// The write order per namespace. A namespace without an entry uses version order.
    pub orders: Vec<WriteOrder>,
    /// Measured flows that failed, sorted by end time. Empty in a single-key history.
    pub failed_flows: Vec<FailedFlow>,
    /// The sample weight per record, or empty if the trial isn't sampled. See [`History::weight`].
    pub weights: Vec<u64>,
}

/// One attempt at a client operation.
///
/// An update produces two records: a read, then a write that starts after the read returns. An
/// update applied by the key's owner produces only the write.
#[derive(Clone, Copy, Debug)]
pub struct Record {
    /// The client that issued the operation. A sessionless client isn't reused for unrelated
    /// operations.
    pub client: ClientId,
    /// The key's namespace.
    pub namespace: NamespaceIx,
    /// The location where the operation entered the system.
    pub location: LocationIx,
    /// The key that was read or written.
    pub key: KeyId,
    /// Whether this is a read, write, or delete.
    pub kind: OpKind,
    /// Whether this record is one half of a read-modify-write.
    pub is_part_of_update: bool,
    /// Whether the operation, or its enclosing update, started after the warm-up.
    pub measured: bool,
    /// When the client sent this attempt.
    pub started_at: Time,
    /// Whether the client started another operation in the instant of this response, but without it.
    pub overlaps_at_end: bool,
    /// The operation's progress and result.
    pub state: RecordState,
}

const _: () = assert!(size_of::<Record>() <= 64);

/// An operation's outcome from the client's point of view.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OpStatus {
    /// The operation succeeded.
    Done,
    /// The operation failed and had no effect.
    Failed,
    /// The write is indeterminate: the client got no response, but the write may have taken effect
    /// or may do so later.
    Unknown,
}

/// The lifecycle state of a recorded operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RecordState {
    /// The client is waiting for a response.
    Pending {
        /// The replica-side progress, if the operation is a write.
        progress: WriteProgress,
    },
    /// The operation failed or timed out.
    Failed {
        /// When the client received the error or stopped waiting.
        at: Time,
        /// Why the operation failed.
        failure: Failure,
        /// The replica-side progress. A write can still commit after the client gives up.
        progress: WriteProgress,
    },
    /// A read succeeded.
    Read {
        /// When the client received the response.
        at: Time,
        /// The returned version.
        version: Version,
        /// `None` if the read was fresh.
        staleness: Option<Staleness>,
    },
    /// A write or delete succeeded.
    Written {
        /// When the client received the response.
        at: Time,
        /// The write's version and commit time.
        progress: WriteProgress,
    },
}

/// A write's progress at the replicas, which the client may not know about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WriteProgress {
    /// Nothing has been written. Reads stay in this state.
    Unwritten,
    /// The coordinator has assigned this version.
    Issued(Version),
    /// The write has committed.
    Committed {
        /// The written version.
        version: Version,
        /// The commit time.
        at: Time,
    },
}

/// How far behind a stale read was, and why.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Staleness {
    /// The number of newer committed versions; at least 1.
    pub behind: u32,
    /// The commit time of the first missed version.
    pub first_missed: Time,
    /// Why the read was stale.
    pub cause: Cause,
}

impl Record {
    /// Returns `true` if the client is still waiting for a response.
    pub fn is_pending(&self) -> bool {
        matches!(self.state, RecordState::Pending { .. })
    }

    /// Returns when the client stopped waiting. Pending operations return [`Time::NEVER`], so they
    /// sort last.
    pub fn ended_at(&self) -> Time {
        match self.state {
            RecordState::Pending { .. } => Time::NEVER,
            RecordState::Failed { at, .. }
            | RecordState::Read { at, .. }
            | RecordState::Written { at, .. } => at,
        }
    }

    /// Returns the failure reason, if the operation failed.
    pub fn failure(&self) -> Option<Failure> {
        match self.state {
            RecordState::Failed { failure, .. } => Some(failure),
            RecordState::Pending { .. }
            | RecordState::Read { .. }
            | RecordState::Written { .. } => None,
        }
    }

    /// Returns the version that the operation read or wrote, if it got that far.
    pub fn known_version(&self) -> Option<Version> {
        if let RecordState::Read { version, .. } = self.state {
            return Some(version);
        }
        match self.progress() {
            WriteProgress::Unwritten => None,
            WriteProgress::Issued(version) | WriteProgress::Committed { version, .. } => {
                Some(version)
            }
        }
    }

    /// Returns [`Record::known_version`], defaulting to the version of a never-written key, which
    /// sorts before all writes.
    pub fn version(&self) -> Version {
        self.known_version().unwrap_or(Version::absent(0))
    }

    /// Returns the commit time, if this is a committed write.
    pub fn committed_at(&self) -> Option<Time> {
        match self.progress() {
            WriteProgress::Committed { at, .. } => Some(at),
            WriteProgress::Unwritten | WriteProgress::Issued(_) => None,
        }
    }

    pub(super) fn progress(&self) -> WriteProgress {
        match self.state {
            RecordState::Pending { progress }
            | RecordState::Failed { progress, .. }
            | RecordState::Written { progress, .. } => progress,
            RecordState::Read { .. } => WriteProgress::Unwritten,
        }
    }

    /// Returns the staleness details, if this is a stale read.
    pub fn staleness(&self) -> Option<Staleness> {
        match self.state {
            RecordState::Read { staleness, .. } => staleness,
            RecordState::Pending { .. }
            | RecordState::Failed { .. }
            | RecordState::Written { .. } => None,
        }
    }

    /// Returns how many committed versions a stale read missed, or 0 for any other operation.
    pub fn versions_behind(&self) -> u32 {
        self.staleness().map_or(0, |stale| stale.behind)
    }

    /// Returns why the read was stale, or `None` if this isn't a stale read.
    pub fn cause(&self) -> Option<Cause> {
        self.staleness().map(|stale| stale.cause)
    }

    /// Returns the time from the first missed commit to the read's start, if this is a stale read.
    pub fn stale_by(&self) -> Option<Duration> {
        self.staleness()
            .map(|stale| self.started_at.since(stale.first_missed))
    }

    /// Returns `true` for writes and deletes.
    pub fn is_write(&self) -> bool {
        self.kind != OpKind::Read
    }

    /// Returns the outcome from the client's point of view.
    pub fn status(&self) -> OpStatus {
        match self.failure() {
            None => OpStatus::Done,
            Some(Failure::TimedOut | Failure::Unavailable) if self.known_version().is_some() => {
                OpStatus::Unknown
            }
            Some(_) => OpStatus::Failed,
        }
    }

    /// Returns the earliest start of an operation that follows this one in a history. That's its end,
    /// or 1 ns later if it [overlaps](Record::overlaps_at_end) with one that starts then.
    pub fn precedes_from(&self) -> Time {
        self.ended_at() + Duration::from_nanos(self.overlaps_at_end.into())
    }

    /// Converts the record for the session guarantee checker, or returns `None` if the operation
    /// had no effect. An indeterminate write is treated as never completing.
    fn session_op(&self) -> Option<SessionOp> {
        let ended = match self.status() {
            OpStatus::Done => self.precedes_from(),
            OpStatus::Unknown => Time::NEVER,
            OpStatus::Failed => return None,
        };

        Some(SessionOp {
            client: self.client,
            is_write: self.is_write(),
            key: self.key,
            rank: self.version().number(),
            started_at: self.started_at,
            ended_at: ended,
        })
    }
}

/// A measured flow that failed. For multi-key steps, only the key that caused the failure is
/// recorded.
#[derive(Clone, Debug)]
pub struct FailedFlow {
    /// The flow's index in the case.
    pub flow: FlowIx,
    /// Why the flow failed.
    pub cause: FlowFailure,
    /// The number of flows that this one represents. Always 1 in an unsampled trial.
    pub weight: u64,
    /// The attempts at each step, up to and including the failed step. Every listed step has at
    /// least one attempt.
    ///
    /// If the client retried an operation within a step attempt, only the last try is kept. An
    /// update is recorded as its write, unless its read caused the failure.
    pub attempts: Vec<Vec<Record>>,
    /// How long the store needed to retain the replaced version for the flow to read it. Set only
    /// if the flow read a version that was too new.
    pub required_retention: Option<Duration>,
    /// Whether the value that the flow required was deleted or expired, as opposed to overwritten.
    pub was_removed: bool,
    /// The multi-key change that one step saw and another missed. Set only if the last step is
    /// checked against an earlier step's read of a different key.
    pub change: Option<ChangeVersions>,
}

/// The versions that one change wrote to a pair of keys.
///
/// A retried write has several versions, and a write that never reached a replica has none.
#[derive(Clone, Debug)]
pub struct ChangeVersions {
    /// The versions written to the key that the earlier step read. The last step is checked against
    /// that read.
    pub earlier_key: Vec<Version>,
    /// Versions written to the key that the flow's last step read.
    pub last_key: Vec<Version>,
}

impl FailedFlow {
    /// Returns the zero-based index of the failed step.
    pub fn last_step(&self) -> usize {
        self.attempts.len() - 1
    }

    /// Returns the flow's first operation.
    pub fn first(&self) -> &Record {
        &self.attempts[0][0]
    }

    /// Returns the operation on which the flow failed.
    pub fn last(&self) -> &Record {
        self.last_attempt(self.last_step())
    }

    /// Returns the last attempt at `step`.
    ///
    /// # Panics
    /// Panics if the flow never reached `step`.
    pub fn last_attempt(&self, step: usize) -> &Record {
        self.attempts[step].last().expect("a step has an attempt")
    }
}

impl History {
    /// Returns `true` if the records carry sample weights.
    pub fn is_weighted(&self) -> bool {
        !self.weights.is_empty()
    }

    /// Returns how many real operations the record at `index` represents, or 0 if it falls outside
    /// the sample's measurement windows.
    pub fn weight(&self, index: usize) -> u64 {
        self.weights.get(index).copied().unwrap_or(1)
    }

    /// Keeps only the operations on `key`, along with their weights.
    pub(crate) fn retain_key(&mut self, namespace: NamespaceIx, key: KeyId) {
        let is_kept = |record: &Record| record.namespace == namespace && record.key == key;
        let mut records = self.records.iter();
        self.weights.retain(|_| records.next().is_some_and(is_kept));
        self.records.retain(is_kept);
    }

    /// Returns all operations on `key`.
    pub fn records_for_key(&self, namespace: NamespaceIx, key: KeyId) -> Vec<&Record> {
        self.records
            .iter()
            .filter(|record| record.namespace == namespace && record.key == key)
            .collect()
    }

    /// Returns the position of the record's version in the write order that reads are checked
    /// against.
    pub fn ordinal(&self, record: &Record) -> Ordinal {
        match self.orders.get(record.namespace.index()) {
            Some(order) => order.ordinal(record.key, record.version()),
            None => Ordinal::from_version(record.version()),
        }
    }

    /// Returns the session guarantees that each operation violated, in record order.
    ///
    /// The set is empty for operations that had no effect and for those in unordered namespaces,
    /// which this method skips.
    pub fn violations(&self) -> Vec<ViolatedGuarantees> {
        let mut violations = vec![ViolatedGuarantees::default(); self.records.len()];
        for (namespace, indices) in self.by_namespace() {
            if self.is_ordered(namespace) {
                self.check_by_order(namespace, indices, &mut violations);
            }
        }
        violations
    }

    /// Returns `true` if the namespace's versions are totally ordered.
    pub(super) fn is_ordered(&self, namespace: NamespaceIx) -> bool {
        self.unordered.binary_search(&namespace).is_err()
    }

    /// Groups record indices by namespace, omitting namespaces without records.
    pub(super) fn by_namespace(&self) -> BTreeMap<NamespaceIx, Vec<usize>> {
        let mut indices: BTreeMap<NamespaceIx, Vec<usize>> = BTreeMap::new();
        for (index, record) in self.records.iter().enumerate() {
            indices.entry(record.namespace).or_default().push(index);
        }
        indices
    }

    /// Checks session guarantees in a totally ordered namespace. `indices` selects the namespace's
    /// records, and `violations` is parallel to `self.records`.
    fn check_by_order(
        &self,
        namespace: NamespaceIx,
        mut indices: Vec<usize>,
        violations: &mut [ViolatedGuarantees],
    ) {
        // At production rates, most reads are of keys that don't change, and tell nothing.
        let changing = self.changing_keys(&indices);
        let mut operations = Vec::new();
        indices.retain(|&index| {
            let record = &self.records[index];
            let operation = record
                .session_op()
                .filter(|_| changing.contains(&record.key));
            operations.extend(operation);
            operation.is_some()
        });

        for (&index, violated) in indices.iter().zip(find_violations(&operations)) {
            violations[index] = violated;
        }

        // A write violates a guarantee when replicas order it before an earlier write, so version
        // order is the right check for writes. A read violates a guarantee by missing a write that
        // is newer in real time, so recheck reads if version order and real-time order differ.
        let order = self.orders.get(namespace.index());
        if order.is_some_and(WriteOrder::has_discarded) {
            self.rank_by_ordinal(&indices, &mut operations);
            for (&index, violated) in indices.iter().zip(find_violations(&operations)) {
                if !self.records[index].is_write() {
                    violations[index] = violated;
                }
            }
        }
    }

    /// Returns the keys that the records at `indices` write, or see in more than one version.
    fn changing_keys(&self, indices: &[usize]) -> FxHashSet<KeyId> {
        let mut first_ranks = FxHashMap::default();
        let operations = indices
            .iter()
            .filter_map(|&index| self.records[index].session_op());
        operations
            .filter(|op| op.is_write || *first_ranks.entry(op.key).or_insert(op.rank) != op.rank)
            .map(|op| op.key)
            .collect()
    }

    /// Re-ranks `operations` by write order. `indices` holds each operation's record index.
    fn rank_by_ordinal(&self, indices: &[usize], operations: &mut [SessionOp]) {
        let ordinal_at = |&index: &usize| self.ordinal(&self.records[index]);
        let mut ordinals: Vec<Ordinal> = indices.iter().map(ordinal_at).collect();
        ordinals.push(Ordinal::from_version(Version::present(0)));
        ordinals.sort_unstable();

        for (ordinal, operation) in indices.iter().map(ordinal_at).zip(operations) {
            operation.rank = ordinals.partition_point(|&other| other < ordinal) as u32;
        }
    }
}
