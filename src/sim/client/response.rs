//! Responses on their way back to clients, and what clients do with them.

use rand::RngExt;

use edgelag_base::{Duration, Failure, KeyId, Time};
use edgelag_model::cache::Snapshot;
use edgelag_model::case::Population;
use edgelag_model::network::Leg;
use edgelag_model::replication::Position;
use edgelag_model::workload::OpKind;

use super::{ClientHandler, Clients};
use crate::context::Context;
use crate::counters::EndedOperation;
use crate::event::{ClientEvent, OpId, RequestId};
use crate::faults::links::Dropped;
use crate::oracle::ResponseSource;
use crate::priority;
use crate::request_record::{PartOfStep, Rpc};
use crate::requests::{CheckedRead, Operation, Phase, Response, RowTtls};
use crate::trace::{RequestTrace, StepKind};
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::streams::Purpose;

/// From the location back to the client.
impl ClientHandler<'_, '_> {
    /// A location sends the result of an operation to its client.
    pub(crate) fn respond(&mut self, op: OpId, snapshot: Snapshot, source: ResponseSource) {
        let operation = self.clients.take(op);
        let group = &self.groups[operation.namespace];
        let mut response = Response {
            operation,
            snapshot: group.without_expired(operation.key, snapshot, self.context.now()),
            source,
        };
        if let Some(name) = self.operations().named_version(&operation)
            && snapshot.failure.is_none()
        {
            response.snapshot.lacks_name =
                !group.sees(operation.key, snapshot.version, name.version);
        }

        self.context
            .note(operation.namespace, operation.key, || StepKind::Served {
                trace_id: RequestTrace::new(operation.rng_stream),
                at: operation.location,
            });

        match self.delay_to_client(&mut response) {
            Err(Dropped) => self.clients.lose_response(self.context, response.operation),
            Ok(None) => self.receive(&response),
            Ok(Some(delay)) => {
                let id = self.clients.responses.insert(response);
                self.context
                    .after(delay, operation.priority(), ClientEvent::Response(id));
            }
        }
    }

    /// Keeps the log position that a replica sends along with its response.
    pub(crate) fn attach_position(&mut self, op: OpId, position: Position) {
        let operation = &self.clients.ops[op];
        if let Some(request) = operation.request_id {
            self.clients.requests[request]
                .rpc_mut(operation.rng_stream)
                .position = position;
        }
    }

    /// The time until the response of a location reaches the client; `None` if it does so at once.
    /// A redirected operation returns to its own location, and a full link can replace the response
    /// with a failure.
    #[inline]
    fn delay_to_client(&mut self, response: &mut Response) -> Result<Option<Duration>, Dropped> {
        let operation = &mut response.operation;
        let served_at = operation.location;
        let delay_by_faults = if self.context.faults.is_some() {
            self.clients.return_redirected(self.context, operation)?
        } else {
            Duration::ZERO
        };

        let mut delay = self.clients.access_delay(
            self.context,
            operation,
            Purpose::AccessDown,
            Leg::Response,
        )?;
        if self.stations.exist() {
            let thinning = self.operations().thinning(operation) as u32;
            delay = self.stations.transfer_to_client(
                self.context,
                served_at,
                response,
                thinning,
                delay,
            );
        }

        if delay_by_faults > Duration::ZERO {
            delay = Some(delay.unwrap_or_default() + delay_by_faults);
        }
        Ok(delay)
    }

    /// A response reaches its client, who may no longer be waiting for it.
    #[inline]
    pub(super) fn receive(&mut self, response: &Response) {
        let operation = &response.operation;
        let Some(id) = self
            .clients
            .timed_request(self.context.trial.case, operation)
        else {
            self.act_on(response);
            return;
        };

        let accepted = self.clients.accept(self.context, id, response);
        self.clients.requests.end_rpc(id, operation.rng_stream);
        if let Some(response) = accepted {
            self.act_on(&response);
        }
    }
}

/// What a client does with a response.
impl ClientHandler<'_, '_> {
    /// A client acts on the result of its current attempt.
    pub(super) fn act_on(&mut self, response: &Response) {
        let operation = &response.operation;
        if let Some(failure) = response.snapshot.failure {
            self.fail_attempt(response, failure);
            return;
        }

        if operation.phase == Phase::Reading && operation.client.kind == OpKind::Update {
            self.begin_put(response);
        } else {
            self.end_operation(response, None);
        }
    }

    /// An operation was answered, or has failed for good. If it is part of a step, it waits for the
    /// other parts.
    #[inline]
    fn end_operation(&mut self, response: &Response, failure: Option<Failure>) {
        let operation = &response.operation;
        match self.clients.leave_step(operation) {
            Some(part) => self.end_part_of_step(part, response),
            None => self.finish_operation(response, failure),
        }
    }

