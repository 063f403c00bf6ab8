//! Determines which simulation shortcuts are unsafe because a feature couples operations.
//!
//! For example, keys can normally run on separate threads, but under a shared quota of 100 requests
//! per second, a request for one key can throttle another. `shortcuts.rs` enables every shortcut
//! that no constraint forbids.
//!
//! A missing constraint silently corrupts results, so this module destructures structs exhaustively
//! (no `..`), making a new field a compile error. Either derive a constraint from the field, or
//! bind it to `_` and explain why it causes no coupling. When in doubt, add the constraint: it only
//! costs run time.
//!
//! Classify each new field for sampling, too:
//!
//! - Add a [`SamplingBlocker`] unless the feature stays accurate when most keys are skipped,
//!   hot-key hits are thinned, and only some time windows run. Fields described below as
//!   per-operation or per-key meet this condition.
//! - If the field prolongs an operation's effects, include that time in the sampling margin, the
//!   unmeasured time simulated around each window (`plan/sampling/margin.rs`).
//! - Add a [`NonPoissonCause`] unless requests still reach each queue one at a time, at a constant
//!   rate, and independently of earlier outcomes.

use std::ops::BitOrAssign;

use edgelag_base::{NamespaceIx, Probability, Time};

use self::ExecutionConstraint::{KeysTogether, KeysTogetherInCaches, TimeOrder, TimeOrderPerKey};
use self::NonPoissonCause::{Bursts, Feedback, Irregularity, Variation};
use super::sampling_blockers::{SamplingBlocker, SamplingDimension};
use super::{
    Case, ChangeStream, ClientGroup, ClientGroupKeys, Namespace, NamespacePlan, Plan, Token,
    TokenScope, Trace, TrafficStream, UpperTier, UserSessions,
};
use crate::cache::{Capacity, EvictionSpec, PurgeBy, PurgeSpec, Tier, TierSpec};
use crate::conflicts::{ConflictsSpec, Retries, UpdatesSpec};
use crate::faults::{Fault, FaultSchedule};
use crate::quota::QuotaSpec;
use crate::replication::{Coupling, Policy, ReadPath};
use crate::workload::{ArrivalProcess, OpKind};

/// An ordering or threading requirement that disables a simulation shortcut.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ExecutionConstraint {
    /// Reads and writes must run in time order across all keys. Writes can't run in a separate
    /// first pass, and the `why` command can't skip other keys' reads when it traces a key.
    TimeOrder,
    /// Reads and writes must run in time order within each key. Writes can't run in a separate
    /// first pass.
    TimeOrderPerKey,
    /// All keys must run on one thread, because operations on different keys interact.
    KeysTogether,
    /// Like [`ExecutionConstraint::KeysTogether`], but the keys interact by evicting or purging
    /// each other's cache entries. Even within one location, reads can't be simulated one key at a
    /// time.
    KeysTogetherInCaches,
}

/// A reason that a queue's arrivals aren't an open-loop Poisson process, ordered from least to most
/// severe.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum NonPoissonCause {
    /// Arrivals are nearly independent, but their rate may vary. The sampled queue model accounts for this.
    Variation,
    /// The arrival rate varies by an amount that can't be predicted without simulating.
    Surges,
    /// Arrivals are correlated, which doesn't matter while the queue has idle servers.
    Irregularity,
    /// Long waits trigger extra requests. This feedback can't occur while the queue has idle
    /// servers.
    Feedback,
    /// Arbitrarily many requests can arrive at once.
    Bursts,
}

/// The constraints for clients whose later requests depend on response latency.
const REACTS_TO_LATENCY: &[ExecutionConstraint] = &[TimeOrder, KeysTogether];

