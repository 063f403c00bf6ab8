//! Sampling skips operations, which breaks any feature that depends on them. This module lists
//! those features.
//!
//! `constraints.rs` detects the blockers in a case, and `plan/eligibility.rs` decides whether
//! they actually prevent sampling.

/// A dimension along which sampling skips work.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SamplingDimension {
    /// Skips most keys, as every sampled run does.
    Keys,
    /// Skips most hot-key reads that don't trigger a fetch.
    HotReads,
    /// Skips most of the steady-state time.
    Time,
    /// Undersamples periods without writes relative to periods with writes.
    QuietTime,
}

edgelag_base::named! {
    /// A feature that depends on operations that sampling would skip.
    ///
    /// If several blockers apply, only the first is reported. Each name is the feature's TOML key,
    /// relative to its client table, its namespace table, or the scenario root. `*` is a wildcard.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum SamplingBlocker {
        Trace = "trace",
        ClosedLoop = "arrivals.closed",
        SeveralKeys = "steps",
        IndependentKeys = "steps",
        ShuffledItems = "keys.shuffled",
        LatestKeys = "keys.popularity",
        StickyRoutes = "sessions.sticky",
        PrimaryAfterWrite = "primary_after_write",
        LogToken = "token",
        RetryBudget = "retries.budget",
        DailyLimits = "price.list",
        Tags = "cache.*.purge.by",
        SharedConfirmations = "replication.consensus.reads",
        ReadsInLog = "replication.*.reads",
        LogPositions = "replication.*",
        MessageOrder = "replication",
        GroupedMessages = "replication",
        HybridClocks = "conflicts.hybrid-clock",
        UseCounts = "*.capacity.eviction",
        Sessions = "sessions",
        WritesOnMiss = "write_on_miss",
        Steps = "steps",
        HedgedReads = "hedge",
        MeasuredHedges = "replication.quorum.hedge",
        AccessDelay = "access",
        ReadRepair = "replication.*.read_repair",
        UnevenArrivals = "arrivals",
        Merging = "conflicts",
        LastingGaps = "replication.*.writes_to",
        ForgottenDeletes = "replication.*.anti_entropy.tombstones",
        RandomFaults = "fault.*.rate",
        AbsentValues = "keys",
        LostDisks = "fault.*.disk",
        EvictionHistory = "*.capacity",
    }
}

impl SamplingBlocker {
    /// Returns true if this feature can prevent sampling along `dimension`.
    pub fn blocks(self, dimension: SamplingDimension) -> bool {
        use SamplingBlocker as D;
        use SamplingDimension::{HotReads, Keys, QuietTime, Time};

        let blocked_dimensions: &[SamplingDimension] = match self {
            D::Trace
            | D::ClosedLoop
            | D::SeveralKeys
            | D::ShuffledItems
            | D::LatestKeys
            | D::StickyRoutes
            | D::PrimaryAfterWrite
            | D::LogToken
            | D::RetryBudget
            | D::DailyLimits
            | D::SharedConfirmations
            | D::MessageOrder
            | D::GroupedMessages
            | D::HybridClocks
            | D::UseCounts => &[Keys],
            D::ReadsInLog => &[Keys, HotReads],
            D::Steps | D::HedgedReads | D::MeasuredHedges | D::AccessDelay | D::ReadRepair => {
                &[HotReads]
            }
            D::LogPositions | D::Tags | D::IndependentKeys => &[Keys, QuietTime],
            D::AbsentValues => &[Time, QuietTime],
            D::Sessions | D::WritesOnMiss => &[HotReads, Time],
            D::UnevenArrivals
            | D::Merging
            | D::LastingGaps
            | D::ForgottenDeletes
            | D::RandomFaults
            | D::LostDisks
            | D::EvictionHistory => &[Time],
        };
        blocked_dimensions.contains(&dimension)
    }

    /// Returns a verb phrase, such as "replays a trace", whose subject is the client group, namespace,
    /// or scenario.
    pub fn predicate(self) -> &'static str {
        match self {
            Self::Trace => "replays a trace, whose keys have no known rates",
            Self::ClosedLoop => {
                "waits for each response, so its rate depends on the latencies of all keys"
            }
            Self::SeveralKeys => "requests several keys at once, and waits for the slowest",
            Self::IndependentKeys => "has steps in namespaces of different sizes",
            Self::ShuffledItems => "shuffles keys that belong together in flows or partitions",
            Self::LatestKeys => "has popular keys that change with time",
            Self::StickyRoutes => "has users who stay where an operation on any key has moved them",
            Self::PrimaryAfterWrite => "reads from the primary after a write of any key",
            Self::LogToken => "has a token with a position in the log of all keys",
            Self::RetryBudget => "shares a retry budget across all keys",
            Self::DailyLimits => "has daily limits, which count the requests for all keys",
            Self::Tags => "purges by tags, so a write removes other keys",
            Self::SharedConfirmations => "batches leader confirmations across all keys",
            Self::ReadsInLog => "puts the reads of all keys into its log",
            Self::LogPositions => {
                "lets reads depend on how far a replica is behind in the log of all keys"
            }
            Self::MessageOrder => {
                "sends writes in order over a lossy link, where a lost write holds up all keys"
            }
            Self::GroupedMessages => {
                "forwards writes in order over links with high jitter relative to their delay"
            }
            Self::HybridClocks => "has hybrid clocks so skewed that writes to any key advance them",
            Self::UseCounts => "evicts by a policy that depends on the very next miss of any key",
            Self::Sessions => {
                "has sessions, whose guarantees are checked against all reads since the start"
            }
            Self::WritesOnMiss => "writes after a miss, so any read can change the store",
            Self::Steps => "has flows, in which even a hit leads to a write or to another cache",
            Self::HedgedReads => "hedges reads, so even a quick one can change later ones",
            Self::MeasuredHedges => "hedges after a latency quantile across all reads",
            Self::AccessDelay => "has reads that a purge can overtake in flight",
            Self::ReadRepair => "repairs replicas during reads",
            Self::UnevenArrivals => "arrives in bursts or at fixed intervals",
            Self::Merging => "merges writes, so a value depends on all earlier ones",
            Self::LastingGaps => "has replicas that lack a write until its key is used again",
            Self::ForgottenDeletes => "forgets deletes, so values can return at any later time",
            Self::RandomFaults => "has faults at random times",
            Self::AbsentValues => {
                "has expiring values whose share depends on the daily cycle at their home"
            }
            Self::LostDisks => "loses disks, with writes of any age",
            Self::EvictionHistory => "has caches whose evictions depend on much earlier reads",
        }
    }
}
