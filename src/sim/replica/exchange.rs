//! Exchanges with the replicas: requests to coordinators, and responses to requesters.

use edgelag_base::{
    Failure, LocationIx, NamespaceIx, PopulationIx, ReplicaIx, RngStream, Span, Time,
};
use edgelag_model::cache::Snapshot;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Exchange, ExchangeKind, Message, Participant, Policy, Route};
use edgelag_model::workload::OpKind;

use crate::event::{Event, ExchangeId, OpId, RequestId, Requester};
use crate::faults::Dropped;
use crate::group::confirmations::EntryPoint;
use crate::group::terms::Term;
use crate::id_slab::IdSlab;
use crate::message::{Endpoints, Subject};
use crate::network::Redirection;
use crate::requests::{NO_ANSWER_YET, NewValue, Operation, Request, SentValue};
use crate::session::tokens::TokenRequirement;
use crate::trace::{Payload, StepKind};
use crate::trial::Part;
use crate::trial::streams::Purpose;
use crate::{World, priority};

/// An exchange in progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RunningExchange {
    /// The state that the replication policy keeps.
    pub(crate) exchange: Exchange,
    pub(crate) namespace: NamespaceIx,
    /// The location of the requester.
    pub(crate) from: LocationIx,
    pub(crate) requester: Requester,
    /// Number of earlier requests. Answers that arrive at the same instant come in this order.
    pub(crate) rank: u32,
    pub(crate) rng_stream: RngStream,
    /// See [`Request::thinning`].
    pub(crate) thinning: u32,
    /// The term in which the coordinator began a write.
    pub(crate) term: Term,
    /// The response of the coordinator, once it has sent one.
    pub(crate) snapshot: Snapshot,
    /// When it first waited for a replica to catch up; [`Time::NEVER`] if it has not.
    pub(super) waiting_since: Time,
    /// Number of pending messages, timers and waits. They refer to the exchange by its id, so it is
    /// removed only after the last one.
    pub(crate) pending: u32,
    /// Whether the requester has received a response or has timed out.
    pub(crate) is_answered: bool,
    /// Whether the coordinator has accepted the request. Forwarded requests are not checked again.
    is_accepted: bool,
    /// What a write stores.
    pub(crate) put: NewValue,
    /// The record of a client's write, if it has one. The exchange holds it, because the write can
    /// commit after `requester` is gone.
    pub(crate) writer: Option<RequestId>,
    /// For reads with a session token: what the token requires.
    pub(crate) token_requirement: Option<TokenRequirement>,
}

impl RunningExchange {
    /// A request before it reaches the coordinator of its route.
    pub(crate) fn new(requester: Requester, request: Request, route: Route) -> RunningExchange {
        RunningExchange {
            exchange: route.exchange(),
            namespace: request.namespace,
            from: request.from,
            requester,
            rank: 0,
            rng_stream: request.rng_stream,
            thinning: request.thinning,
            term: Term::default(),
            snapshot: NO_ANSWER_YET,
            waiting_since: Time::NEVER,
            pending: 0,
            is_answered: false,
            is_accepted: false,
            put: NewValue::NONE,
            writer: None,
            token_requirement: None,
        }
    }

    /// The request that started this exchange.
    #[inline]
    pub(crate) fn request(&self) -> Request {
        Request::new(
            self.namespace,
            self.from,
            self.exchange.key,
            self.rng_stream,
        )
        .thinned(self.thinning.into())
    }

    /// The key of the exchange and the request that it belongs to, for traces.
    pub(crate) fn subject(&self) -> Subject {
        Subject::new(self.namespace, self.exchange.key, self.rng_stream)
    }

    /// Records that a message to a participant is no longer in flight.
    pub(crate) fn arrives(&mut self, at: Participant, message: Message) {
        self.pending -= 1;
        self.exchange.note_delivered(at, message);
    }
}

const _: () = assert!(size_of::<RunningExchange>() == 168);

