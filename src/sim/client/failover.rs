//! Failover of clients: if their location is down, another location can serve their operations.

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::cache::Snapshot;
use edgelag_model::network::Leg;

use super::ClientHandler;
use crate::client::Clients;
use crate::context::Context;
use crate::event::{ClientEvent, OpId};
use crate::faults::Dropped;
use crate::message::{Endpoints, Subject};
use crate::oracle::ResponseSource;
use crate::requests::Operation;
use crate::trace::{RequestTrace, StepKind};
use crate::trial::streams::Purpose;

impl ClientHandler<'_, '_> {
    /// An operation reaches a location that is down. It goes to another location if its client can
    /// fail over; otherwise it fails. An RPC is redirected at most once.
    #[cold]
    pub(super) fn redirect(&mut self, op: OpId) {
        let operation = self.clients.ops[op];
        if !self.clients.is_redirected(&operation)
            && let Some(failover) = Failover::new(self.context, &operation)
        {
            let operation = self.clients.take(op);
            self.clients.fail_over(self.context, operation, failover);
        } else {
            let failure = Snapshot::failed(Failure::Unavailable, self.context.now());
            self.respond(op, failure, ResponseSource::Fetched);
        }
    }
}

impl Clients {
    fn is_redirected(&self, operation: &Operation) -> bool {
        self.requests
            .of(operation)
            .is_some_and(|record| record.rpc(operation.rng_stream).redirected_from.is_some())
    }

    /// Sends an operation on from its location, which is down.
    fn fail_over(&mut self, context: &mut Context, mut operation: Operation, failover: Failover) {
        let home = operation.location;
        let ends = Endpoints::new(home, failover.to);
        let Ok(delay) = send_between(context, &operation, Leg::Request, ends, Purpose::Elsewhere)
        else {
            self.lose_response(context, operation);
            return;
        };

        context.note(operation.namespace, operation.key, || {
            StepKind::Redirected {
                trace_id: RequestTrace::new(operation.rng_stream),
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
        let op = self.keep(operation);
        context.after(delay, operation.priority(), ClientEvent::AtLocation(op));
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
        let slowness = faults.added_delay(served_at);

        let Some(id) = operation.request_id else {
            return Ok(slowness);
        };
        let rpc = self.requests[id].rpc_mut(operation.rng_stream);
        let Some(home) = rpc.redirected_from.take() else {
            return Ok(slowness);
        };

        operation.location = home;
        let ends = Endpoints::new(served_at, home);
        let way_back = send_between(
            context,
            operation,
            Leg::Response,
            ends,
            Purpose::ElsewhereBack,
        )?;
        Ok(slowness + way_back)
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
        .min_by_key(|&other| case.nearness(home, other))
}

/// The delay of a message between the location that is down and its substitute. A loss is traced.
fn send_between(
    context: &mut Context,
    operation: &Operation,
    leg: Leg,
    ends: Endpoints,
    purpose: Purpose,
) -> Result<Duration, Dropped> {
    let stream = purpose.of(operation.rng_stream);
    let delay = context.client_message_delay(operation.namespace, leg, ends, stream);
    if delay.is_err() {
        let subject = Subject {
            namespace: operation.namespace,
            key: operation.key,
            rng_stream: operation.rng_stream,
            is_probe: false,
        };
        context.note_lost(subject, ends);
    }
    Ok(delay?.unwrap_or_default())
}
