//! Starts client operations and delivers them to the serving location.

use edgelag_base::{ClientGroupIx, Duration, Failure, LocationIx, RngStream, Time};
use edgelag_model::cache::ReadResponse;
use edgelag_model::network::Leg;
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::client::Clients;
use crate::context::Context;
use crate::context::effect::{Effect, ReplicaRead};
use crate::event::priority;
use crate::event::{ClientEvent, OpId, RequestId};
use crate::faults::Dropped;
use crate::oracle::ResponseSource;
use crate::request::{Client, Operation, Phase, RowTtls, first_phase};
use crate::trace::{StepKind, TraceId};
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::streams::StreamLabel;

impl ClientHandler<'_, '_> {
    /// Starts the next operation in the arrival queue.
    pub(crate) fn arrive(&mut self) {
        let ttls = self.clients.arrivals.peek_ttls();
        let next = self.clients.arrivals.pop(self.context.trial);
        self.submit(next, ttls);
    }

    /// Starts an operation or flow. If it belongs to a user, it starts at that user's location.
    /// `ttls` holds any TTLs that the operation sets.
    #[inline]
    pub(crate) fn submit(&mut self, mut next: NextArrival, ttls: Option<RowTtls>) {
        if let Some(flow) = self.flow_for(&next) {
            self.start_flow(flow, next, ttls, None, 1);
            return;
        }

        let mut request_id = self.assign_user(&mut next);
        if let Some(ttls) = ttls {
            let requests = &mut self.clients.requests;
            let id = *request_id.get_or_insert_with(|| requests.create(next.arrival.rng_stream));
            requests[id].ttls = ttls;
        }

        self.start_request(next, request_id);
    }

    /// Starts a read or flow like [`ClientHandler::submit`], but weights it to represent `thinning`
    /// arrivals.
    pub(super) fn submit_thinned(&mut self, mut next: NextArrival, thinning: u64) {
        if let Some(flow) = self.flow_for(&next) {
            self.start_flow(flow, next, None, None, thinning);
            return;
        }

        let id = self.create_request(&mut next);
        self.set_thinning(id, thinning);
        self.start_request(next, Some(id));
    }

    /// Marks a new request as representing `thinning` requests for the same key.
    pub(super) fn set_thinning(&mut self, id: RequestId, thinning: u64) {
        self.clients.requests[id].thinning = thinning;
        if thinning > 1
            && let Some(recorder) = &mut self.clients.recorder
            && let Some(index) = self.clients.requests[id].current.history
        {
            recorder.record_thinning(index, thinning);
        }
    }

    /// Creates a request record, attaching the user if the operation is recorded in the history.
    pub(super) fn create_request(&mut self, next: &mut NextArrival) -> RequestId {
        self.assign_user(next)
            .unwrap_or_else(|| self.clients.requests.create(next.arrival.rng_stream))
    }

    /// Picks a user for `next` and moves the operation to that user's location. Returns a new
    /// request ID if the operation is recorded in the history.
    #[inline]
    fn assign_user(&mut self, next: &mut NextArrival) -> Option<RequestId> {
        let recorder = self.clients.recorder.as_mut()?;
        let case = self.context.trial.case;

        let user = recorder.choose_user(case, next.client_group, next.location, &next.arrival)?;
        next.location = user.location;
        if !recorder.is_in_scope(next.client_group, next.arrival.kind) {
            return None;
        }
        let requests = &mut self.clients.requests;
        Some(recorder.record_start(case, requests, next.client_group, user, &next.arrival))
    }

    /// Starts an operation without a request record.
    pub(crate) fn start_operation(
        &mut self,
        client_group: ClientGroupIx,
        location: LocationIx,
        arrival: Arrival,
    ) {
        self.start_first_attempt(self.new_operation(client_group, location, arrival));
    }

    /// Starts an operation, reusing its request record if one exists.
    pub(super) fn start_request(&mut self, next: NextArrival, request_id: Option<RequestId>) {
        self.start_first_attempt(Operation {
            request_id,
            ..self.new_operation(next.client_group, next.location, next.arrival)
        });
    }

    #[inline]
    fn start_first_attempt(&mut self, operation: Operation) {
        self.context.events += 1;
        self.context.pending.advance(operation.started_at);

        self.clients.retry_budgets.deposit(self.context, &operation);
        self.start_attempt(operation);
    }

    /// Arms any timeout and hedge timers, then sends the attempt.
    pub(super) fn start_attempt(&mut self, mut operation: Operation) {
        if self.clients.has_timers(self.context.trial.case, &operation) {
            self.clients.start_timers(self.context, &mut operation);
        }
        self.send_to_location(operation);
    }

    /// Starts an operation that reaches its location at `reached_at`, skipping the trip from the
    /// client.
    pub(crate) fn start_at_location(
        &mut self,
        client_group: ClientGroupIx,
        location: LocationIx,
        arrival: Arrival,
        reached_at: Time,
    ) {
        self.context.events += 2;
        self.context.pending.advance(reached_at);
        let op = self
            .clients
            .insert_op(self.new_operation(client_group, location, arrival));
        self.arrive_at_location(op);
    }

