//! Answers of replicas that arrive after a computed read has been answered. They may reveal that a
//! replica lacks a write, which read repair then sends. From then on, events simulate the read, as
//! in the general execution. Late answers also correct the count of the bytes that replicas send.

use edgelag_core::base::{KeyId, LocationIx, Time};
use edgelag_core::model::replication::{
    Effect, Effects, Exchange, ExchangeKind, Message, Participant, PolicyContext, ReplicaAccess,
};

use crate::World;
use crate::direct::read_outcome::ReplicaAnswer;
use crate::event::{Event, ExchangeId, Requester};
use crate::namespace::NamespaceState;
use crate::priority;
use crate::replica::exchange::RunningExchange;
use crate::requests::Request;

/// A computed read with answers to come. All its replicas had the same version when it was
/// computed.
#[derive(Clone, Copy, Debug)]
pub(super) struct UnfinishedRead {
    requester: Requester,
    request: Request,
    computed: Time,
    /// When the request is sent.
    begun: Time,
    /// The number of answers that will have arrived at its next event.
    arrived: u16,
}

impl UnfinishedRead {
    pub(super) fn new(
        requester: Requester,
        request: Request,
        computed: Time,
        begun: Time,
    ) -> UnfinishedRead {
        UnfinishedRead {
            requester,
            request,
            computed,
            begun,
            arrived: 0,
        }
    }
}

impl World<'_> {
    /// Schedules the arrival of the `nth` answer to the last computed read, counted from 1, or of
    /// its last answer if it has fewer. Does nothing if that answer has already arrived.
    pub(super) fn await_answer(&mut self, mut read: UnfinishedRead, nth: u16) {
        let answers = &self.direct.last_read.answers;
        let nth = nth.min(answers.len() as u16);
        if nth <= read.arrived {
            return;
        }

        read.arrived = nth;
        let arrives = answers[usize::from(nth) - 1].arrives;
        let index = self.direct.unfinished_reads.insert(read) as u32;
        self.context
            .at(arrives, priority::READ_ANSWER, Event::LateAnswer(index));
    }

    /// Handles an answer to a computed read that has reached its coordinator.
    pub(crate) fn receive_late_answer(&mut self, index: u32) {
        let read = self.direct.unfinished_reads.remove(index as usize);
        let state = &self.namespaces[read.request.namespace];
        let repairs = state.repairs;

        let has_changed = state.has_changed(read.request.key, read.computed);
        if !has_changed && read.arrived == state.placement.count() {
            return;
        }

        // The answers were not kept, and other reads have used the buffer since.
        self.compute_outcome(read.request, read.begun);

        if has_changed {
            if repairs && self.begin_repair(read) {
                return;
            }
            if usize::from(read.arrived) == self.direct.last_read.answers.len() {
                self.recount_replies(read);
            }
        }
        self.await_answer(read, read.arrived + 1);
    }

    /// Lets the policy handle the answers so far. If the last one makes it send anything, the read
    /// becomes an exchange like any other. Returns whether it did.
    fn begin_repair(&mut self, read: UnfinishedRead) -> bool {
        let request = read.request;
        let state = &mut self.namespaces[request.namespace];
        let answers = &self.direct.last_read.answers;
        let (arrived, outstanding) = answers.split_at(usize::from(read.arrived));

        let route = state.route(ExchangeKind::Read, request);
        let mut running = RunningExchange::new(read.requester, request, route);
        running.exchange.begun = read.begun;
        running.is_answered = true;
        running.pending = outstanding.len() as u32;

        let mut effects = std::mem::take(&mut self.exchanges.effects);
        for answer in arrived {
            effects.clear();
            answer.pass_to_policy(state, &mut running.exchange, &mut effects);
        }

        // The requester already has its response.
        effects.retain(|effect| matches!(effect, Effect::Send { .. }));
        if effects.is_empty() {
            self.exchanges.effects = effects;
            return false;
        }

        let id = self.exchanges.running.insert(running);
        let now = self.context.now();
        for answer in outstanding {
            let (at, event) = answer.next_event(id, state, request.key, now);
            self.context.at(at, priority::READ_ANSWER, event);
        }

        self.recount_replies(read);
        self.carry_out_effects(id, effects);
        true
    }

    /// Corrects the count of sent values after the version of the key has changed. Replicas that
    /// have not read it yet are counted by their events.
    fn recount_replies(&mut self, read: UnfinishedRead) {
        if !self.stations.exist() {
            return;
        }

        // The count cannot be undone if a write has followed the read in the same instant.
        let request = read.request;
        if let Some(recent) = self.namespaces[request.namespace].replicas.recent() {
            self.direct.is_ambiguous |= self
                .direct
                .last_read
                .answers
                .iter()
                .any(|answer| recent.is_late(answer.replica, request.key, read.computed));
        }

        self.retract_replies(request, read.computed);
        self.count_replies(request, self.context.now());
    }

    /// Counts the values in the answers to the last computed read, as far as they are read by
    /// `until`.
    pub(super) fn count_replies(&mut self, request: Request, until: Time) {
        let state = &self.namespaces[request.namespace];
        let coordinator = state.route(ExchangeKind::Read, request).coordinator();

        for answer in &self.direct.last_read.answers {
            let sender = state.placement.at[answer.replica];

            if answer.read_at <= until
                && answer.sends_value(state, request.key, coordinator, answer.read_at)
                && let Some(station) = self.stations.at(sender)
            {
                let bytes = state.size(request.key).as_u64();
                let weight = station.weight(request.copies(self.context.trial), answer.read_at);
                station.tally.count_egress(bytes, answer.read_at, weight);
            }
        }
    }

    /// Undoes what [`World::count_replies`] has counted at the time `counted`.
    fn retract_replies(&mut self, request: Request, counted: Time) {
        let state = &self.namespaces[request.namespace];
        let coordinator = state.route(ExchangeKind::Read, request).coordinator();

        for answer in &self.direct.last_read.answers {
            let sender = state.placement.at[answer.replica];

            if answer.sends_value(state, request.key, coordinator, counted)
                && let Some(station) = self.stations.at(sender)
            {
                let bytes = state.size(request.key).as_u64();
                let weight = station.weight(request.copies(self.context.trial), answer.read_at);
                station.tally.retract_egress(bytes, answer.read_at, weight);
            }
        }
    }
}

