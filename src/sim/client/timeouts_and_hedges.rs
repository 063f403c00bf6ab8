//! Client timeouts and hedged reads. A request continues after its client has stopped waiting.

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Duration, Failure, LocationIx};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::hedge_delay::{HedgeAfter, LatencyQuantiles};
use edgelag_model::network::Leg;
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::client::Clients;
use crate::context::Context;
use crate::event::{ClientEvent, RequestId, TimerId};
use crate::faults::Dropped;
use crate::message::Endpoints;
use crate::priority;
use crate::request_record::AttemptTimer;
use crate::requests::{Operation, Phase, Response};
use crate::trace::{StepKind, TraceId};
use crate::trial::streams::StreamLabel;

/// What the timers of all requests share. Those of one request are in its record.
#[derive(Default)]
pub(super) struct ClientTimers {
    /// Whether any population has timers. Saves all others the lookup of their population.
    is_enabled: bool,
    /// The number of the next attempt with timers.
    next_number: u32,
    /// The latencies of reads, if their clients hedge after a quantile of them.
    latencies: LatencyQuantiles<(ClientGroupIx, LocationIx)>,
    /// For each population and location: the other locations of the population, nearest first.
    neighbors: FxHashMap<(ClientGroupIx, LocationIx), Vec<LocationIx>>,
}

impl ClientTimers {
    pub(super) fn new(case: &Case) -> ClientTimers {
        ClientTimers {
            is_enabled: case
                .client_groups
                .iter()
                .any(ClientGroup::depends_on_latency),
            ..ClientTimers::default()
        }
    }

    /// Schedules the hedged copy of a read, unless its delay is not known yet.
    fn schedule_hedge(
        &self,
        context: &mut Context,
        id: TimerId,
        read: &Operation,
        after: HedgeAfter,
    ) {
        let clients = (read.client.group, read.location);
        if let Some(delay) = self.latencies.hedge_delay(clients, after) {
            context.schedule_after(delay, priority::READ_STARTS, ClientEvent::HedgeTimer(id));
        }
    }

    /// The location for the hedged copy of a read: the nearest other location of the population
    /// except `avoided`. If there is none, the copy stays at the client's own.
    fn hedge_target(
        &mut self,
        case: &Case,
        read: &Operation,
        exclude: Option<LocationIx>,
    ) -> LocationIx {
        let client_group = read.client.group;
        let home = read.location;
        let neighbors = self
            .neighbors
            .entry((client_group, home))
            .or_insert_with(|| {
                let mut others = case.client_groups[client_group].at.clone();
                others.retain(|&other| other != home);
                others.sort_by_key(|&other| case.distance_key(home, other));
                others
            });

        neighbors
            .iter()
            .copied()
            .find(|&other| Some(other) != exclude)
            .unwrap_or(home)
    }

    /// Notes the latency of an answered read, if its clients hedge after a quantile.
    fn record_latency(&mut self, context: &Context, read: &Operation) {
        let client_group = read.client.group;
        if let Some(hedge) = context.trial.case.client_groups[client_group].hedge
            && matches!(hedge.after, HedgeAfter::Quantile(_))
        {
            let latency = context.now().since(read.started_at);
            let weight = context.trial.stratum_size(read.namespace, read.key);
            self.latencies
                .record((client_group, read.location), latency, weight);
        }
    }
}

impl Clients {
    /// Whether an operation has a timeout or may be hedged.
    #[inline]
    pub(super) fn has_timers(&self, case: &Case, operation: &Operation) -> bool {
        let client = operation.client;
        self.timers.is_enabled && case.client_groups[client.group].has_timer_for(client.kind)
    }

    /// The record of an operation with timers. Its RPCs keep it alive, because they can outlast the
    /// client's patience.
    #[inline]
    pub(super) fn timed_request(&self, case: &Case, operation: &Operation) -> Option<RequestId> {
        if self.has_timers(case, operation) {
            operation.request_id
        } else {
            None
        }
    }

    /// Starts the timeout and the hedging of an attempt that has at least one of them.
    pub(super) fn start_timers(&mut self, context: &mut Context, operation: &mut Operation) {
        let id = TimerId {
            request: self.requests.attach(operation),
            number: self.timers.next_number,
        };
        self.timers.next_number = id.number.wrapping_add(1);
        self.requests[id.request].timer = Some(AttemptTimer {
            original: self.ops.insert(*operation),
            generation: id.number,
        });

        let client_group = &context.trial.case.client_groups[operation.client.group];
        if let Some(timeout) = client_group.timeout {
            context.schedule_after(timeout, priority::READ_STARTS, ClientEvent::Timeout(id));
        }
        if operation.client.kind == OpKind::Read
            && let Some(hedge) = client_group.hedge
        {
            self.timers
                .schedule_hedge(context, id, operation, hedge.after);
        }
    }

