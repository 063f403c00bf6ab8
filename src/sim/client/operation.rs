//! Operations of clients, from their start to their location.

use edgelag_base::{Duration, LocationIx, PopulationIx, RngStream, Time};
use edgelag_model::network::Leg;

use super::ClientHandler;
use crate::client::Clients;
use crate::context::Context;
use crate::effect::{Effect, ReplicaRead};
use crate::event::{ClientEvent, OpId, RequestId};
use crate::faults::Dropped;
use crate::priority;
use crate::requests::{Client, Operation, Phase, RowTtls, first_phase};
use crate::trace::{RequestTrace, StepKind};
use crate::trial::arrival::{Arrival, NextArrival};
use crate::trial::streams::Purpose;

impl ClientHandler<'_, '_> {
    /// Begins the next operation of the arrival queue.
    pub(crate) fn arrive(&mut self) {
        let ttls = self.clients.arrivals.next_ttls();
        let next = self.clients.arrivals.pop(self.context.trial);
        self.enter(next, ttls);
    }

    /// An operation enters at the location of its user.
    /// `ttls` are the times to live that it sets, if any.
    #[inline]
    pub(crate) fn enter(&mut self, mut next: NextArrival, ttls: Option<RowTtls>) {
        if let Some(flow) = self.flow_of(&next) {
            self.begin_flow(flow, next, ttls, None, 1);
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

    /// As [`ClientHandler::enter`], for a read that stands for `thinning` reads, or for as many
    /// flows.
    pub(super) fn enter_thinned(&mut self, mut next: NextArrival, thinning: u64) {
        if let Some(flow) = self.flow_of(&next) {
            self.begin_flow(flow, next, None, None, thinning);
            return;
        }

        let id = self.create_request(&mut next);
        self.thin(id, thinning);
        self.begin_request(next, Some(id));
    }

    /// Lets a new request stand for `thinning` requests of its key.
    pub(super) fn thin(&mut self, id: RequestId, thinning: u64) {
        self.clients.requests[id].thinning = thinning;
        if thinning > 1
            && let Some(recorder) = &mut self.clients.recorder
            && let Some(index) = self.clients.requests[id].current.history
        {
            recorder.thinned(index, thinning);
        }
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
        let recorder = self.clients.recorder.as_mut()?;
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
            self.clients.start_timers(self.context, &mut operation);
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
        let op = self
            .clients
            .keep(self.operation(population, location, arrival));
        self.arrive_at_location(op);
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
            base: None,
        }
    }

    /// Sends an RPC. Exactly one response to it will reach [`ClientHandler::receive`].
    pub(super) fn send_to_location(&mut self, operation: Operation) {
        if let Some(id) = self
            .clients
            .timed_request(self.context.trial.case, &operation)
        {
            self.clients.requests[id]
                .rpc_mut(operation.rng_stream)
                .is_in_flight = true;
        }

        match self
            .clients
            .access_delay(self.context, &operation, Purpose::AccessUp, Leg::Request)
        {
            Err(Dropped) => self.clients.lose_response(self.context, operation),
            Ok(None) => {
                let op = self.clients.keep(operation);
                self.arrive_at_location(op);
            }
            Ok(Some(delay)) => {
                let priority = match operation.phase {
                    Phase::Reading => priority::READ_ARRIVES,
                    Phase::Writing => priority::WRITE,
                };
                let op = self.clients.keep(operation);
                self.context
                    .after(delay, priority, ClientEvent::AtLocation(op));
            }
        }
    }

    /// An operation reaches a location, which serves it unless it is down.
    pub(super) fn arrive_at_location(&mut self, op: OpId) {
        let operation = &self.clients.ops[op];
        if self
            .context
            .is_closed(operation.namespace, operation.location)
        {
            self.redirect(op);
            return;
        }

        self.context
            .note(operation.namespace, operation.key, || StepKind::Entered {
                trace_id: RequestTrace::new(operation.rng_stream),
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
        self.effects.emit(effect);
    }
}

impl Clients {
    /// The delay of a message between a client and the location that serves it; `None` if it
    /// arrives immediately.
    pub(super) fn access_delay(
        &self,
        context: &Context,
        operation: &Operation,
        purpose: Purpose,
        leg: Leg,
    ) -> Result<Option<Duration>, Dropped> {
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
}
