//! Messages between the participants of an exchange: its coordinator and the replicas.

use edgelag_base::{Duration, ReplicaIx, Time};
use edgelag_model::replication::{Delivery, ExchangeKind, Message, Participant};

use super::ReplicaHandler;
use super::running::RunningExchange;
use crate::event::Event;
use crate::faults::Dropped;
use crate::group::absent_messages::OrderedMessage;
use crate::group::channels::Channel;
use crate::group::transit::{OutgoingMessage, Transit};
use crate::hold::ExchangeId;
use crate::priority;
use crate::requests::SentValue;
use crate::trace::Payload;
use crate::trial::MemberMessage;

impl ReplicaHandler<'_, '_> {
    /// Sends a message, which first waits for `wait` at its sender. Faults can prevent or lose it.
    pub(super) fn send(
        &mut self,
        id: ExchangeId,
        trip: MemberMessage,
        wait: Duration,
        delivery: Delivery,
    ) {
        let running = &self.exchanges[id];
        let subject = running.subject();
        let mut outgoing = OutgoingMessage {
            coordinator: running.exchange.coordinator,
            trip,
            delivery,
            rng_stream: subject.rng_stream,
        };

        let Some(sent) = self.group.transmit(self.context, outgoing) else {
            return;
        };
        // A probe's message waits for earlier ones, but no later one waits for it.
        if subject.is_probe {
            outgoing.delivery = Delivery::Independent;
        }
        let wait = wait + self.group.lag_of_message(self.context, outgoing);
        if self.group.spec.has_faults {
            self.note_wait_of_write(id, trip, wait);
        }

        let Ok(transit) = sent.and_then(|transit| self.add_transfer_time(id, trip, transit)) else {
            let ends = self.group.endpoints_of(trip, outgoing.coordinator);
            self.context.note_lost(subject, ends);
            return;
        };
        let Some(wait) = self
            .group
            .wait_at_sender(self.context, outgoing, wait, transit.held)
        else {
            return;
        };
        if self.context.trial.sample.is_some() && outgoing.delivery == Delivery::InOrder {
            self.send_absent_before(outgoing, wait, transit.delay);
        }
        let mut arrival = self.enter_channel(outgoing, wait, transit.delay);
        if subject.is_probe {
            arrival =
                self.group
                    .channels
                    .would_arrive(outgoing.coordinator, trip, delivery, arrival);
        }

        self.schedule_message(id, outgoing, arrival);

        if self.context.tracer.is_some() {
            let ends = self.group.endpoints_of(trip, outgoing.coordinator);
            let duration = arrival.since(self.context.now());
            let payload = Payload::Member(trip.message);
            self.context
                .note_sent(subject, ends, Some(duration), payload);
        }
    }

    /// Keeps catch-ups from overtaking the write in a message, even if the message is lost.
    fn note_wait_of_write(&mut self, id: ExchangeId, trip: MemberMessage, wait: Duration) {
        let policy = &self.group.spec.policy;
        if policy.delays_writes()
            && trip.message == policy.final_message()
            && trip.from == Participant::Coordinator
            && self.exchanges[id].exchange.kind == ExchangeKind::Write
            && let Participant::Replica(replica) = trip.to
        {
            self.note_wait_downstream(id, replica, wait);
        }
    }

    /// Records the wait of a write for a replica, and for those that get the write through it.
    fn note_wait_downstream(&mut self, id: ExchangeId, replica: ReplicaIx, wait: Duration) {
        let write = self.write_at(id, replica);
        self.group.note_lagging(write, self.context.now(), wait);

        let Some(source) = self
            .group
            .leader_for(self.exchanges[id].exchange.coordinator)
        else {
            return;
        };
        let relay = self.group.placement.at[replica];
        for next in self
            .group
            .spec
            .policy
            .downstream_of(replica, source, &self.group.placement)
        {
            let lag = self.group.lag_of_log(self.context, relay, next);
            self.note_wait_downstream(id, next, wait + lag);
        }
    }