    fn new_operation(
        &self,
        client_group: ClientGroupIx,
        location: LocationIx,
        arrival: Arrival,
    ) -> Operation {
        let case = self.context.trial.case;
        let namespace = case.client_groups[client_group].namespace;
        Operation {
            namespace,
            location,
            key: arrival.key,
            sub_cache: arrival.sub_cache,
            phase: first_phase(arrival.kind, &case.namespaces[namespace].updates),
            client: Client {
                group: client_group,
                kind: arrival.kind,
                measured: case.measures(arrival.at),
            },
            request_id: None,
            rng_stream: arrival.rng_stream,
            started_at: arrival.at,
            base: None,
        }
    }

    /// Sends an RPC. [`ClientHandler::receive`] will get exactly one response for it.
    pub(super) fn send_to_location(&mut self, operation: Operation) {
        if let Some(id) = self
            .clients
            .timed_request(self.context.trial.case, &operation)
        {
            self.clients.requests[id]
                .rpc_mut(operation.rng_stream)
                .is_in_flight = true;
        }

        match self.clients.access_delay(
            self.context,
            &operation,
            StreamLabel::AccessUp,
            Leg::Request,
        ) {
            Err(Dropped) => self.clients.time_out_dropped_rpc(self.context, operation),
            Ok(None) => {
                let op = self.clients.insert_op(operation);
                self.arrive_at_location(op);
            }
            Ok(Some(delay)) => {
                let priority = match operation.phase {
                    Phase::Reading => priority::READ_ARRIVES,
                    Phase::Writing => priority::WRITE,
                };
                let op = self.clients.insert_op(operation);
                self.context
                    .schedule_after(delay, priority, ClientEvent::AtLocation(op));
            }
        }
    }

    /// Dispatches an incoming operation to the caches or replicas, or redirects it if the location
    /// is down.
    pub(super) fn arrive_at_location(&mut self, op: OpId) {
        let operation = &self.clients.ops[op];
        if self
            .context
            .is_unavailable(operation.namespace, operation.location)
        {
            self.redirect(op);
            return;
        }

        self.context
            .record_step(operation.namespace, operation.key, || StepKind::Entered {
                trace_id: TraceId::new(operation.rng_stream),
                at: operation.location,
            });
        let operations = self.operations();
        let effect = if operation.phase == Phase::Writing {
            Effect::Write(op)
        } else if let Some(strong) = operations.strong_read(operation, self.context.now()) {
            Effect::ReadReplicas(ReplicaRead {
                strong: Some(strong),
                ..operations.replica_read(op)
            })
        } else if self.groups[operation.namespace].spec.has_caches() {
            Effect::ReadCache(op)
        } else {
            Effect::ReadReplicas(operations.replica_read(op))
        };

        // A local cache is part of the application, so only its fetches count against a daily limit.
        let is_local = matches!(effect, Effect::ReadCache(_))
            && self.groups[operation.namespace].spec.local.is_some();
        let kind = match (operation.phase, operation.client.kind) {
            (Phase::Reading, _) => OpKind::Read,
            (Phase::Writing, OpKind::Delete) => OpKind::Delete,
            (Phase::Writing, _) => OpKind::Write,
        };
        if is_local || self.context.try_charge_daily(operation.namespace, kind) {
            self.effects.emit(effect);
        } else {
            let failure = ReadResponse::failed(Failure::Throttled, self.context.now());
            self.respond(op, failure, ResponseSource::Fetched);
        }
    }
}

impl Clients {
    /// Draws the one-way delay between a client and the serving location. Returns `Ok(None)` if
    /// delivery is immediate.
    pub(super) fn access_delay(
        &self,
        context: &Context,
        operation: &Operation,
        label: StreamLabel,
        leg: Leg,
    ) -> Result<Option<Duration>, Dropped> {
        let client_group = &context.trial.case.client_groups[operation.client.group];
        let access = client_group.access_delay.as_ref();
        let delay =
            access.map(|access| access.sample_once(label.stream(self.access_stream(operation))));

        if client_group.hedge.is_some()
            && let Some(detour) = self.hedge_detour(context, operation, leg)?
        {
            return Ok(Some(delay.unwrap_or_default() + detour));
        }
        Ok(delay)
    }

    /// Returns the RNG stream for `operation`'s access delays.
    ///
    /// A flow step sends its keys as a batch, so they share a stream. A retry, a hedged read, or an
    /// update's put gets a separate stream.
    #[inline]
    fn access_stream(&self, operation: &Operation) -> RngStream {
        if let Some(record) = self.requests.for_operation(operation)
            && let Some(part) = record.step
            && part.first_rpc_stream() == operation.rng_stream
        {
            return part.shared_stream;
        }
        operation.rng_stream
    }
}
