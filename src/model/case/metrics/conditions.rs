//! The conditions under which a metric has a value, and under which that value is meaningful.

/// The feature that a case needs in order to report a metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Prerequisite {
    /// No optional feature.
    Nothing,
    /// A price.
    Price,
    /// A scheduled fault, a peak, or a cold start anywhere in the case.
    Incidents,
    /// Caches of any tier.
    Caches,
    /// Caches or replicas that poll.
    Polling,
    /// Purges of edge caches.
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
    /// Writes that are ordered by timestamp.
    Clocks,
    /// A way to lose committed writes, such as a disk failure or a failover.
    WriteLoss,
    /// A location with servers.
    Servers,
    /// A location with servers or a link.
    ServersOrLink,
    /// A flow that can fail for a cause that the metric counts.
    FlowFailures,
    /// A flow step with retries.
    FlowRetries,
    /// A flow step with a fallback.
    FlowFallbacks,
    /// A flow step that requires a version that changes.
    FlowChanges,
}

/// What must happen in a run before a metric can show a bad value. Without it, a threshold on the
/// metric is untested and doesn't pass.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TestedBy {
    /// Any run that reports the metric tests it.
    AnyTraffic,
    /// Writes, because the metric compares what operations see with what was written.
    Writes,
    /// A workload or fault that puts a guarantee at risk, such as a failover for durability. The
    /// metric must have no rows in runs without one.
    Hazards,
    /// Both, as for session guarantees.
    WritesAndHazards,
}

impl TestedBy {
    /// Whether a run without writes leaves the metric untested.
    pub fn needs_writes(self) -> bool {
        match self {
            TestedBy::Writes | TestedBy::WritesAndHazards => true,
            TestedBy::AnyTraffic | TestedBy::Hazards => false,
        }
    }

    /// Whether a run without rows for the metric leaves it untested.
    pub fn needs_hazards(self) -> bool {
        match self {
            TestedBy::Hazards | TestedBy::WritesAndHazards => true,
            TestedBy::AnyTraffic | TestedBy::Writes => false,
        }
    }
}
