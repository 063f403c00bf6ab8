//! Operations of clients, from their start to the answer.

use edgelag_base::{Failure, LocationIx, PopulationIx, RngStream, Span, Time};
use edgelag_model::cache::{Object, Snapshot};
use edgelag_model::network::Leg;
use edgelag_model::workload::OpKind;

use crate::cache::capacity::CachePlace;
use crate::client::Clients;
use crate::client::arrivals::NextArrival;
use crate::context::Context;
use crate::counters::EndedOperation;
use crate::event::{Event, NO_WAITER, RequestId};
use crate::faults::Dropped;
use crate::oracle::AnswerSource;
use crate::request_record::{HistoryIx, PartOfStep, Rpc};
use crate::requests::{
    Arrival, Client, JudgedRead, NO_ANSWER_YET, Operation, Phase, RowTtls, first_phase,
};
use crate::trace::{RequestTrace, StepKind};
use crate::trial::streams::Purpose;
use crate::{World, priority};

/// From the arrival of an operation to its location.
impl World<'_> {
    /// Begins the next operation of the arrival queue.
    pub(crate) fn arrive(&mut self) {
        if self.tiers.bounded_caches.is_some() && !self.clients.arrivals.just_merged().is_empty() {
            self.prefetch_bounded();
        }

        let ttls = self.clients.arrivals.next_ttls();
        let next = self.clients.arrivals.pop(self.context.trial);
        self.enter(next, ttls);
    }

    /// Prefetches what the next operations need at caches of limited capacity, which rarely fit
    /// into those of the processor. The loops are short, so that it overlaps their loads.
    fn prefetch_bounded(&mut self) {
        let Some(bounded_caches) = &mut self.tiers.bounded_caches else {
            return;
        };

        let mut loaded = 0;
        let merged = self.clients.arrivals.just_merged();
        // Most often, all of them use the same cache.
        for run in merged.chunk_by(NextArrival::shares_cache_with) {
            let first = &run[0];
            let namespace = self.context.trial.case.populations[first.population].namespace;
            let state = &self.namespaces[namespace];
            let id = state.first_cache(first.location, first.arrival.sub_cache);
            if let Some((cache, _)) = state.cache(id)
                && let Some(bounded) = bounded_caches.get_mut(CachePlace::of(state.spec, id))
            {
                for next in run {
                    let key = next.arrival.key;
                    loaded ^= cache.prefetch(key) ^ bounded.prefetch(Object::new(namespace, key));
                }
            }
        }
        std::hint::black_box(loaded);
    }

    /// An operation enters at the location of its user.
    /// `ttls` are the times to live that it sets, if any.
    #[inline]
    pub(crate) fn enter(&mut self, mut next: NextArrival, ttls: Option<RowTtls>) {
        if let Some(flow) = self.flow_of(&next) {
            self.begin_flow(flow, next, ttls, None);
            return;
        }

        let mut request_id = self.assign_user(&mut next);
        if let Some(ttls) = ttls {
            let requests = &mut self.clients.requests;
            let id = *request_id.get_or_insert_with(|| requests.create(next.arrival.rng_stream));
            requests[id].ttls = ttls;
        }

        self.begin_request(next, request_id);
    }

    /// As [`World::enter`], for a read that stands for `thinning` reads, and belongs to no flow.
    pub(super) fn enter_thinned(&mut self, mut next: NextArrival, thinning: u64) {
        let id = self.create_request(&mut next);
        self.clients.requests[id].thinning = thinning;
        if let Some(recorder) = &mut self.recorder
            && let Some(index) = self.clients.requests[id].current.history
        {
            recorder.thinned(index, thinning);
        }

        self.begin_request(next, Some(id));
    }

    /// Creates the record of a request, with its user if the history records it.
    pub(super) fn create_request(&mut self, next: &mut NextArrival) -> RequestId {
        self.assign_user(next)
            .unwrap_or_else(|| self.clients.requests.create(next.arrival.rng_stream))
    }

    /// Draws the user of an operation, and moves the operation to where that user is. If the
    /// history records the operation, returns its new request record.
    #[inline]
    fn assign_user(&mut self, next: &mut NextArrival) -> Option<RequestId> {
        let recorder = self.recorder.as_mut()?;
        let case = self.context.trial.case;

        let user = recorder.choose_user(case, next.population, next.location, &next.arrival)?;
        next.location = user.location;
        if !recorder.is_in_scope(next.population, next.arrival.kind) {
            return None;
        }
        let requests = &mut self.clients.requests;
        Some(recorder.begin(case, requests, next.population, user, &next.arrival))
    }

    /// Begins an operation that has no request record.
    pub(crate) fn begin(
        &mut self,
        population: PopulationIx,
        location: LocationIx,
        arrival: Arrival,
    ) {
        self.begin_first_attempt(self.operation(population, location, arrival));
    }

    /// Begins an operation with the record that it has so far.
    pub(super) fn begin_request(&mut self, next: NextArrival, request_id: Option<RequestId>) {
        self.begin_first_attempt(Operation {
            request_id,
            ..self.operation(next.population, next.location, next.arrival)
        });
    }

    #[inline]
    fn begin_first_attempt(&mut self, operation: Operation) {
        self.context.events += 1;
        self.context.pending.advance(operation.invoked);

        let case = self.context.trial.case;
        self.clients.retry_budgets.deposit(case, &operation);
        self.begin_attempt(operation);
    }

    /// Starts the timers of an attempt, if its client has any, and sends it.
    pub(super) fn begin_attempt(&mut self, mut operation: Operation) {
        if self.clients.has_timers(self.context.trial.case, &operation) {
            self.clients.start_timers(&mut self.context, &mut operation);
        }
        self.send_to_location(operation);
    }

    /// Begins an operation at the time at which it reaches its location.
    pub(crate) fn begin_at_location(
        &mut self,
        population: PopulationIx,
        location: LocationIx,
        arrival: Arrival,
        reached: Time,
    ) {
        self.context.events += 2;
        self.context.pending.advance(reached);
        self.arrive_at_location(self.operation(population, location, arrival));
    }

    /// The state of an operation before anything happens to it.
    fn operation(
        &self,
        population: PopulationIx,
        location: LocationIx,
        arrival: Arrival,
    ) -> Operation {
        let case = self.context.trial.case;
        let namespace = case.populations[population].namespace;
        Operation {
            namespace,
            location,
            key: arrival.key,
            sub_cache: arrival.sub_cache,
            phase: first_phase(arrival.kind, &case.namespaces[namespace].updates),
            client: Client {
                population,
                kind: arrival.kind,
                measured: case.measures(arrival.at),
            },
            request_id: None,
            rng_stream: arrival.rng_stream,
            invoked: arrival.at,
            snapshot: NO_ANSWER_YET,
            source: AnswerSource::Fetched,
            next: NO_WAITER,
        }
    }

    /// Sends an RPC. Exactly one answer to it will reach [`World::receive_answer`].
    pub(super) fn send_to_location(&mut self, operation: Operation) {
        if let Some(id) = self
            .clients
            .timed_request(self.context.trial.case, &operation)
        {
            self.clients.requests.hold(id);
        }

        match self
            .clients
            .access_delay(&self.context, &operation, Purpose::AccessUp, Leg::Request)
        {
            Err(Dropped) => self.clients.lose_answer(&mut self.context, operation),
            Ok(None) => self.arrive_at_location(operation),
            Ok(Some(delay)) => {
                let priority = match operation.phase {
                    Phase::Reading => priority::READ_ARRIVES,
                    Phase::Writing => priority::WRITE,
                };
                let op = self.clients.keep(operation);
                self.context
                    .after(delay, priority, Event::OperationAtLocation(op));
            }
        }
    }

    /// An operation reaches a location, which serves it unless it is down.
    pub(crate) fn arrive_at_location(&mut self, operation: Operation) {
        if self
            .context
            .is_closed(operation.namespace, operation.location)
        {
            self.redirect(operation);
            return;
        }

        self.context
            .note(operation.namespace, operation.key, || StepKind::Entered {
                trace_id: RequestTrace::of(operation.rng_stream),
                at: operation.location,
            });
        match operation.phase {
            Phase::Reading => self.read(operation),
            Phase::Writing => self.write(operation),
        }
    }
}