/// How a computed answer joins the simulation by events.
impl ReplicaAnswer {
    /// Whether a value leaves the replica's location, if it answers with its version of `as_of`.
    #[inline]
    fn sends_value(
        &self,
        state: &NamespaceState,
        key: KeyId,
        coordinator: LocationIx,
        as_of: Time,
    ) -> bool {
        if state.placement.at[self.replica] == coordinator {
            return false;
        }

        let replicas = &state.replicas;
        let held = replicas.version_at(self.replica, key, as_of);
        let version = replicas.expirations().apply_expiry(key, held, self.read_at);
        !version.is_absent()
    }

    fn message(&self, state: &NamespaceState, key: KeyId) -> Message {
        Message::ReadReply {
            by: self.replica,
            version: state.replicas.read(self.replica, key, self.read_at),
            read_at: self.read_at,
        }
    }

    /// Lets the policy handle the answer, as at the time of its arrival.
    fn pass_to_policy(
        &self,
        state: &mut NamespaceState,
        read: &mut Exchange,
        effects: &mut Effects,
    ) {
        let message = self.message(state, read.key);
        let mut context = PolicyContext {
            placement: &state.placement,
            replicas: ReplicaAccess::ReadWrite(&mut state.replicas),
            now: self.arrives,
            no_other_delivery: false,
            contacts: &mut state.contacts,
            read_latencies: &state.read_latencies,
            rng_stream: state.stream,
            effects,
        };

        let policy = &state.spec.policy;
        policy.receive(Participant::Coordinator, message, read, &mut context);
    }

    /// The first event after `now` on the way of the answer, and its time.
    fn next_event(
        &self,
        id: ExchangeId,
        state: &NamespaceState,
        key: KeyId,
        now: Time,
    ) -> (Time, Event) {
        if self.read_at > now {
            return (self.read_at, Event::ReplicaReads(id, self.replica));
        }

        let message = self.message(state, key);
        let event = Event::MessageAtMember(id, Participant::Coordinator, message);
        (self.arrives, event)
    }
}
