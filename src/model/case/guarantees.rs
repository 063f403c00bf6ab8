//! Derives the guarantees that follow from a case's configuration alone.
//!
//! Trials can't prove a maximum or a zero rate: after a million fresh reads, the next one could
//! still be stale. Such thresholds pass only if the static analysis here proves them.
//! `src/sim/tests/it/properties/guarantees.rs` property-tests each guarantee on random scenarios.

use std::collections::BTreeSet;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx, NamespaceIx, Probability};

use super::{Case, Delays, Flow, FlowFailure, MetricKey, MetricName, Namespace, Stat};
use crate::cache::TierSpec;
use crate::conflicts::UpdatesSpec;
use crate::faults::{FaultEffect, FaultSchedule, LinkImpairment};
use crate::network::Leg;
use crate::replication::{CatchUp, StrongRead};
use crate::retransmission::{RETRANSMISSION_TIMEOUT, resumes_after};
use crate::station::{ServerRole, ServiceKind};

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

impl Case {
    /// Returns true if the configuration guarantees that `metric` is zero for a namespace.
    pub fn rules_out(&self, index: NamespaceIx, metric: MetricKey) -> bool {
        let namespace = &self.namespaces[index];
        match metric.name {
            MetricName::StaleRate | MetricName::Behind | MetricName::Staleness => {
                self.is_never_stale(index)
            }
            MetricName::ErrorRate | MetricName::FailedRequests => !namespace.may_fail,
            MetricName::LostWrites => {
                self.never_loses_writes(namespace)
                    || (self.keeps_a_copy(index) && !may_discard_writes(namespace))
            }
            MetricName::LostUpdates => {
                !matches!(namespace.updates, UpdatesSpec::ReadThenWrite)
                    && self.is_never_stale(index)
            }
            MetricName::ReadYourWritesViolations => {
                let mut session_groups = self
                    .clients(index)
                    .filter(|clients| clients.sessions.is_some());
                session_groups
                    .all(|clients| self.guarantees_read_your_writes(index, clients.token.is_some()))
            }
            _ => false,
        }
    }

    /// Returns true if, barring faults, a write can fail only at a queue that is full or slower than
    /// `tail` assumes.
    pub fn writes_fail_only_in_queues(&self, index: NamespaceIx, tail: TailAssumption) -> bool {
        /// A write can queue twice: at its coordinator and at the other replicas.
        const QUEUES_ON_PATH: u32 = 2;

        let namespace = &self.namespaces[index];
        if namespace.quota.is_some()
            || !self.bandwidths.is_empty()
            || namespace.policy.relays()
            || matches!(namespace.updates, UpdatesSpec::CompareAndSet(_))
        {
            return false;
        }

        let delays = Delays::upper_bounds(self, index, tail.draws);
        let max_latency = delays.attempt
            + delays.replication.unwrap_or(Duration::MAX)
            + (delays.replica_service + tail.queue_wait) * QUEUES_ON_PATH;
        let timeouts = self
            .clients(index)
            .map(|clients| clients.timeout)
            .chain([namespace.timeout, namespace.write_timeout]);
        timeouts.flatten().all(|timeout| max_latency < timeout)
    }

    /// Returns true if `flow` is guaranteed never to fail with `cause`. [`Stat::Rate`] matches
    /// every cause.
    pub fn rules_out_failures(&self, flow: &Flow, cause: Stat) -> bool {
        let matches_cause = |failure: FlowFailure| cause == Stat::Rate || cause == failure.into();
        flow.steps.iter().enumerate().all(|(position, step)| {
            let may_fail =
                self.namespaces[step.namespace].may_fail && matches_cause(FlowFailure::Error);
            let Some(requirement) = step.requirement else {
                return !may_fail;
            };

            let may_be_too_new = requirement.keep.is_some() && matches_cause(FlowFailure::TooNew);
            let may_be_too_old = if self.updates_at_owner(step) {
                false
            } else if flow.requires_own_write(position) {
                matches_cause(FlowFailure::ReadYourWrites)
                    && !self.step_reads_own_write(flow, position)
            } else {
                matches_cause(FlowFailure::TooOld) && self.compared_keys(flow, position).is_some()
            };
            !(may_fail || may_be_too_new || may_be_too_old)
        })
    }

    /// Returns true if every read is guaranteed to observe all writes committed before it started.
    pub fn is_never_stale(&self, index: NamespaceIx) -> bool {
        let namespace = &self.namespaces[index];
        !namespace.has_caches() && namespace.change_stream.is_none() && self.reads_latest(namespace)
    }

