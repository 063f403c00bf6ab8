//! The exchange of an observer's read with the replicas. The replication policy runs as for a
//! client's read, but with read-only access to the replicas. Messages have the usual delays but do
//! not wait for servers, and nothing is stored.
//!
//! A message can arrive after its exchange has ended, so each step first looks whether the exchange
//! still exists. If a message is lost, the read waits for its timeout.

use std::mem;

use edgelag_base::{LocationIx, NamespaceIx, ReplicaIx, RngStream, Span, Version};
use edgelag_model::network::Leg;
use edgelag_model::replication::{
    Contacts, Delivery, Effect, Exchange, ExchangeKind, LogTarget, Message, Participant, Policy,
    PolicyContext, ReadJoins, ReplicaAccess,
};

use super::read::ReadStep;
use super::reads_in_progress::{ReadId, ReadsInProgress};
use super::{Observers, View};
use crate::group::transit::{OutgoingMessage, Transit};
use crate::message::Endpoints;
use crate::network::Redirection;
use crate::trial::MemberMessage;
use crate::trial::streams::Purpose;

/// The parts of a read that its exchange works with.
struct ReadAtReplicas<'r> {
    namespace: NamespaceIx,
    /// The location of the tier that has asked the replicas.
    requester: LocationIx,
    stream: RngStream,
    exchange: &'r mut Exchange,
    joins: &'r mut ReadJoins,
}

impl ReadsInProgress {
    /// `None` if the read or its exchange has ended.
    #[inline]
    fn at_replicas(&mut self, world: &View, id: ReadId) -> Option<ReadAtReplicas<'_>> {
        let read = self.get_mut(id)?;
        Some(ReadAtReplicas {
            namespace: read.namespace,
            requester: read.current_location(world),
            stream: read.stream,
            exchange: read.exchange.as_mut()?,
            joins: &mut read.joins,
        })
    }
}

impl Observers {
    /// Starts the exchange of a read with the replicas, from the read's current location.
    pub(super) fn ask_replicas(&mut self, world: &View, id: ReadId) {
        let Some(read) = self.reads.get_mut(id) else {
            return;
        };
        if read.fails_at_once(world) {
            self.receive_answer(world, id, None);
            return;
        }

        let state = &world.groups[read.namespace];
        let route = state.route(ExchangeKind::Read, read.request(world));
        read.exchange = Some(route.exchange());

        if let Some(timeout) = state.spec.timeout {
            self.schedule_step(world.context.now() + timeout, id, ReadStep::TimedOut);
        }
        self.send_to_coordinator(world, id);
    }

