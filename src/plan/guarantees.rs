//! Derives the guarantees that follow from a case's configuration alone.
//!
//! Trials can't prove a maximum or a zero rate: after a million fresh reads, the next one could
//! still be stale. Such thresholds pass only if the static analysis here proves them.
//! `src/sim/tests/it/properties/guarantees.rs` property-tests each guarantee on random scenarios.

use std::collections::BTreeSet;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx, NamespaceIx, Probability};
use edgelag_model::cache::TierSpec;
use edgelag_model::case::{
    Case, Delays, Flow, FlowFailure, MetricKey, MetricName, Namespace, Stat,
};
use edgelag_model::conflicts::UpdatesSpec;
use edgelag_model::faults::{FaultEffect, FaultSchedule, LinkImpairment};
use edgelag_model::network::Leg;
use edgelag_model::replication::{CatchUp, StrongRead};
use edgelag_model::retransmission::{RETRANSMISSION_TIMEOUT, resumes_after};
use edgelag_model::station::{ServerRole, ServiceKind};

/// Network hops per streamed change: to the receiving namespace, to its leader, to the followers,
/// and back.
const HOPS_PER_CHANGE: u32 = 4;

/// A floor on `TailAssumption::draws`, so that trials are unlikely to exceed the reported staleness
/// bound even when writes are rare.
const MIN_DRAWS: f64 = 1e6;

/// The tail-latency assumptions under which a staleness bound holds.
#[derive(Clone, Copy, Debug)]
pub struct TailAssumption {
    /// Each random delay exceeds its assumed bound at most once in this many draws.
    pub draws: f64,
    /// The maximum queueing delay per request.
    pub queue_wait: Duration,
}

impl TailAssumption {
    /// Creates the assumptions for the reported staleness bound, which must hold over 30 days of
    /// traffic.
    pub fn for_month(case: &Case, index: NamespaceIx, queue_wait: Duration) -> TailAssumption {
        const MONTH_SECONDS: f64 = 30.0 * 86_400.0;

        // Each write draws a separate delay per replica and cache.
        let namespace = &case.namespaces[index];
        let receivers =
            f64::from(namespace.placement.count()) + namespace.visibility.readers.len() as f64;
        TailAssumption {
            draws: (MONTH_SECONDS * case.write_rate(index) * receivers).max(MIN_DRAWS),
            queue_wait,
        }
    }

    /// Lowers the assumed tail quantile. Use the result for every message on a write's path except
    /// the slowest.
    ///
    /// Two extreme delays rarely coincide: the chance that two independent messages both exceed
    /// their 1-in-n quantile is only 1 in n².
    fn for_second_slowest(self) -> TailAssumption {
        /// The number of message pairs on a long, 20-message path (20 choose 2).
        const PAIRS: f64 = 190.0;

        TailAssumption {
            draws: (PAIRS * self.draws).sqrt().max(MIN_DRAWS).min(self.draws),
            ..self
        }
    }
}

/// Returns true if the configuration guarantees that `metric` is zero for a namespace.
pub fn rules_out(case: &Case, index: NamespaceIx, metric: MetricKey) -> bool {
    let namespace = &case.namespaces[index];
    match metric.name {
        MetricName::StaleRate | MetricName::Behind | MetricName::Staleness => {
            is_never_stale(case, index)
        }
        MetricName::ErrorRate | MetricName::FailedRequests => !namespace.may_fail,
        MetricName::LostWrites => {
            never_loses_writes(case, namespace)
                || (keeps_a_copy(case, index) && !may_discard_writes(namespace))
        }
        MetricName::LostUpdates => {
            !matches!(namespace.updates, UpdatesSpec::ReadThenWrite) && is_never_stale(case, index)
        }
        MetricName::ReadYourWritesViolations => {
            let mut session_groups = case
                .clients(index)
                .filter(|clients| clients.sessions.is_some());
            session_groups
                .all(|clients| guarantees_read_your_writes(case, index, clients.token.is_some()))
        }
        _ => false,
    }
}

