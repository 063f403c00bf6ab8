//! The history of a trial: a record of each operation, and of each flow that failed.

use std::collections::BTreeMap;

use edgelag_base::{Duration, Failure, FlowIx, KeyId, LocationIx, NamespaceIx, Time, Version};
use edgelag_model::case::FlowFailure;
use edgelag_model::workload::OpKind;

use crate::oracle::{
    Cause, ClientId, Ordinal, SessionOp, ViolatedGuarantees, WriteOrder, find_violations,
};

/// The operations of one trial in order of their start, except that a retry is recorded when the
/// previous attempt fails.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// One for each attempt; see [`Record`] for updates.
    pub records: Vec<Record>,
    /// Namespaces whose replicas merge, so that their versions have no single order; ascending.
    pub unordered: Vec<NamespaceIx>,
    /// The order of writes in each namespace. Where it is missing, it is that of the versions.
    pub orders: Vec<WriteOrder>,
    /// The measured flows that failed, in the order of their end. The history of one key has none.
    pub failed_flows: Vec<FailedFlow>,
    /// For each record of a sampled trial, see [`History::weight`]; empty for other trials.
    pub weights: Vec<u64>,
}

/// One operation of a client. An update has two records: a read, and a write that begins after the
/// response to the read. An update that the owner applies has only the write.
#[derive(Clone, Copy, Debug)]
pub struct Record {
    /// Who began the operation. A client without a session has only this one.
    pub client: ClientId,
    /// The namespace of the key.
    pub namespace: NamespaceIx,
    /// The location at which the operation entered.
    pub location: LocationIx,
    /// The key that was read or written.
    pub key: KeyId,
    /// A read, a write or a delete.
    pub kind: OpKind,
    /// Whether this is the get or the put of a get-modify-put.
    pub is_part_of_update: bool,
    /// Whether the operation, or the update that it belongs to, began after the warm-up.
    pub measured: bool,
    /// When the client sent this attempt.
    pub started_at: Time,
    /// How far the operation has progressed, and its result.
    pub state: RecordState,
}

const _: () = assert!(size_of::<Record>() <= 64);

/// The result of an operation as its client knows it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// The operation succeeded.
    Done,
    /// The operation failed and had no effect.
    Failed,
    /// The client received no response to a write, which may have been stored or may still be
    /// stored.
    Unknown,
}

/// The state of an operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RecordState {
    /// The client is waiting for a response.
    Pending {
        /// What a write has done so far.
        progress: WriteProgress,
    },
    /// The operation failed or timed out.
    Failed {
        /// When the client received the error or stopped waiting.
        at: Time,
        /// The reason.
        failure: Failure,
        /// What a write has done anyway. It can still commit after the client has given up.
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
        /// Its version and commit time.
        progress: WriteProgress,
    },
}

/// How far a write has gotten at the replicas, regardless of what its client knows.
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

/// What a stale read missed, and why.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Staleness {
    /// The number of newer committed versions; at least 1.
    pub behind: u32,
    /// The commit time of the first missed version.
    pub first_missed: Time,
    /// Why the read missed it.
    pub cause: Cause,
}

impl Record {
    /// Whether the client is still waiting for a response.
    pub fn is_pending(&self) -> bool {
        matches!(self.state, RecordState::Pending { .. })
    }

    /// When the client stopped waiting. A pending operation sorts last, with [`Time::NEVER`].
    pub fn ended_at(&self) -> Time {
        match self.state {
            RecordState::Pending { .. } => Time::NEVER,
            RecordState::Failed { at, .. }
            | RecordState::Read { at, .. }
            | RecordState::Written { at, .. } => at,
        }
    }

    /// The reason, if the operation failed.
    pub fn failure(&self) -> Option<Failure> {
        match self.state {
            RecordState::Failed { failure, .. } => Some(failure),
            RecordState::Pending { .. }
            | RecordState::Read { .. }
            | RecordState::Written { .. } => None,
        }
    }

    /// The version that the operation returned or wrote, if it got that far.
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

    /// Like [`Record::known_version`], but an operation without a version sorts before all writes,
    /// like a read of a key that was never written.
    pub fn version(&self) -> Version {
        self.known_version().unwrap_or(Version::absent(0))
    }

    /// The commit time, if the operation is a write that has committed.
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

    /// What the operation missed, if it is a stale read.
    pub fn staleness(&self) -> Option<Staleness> {
        match self.state {
            RecordState::Read { staleness, .. } => staleness,
            RecordState::Pending { .. }
            | RecordState::Failed { .. }
            | RecordState::Written { .. } => None,
        }
    }

    /// The number of committed versions that the operation missed; 0 unless it is a stale read.
    pub fn versions_behind(&self) -> u32 {
        self.staleness().map_or(0, |stale| stale.behind)
    }

    /// The cause, if the operation is a stale read.
    pub fn cause(&self) -> Option<Cause> {
        self.staleness().map(|stale| stale.cause)
    }

    /// The time from the first missed commit to the start of the operation, if it is a stale read.
    pub fn stale_by(&self) -> Option<Duration> {
        self.staleness()
            .map(|stale| self.started_at.since(stale.first_missed))
    }

    /// Whether the operation is a write or a delete.
    pub fn is_write(&self) -> bool {
        self.kind != OpKind::Read
    }

    /// The result as the client knows it.
    pub fn status(&self) -> Status {
        match self.failure() {
            None => Status::Done,
            Some(Failure::TimedOut | Failure::Unavailable) if self.known_version().is_some() => {
                Status::Unknown
            }
            Some(_) => Status::Failed,
        }
    }