/// The constraints, sampling blockers, and non-Poisson causes for all or part of a case. Use `|=`
/// to merge two sets.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExecutionConstraints {
    /// A bitset indexed by [`ExecutionConstraint`].
    bits: u32,
    /// A bitset indexed by [`SamplingBlocker`].
    blockers: u64,
    /// The first feature recorded per [`NonPoissonCause`], as a noun phrase such as "hedged reads".
    /// User-facing messages print it after "with".
    non_poisson_features: [Option<&'static str>; 5],
}

impl ExecutionConstraints {
    pub(super) fn has(self, constraint: ExecutionConstraint) -> bool {
        self.bits & (1 << constraint as u32) != 0
    }

    /// Iterates over the recorded blockers that can prevent sampling along `dimension`.
    pub fn blockers_for(
        self,
        dimension: SamplingDimension,
    ) -> impl Iterator<Item = SamplingBlocker> {
        SamplingBlocker::ALL.into_iter().filter(move |&blocker| {
            self.blockers & (1 << blocker as u32) != 0 && blocker.blocks(dimension)
        })
    }

    pub(super) fn has_non_poisson_cause(self, cause: NonPoissonCause) -> bool {
        self.non_poisson_features[cause as usize].is_some()
    }

    /// Returns the feature responsible for the most severe [`NonPoissonCause`], ignoring causes
    /// below `min_severity`.
    pub(super) fn worst_non_poisson_feature(
        self,
        min_severity: NonPoissonCause,
    ) -> Option<&'static str> {
        self.non_poisson_features
            .into_iter()
            .skip(min_severity as usize)
            .flatten()
            .next_back()
    }

    fn mark_non_poisson(&mut self, cause: NonPoissonCause, feature: &'static str) {
        self.non_poisson_features[cause as usize].get_or_insert(feature);
    }

    fn add_blocker(&mut self, blocker: SamplingBlocker) {
        self.blockers |= 1 << blocker as u32;
    }

    fn require(&mut self, constraints: &[ExecutionConstraint]) {
        for &constraint in constraints {
            self.bits |= 1 << constraint as u32;
        }
    }
}

impl BitOrAssign for ExecutionConstraints {
    fn bitor_assign(&mut self, other: ExecutionConstraints) {
        self.bits |= other.bits;
        self.blockers |= other.blockers;
        for (feature, other) in self
            .non_poisson_features
            .iter_mut()
            .zip(other.non_poisson_features)
        {
            *feature = feature.or(other);
        }
    }
}

