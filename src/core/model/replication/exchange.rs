//! One read or write from the point of view of its coordinator.

use super::access::ReplicaAccess;
use super::effect::{Message, Participant};
use crate::base::{KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};

/// The type of an exchange.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ExchangeKind {
    /// Reads a key.
    Read,
    /// Stores a version.
    Write,
}

/// The state of one read or write at its coordinator.
#[derive(Clone, Copy, Debug)]
pub struct Exchange {
    /// The key.
    pub key: KeyId,
    /// The type.
    pub kind: ExchangeKind,
    /// The location of the coordinator.
    pub coordinator: LocationIx,
    /// The random stream for choices within the exchange.
    pub rng_stream: RngStream,
    /// Number of responses or acknowledgements so far.
    pub responses: u16,
    /// Number of [`Message::Pull`] messages in transit; in a read of a custom policy, of the
    /// responses that it needs.
    pub pulls: u16,
    /// For a write, the version it writes; for a read, the join of the responses so far.
    pub version: Version,
    /// Whether a write has enough acknowledgements.
    pub has_enough: bool,
    /// The earliest time at which one of the responses was read.
    pub read_at: Time,
    /// When the coordinator started the exchange.
    pub begun: Time,
    /// Bit set of the first 64 replicas: those that have responded.
    pub responded: u64,
    /// Bit set of the first 64 replicas. For a read: those that returned the newest version so far.
    /// For a write: those with a [`Message::Store`] in transit or in their queue.
    pub up_to_date: u64,
}

impl Exchange {
    /// A new exchange, before any message.
    pub fn new(
        key: KeyId,
        kind: ExchangeKind,
        coordinator: LocationIx,
        rng_stream: RngStream,
    ) -> Exchange {
        Exchange {
            key,
            kind,
            coordinator,
            rng_stream,
            responses: 0,
            pulls: 0,
            has_enough: false,
            version: Version::new(0, true),
            read_at: Time::NEVER,
            begun: Time::ZERO,
            responded: 0,
            up_to_date: 0,
        }
    }

    /// Records that a message to a participant was sent.
    pub fn sent(&mut self, to: Participant, message: Message) {
        match (to, message) {
            (_, Message::Pull { .. }) => self.pulls += 1,
            (Participant::Replica(replica), Message::Store | Message::Relay)
                if self.kind == ExchangeKind::Write =>
            {
                self.up_to_date |= bit(replica);
            }
            _ => {}
        }
    }

    /// Records that a message was processed or lost.
    pub fn delivered(&mut self, to: Participant, message: Message) {
        match (to, message) {
            (_, Message::Pull { .. }) => self.pulls -= 1,
            (Participant::Replica(replica), Message::Store | Message::Relay)
                if self.kind == ExchangeKind::Write =>
            {
                self.up_to_date &= !bit(replica);
            }
            _ => {}
        }
    }

    /// Adds a response: the newest version wins, or versions are merged.
    pub fn add_response(
        &mut self,
        by: ReplicaIx,
        version: Version,
        read_at: Time,
        replicas: &mut ReplicaAccess,
    ) {
        let joined = match self.responses {
            0 => version,
            _ => replicas.join(self.key, self.version, version),
        };
        if self.responses == 0 || joined != self.version {
            self.version = joined;
            self.up_to_date = 0;
        }
        if version == self.version {
            self.up_to_date |= bit(by);
        }
        self.responded |= bit(by);
        self.read_at = self.read_at.min(read_at);
        self.responses += 1;
    }
}

/// The bit of a replica; 0 for replicas after the 64th, for which policies do not use bit sets.
pub(super) const fn bit(replica: ReplicaIx) -> u64 {
    if replica.0 < 64 { 1 << replica.0 } else { 0 }
}