    /// A client has the result of an operation.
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

    /// Begins the put of an update after the response to its get, or schedules it after the think
    /// time of the client.
    fn begin_put(&mut self, response: &Response) {
        let get = response.operation;
        let now = self.context.now();
        let population = &self.context.trial.case.populations[get.client.population];
        let think = population.think.as_ref();
        let think_time = match think {
            Some(think) => think.first_of(Purpose::Think.of(get.rng_stream)),
            None => Duration::ZERO,
        };
        let put = Operation {
            phase: Phase::Writing,
            rng_stream: Purpose::Put.of(get.rng_stream),
            // Latency does not include the think time.
            invoked: get.invoked + think_time,
            base: Some(response.snapshot.version),
            ..get
        };

        let mut put_history = None;
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(get_history) = self.clients.requests.history(&get)
        {
            put_history = Some(recorder.begin_put(get_history, now + think_time));
        }
        self.check(response, get.invoked);

        if let Some(id) = get.request_id {
            if think.is_some() {
                // The timeout begins anew when the put is sent.
                self.clients.stop_timers(id);
            }
            let rpc = Rpc::new(put.rng_stream, put_history);
            self.clients.continue_with_put(id, &put, rpc, think_time);
        }

        if think.is_some() {
            let op = self.clients.keep(put);
            self.context
                .after(think_time, priority::WRITE_BEGINS, ClientEvent::PutDue(op));
        } else {
            self.send_to_location(put);
        }
    }

    /// Determines whether the result of a read is stale, and counts the read. Its latency counts
    /// from `since`.
    #[inline]
    fn check(&mut self, response: &Response, since: Time) {
        let operation = &response.operation;
        self.take_over_position(response);

        let read = CheckedRead {
            kind: operation.client.kind,
            invoked: operation.invoked,
            since,
            measured: operation.client.measured,
            weight: self.operations().weight(operation),
            snapshot: response.snapshot,
            source: response.source,
            at: self.context.now(),
        };
        let group = &self.groups[operation.namespace];
        let verdict = self.meters[operation.namespace].count_read(
            group,
            operation.location,
            operation.key,
            &read,
        );
        self.context.note(operation.namespace, operation.key, || {
            response.answered_step(verdict)
        });

        if let Some(recorder) = &mut self.clients.recorder
            && let Some(history) = self.clients.requests.history(operation)
        {
            let cause = group.cause(operation.key, read.source, read.snapshot, verdict);
            recorder.read(history, &read, verdict, cause);
        }
    }

    /// Moves the session token of a user forward in the log, after a successful operation.
    #[inline]
    fn take_over_position(&mut self, response: &Response) {
        let operation = &response.operation;
        let population = &self.context.trial.case.populations[operation.client.population];
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(log) = self.groups[operation.namespace].replicas.log()
            && population.has_position_token()
            && let Some(request) = self.clients.requests.of(operation)
            && let Some(user) = request.user
        {
            // A version can come from a cache, or have overtaken earlier entries of the log.
            let of_version = log.position_of(operation.key, response.snapshot.version);
            let position = request
                .current
                .position
                .max(of_version.unwrap_or(Position::START));
            recorder.users.advance(user, operation.namespace, position);
        }
    }

    /// A client has the response to a read.
    fn finish_read(&mut self, response: &Response) {
        let operation = &response.operation;
        self.check(response, self.clients.requests.latency_start(operation));
        self.count_end(response);
        self.clients.release_succeeded(operation);

        if response.snapshot.version.is_absent() {
            self.write_on_miss(response);
        }
    }

    /// Writes the key of a read that has found no value, if its client does so.
    fn write_on_miss(&mut self, miss: &Response) {
        let read = &miss.operation;
        let case = self.context.trial.case;
        let Some(writers) = case.populations[read.client.population].miss_writers else {
            return;
        };

        let write = NextArrival {
            population: writers,
            location: read.location,
            arrival: Arrival {
                at: self.context.now(),
                rng_stream: Purpose::Put.of(read.rng_stream),
                key: read.key,
                sub_cache: read.sub_cache,
                kind: OpKind::Write,
            },
        };
        let value = self.initial_expiry(&case.populations[writers], read.key);
        self.enter(
            write,
            value.is_some().then_some(RowTtls { cache: None, value }),
        );
    }