    /// Sends a read from its requester to the coordinator of its route.
    fn send_to_coordinator(&mut self, world: &View, id: ReadId) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };

        let ends = Endpoints::new(read.requester, read.exchange.coordinator);
        let stream = Purpose::CoordinatorUp.of(read.stream);
        let sent = world
            .context
            .message_delay(read.namespace, Leg::Request, ends, stream);
        if let Ok(delay) = sent {
            self.continue_after(world, delay, id, ReadStep::AtCoordinator);
        }
    }

    /// Handles a read that has reached its coordinator. The read waits there if the coordinator
    /// cannot answer now, and is forwarded if another node has become the coordinator.
    pub(super) fn coordinate(&mut self, world: &View, id: ReadId) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        let state = &world.groups[read.namespace];
        let coordinator = read.exchange.coordinator;

        let can_answer = state.is_up(Participant::Coordinator, coordinator)
            && !state.lease_expired(read.exchange, world.context.now());
        if !can_answer {
            self.parked.push(id);
            return;
        }

        let Some(route) = state.forwarded_route(read.exchange) else {
            self.begin_at_coordinator(world, id);
            return;
        };

        read.exchange.reroute(route);
        let ends = Endpoints::new(coordinator, route.coordinator());
        let stream = Purpose::CoordinatorUp.of(Purpose::Rerouted.of(read.stream));
        let sent = world
            .context
            .message_delay(read.namespace, Leg::Request, ends, stream);
        if let Ok(delay) = sent {
            self.continue_after(world, delay, id, ReadStep::AtCoordinator);
        }
    }

    /// Hands a read to the policy, unless the store answers it with an error.
    fn begin_at_coordinator(&mut self, world: &View, id: ReadId) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        if let Some(faults) = world.context.active_faults()
            && faults.answers_with_error(read.namespace, read.stream)
        {
            self.reply(world, id, None);
            return;
        }

        read.exchange.begun = world.context.now();
        self.call_policy(world, id, |policy, exchange, context| {
            policy.begin(exchange, context);
        });
    }

    /// Sends the parked reads of a namespace to its current coordinators.
    pub(crate) fn coordinators_change(&mut self, world: &View, namespace: NamespaceIx) {
        let mut released = Vec::new();
        for id in mem::take(&mut self.parked) {
            match self.reads.get(id) {
                Some(read) if read.namespace == namespace => released.push(id),
                Some(_) => self.parked.push(id),
                None => {}
            }
        }

        let state = &world.groups[namespace];
        for id in released {
            if let Some(read) = self.reads.at_replicas(world, id) {
                read.exchange
                    .reroute(state.route_of(read.exchange).renewed());
                self.send_to_coordinator(world, id);
            }
        }
    }

    /// Handles a message that has reached a participant of a read's exchange.
    pub(super) fn deliver(&mut self, world: &View, id: ReadId, at: Participant, message: Message) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        read.exchange.note_delivered(at, message);

        let state = &world.groups[read.namespace];
        if state.responds_to(at, message, read.exchange.coordinator, world.context.now()) {
            self.call_policy(world, id, |policy, exchange, context| {
                policy.receive(at, message, exchange, context);
            });
        }
    }

    /// Calls the policy and carries out the effects that it requests.
    fn call_policy(
        &mut self,
        world: &View,
        id: ReadId,
        call: impl FnOnce(&Policy, &mut Exchange, &mut PolicyContext),
    ) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        let state = &world.groups[read.namespace];

        let mut effects = mem::take(&mut self.effects);
        let mut context = PolicyContext {
            placement: &state.placement,
            replicas: ReplicaAccess::ReadOnly(&state.replicas, read.joins),
            now: world.context.now(),
            no_other_delivery: false,
            contacts: &mut Contacts::default(),
            read_latencies: &state.read_latencies,
            rng_stream: state.stream,
            effects: &mut effects,
        };
        call(&state.spec.policy, read.exchange, &mut context);

        for effect in effects.drain(..) {
            self.carry_out(world, id, effect);
        }
        self.effects = effects;
    }

    fn carry_out(&mut self, world: &View, id: ReadId, effect: Effect) {
        match effect {
            Effect::Send {
                from,
                to,
                message,
                extra_delay,
                delivery,
            } => {
                let trip = MemberMessage { from, to, message };
                self.send_to_member(world, id, trip, delivery, extra_delay);
            }
            Effect::StartTimer { at, after, timer } => {
                if self.reads.at_replicas(world, id).is_some() {
                    let step = ReadStep::AtMember(at, Message::Timer(timer));
                    self.schedule_step(world.context.now() + after, id, step);
                }
            }
            Effect::AwaitLog { replica, target } => self.await_log(world, id, replica, target),
            Effect::Redirect { to } => self.redirect(world, id, to),
            Effect::Reply { version, .. } => self.reply(world, id, Some(version)),
            // Access is read-only, so nothing was stored.
            Effect::Applied { .. }
            | Effect::BeginReplay { .. }
            | Effect::AwaitReplay { .. }
            | Effect::Commit => {}
        }
    }

    /// Sends a message between two participants of the exchange.
    fn send_to_member(
        &mut self,
        world: &View,
        id: ReadId,
        trip: MemberMessage,
        delivery: Delivery,
        extra_delay: Span,
    ) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        let state = &world.groups[read.namespace];
        let coordinator = read.exchange.coordinator;

        let outgoing = OutgoingMessage {
            coordinator,
            trip,
            delivery,
            rng_stream: read.stream,
        };
        let Some(Ok(Transit { delay, held })) = state.transmit(world.context, outgoing) else {
            return;
        };
        let sender = state.location_of(trip.from, coordinator);
        let leaves = world.context.now() + (extra_delay + held);
        if world
            .context
            .first_outage(read.namespace, sender, leaves)
            .is_some()
        {
            return;
        }
        read.exchange.note_sent(trip.to, trip.message);
        self.messages += 1;

        // The message waits for earlier ones on its channel, but delays no later one.
        let earliest = world.context.now() + (extra_delay + delay);
        let arrives = state
            .channels
            .would_arrive(coordinator, trip, delivery, earliest);
        self.schedule_step(arrives, id, ReadStep::AtMember(trip.to, trip.message));
    }

    /// Sends a read back to its requester, who then asks another replica.
    fn redirect(&mut self, world: &View, id: ReadId, to: ReplicaIx) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        let state = &world.groups[read.namespace];

        let route = state.route_of(read.exchange).redirected_to(to);
        let redirection = Redirection {
            old: read.exchange.coordinator,
            requester: read.requester,
            new: route.coordinator(),
        };
        read.exchange.reroute(route);

        let stream = Purpose::Rerouted.of(read.stream);
        let sent = world
            .context
            .redirection_delay(read.namespace, redirection, stream);
        if let Ok(delay) = sent {
            self.schedule_step(world.context.now() + delay, id, ReadStep::AtCoordinator);
        }
    }

    /// Sends the coordinator's answer to the requester; `None` is an error.
    fn reply(&mut self, world: &View, id: ReadId, answer: Option<Version>) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        let context = world.context;

        let ends = Endpoints::new(read.exchange.coordinator, read.requester);
        let stream = context
            .trial
            .answer_purpose(Purpose::CoordinatorDown, Leg::Response, ends.from, ends.to)
            .of(read.stream);
        if let Ok(delay) = context.reply_delay(read.namespace, ends, stream) {
            self.continue_after(world, delay, id, ReadStep::FromCoordinator(answer));
        }
    }

    /// Notifies the replica as soon as it has followed the log as far as the read needs.
    fn await_log(&mut self, world: &View, id: ReadId, replica: ReplicaIx, target: LogTarget) {
        let Some(read) = self.reads.at_replicas(world, id) else {
            return;
        };
        let namespace = read.namespace;

        self.log_waiters[namespace].insert(replica, target, id);
        self.log_followed(world, namespace, replica);
    }

    /// Continues the reads whose target in the log a replica has reached.
    pub(crate) fn log_followed(&mut self, world: &View, namespace: NamespaceIx, at: ReplicaIx) {
        let Some(log) = world.groups[namespace].replicas.log() else {
            return;
        };

        for id in self.log_waiters[namespace].take_ready(at, log) {
            let step = ReadStep::AtMember(Participant::Replica(at), Message::CaughtUp);
            self.schedule_step(world.context.now(), id, step);
        }
    }
}