// Case-wide settings.
impl ExecutionConstraints {
    pub(super) fn for_case(case: &Case) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::for_environment(case);
        for index in case.namespace_indices() {
            constraints |= ExecutionConstraints::for_namespace(case, index);
        }
        for client_group in &case.client_groups {
            constraints |= ExecutionConstraints::for_client_group(client_group);
        }
        constraints
    }

    /// Collects the case-wide constraints, excluding those specific to a namespace or client group.
    pub fn for_environment(case: &Case) -> ExecutionConstraints {
        let Case {
            stations,
            bandwidths,
            capacities,
            faults,
            // `for_case` handles each namespace and client group.
            namespaces,
            client_groups: _,
            // Most flow constraints come from each step's client group.
            flows,
            plan,
            // Peaks only add arrival streams to client groups.
            peaks: _,
            // Each message draws its delay and loss from its own RNG stream.
            locations: _,
            network: _,
            // These fields only control which trials run and how they start.
            seed: _,
            starts_cold: _,
            // These fields are derived from `namespaces` and `faults`.
            namespace_by_name: _,
            may_lose_writes: _,
            // These fields don't affect the simulation.
            label: _,
            thresholds: _,
            objective: _,
            featured_metrics: _,
        } = case;
        let Plan {
            // Sampling controls which operations arrive; see below.
            sample,
            // `for_namespace` handles each namespace's plan.
            namespaces: _,
            // Limits can end a trial, but never alter an operation.
            limits: _,
            // These fields only control how many trials run, how they start, and how long they last.
            rounds: _,
            queues_start_at: _,
            warmup: _,
            duration: _,
            is_auto_sized: _,
            extension: _,
            fast_forward: _,
        } = plan;

        let mut constraints = ExecutionConstraints::default();
        // Reads and writes share queues across all keys.
        if !stations.is_empty() || !bandwidths.is_empty() {
            constraints.require(&[TimeOrder, KeysTogether]);
        }

        let tiers = namespaces.iter().flat_map(|namespace| {
            Tier::ALL
                .into_iter()
                .filter_map(|tier| namespace.tier(tier))
        });
        let tier_capacities = tiers.filter_map(|rules| Some(rules.capacity.as_ref()?.get_ref()));
        for capacity in capacities.iter().flatten().chain(tier_capacities) {
            constraints |= ExecutionConstraints::for_capacity(*capacity);
        }
        if flows
            .iter()
            .flat_map(|flow| &flow.steps)
            .any(|step| step.retries.is_some() || step.fallback.is_some())
        {
            constraints.mark_non_poisson(Feedback, "retries");
        }

        for fault in faults {
            constraints |= ExecutionConstraints::for_fault(fault);
        }

        // An update's write starts when its read returns, and can then delay writes to other keys
        // (head-of-line blocking). That couples one key's reads to other keys.
        let keeps_order = |namespace: &Namespace| namespace.policy.keeps_message_order();
        if has_updates(case) && namespaces.iter().any(keeps_order) {
            constraints.require(&[TimeOrder]);
        }

        if !capacities.is_empty() {
            constraints.require(&[KeysTogetherInCaches]);
        }
        // Under sampling, cache state determines which hot-key reads are generated.
        if sample.is_some() {
            constraints.require(&[TimeOrderPerKey]);
        }
        constraints
    }

    /// Collects a fault's sampling restrictions. Its execution constraints come from each affected
    /// namespace's `has_faults` and `may_fail` flags.
    fn for_fault(fault: &Fault) -> ExecutionConstraints {
        let Fault {
            effect,
            schedule,
            // Sampling always simulates a fault and its recovery in full.
            detection_time: _,
            // Not simulated.
            name: _,
            location: _,
            kind: _,
        } = fault;

        let mut constraints = ExecutionConstraints::default();
        if matches!(schedule, FaultSchedule::Random { .. }) {
            constraints.add_blocker(SamplingBlocker::RandomFaults);
        }
        // Load surges when the fault ends, as replicas catch up and caches refill.
        if !matches!(schedule, FaultSchedule::Always) {
            constraints.mark_non_poisson(NonPoissonCause::Surges, "faults");
        }
        if effect.loses_disk() {
            constraints.add_blocker(SamplingBlocker::LostDisks);
        }
        constraints
    }
}

