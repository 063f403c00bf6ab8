//! What each feature of a case needs from the simulation, because it makes operations depend on one
//! another. `shortcuts.rs` allows every shortcut that no need forbids.
//!
//! A missing need would silently give wrong results. So the functions here take their structs apart
//! without `..`: a new field does not compile until it is classified. Either use it to add a need,
//! or bind it to `_` under a comment that says why it couples nothing. If in doubt, add the need:
//! that only costs time.
//!
//! The same holds for samples. A field is a [`SamplingBlocker`] unless it stays true when most other
//! keys are absent, when hits of hot keys are thinned, and when only windows of time are
//! simulated. A comment that speaks only of single operations or of one key says that, too. A time
//! for which an operation keeps acting also belongs in the margin (`plan/sampling/margin.rs`).
//! And a field is a [`NonPoissonCause`] unless requests still reach each queue one by one, at a
//! constant rate, and whatever became of earlier ones.

use std::ops::BitOrAssign;

use edgelag_base::{Probability, Time};

use self::ExecutionConstraint::{KeysTogether, KeysTogetherInCaches, TimeOrder, TimeOrderPerKey};
use self::NonPoissonCause::{Bursts, Feedback, Irregularity};
use super::sampling_blockers::{SamplingBlocker, SamplingDimension};
use super::{
    Case, ChangeStream, ClientGroup, ClientGroupKeys, Namespace, Token, TokenScope, Trace,
    TrafficStream, UpperTier, UserSessions,
};
use crate::cache::{Capacity, EvictionSpec, PurgeBy, PurgeSpec, Tier, TierSpec};
use crate::conflicts::{ConflictsSpec, Retries, UpdatesSpec};
use crate::faults::{Fault, FaultSchedule};
use crate::quota::QuotaSpec;
use crate::replication::{Coupling, Policy, ReadPath};
use crate::workload::{ArrivalProcess, OpKind};

/// Something that the simulation must do, at the cost of a shortcut.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ExecutionConstraint {
    /// Simulate the reads and writes of all keys in order of time. Writes cannot run before reads,
    /// and `why` cannot leave out the reads of other keys.
    TimeOrder,
    /// Simulate the reads and writes of each key in order of time. Writes cannot run before reads.
    TimeOrderPerKey,
    /// Simulate all keys on one thread, because the operations on one key change what happens to
    /// those on another.
    KeysTogether,
    /// As [`ExecutionConstraint::KeysTogether`], because a request for one key can remove others from a cache. So
    /// even the reads of one location cannot be simulated key by key.
    KeysTogetherInCaches,
}

/// Why the requests to a queue are not a Poisson process that is independent of the queue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum NonPoissonCause {
    /// Their rate changes, but they remain independent. Sampled servers follow that.
    Variation,
    /// Like `Variation`, but by an amount that only a simulation reveals.
    Surges,
    /// One follows another. A queue with spare servers doesn't notice.
    Irregularity,
    /// Long waits cause further requests. A queue with spare servers has none.
    Feedback,
    /// Any number of them can arrive at once.
    Bursts,
}

/// The needs of clients whose later requests depend on when a response arrives.
const REACTS_TO_LATENCY: &[ExecutionConstraint] = &[TimeOrder, KeysTogether];

/// The needs of a case, or of a part of it. `|=` adds those of another part.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ExecutionConstraints {
    /// One bit for each [`ExecutionConstraint`].
    bits: u32,
    /// One bit for each [`SamplingBlocker`].
    blockers: u64,
    /// For each [`NonPoissonCause`], the first feature that causes it, in words that follow "with".
    non_poisson_features: [Option<&'static str>; 5],
}

impl ExecutionConstraints {
    pub(super) fn has(self, constraint: ExecutionConstraint) -> bool {
        self.bits & (1 << constraint as u32) != 0
    }