/// From the location back to the client.
impl World<'_> {
    /// A location sends the result of an operation to its client.
    pub(crate) fn answer(&mut self, mut operation: Operation, snapshot: Snapshot) {
        let state = &self.namespaces[operation.namespace];
        let snapshot = state.without_expired(operation.key, snapshot, self.context.now());
        operation.snapshot = snapshot;
        self.context
            .note(operation.namespace, operation.key, || StepKind::Served {
                trace_id: RequestTrace::of(operation.rng_stream),
                at: operation.location,
            });

        match self.delay_to_client(&mut operation) {
            Err(Dropped) => self.clients.lose_answer(&mut self.context, operation),
            Ok(None) => self.receive_answer(operation),
            Ok(Some(delay)) => {
                let op = self.clients.keep(operation);
                self.context
                    .after(delay, operation.priority(), Event::AnswerAtClient(op));
            }
        }
    }

    /// The time until the answer of a location reaches the client; `None` if it does so at once. A
    /// redirected operation returns to its own location, and a full link can replace the answer
    /// with a failure.
    #[inline]
    fn delay_to_client(&mut self, operation: &mut Operation) -> Result<Option<Span>, Dropped> {
        let served_at = operation.location;
        let delay_by_faults = if self.context.faults.is_some() {
            self.clients
                .return_redirected(&mut self.context, operation)?
        } else {
            Span::ZERO
        };

        let mut delay = self.clients.access_delay(
            &self.context,
            operation,
            Purpose::AccessDown,
            Leg::Response,
        )?;
        if self.stations.exists_at(served_at) {
            let mut served = Operation {
                location: served_at,
                ..*operation
            };
            let thinning = self.request_of_client(operation).thinning;
            delay = self.stations.transfer_to_client(
                &self.context,
                &self.namespaces,
                &mut served,
                thinning,
                delay,
            );
            operation.snapshot = served.snapshot;
        }

        if delay_by_faults > Span::ZERO {
            delay = Some(delay.unwrap_or_default() + delay_by_faults);
        }
        Ok(delay)
    }

    /// An answer reaches its client, who may no longer wait for it.
    pub(crate) fn receive_answer(&mut self, operation: Operation) {
        let Some(id) = self
            .clients
            .timed_request(self.context.trial.case, &operation)
        else {
            self.handle_answer(operation);
            return;
        };

        let accepted = self.clients.accept_answer(&mut self.context, id, operation);
        self.clients.requests.release(id);
        if let Some(operation) = accepted {
            self.handle_answer(operation);
        }
    }
}

