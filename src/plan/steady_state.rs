//! Removes initialization bias by starting trials in steady state, unless the case asks for a cold
//! start.
//!
//! A fresh simulation has empty caches, identical replicas, and idle queues. With a 60-second TTL,
//! for example, no cache can serve a 50-second-old entry in the first 50 seconds. Each namespace's
//! clients therefore run unmeasured before time zero, until its caches, values, replicas, flows,
//! and queues have forgotten their initial state. This *settling time* is largely independent of
//! the trial duration.
//!
//! Clients also keep running for a *cooldown* after measurement ends. Otherwise, the last retries
//! would hit idle servers, and the last updates would have no writers to conflict with.

use std::collections::BTreeMap;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx, NamespaceIx, Probability, RateLimit, Time};
use edgelag_model::cache::{EvictionSpec, PurgeSpec, Tier, TierSpec};
use edgelag_model::case::{Case, ClientGroup, Delays, FlowStep, Namespace, TrafficStream};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::faults::{FaultEffect, FaultSchedule, LinkImpairment};
use edgelag_model::quota::{ExhaustedLimits, PartitionLimit, QuotaSpec};
use edgelag_model::station::{StationOwner, StationSpec};
use edgelag_model::workload::{ArrivalProcess, OpKind};

use crate::guarantees::is_never_stale;
use crate::key_mix::KeyMix;
use crate::offered_load::{FULL_LOAD, estimate_loads};
use crate::tuning::{
    LAG_SETTLING_TIME, MAX_COMPULSORY_MISS_RATE, MAX_SETTLING_TIME, MAX_STALL_SERVICES,
    MIN_DISTANCE_FROM_SATURATION, RELAXATION_TIMES, TURNOVERS,
};

/// The growth factor for geometric searches over request counts. A search overshoots by at most
/// this factor.
const SEARCH_STEP: f64 = 1.25;

/// The initial conditions for a case's trials.
#[derive(Debug)]
pub(crate) struct StartPlan {
    /// Indexed by namespace.
    namespaces: Vec<NamespaceStart>,
    /// When queueing starts. See `Plan::queues_start_at`.
    queues_begin: Time,
}

#[derive(Debug)]
struct NamespaceStart {
    /// When the namespace's clients start. Never later than time zero.
    starts_at: Time,
    cooldown: Duration,
    /// The namespace's steady-state contents, or `None` if no write removes a value.
    initial_values: Option<InitialValues>,
    exhausted: ExhaustedLimits,
}

/// The steady-state contents of a namespace whose values can expire or be deleted.
#[derive(Debug)]
struct InitialValues {
    /// The fraction of keys whose last write stored a value that never expires.
    permanent_fraction: f64,
    /// The expected number of live values that have an expiration time.
    unexpired: f64,
}

impl StartPlan {
    /// Computes the start plan for `case`, which must not already have one applied.
    pub(crate) fn new(case: &Case) -> StartPlan {
        let mut plan = StartPlan {
            namespaces: case
                .namespace_indices()
                .map(|index| NamespaceStart::new(case, index))
                .collect(),
            queues_begin: Time::MIN,
        };

        let competing: Vec<NamespaceIx> = case
            .namespace_indices()
            .filter(|&index| shares_resources(case, index))
            .collect();
        let max_cooldown = competing
            .iter()
            .map(|&index| plan.namespaces[index].cooldown)
            .max()
            .unwrap_or_default();
        for index in competing {
            plan.namespaces[index].cooldown = max_cooldown;
        }

        // Iterate to a fixed point, since a pass may only advance one link along a dependency
        // chain.
        while extend_dependencies(case, &mut plan.namespaces) {}

        // Disable queuing until the caches are warm. Otherwise, cold misses would build a backlog
        // that could outlast the settling time or trigger a retry storm. Closed loops are the
        // exception: they can't overload the servers, and they rely on queues for backpressure.
        if !case.starts_cold && case.has_queues() && case.closed_loop_clients().next().is_none() {
            let warm_times = namespaces_with_queued_misses(case)
                .map(|index| plan.namespaces[index].starts_at + cache_settling_time(case, index));
            plan.queues_begin = warm_times.max().unwrap_or(Time::MIN).min(Time::ZERO);
        }
        plan
    }

    /// Applies the plan to the case it was computed for.
    pub(crate) fn apply(self, case: &mut Case) {
        case.plan.queues_start_at = self.queues_begin;
        for (index, start) in case.namespace_indices().zip(self.namespaces) {
            let plan = &mut case.plan.namespaces[index];
            plan.starts_at = start.starts_at;
            plan.cooldown = start.cooldown;
            plan.exhausted = start.exhausted;

            if let Some(values) = start.initial_values {
                case.namespaces[index]
                    .catalog
                    .keep_existing(values.permanent_fraction, values.unexpired);
            }
        }
    }
}

