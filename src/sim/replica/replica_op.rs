//! Starts replica ops and routes them to their coordinator, where the replication policy takes
//! over.

use edgelag_base::{Duration, Failure, KeyId, LocationIx, ReplicaIx, RngStream, Version};
use edgelag_model::cache::ReadResponse;
use edgelag_model::network::Leg;
use edgelag_model::replication::{Policy, ReplicaOp, ReplicaOpKind};
use edgelag_model::workload::OpKind;

use super::ReplicaHandler;
use super::running::RunningReplicaOp;
use crate::context::effect::ReplicaRead;
use crate::context::network::Redirection;
use crate::event::hold::ReplicaOpId;
use crate::event::{ChangeId, Event, OpId, Requester};
use crate::group::confirmations::EntryPoint;
use crate::request::message::Endpoints;
use crate::request::{NewValue, Request, SentValue};
use crate::trace::Payload;
use crate::trial::OpScope;
use crate::trial::streams::StreamLabel;

impl ReplicaHandler<'_, '_> {
    /// Starts a replica read. A trial partitioned by location computes the result without sending
    /// messages.
    pub(crate) fn read(&mut self, read: ReplicaRead) {
        let rank = self.next_rank();
        if !read.request.is_probe {
            self.count_origin_request(&read);
        }
        if self.context.scope == OpScope::Reads {
            self.schedule_computed(&read, rank);
            return;
        }

        let mut route = self.group.route(ReplicaOpKind::Read, read.request);
        if let Some(strong) = read.strong {
            route = route.upgraded(strong);
        }

        let mut running =
            RunningReplicaOp::new(self.group.id, read.requester, read.request, route, rank);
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

    /// Starts a replica write for the client operation `op`.
    pub(crate) fn write(&mut self, op: OpId) {
        let write = self.operations.get(op);
        let kind = write.client.kind;

        let mut running = self.new_write(Requester::Write(op), write.request());
        running.value = Some(NewValue {
            writer: write.client.group,
            is_delete: kind == OpKind::Delete,
            is_update: kind == OpKind::Update,
            base: write.base,
        });
        running.tags = self.operations.write_tags(write).map(Box::new);
        running.token_holder = self.operations.has_token(write).then_some(op);
        self.start(running, self.group.spec.write_timeout);
    }

    /// Starts writing a change from another namespace, preserving its source version.
    pub(crate) fn write_change(&mut self, id: ChangeId, request: Request, version: Version) {
        let mut running = self.new_write(Requester::Change(id), request);
        running.replica_op.version = version;
        self.start(running, self.group.spec.write_timeout);
    }

    #[inline]
    fn new_write(&mut self, requester: Requester, request: Request) -> RunningReplicaOp {
        let rank = self.next_rank();
        let route = self.group.route(ReplicaOpKind::Write, request);
        RunningReplicaOp::new(self.group.id, requester, request, route, rank)
    }

    fn next_rank(&mut self) -> u32 {
        self.replica_ops.request_count = self.replica_ops.request_count.wrapping_add(1);
        self.replica_ops.request_count
    }

    /// Registers a replica op, arms its timeout, and sends it to the coordinator unless it has to
    /// wait for a leader confirmation.
    #[inline]
    fn start(&mut self, running: RunningReplicaOp, timeout: Option<Duration>) {
        let RunningReplicaOp {
            from, rng_stream, ..
        } = running;
        let id = self.replica_ops.running.insert(running);
        let hold = self.replica_ops.hold(id);

        if let Some(timeout) = timeout {
            self.schedule(id, timeout, Event::RequestTimeout);
        }
        if !self.defer_for_confirmation(id, EntryPoint::Replica(from)) {
            self.send_request(id, from, rng_stream);
        }
        self.release(hold);
    }

    #[inline]
    fn count_origin_request(&mut self, read: &ReplicaRead) {
        let weight = self.weight(read.requester, read.request.key);
        self.meter
            .counters
            .count_origin_request(read.measured_at, self.context.now(), weight);
    }

    /// Returns the requester's current sampling weight: the number of real requests it represents.
    #[inline]
    pub(super) fn weight(&self, requester: Requester, key: KeyId) -> u64 {
        match requester {
            Requester::Read(op) | Requester::Write(op) => {
                self.operations.weight(self.operations.get(op))
            }
            Requester::Probe(_) => 0,
            Requester::Fetch(_) | Requester::Change(_) => {
                self.context.weight_now(self.group.id.namespace, key)
            }
        }
    }

    /// Refreshes the route for a request that was blocked, then sends it to the current
    /// coordinator.
    pub(super) fn send_to_coordinator(&mut self, id: ReplicaOpId) {
        let running = &mut self.replica_ops[id];
        let route = self.group.retry_route(&running.replica_op);
        running.replica_op.reroute(route);

        let RunningReplicaOp {
            from, rng_stream, ..
        } = *running;
        self.send_request(id, from, rng_stream);
    }

    /// Sends a request from `sender` to its coordinator. The delay for a remote write includes the
    /// value's transfer time.
    #[inline]
    fn send_request(&mut self, id: ReplicaOpId, sender: LocationIx, stream: RngStream) {
        let running = &self.replica_ops[id];
        let tag = running.message_tag();
        let kind = running.replica_op.kind;
        let endpoints = Endpoints::new(sender, running.replica_op.coordinator);

        let stream = StreamLabel::CoordinatorUp.stream(stream);
        let mut delay = self
            .context
            .message_delay(tag.namespace, Leg::Request, endpoints, stream);
        if kind == ReplicaOpKind::Write {
            let value = SentValue {
                namespace: tag.namespace,
                key: tag.key,
                is_absent: running.is_delete(),
                thinning: 1,
            };
            delay = self
                .stations
                .add_transfer(self.context, endpoints, delay, value);
        }
        let Ok(delay) = delay else {
            self.context.record_lost(tag, endpoints);
            return;
        };

        self.context
            .record_sent(tag, endpoints, delay, Payload::ToCoordinator);
        match delay {
            Some(delay) => self.schedule(id, delay, Event::AtCoordinator),
            None => self.reach_coordinator(id),
        }
    }

    /// Redirects a read to `replica`. The read travels back to the requester and then on to its new
    /// coordinator.
    pub(super) fn redirect_read(&mut self, id: ReplicaOpId, replica: ReplicaIx, stream: RngStream) {
        let running = &mut self.replica_ops[id];
        let old = running.replica_op.coordinator;
        let route = self.group.route_for(&running.replica_op);
        running.replica_op.reroute(route.redirected_to(replica));

        let redirection = Redirection {
            old,
            requester: running.from,
            new: running.replica_op.coordinator,
        };
        let tag = running.message_tag();
        let endpoints = Endpoints::new(old, redirection.new);
        let delay = self
            .context
            .redirection_delay(tag.namespace, redirection, stream);
        let Ok(delay) = delay else {
            self.context.record_lost(tag, endpoints);
            return;
        };

        self.context
            .record_sent(tag, endpoints, Some(delay), Payload::ToCoordinator);
        self.schedule(id, delay, Event::AtCoordinator);
    }

    /// Processes a request at its coordinator, either on arrival or after a leader confirmation.
    pub(super) fn coordinate(&mut self, id: ReplicaOpId) {
        let running = &mut self.replica_ops[id];

        // Drop reads that the requester has abandoned. Abandoned writes still take effect.
        if running.has_result && running.replica_op.kind == ReplicaOpKind::Read {
            return;
        }

        // Any of the checks below may intercept the request.
        if self.park_if_unavailable(id) || self.forward_if_replaced(id) {
            return;
        }
        if !self.replica_ops[id].is_accepted
            && (!self.accept(id) || self.defer_for_confirmation(id, EntryPoint::Leader))
        {
            return;
        }
        if self.defer_for_token(id) {
            return;
        }

        self.start_policy(id);
    }

    /// Forwards a request whose coordinator has been replaced. Returns `true` if it was forwarded.
    #[inline]
    fn forward_if_replaced(&mut self, id: ReplicaOpId) -> bool {
        let running = &mut self.replica_ops[id];
        let Some(route) = self.group.forwarded_route(&running.replica_op) else {
            return false;
        };

        let former_coordinator = running.replica_op.coordinator;
        let stream = StreamLabel::Rerouted.stream(running.rng_stream);
        running.replica_op.reroute(route);
        self.send_request(id, former_coordinator, stream);
        true
    }

    /// Runs the coordinator's admission checks. Returns `true` if the request is accepted, and
    /// otherwise replies with a failure.
    #[inline]
    fn accept(&mut self, id: ReplicaOpId) -> bool {
        let now = self.context.now();
        let running = &mut self.replica_ops[id];
        let failure = match self.context.active_faults() {
            Some(faults) if faults.injects_error(running.group.namespace, running.rng_stream) => {
                Some(Failure::StoreError)
            }
            _ => self
                .group
                .check_admission(self.context, self.quota.as_deref_mut(), running),
        };
        if let Some(failure) = failure {
            self.reply(id, ReadResponse::failed(failure, now));
            return false;
        }

        running.is_accepted = true;
        true
    }

    /// Starts the replication policy on an accepted request, first assigning a version if it is a
    /// client write.
    #[inline]
    fn start_policy(&mut self, id: ReplicaOpId) {
        let running = &mut self.replica_ops[id];
        running.replica_op.started_at = self.context.now();

        if running.replica_op.kind == ReplicaOpKind::Write {
            let coordinator = running.replica_op.coordinator;
            running.term = self.group.terms.at(coordinator);

            if let Some(value) = running.value {
                self.issue_version(id, value);
            } else {
                self.group
                    .replicas
                    .record_accepted(running.replica_op.key, running.replica_op.version);
            }

            let ReplicaOp { key, version, .. } = self.replica_ops[id].replica_op;
            self.group.lose_if_deposed(coordinator, key, version);
        }

        self.run_policy(id, Policy::begin);
    }
}