    /// What is left of the value that a key would have had when the traffic began, in the steady
    /// state. Without it, all hot keys would be written together, and expire together ever after.
    fn initial_expiry(&self, writers: &Population, key: KeyId) -> Option<Duration> {
        let now = self.context.now();
        if now >= Time::ZERO {
            return None;
        }

        let group = &self.groups[writers.namespace];
        let stream = Purpose::Expiry.of(group.stream).substream(key.0.into());
        let ttl = writers.expires.as_ref()?.first_of(stream);
        let left: f64 = Purpose::InitialExpiry.of(stream).rng().random();
        let expires = group.spec.begins + ttl.mul_f64(left);
        (now < expires).then(|| expires.since(now))
    }

    /// A client has the acknowledgment of a write.
    fn finish_write(&mut self, response: &Response) {
        let operation = &response.operation;
        let now = self.context.now();
        self.count_end(response);

        let write = self.ended(operation);
        let meter = &mut self.meters[operation.namespace];
        meter.tally.count_write(write, now);
        if write.measured {
            meter.count_written_value(
                operation.key,
                write.kind == OpKind::Delete,
                write.invoked,
                write.weight,
            );
        }

        self.take_over_position(response);
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(history) = self.clients.requests.history(operation)
        {
            recorder.written(history, now, response.snapshot.version);
        }
        self.clients.release_succeeded(operation);
    }

    /// Schedules a retry, or ends the operation.
    #[cold]
    fn fail_attempt(&mut self, response: &Response, failure: Failure) {
        let operation = &response.operation;
        self.context
            .note(operation.namespace, operation.key, || StepKind::Failed {
                trace_id: RequestTrace::new(operation.rng_stream),
                failure,
            });

        let part = self
            .clients
            .requests
            .of(operation)
            .and_then(|record| record.step);
        let is_beyond_repair = part
            .is_some_and(|part| self.may_have_overwritten(part.flow, part.nth.into(), response));
        if is_beyond_repair || !self.retry(operation, failure) {
            self.end_operation(response, Some(failure));
        }
    }

    /// An operation has failed for good.
    fn finish_failed(&mut self, response: &Response, failure: Failure) {
        let operation = &response.operation;
        let now = self.context.now();
        self.count_end(response);

        let failed = self.ended(operation);
        let is_cached_read =
            operation.phase == Phase::Reading && self.groups[operation.namespace].spec.has_caches();
        let tally = &mut self.meters[operation.namespace].tally;
        tally.count_failure(failed, failure, is_cached_read, now);
        if let Some(recorder) = &mut self.clients.recorder
            && let Some(history) = self.clients.requests.history(operation)
        {
            recorder.failed(history, now, failure);
        }

        if let Some(id) = operation.request_id {
            self.clients.requests.finish(id);
        }
    }

    /// An operation as the tallies count it when it ends.
    pub(super) fn ended(&self, operation: &Operation) -> EndedOperation {
        EndedOperation {
            location: operation.location,
            kind: operation.client.kind,
            invoked: self.clients.requests.latency_start(operation),
            measured: operation.client.measured,
            weight: self.operations().weight(operation),
        }
    }

    /// Adds the end of an operation to the fingerprint, and lets a client in a closed loop
    /// continue.
    #[inline]
    fn count_end(&mut self, response: &Response) {
        let operation = &response.operation;
        let now = self.context.now();
        self.context
            .count_response(operation.rng_stream, now, response.snapshot.version);

        if let Some(record) = self.clients.requests.of(operation)
            && let Some(client) = record.closed_loop
        {
            self.clients.closed_loops.think(self.context, client);
        }
    }
}

impl Clients {
    /// Takes an operation that has its result out of its step; `None` if it belongs to no flow.
    #[inline]
    fn leave_step(&mut self, operation: &Operation) -> Option<PartOfStep> {
        self.requests[operation.request_id?].step.take()
    }

    /// A message between a client and another location is lost. The operation fails after the
    /// timeout of its namespace.
    #[cold]
    pub(super) fn lose_response(&mut self, context: &mut Context, operation: Operation) {
        let timeout = context.trial.case.namespaces[operation.namespace].timeout;
        let at = (operation.invoked + timeout.unwrap_or_default()).max(context.now());
        let priority = match operation.phase {
            Phase::Reading => priority::READ_RESPONSE,
            Phase::Writing => priority::WRITE,
        };

        let id = self
            .responses
            .insert(Response::failed(operation, Failure::TimedOut, at));
        context.at(at, priority, ClientEvent::Response(id));
    }

    /// The put of an update belongs to the same attempt as its get, and inherits its timers.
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
            earlier.since = earlier.since + think_time;
        }
        if let Some(timer) = record.timer {
            self.ops[timer.original] = *put;
        }
    }

    /// The client is done with a request that has succeeded.
    #[inline]
    fn release_succeeded(&mut self, operation: &Operation) {
        if let Some(id) = operation.request_id {
            self.requests[id].current.sets_ttls = false;
            self.requests.finish(id);
        }
    }
}
