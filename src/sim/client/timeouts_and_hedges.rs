//! Client timeouts and hedged reads, which limit tail latency.
//!
//! Clients never cancel an RPC. It keeps running after the client stops waiting.

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, Duration, Failure, LocationIx};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::hedge_delay::{HedgeAfter, LatencyQuantiles};
use edgelag_model::network::Leg;
use edgelag_model::workload::OpKind;

use super::ClientHandler;
use crate::client::Clients;
use crate::context::Context;
use crate::event::priority;
use crate::event::{ClientEvent, RequestId, TimerId};
use crate::faults::Dropped;
use crate::request::message::Endpoints;
use crate::request::record::AttemptTimer;
use crate::request::{Operation, Phase, Response};
use crate::trace::{StepKind, TraceId};
use crate::trial::streams::StreamLabel;

/// Timer state shared by all requests. Per-request timers live in the request record.
#[derive(Default)]
pub(super) struct ClientTimers {
    /// Whether any client group uses timers. If none does, operations skip the client group lookup.
    is_enabled: bool,
    /// The sequence number for the next attempt that arms a timer. Used to detect stale timer
    /// events.
    next_number: u32,
    /// Observed read latencies, for client groups that hedge at a latency quantile.
    latencies: LatencyQuantiles<(ClientGroupIx, LocationIx)>,
    /// Cached hedge targets per client group and location: the group's other locations, nearest
    /// first.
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

    /// Arms the hedge timer for `read`. Does nothing if the hedge delay can't be estimated yet.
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

    /// Picks the location for a hedged read: the client group's nearest other location, skipping
    /// `exclude`. Falls back to the client's home location.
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

    /// Records a successful read's latency if its client group hedges at a latency quantile.
    fn record_latency(&mut self, context: &Context, read: &Operation) {
        let client_group = read.client.group;
        if let Some(hedge) = context.trial.case.client_groups[client_group].hedge
            && matches!(hedge.after, HedgeAfter::Quantile(_))
        {
            let latency = context.now().since(read.started_at);
            let weight = context
                .trial
                .history_weight(read.namespace, read.key, read.started_at);
            self.latencies
                .record((client_group, read.location), latency, weight);
        }
    }
}

impl Clients {
    /// Returns `true` if `operation` has a timeout or can be hedged.
    #[inline]
    pub(super) fn has_timers(&self, case: &Case, operation: &Operation) -> bool {
        let client = operation.client;
        self.timers.is_enabled && case.client_groups[client.group].has_timer_for(client.kind)
    }

    /// Returns the request ID if `operation` has timers. Such an operation's RPCs can finish after
    /// the client gives up, so they keep the request record alive.
    #[inline]
    pub(super) fn timed_request(&self, case: &Case, operation: &Operation) -> Option<RequestId> {
        if self.has_timers(case, operation) {
            operation.request_id
        } else {
            None
        }
    }

    /// Arms an attempt's timeout and hedge timers. At least one of the two must be configured.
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

    /// Ends the request's current attempt so that late responses are ignored. Returns the original
    /// operation, or `None` if no timer was running.
    pub(super) fn stop_timers(&mut self, id: RequestId) -> Option<Operation> {
        let record = &mut self.requests[id];
        let timer = record.timer.take()?;
        record.stop_waiting();
        Some(self.ops.remove(timer.original))
    }

    /// Looks up a timer. Returns `None` if its attempt has already ended.
    fn running_timer(&self, id: TimerId) -> Option<AttemptTimer> {
        let timer = self.requests.get(id.request)?.timer;
        timer.filter(|timer| timer.generation == id.number)
    }

    /// Accepts or discards a response to a request that has timers. A winning hedge's response is
    /// rewritten to look like the original RPC's.
    ///
    /// Returns `None` if another response already won, the attempt timed out, or this RPC failed
    /// while another could still succeed.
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
            // Leave the timers running, since an update's put is part of the same attempt as its
            // get.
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

    /// Returns a hedged read's extra one-way delay between the home location and the hedge target.
    /// Returns `Ok(None)` for other RPCs, or if the client has stopped waiting.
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
    /// Fails an attempt with a timeout, unless it has already ended.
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

    /// Sends a hedged copy of a read that is still outstanding.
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
