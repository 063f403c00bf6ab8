//! Correlates the waits of one request at several replicas.
//!
//! Replicas that get the same requests are busy at the same moments, so the fastest of three isn't
//! as fast as independent queues would suggest. The truth lies between independent waits and equal
//! ones. Optimistic trials use the former, and pessimistic trials the latter.

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, KeyId, NamespaceIx, Time};
use edgelag_model::case::Resource;

use crate::trial::sample::SampleWeightKey;

/// A request reaches all replicas within this time.
const MAX_AGE: Duration = Duration::from_millis(500);

/// Replicas whose utilizations differ by more than this have different waits.
const UTILIZATION_TOLERANCE: f64 = 0.03;

/// The latest random wait of each key.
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
    /// Returns the wait that the key just had at an equally busy replica, or else its `own`.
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