    /// Ends the current attempt of a request, so that later responses to it are ignored. Returns
    /// its original operation; `None` if it has no timers.
    pub(super) fn stop_timers(&mut self, id: RequestId) -> Option<Operation> {
        let record = &mut self.requests[id];
        let timer = record.timer.take()?;
        record.stop_waiting();
        Some(self.ops.remove(timer.original))
    }

    /// The timer of an event; `None` if its attempt has ended.
    fn running_timer(&self, id: TimerId) -> Option<AttemptTimer> {
        let timer = self.requests.get(id.request)?.timer;
        timer.filter(|timer| timer.generation == id.number)
    }

    /// Decides what a client with timers makes of a response. Returns it as the response to the
    /// original RPC, or `None` if the client ignores it: after another response or the timeout, and
    /// if it is a failure while other RPCs of the attempt may still succeed.
    pub(super) fn accept(
        &mut self,
        context: &mut Context,
        id: RequestId,
        response: &Response,
    ) -> Option<Response> {
        let rpc = response.operation;
        let record = &mut self.requests[id];
        if !record.rpc(rpc.rng_stream).is_awaited {
            return None;
        }

        let has_failed = response.result.failure.is_some();
        let kind = rpc.client.kind;
        record.rpc_mut(rpc.rng_stream).is_awaited = false;
        if has_failed && record.count_awaited() > 0 {
            return None;
        }
        if !has_failed && kind == OpKind::Update && rpc.phase == Phase::Reading {
            // The attempt continues with the put.
            return Some(*response);
        }

        let original = self.stop_timers(id).expect("an awaited RPC has a timer");
        if kind == OpKind::Read && !has_failed {
            self.timers.record_latency(context, &original);
        }
        if rpc.rng_stream != original.rng_stream {
            context.record_step(original.namespace, original.key, || StepKind::HedgeWon {
                trace_id: TraceId::new(original.rng_stream),
                copy: TraceId::new(rpc.rng_stream),
            });
        }
        let operation = Operation {
            location: original.location,
            rng_stream: original.rng_stream,
            ..rpc
        };
        Some(Response {
            operation,
            ..*response
        })
    }

    /// The delay between a client's own location and the other location that serves a hedged copy.
    /// `None` for all other RPCs, and if the client no longer waits.
    pub(super) fn hedge_detour(
        &self,
        context: &Context,
        operation: &Operation,
        leg: Leg,
    ) -> Result<Option<Duration>, Dropped> {
        let Some(record) = self.requests.for_operation(operation) else {
            return Ok(None);
        };
        let timer = match record.timer {
            Some(timer) if record.rpc(operation.rng_stream).is_awaited => timer,
            _ => return Ok(None),
        };

        let home = self.ops[timer.original].location;
        let (endpoints, nth) = match leg {
            Leg::Request => (Endpoints::new(home, operation.location), 0),
            _ => (Endpoints::new(operation.location, home), 1),
        };
        let stream = StreamLabel::Hedge.nth(operation.rng_stream, nth);
        context.client_message_delay(operation.namespace, leg, endpoints, stream)
    }
}

impl ClientHandler<'_, '_> {
    /// The timeout of an attempt expires. The attempt fails unless it has ended before.
    pub(super) fn time_out(&mut self, id: TimerId) {
        if self.clients.running_timer(id).is_some()
            && let Some(original) = self.clients.stop_timers(id.request)
        {
            self.handle_response(&Response::failed(
                original,
                Failure::TimedOut,
                self.context.now(),
            ));
        }
    }

    /// Sends a hedged copy of a read, unless the read has ended.
    pub(super) fn send_hedge(&mut self, id: TimerId) {
        let Some(timer) = self.clients.running_timer(id) else {
            return;
        };
        let case = self.context.trial.case;
        let original = self.clients.ops[timer.original];

        let redirect_target = self.clients.redirected_to(self.context, &original);
        let copy = Operation {
            location: self
                .clients
                .timers
                .hedge_target(case, &original, redirect_target),
            rng_stream: StreamLabel::Hedge.nth(original.rng_stream, 0),
            ..original
        };

        let record = &mut self.clients.requests[id.request];
        record.add_hedge(copy.rng_stream);

        if original.client.measured {
            let weight = self.operations().weight(&original);
            let counters = &mut self.meters[original.namespace].counters;
            counters.count_hedge(
                original.location,
                original.client.kind,
                self.context.now(),
                weight,
            );
        }
        self.context
            .record_step(original.namespace, original.key, || StepKind::Hedged {
                trace_id: TraceId::new(original.rng_stream),
                copy: TraceId::new(copy.rng_stream),
                from: original.location,
                to: copy.location,
            });
        self.send_to_location(copy);
    }
}