    /// The operation as part of its client's session; `None` if it had no effect. A write with an
    /// unknown result never completes.
    fn session_op(&self) -> Option<SessionOp> {
        let ended = match self.status() {
            Status::Done => self.ended_at(),
            Status::Unknown => Time::NEVER,
            Status::Failed => return None,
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

/// A measured flow that failed. Of steps with several keys, it has the key that made it fail.
#[derive(Clone, Debug)]
pub struct FailedFlow {
    /// Its position in the case.
    pub flow: FlowIx,
    /// Why it failed.
    pub cause: FlowFailure,
    /// For how many flows it stands; 1 unless the trial is sampled.
    pub weight: u64,
    /// The attempts at each step, up to the step that failed. No list is empty. If the client has
    /// repeated an operation within an attempt, this is the last one. An update appears as its
    /// put, or as its get if that made the flow fail.
    pub attempts: Vec<Vec<Record>>,
    /// If it found too new a version: for how long the required one had been replaced.
    pub required_retention: Option<Duration>,
    /// Whether the required value had been deleted or had expired, rather than been replaced.
    pub was_removed: bool,
    /// If its last step is held against another key: the change that only one of the two steps saw.
    pub change: Option<ChangeVersions>,
}

/// What one change has written to two keys. A write that was repeated has several versions, and
/// one that reached no replica has none.
#[derive(Clone, Debug)]
pub struct ChangeVersions {
    /// Of the key against which the last step is held.
    pub earlier_key: Vec<Version>,
    /// Of the key of the last step.
    pub last_key: Vec<Version>,
}

impl FailedFlow {
    /// The position of the step that failed, from 0.
    pub fn last_step(&self) -> usize {
        self.attempts.len() - 1
    }

    /// The operation with which it began.
    pub fn first(&self) -> &Record {
        &self.attempts[0][0]
    }

    /// The operation with which it failed.
    pub fn last(&self) -> &Record {
        self.last_attempt(self.last_step())
    }

    /// The last attempt at a step.
    ///
    /// # Panics
    /// If the flow did not reach the step.
    pub fn last_attempt(&self, step: usize) -> &Record {
        self.attempts[step].last().expect("a step has an attempt")
    }
}

impl History {
    /// Whether it is that of a weighted sample.
    pub fn is_weighted(&self) -> bool {
        !self.weights.is_empty()
    }

    /// For how many operations of the whole traffic the record at this position stands; 0 outside
    /// of the time that a sample measures.
    pub fn weight(&self, index: usize) -> u64 {
        self.weights.get(index).copied().unwrap_or(1)
    }

    /// Drops all operations on other keys.
    pub(crate) fn retain_key(&mut self, namespace: NamespaceIx, key: KeyId) {
        let is_kept = |record: &Record| record.namespace == namespace && record.key == key;
        let mut records = self.records.iter();
        self.weights.retain(|_| records.next().is_some_and(is_kept));
        self.records.retain(is_kept);
    }

    /// All operations on a key.
    pub fn records_for_key(&self, namespace: NamespaceIx, key: KeyId) -> Vec<&Record> {
        self.records
            .iter()
            .filter(|record| record.namespace == namespace && record.key == key)
            .collect()
    }

    /// The ordinal of an operation's version in the order of writes that reads are checked against.
    pub fn ordinal(&self, record: &Record) -> Ordinal {
        match self.orders.get(record.namespace.index()) {
            Some(order) => order.ordinal(record.key, record.version()),
            None => Ordinal::from_version(record.version()),
        }
    }

    /// The session guarantees that each operation violated, in the order of the records. Operations
    /// without effect violate none. Operations in unordered namespaces are not checked.
    pub fn violations(&self) -> Vec<ViolatedGuarantees> {
        let mut violations = vec![ViolatedGuarantees::default(); self.records.len()];
        for (namespace, indices) in self.by_namespace() {
            if self.is_ordered(namespace) {
                self.check_by_order(namespace, indices, &mut violations);
            }
        }
        violations
    }

    /// Whether the versions of a namespace have one order.
    pub(super) fn is_ordered(&self, namespace: NamespaceIx) -> bool {
        self.unordered.binary_search(&namespace).is_err()
    }

    /// The indices of the records of each namespace that has any.
    pub(super) fn by_namespace(&self) -> BTreeMap<NamespaceIx, Vec<usize>> {
        let mut indices: BTreeMap<NamespaceIx, Vec<usize>> = BTreeMap::new();
        for (index, record) in self.records.iter().enumerate() {
            indices.entry(record.namespace).or_default().push(index);
        }
        indices
    }

    /// Checks the operations of a namespace whose versions have one order. `indices` are those of
    /// its records, and `violations` has the order of all records.
    fn check_by_order(
        &self,
        namespace: NamespaceIx,
        mut indices: Vec<usize>,
        violations: &mut [ViolatedGuarantees],
    ) {
        let mut operations = Vec::with_capacity(indices.len());
        indices.retain(|&index| {
            let operation = self.records[index].session_op();
            operations.extend(operation);
            operation.is_some()
        });

        for (&index, violated) in indices.iter().zip(find_violations(&operations)) {
            violations[index] = violated;
        }

        // A write violates a guarantee if replicas put it before an earlier one, so its version
        // counts. A read violates one if it misses what is newer in real time.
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

    /// Ranks the operations of the records at these indices in the order of writes.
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