impl World<'_> {
    /// Starts a read or write at the replicas. Reads that are computed ahead need no exchange; all
    /// other requests go to their coordinator.
    pub(crate) fn request(&mut self, requester: Requester, kind: ExchangeKind, request: Request) {
        self.exchanges.requests = self.exchanges.requests.wrapping_add(1);

        let token_requirement = match kind {
            ExchangeKind::Read => self.requirement_of(requester),
            ExchangeKind::Write => None,
        };

        if kind == ExchangeKind::Read {
            self.count_origin_request(requester, request.namespace);

            if self.context.part == Part::Reads {
                self.read_ahead(requester, request);
                return;
            }
        }

        let id = self.begin_exchange(requester, kind, request, token_requirement);
        self.send_first(id, request);
    }

    /// Starts a read at the leader, whichever replica the policy would choose.
    pub(crate) fn request_from_leader(&mut self, requester: Requester, request: Request) {
        self.exchanges.requests = self.exchanges.requests.wrapping_add(1);
        self.count_origin_request(requester, request.namespace);

        let token_requirement = self.requirement_of(requester);
        let id = self.begin_exchange(requester, ExchangeKind::Read, request, token_requirement);
        let exchange = &mut self.exchanges[id].exchange;
        let route = self.namespaces[request.namespace].route_of(exchange);
        exchange.reroute(route.via_leader());

        self.send_first(id, request);
    }

    /// Sends a new request to its coordinator, unless it must first wait for a confirmation.
    #[inline]
    fn send_first(&mut self, id: ExchangeId, request: Request) {
        if !self.awaits_confirmation(id, EntryPoint::Replica(request.from)) {
            self.send_request(id, request.from, request.rng_stream);
        }
    }

    /// Counts a read that no cache has answered.
    #[inline]
    fn count_origin_request(&mut self, requester: Requester, namespace: NamespaceIx) {
        let now = self.context.now();
        let measured_reader = self.measured_reader(requester);
        let weight = self.weight_of_requester(requester, now);

        let tally = &mut self.namespaces[namespace].tally;
        tally.count_origin_request(now, weight);
        if let Some(location) = measured_reader {
            tally.count_measured_origin_request(location, now, weight);
        }
    }

    /// Creates the exchange of a request, and starts its timeout.
    #[inline]
    fn begin_exchange(
        &mut self,
        requester: Requester,
        kind: ExchangeKind,
        request: Request,
        token_requirement: Option<TokenRequirement>,
    ) -> ExchangeId {
        let state = &self.namespaces[request.namespace];
        let mut running = RunningExchange::new(requester, request, state.route(kind, request));
        running.rank = self.exchanges.requests;
        running.snapshot.read_at = self.context.now();
        running.token_requirement = token_requirement;
        running.put = NewValue::of(requester, &self.clients.ops);

        if kind == ExchangeKind::Write
            && let Requester::Operation(op) = requester
            && let Some(writer) = self.clients.ops[op].request_id
        {
            self.clients.requests.hold(writer);
            running.writer = Some(writer);
        }

        // A change keeps the version that it got in its source.
        if let Requester::Change(change) = requester {
            let version = self.changes.waiting[change].version;
            running.exchange.version = version;
            running.put.absent = version.is_absent();
        }

        let id = self.exchanges.running.insert(running);
        let timeout = match kind {
            ExchangeKind::Read => state.spec.timeout,
            ExchangeKind::Write => state.spec.write_timeout,
        };
        if let Some(timeout) = timeout {
            self.schedule_for_exchange(id, timeout, Event::RequestTimeout(id));
        }
        id
    }

    /// Schedules an event of an exchange `delay` from now, and counts it as pending.
    #[inline]
    pub(super) fn schedule_for_exchange(&mut self, id: ExchangeId, delay: Span, event: Event) {
        let running = &mut self.exchanges[id];
        running.pending += 1;
        let priority = priority::of(running.exchange.kind);
        self.context.after(delay, priority, event);
    }

    /// Routes a request that has waited again, and sends it to its coordinator.
    pub(crate) fn send_to_coordinator(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        let route = self.namespaces[running.namespace].route_of(&running.exchange);
        running.exchange.reroute(route.renewed());

        let RunningExchange {
            from, rng_stream, ..
        } = *running;
        self.send_request(id, from, rng_stream);
    }

    /// Sends a request, with the value of a write, from `sender` to the coordinator of its route.
    #[inline]
    fn send_request(&mut self, id: ExchangeId, sender: LocationIx, stream: RngStream) {
        let running = &self.exchanges[id];
        let subject = running.subject();
        let kind = running.exchange.kind;
        let ends = Endpoints::new(sender, running.exchange.coordinator);

        let stream = Purpose::CoordinatorUp.of(stream);
        let mut delay = self
            .context
            .message_delay(subject.namespace, Leg::Request, ends, stream);
        if kind == ExchangeKind::Write {
            let value = SentValue {
                namespace: subject.namespace,
                key: subject.key,
                is_absent: running.put.absent,
                thinning: 1,
            };
            delay = self
                .stations
                .add_transfer(&self.context, &self.namespaces, ends, delay, value);
        }
        let Ok(delay) = delay else {
            self.drop_request(id, subject, ends);
            return;
        };

        self.exchanges[id].pending += 1;
        self.context
            .note_sent(subject, ends, delay, Payload::ToCoordinator);
        self.after(delay, priority::of(kind), Event::RequestAtCoordinator(id));
    }

    /// Sends a read from its coordinator back to its requester, and from there to the location of
    /// another replica.
    pub(super) fn ask_other_replica(
        &mut self,
        id: ExchangeId,
        replica: ReplicaIx,
        stream: RngStream,
    ) {
        let running = &mut self.exchanges[id];
        let old = running.exchange.coordinator;
        let route = self.namespaces[running.namespace].route_of(&running.exchange);
        running.exchange.reroute(route.redirected_to(replica));

        let redirection = Redirection {
            old,
            requester: running.from,
            new: running.exchange.coordinator,
        };
        let subject = running.subject();
        let ends = Endpoints::new(old, redirection.new);
        let delay = self
            .context
            .redirection_delay(subject.namespace, redirection, stream);
        let Ok(delay) = delay else {
            self.drop_request(id, subject, ends);
            return;
        };

        self.context
            .note_sent(subject, ends, Some(delay), Payload::ToCoordinator);
        self.schedule_for_exchange(id, delay, Event::RequestAtCoordinator(id));
    }

    /// Records that a request or its response is lost. The requester is not notified.
    #[cold]
    pub(crate) fn drop_request(&mut self, id: ExchangeId, subject: Subject, ends: Endpoints) {
        self.context.note_lost(subject, ends);
        self.end_exchange(id);
    }

    /// Handles a request that has reached its coordinator, or has waited there for a confirmation.
    pub(crate) fn coordinate(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        running.pending -= 1;

        // If the requester has given up, a read is pointless, but a write still takes effect.
        if running.is_answered && running.exchange.kind == ExchangeKind::Read {
            self.end_exchange(id);
            return;
        }

        // Each of these steps can take the request over.
        if self.park_if_unavailable(id) || self.forward_if_replaced(id) {
            return;
        }
        if !self.exchanges[id].is_accepted
            && (!self.accept(id) || self.awaits_confirmation(id, EntryPoint::Leader))
        {
            return;
        }
        if self.defer_for_token(id) {
            return;
        }

        self.hand_to_policy(id);
    }

    /// Sends a request on if it has reached a former coordinator. Returns whether it did.
    #[inline]
    fn forward_if_replaced(&mut self, id: ExchangeId) -> bool {
        let running = &mut self.exchanges[id];
        let Some(route) = self.namespaces[running.namespace].forwarded_route(&running.exchange)
        else {
            return false;
        };

        let former_coordinator = running.exchange.coordinator;
        let stream = Purpose::Rerouted.of(running.rng_stream);
        running.exchange.reroute(route);
        self.send_request(id, former_coordinator, stream);
        true
    }

    /// Lets the coordinator accept a request, or respond with a failure. Returns whether it
    /// accepts.
    #[inline]
    fn accept(&mut self, id: ExchangeId) -> bool {
        let now = self.context.now();
        let running = &mut self.exchanges[id];
        let failure = match self.context.active_faults() {
            Some(faults) if faults.answers_with_error(running.namespace, running.rng_stream) => {
                Some(Failure::StoreError)
            }
            _ => self.namespaces[running.namespace].rejection(&self.context, running),
        };
        if let Some(failure) = failure {
            self.reply(id, Snapshot::failed(failure, now));
            return false;
        }

        running.is_accepted = true;
        true
    }

    /// Begins the work on an accepted request: a write gets its version, and the policy decides the
    /// rest.
    #[inline]
    fn hand_to_policy(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        running.exchange.begun = self.context.now();

        if running.exchange.kind == ExchangeKind::Write {
            let namespace = running.namespace;
            let coordinator = running.exchange.coordinator;
            running.term = self.namespaces[namespace].terms.at(coordinator);

            if let Requester::Change(_) = running.requester {
                // It already has a version.
                let replicas = &mut self.namespaces[running.namespace].replicas;
                replicas.note_accepted(running.exchange.key, running.exchange.version);
            } else {
                self.issue_version(id);
            }

            let Exchange { key, version, .. } = self.exchanges[id].exchange;
            self.namespaces[namespace].lose_if_replaced(coordinator, key, version);
        }

        self.run_policy(id, Policy::begin);
    }

    /// Sends the response of the coordinator to the requester.
    pub(crate) fn reply(&mut self, id: ExchangeId, snapshot: Snapshot) {
        let running = &mut self.exchanges[id];
        running.snapshot = snapshot;
        let subject = running.subject();
        let kind = running.exchange.kind;
        let ends = Endpoints::new(running.exchange.coordinator, running.from);
        let has_read = kind == ExchangeKind::Read && snapshot.failure.is_none();
        let value = if has_read {
            Some(SentValue {
                thinning: running.thinning,
                ..SentValue::new(subject.namespace, subject.key, snapshot.version)
            })
        } else {
            None
        };

        let state = &mut self.namespaces[subject.namespace];
        if has_read && state.spec.policy.hedges_by_quantile() {
            let latency = self.context.now().since(running.exchange.begun);
            let weight = self
                .context
                .trial
                .stratum_size(subject.namespace, subject.key);
            state.read_latencies.record(ends.from, latency, weight);
        }
        if state.confirming_entry(kind, running.from) == Some(EntryPoint::Leader) {
            self.end_confirmation(id);
        }

        self.context
            .note(subject.namespace, subject.key, || StepKind::Replied {
                trace_id: subject.trace_id(),
                at: ends.from,
                snapshot,
            });
        let Ok(delay) = self.transmit_reply(subject, ends, value) else {
            self.drop_request(id, subject, ends);
            return;
        };

        let payload = Payload::FromCoordinator(snapshot.version);
        self.context.note_sent(subject, ends, delay, payload);
        self.schedule_reply(id, delay);
    }

    /// Puts a response on the network and returns its delay; `None` within one location. The
    /// `value` in it, if any, occupies the link of the coordinator.
    #[inline]
    fn transmit_reply(
        &mut self,
        subject: Subject,
        ends: Endpoints,
        value: Option<SentValue>,
    ) -> Result<Option<Span>, Dropped> {
        let stream = self
            .context
            .trial
            .answer_purpose(Purpose::CoordinatorDown, Leg::Response, ends.from, ends.to)
            .of(subject.rng_stream);
        let delay = self.context.reply_delay(subject.namespace, ends, stream);

        let Some(value) = value else {
            return delay;
        };
        self.stations
            .add_transfer(&self.context, &self.namespaces, ends, delay, value)
    }

    /// Lets a response reach the requester after `delay`.
    #[inline]
    fn schedule_reply(&mut self, id: ExchangeId, delay: Option<Span>) {
        let running = &mut self.exchanges[id];
        running.pending += 1;

        let event = Event::ReplyAtRequester(id);
        match running.exchange.kind {
            ExchangeKind::Write => self.after(delay, priority::WRITE, event),
            // The direct execution schedules answers to reads earlier, so their order must not
            // depend on when they are scheduled.
            ExchangeKind::Read => {
                let at = self.context.now() + delay.unwrap_or_default();
                let rank = priority::rank_of_answer(running.rank);
                self.context
                    .pending
                    .schedule_ranked(at, priority::READ_ANSWER, rank, event);
            }
        }
    }

    /// Handles a response that has reached the requester. A response after the timeout is ignored.
    pub(crate) fn receive_reply(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        running.pending -= 1;
        if running.is_answered {
            self.end_exchange(id);
        } else {
            self.return_to_requester(id);
        }
    }

    /// Handles the timeout of a request: it fails unless the requester already has a response.
    pub(crate) fn time_out_request(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        running.pending -= 1;
        if running.is_answered {
            self.end_exchange(id);
        } else {
            self.fail_request(id, Failure::TimedOut);
        }
    }

    /// Gives the requester a failure at once, without a message from the coordinator.
    pub(super) fn fail_request(&mut self, id: ExchangeId, failure: Failure) {
        self.exchanges[id].snapshot = Snapshot::failed(failure, self.context.now());
        self.return_to_requester(id);
    }

    /// Passes the result of an exchange to its requester.
    fn return_to_requester(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        running.is_answered = true;
        let requester = running.requester;
        let kind = running.exchange.kind;
        let snapshot = running.snapshot;

        if kind == ExchangeKind::Read {
            self.count_routing(id);
        }
        self.end_confirmation(id);
        self.end_exchange(id);

        match requester {
            Requester::Change(change) => self.end_change(change, snapshot),
            Requester::Operation(op) if kind == ExchangeKind::Write => {
                self.acknowledge_write(op, snapshot);
            }
            Requester::Operation(_) | Requester::Fetch(_) => {
                self.set_answer(requester, snapshot);
                self.return_answer(requester);
            }
        }
    }

    /// Counts where a read has ended, and how long it has waited there.
    #[inline]
    fn count_routing(&mut self, id: ExchangeId) {
        let read = &self.exchanges[id];
        let Some(reader) = self.measured_reader(read.requester) else {
            return;
        };

        let weight = self.weight_of_requester(read.requester, self.context.now());
        let state = &mut self.namespaces[read.namespace];
        state.count_route(reader, read.exchange.coordinator, weight);
        if read.snapshot.read_at > read.waiting_since {
            let wait = read.snapshot.read_at.since(read.waiting_since);
            state
                .tally
                .location(reader)
                .routing
                .count_wait(wait, weight);
        }
    }

    /// Removes an exchange if its requester has a result and nothing is pending.
    pub(crate) fn end_exchange(&mut self, id: ExchangeId) {
        let Some(running) = self.exchanges.running.get(id) else {
            return;
        };
        if !running.is_answered || running.pending > 0 {
            return;
        }

        if running.exchange.kind == ExchangeKind::Write
            && let Some(in_flight) = &mut self.namespaces[running.namespace].in_flight_writes
        {
            in_flight.remove(running.term, running.exchange.key, running.exchange.version);
        }
        if let Some(writer) = running.writer {
            self.clients.requests.release(writer);
        }
        self.exchanges.running.remove(id);
    }
}

impl NewValue {
    /// Fetches write nothing.
    const NONE: NewValue = NewValue {
        by: PopulationIx(0),
        absent: false,
        base: None,
    };

    /// The value of a requester's operation; [`NewValue::NONE`] for fetches and changes.
    fn of(requester: Requester, ops: &IdSlab<OpId, Operation>) -> NewValue {
        let Requester::Operation(op) = requester else {
            return NewValue::NONE;
        };

        let operation = &ops[op];
        let kind = operation.client.kind;
        NewValue {
            by: operation.client.population,
            absent: kind == OpKind::Delete,
            base: (kind == OpKind::Update).then_some(operation.snapshot.version),
        }
    }
}
