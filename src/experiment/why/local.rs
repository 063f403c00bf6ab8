//! Reads that a local cache answered, and the earlier reads that had brought the values there.

use super::routing::ServingLocation;
use edgelag_core::base::{LocationIx, Time};
use edgelag_core::truth::AnswerSource;
use edgelag_world::{RequestTrace, Step, StepKind};

/// The entry of a local cache that answered a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LocalEntry {
    /// The location of the cache.
    pub at: LocationIx,
    /// When it was stored.
    pub since: Time,
    /// When it expires.
    pub expires: Time,
    /// The read that brought the value.
    by: RequestTrace,
    /// How the edge cache answered that read: the number of the sub-cache, and the source.
    edge_answer: (u16, AnswerSource),
}

/// The entry of the local cache that answered a read; `None` if no local cache did.
pub fn local_entry(read: RequestTrace, steps: &[Step]) -> Option<LocalEntry> {
    let mut earlier_steps = steps.iter().rev();
    let cache = earlier_steps.find_map(|step| match step.what {
        StepKind::LocalHit { trace_id, at, sub } if trace_id == read => Some((at, sub)),
        _ => None,
    })?;
    earlier_steps.find_map(|step| match step.what {
        StepKind::StoredLocally {
            trace_id: by,
            at,
            sub,
            edge_sub,
            source,
            expires,
            ..
        } if (at, sub) == cache => Some(LocalEntry {
            at,
            since: step.at,
            expires,
            by,
            edge_answer: (edge_sub, source),
        }),
        _ => None,
    })
}

/// The read by which a value came from the edge cache, and how the edge cache answered it: the read
/// itself or, if a local cache answered it, the earlier read that had brought the value there.
pub(super) fn read_at_edge(
    served: &ServingLocation,
    answer: (u16, AnswerSource),
    steps: &[Step],
) -> (ServingLocation, (u16, AnswerSource)) {
    match local_entry(served.trace_id, steps) {
        Some(LocalEntry {
            since,
            by,
            edge_answer,
            ..
        }) => (
            ServingLocation {
                trace_id: by,
                left: since,
                ..served.clone()
            },
            edge_answer,
        ),
        None => (served.clone(), answer),
    }
}