// Namespaces and replicas.
impl ExecutionConstraints {
    pub fn for_namespace(case: &Case, index: NamespaceIx) -> ExecutionConstraints {
        let namespace = &case.namespaces[index];
        let Namespace {
            policy,
            groups,
            local,
            edge,
            upper,
            change_stream,
            conflicts,
            quota,
            price,

            has_faults,
            may_fail,
            catalog,
            updates,

            // Timeouts cause failures, which `may_fail` covers.
            timeout: _,
            write_timeout: _,
            // Catch-up only follows faults, which `has_faults` and `may_fail` cover. Under
            // sampling, a key's missed writes are scaled by the number of keys it represents.
            catch_up: _,
            // `for_environment` covers stations and capacities.
            stations: _,
            sharding: _,
            limited_tiers: _,
            // These fields never change once the first operation starts.
            standby: _,
            placement: _,
            // Back-references to the namespaces and client groups that use this namespace.
            receivers: _,
            client_groups: _,
            // Measuring visibility has no side effects.
            visibility: _,
            // Restarts only shorten faults, which add their own constraints.
            restart_after: _,
            // Not simulated.
            name: _,
            limits: _,
            assumed: _,
            list_ttl: _,
        } = namespace;
        let NamespacePlan {
            starts_at,
            // `for_quota` covers the limits, whatever their initial state.
            exhausted: _,
            // Neither extra traffic at the end nor observing writes couples operations.
            cooldown: _,
            observation: _,
        } = &case.plan.namespaces[index];

        let mut constraints = ExecutionConstraints::for_policy(policy, *has_faults);
        // The risk of a storm is judged by each phase's load, and a random fault has no phase.
        if policy.hedge().is_some() && case.has_random_faults() {
            constraints.mark_non_poisson(Feedback, "hedged reads");
        }
        constraints |= ExecutionConstraints::for_replica_messages(policy, *has_faults);
        constraints |= ExecutionConstraints::for_conflicts(conflicts);
        if let Some(local) = local {
            constraints |= ExecutionConstraints::for_tier(case, local);
        }
        if let Some(edge) = edge {
            constraints |= ExecutionConstraints::for_tier(case, edge);
        }
        if let Some(upper) = upper {
            constraints |= ExecutionConstraints::for_upper_tier(case, upper);
        }
        if let Some(change_stream) = change_stream {
            constraints |= ExecutionConstraints::for_change_stream(change_stream);
        }
        if let Some(quota) = quota {
            constraints |= ExecutionConstraints::for_quota(quota);
        }
        if price.as_ref().is_some_and(|it| it.daily_limits.is_some()) {
            constraints.require(&[TimeOrder, KeysTogether]);
            constraints.add_blocker(SamplingBlocker::DailyLimits);
        }

        if catalog.popularity().is_time_varying() {
            constraints.add_blocker(SamplingBlocker::LatestKeys);
        }
        if catalog.existing_fraction() != Probability::ONE {
            constraints.add_blocker(SamplingBlocker::AbsentValues);
        }
        if matches!(updates, UpdatesSpec::CompareAndSet(_)) && has_updates(case) {
            constraints.mark_non_poisson(Feedback, "compare-and-set");
        }
        if *starts_at == Time::ZERO && namespace.has_caches() {
            constraints.mark_non_poisson(NonPoissonCause::Surges, "caches that start empty");
        }

        // Writes that run ahead of the reads are logged for a single group.
        if groups.indices().len() > 1 {
            constraints.require(&[TimeOrder]);
        }
        if *may_fail {
            constraints.require(&[TimeOrder]);
        }
        constraints
    }

    /// Collects the constraints imposed by replica and coordinator state.
    fn for_policy(policy: &Policy, has_faults: bool) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::default();
        if policy.forgets_deletes() {
            constraints.require(&[TimeOrder]);
            constraints.add_blocker(SamplingBlocker::ForgottenDeletes);
        }
        if policy.repairs_lazily(has_faults) {
            constraints.add_blocker(SamplingBlocker::LastingGaps);
        }
        if policy.hedges_by_quantile() {
            constraints.add_blocker(SamplingBlocker::MeasuredHedges);
        }

        // Quantile-based hedging normally adds a fixed fraction of requests. The summary checks
        // whether it can run away (`experiment/summary/storms.rs`).
        if policy.hedges_by_quantile() {
            constraints.mark_non_poisson(Variation, "hedged reads");
        } else if policy.hedge().is_some() {
            constraints.mark_non_poisson(Feedback, "hedged reads");
        }
        if policy.has_opaque_lags() {
            constraints.mark_non_poisson(Bursts, "a custom policy");
        }