impl NamespaceStart {
    fn new(case: &Case, index: NamespaceIx) -> NamespaceStart {
        let cooldown = cooldown(case, index);
        let initial_values = initial_values(case, case.ultimate_source(index));
        if case.starts_cold || !can_start_early(case, index) {
            return NamespaceStart {
                starts_at: Time::ZERO,
                cooldown,
                initial_values,
                exhausted: ExhaustedLimits::default(),
            };
        }
        NamespaceStart {
            starts_at: Time::ZERO.earlier_by(settling_time(case, index)),
            cooldown,
            initial_values,
            exhausted: exhausted_limits(case, index),
        }
    }
}

/// Estimates how many keys hold a value in steady state. Returns `None` if trials start with the keys
/// that the scenario says exist.
///
/// A key needs an initial value only if its last write stored a permanent one. A value that can
/// expire is either written during the settling time, which is simulated, or has already expired.
fn initial_values(case: &Case, index: NamespaceIx) -> Option<InitialValues> {
    let has_expiry = case.writers(index).any(|group| group.expires.is_some());
    let permanent_rate: f64 = last_writers(case, index)
        .map(permanent_writes_per_second)
        .sum();
    let total_rate: f64 = last_writers(case, index)
        .map(ClientGroup::writes_per_second)
        .sum();

    // Deletes alone leave an empty store, in which no read could be stale.
    let stores_values = case
        .writers(index)
        .any(|group| permanent_writes_per_second(group) > 0.0);
    let is_explicit = case.namespaces[index].catalog.explicit_existing().is_some();
    let follows_deletes = stores_values && !is_explicit && case.writers(index).any(deletes);
    if case.starts_cold || !can_start_early(case, index) || !(has_expiry || follows_deletes) {
        return None;
    }

    let permanent_fraction = if total_rate > 0.0 {
        (permanent_rate / total_rate).min(1.0)
    } else {
        0.0
    };
    Some(InitialValues {
        permanent_fraction,
        unexpired: unexpired_values(case, index),
    })
}

fn deletes(writers: &ClientGroup) -> bool {
    writers.mix.fraction(OpKind::Delete) > 0.0
}

fn permanent_writes_per_second(writers: &ClientGroup) -> f64 {
    let streams = writers.streams.iter().filter(|_| writers.expires.is_none());
    streams
        .map(|stream| {
            stream.per_second
                * (stream.mix.fraction(OpKind::Write) + stream.mix.fraction(OpKind::Update))
        })
        .sum()
}

/// Iterates over a namespace's writers, except for flow steps whose key a later step writes again.
fn last_writers(case: &Case, index: NamespaceIx) -> impl Iterator<Item = &ClientGroup> {
    case.writers(index).filter(|writers| {
        writers.step.is_none_or(|step| {
            let steps = &case.flows[step.flow].steps[step.index..];
            let key = |step: &FlowStep| (step.namespace, step.item_draw, step.key);
            let mut later = steps[1..].iter();
            !later.any(|later| later.kind != OpKind::Read && key(later) == key(&steps[0]))
        })
    })
}

/// Returns how long it takes until the right keys of a namespace exist.
///
/// A steady start gives every key the same chance. That's exact, and the result is zero, unless some
/// keys are more likely than others to lose their value rather than get one. Deletes undo any other
/// start, unless the scenario asks about that beginning with a `duration`.
pub fn existence_settling_time(case: &Case, index: NamespaceIx) -> Duration {
    let index = case.ultimate_source(index);
    if case.starts_cold || !can_start_early(case, index) {
        return Duration::ZERO;
    }
    let stores_values = |group: &&ClientGroup| permanent_writes_per_second(group) > 0.0;
    let removes_values = |group: &&ClientGroup| group.expires.is_some() || deletes(group);

    if initial_values(case, index).is_none() {
        let is_undone = case.plan.is_auto_sized && case.writers(index).any(deletes);
        return match (
            is_undone,
            case.writers(index).any(|group| stores_values(&group)),
        ) {
            (false, _) => Duration::ZERO,
            (true, true) => time_to_rewrite(case, index),
            // Waiting for an empty store would leave nothing to measure.
            (true, false) => Duration::MAX,
        };
    }

    let is_uneven = last_writers(case, index)
        .filter(stores_values)
        .any(|writers| {
            let mut removers = last_writers(case, index).filter(removes_values);
            removers.any(|removers| !removers.writes_same_keys_as(writers))
        });
    if is_uneven {
        time_to_rewrite(case, index)
    } else {
        Duration::ZERO
    }
}

/// Returns true if each key of a namespace is always equally likely to exist, whichever clients an
/// incident speeds up or stops.
pub(crate) fn has_steady_existence(case: &Case, index: NamespaceIx) -> bool {
    let source = case.ultimate_source(index);
    if !case.writers(index).any(deletes) {
        let all_exist = case.namespaces[index].catalog.existing_fraction() == Probability::ONE;
        return all_exist || case.write_rate(index) == 0.0;
    }

    let streams = case.writers(index).flat_map(|group| &group.streams);
    let delete_shares: Vec<f64> = streams
        .filter(|stream| stream.writes_per_second() > 0.0)
        .map(|stream| stream.mix.fraction(OpKind::Delete) / stream.mix.write_fraction())
        .collect();
    let have_same_mix = delete_shares
        .array_windows()
        .all(|[a, b]| (a - b).abs() < 1e-6);

    // An update takes two requests, so an incident fails more of them than of the deletes.
    let is_plain =
        |group: &ClientGroup| group.expires.is_none() && group.mix.fraction(OpKind::Update) == 0.0;

    have_same_mix
        && case.writers(index).all(is_plain)
        && initial_values(case, source).is_some()
        && existence_settling_time(case, index) == Duration::ZERO
}

