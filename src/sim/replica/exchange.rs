//! Exchanges with the replicas: a request on its way to the replication policy.

use edgelag_base::{Duration, Failure, KeyId, LocationIx, ReplicaIx, RngStream, Version};
use edgelag_model::cache::Snapshot;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Exchange, ExchangeKind, Policy};
use edgelag_model::workload::OpKind;

use super::ReplicaHandler;
use super::running::RunningExchange;
use crate::effect::ReplicaRead;
use crate::event::{ChangeId, Event, OpId, Requester};
use crate::group::confirmations::EntryPoint;
use crate::hold::ExchangeId;
use crate::message::Endpoints;
use crate::network::Redirection;
use crate::requests::{NewValue, Request, SentValue};
use crate::trace::Payload;
use crate::trial::Part;
use crate::trial::streams::Purpose;

impl ReplicaHandler<'_, '_> {
    /// Starts a read.
    pub(crate) fn read(&mut self, read: ReplicaRead) {
        let rank = self.next_rank();
        if !read.request.is_probe {
            self.count_origin_request(&read);
        }
        if self.context.part == Part::Reads {
            self.schedule_computed(&read, rank);
            return;
        }

        let mut route = self.group.route(ExchangeKind::Read, read.request);
        if let Some(strong) = read.strong {
            route = route.strengthened(strong);
        }

        let mut running = RunningExchange::new(read.requester, read.request, route, rank);
        running.measured_at = read.measured_at;
        running.strong = read.strong;
        if let Some(op) = read.on_behalf_of
            && self.operations.has_token(self.operations.get(op))
        {
            let has_log = self.group.replicas.log().is_some();
            running.token_holder = Some(op);
            running.token_requirement = self
                .operations
                .token_requirement(self.operations.get(op), has_log);
        }
        self.start(running, self.group.spec.timeout);
    }

    /// Starts a client's write.
    pub(crate) fn write(&mut self, op: OpId) {
        let write = self.operations.get(op);
        let kind = write.client.kind;

        let mut running = self.new_write(Requester::Write(op), write.request());
        running.value = Some(NewValue {
            by: write.client.population,
            absent: kind == OpKind::Delete,
            is_update: kind == OpKind::Update,
            base: write.base,
        });
        running.tags = self.operations.write_tags(write).map(Box::new);
        running.token_holder = self.operations.has_token(write).then_some(op);
        self.start(running, self.group.spec.write_timeout);
    }

    /// Starts to write a change, which keeps the version that it got in its source.
    pub(crate) fn write_change(&mut self, id: ChangeId, request: Request, version: Version) {
        let mut running = self.new_write(Requester::Change(id), request);
        running.exchange.version = version;
        self.start(running, self.group.spec.write_timeout);
    }

    #[inline]
    fn new_write(&mut self, requester: Requester, request: Request) -> RunningExchange {
        let rank = self.next_rank();
        let route = self.group.route(ExchangeKind::Write, request);
        RunningExchange::new(requester, request, route, rank)
    }

    fn next_rank(&mut self) -> u32 {
        self.exchanges.requests = self.exchanges.requests.wrapping_add(1);
        self.exchanges.requests
    }

    /// Sends a new request to its coordinator, unless it must first wait for a confirmation.
    #[inline]
    fn start(&mut self, running: RunningExchange, timeout: Option<Duration>) {
        let RunningExchange {
            from, rng_stream, ..
        } = running;
        let id = self.exchanges.running.insert(running);
        let hold = self.exchanges.hold(id);

        if let Some(timeout) = timeout {
            self.schedule(id, timeout, Event::RequestTimeout);
        }
        if !self.awaits_confirmation(id, EntryPoint::Replica(from)) {
            self.send_request(id, from, rng_stream);
        }
        self.release(hold);
    }

    #[inline]
    fn count_origin_request(&mut self, read: &ReplicaRead) {
        let weight = self.weight(read.requester, read.request.key);
        self.meter
            .tally
            .count_origin_request(read.measured_at, self.context.now(), weight);
    }

    /// How many requests of the full traffic a requester stands for now.
    #[inline]
    pub(super) fn weight(&self, requester: Requester, key: KeyId) -> u64 {
        match requester {
            Requester::Read(op) | Requester::Write(op) => {
                self.operations.weight(self.operations.get(op))
            }
            Requester::Probe(_) => 0,
            Requester::Fetch(_) | Requester::Change(_) => {
                self.context.weight_now(self.group.index, key)
            }
        }
    }

    /// Routes a request that has waited again, and sends it to its coordinator.
    pub(super) fn send_to_coordinator(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];
        let route = self.group.renewed_route(&running.exchange);
        running.exchange.reroute(route);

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
                is_absent: running.deletes(),
                thinning: 1,
            };
            delay = self.stations.add_transfer(self.context, ends, delay, value);
        }
        let Ok(delay) = delay else {
            self.context.note_lost(subject, ends);
            return;
        };

        self.context
            .note_sent(subject, ends, delay, Payload::ToCoordinator);
        match delay {
            Some(delay) => self.schedule(id, delay, Event::AtCoordinator),
            None => self.reach_coordinator(id),
        }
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
        let route = self.group.route_of(&running.exchange);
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
            self.context.note_lost(subject, ends);
            return;
        };

        self.context
            .note_sent(subject, ends, Some(delay), Payload::ToCoordinator);
        self.schedule(id, delay, Event::AtCoordinator);
    }

    /// Handles a request that has reached its coordinator, or has waited there for a confirmation.
    pub(super) fn coordinate(&mut self, id: ExchangeId) {
        let running = &mut self.exchanges[id];

        // If the requester has given up, a read is pointless, but a write still takes effect.
        if running.is_answered && running.exchange.kind == ExchangeKind::Read {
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
        let Some(route) = self.group.forwarded_route(&running.exchange) else {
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
            _ => self.group.rejection(self.context, running),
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
            let coordinator = running.exchange.coordinator;
            running.term = self.group.terms.at(coordinator);

            if let Some(value) = running.value {
                self.issue_version(id, value);
            } else {
                self.group
                    .replicas
                    .note_accepted(running.exchange.key, running.exchange.version);
            }

            let Exchange { key, version, .. } = self.exchanges[id].exchange;
            self.group.lose_if_replaced(coordinator, key, version);
        }

        self.run_policy(id, Policy::begin);
    }
}