    fn reads_latest(&self, namespace: &Namespace) -> bool {
        let policy = &namespace.policy;
        (policy.reads_are_fresh() || policy.reads_sync_with_leader())
            && self.never_loses_writes(namespace)
    }

    fn never_loses_writes(&self, namespace: &Namespace) -> bool {
        !self.may_lose_writes && !may_discard_writes(namespace)
    }

    /// Returns true if every acknowledged write is on a replica that never fails, where the next
    /// leader will find it. For example, one synchronous backup covers the loss of the primary.
    fn keeps_a_copy(&self, index: NamespaceIx) -> bool {
        let Namespace {
            policy, placement, ..
        } = &self.namespaces[index];
        let effects = || self.faults_affecting(index).map(|(_, fault)| &fault.effect);

        // A network fault can hide the surviving copy from the next leader.
        if effects().any(|effect| matches!(effect, FaultEffect::Link { .. })) {
            return false;
        }

        let crashed = placement.at.iter().filter(|&&at| {
            effects().any(|effect| effect.takes_down(at, index, &placement.at).is_some())
        });
        crashed.count() <= usize::from(policy.tolerated_crashes())
    }

    fn guarantees_read_your_writes(&self, index: NamespaceIx, has_token: bool) -> bool {
        self.is_never_stale(index) || (has_token && self.honors_tokens(&self.namespaces[index]))
    }

    /// Returns true if read-your-writes is guaranteed for the step at `position`.
    fn step_reads_own_write(&self, flow: &Flow, position: usize) -> bool {
        let step = &flow.steps[position];
        if !self.knows_required_version(flow, step) {
            return self.is_never_stale(step.namespace);
        }

        let has_token = self.client_groups[step.client_group].token.is_some();
        let pin = self
            .is_pinned(flow, position)
            .then_some(StrongRead::Primary);
        let mut strong_reads = step.fallback.into_iter().chain(pin);
        self.guarantees_read_your_writes(step.namespace, has_token)
            || strong_reads.any(|read| self.is_fresh(step.namespace, read))
    }

    /// Returns true if the step at `position` always arrives while the preceding write's
    /// `primary_after_write` pin is active.
    fn is_pinned(&self, flow: &Flow, position: usize) -> bool {
        let step = &flow.steps[position];
        let clients = &self.client_groups[step.client_group];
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
            && !self.namespaces[step.namespace].has_faults
            && (step.retries.or(clients.retries).is_none()
                || !self.namespaces[step.namespace].may_fail)
            && clients.hedge.is_none()
            && pin.is_some_and(|pin| latest_arrival < pin)
    }

    /// Returns true if `read` is guaranteed to observe all writes committed before it started.
    fn is_fresh(&self, index: NamespaceIx, read: StrongRead) -> bool {
        let namespace = &self.namespaces[index];
        let is_fresh = match read {
            // A deposed leader may still believe that it's the leader.
            StrongRead::Primary => !namespace.has_faults || namespace.policy.election().is_none(),
            StrongRead::Quorum => namespace.policy.majority_reads_are_fresh(),
        };
        is_fresh && namespace.change_stream.is_none() && self.never_loses_writes(namespace)
    }

    fn honors_tokens(&self, namespace: &Namespace) -> bool {
        !namespace.has_caches()
            && !namespace.has_faults
            && namespace.change_stream.is_none()
            && self.never_loses_writes(namespace)
    }

