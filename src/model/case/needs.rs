//! What each feature of a case needs from the simulation, because it makes operations depend on one
//! another. `shortcuts.rs` allows every shortcut that no need forbids.
//!
//! A missing need would silently give wrong results. So the functions here take their structs apart
//! without `..`: a new field does not compile until it is classified. Either use it to add a need,
//! or bind it to `_` under a comment that says why it couples nothing. If in doubt, add the need:
//! that only costs time.
//!
//! The same holds for samples. A field is a [`Dependence`] unless it stays true when most other
//! keys are absent, when hits of hot keys are thinned, and when only windows of time are
//! simulated. A comment that speaks only of single operations or of one key says that, too. A time
//! for which an operation keeps acting also belongs in the margin (`plan/sampling/margin.rs`).
//! And a field is a [`Disturbance`] unless requests still reach each queue one by one, at a
//! constant rate, and whatever became of earlier ones.

use std::ops::BitOrAssign;

use edgelag_base::{Probability, Time};

use self::Disturbance::{Bursts, Feedback, Irregularity};
use self::Need::{KeysTogether, KeysTogetherInCaches, TimeOrder, TimeOrderPerKey};
use super::dependence::{Dependence, Omission};
use super::{
    Case, ChangeStream, Namespace, Population, PopulationKeys, Stream, Token, TokenScope, Trace,
    UpperTier, UserSessions,
};
use crate::cache::{Capacity, EvictionSpec, PurgeBy, PurgeSpec, Tier, TierSpec};
use crate::conflicts::{ConflictsSpec, Retries, UpdatesSpec};
use crate::faults::{Fault, Schedule};
use crate::quota::QuotaSpec;
use crate::replication::{Coupling, Policy, ReadPath};
use crate::workload::{ArrivalProcess, OpKind};

/// Something that the simulation must do, at the cost of a shortcut.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Need {
    /// Simulate the reads and writes of all keys in order of time. Writes cannot run before reads,
    /// and `why` cannot leave out the reads of other keys.
    TimeOrder,
    /// Simulate the reads and writes of each key in order of time. Writes cannot run before reads.
    TimeOrderPerKey,
    /// Simulate all keys on one thread, because the operations on one key change what happens to
    /// those on another.
    KeysTogether,
    /// As [`Need::KeysTogether`], because a request for one key can remove others from a cache. So
    /// even the reads of one location cannot be simulated key by key.
    KeysTogetherInCaches,
}

/// Why the requests to a queue are not a Poisson process that is independent of the queue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Disturbance {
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
const REACTS_TO_LATENCY: &[Need] = &[TimeOrder, KeysTogether];

/// The needs of a case, or of a part of it. `|=` adds those of another part.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Needs {
    /// One bit for each [`Need`].
    bits: u32,
    /// One bit for each [`Dependence`].
    dependences: u64,
    /// For each [`Disturbance`], the first feature that causes it, in words that follow "with".
    disturbances: [Option<&'static str>; 5],
}

impl Needs {
    pub(super) fn has(self, need: Need) -> bool {
        self.bits & (1 << need as u32) != 0
    }

    /// The features that can rule out an omission of a sample.
    pub(super) fn against(self, omission: Omission) -> impl Iterator<Item = Dependence> {
        Dependence::ALL.into_iter().filter(move |&dependence| {
            self.dependences & (1 << dependence as u32) != 0 && dependence.rules_out(omission)
        })
    }

    pub(super) fn is_disturbed_by(self, disturbance: Disturbance) -> bool {
        self.disturbances[disturbance as usize].is_some()
    }

    /// Returns the feature behind the last [`Disturbance`] that applies, from `mildest` on.
    pub(super) fn worst_disturbance(self, mildest: Disturbance) -> Option<&'static str> {
        self.disturbances
            .into_iter()
            .skip(mildest as usize)
            .flatten()
            .next_back()
    }

    fn disturb(&mut self, disturbance: Disturbance, feature: &'static str) {
        self.disturbances[disturbance as usize].get_or_insert(feature);
    }

    fn depend_on(&mut self, dependence: Dependence) {
        self.dependences |= 1 << dependence as u32;
    }

    fn add(&mut self, needs: &[Need]) {
        for &need in needs {
            self.bits |= 1 << need as u32;
        }
    }
}

impl BitOrAssign for Needs {
    fn bitor_assign(&mut self, other: Needs) {
        self.bits |= other.bits;
        self.dependences |= other.dependences;
        for (own, other) in self.disturbances.iter_mut().zip(other.disturbances) {
            *own = own.or(other);
        }
    }
}