    /// Lets the link of the sender transfer the value in a message, if it has one, and adds the
    /// time that this takes to `transit`.
    #[inline]
    fn add_transfer_time(
        &mut self,
        id: ExchangeId,
        trip: MemberMessage,
        transit: Transit,
    ) -> Result<Transit, Dropped> {
        if !self.uses_stations(id) {
            return Ok(transit);
        }
        let running = &self.exchanges[id];
        let Some(value) = value_in(trip.message, running) else {
            return Ok(transit);
        };

        let ends = self.group.endpoints_of(trip, running.exchange.coordinator);
        let transfer = self.stations.send_value(self.context, ends, value)?;
        Ok(Transit {
            delay: transit.delay + transfer,
            held: transit.held + transfer,
        })
    }

    /// Lets the messages of the keys that a sample lacks enter the channel before this one.
    fn send_absent_before(&mut self, outgoing: OutgoingMessage, wait: Duration, delay: Duration) {
        let OutgoingMessage {
            coordinator,
            trip,
            rng_stream,
            ..
        } = outgoing;
        let trial = self.context.trial;
        let by_faults = delay - trial.member_delay(self.group.spec, coordinator, trip, rng_stream);

        let message = OrderedMessage {
            coordinator,
            trip,
            wait: wait + by_faults,
        };
        self.group.send_absent_before(self.context, message);
    }

    /// Queues a message behind the earlier ones of its channel, as far as its kind of delivery
    /// demands. Returns when it arrives.
    #[inline]
    fn enter_channel(
        &mut self,
        outgoing: OutgoingMessage,
        wait: Duration,
        delay: Duration,
    ) -> Time {
        let now = self.context.now();
        let unqueued = now + (wait + delay);

        let channels = &mut self.group.channels;
        let channel = Channel::for_message(outgoing.trip, outgoing.coordinator);
        match outgoing.delivery {
            Delivery::Independent | Delivery::Batched(_) => unqueued,
            Delivery::InOrder if outgoing.trip.message == Message::Apply => {
                channels.send_notice(channel, unqueued)
            }
            Delivery::InOrder => channels.send_in_order(channel, unqueued),
        }
    }

    /// Counts a message as in flight, and lets it reach its receiver at `arrival`.
    #[inline]
    fn schedule_message(&mut self, id: ExchangeId, outgoing: OutgoingMessage, arrival: Time) {
        let MemberMessage { from, to, message } = outgoing.trip;
        let running = &mut self.exchanges[id];
        running.exchange.note_sent(to, message);

        let priority = running.priority();
        let event = Event::AtMember(running.holds.acquire(id), to, message);
        if message == Message::LeaderConfirmed
            && matches!(outgoing.delivery, Delivery::Independent)
            && let Participant::Replica(voter) = from
        {
            // Simultaneous confirmations arrive in request order, like the responses to reads.
            let rank = priority::rank_of_confirmation(running.rank, voter);
            self.context.at_ranked(arrival, priority, rank, event);
        } else {
            self.context.at(arrival, priority, event);
        }
    }

    /// Delivers a message to a participant of an exchange. A participant that is down, or in
    /// another term than a write, does not respond.
    pub(crate) fn deliver(&mut self, id: ExchangeId, at: Participant, message: Message) {
        let running = &mut self.exchanges[id];
        if self
            .group
            .hold_back(at, message, || running.holds.acquire(id))
        {
            return;
        }
        running.exchange.note_delivered(at, message);

        let coordinator = running.exchange.coordinator;
        if !self
            .group
            .responds_to(at, message, coordinator, self.context.now())
            || self
                .group
                .disowns(at, message, &running.exchange, running.term)
        {
            return;
        }

        if message == Message::CaughtUp && running.token_requirement.is_some() {
            self.resume_with_token(id);
        } else {
            self.run_policy(id, |policy, exchange, context| {
                policy.receive(at, message, exchange, context);
            });
        }
    }
}

/// The value that a message of an exchange carries, if any.
fn value_in(message: Message, running: &RunningExchange) -> Option<SentValue> {
    let is_absent = match message {
        Message::ReadReply { version, .. } => version.is_absent(),
        _ => running.exchange.version_to_store(message)?.is_absent(),
    };
    Some(SentValue {
        namespace: running.namespace,
        key: running.exchange.key,
        is_absent,
        thinning: running.thinning,
    })
}
