//! Reconstructs a read's route, since hedging and outages can send it away from the client's
//! location.

use edgelag_base::{LocationIx, Time};
use edgelag_sim::{Record, StepKind, TraceId, TraceStep};

/// The location that served a read, and the route the read took to get there.
#[derive(Clone, Debug)]
pub(crate) struct ServingLocation {
    /// The request that won: either the original read or its hedge.
    pub(crate) trace_id: TraceId,
    pub(crate) at: LocationIx,
    /// When the request reached this location.
    pub(crate) arrived: Time,
    /// When the response was sent.
    pub(crate) left: Time,
    /// The hedges and outage redirects before the read reached `at`, in time order.
    pub(crate) redirections: Vec<Redirection>,
}

/// One extra hop in a read's route.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Redirection {
    pub(crate) from: LocationIx,
    /// The destination. Equals `from` if the client has no other location to try.
    pub(crate) to: LocationIx,
    /// When the request left `from`.
    pub(crate) sent: Time,
    /// When the request reached `to`.
    pub(crate) arrived: Time,
    pub(crate) reason: RedirectionReason,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RedirectionReason {
    /// The response was slow, so the client sent a hedged request.
    Hedged,
    /// A fault had taken the location down.
    Down {
        /// An index into the case's faults.
        fault: u16,
        /// When the fault started.
        since: Time,
    },
}

impl ServingLocation {
    /// Reconstructs `read`'s route from the trace steps.
    pub(super) fn new(read: &Record, read_id: TraceId, steps: &[TraceStep]) -> ServingLocation {
        let winning_hedge = steps.iter().find_map(|step| match step.kind {
            StepKind::HedgeWon { trace_id, copy } if trace_id == read_id => Some(copy),
            _ => None,
        });
        let served_id = winning_hedge.unwrap_or(read_id);
        let mut redirections: Vec<Redirection> = steps
            .iter()
            .filter_map(|step| redirection(served_id, step))
            .collect();

        let direct = ServingLocation {
            trace_id: served_id,
            at: read.location,
            arrived: read.started_at,
            left: read.ended_at(),
            redirections: Vec::new(),
        };
        if redirections.is_empty() {
            return direct;
        }

        let entered = steps.iter().rev().find_map(|step| match step.kind {
            StepKind::Entered { trace_id, at } if trace_id == served_id => Some((at, step.at)),
            _ => None,
        });
        let left = steps.iter().rev().find_map(|step| match step.kind {
            StepKind::Served { trace_id, .. } if trace_id == served_id => Some(step.at),
            _ => None,
        });
        let (at, arrived) = entered.unwrap_or((direct.at, direct.arrived));

        // Walk backward, using each hop's departure time as the previous hop's arrival time.
        let mut end = arrived;
        for hop in redirections.iter_mut().rev() {
            hop.arrived = end;
            end = hop.sent;
        }

        ServingLocation {
            at,
            arrived,
            left: left.unwrap_or(direct.left),
            redirections,
            ..direct
        }
    }
}

/// Returns the hop that `step` records, if it is a hedge or redirect of `request`. The caller fills
/// in the arrival time.
fn redirection(request: TraceId, step: &TraceStep) -> Option<Redirection> {
    let sent = step.at;
    match step.kind {
        StepKind::Hedged { copy, from, to, .. } if copy == request => Some(Redirection {
            from,
            to,
            sent,
            arrived: sent,
            reason: RedirectionReason::Hedged,
        }),
        StepKind::Redirected {
            trace_id,
            from,
            to,
            fault,
            since,
        } if trace_id == request => Some(Redirection {
            from,
            to,
            sent,
            arrived: sent,
            reason: RedirectionReason::Down { fault, since },
        }),
        _ => None,
    }
}
