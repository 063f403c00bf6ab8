//! Sends and delivers protocol messages among the coordinator and the replicas.

use edgelag_base::{Duration, ReplicaIx, Time};
use edgelag_model::replication::{Delivery, Message, Participant, ReplicaOpKind};

use super::ReplicaHandler;
use super::running::RunningReplicaOp;
use crate::event::Event;
use crate::event::hold::ReplicaOpId;
use crate::event::priority;
use crate::faults::Dropped;
use crate::group::background_traffic::OrderedMessage;
use crate::group::channels::Channel;
use crate::group::transit::{OutgoingMessage, Transit};
use crate::request::SentValue;
use crate::trace::Payload;
use crate::trial::MemberMessage;

impl ReplicaHandler<'_, '_> {
    /// Sends a message after queuing it at the sender for `wait`. A fault may block the send or
    /// drop the message.
    pub(super) fn send(
        &mut self,
        id: ReplicaOpId,
        trip: MemberMessage,
        wait: Duration,
        delivery: Delivery,
    ) {
        let running = &self.replica_ops[id];
        let tag = running.message_tag();
        let mut outgoing = OutgoingMessage {
            coordinator: running.replica_op.coordinator,
            trip,
            delivery,
            rng_stream: tag.rng_stream,
        };

        let Some(send_result) = self.group.transmit(self.context, outgoing) else {
            return;
        };
        // Probe messages queue behind earlier traffic but must not delay later traffic.
        if tag.is_probe {
            outgoing.delivery = Delivery::Independent;
        }
        let wait = wait + self.group.replication_lag(self.context, outgoing);
        if self.group.spec.has_faults {
            self.record_write_delay(id, trip, wait);
        }

        let Ok(transit) = send_result.and_then(|transit| self.add_transfer_time(id, trip, transit))
        else {
            let endpoints = self.group.endpoints(trip, outgoing.coordinator);
            self.context.record_lost(tag, endpoints);
            return;
        };
        let Some(wait) = self
            .group
            .wait_at_sender(self.context, outgoing, wait, transit.held)
        else {
            return;
        };
        if self.context.trial.sample.is_some() && outgoing.delivery == Delivery::InOrder {
            self.inject_background_traffic(outgoing, wait, transit.delay);
        }
        let mut arrival = self.enter_channel(outgoing, wait, transit.delay);
        if tag.is_probe {
            arrival =
                self.group
                    .channels
                    .would_arrive(outgoing.coordinator, trip, delivery, arrival);
        }

        self.schedule_message(id, outgoing, arrival);

        if self.context.tracer.is_some() {
            let endpoints = self.group.endpoints(trip, outgoing.coordinator);
            let duration = arrival.since(self.context.now());
            let payload = Payload::Member(trip.message);
            self.context
                .record_sent(tag, endpoints, Some(duration), payload);
        }
    }

    /// Records a write's send delay so that a catch-up can't deliver the write early, even if this
    /// message is lost.
    fn record_write_delay(&mut self, id: ReplicaOpId, trip: MemberMessage, wait: Duration) {
        let policy = &self.group.spec.policy;
        if policy.delays_writes()
            && trip.message == policy.final_message()
            && trip.from == Participant::Coordinator
            && self.replica_ops[id].replica_op.kind == ReplicaOpKind::Write
            && let Participant::Replica(replica) = trip.to
        {
            self.record_downstream_delay(id, replica, wait);
        }
    }

    /// Records a write's delay for `replica` and, recursively, for every replica it relays to.
    fn record_downstream_delay(&mut self, id: ReplicaOpId, replica: ReplicaIx, wait: Duration) {
        let write = self.write_at(id, replica);
        self.group.record_lagging(write, self.context.now(), wait);

        let Some(source) = self
            .group
            .leader_for(self.replica_ops[id].replica_op.coordinator)
        else {
            return;
        };
        let relay = self.group.placement.at[replica];
        for next in self
            .group
            .spec
            .policy
            .relay_targets(replica, source, &self.group.placement)
        {
            let lag = self.group.receive_lag(self.context, relay, next);
            self.record_downstream_delay(id, next, wait + lag);
        }
    }