/// What a client does with an answer.
impl World<'_> {
    /// A client acts on the result of its current attempt.
    pub(super) fn handle_answer(&mut self, operation: Operation) {
        if let Some(failure) = operation.snapshot.failure {
            self.fail_attempt(&operation, failure);
            return;
        }

        if operation.phase == Phase::Reading && operation.client.kind == OpKind::Update {
            self.begin_put(operation);
        } else {
            self.end_operation(operation, None);
        }
    }

    /// An operation was answered, or has failed for good. If it is part of a step, it waits for the
    /// other parts.
    #[inline]
    fn end_operation(&mut self, operation: Operation, failure: Option<Failure>) {
        match self.clients.leave_step(&operation) {
            Some(part) => self.end_part_of_step(part, operation),
            None => self.finish_operation(&operation, failure),
        }
    }

    /// A client has the result of an operation.
    #[inline]
    pub(super) fn finish_operation(&mut self, operation: &Operation, failure: Option<Failure>) {
        if let Some(failure) = failure {
            self.finish_failed(operation, failure);
            return;
        }

        match operation.phase {
            Phase::Writing => self.finish_write(operation),
            Phase::Reading => self.finish_read(operation),
        }
    }

    /// Begins the put of an update after the answer to its get, or schedules it after the think
    /// time of the client.
    fn begin_put(&mut self, get: Operation) {
        let now = self.context.now();
        let population = &self.context.trial.case.populations[get.client.population];
        let think = population.think.as_ref();
        let think_time = match think {
            Some(think) => think.first_of(Purpose::Think.of(get.rng_stream)),
            None => Span::ZERO,
        };
        let put = Operation {
            phase: Phase::Writing,
            rng_stream: Purpose::Put.of(get.rng_stream),
            // Latency does not include the think time.
            invoked: get.invoked + think_time,
            ..get
        };

        let mut put_history = None;
        if let Some(recorder) = &mut self.recorder
            && let Some(get_history) = self.clients.history_of(&get)
        {
            put_history = Some(recorder.begin_put(get_history, now + think_time));
        }
        self.judge(&get, get.invoked);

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
                .after(think_time, priority::WRITE_BEGINS, Event::PutDue(op));
        } else {
            self.send_to_location(put);
        }
    }

    /// Determines whether the result of a read is stale, and counts the read. Its latency counts
    /// from `since`.
    #[inline]
    fn judge(&mut self, operation: &Operation, since: Time) {
        self.take_over_position(operation);

        let read = JudgedRead {
            kind: operation.client.kind,
            invoked: operation.invoked,
            since,
            measured: operation.client.measured,
            weight: self.weight_of(operation),
            snapshot: operation.snapshot,
            source: operation.source,
            at: self.context.now(),
        };
        let state = &mut self.namespaces[operation.namespace];
        let verdict = state.count_read(operation.location, operation.key, &read);
        self.context.note(operation.namespace, operation.key, || {
            operation.answered_step(verdict)
        });

        if let Some(recorder) = &mut self.recorder
            && let Some(history) = self.clients.history_of(operation)
        {
            let cause = state.cause(operation.key, read.source, read.snapshot, verdict);
            recorder.read(history, &read, verdict, cause);
        }
    }

    /// A client has the answer to a read.
    fn finish_read(&mut self, operation: &Operation) {
        self.judge(operation, self.clients.requests.latency_start(operation));
        self.count_end(operation);
        self.clients.release_succeeded(operation);
    }

    /// A client has the acknowledgement of a write.
    fn finish_write(&mut self, operation: &Operation) {
        let now = self.context.now();
        self.count_end(operation);

        let write = self.ended(operation);
        let state = &mut self.namespaces[operation.namespace];
        state.tally.count_write(write, now);
        if write.measured {
            state.count_written_value(operation.key, write.kind == OpKind::Delete, write.weight);
        }

        self.take_over_position(operation);
        if let Some(recorder) = &mut self.recorder
            && let Some(history) = self.clients.history_of(operation)
        {
            recorder.written(history, now, operation.snapshot.version);
        }
        self.clients.release_succeeded(operation);
    }

    /// Schedules a retry, or ends the operation.
    #[cold]
    fn fail_attempt(&mut self, operation: &Operation, failure: Failure) {
        self.context
            .note(operation.namespace, operation.key, || StepKind::Failed {
                trace_id: RequestTrace::of(operation.rng_stream),
                failure,
            });
        if !self.retry(operation, failure) {
            self.end_operation(*operation, Some(failure));
        }
    }

    /// An operation has failed for good.
    fn finish_failed(&mut self, operation: &Operation, failure: Failure) {
        let now = self.context.now();
        self.count_end(operation);

        let failed = self.ended(operation);
        let tally = &mut self.namespaces[operation.namespace].tally;
        tally.count_failure(failed, failure, now);
        if let Some(recorder) = &mut self.recorder
            && let Some(history) = self.clients.history_of(operation)
        {
            recorder.failed(history, now, failure);
        }

        if let Some(id) = operation.request_id {
            self.clients.requests.release(id);
        }
    }

    /// An operation as the tallies count it when it ends.
    fn ended(&self, operation: &Operation) -> EndedOperation {
        EndedOperation {
            location: operation.location,
            kind: operation.client.kind,
            invoked: self.clients.requests.latency_start(operation),
            measured: operation.client.measured,
            weight: self.weight_of(operation),
        }
    }

    /// Adds the end of an operation to the fingerprint, and lets a client in a closed loop
    /// continue.
    #[inline]
    fn count_end(&mut self, operation: &Operation) {
        let now = self.context.now();
        self.context
            .count_answer(operation.rng_stream, now, operation.snapshot.version);

        if let Some(record) = self.clients.requests.of(operation)
            && let Some(client) = record.closed_loop
        {
            self.clients.closed_loops.think(&mut self.context, client);
        }
    }
}