// The case and its locations.
impl Needs {
    pub(super) fn for_case(case: &Case) -> Needs {
        let mut needs = Needs::for_surroundings(case);
        for namespace in &case.namespaces {
            needs |= Needs::for_namespace(case, namespace);
        }
        for population in &case.populations {
            needs |= Needs::for_population(population);
        }
        needs
    }

    /// The needs of all but the namespaces and the clients.
    pub(super) fn for_surroundings(case: &Case) -> Needs {
        let Case {
            stations,
            bandwidths,
            capacities,
            faults,
            // `of_case` adds the needs of each.
            namespaces,
            populations: _,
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
            queues_begin: _,
            starts_cold: _,
            warmup: _,
            duration: _,
            // They are not simulated.
            label: _,
            thresholds: _,
            objective: _,
            shown: _,
        } = case;

        let mut needs = Needs::default();
        // Reads and writes of all keys wait in the same queues.
        if !stations.is_empty() || !bandwidths.is_empty() {
            needs.add(&[TimeOrder, KeysTogether]);
        }

        let tiers = namespaces
            .iter()
            .flat_map(|it| Tier::ALL.into_iter().filter_map(|tier| it.tier(tier)));
        let of_tiers = tiers.filter_map(|rules| Some(rules.capacity.as_ref()?.get_ref()));
        for capacity in capacities.iter().flatten().chain(of_tiers) {
            needs |= Needs::for_capacity(*capacity);
        }
        if flows
            .iter()
            .flat_map(|it| &it.steps)
            .any(|it| it.retries.is_some() || it.fallback.is_some())
        {
            needs.disturb(Feedback, "retries");
        }

        for fault in faults {
            needs |= Needs::for_fault(fault);
        }

        // The write of an update begins when its read has returned, and can then delay the writes
        // of other keys. So the read of one key affects other keys.
        let keeps_order = |namespace: &Namespace| namespace.policy.keeps_message_order();
        if has_updates(case) && namespaces.iter().any(keeps_order) {
            needs.add(&[TimeOrder]);
        }

        if !capacities.is_empty() {
            needs.add(&[KeysTogetherInCaches]);
        }
        // The state of the caches decides which reads of hot keys arrive.
        if sample.is_some() {
            needs.add(&[TimeOrderPerKey]);
        }
        needs
    }

    /// Each namespace knows whether a fault affects it (`has_faults`, `may_fail`).
    fn for_fault(fault: &Fault) -> Needs {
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

        let mut needs = Needs::default();
        if matches!(schedule, Schedule::Drawn { .. }) {
            needs.depend_on(Dependence::RandomFaults);
        }
        // Replicas catch up and caches refill when it ends.
        if !matches!(schedule, Schedule::Always) {
            needs.disturb(Disturbance::Surges, "faults");
        }
        if effect.loses_disk() {
            needs.depend_on(Dependence::LostDisks);
        }
        needs
    }
}

// A namespace and its replicas.
impl Needs {
    pub(super) fn for_namespace(case: &Case, namespace: &Namespace) -> Needs {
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
            begins,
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
            populations: _,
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

        let mut needs = Needs::for_policy(policy, *has_faults);
        needs |= Needs::for_replica_messages(policy, *has_faults);
        needs |= Needs::for_conflicts(conflicts);
        if let Some(local) = local {
            needs |= Needs::for_tier(case, local);
        }
        if let Some(edge) = edge {
            needs |= Needs::for_tier(case, edge);
        }
        if let Some(upper) = upper {
            needs |= Needs::for_upper_tier(case, upper);
        }
        if let Some(change_stream) = change_stream {
            needs |= Needs::for_change_stream(change_stream);
        }
        if let Some(quota) = quota {
            needs |= Needs::for_quota(quota);
        }

        if catalog.popularity().changes_with_time() {
            needs.depend_on(Dependence::LatestKeys);
        }
        if catalog.existing() != Probability::ONE {
            needs.depend_on(Dependence::AbsentValues);
        }
        if matches!(updates, UpdatesSpec::CompareAndSet(_)) && has_updates(case) {
            needs.disturb(Feedback, "compare-and-set");
        }
        if *begins == Time::ZERO && namespace.has_caches() {
            needs.disturb(Disturbance::Surges, "caches that start empty");
        }

        if *may_fail {
            needs.add(&[TimeOrder]);
        }
        needs
    }

