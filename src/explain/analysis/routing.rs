//! Determines where a read was served, and how it was routed there.

use edgelag_base::{LocationIx, Time};
use edgelag_sim::{Record, RequestTrace, Step, StepKind};

/// The serving location of a read.
#[derive(Clone, Debug)]
pub(crate) struct ServingLocation {
    /// The trace id of the read or of its hedged copy that was answered first.
    pub(crate) trace_id: RequestTrace,
    pub(crate) at: LocationIx,
    /// When the read arrived.
    pub(crate) arrived: Time,
    /// When the response was sent.
    pub(crate) left: Time,
    /// The redirections on the way.
    pub(crate) detours: Vec<Redirection>,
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
    pub(crate) why: RedirectionReason,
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
    pub(super) fn new(read: &Record, read_id: RequestTrace, steps: &[Step]) -> ServingLocation {
        let copy = steps.iter().find_map(|step| match step.what {
            StepKind::HedgeWon { trace_id, copy } if trace_id == read_id => Some(copy),
            _ => None,
        });
        let served_id = copy.unwrap_or(read_id);
        let mut detours: Vec<Redirection> = steps
            .iter()
            .filter_map(|step| redirection(served_id, step))
            .collect();

        let direct = ServingLocation {
            trace_id: served_id,
            at: read.location,
            arrived: read.begun,
            left: read.ended(),
            detours: Vec::new(),
        };
        if detours.is_empty() {
            return direct;
        }

        let entered = steps.iter().rev().find_map(|step| match step.what {
            StepKind::Entered { trace_id, at } if trace_id == served_id => Some((at, step.at)),
            _ => None,
        });
        let left = steps.iter().rev().find_map(|step| match step.what {
            StepKind::Served { trace_id, .. } if trace_id == served_id => Some(step.at),
            _ => None,
        });
        let (at, arrived) = entered.unwrap_or((direct.at, direct.arrived));

        // Each detour ends when the next one begins.
        let mut end = arrived;
        for detour in detours.iter_mut().rev() {
            detour.arrived = end;
            end = detour.sent;
        }

        ServingLocation {
            at,
            arrived,
            left: left.unwrap_or(direct.left),
            detours,
            ..direct
        }
    }
}

/// The redirection in a trace step, if any. The time of arrival is filled in later.
fn redirection(request: RequestTrace, step: &Step) -> Option<Redirection> {
    let sent = step.at;
    match step.what {
        StepKind::Hedged { copy, from, to, .. } if copy == request => Some(Redirection {
            from,
            to,
            sent,
            arrived: sent,
            why: RedirectionReason::Hedged,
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
            why: RedirectionReason::Down { fault, since },
        }),
        _ => None,
    }
}
