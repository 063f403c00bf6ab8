//! Defines arrivals: operations that have been generated, by a client or by sampling, but haven't
//! started yet.

use rand::RngExt;

use edgelag_base::{ClientGroupIx, KeyId, LocationIx, Rng, RngStream, Time};
use edgelag_model::case::Namespace;
use edgelag_model::workload::OpKind;

use crate::event::priority;
use crate::event_queue::Priority;
use crate::trial::streams::StreamLabel;

/// An operation that is about to start. Each arrival has its own RNG stream, which determines its
/// kind, key, and sub-cache.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) at: Time,
    pub(crate) rng_stream: RngStream,
    pub(crate) key: KeyId,
    /// The index of the first-tier sub-cache that handles the operation.
    pub(crate) sub_cache: u16,
    pub(crate) kind: OpKind,
}

impl Arrival {
    /// Returns the priority that breaks ties between simultaneous events. Writes start before
    /// reads.
    pub(crate) fn priority(&self) -> Priority {
        match self.kind {
            OpKind::Write | OpKind::Delete => priority::WRITE_STARTS,
            OpKind::Read | OpKind::Update => priority::READ_STARTS,
        }
    }
}

/// An upcoming arrival, tagged with its client group and location.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NextArrival {
    pub(crate) arrival: Arrival,
    pub(crate) client_group: ClientGroupIx,
    pub(crate) location: LocationIx,
}

const _: () = assert!(size_of::<Arrival>() <= 24);
const _: () = assert!(size_of::<NextArrival>() <= 32);

impl NextArrival {
    /// Returns `true` if both arrivals belong to the same client group and use the same edge cache.
    #[inline]
    pub(crate) fn shares_cache_with(&self, other: &NextArrival) -> bool {
        self.client_group == other.client_group
            && self.location == other.location
            && self.arrival.sub_cache == other.arrival.sub_cache
    }
}

/// Draws a first-tier sub-cache for a read that has no `Arrival`, such as a probe.
pub(crate) fn sub_cache(namespace: &Namespace, rng_stream: RngStream) -> u16 {
    draw_sub_cache(
        namespace,
        &mut StreamLabel::OpParams.stream(rng_stream).rng(),
    )
}

/// Picks a first-tier sub-cache uniformly at random.
#[inline]
pub(crate) fn draw_sub_cache(namespace: &Namespace, rng: &mut Rng) -> u16 {
    match namespace.first_tier_spec() {
        Some(rules) if rules.sub_caches > 1 => rng.random_range(0..rules.sub_caches),
        _ => 0,
    }
}
