//! Sampling skips operations, which breaks any feature that depends on them. This module lists
//! those features and a workaround for each.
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

/// The user-facing explanation of a [`SamplingBlocker`].
pub struct BlockerDescription {
    /// A verb phrase, such as "replays a trace", whose subject is the client group, namespace, or
    /// scenario.
    pub predicate: &'static str,
    /// A workaround and its effect on the results.
    pub fix: &'static str,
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

    #[expect(clippy::too_many_lines, reason = "a table of texts")]
    pub fn explain(self) -> BlockerDescription {
        let (predicate, fix) = match self {
            SamplingBlocker::Trace => (
                "replays a trace, whose keys have no known rates",
                "fit rates and popularity with `edgelag calibrate`; they lack the bursts of the \
                 trace",
            ),
            SamplingBlocker::ClosedLoop => (
                "waits for each response, so its rate depends on the latencies of all keys",
                "set the rate with `arrivals.poisson`; slow responses then no longer reduce the \
                 load",
            ),
            SamplingBlocker::SeveralKeys => (
                "requests several keys at once, and waits for the slowest",
                "request one key at a time, at a proportionally higher rate; hits and stale reads \
                 stay the same, but latencies are per key",
            ),
            SamplingBlocker::IndependentKeys => (
                "has steps in namespaces of different sizes",
                "start with the largest namespace and only read a small one, or give each \
                 namespace its own client; latencies are then per step",
            ),
            SamplingBlocker::ShuffledItems => (
                "shuffles keys that belong together in flows or partitions",
                "remove `shuffled`; all clients then have the same popular keys",
            ),
            SamplingBlocker::LatestKeys => (
                "has popular keys that change with time",
                "use `popularity.zipf`; keys then stay popular, so more reads hit",
            ),
            SamplingBlocker::StickyRoutes => (
                "has users who stay where an operation on any key has moved them",
                "set `sticky = false`; users then return home after each operation",
            ),
            SamplingBlocker::PrimaryAfterWrite => (
                "reads from the primary after a write of any key",
                "remove `primary_after_write`; fewer reads then reach the primary, and more are \
                 stale",
            ),
            SamplingBlocker::LogToken => (
                "has a token with a position in the log of all keys",
                "set `token.covers = \"key\"`; a read then waits only for the writes of its key",
            ),
            SamplingBlocker::RetryBudget => (
                "shares a retry budget across all keys",
                "remove `retries.budget`; an outage then causes more retries",
            ),
            SamplingBlocker::Tags => (
                "purges by tags, so a write removes other keys",
                "set `purge.by = \"key\"`; more reads then hit",
            ),
            SamplingBlocker::SharedConfirmations => (
                "batches leader confirmations across all keys",
                "set `reads = \"lease\"`; reads stay fresh, but save one to two round trips to a \
                 majority",
            ),
            SamplingBlocker::ReadsInLog => (
                "puts the reads of all keys into its log",
                "set `reads = \"lease\"`; reads stay fresh, but save a round trip to a majority",
            ),
            SamplingBlocker::LogPositions => (
                "lets reads depend on how far a replica is behind in the log of all keys",
                "use `reads = \"local\"` or backups without `bounds`; reads then never wait, but \
                 nothing limits their staleness",
            ),
            SamplingBlocker::MessageOrder => (
                "sends writes in order over a lossy link, where a lost write holds up all keys",
                "replace the loss with a fault that slows the link; delays then do not vary",
            ),
            SamplingBlocker::GroupedMessages => (
                "forwards writes in order over links with high jitter relative to their delay",
                "set `network.jitter` to a constant, such as the p99 of the jitter; writes then no \
                 longer wait for slow ones before them",
            ),
            SamplingBlocker::HybridClocks => (
                "has hybrid clocks so skewed that writes to any key advance them",
                "use `conflicts.clock`; more writes then lose to older ones",
            ),
            SamplingBlocker::UseCounts => (
                "evicts by a policy that depends on the very next miss of any key",
                "set `eviction = \"s3-fifo\"` or `\"lru\"`; the hit ratio then differs by a few \
                 points",
            ),
            SamplingBlocker::Sessions => (
                "has sessions, whose guarantees are checked against all reads since the start",
                "remove `sessions`, and test the guarantees with a shorter duration",
            ),
            SamplingBlocker::WritesOnMiss => (
                "writes after a miss, so any read can change the store",
                "replace `write_on_miss` with `writes` with `expires`; their rate is then fixed",
            ),
            SamplingBlocker::Steps => (
                "has flows, in which even a hit leads to a write or to another cache",
                "move most reads to clients without steps; only the others then count as flows",
            ),
            SamplingBlocker::HedgedReads => (
                "hedges reads, so even a quick one can change later ones",
                "remove `hedge`; the slowest reads then take longer",
            ),
            SamplingBlocker::MeasuredHedges => (
                "hedges after a latency quantile across all reads",
                "set `hedge` to a time; it then no longer follows the latencies",
            ),
            SamplingBlocker::AccessDelay => (
                "has reads that a purge can overtake in flight",
                "remove `access`; latencies then start at the location",
            ),
            SamplingBlocker::ReadRepair => (
                "repairs replicas during reads",
                "turn read repair off; more reads are then stale",
            ),
            SamplingBlocker::UnevenArrivals => (
                "arrives in bursts or at fixed intervals",
                "use `arrivals.poisson` with a `peak`, or end the trial after the first burst",
            ),
            SamplingBlocker::Merging => (
                "merges writes, so a value depends on all earlier ones",
                "set `conflicts = \"arrival\"`; concurrent updates are then lost",
            ),
            SamplingBlocker::LastingGaps => (
                "has replicas that lack a write until its key is used again",
                "send writes to all replicas, and add `hints` or a repair queue; fewer reads are \
                 then stale",
            ),
            SamplingBlocker::ForgottenDeletes => (
                "forgets deletes, so values can return at any later time",
                "remove `tombstones`; deleted values then never return",
            ),
            SamplingBlocker::RandomFaults => (
                "has faults at random times",
                "give each fault a time with `at`; results then hold for that many faults",
            ),
            SamplingBlocker::AbsentValues => (
                "has expiring values whose share depends on the daily cycle at their home",
                "remove `expires`; values then stay until they are deleted",
            ),
            SamplingBlocker::LostDisks => (
                "loses disks, with writes of any age",
                "keep the disks; no write is then lost with them",
            ),
            SamplingBlocker::EvictionHistory => (
                "has caches whose evictions depend on much earlier reads",
                "set `eviction = \"lru\"`; the hit ratio then differs by a few points",
            ),
        };
        BlockerDescription { predicate, fix }
    }
}