/// Returns true if, barring faults, a write can fail only at a queue that is full or slower than
/// `tail` assumes.
pub fn writes_fail_only_in_queues(case: &Case, index: NamespaceIx, tail: TailAssumption) -> bool {
    /// A write can queue twice: at its coordinator and at the other replicas.
    const QUEUES_ON_PATH: u32 = 2;

    let namespace = &case.namespaces[index];
    if namespace.quota.is_some()
        || namespace.daily_limits().is_some()
        || !case.bandwidths.is_empty()
        || namespace.policy.relays()
        || matches!(namespace.updates, UpdatesSpec::CompareAndSet(_))
    {
        return false;
    }

    let delays = Delays::upper_bounds(case, index, tail.draws);
    let max_latency = delays.attempt
        + delays.replication.unwrap_or(Duration::MAX)
        + (delays.replica_service + tail.queue_wait) * QUEUES_ON_PATH;
    let timeouts = case
        .clients(index)
        .map(|clients| clients.timeout)
        .chain([namespace.timeout, namespace.write_timeout]);
    timeouts.flatten().all(|timeout| max_latency < timeout)
}

/// Returns true if `flow` is guaranteed never to fail with `cause`. [`Stat::Rate`] matches
/// every cause.
pub fn rules_out_failures(case: &Case, flow: &Flow, cause: Stat) -> bool {
    let matches_cause = |failure: FlowFailure| cause == Stat::Rate || cause == failure.into();
    flow.steps.iter().enumerate().all(|(position, step)| {
        let may_fail =
            case.namespaces[step.namespace].may_fail && matches_cause(FlowFailure::Error);
        let Some(requirement) = step.requirement else {
            return !may_fail;
        };

        let may_be_too_new = requirement.keep.is_some() && matches_cause(FlowFailure::TooNew);
        let may_be_too_old = if case.updates_at_owner(step) {
            false
        } else if flow.requires_own_write(position) {
            matches_cause(FlowFailure::ReadYourWrites)
                && !step_reads_own_write(case, flow, position)
        } else {
            matches_cause(FlowFailure::TooOld) && case.compared_keys(flow, position).is_some()
        };
        !(may_fail || may_be_too_new || may_be_too_old)
    })
}

/// Returns whether this case exposes `namespace` to anything that could lose acknowledged
/// writes: disk loss, a leader change, or clock-based conflict resolution. Otherwise, reporting
/// zero lost writes would be vacuous.
///
/// Namespaces that merge conflicting writes count surviving updates instead.
pub fn tests_for_lost_writes(case: &Case, namespace: &Namespace) -> bool {
    let may_change_leader = namespace.has_faults && namespace.policy.election().is_some();
    let is_tested = case.may_lose_writes || may_change_leader;

    (is_tested && !namespace.conflicts.merges()) || namespace.conflicts.uses_clocks()
}

/// Resolves the `lost_writes` metric: a rate if this case tests for lost writes and has no
/// incidents, or a per-incident count otherwise.
pub fn lost_writes_key(case: &Case) -> MetricKey {
    let can_lose_writes = case
        .namespaces
        .iter()
        .any(|namespace| tests_for_lost_writes(case, namespace));
    if can_lose_writes && !case.has_incidents() {
        MetricKey::LOST_WRITE_RATE
    } else {
        MetricKey::LOST_WRITES
    }
}

/// Returns true if every read is guaranteed to observe all writes committed before it started.
pub fn is_never_stale(case: &Case, index: NamespaceIx) -> bool {
    let namespace = &case.namespaces[index];
    !namespace.has_caches() && namespace.change_stream.is_none() && reads_latest(case, namespace)
}

fn reads_latest(case: &Case, namespace: &Namespace) -> bool {
    let policy = &namespace.policy;
    (policy.reads_are_fresh() || policy.reads_sync_with_leader())
        && never_loses_writes(case, namespace)
}

fn never_loses_writes(case: &Case, namespace: &Namespace) -> bool {
    !case.may_lose_writes && !may_discard_writes(namespace)
}