        // The latency quantile is measured across all keys. Under sampling, each latency is
        // weighted by the number of requests it represents.
        if policy.hedges_by_quantile() {
            constraints.require(&[KeysTogether]);
        }
        constraints
    }

    /// Collects the constraints imposed by read and write messages between replicas.
    fn for_replica_messages(policy: &Policy, has_faults: bool) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::default();
        match policy.coupling() {
            None => {}
            // Read repair only affects the key being read.
            Some(Coupling::Repairs) => {
                constraints.require(&[TimeOrder]);
                constraints.mark_non_poisson(Variation, "read repair");
            }
            Some(
                Coupling::SharedConfirmations
                | Coupling::Waits
                | Coupling::Ordered
                | Coupling::Past,
            ) => {
                constraints.require(&[TimeOrder, KeysTogether]);
            }
        }

        if let Some(coupling) = policy.coupling() {
            constraints.add_blocker(match coupling {
                Coupling::Repairs => SamplingBlocker::ReadRepair,
                Coupling::SharedConfirmations => SamplingBlocker::SharedConfirmations,
                Coupling::Ordered => SamplingBlocker::ReadsInLog,
                Coupling::Waits | Coupling::Past => SamplingBlocker::LogPositions,
            });
        }

        if policy.coupling() == Some(Coupling::Ordered) {
            constraints.mark_non_poisson(Bursts, "reads in the log");
        }

        match policy.read_path() {
            ReadPath::Local | ReadPath::Collected => {}
            ReadPath::AfterStep | ReadPath::OtherVersion => constraints.require(&[TimeOrder]),
        }

        if policy.keeps_message_order() {
            constraints.require(&[KeysTogether]);
            constraints.add_blocker(SamplingBlocker::MessageOrder);
            // In-order delivery bunches messages together, which also bunches the votes and relayed
            // writes that they trigger.
            if policy.relays()
                || policy
                    .election()
                    .is_some_and(|election| !election.is_promotion())
            {
                constraints.add_blocker(SamplingBlocker::GroupedMessages);
            }
        }
        // A recovering replica catches up on missed writes for all keys at once.
        if has_faults && policy.resends_missed() {
            constraints.require(&[KeysTogether]);
        }
        constraints
    }

    fn for_conflicts(conflicts: &ConflictsSpec) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::default();
        match conflicts {
            ConflictsSpec::Arrival => {}
            // The unmeasured margin around each sampled window allows for clock skew.
            ConflictsSpec::Clock(_) => constraints.require(&[TimeOrder]),
            // A write to any key advances the shared clocks.
            ConflictsSpec::HybridClock(_) => {
                constraints.require(&[TimeOrder, KeysTogether]);
                constraints.add_blocker(SamplingBlocker::HybridClocks);
            }
            // Each key merges its values independently, but all keys draw the IDs for merged values
            // from one sequence.
            ConflictsSpec::Siblings | ConflictsSpec::Counter | ConflictsSpec::Set => {
                constraints.require(&[TimeOrder, KeysTogether]);
                constraints.add_blocker(SamplingBlocker::Merging);
            }
        }
        constraints
    }

    fn for_change_stream(change_stream: &ChangeStream) -> ExecutionConstraints {
        let ChangeStream {
            // These fields only control which changes arrive and when. Lag and batching depend on
            // time, not on which keys are written.
            source: _,
            lag: _,
            batch: _,
            unordered: _,
            // This setting only picks which version a replica keeps, so it doesn't couple keys.
            overwrites: _,
        } = change_stream;

        let mut constraints = ExecutionConstraints::default();
        constraints.require(&[TimeOrder, KeysTogether]);
        constraints
    }

    /// Collects the constraints imposed by shared rate limits. `Namespace::may_fail` covers the
    /// rejections that any quota can cause.
    fn for_quota(quota: &QuotaSpec) -> ExecutionConstraints {
        let QuotaSpec {
            requests,
            reads,
            writes,
            // This limit applies to each key separately.
            writes_per_key: _,
            // Keys within a partition share its limits, regardless of the partition count.
            partitions: _,
        } = quota;

        let mut constraints = ExecutionConstraints::default();
        if requests.is_some() || reads.is_some() || writes.is_some() {
            constraints.require(&[KeysTogether]);
        }
        constraints
    }
}

