//! Decides which operations sampling can skip without affecting the ones it keeps.
//!
//! A case's [`ExecutionConstraints`] conservatively list every feature that might depend on skipped
//! operations. Many of these blockers apply only in certain combinations or at certain settings, so
//! this module filters out the harmless ones. For example, a retry budget matters only if requests
//! can fail.

use edgelag_base::dist::Dist;
use edgelag_base::words::quoted;
use edgelag_base::{Duration, NamespaceIx, ReplicaIx, Time};
use edgelag_model::case::ExecutionConstraints;
use edgelag_model::case::{Case, ClientGroup, Namespace, TrafficStream};
use edgelag_model::case::{FlowStep, StepRef};
use edgelag_model::case::{SamplingBlocker, SamplingDimension};
use edgelag_model::conflicts::ConflictsSpec;
use edgelag_model::faults::{Fault, FaultEffect, LinkImpairment};
use edgelag_model::network::Leg;
use edgelag_model::quota::QuotaSpec;
use edgelag_model::replication::{Coupling, ReplicaLags};
use edgelag_model::station::{ServerRole, ServiceKind};
use edgelag_model::workload::OpKind;

/// The quantile treated as worst-case lag. Longer lags are too rare to move a metric.
const MAX_LAG_QUANTILE: f64 = 0.9999;
/// Sampling can ignore a staleness bound if worst-case replication lag is at most this fraction of
/// the bound.
const SAFE_LAG_FRACTION: f64 = 0.5;

/// The minimum spacing, in TTLs, at which periodic writes count as independent. A write can reset a
/// cache entry's refresh cycle, which adds or removes at most half a fetch before the next write.
/// Over 50 TTLs, that is a 1% error.
const MIN_TTLS_BETWEEN_WRITES: f64 = 50.0;

/// The most keys we can afford to simulate in a namespace where `needs_every_key` holds.
const MAX_UNSAMPLED_KEYS: usize = 10_000;

/// A user-facing explanation of why a sampling technique can't be applied to a case.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SamplingObstacle {
    /// The cause, phrased as a clause to embed in a message.
    pub reason: String,
    /// The dotted path of the offending scenario key or of a key nested under it. `*` matches any
    /// name.
    pub key: String,
}

impl SamplingObstacle {
    /// Creates an obstacle that points at the scenario's `[table.name]` section.
    fn in_table(table: &str, name: &str, blocker: SamplingBlocker) -> SamplingObstacle {
        SamplingObstacle {
            reason: format!("{table} `{name}` {}", blocker.predicate()),
            key: format!("{table}.{}.{}", quoted(name), blocker.name()),
        }
    }

    fn in_scenario(blocker: SamplingBlocker) -> SamplingObstacle {
        SamplingObstacle {
            reason: format!("the scenario {}", blocker.predicate()),
            key: blocker.name().to_owned(),
        }
    }
}

/// Returns the first obstacle to key sampling, or `None` if a key behaves the same with most
/// other keys removed.
pub fn sampling_obstacle(case: &Case) -> Option<SamplingObstacle> {
    first_obstacle(case, SamplingDimension::Keys)
}

/// Returns the first obstacle to thinning this group's reads (simulating only a weighted
/// fraction of them), or `None` if thinning is safe. Thinning requires that a read have no side
/// effects unless it triggers a fetch.
pub fn thinning_obstacle(case: &Case, clients: &ClientGroup) -> Option<SamplingObstacle> {
    client_group_obstacle(case, clients, SamplingDimension::HotReads)
        .or_else(|| namespace_obstacle(case, clients.namespace, SamplingDimension::HotReads))
}

/// Returns the first obstacle to time sampling, or `None` if a sampling window, padded with
/// unmeasured traffic, can represent the incident-free time around it.
pub fn time_sampling_obstacle(case: &Case) -> Option<SamplingObstacle> {
    first_obstacle(case, SamplingDimension::Time)
}

/// Returns true if this client group's reads can be thinned.
pub fn may_thin_reads(case: &Case, clients: &ClientGroup) -> bool {
    thinning_obstacle(case, clients).is_none()
}