    /// The needs that follow from what replicas and coordinators remember.
    fn for_policy(policy: &Policy, has_faults: bool) -> Needs {
        let mut needs = Needs::default();
        if policy.forgets_deletes() {
            needs.add(&[TimeOrder]);
            needs.depend_on(Dependence::ForgottenDeletes);
        }
        if policy.lacks_writes_until_used(has_faults) {
            needs.depend_on(Dependence::LastingGaps);
        }
        if policy.hedges_by_quantile() {
            needs.depend_on(Dependence::MeasuredHedges);
        }

        // Hedges at a quantile add a fixed fraction of requests, except in a `hedge_storm`.
        if policy.hedges_by_quantile() {
            needs.disturb(Disturbance::Variation, "hedged reads");
        } else if policy.hedge().is_some() {
            needs.disturb(Feedback, "hedged reads");
        }
        if policy.has_opaque_lags() {
            needs.disturb(Bursts, "a custom policy");
        }

        // All keys share the measured latencies. The latencies of a sample count with their
        // weights.
        if policy.hedges_by_quantile() {
            needs.add(&[KeysTogether]);
        }
        needs
    }

    /// The needs that follow from how reads and writes travel between replicas.
    fn for_replica_messages(policy: &Policy, has_faults: bool) -> Needs {
        let mut needs = Needs::default();
        match policy.coupling() {
            None => {}
            // A repair concerns only the key that was read.
            Some(Coupling::Repairs) => {
                needs.add(&[TimeOrder]);
                needs.disturb(Disturbance::Variation, "read repair");
            }
            Some(
                Coupling::SharedConfirmations
                | Coupling::Waits
                | Coupling::Ordered
                | Coupling::Past,
            ) => {
                needs.add(&[TimeOrder, KeysTogether]);
            }
        }

        if let Some(coupling) = policy.coupling() {
            needs.depend_on(match coupling {
                Coupling::Repairs => Dependence::ReadRepair,
                Coupling::SharedConfirmations => Dependence::SharedConfirmations,
                Coupling::Ordered => Dependence::ReadsInLog,
                Coupling::Waits | Coupling::Past => Dependence::LogPositions,
            });
        }

        if policy.coupling() == Some(Coupling::Ordered) {
            needs.disturb(Bursts, "reads in the log");
        }

        match policy.read_path() {
            ReadPath::Local | ReadPath::Collected => {}
            ReadPath::AfterStep | ReadPath::OtherVersion => needs.add(&[TimeOrder]),
        }

        if policy.keeps_message_order() {
            needs.add(&[KeysTogether]);
            needs.depend_on(Dependence::MessageOrder);
            // Votes and forwarded writes leave when a message in order has arrived.
            if policy.relays()
                || policy
                    .election()
                    .is_some_and(|election| !election.is_promotion())
            {
                needs.depend_on(Dependence::GroupedMessages);
            }
        }
        // A replica that returns receives the missed writes of all keys together.
        if has_faults && policy.resends_missed() {
            needs.add(&[KeysTogether]);
        }
        needs
    }

    fn for_conflicts(conflicts: &ConflictsSpec) -> Needs {
        let mut needs = Needs::default();
        match conflicts {
            ConflictsSpec::Arrival => {}
            // The margin of a sample covers the difference between the clocks.
            ConflictsSpec::Clock(_) => needs.add(&[TimeOrder]),
            // The writes of all keys advance the same clocks.
            ConflictsSpec::HybridClock(_) => {
                needs.add(&[TimeOrder, KeysTogether]);
                needs.depend_on(Dependence::HybridClocks);
            }
            // Merged states are numbered across all keys, but do not depend on one another.
            ConflictsSpec::Siblings | ConflictsSpec::Counter | ConflictsSpec::Set => {
                needs.add(&[TimeOrder, KeysTogether]);
                needs.depend_on(Dependence::Merging);
            }
        }
        needs
    }

    fn for_change_stream(change_stream: &ChangeStream) -> Needs {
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

        let mut needs = Needs::default();
        needs.add(&[TimeOrder, KeysTogether]);
        needs
    }

    /// Any quota also makes operations fail, which `Namespace::may_fail` covers.
    fn for_quota(quota: &QuotaSpec) -> Needs {
        let QuotaSpec {
            requests,
            reads,
            writes,
            // Each key has a limit of its own.
            writes_per_key: _,
            // The keys of a partition share its limits, however many partitions there are.
            partitions: _,
        } = quota;

        let mut needs = Needs::default();
        if requests.is_some() || reads.is_some() || writes.is_some() {
            needs.add(&[KeysTogether]);
        }
        needs
    }
}