/// Returns true if every acknowledged write is on a replica that never fails, where the next
/// leader will find it. For example, one synchronous backup covers the loss of the primary.
fn keeps_a_copy(case: &Case, index: NamespaceIx) -> bool {
    let Namespace {
        policy, placement, ..
    } = &case.namespaces[index];
    let effects = || case.faults_affecting(index).map(|(_, fault)| &fault.effect);

    // A network fault can hide the surviving copy from the next leader.
    if effects().any(|effect| matches!(effect, FaultEffect::Link { .. })) {
        return false;
    }

    let crashed = placement.at.iter().filter(|&&at| {
        effects().any(|effect| effect.takes_down(at, index, &placement.at).is_some())
    });
    crashed.count() <= usize::from(policy.tolerated_crashes())
}

fn guarantees_read_your_writes(case: &Case, index: NamespaceIx, has_token: bool) -> bool {
    is_never_stale(case, index) || (has_token && honors_tokens(case, &case.namespaces[index]))
}

/// Returns true if read-your-writes is guaranteed for the step at `position`.
fn step_reads_own_write(case: &Case, flow: &Flow, position: usize) -> bool {
    let step = &flow.steps[position];
    if !case.knows_required_version(flow, step) {
        return is_never_stale(case, step.namespace);
    }

    let has_token = case.client_groups[step.client_group].token.is_some();
    let pin = is_pinned(case, flow, position).then_some(StrongRead::Primary);
    let mut strong_reads = step.fallback.into_iter().chain(pin);
    guarantees_read_your_writes(case, step.namespace, has_token)
        || strong_reads.any(|read| is_fresh(case, step.namespace, read))
}

/// Returns true if the step at `position` always arrives while the preceding write's
/// `primary_after_write` pin is active.
fn is_pinned(case: &Case, flow: &Flow, position: usize) -> bool {
    let step = &flow.steps[position];
    let clients = &case.client_groups[step.client_group];
    let pin = clients
        .sessions
        .as_ref()
        .and_then(|sessions| sessions.primary_after_write);

    let longest = |delay: Option<&Dist<Duration>>| delay.map_or(Duration::ZERO, Dist::max);
    let latest_arrival = longest(step.after.as_ref()) + longest(clients.access_delay.as_ref());

    // An intervening step, retry, failover, or hedge could delay the read until it's no longer
    // pinned to the primary.
    step.requirement
        .is_some_and(|requirement| requirement.step + 1 == position)
        && !case.namespaces[step.namespace].has_faults
        && (step.retries.or(clients.retries).is_none() || !case.namespaces[step.namespace].may_fail)
        && clients.hedge.is_none()
        && pin.is_some_and(|pin| latest_arrival < pin)
}

/// Returns true if `read` is guaranteed to observe all writes committed before it started.
fn is_fresh(case: &Case, index: NamespaceIx, read: StrongRead) -> bool {
    let namespace = &case.namespaces[index];
    let is_fresh = match read {
        // A deposed leader may still believe that it's the leader.
        StrongRead::Primary => !namespace.has_faults || namespace.policy.election().is_none(),
        StrongRead::Quorum => namespace.policy.majority_reads_are_fresh(),
    };
    is_fresh && namespace.change_stream.is_none() && never_loses_writes(case, namespace)
}

fn honors_tokens(case: &Case, namespace: &Namespace) -> bool {
    !namespace.has_caches()
        && !namespace.has_faults
        && namespace.change_stream.is_none()
        && never_loses_writes(case, namespace)
}

