//! Where the reads that reach the replicas go, and how long they wait there.

use serde::{Deserialize, Serialize};

use edgelag_base::Duration;

use super::{Fraction, merge_fields, weighted};

/// The reads that no cache has answered, including those that fail.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct RoutingCounters {
    /// Those that ended at the primary or leader, among all.
    pub at_primary: Fraction,
    /// Those that waited for a replica to catch up.
    pub waiting: u64,
    /// The sum of their waits, in nanoseconds.
    pub waited_nanos: u128,
}

merge_fields!(RoutingCounters {
    at_primary,
    waiting,
    waited_nanos
});

impl RoutingCounters {
    /// Records the wait of a read, which is also counted in [`RoutingCounters::at_primary`].
    pub(crate) fn count_wait(&mut self, wait: Duration, weight: u64) {
        self.waiting += weight;
        self.waited_nanos += weighted(wait.as_nanos(), weight);
    }
}