// Caches.
impl Needs {
    fn for_capacity(capacity: Capacity) -> Needs {
        let Capacity {
            eviction,
            // The entry of a sampled key takes the room of its whole stratum.
            limit: _,
        } = capacity;

        let mut needs = Needs::default();
        match eviction {
            // Only later requests decide when an entry leaves, and a margin has all of them.
            EvictionSpec::Fifo | EvictionSpec::Lru => {}
            EvictionSpec::S3Fifo => needs.depend_on(Dependence::EvictionHistory),
            // Once used entries fill the cache, a new one stays only if it is used before the next
            // miss. A sample has far fewer misses.
            EvictionSpec::Sieve | EvictionSpec::Lfu => needs.depend_on(Dependence::UseCounts),
        }
        needs
    }

    fn for_upper_tier(case: &Case, upper: &UpperTier) -> Needs {
        let UpperTier {
            rules,
            // Locations that share a cache are simulated together (`Case::location_groups`).
            at: _,
            serving: _,
        } = upper;

        Needs::for_tier(case, rules)
    }

    fn for_tier(case: &Case, rules: &TierSpec) -> Needs {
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

        let mut needs = Needs::default();
        if capacity.is_some() {
            needs.add(&[KeysTogetherInCaches]);
        }
        if !coalesce {
            needs.disturb(Bursts, "fetches that are not coalesced");
        }
        // Timers continue without reads, so the work of a location is not known in advance.
        if refresh_every.is_some() {
            needs.add(&[TimeOrderPerKey]);
            needs.disturb(Bursts, "caches that refresh all entries at once");
        }
        if write_through.as_f64() > 0.0 && namespaces_share_capacity(case) {
            needs.add(&[TimeOrder]);
        }
        if let Some(purge) = purge {
            needs |= Needs::for_purge(case, purge);
        }
        needs
    }

    fn for_purge(case: &Case, purge: &PurgeSpec) -> Needs {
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

        let mut needs = Needs::default();
        match by {
            PurgeBy::Key => {}
            PurgeBy::Tags(_) => {
                needs.add(&[KeysTogetherInCaches]);
                needs.depend_on(Dependence::Tags);
            }
        }
        if purge.may_arrive() && namespaces_share_capacity(case) {
            needs.add(&[TimeOrder]);
        }
        needs
    }
}

// Clients.
impl Needs {
    pub(super) fn for_population(population: &Population) -> Needs {
        let Population {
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
            fills_misses_of: _,
            // It acts only on updates, which `mix` covers.
            think: _,
            // They say who the clients are, not what they do.
            name: _,
            namespace: _,
            at: _,
        } = population;

        let mut needs = Needs::default();
        for stream in streams {
            needs |= Needs::for_stream(stream);
        }
        if let Some(trace) = trace {
            needs |= Needs::for_trace(trace);
        }
        if let Some(sessions) = sessions {
            needs |= Needs::for_sessions(sessions);
        }
        if let Some(token) = token {
            needs |= Needs::for_token(token);
        }
        if let Some(retries) = retries {
            needs |= Needs::for_retries(retries);
        }

        // Each operation draws its key and its delay from a stream of its own.
        for keys in read_keys.iter().chain(write_keys) {
            needs |= Needs::for_keys(keys);
        }
        if access_delay.is_some() {
            needs.depend_on(Dependence::AccessDelay);
        }

        // The time of an expiry belongs to the version, so it needs no message.
        if expires.is_some() || mix.share(OpKind::Delete) > 0.0 {
            needs.depend_on(Dependence::AbsentValues);
        }

        // The write of an update follows the read of the same key.
        if mix.share(OpKind::Update) > 0.0 {
            needs.add(&[TimeOrderPerKey]);
            needs.disturb(Irregularity, "updates");
        }
        if miss_writers.is_some() {
            needs.add(&[TimeOrder]);
            needs.depend_on(Dependence::WritesOnMiss);
            needs.disturb(Bursts, "writes after misses");
        }
        if hedge.is_some() {
            needs.depend_on(Dependence::HedgedReads);
            needs.disturb(Feedback, "hedged reads");
        }
        if step.is_some() {
            needs.depend_on(Dependence::Steps);
            needs.disturb(Irregularity, "flows");
        }
        // A response stops a timer, or ends the step of a flow.
        if timeout.is_some() || hedge.is_some() || step.is_some() {
            needs.add(REACTS_TO_LATENCY);
        }
        needs
    }

