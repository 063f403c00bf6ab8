//! Conditions that determine whether a case reports a metric and whether the value is meaningful.

/// The feature that a case needs in order to report a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Prerequisite {
    /// The metric has no prerequisite.
    Nothing,
    /// The metric needs prices.
    Price,
    /// A scheduled fault, a peak, or a cold start anywhere in the case.
    Incidents,
    /// Caches of any tier.
    Caches,
    /// Caches or replicas that poll.
    Polling,
    /// Edge cache purging.
    EdgePurges,
    /// Edge caches with limited capacity.
    BoundedCaches,
    /// Edge caches with limited capacity, simulated long enough to fill up.
    FilledCaches,
    /// Clients with sessions.
    Sessions,
    /// A primary or leader.
    Leader,
    /// A leader or session tokens, which can make reads wait.
    LeaderOrTokens,
    /// Timestamp-ordered writes.
    Clocks,
    /// The case can lose committed writes, as in a disk failure or failover.
    WriteLoss,
    /// A location with servers.
    Servers,
    /// A location with servers or a bandwidth-limited link.
    ServersOrLink,
    /// A flow can fail in a way that the metric counts.
    FlowFailures,
    /// Requires a flow step with retries.
    FlowRetries,
    /// A flow step with a fallback.
    FlowFallbacks,
    /// A flow step with a version requirement on keys that clients write.
    FlowChanges,
}

/// The conditions that a run must exercise for a metric to reveal a problem. If they never occur, a
/// threshold on the metric is untested instead of passing vacuously.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TestedBy {
    /// The metric needs no special conditions.
    AnyTraffic,
    /// The run needs writes, because the metric compares observed values against written ones.
    Writes,
    /// The run needs a workload or fault that threatens the guarantee, such as a failover for
    /// durability. Runs without such a hazard must emit no rows for the metric.
    Hazards,
    /// The run needs both writes and a threat to the guarantee. Used for session guarantees.
    WritesAndHazards,
}

impl TestedBy {
    /// Returns true if a run without writes leaves the metric untested.
    pub fn needs_writes(self) -> bool {
        match self {
            TestedBy::Writes | TestedBy::WritesAndHazards => true,
            TestedBy::AnyTraffic | TestedBy::Hazards => false,
        }
    }

    /// Returns true if the metric is meaningful only when the workload or a fault could cause a
    /// violation. If such a metric has no rows, it counts as untested.
    pub fn needs_hazards(self) -> bool {
        match self {
            TestedBy::Hazards | TestedBy::WritesAndHazards => true,
            TestedBy::AnyTraffic | TestedBy::Writes => false,
        }
    }
}
