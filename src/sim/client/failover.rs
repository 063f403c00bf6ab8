//! Client failover: redirects operations from a location that is down to the nearest available one.

use edgelag_base::{Duration, Failure, LocationIx, Time};
use edgelag_model::cache::ReadResponse;
use edgelag_model::network::Leg;

use super::ClientHandler;
use crate::client::Clients;
use crate::context::Context;
use crate::event::{ClientEvent, OpId};
use crate::faults::Dropped;
use crate::oracle::ResponseSource;
use crate::request::Operation;
use crate::request::message::{Endpoints, MessageTag};
use crate::trace::{StepKind, TraceId};
use crate::trial::streams::StreamLabel;

impl ClientHandler<'_, '_> {
    /// Redirects an operation that arrived at a down location, or fails it as `Unavailable` if the
    /// client can't fail over. Each RPC is redirected at most once.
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

    /// Forwards an operation from its unavailable home location to `failover.to`.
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

    /// Returns the operation's failover target, or `None` if it wasn't redirected.
    ///
    /// The target is recomputed from the currently known faults, so it may be wrong if they have
    /// changed since the redirect.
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

    /// Restores a redirected operation's home location and returns the response delay added by
    /// faults: any slowdown at the serving location, plus the return hop after a redirect. Returns
    /// `Dropped` if that hop loses the response.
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

/// A failover target and the fault that triggered the failover.
#[derive(Clone, Copy)]
struct Failover {
    to: LocationIx,
    /// Index into the scenario's faults.
    fault: u16,
    /// Start time of the fault's current occurrence.
    since: Time,
}

impl Failover {
    /// Picks a failover target for `operation`. Returns `None` if its client doesn't fail over or
    /// knows of no available location.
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

/// Returns the nearest location that can serve `operation`, skipping any known to be down or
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

/// Draws the message delay between a down location and its failover target. If the message is lost,
/// traces the loss and returns `Dropped`.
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