/// Returns an upper bound on how long reads can stay stale after a commit, given the
/// assumptions in `tail`. Returns [`Duration::MAX`] if no bound is known.
pub fn staleness_bound(case: &Case, index: NamespaceIx, tail: TailAssumption) -> Duration {
    if is_never_stale(case, index) {
        return Duration::ZERO;
    }

    let namespace = &case.namespaces[index];
    let mut traces = case
        .clients(index)
        .filter_map(|clients| clients.trace.as_ref());
    if traces.any(|trace| trace.counts.with_ttl > 0) || !case.bandwidths.is_empty() {
        return Duration::MAX;
    }

    let hop = longest_hop(case, index, tail.for_second_slowest());
    let slowest_hop = longest_hop(case, index, tail);
    let mut bound = Duration::from_nanos(slowest_hop.as_nanos().saturating_sub(hop.as_nanos()));
    bound +=
        replica_lag_bound(case, index, hop, tail) + cache_staleness_bound(case, index, hop, tail);
    let mut receiver = index;
    for stream in case.streams_into(index) {
        bound +=
            Delays::upper_bounds(case, receiver, tail.draws).change_stream + hop * HOPS_PER_CHANGE;
        receiver = stream.source;
        bound += replica_lag_bound(case, stream.source, hop, tail);
    }
    if namespace
        .change_stream
        .as_ref()
        .is_some_and(|stream| stream.overwrites)
    {
        return Duration::MAX;
    }
    bound
}

/// Bounds the time from a commit until every replica read observes it.
fn replica_lag_bound(
    case: &Case,
    index: NamespaceIx,
    hop: Duration,
    tail: TailAssumption,
) -> Duration {
    let namespace = &case.namespaces[index];

    // A write rejected by a replica or quota may be rejected again or never retried, so its lag
    // is unbounded.
    let mut stations = case.stations.iter().filter(|station| station.serves(index));
    let has_bounded_queues = stations.any(|station| station.queue.is_some());
    let has_change_stream = namespace.change_stream.is_some();
    if !never_loses_writes(case, namespace)
        || (has_bounded_queues && (has_change_stream || !reads_latest(case, namespace)))
        || (has_change_stream && namespace.quota.is_some())
    {
        return Duration::MAX;
    }

    let delays = Delays::upper_bounds(case, index, tail.draws);
    let mut time = fault_delay_bound(case, index, tail, &delays) + delays.replica_service;
    if !reads_latest(case, namespace) {
        // The relay tree has logarithmic depth, and the write may need to reach a leader first.
        let hops = 3 + namespace.placement.count().ilog2();
        time += delays.replication.unwrap_or(Duration::MAX) + hop * hops;
    }
    time
}

/// Bounds the total delay that faults can add to a write or fetch.
fn fault_delay_bound(
    case: &Case,
    index: NamespaceIx,
    tail: TailAssumption,
    delays: &Delays,
) -> Duration {
    let namespace = &case.namespaces[index];
    let policy = &namespace.policy;
    // Catch-up runs only on idle servers, so a concurrency limit can starve it indefinitely.
    let has_unlimited_concurrency = namespace.placement.at.iter().all(|&at| {
        let station = namespace.station(ServerRole::Replicas, ServiceKind::ReplicaWrite, at);
        station.is_none_or(|station| case.stations[station].concurrency.is_none())
    });
    let recovers =
        reads_latest(case, namespace) || (policy.resends_missed() && has_unlimited_concurrency);

    let mut time = Duration::ZERO;
    for (_, fault) in case.faults_affecting(index) {
        let (from, until) = match fault.schedule {
            FaultSchedule::At { from, until } if recovers && until < case.plan.duration => {
                (from, until)
            }
            _ => return Duration::MAX,
        };

        let fault_duration = until.since(from);
        let stall = match fault.effect {
            // A connection stalls until its first retransmission after the fault ends.
            FaultEffect::Link { impairment, .. } => match impairment {
                LinkImpairment::Down => resumes_after(from..until).since(from),
                LinkImpairment::Lossy(_) => {
                    fault_duration + fault_duration + RETRANSMISSION_TIMEOUT
                }
                LinkImpairment::Slow { .. } => return Duration::MAX,
            },
            // A slowdown builds a backlog with no known bound on its drain time.
            FaultEffect::Slow { .. } => return Duration::MAX,
            _ => fault_duration,
        };

        let missed_writes = case.write_rate(index) * case.max_peak_factor() * stall.as_secs_f64();
        let catch_up = namespace
            .catch_up
            .transfer_time((2.0 * missed_writes) as u64 + 100);
        time += stall + fault.detection_time + catch_up;
        time += namespace.timeout.unwrap_or_default();
        if !reads_latest(case, namespace) {
            time +=
                CatchUp::batch_interval(policy.tail_lag(tail.draws) + policy.commit_notice_delay());
            time += delays.replica_service;
        }
    }
    time
}