    /// The features that can rule out an omission of a sample.
    pub(super) fn blockers_for(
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

    /// Returns the feature behind the last [`NonPoissonCause`] that applies, from `mildest` on.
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

// The case and its locations.
impl ExecutionConstraints {
    pub(super) fn for_case(case: &Case) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::for_environment(case);
        for namespace in &case.namespaces {
            constraints |= ExecutionConstraints::for_namespace(case, namespace);
        }
        for client_group in &case.client_groups {
            constraints |= ExecutionConstraints::for_client_group(client_group);
        }
        constraints
    }

    /// The needs of all but the namespaces and the clients.
    pub(super) fn for_environment(case: &Case) -> ExecutionConstraints {
        let Case {
            stations,
            bandwidths,
            capacities,
            faults,
            // `of_case` adds the needs of each.
            namespaces,
            client_groups: _,
            // The population of each step has most of their needs.
            flows,
            // It decides which operations arrive; see below.
            sample,
            // They only add streams to the populations.
            peaks: _,
            // Each message draws its delay, and its loss, from a stream of its own.
            locations: _,
            network: _,
            // They end a trial, and change no operation.
            limits: _,
            // They say which trials run, and for how long.
            seed: _,
            rounds: _,
            queues_start_at: _,
            starts_cold: _,
            warmup: _,
            duration: _,
            // They are not simulated.
            label: _,
            thresholds: _,
            objective: _,
            featured_metrics: _,
        } = case;

        let mut constraints = ExecutionConstraints::default();
        // Reads and writes of all keys wait in the same queues.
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

        // The write of an update begins when its read has returned, and can then delay the writes
        // of other keys. So the read of one key affects other keys.
        let keeps_order = |namespace: &Namespace| namespace.policy.keeps_message_order();
        if has_updates(case) && namespaces.iter().any(keeps_order) {
            constraints.require(&[TimeOrder]);
        }

        if !capacities.is_empty() {
            constraints.require(&[KeysTogetherInCaches]);
        }
        // The state of the caches decides which reads of hot keys arrive.
        if sample.is_some() {
            constraints.require(&[TimeOrderPerKey]);
        }
        constraints
    }

    /// Each namespace knows whether a fault affects it (`has_faults`, `may_fail`).
    fn for_fault(fault: &Fault) -> ExecutionConstraints {
        let Fault {
            effect,
            schedule,
            // A sample simulates the time of a fault in full, and that of the recovery.
            detection_time: _,
            // They are not simulated.
            name: _,
            location: _,
            kind: _,
        } = fault;

        let mut constraints = ExecutionConstraints::default();
        if matches!(schedule, FaultSchedule::Random { .. }) {
            constraints.add_blocker(SamplingBlocker::RandomFaults);
        }
        // Replicas catch up and caches refill when it ends.
        if !matches!(schedule, FaultSchedule::Always) {
            constraints.mark_non_poisson(NonPoissonCause::Surges, "faults");
        }
        if effect.loses_disk() {
            constraints.add_blocker(SamplingBlocker::LostDisks);
        }
        constraints
    }
}

// A namespace and its replicas.
impl ExecutionConstraints {
    pub(super) fn for_namespace(case: &Case, namespace: &Namespace) -> ExecutionConstraints {
        let Namespace {
            policy,
            local,
            edge,
            upper,
            change_stream,
            conflicts,
            quota,
            exhausted: _,
            has_faults,
            may_fail,
            catalog,
            updates,
            starts_at: begins,
            // They make operations fail, which `may_fail` covers.
            timeout: _,
            write_timeout: _,
            // It acts only after faults, which `has_faults` and `may_fail` cover. The missed
            // writes of a sampled key count with its weight.
            catch_up: _,
            // The needs of the case cover its stations and capacities.
            stations: _,
            limited_tiers: _,
            // They are fixed before the first operation.
            standby: _,
            placement: _,
            // They only find the namespaces and populations that name this one.
            receivers: _,
            client_groups: _,
            // Observers change nothing.
            visibility: _,
            // It only shortens faults, which declare their own needs.
            restart_after: _,
            // They are not simulated.
            name: _,
            limits: _,
            has_assumed_capacity: _,
            price: _,
            list_ttl: _,
            cooldown: _,
        } = namespace;

        let mut constraints = ExecutionConstraints::for_policy(policy, *has_faults);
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

        if catalog.popularity().is_time_varying() {
            constraints.add_blocker(SamplingBlocker::LatestKeys);
        }
        if catalog.existing_fraction() != Probability::ONE {
            constraints.add_blocker(SamplingBlocker::AbsentValues);
        }
        if matches!(updates, UpdatesSpec::CompareAndSet(_)) && has_updates(case) {
            constraints.mark_non_poisson(Feedback, "compare-and-set");
        }
        if *begins == Time::ZERO && namespace.has_caches() {
            constraints.mark_non_poisson(NonPoissonCause::Surges, "caches that start empty");
        }

        if *may_fail {
            constraints.require(&[TimeOrder]);
        }
        constraints
    }

    /// The needs that follow from what replicas and coordinators remember.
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

        // Hedges at a quantile add a fixed fraction of requests, except in a `hedge_storm`.
        if policy.hedges_by_quantile() {
            constraints.mark_non_poisson(NonPoissonCause::Variation, "hedged reads");
        } else if policy.hedge().is_some() {
            constraints.mark_non_poisson(Feedback, "hedged reads");
        }
        if policy.has_opaque_lags() {
            constraints.mark_non_poisson(Bursts, "a custom policy");
        }

