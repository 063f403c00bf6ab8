//! Decides whether a message arrives and how long it takes, from network delays and active faults.
//! Senders are not notified of lost messages.

use edgelag_base::{LocationIx, NamespaceIx, ReplicaIx, RngStream, Span, Time};
use edgelag_model::cache::Tier;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Delivery, Participant};

use crate::context::Context;
use crate::event::{Event, FaultPhase};
use crate::faults::connections::{STREAM_PATIENCE, patience};
use crate::faults::{Dropped, Faults, Transmission};
use crate::group::NamespaceState;
use crate::message::Endpoints;
use crate::priority;
use crate::requests::Fetch;
use crate::trial::MemberMessage;
use crate::trial::streams::Purpose;

/// The locations that a read passes if its coordinator sends it back to the requester, who asks
/// another one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Redirection {
    /// The coordinator that sends the read back.
    pub(crate) old: LocationIx,
    pub(crate) requester: LocationIx,
    /// The coordinator that is asked next.
    pub(crate) new: LocationIx,
}

impl Context<'_> {
    /// The delay of a request or its answer; `None` within one location, where no message is
    /// needed.
    #[inline]
    pub(crate) fn message_delay(
        &self,
        namespace: NamespaceIx,
        leg: Leg,
        ends: Endpoints,
        rng_stream: RngStream,
    ) -> Result<Option<Span>, Dropped> {
        let delay = self.trial.hop(leg, ends.from, ends.to, rng_stream);
        match self.active_faults() {
            None => Ok(delay),
            Some(faults) => self.delay_with_faults(faults, namespace, ends, delay, rng_stream),
        }
    }

    /// As [`Context::message_delay`], for the answer of a coordinator. If its replica goes down, it
    /// no longer resends the answer.
    #[inline]
    pub(crate) fn reply_delay(
        &self,
        namespace: NamespaceIx,
        ends: Endpoints,
        rng_stream: RngStream,
    ) -> Result<Option<Span>, Dropped> {
        if let Some(faults) = self.active_faults() {
            let sent = self.transmission(namespace, ends, Span::ZERO, rng_stream);
            let leaves = self.now() + faults.retransmission_delay(&sent)?;
            if self.first_outage(namespace, ends.from, leaves).is_some() {
                return Err(Dropped);
            }
        }
        self.message_delay(namespace, Leg::Response, ends, rng_stream)
    }

    /// When the node of a namespace at a location goes down, if that happens while it keeps a
    /// message from now until `leaves`.
    pub(crate) fn first_outage(
        &self,
        namespace: NamespaceIx,
        at: LocationIx,
        leaves: Time,
    ) -> Option<Time> {
        if leaves <= self.now() {
            return None;
        }

        let faults = self.faults.as_ref()?;
        let replicas = &self.trial.case.namespaces[namespace].placement.at;
        faults
            .next_start(self.now(), |effect| {
                effect.takes_down(at, namespace, replicas).is_some()
            })
            .filter(|&outage| outage <= leaves)
    }

    /// Adds the effect of faults to `delay`. They can also delay a request within one location.
    #[cold]
    fn delay_with_faults(
        &self,
        faults: &Faults,
        namespace: NamespaceIx,
        ends: Endpoints,
        delay: Option<Span>,
        rng_stream: RngStream,
    ) -> Result<Option<Span>, Dropped> {
        let base = delay.unwrap_or_default();
        let sent = self.transmission(namespace, ends, base, rng_stream);
        match faults.extra_delay(sent)? {
            Span::ZERO => Ok(delay),
            extra => Ok(Some(base + extra)),
        }
    }

    /// As [`Context::message_delay`], for messages between clients and a location that is not their
    /// own. Only faults of links affect them, not faults of the sites.
    pub(crate) fn client_message_delay(
        &self,
        namespace: NamespaceIx,
        leg: Leg,
        ends: Endpoints,
        rng_stream: RngStream,
    ) -> Result<Option<Span>, Dropped> {
        let Some(mut delay) = self.trial.hop(leg, ends.from, ends.to, rng_stream) else {
            return Ok(None);
        };

        if let Some(faults) = &self.faults {
            delay += faults.link_delay(self.transmission(namespace, ends, delay, rng_stream))?;
        }
        Ok(Some(delay))
    }

    /// The delay of a redirected read, from the old coordinator to the new one.
    pub(crate) fn redirection_delay(
        &self,
        namespace: NamespaceIx,
        redirection: Redirection,
        rng_stream: RngStream,
    ) -> Result<Span, Dropped> {
        let back = self.message_delay(
            namespace,
            Leg::Response,
            Endpoints::new(redirection.old, redirection.requester),
            Purpose::CoordinatorDown.of(rng_stream),
        )?;
        let out = self.message_delay(
            namespace,
            Leg::Request,
            Endpoints::new(redirection.requester, redirection.new),
            Purpose::CoordinatorUp.of(rng_stream),
        )?;
        Ok(back.unwrap_or_default() + out.unwrap_or_default())
    }

    /// Describes to the faults a message that is sent now, and would take `delay` without them.
    /// `rng_stream` decides whether it is lost.
    fn transmission(
        &self,
        namespace: NamespaceIx,
        ends: Endpoints,
        delay: Span,
        rng_stream: RngStream,
    ) -> Transmission {
        Transmission {
            from: ends.from,
            to: ends.to,
            at: self.now(),
            delay,
            rng_stream,
            patience: patience(&self.trial.case.namespaces[namespace]),
        }
    }

    /// Whether a location cannot serve clients of a namespace: the site or its edge caches are
    /// down.
    #[inline]
    pub(crate) fn is_closed(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let Some(faults) = self.active_faults() else {
            return false;
        };
        let has_edge = self.trial.case.namespaces[namespace].edge.is_some();
        faults.is_down(location) || (has_edge && faults.are_caches_down(location))
    }

    /// Whether a fault delays or prevents cache hits at a location.
    #[inline]
    pub(crate) fn is_impaired(&self, namespace: NamespaceIx, location: LocationIx) -> bool {
        let Some(faults) = self.active_faults() else {
            return false;
        };
        faults.added_delay(location) > Span::ZERO || self.is_closed(namespace, location)
    }

    /// The upper cache that a location asks; `None` if there is none, or if it is known to be down
    /// or unreachable.
    pub(crate) fn upper_to_ask(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
    ) -> Option<LocationIx> {
        let upper = self.upper_location(namespace, location)?;
        if let Some(faults) = &self.faults
            && faults.is_avoided(location, upper)
        {
            return None;
        }
        Some(upper)
    }

    /// The location of the upper cache that serves a location.
    pub(crate) fn upper_location(
        &self,
        namespace: NamespaceIx,
        location: LocationIx,
    ) -> Option<LocationIx> {
        let upper = self.trial.case.namespaces[namespace].upper.as_ref()?;
        Some(upper.location_for(location))
    }

    /// The location of the cache that sends a fetch.
    #[inline]
    pub(crate) fn location_of_cache(&self, fetch: &Fetch) -> LocationIx {
        match fetch.tier {
            Tier::Local | Tier::Edge => fetch.location,
            Tier::Upper => self
                .upper_location(fetch.namespace, fetch.location)
                .expect("only a namespace with an upper tier has fetches there"),
        }
    }

    /// Schedules the beginning, detection and end of each fault.
    pub(crate) fn schedule_faults(&mut self) {
        let Some(faults) = &self.faults else {
            return;
        };

        for (index, occurrence) in (0..).zip(&faults.occurrences) {
            let phases = [
                (FaultPhase::Begins, occurrence.from),
                (FaultPhase::Detected, occurrence.detected),
                (FaultPhase::Ends, occurrence.until),
            ];
            for (phase, at) in phases {
                // A short fault is over before anybody notices it.
                if phase == FaultPhase::Detected && at >= occurrence.until {
                    continue;
                }
                let event = Event::Fault {
                    occurrence: index,
                    phase,
                };
                self.pending.schedule_at(at, priority::WRITE, event);
            }
        }
    }
}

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
    pub(crate) delay: Span,
    /// The part of `delay` in which the sender still has the message, and can lose it.
    pub(crate) held: Span,
}

impl Transit {
    const fn at_once(delay: Span) -> Transit {
        Transit {
            delay,
            held: Span::ZERO,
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

impl NamespaceState<'_> {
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
        delay: Span,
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
    fn base_delay(&self, context: &Context, from: ReplicaIx, to: ReplicaIx) -> Span {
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
    ) -> Span {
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
            patience: Span::ZERO,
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
            Span::ZERO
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