/// Bounds how long caches can keep serving a value after it was read from the replicas.
fn cache_staleness_bound(
    case: &Case,
    index: NamespaceIx,
    hop: Duration,
    tail: TailAssumption,
) -> Duration {
    let namespace = &case.namespaces[index];
    let delays = Delays::upper_bounds(case, index, tail.draws);

    // A multi-replica read goes through a coordinator and may also wait for the leader or a
    // read repair.
    let policy = &namespace.policy;
    let mut fetch = match namespace.placement.count() {
        1 => hop * 2,
        _ if policy.orders_writes() || policy.coupling().is_some() => hop * 6,
        _ => hop * 4,
    };
    // A fetch may wait for the replica's log to catch up, and newer reads can coalesce onto the
    // fetch in the meantime.
    if policy.uses_log() {
        fetch += policy.tail_lag(tail.draws) + policy.commit_notice_delay();
    }

    let tiers: Vec<&TierSpec> = namespace.tiers().collect();
    let mut time = Duration::ZERO;
    // Track upstream expiry separately: polling refreshes the upstream value, but not the
    // expiry that caps the downstream TTL.
    let mut upstream_expiry = Duration::ZERO;
    for tier in tiers.iter().rev() {
        let lifetimes = tier.lifetimes();
        let random_ttl = lifetimes.random_ttl.map(|ttl| ttl.tail_bound(tail.draws));
        let random_lifetime = random_ttl.unwrap_or_default() + tier.stale_while_revalidate;
        let lifetime = lifetimes.max_served.max(random_lifetime);

        let mut until_expiry = if lifetimes.counts_from_origin {
            (time + tier.stale_while_revalidate).max(lifetime)
        } else {
            time + lifetime
        };
        if lifetimes.is_capped {
            until_expiry = until_expiry.min(upstream_expiry + tier.stale_while_revalidate);
        }
        if namespace.may_fail {
            until_expiry += lifetimes.extra_on_error;
        }
        upstream_expiry = until_expiry + fetch;

        if let Some(interval) = lifetimes.poll_interval
            && !namespace.may_fail
        {
            until_expiry = until_expiry.min(time + interval + fetch);
        }
        time = until_expiry + fetch;
    }

    // A purge can race with an in-flight fetch that then caches the old value. Only a lease
    // closes that race, and only if replica reads are fresh. Leases don't protect
    // write-throughs, whose acknowledgment can arrive after a newer write's purge.
    if let [only_tier] = tiers[..]
        && let Some(purge) = &only_tier.purge
        && purge.lease
        && only_tier.write_through == Probability::ZERO
        && !purge.soft
        && !purge.may_be_lost()
        && !namespace.has_faults
        && namespace.change_stream.is_none()
        && reads_latest(case, namespace)
    {
        time = time.min(delays.purge + hop + fetch);
    }
    time + delays.cache_service
}

/// Returns an upper bound on any single hop's delay, including queueing, as a write travels to
/// the namespace's readers.
fn longest_hop(case: &Case, index: NamespaceIx, tail: TailAssumption) -> Duration {
    let peers: BTreeSet<LocationIx> = case
        .with_sources(index)
        .flat_map(|index| case.locations_used_by(index))
        .collect();
    let hosts = case
        .with_sources(index)
        .flat_map(|index| case.namespaces[index].hosts());

    let mut longest = Duration::ZERO;
    for host in hosts {
        for &peer in &peers {
            for leg in Leg::ALL {
                let min_delay = |from, to| case.network.link_delay(leg, from, to).min_delay();
                longest = longest
                    .max(min_delay(host, peer))
                    .max(min_delay(peer, host));
            }
        }
    }
    longest + case.network.extra_delay_tail_bound(tail.draws) + tail.queue_wait
}

/// Returns true if replicas can discard an acknowledged write in favor of an older one.
fn may_discard_writes(namespace: &Namespace) -> bool {
    namespace.conflicts.uses_clocks() || namespace.policy.forgets_deletes()
}
