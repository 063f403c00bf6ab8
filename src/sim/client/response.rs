//! Delivers responses to clients, which then complete, continue, or retry their operations.

use rand::RngExt;

use edgelag_base::{Duration, Failure, KeyId, Time};
use edgelag_model::cache::ReadResponse;
use edgelag_model::case::ClientGroup;
use edgelag_model::network::Leg;
use edgelag_model::replication::LogPosition;
use edgelag_model::workload::OpKind;

use super::{ClientHandler, Clients};
use crate::context::Context;
use crate::counters::FinishedOperation;
use crate::event::priority;
use crate::event::{ClientEvent, OpId, RequestId};
use crate::faults::links::Dropped;
use crate::oracle::ResponseSource;
use crate::request::record::{Rpc, StepPart};
use crate::request::{CheckedRead, Operation, Phase, Response, RowTtls};
use crate::trace::{StepKind, TraceId};
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::streams::StreamLabel;

/// Response delivery.
impl ClientHandler<'_, '_> {
    /// Sends an operation's result from the serving location to the client.
    pub(crate) fn respond(&mut self, op: OpId, result: ReadResponse, source: ResponseSource) {
        let operation = self.clients.remove_op(op);
        let group = self.groups[operation.namespace].for_key(operation.key);
        let mut response = Response {
            operation,
            result: group.apply_expiry(operation.key, result, self.context.now()),
            source,
        };
        if let Some(name) = self.operations().named_version(&operation)
            && result.failure.is_none()
        {
            response.result.is_name_missing =
                !group.sees(operation.key, result.version, name.version);
        }

        self.context
            .record_step(operation.namespace, operation.key, || StepKind::Served {
                trace_id: TraceId::new(operation.rng_stream),
                at: operation.location,
            });

        match self.delay_to_client(&mut response) {
            Err(Dropped) => self
                .clients
                .time_out_dropped_rpc(self.context, response.operation),
            Ok(None) => self.receive(&response),
            Ok(Some(delay)) => {
                let id = self.clients.responses.insert(response);
                self.context
                    .schedule_after(delay, operation.priority(), ClientEvent::Response(id));
            }
        }
    }

    /// Records the log position that a replica piggybacks on its response.
    pub(crate) fn attach_position(&mut self, op: OpId, position: LogPosition) {
        let operation = &self.clients.ops[op];
        if let Some(request) = operation.request_id {
            self.clients.requests[request]
                .rpc_mut(operation.rng_stream)
                .position = position;
        }
    }

    /// Returns the response's transit time to the client, or `Ok(None)` if delivery is immediate.
    ///
    /// May modify `response`: a redirected operation's location is reset to the client's home
    /// location, and a saturated link can turn the result into a failure.
    #[inline]
    fn delay_to_client(&mut self, response: &mut Response) -> Result<Option<Duration>, Dropped> {
        let operation = &mut response.operation;
        let served_at = operation.location;
        let redirect_delay = if self.context.faults.is_some() {
            self.clients.return_redirected(self.context, operation)?
        } else {
            Duration::ZERO
        };

        let mut delay = self.clients.access_delay(
            self.context,
            operation,
            StreamLabel::AccessDown,
            Leg::Response,
        )?;
        if self.stations.is_enabled() {
            let thinning = self.operations().thinning(operation) as u32;
            delay = self.stations.transfer_to_client(
                self.context,
                served_at,
                response,
                thinning,
                delay,
            );
        }

        if redirect_delay > Duration::ZERO {
            delay = Some(delay.unwrap_or_default() + redirect_delay);
        }
        Ok(delay)
    }

    /// Delivers a response to the client, or discards it if the client has stopped waiting.
    #[inline]
    pub(super) fn receive(&mut self, response: &Response) {
        let operation = &response.operation;
        let Some(id) = self
            .clients
            .timed_request(self.context.trial.case, operation)
        else {
            self.handle_response(response);
            return;
        };

        let accepted = self.clients.accept(self.context, id, response);
        self.clients.requests.end_rpc(id, operation.rng_stream);
        if let Some(response) = accepted {
            self.handle_response(&response);
        }
    }
}