/// Returns true if `time_sampling_obstacle` finds nothing.
pub fn may_sample_time(case: &Case) -> bool {
    time_sampling_obstacle(case).is_none()
}

/// Returns true if rare writes can be oversampled and then down-weighted.
///
/// The extra writes must not affect other keys or later windows, so keys can't compete for
/// cache capacity or share a log, and every key must always have a value.
pub fn may_split_rare_writes(case: &Case) -> bool {
    let shares_capacity = |namespace: &Namespace| {
        let mut tiers = namespace.tiers();
        !namespace.limited_tiers.is_empty()
            && tiers.any(|tier| tier.purge.is_some() || tier.write_through.as_f64() > 0.0)
    };
    let is_plain = |clients: &ClientGroup| {
        let is_regular = |stream: &TrafficStream| {
            stream.is_regular()
                && (stream.process.is_poisson() || stream.process.period().is_some())
        };
        clients.streams.iter().all(is_regular) && !clients.has_shifting_keys()
    };
    let mut writers = case
        .namespace_indices()
        .flat_map(|index| case.writers(index));

    !case.namespaces.iter().any(shares_capacity)
        && writers.all(|clients| is_plain(case.arrival_source(clients)))
        && first_obstacle(case, SamplingDimension::QuietTime).is_none()
}

fn first_obstacle(case: &Case, dimension: SamplingDimension) -> Option<SamplingObstacle> {
    for clients in &case.client_groups {
        if let Some(obstacle) = client_group_obstacle(case, clients, dimension) {
            return Some(obstacle);
        }
    }
    for index in (0..case.namespaces.len()).map(NamespaceIx::from_position) {
        if let Some(obstacle) = namespace_obstacle(case, index, dimension) {
            return Some(obstacle);
        }
    }

    let blocker = ExecutionConstraints::for_environment(case)
        .blockers_for(dimension)
        .next()?;
    Some(SamplingObstacle::in_scenario(blocker))
}

fn client_group_obstacle(
    case: &Case,
    clients: &ClientGroup,
    dimension: SamplingDimension,
) -> Option<SamplingObstacle> {
    let obstacle = |blocker| SamplingObstacle::in_table("client", &clients.name, blocker);

    for blocker in ExecutionConstraints::for_client_group(clients).blockers_for(dimension) {
        let is_harmless = match blocker {
            SamplingBlocker::Steps => {
                has_passive_steps(case, clients) || case.draws_own_item(clients)
            }
            SamplingBlocker::UnevenArrivals => has_isolated_writes(case, clients),
            _ => false,
        };
        if !is_harmless && blocker_applies(case, blocker, clients.namespace, dimension) {
            return Some(obstacle(blocker));
        }
    }

    // Check for multi-key flow steps separately, because the client group's constraints don't
    // include the step's key count.
    let has_several_keys = case.step_for(clients).is_some_and(|step| step.keys > 1);
    if has_several_keys && SamplingBlocker::SeveralKeys.blocks(dimension) {
        return Some(obstacle(SamplingBlocker::SeveralKeys));
    }
    if SamplingBlocker::IndependentKeys.blocks(dimension)
        && let Some(step) = clients.step
        && case.draws_own_item(clients)
        && !can_run_in_background(case, step, dimension)
    {
        return Some(obstacle(SamplingBlocker::IndependentKeys));
    }
    None
}

/// Returns true if sampling must keep every key in the namespace. Reads can still be thinned.
pub fn needs_every_key(case: &Case, index: NamespaceIx) -> bool {
    case.namespaces[index].purges_by_tag()
        || case
            .clients(index)
            .any(|clients| case.draws_own_item(clients))
}

