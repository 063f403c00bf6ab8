//! Whether a message between the members of a replica group arrives, and how long it takes.

use edgelag_base::{Duration, LocationIx, ReplicaIx, RngStream, Time};
use edgelag_model::network::Leg;
use edgelag_model::replication::{Delivery, Participant};

use super::ReplicaGroup;
use crate::context::Context;
use crate::faults::Faults;
use crate::faults::connections::STREAM_RETRANSMIT_LIMIT;
use crate::faults::links::{Dropped, Transmission};
use crate::message::Endpoints;
use crate::trial::MemberMessage;
use crate::trial::streams::StreamLabel;

/// A message between members of an exchange, before it is sent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OutgoingMessage {
    pub(crate) coordinator: LocationIx,
    pub(crate) trip: MemberMessage,
    pub(crate) delivery: Delivery,
    /// The stream of the exchange.
    pub(crate) rng_stream: RngStream,
}

/// The time that a message takes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transit {
    /// From sending to arrival.
    pub(crate) delay: Duration,
    /// The part of `delay` in which the sender still has the message, and can lose it.
    pub(crate) held: Duration,
}

impl Transit {
    const fn unbuffered(delay: Duration) -> Transit {
        Transit {
            delay,
            held: Duration::ZERO,
        }
    }

    /// The transit of a message that its connection sends at `sent.at`, now or later.
    fn with_faults(
        faults: &Faults,
        transmission: Transmission,
        now: Time,
    ) -> Result<Transit, Dropped> {
        let silence = transmission.at.since(now);
        Ok(Transit {
            delay: transmission.delay + silence + faults.extra_delay(transmission)?,
            held: silence + faults.retransmission_delay(&transmission)?,
        })
    }
}

impl ReplicaGroup<'_> {
    /// The location of a member of an exchange.
    pub(crate) fn participant_location(
        &self,
        node: Participant,
        coordinator: LocationIx,
    ) -> LocationIx {
        match node {
            Participant::Coordinator => coordinator,
            Participant::Replica(replica) => self.placement.at[replica],
        }
    }

    /// The locations of the sender and the receiver of a message.
    pub(crate) fn endpoints(&self, trip: MemberMessage, coordinator: LocationIx) -> Endpoints {
        Endpoints {
            from: self.participant_location(trip.from, coordinator),
            to: self.participant_location(trip.to, coordinator),
        }
    }

    /// The delay of a message; `None` if its sender is down.
    #[inline]
    pub(crate) fn transmit(
        &self,
        context: &Context,
        outgoing: OutgoingMessage,
    ) -> Option<Result<Transit, Dropped>> {
        if !self.is_up(outgoing.trip.from, outgoing.coordinator) {
            return None;
        }

        let delay_stream = match outgoing.delivery {
            Delivery::Independent | Delivery::InOrder => outgoing.rng_stream,
            // All messages of a batch have the same delay, whatever their exchange.
            Delivery::Batched(batch) => StreamLabel::MessageBatch
                .stream(self.stream)
                .substream(u64::from(batch)),
        };
        let delay = context.trial.member_delay(
            self.spec,
            outgoing.coordinator,
            outgoing.trip,
            delay_stream,
        );

        if let Some(faults) = &context.faults
            && !faults.is_healthy(context.now())
        {
            return Some(self.apply_network_faults(context, faults, outgoing, delay));
        }
        Some(Ok(Transit::unbuffered(delay)))
    }

    /// Adds the effect of faults to the `delay` of a message between members of an exchange.
    fn apply_network_faults(
        &self,
        context: &Context,
        faults: &Faults,
        outgoing: OutgoingMessage,
        delay: Duration,
    ) -> Result<Transit, Dropped> {
        let endpoints = self.endpoints(outgoing.trip, outgoing.coordinator);
        let loss_stream = outgoing.trip.loss_stream(outgoing.rng_stream);
        let transmission = context.transmission(self.index, endpoints, delay, loss_stream);

        match outgoing.delivery {
            Delivery::InOrder => self.stream_delay(faults, transmission),
            Delivery::Independent | Delivery::Batched(_) => {
                Transit::with_faults(faults, transmission, transmission.at)
            }
        }
    }

    /// The delay of a message between two replicas without jitter and faults.
    fn base_delay(&self, context: &Context, from: ReplicaIx, to: ReplicaIx) -> Duration {
        let at = &self.placement.at;
        let network = &context.trial.network;
        network
            .link_delay(Leg::WriteRequest, at[from], at[to])
            .base()
    }

    /// The round trip between two replicas without jitter and faults.
    pub(crate) fn base_round_trip(
        &self,
        context: &Context,
        replica: ReplicaIx,
        peer: ReplicaIx,
    ) -> Duration {
        self.base_delay(context, replica, peer) + self.base_delay(context, peer, replica)
    }

    /// The delay of a request for missed writes, or of its response, over the connection between
    /// two replicas.
    pub(crate) fn connection_delay(
        &self,
        context: &Context,
        from: ReplicaIx,
        to: ReplicaIx,
    ) -> Result<Transit, Dropped> {
        let delay = self.base_delay(context, from, to);
        let Some(faults) = &context.faults else {
            return Ok(Transit::unbuffered(delay));
        };

        let transmission = Transmission {
            from: self.placement.at[from],
            to: self.placement.at[to],
            at: context.now(),
            delay,
            rng_stream: self.stream.named("missed"),
            // A request for missed writes is repeated when the connection resumes.
            retransmit_limit: Duration::ZERO,
        };
        self.stream_delay(faults, transmission)
    }

    /// The transit of a message over the connection that two replicas share. After a
    /// link failure, it resumes later. What it could not deliver within the patience of the sender,
    /// replicas then request.
    fn stream_delay(
        &self,
        faults: &Faults,
        transmission: Transmission,
    ) -> Result<Transit, Dropped> {
        let is_partitioned = faults.is_partitioned(transmission.from, transmission.to);
        let silence = if self.keeps_connections() {
            faults.remaining_stall(transmission.from, transmission.to, transmission.at)
        } else {
            Duration::ZERO
        };
        if is_partitioned && silence > transmission.retransmit_limit {
            return Err(Dropped);
        }

        let resumed = Transmission {
            at: transmission.at + silence,
            retransmit_limit: if is_partitioned {
                transmission.retransmit_limit
            } else {
                STREAM_RETRANSMIT_LIMIT
            },
            ..transmission
        };
        Transit::with_faults(faults, resumed, transmission.at)
    }

    /// Whether connections between replicas survive a link failure. Replicas that elect a leader
    /// replace silent connections, because they expect heartbeats: etcd does so after 5 s.
    pub(crate) fn keeps_connections(&self) -> bool {
        self.spec.policy.election().is_none() || self.spec.policy.promotes()
    }

    /// Whether two replicas can exchange messages in both directions.
    pub(crate) fn reaches(&self, context: &Context, replica: ReplicaIx, peer: ReplicaIx) -> bool {
        let Some(faults) = &context.faults else {
            return true;
        };
        faults.are_connected(self.placement.at[replica], self.placement.at[peer])
    }
}
