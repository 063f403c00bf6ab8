//! Failover of clients: if their location is down, another location can serve their operations.

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::cache::ReadResponse;
use edgelag_model::network::Leg;

use super::ClientHandler;
use crate::client::Clients;
use crate::context::Context;
use crate::event::{ClientEvent, OpId};
use crate::faults::Dropped;
use crate::message::{Endpoints, MessageTag};
use crate::oracle::ResponseSource;
use crate::requests::Operation;
use crate::trace::{StepKind, TraceId};
use crate::trial::streams::StreamLabel;

impl ClientHandler<'_, '_> {
    /// An operation reaches a location that is down. It goes to another location if its client can
    /// fail over; otherwise it fails. An RPC is redirected at most once.
    #[cold]
    pub(super) fn redirect(&mut self, op: OpId) {
        let operation = self.clients.ops[op];
        if !self.clients.is_redirected(&operation)
            && let Some(failover) = Failover::new(self.context, &operation)
        {
            let operation = self.clients.remove_op(op);
            self.clients.fail_over(self.context, operation, failover);
        } else {
            let failure = ReadResponse::failed(Failure::Unavailable, self.context.now());
            self.respond(op, failure, ResponseSource::Fetched);
        }
    }
}

impl Clients {
    fn is_redirected(&self, operation: &Operation) -> bool {
        self.requests
            .for_operation(operation)
            .is_some_and(|record| record.rpc(operation.rng_stream).redirected_from.is_some())
    }

    /// Sends an operation on from its location, which is down.
    fn fail_over(&mut self, context: &mut Context, mut operation: Operation, failover: Failover) {
        let home = operation.location;
        let endpoints = Endpoints::new(home, failover.to);
        let Ok(delay) = send_between(
            context,
            &operation,
            Leg::Request,
            endpoints,
            StreamLabel::ToFailover,
        ) else {
            self.time_out_dropped_rpc(context, operation);
            return;
        };

        context.record_step(operation.namespace, operation.key, || {
            StepKind::Redirected {
                trace_id: TraceId::new(operation.rng_stream),
                from: home,
                to: failover.to,
                fault: failover.fault,
                since: failover.since,
            }
        });

        let id = self.requests.attach(&mut operation);
        self.requests[id]
            .rpc_mut(operation.rng_stream)
            .redirected_from = Some(home);
        operation.location = failover.to;
        let op = self.insert_op(operation);
        context.schedule_after(delay, operation.priority(), ClientEvent::AtLocation(op));
    }

    /// The location to which an operation was redirected; `None` if it was not. It is computed
    /// again from the faults known now, so it can be wrong if these have changed since.
    pub(super) fn redirected_to(
        &self,
        context: &Context,
        original: &Operation,
    ) -> Option<LocationIx> {
        if self.is_redirected(original) {
            nearest_available(context, original)
        } else {
            None
        }
    }

    /// Returns the delay that faults add to a response: the slowness of the location, and the way
    /// back to the client's own location if the operation was redirected. Sets the operation's
    /// location to the client's own.
    #[cold]
    pub(super) fn return_redirected(
        &mut self,
        context: &mut Context,
        operation: &mut Operation,
    ) -> Result<Duration, Dropped> {
        let Some(faults) = &context.faults else {
            return Ok(Duration::ZERO);
        };
        let served_at = operation.location;
        let slowdown = faults.added_delay(served_at);

        let Some(id) = operation.request_id else {
            return Ok(slowdown);
        };
        let rpc = self.requests[id].rpc_mut(operation.rng_stream);
        let Some(home) = rpc.redirected_from.take() else {
            return Ok(slowdown);
        };

        operation.location = home;
        let endpoints = Endpoints::new(served_at, home);
        let return_delay = send_between(
            context,
            operation,
            Leg::Response,
            endpoints,
            StreamLabel::FromFailover,
        )?;
        Ok(slowdown + return_delay)
    }
}

/// Where the clients of a location that is down go, and why.
#[derive(Clone, Copy)]
struct Failover {
    to: LocationIx,
    /// The index of the fault in the scenario.
    fault: u16,
    /// When this occurrence of the fault began.
    since: Time,
}

impl Failover {
    /// `None` if the client of an operation does not fail over, or knows no available location.
    fn new(context: &Context, operation: &Operation) -> Option<Failover> {
        let faults = context.faults.as_ref()?;
        let has_edge = context.trial.case.namespaces[operation.namespace]
            .edge
            .is_some();
        let cause = faults.failover_cause(operation.location, has_edge)?;
        let occurrence = &faults.occurrences[cause.occurrence as usize];

        Some(Failover {
            to: nearest_available(context, operation)?,
            fault: occurrence.fault,
            since: occurrence.from,
        })
    }
}

/// Returns the nearest location that can serve an operation, and isn't known to be down or
/// unreachable.
fn nearest_available(context: &Context, operation: &Operation) -> Option<LocationIx> {
    let faults = context.faults.as_ref()?;
    let case = context.trial.case;
    let home = operation.location;
    let has_edge = case.namespaces[operation.namespace].edge.is_some();

    case.entry_locations(operation.namespace)
        .filter(|&other| faults.can_fail_over_to(home, other, has_edge))
        .min_by_key(|&other| case.distance_key(home, other))
}

/// The delay of a message between the location that is down and its substitute. A loss is traced.
fn send_between(
    context: &mut Context,
    operation: &Operation,
    leg: Leg,
    endpoints: Endpoints,
    label: StreamLabel,
) -> Result<Duration, Dropped> {
    let stream = label.stream(operation.rng_stream);
    let delay = context.client_message_delay(operation.namespace, leg, endpoints, stream);
    if delay.is_err() {
        let tag = MessageTag {
            namespace: operation.namespace,
            key: operation.key,
            rng_stream: operation.rng_stream,
            is_probe: false,
        };
        context.record_lost(tag, endpoints);
    }
    Ok(delay?.unwrap_or_default())
}
