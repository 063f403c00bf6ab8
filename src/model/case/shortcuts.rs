//! Which shortcuts the simulation of a case may take. Each decision follows from the [`ExecutionConstraints`] of
//! its features.

use super::Case;
use super::constraints::{ExecutionConstraint, ExecutionConstraints};

/// Every group of keys has to draw the arrivals of all keys, which is about a tenth of the work of
/// a trial. So more groups than this would gain little.
const MAX_KEY_GROUPS: usize = 8;

/// If writes are simulated before reads, their log takes about 80 bytes for each write and replica.
/// This limit keeps it below 200 MB.
const MAX_LOGGED_REPLICA_WRITES: f64 = 2e6;

impl Case {
    /// Whether reads and writes have to be simulated together, in order of time. Otherwise all
    /// writes can be simulated before all reads, and their log fits into memory.
    pub fn needs_time_order(&self) -> bool {
        let constraints = ExecutionConstraints::for_case(self);
        constraints.has(ExecutionConstraint::TimeOrder)
            || constraints.has(ExecutionConstraint::TimeOrderPerKey)
            || self.expected_replica_writes() > MAX_LOGGED_REPLICA_WRITES
    }

    /// The expected number of writes in a trial, each times the replicas of its namespace.
    fn expected_replica_writes(&self) -> f64 {
        let mut per_second = 0.0;
        for clients in &self.client_groups {
            let replicas = self.namespaces[clients.namespace].placement.count();
            per_second += clients.writes_per_second() * f64::from(replicas);
        }
        per_second * self.simulated_span().as_secs_f64()
    }

    /// Whether a request for one key can remove other keys from a cache. If so, reads cannot be
    /// simulated key by key.
    pub fn keys_interact(&self) -> bool {
        ExecutionConstraints::for_case(self).has(ExecutionConstraint::KeysTogetherInCaches)
    }

    /// Whether one key can be simulated without the reads of all other keys. The writes of the
    /// other keys are still simulated.
    pub fn keys_are_independent(&self) -> bool {
        let constraints = ExecutionConstraints::for_case(self);
        !constraints.has(ExecutionConstraint::TimeOrder)
            && !constraints.has(ExecutionConstraint::KeysTogetherInCaches)
    }

    /// The number of groups of keys, at most `threads`, whose operations can be simulated apart.
    pub fn key_groups(&self, threads: usize) -> usize {
        let constraints = ExecutionConstraints::for_case(self);
        if constraints.has(ExecutionConstraint::KeysTogether)
            || constraints.has(ExecutionConstraint::KeysTogetherInCaches)
        {
            return 1;
        }

        threads.clamp(1, MAX_KEY_GROUPS)
    }
}
