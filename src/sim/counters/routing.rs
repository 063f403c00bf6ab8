//! Tracks how replica reads are routed and how long they wait for lagging replicas.

use serde::{Deserialize, Serialize};

use edgelag_base::Duration;

use super::{Fraction, merge_fields, weighted};

/// Routing counters for reads not served from a cache, including failed reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct RoutingCounters {
    /// The fraction of reads that ended up at the primary or leader.
    pub at_primary: Fraction,
    /// Reads that waited for a replica to catch up.
    pub waiting: u64,
    /// Total catch-up wait, in nanoseconds.
    pub waited_nanos: u128,
}

merge_fields!(RoutingCounters {
    at_primary,
    waiting,
    waited_nanos
});

impl RoutingCounters {
    /// Records a read's catch-up wait. The read itself is counted separately in
    /// [`RoutingCounters::at_primary`].
    pub(crate) fn count_wait(&mut self, wait: Duration, weight: u64) {
        self.waiting += weight;
        self.waited_nanos += weighted(wait.as_nanos(), weight);
    }
}
