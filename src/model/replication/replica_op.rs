//! One read or write from the point of view of its coordinator.

use edgelag_base::{KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};

use super::access::ReplicaAccess;
use super::effect::{Message, Participant};
use super::replica_set::ReplicaSet;
use super::requester::{Destination, Requester, Target};

/// Whether an exchange reads or writes. Puts and deletes are both writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplicaOpKind {
    /// Reads a key.
    Read,
    /// Stores a version.
    Write,
}

/// The state of one read or write at its coordinator.
///
/// Policies have no state of their own; all that they remember of an operation is here. Each
/// operation creates and copies an exchange, so reads and writes share fields to keep it small.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaOp {
    /// The only key that the exchange reads or writes.
    pub key: KeyId,
    /// Determines the meaning of `version` and `needs_no_store`.
    pub kind: ReplicaOpKind,
    /// Where the request was sent from.
    requester_location: LocationIx,
    /// Which replica the requester has turned to.
    pub(super) target: Target,
    /// The location of [`Participant::Coordinator`], with or without a replica. Change it only
    /// through [`ReplicaOp::reroute`].
    pub coordinator: LocationIx,
    /// The replica that serves the request; `None` if the coordinator asks replicas by messages.
    pub(super) replica: Option<ReplicaIx>,
    /// The random stream for choices within the exchange.
    pub rng_stream: RngStream,
    /// The number of responses or acknowledgments so far.
    pub(crate) responses: u16,
    /// The number of [`Message::Pull`] messages in transit, modulo 2¹⁶.
    ///
    /// Reads never pull. They reuse this field for the number of responses that they need, because
    /// another field would make every exchange larger.
    pub pulls: u16,
    /// For a write, the version it writes; for a read, the join of the responses so far.
    pub version: Version,
    /// Whether enough replicas have responded, so that later responses must not answer the client
    /// again. Only writes use it.
    pub(crate) has_quorum: bool,
    /// The earliest time at which one of the responses was read; [`Time::NEVER`] before the first.
    pub(crate) read_at: Time,
    /// When the coordinator started the exchange.
    pub started_at: Time,
    /// The replicas that have responded, for policies that must not count one twice.
    pub(crate) responded: ReplicaSet,
    /// The replicas that need no further [`Message::Store`].
    ///
    /// - In a read: the replicas that have returned the newest version so far, or were repaired.
    /// - In a write: the replicas for which such a message is in transit or waits in their queue.
    pub(crate) needs_no_store: ReplicaSet,
}

impl ReplicaOp {
    #[inline]
    pub(super) fn new(
        key: KeyId,
        kind: ReplicaOpKind,
        requester: Requester,
        destination: Destination,
    ) -> ReplicaOp {
        // Without `..`: `ReplicaOp::requester` must give back all that the requester has.
        let Requester {
            location,
            rng_stream,
            target,
        } = requester;

        ReplicaOp {
            key,
            kind,
            requester_location: location,
            target,
            coordinator: destination.coordinator,
            replica: destination.replica,
            rng_stream,
            responses: 0,
            pulls: 0,
            version: Version::absent(0),
            has_quorum: false,
            read_at: Time::NEVER,
            started_at: Time::ZERO,
            responded: ReplicaSet::EMPTY,
            needs_no_store: ReplicaSet::EMPTY,
        }
    }

    /// Who has sent the request. Its fields are stored one by one, which saves padding.
    #[inline]
    pub(super) fn requester(&self) -> Requester {
        Requester {
            location: self.requester_location,
            rng_stream: self.rng_stream,
            target: self.target,
        }
    }

    /// The replica that the route has chosen.
    ///
    /// # Panics
    /// The policy sends its requests to coordinators, not to replicas.
    #[inline]
    pub(super) fn serving_replica(&self) -> ReplicaIx {
        self.replica
            .expect("the policy routes requests to a replica")
    }

    /// The number of responses that a read waits for. It is kept in `pulls`.
    pub(super) fn needed_responses(&self) -> u16 {
        self.pulls
    }

    pub(super) fn set_needed_responses(&mut self, needed: u16) {
        self.pulls = needed;
    }

    /// Records that a message to a participant was sent.
    pub fn record_sent(&mut self, to: Participant, message: Message) {
        if let Message::Pull { .. } = message {
            self.pulls = self.pulls.wrapping_add(1);
        } else if let Some(replica) = self.write_recipient(to, message) {
            self.needs_no_store.insert(replica);
        }
    }

    /// Records that a message was processed or lost.
    pub fn record_delivered(&mut self, to: Participant, message: Message) {
        if let Message::Pull { .. } = message {
            self.pulls = self.pulls.wrapping_sub(1);
        } else if let Some(replica) = self.write_recipient(to, message) {
            self.needs_no_store.remove(replica);
        }
    }

    /// The version that a coordinator's message asks a replica to store; `None` for other messages.
    #[inline]
    pub fn version_to_store(&self, message: Message) -> Option<Version> {
        match message {
            Message::Store | Message::Relay => Some(self.version),
            Message::Repair(version) => Some(version),
            _ => None,
        }
    }

    /// The replica to which a message brings the version of a write; `None` for other messages.
    #[inline]
    fn write_recipient(&self, to: Participant, message: Message) -> Option<ReplicaIx> {
        match (self.kind, to, message) {
            (
                ReplicaOpKind::Write,
                Participant::Replica(replica),
                Message::Store | Message::Relay,
            ) => Some(replica),
            _ => None,
        }
    }

    /// Adds a replica's response to a read: the newest version wins, or versions are merged.
    pub(crate) fn add_response(
        &mut self,
        by: ReplicaIx,
        version: Version,
        read_at: Time,
        replicas: &mut ReplicaAccess,
    ) {
        let is_first = self.responses == 0;
        let joined = if is_first {
            version
        } else {
            replicas.join(self.key, self.version, version)
        };

        // If the result has changed, all earlier responses were outdated.
        if is_first || joined != self.version {
            self.version = joined;
            self.needs_no_store = ReplicaSet::EMPTY;
        }
        if version == self.version {
            self.needs_no_store.insert(by);
        }

        self.responded.insert(by);
        self.read_at = self.read_at.min(read_at);
        self.responses += 1;
    }

    /// The replicas that have answered a read with an outdated version, and are not repaired yet.
    pub(super) fn outdated_replicas(&self) -> ReplicaSet {
        self.responded.difference(self.needs_no_store)
    }

    /// Treats all outdated replicas as repaired, so that later responses do not repair them again.
    pub(super) fn mark_repaired(&mut self) {
        self.needs_no_store = self.needs_no_store.union(self.responded);
    }
}