/// Estimates how many keys hold a value that will expire but hasn't yet.
fn unexpired_values(case: &Case, index: NamespaceIx) -> f64 {
    let keys = &case.namespaces[index].catalog;
    let count = keys.count() as f64;

    let mut miss_fills = 0.0;
    let mut unwritten_fraction = 1.0;
    for writers in case.writers(index) {
        let Some(expiry) = writers.expires.as_ref().map(Dist::median) else {
            continue;
        };
        let writes = writers.writes_per_second() * expiry.as_secs_f64();
        if writers.fills_misses_for.is_some() {
            miss_fills += writes;
        } else {
            let write_keys = writers.keys_for(OpKind::Write);
            let popularity = write_keys.map_or(keys.popularity(), |keys| &keys.popularity);
            unwritten_fraction *= 1.0 - popularity.expected_distinct(writes, expiry) / count;
        }
    }
    count - unwritten_fraction * (count - miss_fills).max(0.0)
}

/// Makes each namespace start early enough and stop late enough to cover the namespaces that depend
/// on it. Returns true if anything changed.
fn extend_dependencies(case: &Case, starts: &mut [NamespaceStart]) -> bool {
    // Each pair is (namespace, dependency). The dependency must be running whenever the namespace
    // is.
    let mut dependencies = Vec::new();
    for consumer in case.namespace_indices() {
        if let Some(stream) = &case.namespaces[consumer].change_stream {
            dependencies.push((consumer, stream.source));
        }
    }
    for flow in &case.flows {
        let first = flow.steps[0].namespace;
        for step in &flow.steps {
            dependencies.extend([(first, step.namespace), (step.namespace, first)]);
        }
    }

    let mut changed = false;
    for (namespace, dependency) in dependencies {
        let NamespaceStart {
            starts_at,
            cooldown,
            ..
        } = starts[namespace];
        let dependency = &mut starts[dependency];
        changed |= starts_at < dependency.starts_at || cooldown > dependency.cooldown;
        dependency.starts_at = dependency.starts_at.min(starts_at);
        dependency.cooldown = dependency.cooldown.max(cooldown);
    }
    changed
}

/// Returns the time needed to warm the caches of trace-driven namespaces. A trace can't start
/// before time zero, so this has to happen during the warm-up.
pub(crate) fn trace_warmup(case: &Case) -> Duration {
    let traced = case
        .namespace_indices()
        .filter(|&index| !can_start_early(case, index) && case.clients(index).next().is_some());
    let lifetimes = traced.map(|index| longest_lifetime(&case.namespaces[index]));
    lifetimes.max().unwrap_or_default()
}

/// Returns how long before time zero a namespace's clients start.
fn settling_time(case: &Case, index: NamespaceIx) -> Duration {
    let uncovered = (Time::ZERO + traffic_settling_time(case, index))
        .max(case.plan.warmup)
        .since(case.plan.warmup);
    (data_settling_time(case, index) + zero_if_negligible(case, uncovered)).min(MAX_SETTLING_TIME)
}

/// Returns how long past events keep affecting a namespace's results.
pub(crate) fn memory_horizon(case: &Case, index: NamespaceIx) -> Duration {
    if !can_start_early(case, index) {
        return Duration::ZERO;
    }

    (data_settling_time(case, index) + traffic_settling_time(case, index)).min(MAX_SETTLING_TIME)
}

/// Returns how long it takes for flow steps and retries to ramp up to their full rate and for
/// queues to settle.
fn traffic_settling_time(case: &Case, index: NamespaceIx) -> Duration {
    // An update can conflict with one that started a full think time earlier.
    let has_think_time = case.clients(index).any(|clients| clients.think.is_some());
    let generations = if has_think_time { 2 } else { 1 };
    Delays::planned(case, index).operation * generations
        + queue_settling_time(case)
        + case.plan.extension.lead
}

/// Returns how long a namespace's clients keep running after measurement ends.
fn cooldown(case: &Case, index: NamespaceIx) -> Duration {
    if !can_start_early(case, index) {
        return Duration::ZERO;
    }

    // Let in-flight operations finish. Read-then-write updates need longer, since an update can be
    // lost for as long as other clients can read the value it replaced.
    let mut time = Delays::planned(case, index).operation;
    let has_updates = case
        .clients(index)
        .any(|clients| clients.mix.fraction(OpKind::Update) > 0.0);
    if has_updates && matches!(case.namespaces[index].updates, UpdatesSpec::ReadThenWrite) {
        let staleness = cache_settling_time(case, index) + replication_time(case, index);
        time += staleness
            .min(time_to_rewrite(case, index))
            .min(case.plan.duration.since(Time::ZERO));
    }
    zero_if_negligible(case, time).min(MAX_SETTLING_TIME)
}