    /// Returns an upper bound on how long reads can stay stale after a commit, given the
    /// assumptions in `tail`. Returns [`Duration::MAX`] if no bound is known.
    pub fn staleness_bound(&self, index: NamespaceIx, tail: TailAssumption) -> Duration {
        if self.is_never_stale(index) {
            return Duration::ZERO;
        }

        let namespace = &self.namespaces[index];
        let mut traces = self
            .clients(index)
            .filter_map(|clients| clients.trace.as_ref());
        if traces.any(|trace| trace.counts.with_ttl > 0) || !self.bandwidths.is_empty() {
            return Duration::MAX;
        }

        let hop = self.longest_hop(index, tail.for_second_slowest());
        let slowest_hop = self.longest_hop(index, tail);
        let mut bound = Duration::from_nanos(slowest_hop.as_nanos().saturating_sub(hop.as_nanos()));
        bound +=
            self.replica_lag_bound(index, hop, tail) + self.cache_staleness_bound(index, hop, tail);
        let mut receiver = index;
        for stream in self.streams_into(index) {
            bound += Delays::upper_bounds(self, receiver, tail.draws).change_stream
                + hop * HOPS_PER_CHANGE;
            receiver = stream.source;
            bound += self.replica_lag_bound(stream.source, hop, tail);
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
        &self,
        index: NamespaceIx,
        hop: Duration,
        tail: TailAssumption,
    ) -> Duration {
        let namespace = &self.namespaces[index];

        // A write rejected by a replica or quota may be rejected again or never retried, so its lag
        // is unbounded.
        let mut stations = self.stations.iter().filter(|station| station.serves(index));
        let has_bounded_queues = stations.any(|station| station.queue.is_some());
        let has_change_stream = namespace.change_stream.is_some();
        if !self.never_loses_writes(namespace)
            || (has_bounded_queues && (has_change_stream || !self.reads_latest(namespace)))
            || (has_change_stream && namespace.quota.is_some())
        {
            return Duration::MAX;
        }

        let delays = Delays::upper_bounds(self, index, tail.draws);
        let mut time = self.fault_delay_bound(index, tail, &delays) + delays.replica_service;
        if !self.reads_latest(namespace) {
            // The relay tree has logarithmic depth, and the write may need to reach a leader first.
            let hops = 3 + namespace.placement.count().ilog2();
            time += delays.replication.unwrap_or(Duration::MAX) + hop * hops;
        }
        time
    }

    /// Bounds the total delay that faults can add to a write or fetch.
    fn fault_delay_bound(
        &self,
        index: NamespaceIx,
        tail: TailAssumption,
        delays: &Delays,
    ) -> Duration {
        let namespace = &self.namespaces[index];
        let policy = &namespace.policy;
        // Catch-up runs only on idle servers, so a concurrency limit can starve it indefinitely.
        let has_unlimited_concurrency = namespace.placement.at.iter().all(|&at| {
            let station = namespace.station(ServerRole::Replicas, ServiceKind::ReplicaWrite, at);
            station.is_none_or(|station| self.stations[station].concurrency.is_none())
        });
        let recovers =
            self.reads_latest(namespace) || (policy.resends_missed() && has_unlimited_concurrency);

        let mut time = Duration::ZERO;
        for (_, fault) in self.faults_affecting(index) {
            let (from, until) = match fault.schedule {
                FaultSchedule::At { from, until } if recovers && until < self.plan.duration => {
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

            let missed_writes =
                self.write_rate(index) * self.max_peak_factor() * stall.as_secs_f64();
            let catch_up = namespace
                .catch_up
                .transfer_time((2.0 * missed_writes) as u64 + 100);
            time += stall + fault.detection_time + catch_up;
            time += namespace.timeout.unwrap_or_default();
            if !self.reads_latest(namespace) {
                time += CatchUp::batch_interval(
                    policy.tail_lag(tail.draws) + policy.commit_notice_delay(),
                );
                time += delays.replica_service;
            }
        }
        time
    }

    /// Bounds how long caches can keep serving a value after it was read from the replicas.
    fn cache_staleness_bound(
        &self,
        index: NamespaceIx,
        hop: Duration,
        tail: TailAssumption,
    ) -> Duration {
        let namespace = &self.namespaces[index];
        let delays = Delays::upper_bounds(self, index, tail.draws);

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
            && self.reads_latest(namespace)
        {
            time = time.min(delays.purge + hop + fetch);
        }
        time + delays.cache_service
    }

    /// Returns an upper bound on any single hop's delay, including queueing, as a write travels to
    /// the namespace's readers.
    fn longest_hop(&self, index: NamespaceIx, tail: TailAssumption) -> Duration {
        let peers: BTreeSet<LocationIx> = self
            .with_sources(index)
            .flat_map(|index| self.locations_used_by(index))
            .collect();
        let hosts = self
            .with_sources(index)
            .flat_map(|index| self.namespaces[index].hosts());

        let mut longest = Duration::ZERO;
        for host in hosts {
            for &peer in &peers {
                for leg in Leg::ALL {
                    let min_delay = |from, to| self.network.link_delay(leg, from, to).min_delay();
                    longest = longest
                        .max(min_delay(host, peer))
                        .max(min_delay(peer, host));
                }
            }
        }
        longest + self.network.extra_delay_tail_bound(tail.draws) + tail.queue_wait
    }
}

/// Returns true if replicas can discard an acknowledged write in favor of an older one.
fn may_discard_writes(namespace: &Namespace) -> bool {
    namespace.conflicts.uses_clocks() || namespace.policy.forgets_deletes()
}