impl Clients {
    /// The delay of a message between a client and the location that serves it; `None` if it
    /// arrives immediately.
    fn access_delay(
        &self,
        context: &Context,
        operation: &Operation,
        purpose: Purpose,
        leg: Leg,
    ) -> Result<Option<Span>, Dropped> {
        let population = &context.trial.case.populations[operation.client.population];
        let access = population.access_delay.as_ref();
        let delay = access.map(|access| access.first_of(purpose.of(self.access_stream(operation))));

        if population.hedge.is_some()
            && let Some(detour) = self.hedge_detour(context, operation, leg)?
        {
            return Ok(Some(delay.unwrap_or_default() + detour));
        }
        Ok(delay)
    }

    /// The random stream of the access delays. The keys of a step travel together. Retries, hedged
    /// copies and the put of an update travel alone.
    #[inline]
    fn access_stream(&self, operation: &Operation) -> RngStream {
        if let Some(record) = self.requests.of(operation)
            && let Some(part) = record.step
            && part.own_stream() == operation.rng_stream
        {
            return part.shared_stream;
        }
        operation.rng_stream
    }

    /// Takes an operation that has its result out of its step; `None` if it belongs to no flow.
    #[inline]
    fn leave_step(&mut self, operation: &Operation) -> Option<PartOfStep> {
        self.requests[operation.request_id?].step.take()
    }