/// Returns how long caches, replicas, and sessions take to reach steady state.
fn data_settling_time(case: &Case, index: NamespaceIx) -> Duration {
    let Delays {
        clock_skew,
        pin,
        random_fault,
        // Expiration comes from the source namespace and is handled below.
        expiry: _,
        // `cache_settling_time` and `store_settling_time` cover these.
        replication: _,
        change_stream: _,
        purge: _,
        purge_repeat: _,
        // `traffic_settling_time` covers these.
        operation: _,
        attempt: _,
        timeout: _,
        replica_service: _,
        cache_service: _,
        // Ignore clock drift, which never reaches a steady state.
        clock_drift: _,
    } = Delays::planned(case, index);

    let mut expiry = Delays::planned(case, case.ultimate_source(index)).expiry;
    // With fill-on-miss, each write's timing depends on when the previous value expired, so allow
    // several generations.
    if case
        .writers(index)
        .any(|writers| writers.fills_misses_for.is_some())
    {
        expiry = expiry * 3;
    }

    let mut time = cache_settling_time(case, index)
        + store_settling_time(case, index)
        + clock_skew
        + pin
        + expiry;

    // A random fault may already be in progress at time zero. Start early enough for the system to
    // settle before that fault begins.
    if !is_never_stale(case, index) {
        time += zero_if_negligible(case, random_fault);
    }
    if time == Duration::ZERO {
        return Duration::ZERO;
    }

    // Cap the allowance for network lag, since a trial can't observe delays longer than itself.
    let network_time = LAG_SETTLING_TIME.min(case.plan.duration.since(Time::ZERO));
    time + longest_stale_if_error(case, index) + network_time
}

/// Returns how long writes take to reach a namespace's replicas, including any change streams.
fn replication_time(case: &Case, index: NamespaceIx) -> Duration {
    let mut time = Duration::ZERO;
    for index in case
        .streams_into(index)
        .map(|stream| stream.source)
        .chain([index])
    {
        let Namespace {
            policy, placement, ..
        } = &case.namespaces[index];
        let delays = Delays::planned(case, index);
        let typical_lag = policy.typical_lag(placement.count(), MAX_SETTLING_TIME);
        time += delays.change_stream + typical_lag.max(delays.replication.unwrap_or_default());
    }
    time
}

/// Returns how long a namespace's replicas, which start out identical, and its quotas take to reach
/// steady state.
fn store_settling_time(case: &Case, index: NamespaceIx) -> Duration {
    let mut time = replication_time(case, index);

    // A replica that misses a write stays stale until the key is repaired or overwritten.
    let namespace = &case.namespaces[index];
    let repair_time = if has_permanent_partition(case) {
        Duration::MAX
    } else {
        namespace.policy.time_to_repair()
    };
    if !is_never_stale(case, index) {
        time = time.max(repair_time.min(time_to_rewrite(case, index)));
    }

    // Even with a burst size of one, a token bucket's state depends on the last few writes.
    if let Some(limit) = namespace.quota.and_then(|quota| quota.writes_per_key) {
        let write_interval = 1.0 / limit.as_per_second();
        if write_interval > LAG_SETTLING_TIME.as_secs_f64() {
            time += Duration::from_secs_f64(RELAXATION_TIMES * write_interval);
        }
    }

    let loads = quota_loads(case, index);
    if loads.iter().any(QuotaLoad::starts_empty) {
        time += Duration::from_secs_f64(RELAXATION_TIMES * backoff_seconds(case, index));
    }
    let quota_time = loads.iter().map(QuotaLoad::settling_time).max();
    time + quota_time.unwrap_or_default()
}

/// Returns true if a permanent fault can cut a replica off from writes while it keeps serving
/// reads.
fn has_permanent_partition(case: &Case) -> bool {
    let is_partition = |effect: &FaultEffect| match effect {
        FaultEffect::Link { impairment, .. } => matches!(impairment, LinkImpairment::Down),
        other => matches!(other, FaultEffect::ChangeStreams { .. }),
    };
    let mut permanent_faults = case
        .faults
        .iter()
        .filter(|fault| matches!(fault.schedule, FaultSchedule::Always));
    permanent_faults.any(|fault| is_partition(&fault.effect))
}

/// Returns how long it takes to overwrite nearly every key, assuming uniform popularity, or zero if
/// there are no writes.
fn time_to_rewrite(case: &Case, index: NamespaceIx) -> Duration {
    let write_rate = case.write_rate(index);
    if write_rate == 0.0 {
        return Duration::ZERO;
    }
    let write_interval = case.namespaces[index].catalog.count() as f64 / write_rate;
    Duration::from_secs_f64(RELAXATION_TIMES * write_interval)
}

/// Returns how long a past event can affect results, taking the maximum over all namespaces.
pub(crate) fn time_scale(case: &Case) -> Duration {
    case.namespace_indices()
        .map(|index| memory_horizon(case, index))
        .max()
        .unwrap_or_default()
}

