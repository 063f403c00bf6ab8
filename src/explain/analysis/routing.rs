//! Determines where a read was served, and how it was routed there.

use edgelag_base::{LocationIx, Time};
use edgelag_sim::{Record, StepKind, TraceId, TraceStep};

/// The serving location of a read.
#[derive(Clone, Debug)]
pub(crate) struct ServingLocation {
    /// The trace id of the read or of its hedged copy that was answered first.
    pub(crate) trace_id: TraceId,
    pub(crate) at: LocationIx,
    /// When the read arrived.
    pub(crate) arrived: Time,
    /// When the response was sent.
    pub(crate) left: Time,
    /// The redirections on the way.
    pub(crate) redirections: Vec<Redirection>,
}

/// A redirection of a read to another location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Redirection {
    /// The original location.
    pub(crate) from: LocationIx,
    /// The new location; the same if the client has no other.
    pub(crate) to: LocationIx,
    /// When the read left the original location.
    pub(crate) sent: Time,
    /// When it arrived at the new location.
    pub(crate) arrived: Time,
    pub(crate) reason: RedirectionReason,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RedirectionReason {
    /// The client sent a hedged copy because there was no response yet.
    Hedged,
    /// The location was down because of a fault.
    Down {
        /// The position of the fault in the case's list.
        fault: u16,
        /// The start of the fault.
        since: Time,
    },
}

impl ServingLocation {
    /// Determines the serving location from the trace.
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

        // Each detour ends when the next one begins.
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

/// The redirection in a trace step, if any. The time of arrival is filled in later.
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