/// Response handling.
impl ClientHandler<'_, '_> {
    /// Handles the current attempt's result by retrying, starting an update's put, or ending the
    /// operation.
    pub(super) fn handle_response(&mut self, response: &Response) {
        let operation = &response.operation;
        if let Some(failure) = response.result.failure {
            self.fail_attempt(response, failure);
            return;
        }

        if operation.phase == Phase::Reading && operation.client.kind == OpKind::Update {
            self.start_put(response);
        } else {
            self.end_operation(response, None);
        }
    }

    /// Ends an operation that succeeded or failed permanently. An operation in a flow step waits
    /// for the rest of the step before it finishes.
    #[inline]
    fn end_operation(&mut self, response: &Response, failure: Option<Failure>) {
        let operation = &response.operation;
        match self.clients.leave_step(operation) {
            Some(part) => self.finish_step_part(part, response),
            None => self.finish_operation(response, failure),
        }
    }

    /// Records an operation's final result and releases its request record.
    #[inline]
    pub(super) fn finish_operation(&mut self, response: &Response, failure: Option<Failure>) {
        let operation = &response.operation;
        if let Some(failure) = failure {
            self.finish_failed(response, failure);
            return;
        }

        match operation.phase {
            Phase::Writing => self.finish_write(response),
            Phase::Reading => self.finish_read(response),
        }
    }

    /// Sends an update's put once the get has returned and any think time has elapsed.
    fn start_put(&mut self, response: &Response) {
        let get = response.operation;
        let now = self.context.now();
        let client_group = &self.context.trial.case.client_groups[get.client.group];
        let think = client_group.think.as_ref();
        let think_time = match think {
            Some(think) => think.sample_once(StreamLabel::Think.stream(get.rng_stream)),
            None => Duration::ZERO,
        };
        let put = Operation {
            phase: Phase::Writing,
            rng_stream: StreamLabel::Put.stream(get.rng_stream),
            // Shift the start time to exclude think time from latency.
            started_at: get.started_at + think_time,
            base: Some(response.result.version),
            ..get
        };

        let mut put_history = None;
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(get_history) = self.clients.requests.history(&get)
        {
            put_history = Some(recorder.record_put(get_history, now + think_time));
        }
        self.check_read(response, get.started_at);

        if let Some(id) = get.request_id {
            if think.is_some() {
                // Stop the timeout during think time. Sending the put restarts it.
                self.clients.stop_timers(id);
            }
            let rpc = Rpc::new(put.rng_stream, put_history);
            self.clients.continue_with_put(id, &put, rpc, think_time);
        }

        if think.is_some() {
            let op = self.clients.insert_op(put);
            self.context.schedule_after(
                think_time,
                priority::WRITE_STARTS,
                ClientEvent::PutDue(op),
            );
        } else {
            self.send_to_location(put);
        }
    }

    /// Checks a read for staleness and records it, measuring latency from `since`.
    #[inline]
    fn check_read(&mut self, response: &Response, since: Time) {
        let operation = &response.operation;
        self.advance_session_token(response);

        let read = CheckedRead {
            kind: operation.client.kind,
            started_at: operation.started_at,
            latency_start: since,
            measured: operation.client.measured,
            weight: self.operations().weight(operation),
            read_response: response.result,
            source: response.source,
            at: self.context.now(),
        };
        let group = self.groups[operation.namespace].for_key(operation.key);
        let check = self.meters[operation.namespace].count_read(
            group,
            operation.location,
            operation.key,
            &read,
        );
        self.context
            .record_step(operation.namespace, operation.key, || {
                response.trace_step(check)
            });

        if let Some(recorder) = &mut self.clients.recorder
            && let Some(history) = self.clients.requests.history(operation)
        {
            let cause = group.cause(operation.key, read.source, read.read_response, check);
            recorder.record_read(history, &read, check, cause);
        }
    }