/// Returns true if background Poisson reads can replace `step` in the flows that sampling
/// skips.
///
/// Suppose a page reads a user's key and then one of 20 flags. Sampling 1% of users would leave
/// the flags cold, so the other 99% of flag reads must arrive as background traffic.
fn can_run_in_background(case: &Case, step: StepRef, dimension: SamplingDimension) -> bool {
    let flow = &case.flows[step.flow];
    let (earlier, step) = (&flow.steps[..step.index], &flow.steps[step.index]);
    let namespace = &case.namespaces[step.namespace];
    if dimension == SamplingDimension::QuietTime {
        // This step picks its own item, and the flow's sample weight doesn't correct for
        // oversampled writes to that item.
        return flow.writing_steps().next().is_none()
            && namespace.tiers().all(|tier| tier.purge.is_none());
    }

    let clients = &case.client_groups[step.client_group];
    let always_continues = |earlier: &FlowStep| {
        let namespace = &case.namespaces[earlier.namespace];
        let is_safe_read = earlier.kind == OpKind::Read
            && !namespace.has_faults
            && !clients.can_time_out()
            && namespace
                .quota
                .is_none_or(|quota| quota.reads.or(quota.requests).is_none());
        earlier.requirement.is_none() && (is_safe_read || !namespace.may_fail)
    };
    let is_single_read = step.kind == OpKind::Read
        && step.key.keys_per_item == 1
        && step.retries.is_none()
        && step.fallback.is_none()
        && flow
            .steps
            .iter()
            .filter(|other| other.item_draw == step.item_draw)
            .count()
            == 1;
    let follows_arrivals = step.at.is_empty()
        && clients
            .streams
            .iter()
            .all(|stream| stream.process.is_poisson())
        && (!case.has_incidents()
            || earlier
                .iter()
                .chain([step])
                .all(|step| step.after.is_none()));

    is_single_read
        && follows_arrivals
        && earlier.iter().all(always_continues)
        && namespace.catalog.count() <= MAX_UNSAMPLED_KEYS
        && may_thin_reads(case, clients)
}

/// Returns true if `clients` belongs to a flow that has no side effects once its first read
/// hits the cache. All later steps must be uncached reads that leave replica state unchanged.
fn has_passive_steps(case: &Case, clients: &ClientGroup) -> bool {
    let Some(StepRef { flow, .. }) = clients.step else {
        return false;
    };
    let steps = &case.flows[flow].steps;

    let is_plain_read = |step: &FlowStep| {
        let constraints =
            ExecutionConstraints::for_client_group(&case.client_groups[step.client_group]);
        let mut blockers = constraints.blockers_for(SamplingDimension::HotReads);
        step.kind == OpKind::Read
            && blockers.all(|blocker| {
                blocker == SamplingBlocker::Steps
                    || !blocker_applies(case, blocker, step.namespace, SamplingDimension::HotReads)
            })
            && namespace_obstacle(case, step.namespace, SamplingDimension::HotReads).is_none()
    };
    let uses_cache = |step: &FlowStep| case.namespaces[step.namespace].has_caches();

    steps.iter().all(is_plain_read)
        && steps[0].retries.is_none()
        && steps[0].fallback.is_none()
        && !steps[1..].iter().any(uses_cache)
}

/// Returns true if `clients` is write-only, its periodic writes are far enough apart to be
/// independent, and the case has no faults or missing values. Each sampling window can then
/// draw a new timer offset and ignore writes between windows.
fn has_isolated_writes(case: &Case, clients: &ClientGroup) -> bool {
    let only_writes = match clients.step {
        Some(step) => case.flows[step.flow]
            .steps
            .iter()
            .all(|step| step.kind == OpKind::Write),
        None => clients.mix.fraction(OpKind::Write) == 1.0,
    };

    let tiers = case.namespaces.iter().flat_map(Namespace::tiers);
    let ttls = tiers.map(|tier| tier.lifetimes().mean_until_renewal().as_secs_f64());
    let min_period = MIN_TTLS_BETWEEN_WRITES * ttls.fold(0.0, f64::max);
    let is_infrequent = |stream: &TrafficStream| match stream.process.period() {
        Some(period) => period.as_secs_f64() >= min_period,
        None => stream.process.is_steady(),
    };

    let is_fully_populated =
        |namespace: &Namespace| namespace.catalog.existing_fraction().as_f64() == 1.0;
    let removes_values =
        |group: &ClientGroup| group.expires.is_some() || group.mix.fraction(OpKind::Delete) > 0.0;

    only_writes
        && clients.streams.iter().all(is_infrequent)
        && case.faults.is_empty()
        && case.namespaces.iter().all(is_fully_populated)
        && !case.client_groups.iter().any(removes_values)
}