    fn for_keys(keys: &PopulationKeys) -> Needs {
        let PopulationKeys {
            popularity,
            order,
            // Each location has strata of its own.
            home: _,
        } = keys;

        let mut needs = Needs::default();
        if popularity.changes_with_time() {
            needs.depend_on(Dependence::LatestKeys);
        }
        if order.is_some() {
            needs.depend_on(Dependence::ShuffledItems);
        }
        needs
    }

    fn for_stream(stream: &Stream) -> Needs {
        let Stream {
            process,
            crowd,
            // It is the mix of the population, except that flash crowds only read.
            mix: _,
            // They say where and how often operations arrive, whatever became of earlier ones.
            location: _,
            per_second: _,
            peak: _,
        } = stream;

        let mut needs = Needs::default();
        match process {
            ArrivalProcess::Steady(_) => {}
            ArrivalProcess::Pulses { .. } | ArrivalProcess::Replayed(_) => {
                needs.disturb(Bursts, "bursts of traffic");
            }
            ArrivalProcess::Closed { .. } => needs.disturb(Feedback, "closed loops"),
            ArrivalProcess::Every(_) | ArrivalProcess::Scheduled { .. } => {
                needs.disturb(Irregularity, "periodic requests");
            }
            ArrivalProcess::Daily { .. } | ArrivalProcess::Peak { .. } => {
                needs.disturb(Disturbance::Variation, "changing traffic");
            }
        }

        match process {
            ArrivalProcess::Closed { .. } => {
                needs.add(REACTS_TO_LATENCY);
                needs.depend_on(Dependence::ClosedLoop);
            }
            // A flash crowd is an incident, so a sample has the whole of it.
            ArrivalProcess::Pulses { .. } if crowd.is_some() => {}
            ArrivalProcess::Every(_)
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Pulses { .. } => {
                needs.depend_on(Dependence::UnevenArrivals);
            }
            // A sample has several windows of a day, and the whole of a peak.
            ArrivalProcess::Steady(_)
            | ArrivalProcess::Daily { .. }
            | ArrivalProcess::Peak { .. }
            | ArrivalProcess::Replayed(_) => {}
        }
        needs
    }

    fn for_trace(trace: &Trace) -> Needs {
        let mut needs = Needs::default();
        needs.add(&[KeysTogether]);
        needs.depend_on(Dependence::Trace);
        if trace.coupling().is_some() {
            needs.add(&[TimeOrder]);
        }
        needs
    }

    fn for_sessions(sessions: &UserSessions) -> Needs {
        let UserSessions {
            primary_after_write,
            route_change,
            sticky,
            // Each operation draws its user, which does not depend on any response.
            users: _,
        } = sessions;

        let mut needs = Needs::default();
        // A user reads and writes many keys, one after the other.
        needs.add(&[TimeOrder, KeysTogether]);
        needs.depend_on(Dependence::Sessions);
        needs.disturb(Irregularity, "sessions");
        if *sticky && route_change.as_f64() > 0.0 {
            needs.depend_on(Dependence::StickyRoutes);
        }

        // A read's route depends on the responses that its user has when it reaches its location.
        if primary_after_write.is_some() {
            needs.depend_on(Dependence::PrimaryAfterWrite);
        }
        needs
    }

    fn for_token(token: &Token) -> Needs {
        let Token {
            // They act only if the replica is behind.
            when_behind: _,
            timeout: _,
            covers,
        } = token;

        let mut needs = Needs::default();
        // Each response can change its user's token.
        needs.add(&[KeysTogether]);
        if *covers == TokenScope::Log {
            needs.depend_on(Dependence::LogToken);
        }
        needs
    }

    /// Only failures cause retries, and `Namespace::may_fail` covers those.
    fn for_retries(retries: &Retries) -> Needs {
        let Retries {
            budget,
            // They concern the attempts of one operation.
            retries: _,
            backoff: _,
            growth: _,
            longest: _,
            jitter: _,
        } = retries;

        let mut needs = Needs::default();
        needs.disturb(Disturbance::Variation, "retries");

        // All operations of a location share the budget.
        if budget.is_some() {
            needs.add(REACTS_TO_LATENCY);
            needs.depend_on(Dependence::RetryBudget);
        }
        needs
    }
}

fn has_updates(case: &Case) -> bool {
    case.populations
        .iter()
        .any(|population| population.mix.share(OpKind::Update) > 0.0)
}

/// Whether a write that changes a cache can take or free the room of another namespace's entries.
fn namespaces_share_capacity(case: &Case) -> bool {
    case.has_shared_caches() && case.namespaces.len() > 1
}
