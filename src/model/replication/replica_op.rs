//! Tracks one read or write as it runs through the replication policy.

use edgelag_base::{KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};

use super::access::ReplicaAccess;
use super::effect::{Message, Participant};
use super::replica_set::ReplicaSet;
use super::requester::{Destination, Requester, Target};

/// Distinguishes reads from writes. Both puts and deletes count as writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplicaOpKind {
    /// Reads a key.
    Read,
    /// Stores a version.
    Write,
}

/// The coordinator's state for one read or write.
///
/// Policies are stateless, so all per-operation state lives here. Every operation creates and
/// copies this struct, so reads and writes share fields to keep it small.
#[derive(Clone, Copy, Debug)]
pub struct ReplicaOp {
    /// The key being read or written.
    pub key: KeyId,
    /// Read or write. This determines how to interpret `version` and `needs_no_store`.
    pub kind: ReplicaOpKind,
    requester_location: LocationIx,
    /// The requester's routing preference.
    pub(super) target: Target,
    /// The location of [`Participant::Coordinator`], which need not host a replica. Only
    /// [`ReplicaOp::reroute`] should modify this.
    pub coordinator: LocationIx,
    /// The replica serving the request, or `None` if the coordinator contacts replicas by message.
    pub(super) replica: Option<ReplicaIx>,
    /// The RNG stream for this op's random choices.
    pub rng_stream: RngStream,
    /// The number of read responses or write acks received.
    pub(crate) responses: u16,
    /// The number of in-flight [`Message::Pull`] requests, modulo 2¹⁶.
    ///
    /// Reads never pull, so they store their quorum size here to keep the struct small.
    pub pulls: u16,
    /// The version being written or, for a read, the newest (or merged) version received so far.
    pub version: Version,
    /// True once a write has enough acks. This keeps late acks from triggering a second reply.
    /// Reads don't use it.
    pub(crate) has_quorum: bool,
    /// The earliest time at which a responding replica read its value, or [`Time::NEVER`] until a
    /// response arrives.
    pub(crate) read_at: Time,
    /// The time at which the coordinator started the op.
    pub started_at: Time,
    /// The replicas that have responded. Policies use this to deduplicate responses.
    pub(crate) responded: ReplicaSet,
    /// The replicas that don't need another [`Message::Store`].
    ///
    /// - For a read, these replicas returned the newest version so far or have been repaired.
    /// - For a write, these replicas already have a `Store` in flight or queued.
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
        // Destructure exhaustively, because `ReplicaOp::requester` must round-trip every field.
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

    /// Reassembles the `Requester`, whose fields are flattened into this struct to save padding.
    #[inline]
    pub(super) fn requester(&self) -> Requester {
        Requester {
            location: self.requester_location,
            rng_stream: self.rng_stream,
            target: self.target,
        }
    }

    /// Returns the replica that the request was routed to.
    ///
    /// # Panics
    /// Panics if the policy routes requests to coordinators rather than replicas.
    #[inline]
    pub fn serving_replica(&self) -> ReplicaIx {
        self.replica
            .expect("the policy routes requests to a replica")
    }

    /// Returns a read's quorum size, which is stored in `pulls`.
    pub(super) fn needed_responses(&self) -> u16 {
        self.pulls
    }

    pub(super) fn set_needed_responses(&mut self, needed: u16) {
        self.pulls = needed;
    }

    /// Tracks `message` as in flight if it's a pull or a write.
    pub fn record_sent(&mut self, to: Participant, message: Message) {
        if let Message::Pull { .. } = message {
            self.pulls = self.pulls.wrapping_add(1);
        } else if let Some(replica) = self.write_recipient(to, message) {
            self.needs_no_store.insert(replica);
        }
    }

    /// Stops tracking a pull or write `message` as in flight, once it's processed or lost.
    pub fn record_delivered(&mut self, to: Participant, message: Message) {
        if let Message::Pull { .. } = message {
            self.pulls = self.pulls.wrapping_sub(1);
        } else if let Some(replica) = self.write_recipient(to, message) {
            self.needs_no_store.remove(replica);
        }
    }

    /// Returns the version carried by a `Store`, `Relay`, `Hint`, or `Repair`, or `None` for any
    /// other message.
    #[inline]
    pub fn version_to_store(&self, message: Message) -> Option<Version> {
        match message {
            Message::Store | Message::Relay | Message::Hint => Some(self.version),
            Message::Repair(version) => Some(version),
            _ => None,
        }
    }

    /// Returns the destination replica if `message` is a write's `Store`, `Relay`, or `Hint`.
    #[inline]
    fn write_recipient(&self, to: Participant, message: Message) -> Option<ReplicaIx> {
        match (self.kind, to, message) {
            (
                ReplicaOpKind::Write,
                Participant::Replica(replica),
                Message::Store | Message::Relay | Message::Hint,
            ) => Some(replica),
            _ => None,
        }
    }

    /// Folds a replica's response into the read result, either by keeping the newer version or by
    /// merging the two versions.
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

        // If this response changes the result, every earlier response was stale.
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

    /// Returns the replicas that sent a stale read response and haven't been repaired yet.
    pub(super) fn outdated_replicas(&self) -> ReplicaSet {
        self.responded.difference(self.needs_no_store)
    }

    /// Marks every stale replica as repaired so that late responses don't trigger duplicate
    /// repairs.
    pub(super) fn mark_repaired(&mut self) {
        self.needs_no_store = self.needs_no_store.union(self.responded);
    }
}
