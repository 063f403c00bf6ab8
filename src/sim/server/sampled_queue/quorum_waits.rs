//! Correlates a request's queueing delays across replicas.
//!
//! Replicas that serve the same requests are busy at the same time, so independent queues would
//! overstate the benefit of taking the fastest of three responses. The true correlation lies
//! between two extremes: optimistic trials use independent waits, and pessimistic trials use
//! identical waits at similarly loaded replicas.

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_model::case::Resource;

use crate::trial::sample::SampleWeightKey;

/// The time within which a request is assumed to reach all replicas.
const MAX_AGE: Duration = Duration::from_millis(500);

/// A replica reuses another's queueing delay only if their utilizations are this close.
const UTILIZATION_TOLERANCE: f64 = 0.03;

/// Caches a recently drawn queueing delay per key, for the key's other replicas to reuse.
#[derive(Default)]
pub(in crate::server) struct QuorumWaits(FxHashMap<(NamespaceIx, KeyId), RandomWait>);

#[derive(Clone, Copy)]
pub(super) struct RandomWait {
    pub(super) resource: Resource,
    pub(super) at: Time,
    pub(super) utilization: f64,
    pub(super) seconds: f64,
}

impl QuorumWaits {
    /// Returns the wait, in seconds, that this key recently saw at another replica with similar
    /// utilization. Falls back to `local_wait` if there is none.
    pub(super) fn correlate(&mut self, request: SampleWeightKey, local_wait: RandomWait) -> f64 {
        let latest = self
            .0
            .entry((request.namespace, request.key))
            .or_insert(local_wait);
        if latest.resource == local_wait.resource || local_wait.at.since(latest.at) > MAX_AGE {
            *latest = local_wait;
        }

        if (latest.utilization - local_wait.utilization).abs() <= UTILIZATION_TOLERANCE {
            latest.seconds
        } else {
            local_wait.seconds
        }
    }
}