    /// If the message carries a value, queues it on the sender's link and adds the transfer time to
    /// `transit`.
    #[inline]
    fn add_transfer_time(
        &mut self,
        id: ReplicaOpId,
        trip: MemberMessage,
        transit: Transit,
    ) -> Result<Transit, Dropped> {
        if !self.uses_stations(id) {
            return Ok(transit);
        }
        let running = &self.replica_ops[id];
        let Some(value) = payload_value(trip.message, running) else {
            return Ok(transit);
        };

        let endpoints = self.group.endpoints(trip, running.replica_op.coordinator);
        let transfer = self.stations.send_value(self.context, endpoints, value)?;
        Ok(Transit {
            delay: transit.delay + transfer,
            held: transit.held + transfer,
        })
    }

    /// Injects background traffic for unsampled keys into the channel ahead of `outgoing`.
    fn inject_background_traffic(
        &mut self,
        outgoing: OutgoingMessage,
        wait: Duration,
        delay: Duration,
    ) {
        let OutgoingMessage {
            coordinator,
            trip,
            rng_stream,
            ..
        } = outgoing;
        let trial = self.context.trial;
        let fault_delay =
            delay - trial.member_delay(self.group.spec, coordinator, trip, rng_stream);

        let message = OrderedMessage {
            coordinator,
            trip,
            wait: wait + fault_delay,
        };
        self.group.inject_background_traffic(self.context, message);
    }

    /// Enqueues a message on its channel and returns its arrival time. Only in-order messages are
    /// subject to head-of-line blocking.
    #[inline]
    fn enter_channel(
        &mut self,
        outgoing: OutgoingMessage,
        wait: Duration,
        delay: Duration,
    ) -> Time {
        let now = self.context.now();
        let earliest_arrival = now + (wait + delay);

        let channels = &mut self.group.channels;
        let channel = Channel::for_message(outgoing.trip, outgoing.coordinator);
        match outgoing.delivery {
            Delivery::Independent | Delivery::Batched(_) => earliest_arrival,
            Delivery::InOrder if outgoing.trip.message == Message::Apply => {
                channels.send_notice(channel, earliest_arrival)
            }
            Delivery::InOrder => channels.send_in_order(channel, earliest_arrival),
        }
    }

    /// Marks a message as in flight and schedules its delivery for `arrival`.
    #[inline]
    fn schedule_message(&mut self, id: ReplicaOpId, outgoing: OutgoingMessage, arrival: Time) {
        let MemberMessage { from, to, message } = outgoing.trip;
        let running = &mut self.replica_ops[id];
        running.replica_op.record_sent(to, message);

        let priority = running.priority();
        let event = Event::AtMember(running.holds.acquire(id), to, message);
        if message == Message::LeaderConfirmed
            && matches!(outgoing.delivery, Delivery::Independent)
            && let Participant::Replica(voter) = from
        {
            // Break ties between simultaneous confirmations by request order, as for read
            // responses.
            let rank = priority::confirmation_rank(running.rank, voter);
            self.context.schedule_ranked(arrival, priority, rank, event);
        } else {
            self.context.schedule_at(arrival, priority, event);
        }
    }

    /// Delivers a message to `receiver`. A replica that is catching up may buffer it. The receiver
    /// drops messages it can't handle, for example because it is down or the write belongs to a
    /// different term.
    pub(crate) fn deliver(&mut self, id: ReplicaOpId, receiver: Participant, message: Message) {
        let running = &mut self.replica_ops[id];
        if self
            .group
            .hold_back(receiver, message, || running.holds.acquire(id))
        {
            return;
        }
        running.replica_op.record_delivered(receiver, message);

        let coordinator = running.replica_op.coordinator;
        if !self
            .group
            .responds_to(receiver, message, coordinator, self.context.now())
            || self.group.ignores_write_message(
                receiver,
                message,
                &running.replica_op,
                running.term,
            )
        {
            return;
        }

        if message == Message::CaughtUp && running.token_requirement.is_some() {
            self.resume_with_token(id);
        } else {
            self.run_policy(id, |policy, replica_op, context| {
                policy.receive(receiver, message, replica_op, context);
            });
        }
    }
}

/// Returns the value carried by `message`, if any.
fn payload_value(message: Message, running: &RunningReplicaOp) -> Option<SentValue> {
    let is_absent = match message {
        Message::ReadReply { version, .. } => version.is_absent(),
        _ => running.replica_op.version_to_store(message)?.is_absent(),
    };
    Some(SentValue {
        namespace: running.group.namespace,
        key: running.replica_op.key,
        is_absent,
        thinning: running.thinning,
    })
}
