//! Whether a message between the members of a replica group arrives, and how long it takes.

use edgelag_base::{Duration, LocationIx, ReplicaIx, RngStream, Time};
use edgelag_model::network::Leg;
use edgelag_model::replication::{Delivery, Participant};

use super::ReplicaGroup;
use crate::context::Context;
use crate::faults::Faults;
use crate::faults::connections::STREAM_PATIENCE;
use crate::faults::links::{Dropped, Transmission};
use crate::message::Endpoints;
use crate::trial::MemberMessage;
use crate::trial::streams::Purpose;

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
    const fn at_once(delay: Duration) -> Transit {
        Transit {
            delay,
            held: Duration::ZERO,
        }
    }

    /// The transit of a message that its connection sends at `sent.at`, now or later.
    fn with_faults(faults: &Faults, sent: Transmission, now: Time) -> Result<Transit, Dropped> {
        let silence = sent.at.since(now);
        Ok(Transit {
            delay: sent.delay + silence + faults.extra_delay(sent)?,
            held: silence + faults.retransmission_delay(&sent)?,
        })
    }
}

impl ReplicaGroup<'_> {
    /// The location of a member of an exchange.
    pub(crate) fn location_of(&self, node: Participant, coordinator: LocationIx) -> LocationIx {
        match node {
            Participant::Coordinator => coordinator,
            Participant::Replica(replica) => self.placement.at[replica],
        }
    }

    /// The locations of the sender and the receiver of a message.
    pub(crate) fn endpoints_of(&self, trip: MemberMessage, coordinator: LocationIx) -> Endpoints {
        Endpoints {
            from: self.location_of(trip.from, coordinator),
            to: self.location_of(trip.to, coordinator),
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
            Delivery::Batched(batch) => Purpose::Together
                .of(self.stream)
                .substream(u64::from(batch)),
        };
        let delay = context.trial.member_delay(
            self.spec,
            outgoing.coordinator,
            outgoing.trip,
            delay_stream,
        );

        if let Some(faults) = &context.faults
            && !faults.is_calm(context.now())
        {
            return Some(self.member_delay_with_faults(context, faults, outgoing, delay));
        }
        Some(Ok(Transit::at_once(delay)))
    }

    /// Adds the effect of faults to the `delay` of a message between members of an exchange.
    fn member_delay_with_faults(
        &self,
        context: &Context,
        faults: &Faults,
        outgoing: OutgoingMessage,
        delay: Duration,
    ) -> Result<Transit, Dropped> {
        let ends = self.endpoints_of(outgoing.trip, outgoing.coordinator);
        let loss_stream = outgoing.trip.loss_stream(outgoing.rng_stream);
        let sent = context.transmission(self.index, ends, delay, loss_stream);

        match outgoing.delivery {
            Delivery::InOrder => self.stream_delay(faults, sent),
            Delivery::Independent | Delivery::Batched(_) => {
                Transit::with_faults(faults, sent, sent.at)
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
        one: ReplicaIx,
        other: ReplicaIx,
    ) -> Duration {
        self.base_delay(context, one, other) + self.base_delay(context, other, one)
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
            return Ok(Transit::at_once(delay));
        };

        let sent = Transmission {
            from: self.placement.at[from],
            to: self.placement.at[to],
            at: context.now(),
            delay,
            rng_stream: self.stream.named("missed"),
            // A request for missed writes is repeated when the connection resumes.
            patience: Duration::ZERO,
        };
        self.stream_delay(faults, sent)
    }

    /// The transit of a message over the connection that two replicas share. After a
    /// link failure, it resumes later. What it could not deliver within the patience of the sender,
    /// replicas then request.
    fn stream_delay(&self, faults: &Faults, sent: Transmission) -> Result<Transit, Dropped> {
        let is_cut = faults.is_partitioned(sent.from, sent.to);
        let silence = if self.keeps_connections() {
            faults.remaining_silence(sent.from, sent.to, sent.at)
        } else {
            Duration::ZERO
        };
        if is_cut && silence > sent.patience {
            return Err(Dropped);
        }

        let resumed = Transmission {
            at: sent.at + silence,
            patience: if is_cut {
                sent.patience
            } else {
                STREAM_PATIENCE
            },
            ..sent
        };
        Transit::with_faults(faults, resumed, sent.at)
    }

    /// Whether connections between replicas survive a link failure. Replicas that elect a leader
    /// replace silent connections, because they expect heartbeats: etcd does so after 5 s.
    pub(crate) fn keeps_connections(&self) -> bool {
        self.spec.policy.election().is_none() || self.spec.policy.promotes()
    }

    /// Whether two replicas can exchange messages in both directions.
    pub(crate) fn reaches(&self, context: &Context, one: ReplicaIx, other: ReplicaIx) -> bool {
        let Some(faults) = &context.faults else {
            return true;
        };
        faults.are_connected(self.placement.at[one], self.placement.at[other])
    }
}