fn namespace_obstacle(
    case: &Case,
    index: NamespaceIx,
    dimension: SamplingDimension,
) -> Option<SamplingObstacle> {
    let namespace = &case.namespaces[index];
    let blocker = ExecutionConstraints::for_namespace(case, index)
        .blockers_for(dimension)
        .find(|&blocker| blocker_applies(case, blocker, index, dimension))?;
    let name = &namespace.name;
    Some(SamplingObstacle::in_table("namespace", name, blocker))
}

/// Returns true if `blocker`, raised by a namespace or its clients, actually prevents sampling
/// along `dimension` with this case's settings.
fn blocker_applies(
    case: &Case,
    blocker: SamplingBlocker,
    index: NamespaceIx,
    dimension: SamplingDimension,
) -> bool {
    let namespace = &case.namespaces[index];
    let first_rules = namespace.first_tier_spec();
    let placement = &namespace.placement;
    let latency_depends_on_key = namespace.policy.copies_per_key(placement) < placement.count();

    match blocker {
        // Sampling keeps runs of consecutive keys together, but a shuffle permutes individual
        // keys.
        SamplingBlocker::ShuffledItems => {
            let mut steps = case.flows.iter().flat_map(|flow| &flow.steps);
            let quota = namespace.quota.filter(QuotaSpec::has_partition_limits);
            steps.any(|step| step.key.keys_per_item > 1)
                || quota.is_some_and(|quota| quota.partitions > 1)
        }
        SamplingBlocker::LogToken => namespace.policy.initial_leader().is_some(),
        SamplingBlocker::Tags => {
            dimension == SamplingDimension::QuietTime
                || namespace.catalog.count() > MAX_UNSAMPLED_KEYS
        }
        SamplingBlocker::RetryBudget => namespace.may_fail,
        // Background traffic can replace unsampled reads in the replication log only if their
        // rate is known. Behind a cache, that rate depends on the hit ratio.
        SamplingBlocker::ReadsInLog => {
            dimension == SamplingDimension::HotReads || namespace.has_caches()
        }
        SamplingBlocker::LogPositions => {
            dimension == SamplingDimension::QuietTime || depends_on_log_positions(case, index)
        }
        // Background traffic can stand in for unsampled messages, unless a fault drops
        // messages.
        SamplingBlocker::MessageOrder => case.faults.iter().any(loses_messages),
        SamplingBlocker::GroupedMessages => depends_on_bunching(case, index),
        SamplingBlocker::AbsentValues => {
            dimension == SamplingDimension::QuietTime || has_biased_gap_writes(case, index)
        }
        SamplingBlocker::HybridClocks => hybrid_clocks_can_jump(case, namespace),
        // A hedge can fill a second cache. Thinned reads are also underrepresented in the
        // latency quantile that triggers hedges.
        SamplingBlocker::HedgedReads => first_rules.is_some() || latency_depends_on_key,
        SamplingBlocker::MeasuredHedges => first_rules.is_none() && latency_depends_on_key,
        SamplingBlocker::AccessDelay => first_rules.is_some_and(|rules| rules.purge.is_some()),
        // Reads behind a cache can still be thinned. Only a missing value triggers a write, and
        // we know how long the cache will keep returning a value.
        SamplingBlocker::WritesOnMiss => {
            dimension == SamplingDimension::Time || first_rules.is_none()
        }
        // Cache hits never trigger read repair; only fetches do.
        SamplingBlocker::ReadRepair => first_rules.is_none(),
        SamplingBlocker::Trace
        | SamplingBlocker::DailyLimits
        | SamplingBlocker::ClosedLoop
        | SamplingBlocker::SeveralKeys
        | SamplingBlocker::IndependentKeys
        | SamplingBlocker::LatestKeys
        | SamplingBlocker::StickyRoutes
        | SamplingBlocker::PrimaryAfterWrite
        | SamplingBlocker::SharedConfirmations
        | SamplingBlocker::UseCounts
        | SamplingBlocker::Sessions
        | SamplingBlocker::Steps
        | SamplingBlocker::UnevenArrivals
        | SamplingBlocker::Merging
        | SamplingBlocker::LastingGaps
        | SamplingBlocker::ForgottenDeletes
        | SamplingBlocker::RandomFaults
        | SamplingBlocker::LostDisks
        | SamplingBlocker::EvictionHistory => true,
    }
}