    /// Advances the user's session token to the log position that a successful operation observed.
    #[inline]
    fn advance_session_token(&mut self, response: &Response) {
        let operation = &response.operation;
        let client_group = &self.context.trial.case.client_groups[operation.client.group];
        if let Some(recorder) = &mut self.clients.recorder
            && let group = self.groups[operation.namespace].for_key(operation.key)
            && let Some(log) = group.replicas.log()
            && client_group.has_position_token()
            && let Some(request) = self.clients.requests.for_operation(operation)
            && let Some(user) = request.user
        {
            // A cached or out-of-order version may be ahead of the log position in the response.
            let version_position = log.find_position(operation.key, response.result.version);
            let position = request
                .current
                .position
                .max(version_position.unwrap_or(LogPosition::START));
            recorder.users.advance(user, group.id, position);
        }
    }

    fn finish_read(&mut self, response: &Response) {
        let operation = &response.operation;
        self.check_read(response, self.clients.requests.latency_start(operation));
        self.record_completion(response);
        self.clients.release_succeeded(operation);

        if response.result.version.is_absent() {
            self.write_on_miss(response);
        }
    }

    /// Writes the key after a read finds no value, if the client group is configured to do so
    /// (cache-aside).
    fn write_on_miss(&mut self, miss: &Response) {
        let read = &miss.operation;
        let case = self.context.trial.case;
        let Some(writers) = case.client_groups[read.client.group].miss_writers else {
            return;
        };

        let write = NextArrival {
            client_group: writers,
            location: read.location,
            arrival: Arrival {
                at: self.context.now(),
                rng_stream: StreamLabel::Put.stream(read.rng_stream),
                key: read.key,
                sub_cache: read.sub_cache,
                kind: OpKind::Write,
            },
        };
        let value = self.residual_ttl(&case.client_groups[writers], read.key);
        self.submit(
            write,
            value.is_some().then_some(RowTtls { cache: None, value }),
        );
    }

    /// Draws the residual TTL for a value written before time zero, as if traffic had started in
    /// steady state. Otherwise, all hot keys would be written at once and keep expiring in
    /// lockstep.
    ///
    /// Returns `None` if the regular TTL applies.
    fn residual_ttl(&self, writers: &ClientGroup, key: KeyId) -> Option<Duration> {
        let now = self.context.now();
        if now >= Time::ZERO {
            return None;
        }

        let group = &self.groups[writers.namespace];
        let stream = StreamLabel::Expiry
            .stream(group.stream)
            .substream(key.0.into());
        let ttl = writers.expires.as_ref()?.sample_once(stream);
        let remaining_fraction: f64 = StreamLabel::InitialExpiry.stream(stream).rng().random();
        let expires_at = group.plan.starts_at + ttl.mul_f64(remaining_fraction);
        (now < expires_at).then(|| expires_at.since(now))
    }

    /// Records an acknowledged write and releases its request record.
    fn finish_write(&mut self, response: &Response) {
        let operation = &response.operation;
        let now = self.context.now();
        self.record_completion(response);

        let write = self.summarize(operation);
        let meter = &mut self.meters[operation.namespace];
        meter.counters.count_write(write, now);
        if write.measured {
            meter.count_written_value(
                operation.key,
                write.kind == OpKind::Delete,
                write.started_at,
                write.weight,
            );
        }

        self.advance_session_token(response);
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(history) = self.clients.requests.history(operation)
        {
            recorder.record_write_ack(history, now, response.result.version);
        }
        self.clients.release_succeeded(operation);
    }