// Caches.
impl ExecutionConstraints {
    fn for_capacity(capacity: Capacity) -> ExecutionConstraints {
        let Capacity {
            eviction,
            // A sampled key's entry takes up the space of all the keys it represents.
            limit: _,
        } = capacity;

        let mut constraints = ExecutionConstraints::default();
        match eviction {
            // An entry's eviction depends only on requests made since it was cached, and the margin
            // simulated before each sampled window covers those requests.
            EvictionSpec::Fifo | EvictionSpec::Lru => {}
            EvictionSpec::S3Fifo => constraints.add_blocker(SamplingBlocker::EvictionHistory),
            // Once the cache is full of reused entries, a new entry survives only if it's hit
            // before the next miss. Sampling distorts this because it produces far fewer misses.
            EvictionSpec::Sieve | EvictionSpec::Lfu => {
                constraints.add_blocker(SamplingBlocker::UseCounts);
            }
        }
        constraints
    }

    fn for_upper_tier(case: &Case, upper: &UpperTier) -> ExecutionConstraints {
        let UpperTier {
            rules,
            // Locations that share a cache are simulated together (`Case::location_groups`).
            at: _,
            serving: _,
        } = upper;

        ExecutionConstraints::for_tier(case, rules)
    }

    fn for_tier(case: &Case, rules: &TierSpec) -> ExecutionConstraints {
        let TierSpec {
            write_through,
            purge,
            capacity,
            refresh_every,
            coalesce,
            // These settings are per-key and never affect writes. Under sampling, the margin before
            // each window is longer than an entry's lifetime, and enough hits are simulated to keep
            // sliding TTLs from expiring.
            ttl: _,
            sliding_ttl: _,
            // `fetch_burst_size` accounts for the bursts caused by synchronized expiry.
            ttl_capped: _,
            cap: _,
            ttl_from: _,
            negative: _,
            negative_ttl: _,
            refresh_ahead: _,
            refresh_with_edge: _,
            stale_while_revalidate: _,
            stale_if_error: _,
            // Each request picks its sub-cache from its own RNG stream.
            sub_caches: _,
            // Already resolved into `Case::stations`.
            service: _,
            concurrency: _,
            queue: _,
            // Already resolved into `UpperTier::at`.
            at: _,
        } = rules;

        let mut constraints = ExecutionConstraints::default();
        if capacity.is_some() {
            constraints.require(&[KeysTogetherInCaches]);
        }
        if !coalesce {
            constraints.mark_non_poisson(Bursts, "fetches that are not coalesced");
        }
        // Refresh timers fire even without reads, so a location's work isn't known up front.
        if refresh_every.is_some() {
            constraints.require(&[TimeOrderPerKey]);
            constraints.mark_non_poisson(Bursts, "caches that refresh all entries at once");
        }
        if write_through.as_f64() > 0.0 && namespaces_share_capacity(case) {
            constraints.require(&[TimeOrder]);
        }
        if let Some(purge) = purge {
            constraints |= ExecutionConstraints::for_purge(case, purge);
        }
        constraints
    }

    fn for_purge(case: &Case, purge: &PurgeSpec) -> ExecutionConstraints {
        let PurgeSpec {
            by,
            // Loss only affects the constraints when every purge is lost; see `may_arrive` below.
            loss: _,
            // Purge arrival times depend only on the triggering write.
            batch: _,
            delay: _,
            repeat_after: _,
            // These fields only control how a purge affects its target entries.
            soft: _,
            lease: _,
        } = purge;

        let mut constraints = ExecutionConstraints::default();
        match by {
            PurgeBy::Key => {}
            PurgeBy::Tags(_) => {
                constraints.require(&[KeysTogetherInCaches]);
                constraints.add_blocker(SamplingBlocker::Tags);
            }
        }
        if purge.may_arrive() && namespaces_share_capacity(case) {
            constraints.require(&[TimeOrder]);
        }
        constraints
    }
}

