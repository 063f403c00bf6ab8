//! Models message delay and loss within a replica group.

use edgelag_base::{Duration, LocationIx, ReplicaIx, RngStream, Time};
use edgelag_model::network::Leg;
use edgelag_model::replication::{Delivery, Participant};

use super::ReplicaGroup;
use crate::context::Context;
use crate::faults::Faults;
use crate::faults::connections::STREAM_RETRANSMIT_LIMIT;
use crate::faults::links::{Dropped, Transmission};
use crate::request::message::Endpoints;
use crate::trial::MemberMessage;
use crate::trial::streams::StreamLabel;

/// A message about to be sent between two participants in a replica op.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OutgoingMessage {
    pub(crate) coordinator: LocationIx,
    pub(crate) trip: MemberMessage,
    pub(crate) delivery: Delivery,
    /// The replica op's RNG stream.
    pub(crate) rng_stream: RngStream,
}

/// A message's delivery timing.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Transit {
    /// The total time from send to arrival.
    pub(crate) delay: Duration,
    /// The portion of `delay` spent buffered at the sender, where a crash can lose the message.
    pub(crate) held: Duration,
}

impl Transit {
    const fn unbuffered(delay: Duration) -> Transit {
        Transit {
            delay,
            held: Duration::ZERO,
        }
    }

    /// Computes the transit time under `faults`, measured from `now`. The connection transmits the
    /// message at `transmission.at`, which may be later.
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

    /// Returns a message's source and destination locations.
    pub(crate) fn endpoints(&self, trip: MemberMessage, coordinator: LocationIx) -> Endpoints {
        Endpoints {
            from: self.participant_location(trip.from, coordinator),
            to: self.participant_location(trip.to, coordinator),
        }
    }

    /// Computes a message's transit time. Returns `None` if the sender is down, or
    /// `Some(Err(Dropped))` if the network loses the message.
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
            // Messages in a batch share one delay, even across replica ops.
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

    /// Applies network faults to a message whose fault-free delay is `delay`.
    fn apply_network_faults(
        &self,
        context: &Context,
        faults: &Faults,
        outgoing: OutgoingMessage,
        delay: Duration,
    ) -> Result<Transit, Dropped> {
        let endpoints = self.endpoints(outgoing.trip, outgoing.coordinator);
        let loss_stream = outgoing.trip.loss_stream(outgoing.rng_stream);
        let transmission = context.transmission(self.id.namespace, endpoints, delay, loss_stream);

        match outgoing.delivery {
            Delivery::InOrder => self.stream_delay(faults, transmission),
            Delivery::Independent | Delivery::Batched(_) => {
                Transit::with_faults(faults, transmission, transmission.at)
            }
        }
    }

    /// Returns the one-way delay between two replicas, excluding jitter and faults.
    fn base_delay(&self, context: &Context, from: ReplicaIx, to: ReplicaIx) -> Duration {
        let at = &self.placement.at;
        let network = &context.trial.network;
        network
            .link_delay(Leg::WriteRequest, at[from], at[to])
            .base()
    }

    /// Returns the round-trip time between two replicas, excluding jitter and faults.
    pub(crate) fn base_round_trip(
        &self,
        context: &Context,
        replica: ReplicaIx,
        peer: ReplicaIx,
    ) -> Duration {
        self.base_delay(context, replica, peer) + self.base_delay(context, peer, replica)
    }

    /// Computes the transit time for a catch-up request or response between two replicas.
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
            // Don't retransmit. The replica retries its catch-up request when the connection
            // resumes.
            retransmit_limit: Duration::ZERO,
        };
        self.stream_delay(faults, transmission)
    }

    /// Computes the transit time over the shared connection between two replicas.
    ///
    /// A connection that survives a link failure stalls until its next retry. While the link is
    /// down, a message that would wait longer than `retransmit_limit` is dropped, and the replica
    /// recovers it through catch-up.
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

    /// Returns whether replica connections survive a link failure. Replicas that elect a leader
    /// expect heartbeats, so they replace a silent connection (after 5 s in etcd).
    pub(crate) fn keeps_connections(&self) -> bool {
        self.spec.policy.election().is_none() || self.spec.policy.promotes()
    }

    /// Returns whether two replicas can reach each other in both directions.
    pub(crate) fn reaches(&self, context: &Context, replica: ReplicaIx, peer: ReplicaIx) -> bool {
        let Some(faults) = &context.faults else {
            return true;
        };
        faults.are_connected(self.placement.at[replica], self.placement.at[peer])
    }
}