/// Returns how long the slowest queue takes to reach its steady-state length.
///
/// An M/M/c queue with mean service time S and utilization ρ has relaxation time S / (c (1 − √ρ)²)
/// (P. Morse, Stochastic properties of waiting lines, Operations Research 3(3), 1955). A bounded
/// queue with K slots settles within the time it takes to fill or drain, K S / (c |ρ − 1|). An
/// overloaded unbounded queue never settles.
fn queue_settling_time(case: &Case) -> Duration {
    let mut longest: f64 = 0.0;
    for (station, servers, utilization) in utilizations(case) {
        let servers = servers / f64::from(station.sharding.machines);
        let times = station.mean_service.into_iter().flatten();
        let service = times.fold(0.0, f64::max);
        let distance = (1.0 - utilization).abs().max(MIN_DISTANCE_FROM_SATURATION);

        let slack = 1.0 - (1.0 - distance).max(0.0).sqrt();
        let relaxation_time =
            (utilization < FULL_LOAD).then(|| service / (servers * slack * slack));
        let fill_time = station
            .queue
            .map(|slots| f64::from(slots) * service / (servers * distance));
        if let Some(time) = relaxation_time
            .into_iter()
            .chain(fill_time)
            .reduce(f64::min)
        {
            // Heavy-tailed service times produce arbitrarily long stalls, so cap the settling time
            // for a stall at what a trial can afford.
            let max_stall = (MAX_STALL_SERVICES * service).min(case.plan.duration.as_secs_f64());
            let stall = station
                .stall()
                .map_or(0.0, |stall| stall.seconds.min(max_stall));
            longest = longest.max(time).max(service).max(stall);
        }

        // Clients in backoff form a second, much longer queue (the retry orbit), which also has to
        // fill.
        if utilization >= FULL_LOAD && station.queue.is_some() {
            let namespaces = case
                .namespace_indices()
                .filter(|&index| station.serves(index));
            longest = namespaces
                .map(|index| backoff_seconds(case, index))
                .fold(longest, f64::max);
        }
    }
    let server_time = Duration::from_secs_f64(RELAXATION_TIMES * longest);
    server_time.max(post_fill_settling_time(case))
}

/// Returns the mean total backoff for a request that exhausts its retries, using the namespace's
/// slowest retry policy.
fn backoff_seconds(case: &Case, index: NamespaceIx) -> f64 {
    case.clients(index)
        .filter_map(|clients| clients.retries)
        .map(|rule| {
            (0..rule.retries)
                .map(|retry| rule.mean_backoff_nanos(retry) / 1e9)
                .sum()
        })
        .fold(0.0, f64::max)
}

/// The steady-state load on one of a quota's rate limits.
struct QuotaLoad {
    /// The per-partition limit, or `None` for `writes_per_key`.
    partition_limit: Option<PartitionLimit>,
    rate: RateLimit,
    /// The load on the busiest token bucket, as a multiple of `rate`.
    load: f64,
    /// Whether key skew or cache hits may leave some token buckets below `load`.
    is_upper_bound: bool,
}

fn quota_loads(case: &Case, index: NamespaceIx) -> Vec<QuotaLoad> {
    let namespace = &case.namespaces[index];
    let Some(quota) = namespace.quota else {
        return Vec::new();
    };
    let reads = case.clients(index).map(ClientGroup::reads_per_second).sum();

    let mut loads = Vec::new();
    for limit in PartitionLimit::ALL {
        loads.extend(quota.rate_for(limit).map(|rate| QuotaLoad {
            partition_limit: Some(limit),
            rate,
            load: case.quota_load(index, limit, reads).busy / rate.burst(),
            is_upper_bound: namespace.has_caches() || quota.partitions > 1,
        }));
    }

    let hottest_key_rate = case.write_rate(index) * case.hottest_key_fraction(index, OpKind::Write);
    loads.extend(quota.writes_per_key.map(|rate| QuotaLoad {
        partition_limit: None,
        rate,
        load: hottest_key_rate / rate.as_per_second(),
        is_upper_bound: true,
    }));
    loads
}

impl QuotaLoad {
    /// Returns true if the token bucket is saturated and should start empty. Under slight overload,
    /// a full bucket would drain so slowly that it would mask the throttling.
    fn starts_empty(&self) -> bool {
        self.load >= 1.0
    }

    /// Returns how long the token bucket takes to reach steady state. The token count is a random
    /// walk that mixes after about 1 / (ρ − 1)² steps, or once it has had time to traverse the
    /// bucket.
    fn settling_time(&self) -> Duration {
        /// The number of rate limit periods that an empty bucket takes to refill at 50% load.
        const PERIODS_TO_REFILL: f64 = 2.0;

        // Below the rate limit, P(token bucket is empty) ≈ e^(−2 (1 − ρ) burst) at load ρ.
        let spare_tokens = self.rate.burst() - 1.0;
        if (1.0 - self.load) * spare_tokens > RELAXATION_TIMES {
            return Duration::ZERO;
        }

        let distance = (self.load - 1.0).abs().max(MIN_DISTANCE_FROM_SATURATION);
        let mut requests =
            (RELAXATION_TIMES / (distance * distance)).min(spare_tokens * spare_tokens);
        if self.starts_empty() && self.is_upper_bound {
            requests += PERIODS_TO_REFILL * spare_tokens;
        }
        Duration::from_secs_f64(requests / self.rate.as_per_second())
    }
}