        // All keys share the measured latencies. The latencies of a sample count with their
        // weights.
        if policy.hedges_by_quantile() {
            constraints.require(&[KeysTogether]);
        }
        constraints
    }

    /// The needs that follow from how reads and writes travel between replicas.
    fn for_replica_messages(policy: &Policy, has_faults: bool) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::default();
        match policy.coupling() {
            None => {}
            // A repair concerns only the key that was read.
            Some(Coupling::Repairs) => {
                constraints.require(&[TimeOrder]);
                constraints.mark_non_poisson(NonPoissonCause::Variation, "read repair");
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
            // Votes and forwarded writes leave when a message in order has arrived.
            if policy.relays()
                || policy
                    .election()
                    .is_some_and(|election| !election.is_promotion())
            {
                constraints.add_blocker(SamplingBlocker::GroupedMessages);
            }
        }
        // A replica that returns receives the missed writes of all keys together.
        if has_faults && policy.resends_missed() {
            constraints.require(&[KeysTogether]);
        }
        constraints
    }

    fn for_conflicts(conflicts: &ConflictsSpec) -> ExecutionConstraints {
        let mut constraints = ExecutionConstraints::default();
        match conflicts {
            ConflictsSpec::Arrival => {}
            // The margin of a sample covers the difference between the clocks.
            ConflictsSpec::Clock(_) => constraints.require(&[TimeOrder]),
            // The writes of all keys advance the same clocks.
            ConflictsSpec::HybridClock(_) => {
                constraints.require(&[TimeOrder, KeysTogether]);
                constraints.add_blocker(SamplingBlocker::HybridClocks);
            }
            // Merged states are numbered across all keys, but do not depend on one another.
            ConflictsSpec::Siblings | ConflictsSpec::Counter | ConflictsSpec::Set => {
                constraints.require(&[TimeOrder, KeysTogether]);
                constraints.add_blocker(SamplingBlocker::Merging);
            }
        }
        constraints
    }

    fn for_change_stream(change_stream: &ChangeStream) -> ExecutionConstraints {
        let ChangeStream {
            // They only decide which changes arrive when. The lag and the batches are functions of
            // time, whichever keys are written.
            source: _,
            lag: _,
            batch: _,
            unordered: _,
            // It only decides which version of one key a replica keeps.
            overwrites: _,
        } = change_stream;

        let mut constraints = ExecutionConstraints::default();
        constraints.require(&[TimeOrder, KeysTogether]);
        constraints
    }