// Clients.
impl ExecutionConstraints {
    pub fn for_client_group(client_group: &ClientGroup) -> ExecutionConstraints {
        let ClientGroup {
            streams,
            trace,
            mix,
            step,
            sessions,
            token,
            retries,
            timeout,
            hedge,
            read_keys,
            write_keys,
            access_delay,
            expires,
            miss_writers,
            // Covered by `miss_writers` on the group whose cache misses trigger these writes.
            fills_misses_for: _,
            // Think time only applies to updates, which `mix` covers.
            think: _,
            // These fields only identify the clients.
            name: _,
            namespace: _,
            at: _,
        } = client_group;

        let mut constraints = ExecutionConstraints::default();
        for stream in streams {
            constraints |= ExecutionConstraints::for_stream(stream);
        }
        if let Some(trace) = trace {
            constraints |= ExecutionConstraints::for_trace(trace);
        }
        if let Some(sessions) = sessions {
            constraints |= ExecutionConstraints::for_sessions(sessions);
        }
        if let Some(token) = token {
            constraints |= ExecutionConstraints::for_token(token);
        }
        if let Some(retries) = retries {
            constraints |= ExecutionConstraints::for_retries(retries);
        }

        // Each operation draws its key and delay from its own RNG stream.
        for keys in read_keys.iter().chain(write_keys) {
            constraints |= ExecutionConstraints::for_keys(keys);
        }
        if access_delay.is_some() {
            constraints.add_blocker(SamplingBlocker::AccessDelay);
        }

        // Each version carries its expiration time, so expiry sends no messages.
        if expires.is_some() || mix.fraction(OpKind::Delete) > 0.0 {
            constraints.add_blocker(SamplingBlocker::AbsentValues);
        }

        // An update reads a key before writing it.
        if mix.fraction(OpKind::Update) > 0.0 {
            constraints.require(&[TimeOrderPerKey]);
            constraints.mark_non_poisson(Variation, "updates");
        }
        if miss_writers.is_some() {
            constraints.require(&[TimeOrder]);
            constraints.add_blocker(SamplingBlocker::WritesOnMiss);
            constraints.mark_non_poisson(Bursts, "writes after misses");
        }
        if hedge.is_some() {
            constraints.add_blocker(SamplingBlocker::HedgedReads);
            constraints.mark_non_poisson(Feedback, "hedged reads");
        }
        if step.is_some() {
            constraints.add_blocker(SamplingBlocker::Steps);
            constraints.mark_non_poisson(Variation, "flows");
        }
        // Latency determines whether a timeout or hedge fires, and when a flow's next step starts.
        if timeout.is_some() || hedge.is_some() || step.is_some() {
            constraints.require(REACTS_TO_LATENCY);
        }
        constraints
    }

    fn for_keys(keys: &ClientGroupKeys) -> ExecutionConstraints {
        let ClientGroupKeys {
            popularity,
            order,
            // Sampling stratifies each location separately.
            home: _,
        } = keys;

        let mut constraints = ExecutionConstraints::default();
        if popularity.is_time_varying() {
            constraints.add_blocker(SamplingBlocker::LatestKeys);
        }
        if order.is_some() {
            constraints.add_blocker(SamplingBlocker::ShuffledItems);
        }
        constraints
    }