fn exhausted_limits(case: &Case, index: NamespaceIx) -> ExhaustedLimits {
    let mut loads = quota_loads(case, index);
    loads.retain(QuotaLoad::starts_empty);
    ExhaustedLimits {
        per_partition: loads
            .iter()
            .filter_map(|load| load.partition_limit)
            .collect(),
        per_key: loads.iter().any(|load| load.partition_limit.is_none()),
    }
}

/// Returns the extra settling time that queues get once the caches are warm. The planner has only a
/// lower bound on the miss load, so it uses a fixed fraction of the cache settling time.
fn post_fill_settling_time(case: &Case) -> Duration {
    const FILL_TIME_FRACTION: f64 = 0.25;

    if !case.has_queues() {
        return Duration::ZERO;
    }
    let fill_time = namespaces_with_queued_misses(case)
        .map(|index| cache_settling_time(case, index))
        .max();
    Duration::from_secs_f64(FILL_TIME_FRACTION * fill_time.unwrap_or_default().as_secs_f64())
}

/// Returns the namespaces whose caches fill before time zero and whose misses can wait in a queue.
fn namespaces_with_queued_misses(case: &Case) -> impl Iterator<Item = NamespaceIx> {
    let owns_servers = |index| {
        case.limited_stations().any(|(station, _)| {
            matches!(case.stations[station].owner, StationOwner::Namespace(owner, _) if owner == index)
        })
    };

    case.namespace_indices()
        .filter(|&index| case.namespaces[index].has_caches() && can_start_early(case, index))
        .filter(move |&index| owns_servers(index) || shares_resources(case, index))
}

/// Returns the worst-case time to drain an incident's backlog, as a multiple of the incident's
/// length. `excess` maps a station's normal utilization to the load it can't serve during the
/// incident.
pub(crate) fn backlog_factor(case: &Case, excess: impl Fn(f64) -> f64) -> f64 {
    /// A floor on spare capacity, since the drain time diverges near saturation.
    const MIN_SPARE_CAPACITY: f64 = 0.05;

    let loads = utilizations(case).into_iter().map(|(_, _, load)| load);
    let stable_loads = loads.filter(|&load| load < FULL_LOAD);
    stable_loads
        .map(|load| excess(load) / (1.0 - load).max(MIN_SPARE_CAPACITY))
        .fold(0.0, f64::max)
}

/// Returns `(station, server count, mean utilization)` for each station with limited concurrency.
fn utilizations(case: &Case) -> Vec<(&StationSpec, f64, f64)> {
    if case.limited_stations().next().is_none() {
        return Vec::new();
    }

    let loads = estimate_loads(case).stations;
    let pools = case.limited_stations().map(|(station, servers)| {
        let servers = f64::from(servers);
        (
            &case.stations[station],
            servers,
            loads[station].lower_bound() / servers,
        )
    });
    pools.collect()
}

/// Rounds `time` down to zero if it is too short to affect the results.
///
/// Changing the settling time changes a trial's arrivals. Dropping negligible times preserves
/// common random numbers, so cases that differ only in those times still see the same operations.
fn zero_if_negligible(case: &Case, time: Duration) -> Duration {
    /// The fraction of the measured time that may be spent outside steady state.
    const NEGLIGIBLE_FRACTION: f64 = 0.01;

    let measured_time = case.plan.duration.since(case.plan.warmup);
    if time.as_secs_f64() <= NEGLIGIBLE_FRACTION * measured_time.as_secs_f64() {
        return Duration::ZERO;
    }
    time
}

/// Returns true if any of a namespace's clients can start before time zero. Trace-driven clients
/// can't, since a trace starts at zero.
fn can_start_early(case: &Case, index: NamespaceIx) -> bool {
    case.clients(index)
        .any(|clients| case.arrival_source(clients).trace.is_none())
}

fn location_indices(case: &Case) -> impl Iterator<Item = LocationIx> + use<> {
    (0..case.locations.len()).map(LocationIx::from_position)
}

/// Returns the effective stale-if-error window: how long a cache may serve an expired entry while
/// fetches fail. Returns zero if fetches can't fail.
fn longest_stale_if_error(case: &Case, index: NamespaceIx) -> Duration {
    let namespace = &case.namespaces[index];
    let limits_reads = |quota: QuotaSpec| quota.reads.is_some() || quota.requests.is_some();
    let may_fail_fetches = !case.faults.is_empty()
        || namespace.timeout.is_some()
        || namespace.quota.is_some_and(limits_reads)
        || (namespace.may_fail && case.has_stations_or_links());
    if !may_fail_fetches {
        return Duration::ZERO;
    }

    // Cap the `stale_if_error` window at the cache fill time, when every key has a fallback entry.
    match namespace.lifetimes().map(|tier| tier.extra_on_error).max() {
        None | Some(Duration::ZERO) => Duration::ZERO,
        Some(window) => window.min(time_to_fill(case, index, cache_turnover_time(case, index))),
    }
}

