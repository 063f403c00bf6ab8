//! Reads that a local cache answered, and the earlier reads that had brought the values there.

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
    pub(super) by: RequestTrace,
    /// The number of the sub-cache of the edge that this read reached.
    pub(super) edge_sub: u16,
    /// How the edge cache answered it.
    pub edge_source: AnswerSource,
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
            edge_sub,
            edge_source: source,
        }),
        _ => None,
    })
}