    /// A message between a client and another location is lost. The operation fails after the
    /// timeout of its namespace.
    #[cold]
    pub(super) fn lose_answer(&mut self, context: &mut Context, operation: Operation) {
        let timeout = context.trial.case.namespaces[operation.namespace].timeout;
        let at = (operation.invoked + timeout.unwrap_or_default()).max(context.now());
        let priority = match operation.phase {
            Phase::Reading => priority::READ_ANSWER,
            Phase::Writing => priority::WRITE,
        };

        let op = self.keep(Operation {
            snapshot: Snapshot::failed(Failure::TimedOut, at),
            ..operation
        });
        context.at(at, priority, Event::AnswerAtClient(op));
    }

    /// The put of an update belongs to the same attempt as its get, and inherits its timers.
    fn continue_with_put(&mut self, id: RequestId, put: &Operation, rpc: Rpc, think_time: Span) {
        let record = &mut self.requests[id];
        record.continue_with(rpc);

        if let Some(earlier) = &mut record.earlier_attempts {
            earlier.since = earlier.since + think_time;
        }
        if let Some(timer) = record.timer {
            self.ops[timer.original] = *put;
        }
    }

    /// The place of an operation's current attempt in the history; `None` if it is not recorded.
    pub(super) fn history_of(&self, operation: &Operation) -> Option<HistoryIx> {
        self.requests.of(operation)?.current.history
    }

    /// The client is done with a request that has succeeded.
    #[inline]
    fn release_succeeded(&mut self, operation: &Operation) {
        if let Some(id) = operation.request_id {
            self.requests[id].current.sets_ttls = false;
            self.requests.release(id);
        }
    }
}