/// Returns how long a namespace's caches take to go from empty to steady state.
pub(crate) fn cache_settling_time(case: &Case, index: NamespaceIx) -> Duration {
    let namespace = &case.namespaces[index];
    if !namespace.has_caches() {
        return Duration::ZERO;
    }

    // Even a slow-filling cache settles within two entry lifetimes, since every entry has had time
    // to expire twice.
    let lifetime = effective_lifetime(case, index);
    let turnover = cache_turnover_time(case, index);
    let expiry_bound = turnover.clamp(lifetime, lifetime + lifetime);

    // Without purges or refreshes, a stale value survives for its full TTL.
    let write_rate = case.write_rate(index);
    let is_renewed = |tier: &TierSpec| {
        let is_purged = tier.purge.as_ref().is_some_and(PurgeSpec::may_arrive);
        is_purged || tier.refresh_every.is_some()
    };
    let keeps_stale_values = write_rate > 0.0 && !namespace.tiers().all(is_renewed);
    // A closed loop runs far below its nominal rate while the cache is cold.
    let is_hard_to_estimate = (turnover > Duration::ZERO && !has_predictable_turnover(case, index))
        || case.clients(index).any(ClientGroup::has_closed_loop);
    if lifetime < Duration::MAX && (keeps_stale_values || is_hard_to_estimate) {
        return expiry_bound;
    }

    let mut traffic_bound = time_to_fill(case, index, turnover).max(time_to_rewrite(case, index));
    for tier in namespace.tiers() {
        traffic_bound += tier.refresh_every.max(tier.sliding_ttl).unwrap_or_default();
    }
    let delays = Delays::planned(case, index);
    traffic_bound += delays.purge + delays.purge_repeat;

    // One tier whose entries never expire doesn't shorten the TTLs of the others.
    for tier in namespace.tiers() {
        let lifetimes = tier.lifetimes();
        if keeps_stale_values && !is_renewed(tier) && !lifetimes.is_unbounded() {
            traffic_bound += lifetimes.max_fresh;
        }
    }

    // Add the longest retention period, since a stale value can't break a flow until the versions
    // it references have been discarded.
    let steps = case.flows.iter().flat_map(|flow| &flow.steps);
    if keeps_stale_values {
        traffic_bound += steps
            .filter_map(|step| step.requirement?.keep)
            .max()
            .unwrap_or_default();
    }
    traffic_bound.min(expiry_bound)
}

/// Returns true if [`cache_turnover_time`] is accurate, which requires LRU or FIFO eviction and a
/// steady, read-only workload on a single namespace, with no sessions or custom read keys.
fn has_predictable_turnover(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    let mut edges =
        location_indices(case).filter_map(|at| namespace.limited_caches(Tier::Edge, at));
    let is_steady = |stream: &TrafficStream| {
        matches!(stream.process, ArrivalProcess::Steady(_)) && stream.key().is_none()
    };
    let is_plain = |clients: &ClientGroup| {
        clients.keys_for(OpKind::Read).is_none() && clients.streams.iter().all(is_steady)
    };

    case.namespaces.len() == 1
        && case.write_rate(index) == 0.0
        && case.session_clients().next().is_none()
        && case.clients(index).all(is_plain)
        && edges.all(|edge| {
            matches!(
                edge.capacity.eviction,
                EvictionSpec::Lru | EvictionSpec::Fifo
            )
        })
}

/// Estimates how long it takes until every cache either holds nearly all requested keys or has
/// evicted its earliest entries.
fn time_to_fill(case: &Case, index: NamespaceIx, turnover: Duration) -> Duration {
    let namespace = &case.namespaces[index];
    let key_count = namespace.catalog.count() as f64;
    let sub_caches = namespace.tiers().map(|tier| tier.sub_caches).max();
    let requests = requests_to_see_all(&KeyMix::for_reads(case, index));

    let mut longest = Duration::ZERO;
    for location in location_indices(case) {
        let rate = gets_per_second_at(case, index, location) / f64::from(sub_caches.unwrap_or(1));
        let edge = namespace.limited_caches(Tier::Edge, location);
        let evicting_edge =
            edge.filter(|cache| cache.entries < key_count && namespace.tiers().count() == 1);
        let time = match evicting_edge.map(|edge| edge.capacity.eviction) {
            _ if rate == 0.0 => Duration::ZERO,
            Some(EvictionSpec::Lru) => turnover,
            // Other eviction policies keep more history than LRU, so they warm up more slowly.
            Some(_) => turnover + turnover,
            None => Duration::from_secs_f64(requests / rate),
        };
        longest = longest.max(time);
    }
    longest
}

/// Estimates how many requests it takes for compulsory (first-access) misses to become negligible.
fn requests_to_see_all(keys: &KeyMix) -> f64 {
    let distinct = |requests| keys.expected_distinct(requests, Duration::ZERO);
    let mut requests = 1.0;
    loop {
        let next = SEARCH_STEP * requests;
        if distinct(next) - distinct(requests) <= MAX_COMPULSORY_MISS_RATE * (next - requests) {
            return next;
        }
        requests = next;
    }
}