    /// Any quota also makes operations fail, which `Namespace::may_fail` covers.
    fn for_quota(quota: &QuotaSpec) -> ExecutionConstraints {
        let QuotaSpec {
            requests,
            reads,
            writes,
            // Each key has a limit of its own.
            writes_per_key: _,
            // The keys of a partition share its limits, however many partitions there are.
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
            // The entry of a sampled key takes the room of its whole stratum.
            limit: _,
        } = capacity;

        let mut constraints = ExecutionConstraints::default();
        match eviction {
            // Only later requests decide when an entry leaves, and a margin has all of them.
            EvictionSpec::Fifo | EvictionSpec::Lru => {}
            EvictionSpec::S3Fifo => constraints.add_blocker(SamplingBlocker::EvictionHistory),
            // Once used entries fill the cache, a new one stays only if it is used before the next
            // miss. A sample has far fewer misses.
            EvictionSpec::Sieve | EvictionSpec::Lfu => {
                constraints.add_blocker(SamplingBlocker::UseCounts)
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
            // They decide what becomes of the entry of one key, and no write depends on that. The
            // margins of a sample outlast the entries, and its hits keep them from becoming idle.
            ttl: _,
            sliding_ttl: _,
            // `fetches_at_once` has the bursts of caches that expire together.
            ttl_capped: _,
            cap: _,
            ttl_from: _,
            negative: _,
            negative_ttl: _,
            refresh_ahead: _,
            refresh_with_edge: _,
            stale_while_revalidate: _,
            stale_if_error: _,
            // Each request draws its cache from a stream of its own.
            sub_caches: _,
            // They have been resolved to `Case::stations`.
            service: _,
            concurrency: _,
            queue: _,
            // It has been resolved to `UpperTier::at`.
            at: _,
        } = rules;

        let mut constraints = ExecutionConstraints::default();
        if capacity.is_some() {
            constraints.require(&[KeysTogetherInCaches]);
        }
        if !coalesce {
            constraints.mark_non_poisson(Bursts, "fetches that are not coalesced");
        }
        // Timers continue without reads, so the work of a location is not known in advance.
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
            // It matters only if all messages are lost; see below.
            loss: _,
            // The write alone determines when its messages arrive.
            batch: _,
            delay: _,
            repeat_after: _,
            // They decide what a message does to the entries that it purges.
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
    pub(super) fn for_client_group(client_group: &ClientGroup) -> ExecutionConstraints {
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
            // The readers have the needs.
            fills_misses_for: _,
            // It acts only on updates, which `mix` covers.
            think: _,
            // They say who the clients are, not what they do.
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

        // Each operation draws its key and its delay from a stream of its own.
        for keys in read_keys.iter().chain(write_keys) {
            constraints |= ExecutionConstraints::for_keys(keys);
        }
        if access_delay.is_some() {
            constraints.add_blocker(SamplingBlocker::AccessDelay);
        }

        // The time of an expiry belongs to the version, so it needs no message.
        if expires.is_some() || mix.fraction(OpKind::Delete) > 0.0 {
            constraints.add_blocker(SamplingBlocker::AbsentValues);
        }

        // The write of an update follows the read of the same key.
        if mix.fraction(OpKind::Update) > 0.0 {
            constraints.require(&[TimeOrderPerKey]);
            constraints.mark_non_poisson(Irregularity, "updates");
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
            constraints.mark_non_poisson(Irregularity, "flows");
        }
        // A response stops a timer, or ends the step of a flow.
        if timeout.is_some() || hedge.is_some() || step.is_some() {
            constraints.require(REACTS_TO_LATENCY);
        }
        constraints
    }

    fn for_keys(keys: &ClientGroupKeys) -> ExecutionConstraints {
        let ClientGroupKeys {
            popularity,
            order,
            // Each location has strata of its own.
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
            // It is the mix of the population, except that flash crowds only read.
            mix: _,
            // They say where and how often operations arrive, whatever became of earlier ones.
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
                constraints.mark_non_poisson(NonPoissonCause::Variation, "changing traffic");
            }
        }

        match process {
            ArrivalProcess::Closed { .. } => {
                constraints.require(REACTS_TO_LATENCY);
                constraints.add_blocker(SamplingBlocker::ClosedLoop);
            }
            // A flash crowd is an incident, so a sample has the whole of it.
            ArrivalProcess::Pulses { .. } if crowd.is_some() => {}
            ArrivalProcess::Every(_)
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Pulses { .. } => {
                constraints.add_blocker(SamplingBlocker::UnevenArrivals);
            }
            // A sample has several windows of a day, and the whole of a peak.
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
            // Each operation draws its user, which does not depend on any response.
            users: _,
        } = sessions;

        let mut constraints = ExecutionConstraints::default();
        // A user reads and writes many keys, one after the other.
        constraints.require(&[TimeOrder, KeysTogether]);
        constraints.add_blocker(SamplingBlocker::Sessions);
        constraints.mark_non_poisson(Irregularity, "sessions");
        if *sticky && route_change.as_f64() > 0.0 {
            constraints.add_blocker(SamplingBlocker::StickyRoutes);
        }

        // A read's route depends on the responses that its user has when it reaches its location.
        if primary_after_write.is_some() {
            constraints.add_blocker(SamplingBlocker::PrimaryAfterWrite);
        }
        constraints
    }

    fn for_token(token: &Token) -> ExecutionConstraints {
        let Token {
            // They act only if the replica is behind.
            when_behind: _,
            timeout: _,
            covers,
        } = token;

        let mut constraints = ExecutionConstraints::default();
        // Each response can change its user's token.
        constraints.require(&[KeysTogether]);
        if *covers == TokenScope::Log {
            constraints.add_blocker(SamplingBlocker::LogToken);
        }
        constraints
    }

    /// Only failures cause retries, and `Namespace::may_fail` covers those.
    fn for_retries(retries: &Retries) -> ExecutionConstraints {
        let Retries {
            budget,
            // They concern the attempts of one operation.
            retries: _,
            backoff: _,
            growth: _,
            longest: _,
            jitter: _,
        } = retries;

        let mut constraints = ExecutionConstraints::default();
        constraints.mark_non_poisson(NonPoissonCause::Variation, "retries");

        // All operations of a location share the budget.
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

/// Whether a write that changes a cache can take or free the room of another namespace's entries.
fn namespaces_share_capacity(case: &Case) -> bool {
    case.has_shared_caches() && case.namespaces.len() > 1
}