    /// Retries a failed attempt if possible, and otherwise fails the operation.
    #[cold]
    fn fail_attempt(&mut self, response: &Response, failure: Failure) {
        let operation = &response.operation;
        self.context
            .record_step(operation.namespace, operation.key, || StepKind::Failed {
                trace_id: TraceId::new(operation.rng_stream),
                failure,
            });

        let part = self
            .clients
            .requests
            .for_operation(operation)
            .and_then(|record| record.step);
        let is_unrecoverable = part.is_some_and(|part| {
            self.may_have_overwritten(part.flow, part.key_index.into(), response)
        });
        if is_unrecoverable || !self.retry(operation, failure) {
            self.end_operation(response, Some(failure));
        }
    }

    /// Records a permanent failure and releases the request record.
    fn finish_failed(&mut self, response: &Response, failure: Failure) {
        let operation = &response.operation;
        let now = self.context.now();
        self.record_completion(response);

        let summary = self.summarize(operation);
        let is_cached_read =
            operation.phase == Phase::Reading && self.groups[operation.namespace].spec.has_caches();
        let counters = &mut self.meters[operation.namespace].counters;
        counters.count_failure(summary, failure, is_cached_read, now);
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(history) = self.clients.requests.history(operation)
        {
            recorder.record_failure(history, now, failure);
        }

        if let Some(id) = operation.request_id {
            self.clients.requests.finish(id);
        }
    }

    /// Summarizes a finished operation for the counters.
    pub(super) fn summarize(&self, operation: &Operation) -> FinishedOperation {
        let group = self.groups[operation.namespace].for_key(operation.key);
        FinishedOperation {
            location: operation.location,
            series: group.health_series(operation.location),
            kind: operation.client.kind,
            started_at: self.clients.requests.latency_start(operation),
            commit_wait: group.spec.policy.commit_wait(),
            measured: operation.client.measured,
            weight: self.operations().weight(operation),
        }
    }

    /// Adds the response to the trial fingerprint and, for a closed-loop client, schedules the next
    /// request.
    #[inline]
    fn record_completion(&mut self, response: &Response) {
        let operation = &response.operation;
        let now = self.context.now();
        self.context
            .fingerprint_response(operation.rng_stream, now, response.result.version);

        if let Some(record) = self.clients.requests.for_operation(operation)
            && let Some(client) = record.closed_loop
        {
            self.clients.closed_loops.think(self.context, client);
        }
    }
}

impl Clients {
    /// Detaches a completed operation from its flow step. Returns `None` if it isn't part of a
    /// flow.
    #[inline]
    fn leave_step(&mut self, operation: &Operation) -> Option<StepPart> {
        self.requests[operation.request_id?].step.take()
    }

    /// Handles a dropped message between a client and a remote location by failing the operation
    /// when the namespace's timeout expires.
    #[cold]
    pub(super) fn time_out_dropped_rpc(&mut self, context: &mut Context, operation: Operation) {
        let timeout = context.trial.case.namespaces[operation.namespace].timeout;
        let at = (operation.started_at + timeout.unwrap_or_default()).max(context.now());
        let priority = match operation.phase {
            Phase::Reading => priority::READ_RESPONSE,
            Phase::Writing => priority::WRITE,
        };

        let id = self
            .responses
            .insert(Response::failed(operation, Failure::TimedOut, at));
        context.schedule_at(at, priority, ClientEvent::Response(id));
    }

    /// Makes an update's put the current RPC. The put continues the get's attempt and inherits any
    /// running timers.
    fn continue_with_put(
        &mut self,
        id: RequestId,
        put: &Operation,
        rpc: Rpc,
        think_time: Duration,
    ) {
        let record = &mut self.requests[id];
        record.continue_with(rpc);

        if let Some(earlier) = &mut record.earlier_attempts {
            earlier.latency_start = earlier.latency_start + think_time;
        }
        if let Some(timer) = record.timer {
            self.ops[timer.original] = *put;
        }
    }

    /// Releases a successful request's record. The request's TTL overrides no longer apply after
    /// this call.
    #[inline]
    fn release_succeeded(&mut self, operation: &Operation) {
        if let Some(id) = operation.request_id {
            self.requests[id].current.sets_ttls = false;
            self.requests.finish(id);
        }
    }
}