/// Returns the maximum time that caches can serve a value after it leaves a replica, summed over
/// all tiers and assuming that fetches succeed. Returns [`Duration::MAX`] if entries can live
/// forever.
fn longest_lifetime(namespace: &Namespace) -> Duration {
    let mut lifetime = Duration::ZERO;
    for tier in namespace.lifetimes() {
        // Polling keeps an entry alive indefinitely, even if its key was read only once.
        if tier.is_unbounded() {
            return Duration::MAX;
        }
        lifetime += tier.max_added;
    }
    lifetime
}

/// Computes [`longest_lifetime`], but cuts each stale-while-revalidate window short at the key's
/// next read. For example, a key that is read every 2 seconds never uses up a 30-day window.
fn effective_lifetime(case: &Case, index: NamespaceIx) -> Duration {
    let namespace = &case.namespaces[index];
    let lifetime = longest_lifetime(namespace);
    if lifetime == Duration::MAX
        || namespace
            .tiers()
            .all(|tier| tier.stale_while_revalidate == Duration::ZERO)
    {
        return lifetime;
    }

    let mut request_gap = time_to_fill(case, index, cache_turnover_time(case, index));
    let mut total = Duration::ZERO;
    for tier in namespace.tiers() {
        let window = tier.stale_while_revalidate;
        let fresh_time = tier.lifetimes().max_added - window;
        total += fresh_time + window.min(request_gap);

        // A fresh entry in this tier shields the next tier from requests.
        request_gap += tier.lifetimes().max_fresh;
    }
    total
}

/// Returns how long the slowest edge cache takes to turn over [`TURNOVERS`] times, ignoring caches
/// that can hold every key.
///
/// One turnover is the characteristic time from Che's approximation: the time it takes to request
/// enough distinct keys to fill the cache (H. Che, Y. Tung, Z. Wang, Hierarchical web caching
/// systems, IEEE JSAC 20(7), 2002).
fn cache_turnover_time(case: &Case, index: NamespaceIx) -> Duration {
    let key_count = case.namespaces[index].catalog.count() as f64;
    let keys = KeyMix::for_reads(case, index);

    // Memoize `requests_to_fill`, since it's slow and most locations have the same capacity.
    let mut requests_by_capacity = BTreeMap::new();
    let mut longest_seconds: f64 = 0.0;
    for location in location_indices(case) {
        let Some(edge) = case.namespaces[index].limited_caches(Tier::Edge, location) else {
            continue;
        };
        let rate_per_cache = gets_per_second_at(case, index, location) / f64::from(edge.count);

        if edge.entries < key_count && rate_per_cache > 0.0 {
            let requests = *requests_by_capacity
                .entry(edge.entries.to_bits())
                .or_insert_with(|| requests_to_fill(edge.entries, &keys, key_count));
            longest_seconds = longest_seconds.max(requests / rate_per_cache);
        }
    }
    Duration::from_secs_f64(TURNOVERS * longest_seconds)
}

/// Estimates how many requests it takes to see `entries` distinct keys out of `key_count`.
pub(crate) fn requests_to_fill(entries: f64, keys: &KeyMix, key_count: f64) -> f64 {
    /// Caps the fill target at this fraction of all keys, since the least popular keys may almost
    /// never be requested.
    const MAX_KEY_FRACTION: f64 = 0.9;
    const MAX_REQUESTS: f64 = 1e12;

    let target = entries.min(MAX_KEY_FRACTION * key_count);
    if target == 0.0 {
        return 0.0;
    }

    let mut requests = target;
    loop {
        if keys.expected_distinct(requests, Duration::ZERO) >= target {
            return requests;
        }
        requests *= SEARCH_STEP;
        if requests >= MAX_REQUESTS {
            return MAX_REQUESTS;
        }
    }
}

/// Returns a namespace's mean read rate at `location`, including the read half of each update.
/// Excludes peaks, which never occur during the settling time.
fn gets_per_second_at(case: &Case, index: NamespaceIx, location: LocationIx) -> f64 {
    case.clients(index)
        .flat_map(|clients| &clients.streams)
        .filter(|stream| stream.location == location && stream.peak.is_none())
        .map(TrafficStream::gets_per_second)
        .sum()
}

/// Returns true if a namespace competes with others for a location's servers, link, or cache space.
fn shares_resources(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    let shared_servers: Vec<LocationIx> = case
        .limited_stations()
        .map(|(station, _)| &case.stations[station])
        .filter(|station| station.owner == StationOwner::Location)
        .map(|station| station.at)
        .collect();

    let clients = case.clients(index).flat_map(|clients| &clients.at);
    let uppers = namespace.upper.iter().flat_map(|upper| &upper.at);
    clients
        .chain(uppers)
        .chain(&namespace.placement.at)
        .any(|at| {
            shared_servers.contains(at)
                || case.bandwidth(*at).is_some()
                || case.capacities.get(at.index()).is_some_and(Option::is_some)
        })
}
