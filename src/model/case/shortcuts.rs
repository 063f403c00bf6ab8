//! Decides which fast paths are safe for a case, based on the [`ExecutionConstraints`] that its
//! features impose.

use edgelag_base::NamespaceIx;

use super::Case;
use super::constraints::{ExecutionConstraint, ExecutionConstraints};

/// Caps how many groups the keys are split into for parallel simulation. Each group regenerates the
/// arrivals for all keys, about 10% of a trial's work, so more groups would barely help (Amdahl's
/// law).
const MAX_KEY_GROUPS: usize = 8;

/// Keeps the write log under 200 MB when writes are simulated ahead of reads. The log takes about
/// 80 bytes per write per replica.
const MAX_LOGGED_REPLICA_WRITES: f64 = 2e6;

impl Case {
    /// Returns true if reads and writes must be interleaved in time order, either because a feature
    /// requires it or because simulating all writes first would take too much memory.
    pub fn needs_time_order(&self) -> bool {
        let constraints = ExecutionConstraints::for_case(self);
        constraints.has(ExecutionConstraint::TimeOrder)
            || constraints.has(ExecutionConstraint::TimeOrderPerKey)
            || self.expected_replica_writes() > MAX_LOGGED_REPLICA_WRITES
    }

    /// Returns the expected writes per trial, counting each write once per replica.
    fn expected_replica_writes(&self) -> f64 {
        let mut per_second = 0.0;
        for clients in &self.client_groups {
            let replicas = self.namespaces[clients.namespace].placement.count();
            per_second += clients.writes_per_second() * f64::from(replicas);
        }
        per_second * self.simulated_span().as_secs_f64()
    }

    /// Returns true if a request for one key can evict other keys from a cache, which rules out
    /// simulating reads one key at a time.
    pub fn keys_interact(&self) -> bool {
        ExecutionConstraints::for_case(self).has(ExecutionConstraint::KeysTogetherInCaches)
    }

    /// Returns true if a key can be simulated without the reads of other keys. Writes to other keys
    /// are still simulated.
    pub fn keys_are_independent(&self) -> bool {
        let constraints = ExecutionConstraints::for_case(self);
        !constraints.has(ExecutionConstraint::TimeOrder)
            && !constraints.has(ExecutionConstraint::KeysTogetherInCaches)
    }

    /// Returns true if a write to the namespace can be simulated on its own, with nothing but the
    /// network and the replication policy.
    pub fn can_isolate_writes(&self, index: NamespaceIx) -> bool {
        let mut constraints = ExecutionConstraints::for_environment(self);
        constraints |= ExecutionConstraints::for_namespace(self, index);
        !constraints.has(ExecutionConstraint::TimeOrder)
    }

    /// Returns the number of key groups that can be simulated independently, up to `threads`.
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
