//! Conditions that determine whether a case reports a metric and whether the value is meaningful.

/// The feature that a case needs in order to report a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Prerequisite {
    /// The metric needs no optional feature.
    Nothing,
    /// Configured pricing.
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
    /// A way to lose committed writes, such as a disk failure or a failover.
    WriteLoss,
    /// A location with servers.
    Servers,
    /// A location with servers or a bandwidth-limited link.
    ServersOrLink,
    /// A flow with a failure mode that the metric counts.
    FlowFailures,
    /// A flow step with retries.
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
    /// Any run that reports the metric tests it.
    AnyTraffic,
    /// The run needs writes, because the metric compares observed values against written ones.
    Writes,
    /// The run needs a workload or fault that threatens the guarantee, such as a failover for
    /// durability. Runs without such a hazard must emit no rows for the metric.
    Hazards,
    /// The run needs both writes and a hazard, as session guarantees do.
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

    /// Returns true if the metric is tested only when a workload or fault threatens its guarantee.
    /// For such a metric, a run with no rows counts as untested.
    pub fn needs_hazards(self) -> bool {
        match self {
            TestedBy::Hazards | TestedBy::WritesAndHazards => true,
            TestedBy::AnyTraffic | TestedBy::Writes => false,
        }
    }
}
