//! The context in which a policy handles a message.

use super::access::ReplicaAccess;
use super::contacts::Contacts;
use super::effect::{Effect, Effects, Message, Participant};
use super::exchange::Exchange;
use super::replicas::Placement;
use crate::base::{KeyId, LocationIx, ReplicaIx, RngStream, Time, Version};
use crate::stats::LatencyQuantiles;

/// The state of a namespace's replicas at an instant, and the buffer for the effects of the policy.
#[derive(Debug)]
pub struct PolicyContext<'a> {
    /// The locations of the replicas.
    pub placement: &'a Placement,
    /// The versions of the replicas.
    pub replicas: ReplicaAccess<'a>,
    /// The current time.
    pub now: Time,
    /// Whether no other message or timer of the exchange could still deliver the version; pull
    /// requests do not count.
    pub no_other_delivery: bool,
    /// The periodic contacts between replicas, if the policy has any.
    pub contacts: &'a mut Contacts,
    /// The latencies of earlier reads at their coordinators, if the policy needs them.
    pub read_latencies: &'a LatencyQuantiles<LocationIx>,
    /// The random stream of the namespace, independent of operations.
    pub rng_stream: RngStream,
    /// The effects to carry out.
    pub effects: &'a mut Effects,
}

impl PolicyContext<'_> {
    /// Whether a replica has the version of an exchange, or one that covers it.
    pub(super) fn holds(&self, replica: ReplicaIx, exchange: &Exchange) -> bool {
        let held = self.replicas.version_at(replica, exchange.key, self.now);
        self.replicas.covers(exchange.key, held, exchange.version)
    }

    /// Carries out a write at one replica alone: applies it, commits it and responds to the client.
    pub(super) fn write_locally(&mut self, replica: ReplicaIx, exchange: &Exchange) {
        self.apply(replica, exchange.key, exchange.version);
        self.effects.push(Effect::Commit);
        self.effects.push(Effect::Reply {
            version: exchange.version,
            read_at: self.now,
        });
    }

    /// Responds with the current version of a replica.
    pub(super) fn reply_stored(&mut self, replica: ReplicaIx, key: KeyId) {
        let version = self.replicas.version_at(replica, key, self.now);
        self.effects.push(Effect::Reply {
            version,
            read_at: self.now,
        });
    }

    /// Stores a version at a replica unless it has a newer one.
    pub(super) fn apply(&mut self, replica: ReplicaIx, key: KeyId, version: Version) {
        let held = self.replicas.store(replica, key, version, self.now);
        self.effects.push(Effect::Applied { replica, key, held });
    }
}

/// The default response of a replica: it stores a write or returns its version.
pub(super) fn answer(
    replica: ReplicaIx,
    message: Message,
    exchange: &Exchange,
    context: &mut PolicyContext,
) {
    let Exchange { key, version, .. } = *exchange;
    let message = if message == Message::Store {
        context.apply(replica, key, version);
        Message::Stored { by: replica }
    } else {
        let version = context.replicas.version_at(replica, key, context.now);
        Message::ReadReply {
            by: replica,
            version,
            read_at: context.now,
        }
    };
    context.effects.push(Effect::send(
        Participant::Replica(replica),
        Participant::Coordinator,
        message,
    ));
}

/// Counts an acknowledgement. After `needed` acknowledgements, the write commits and its client
/// receives the response.
pub(super) fn acknowledge(exchange: &mut Exchange, needed: u16, context: &mut PolicyContext) {
    exchange.responses += 1;
    commit_if(exchange.responses >= needed, exchange, context);
}

/// Commits a write once it has enough acknowledgements, and responds to its client. Does nothing on
/// further calls.
pub(super) fn commit_if(has_enough: bool, exchange: &mut Exchange, context: &mut PolicyContext) {
    if has_enough && !exchange.has_enough {
        exchange.has_enough = true;
        context.effects.push(Effect::Commit);
        context.effects.push(Effect::Reply {
            version: exchange.version,
            read_at: context.now,
        });
    }
}