/// Returns true if the writes generated between sampling windows would be biased. The sampler
/// generates them at the aggregate rate, ignoring the daily cycle at each key's home location.
fn has_biased_gap_writes(case: &Case, index: NamespaceIx) -> bool {
    case.clients(index).any(|clients| {
        let has_homes = clients.write_keys.iter().any(|keys| keys.home.is_some());
        let follows_day = clients
            .streams
            .iter()
            .any(|stream| stream.process.has_daily_cycle());
        has_homes && follows_day && clients.expires.is_some()
    })
}

/// Returns true if ignoring message bunching would noticeably distort latency.
///
/// After head-of-line blocking, the delayed messages are acknowledged or forwarded in a burst.
/// Background traffic treats their departures as independent.
fn depends_on_bunching(case: &Case, index: NamespaceIx) -> bool {
    /// The error that sampling adds to write latency, measured against unsampled runs, as a
    /// fraction of the network delay *spread* (p99 minus minimum). The error was twice as large
    /// with reads that go through the log.
    const WRITE_LATENCY_ERROR: f64 = 0.07;
    const NEGLIGIBLE_ERROR: f64 = 0.01;

    let namespace = &case.namespaces[index];
    let clients = case.clients(index);
    let logs_reads = namespace.policy.coupling() == Some(Coupling::Ordered);
    let mean_rate: f64 = if logs_reads {
        clients.map(ClientGroup::operations_per_second).sum()
    } else {
        clients.map(ClientGroup::writes_per_second).sum()
    };

    // Head-of-line blocking is rare if the mean gap between messages exceeds their extra delay.
    let extra_delay = case.network.extra_delay_tail_bound(100.0).as_secs_f64();
    if mean_rate * case.max_peak_factor() * extra_delay < 1.0 {
        return false;
    }
    let Some(trip) = critical_replica_delay(case, namespace) else {
        return false;
    };

    let spread = case
        .network
        .random_delays()
        .map(|delay| delay.quantile(0.99).as_secs_f64() - delay.min().as_secs_f64())
        .fold(0.0, f64::max);

    // A follower stores a write before acknowledging it, so variable service times break up the
    // burst.
    let service_spread = min_over_replicas(case, namespace, ServiceKind::ReplicaWrite, |times| {
        (times.quantile(0.99) - times.quantile(0.01)).as_secs_f64()
    });
    if service_spread >= spread && !logs_reads && !namespace.policy.relays() {
        return false;
    }

    // Head-of-line blocking adds about `spread` seconds each way.
    let [read_time, write_time] = [ServiceKind::ReplicaRead, ServiceKind::ReplicaWrite]
        .map(|kind| min_over_replicas(case, namespace, kind, |times| times.median().as_secs_f64()));
    let latency = 2.0 * (trip.as_secs_f64() + spread) + read_time.min(write_time);
    let error = if logs_reads {
        2.0 * WRITE_LATENCY_ERROR
    } else {
        WRITE_LATENCY_ERROR
    };
    error * spread > NEGLIGIBLE_ERROR * latency
}

/// Returns the smallest `statistic` of any replica's service times for `kind` requests. A
/// replica without a service time counts as 0.
fn min_over_replicas(
    case: &Case,
    namespace: &Namespace,
    kind: ServiceKind,
    statistic: impl Fn(&Dist<Duration>) -> f64,
) -> f64 {
    let service_at = |at| {
        let station = namespace.station(ServerRole::Replicas, kind, at)?;
        case.stations[station].service.get(kind)
    };
    let replicas = namespace.placement.at.iter();
    replicas
        .map(|&at| service_at(at).map_or(0.0, &statistic))
        .fold(f64::INFINITY, f64::min)
}