    fn for_stream(stream: &TrafficStream) -> ExecutionConstraints {
        let TrafficStream {
            process,
            crowd,
            // Same as the client group's mix, except that flash crowds are read-only.
            mix: _,
            // These fields set the arrival location and rate, independently of earlier outcomes.
            location: _,
            per_second: _,
            peak: _,
        } = stream;

        let mut constraints = ExecutionConstraints::default();
        match process {
            ArrivalProcess::Steady(_) => {}
            ArrivalProcess::Pulses { .. } | ArrivalProcess::Replayed(_) => {
                constraints.mark_non_poisson(Bursts, "bursts of traffic");
            }
            ArrivalProcess::Closed { .. } => constraints.mark_non_poisson(Feedback, "closed loops"),
            ArrivalProcess::Every(_) | ArrivalProcess::Scheduled { .. } => {
                constraints.mark_non_poisson(Irregularity, "periodic requests");
            }
            ArrivalProcess::Daily { .. } | ArrivalProcess::Peak { .. } => {
                constraints.mark_non_poisson(Variation, "changing traffic");
            }
        }

        match process {
            ArrivalProcess::Closed { .. } => {
                constraints.require(REACTS_TO_LATENCY);
                constraints.add_blocker(SamplingBlocker::ClosedLoop);
            }
            // A flash crowd is an incident, so sampling simulates it in full.
            ArrivalProcess::Pulses { .. } if crowd.is_some() => {}
            ArrivalProcess::Every(_)
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Pulses { .. } => {
                constraints.add_blocker(SamplingBlocker::UnevenArrivals);
            }
            // Sampling covers a daily cycle with several windows, and simulates peaks in full.
            ArrivalProcess::Steady(_)
            | ArrivalProcess::Daily { .. }
            | ArrivalProcess::Peak { .. }
            | ArrivalProcess::Replayed(_) => {}
        }
        constraints
    }

    fn for_trace(trace: &Trace) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::default();
        constraints.require(&[KeysTogether]);
        constraints.add_blocker(SamplingBlocker::Trace);
        if trace.coupling().is_some() {
            constraints.require(&[TimeOrder]);
        }
        constraints
    }

    fn for_sessions(sessions: &UserSessions) -> ExecutionConstraints {
        let UserSessions {
            primary_after_write,
            route_change,
            sticky,
            // Each operation picks a random user, independently of any response.
            users: _,
        } = sessions;

        let mut constraints = ExecutionConstraints::default();
        // A session orders one user's reads and writes across many keys.
        constraints.require(&[TimeOrder, KeysTogether]);
        constraints.add_blocker(SamplingBlocker::Sessions);
        constraints.mark_non_poisson(Variation, "sessions");
        if *sticky && route_change.as_f64() > 0.0 {
            constraints.add_blocker(SamplingBlocker::StickyRoutes);
        }

        // Whether a read is routed to the primary depends on which responses the user has received
        // by the time the read reaches its location.
        if primary_after_write.is_some() {
            constraints.add_blocker(SamplingBlocker::PrimaryAfterWrite);
        }
        constraints
    }

    fn for_token(token: &Token) -> ExecutionConstraints {
        let Token {
            // These fields only apply when the replica is lagging.
            when_behind: _,
            timeout: _,
            covers,
        } = token;

        let mut constraints = ExecutionConstraints::default();
        // A response for any key can update the user's token.
        constraints.require(&[KeysTogether]);
        if *covers == TokenScope::Log {
            constraints.add_blocker(SamplingBlocker::LogToken);
        }
        constraints
    }

    /// Collects a retry policy's constraints. `Namespace::may_fail` covers the failures that
    /// trigger retries.
    fn for_retries(retries: &Retries) -> ExecutionConstraints {
        let Retries {
            budget,
            // These per-operation settings add no constraints.
            retries: _,
            backoff: _,
            growth: _,
            longest: _,
            jitter: _,
        } = retries;

        let mut constraints = ExecutionConstraints::default();
        constraints.mark_non_poisson(Variation, "retries");

        // All operations at a location share one retry budget.
        if budget.is_some() {
            constraints.require(REACTS_TO_LATENCY);
            constraints.add_blocker(SamplingBlocker::RetryBudget);
        }
        constraints
    }
}

fn has_updates(case: &Case) -> bool {
    case.client_groups
        .iter()
        .any(|client_group| client_group.mix.fraction(OpKind::Update) > 0.0)
}

/// Returns true if namespaces compete for cache capacity, so that a write in one can consume or
/// free space for another.
fn namespaces_share_capacity(case: &Case) -> bool {
    case.has_shared_caches() && case.namespaces.len() > 1
}