/// Estimates the median one-way delay from the leader to the replica it waits on. With
/// elections and no relays, that replica is the one that completes a majority. Otherwise, it's
/// the nearest one.
///
/// Returns `None` if the leader alone is a majority or there is no such replica.
fn critical_replica_delay(case: &Case, namespace: &Namespace) -> Option<Duration> {
    let policy = &namespace.policy;
    let election = policy.election().filter(|_| !policy.relays());
    let rank = election.map_or(1, |election| election.majority() - 1);
    if rank == 0 {
        return None;
    }

    let placement = &namespace.placement;
    let from = placement.at[policy.initial_leader().unwrap_or(ReplicaIx(0))];
    let mut awaited = placement.nearest[from]
        .iter()
        .filter(|&&replica| election.is_none_or(|election| election.voters.contains(replica)));
    let to = placement.at[*awaited.nth(rank)?];
    Some(case.network.median_delay(Leg::WriteRequest, from, to))
}

/// Returns true if writes to other keys can change when or where a read is served, by advancing
/// the namespace's log.
fn depends_on_log_positions(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    let policy = &namespace.policy;

    // A follower read that syncs with the leader waits for every earlier commit. Sampling drops
    // most commits, so it would miss nearly all of these waits.
    if policy.reads_sync_with_leader() {
        return true;
    }

    // Otherwise, log positions matter only if a replica can exceed a staleness bound.
    let min_safe_age = tail_lag(case, namespace).as_secs_f64() / SAFE_LAG_FRACTION;
    let age = policy.read_lookback().or(namespace.policy.max_age());
    if age.is_some_and(|age| age.as_secs_f64() < min_safe_age) {
        return true;
    }

    let Some(versions) = policy.bounds().and_then(|bounds| bounds.versions) else {
        return false;
    };
    let writes: f64 = case
        .clients(index)
        .map(ClientGroup::writes_per_second)
        .sum();
    namespace.has_faults || f64::from(versions) < min_safe_age * writes * case.max_peak_factor()
}

/// Estimates how long all but the slowest writes take to reach every connected replica. Returns
/// `Duration::MAX` if writes are relayed.
fn tail_lag(case: &Case, namespace: &Namespace) -> Duration {
    let policy = &namespace.policy;
    if namespace.policy.relays() {
        return Duration::MAX;
    }

    // Capping random lag at zero leaves just the polling or gossip delay.
    let interval = policy.typical_lag(namespace.placement.count(), Duration::ZERO);
    let mut lag = interval + policy.commit_notice_delay();
    for distribution in policy.lags().map_or(&[][..], ReplicaLags::distributions) {
        lag += distribution.quantile(MAX_LAG_QUANTILE);
    }

    let longest_trip = case.inter_replica_delays(namespace).max();
    let mut trip = longest_trip.unwrap_or_default();
    for fault in &case.faults {
        match fault.effect {
            FaultEffect::Slow { added, .. } => lag += added,
            FaultEffect::Link {
                impairment: LinkImpairment::Slow { added, factor },
                ..
            } => trip = trip.mul_f64(factor) + added,
            _ => {}
        }
    }
    lag + trip
}

/// Returns true if the namespace uses hybrid clocks and a write can arrive with a timestamp
/// ahead of the receiver's clock. Otherwise, hybrid clocks behave like physical ones.
fn hybrid_clocks_can_jump(case: &Case, namespace: &Namespace) -> bool {
    let ConflictsSpec::HybridClock(clocks) = &namespace.conflicts else {
        return false;
    };

    let sets_clock = |fault: &Fault| matches!(fault.effect, FaultEffect::Clock { .. });
    if case.faults.iter().any(sets_clock) {
        return true;
    }

    let difference = clocks.divergence_bound(case.plan.duration.since(Time::ZERO));
    case.inter_replica_delays(namespace)
        .any(|trip| trip < difference)
}

fn loses_messages(fault: &Fault) -> bool {
    let FaultEffect::Link { impairment, .. } = &fault.effect else {
        return false;
    };
    matches!(impairment, LinkImpairment::Lossy(_))
}
