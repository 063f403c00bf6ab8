//! What the configuration of a case rules out, whatever its trials happen to show.
//!
//! No number of trials proves a maximum or a zero. So thresholds on them pass only by what is
//! derived here, and `src/sim/tests/it/properties/guarantees.rs` tests each claim on random
//! scenarios.

use std::collections::BTreeSet;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx, NamespaceIx, Probability};

use super::{Case, Delays, Flow, FlowFailure, MetricKey, MetricName, Namespace, Stat};
use crate::cache::TierSpec;
use crate::conflicts::UpdatesSpec;
use crate::faults::{FaultEffect, LinkImpairment, Schedule};
use crate::network::Leg;
use crate::replication::{CatchUp, StrongRead};
use crate::retransmission::{RETRANSMISSION_TIMEOUT, resumes_after};
use crate::station::{ServerRole, ServiceKind};

/// A change travels to its receiver, on to a leader, and to the followers and back.
const HOPS_OF_CHANGE: u32 = 4;

/// Even with rare writes, the many trials of a run must stay within the reported bound.
const MIN_DRAWS: f64 = 1e6;

/// The assumptions behind a bound on staleness.
#[derive(Clone, Copy, Debug)]
pub struct Tail {
    /// Each random delay is taken at the value that one of this many draws exceeds.
    pub draws: f64,
    /// The longest time that a request waits in a queue.
    pub queue_wait: Duration,
}

impl Tail {
    /// Returns the assumptions behind the reported bound, which covers 30 days of traffic.
    pub fn for_month(case: &Case, index: NamespaceIx, queue_wait: Duration) -> Tail {
        const MONTH_SECONDS: f64 = 30.0 * 86_400.0;

        // Each write draws its own delay to every replica and cache.
        let namespace = &case.namespaces[index];
        let receivers =
            f64::from(namespace.placement.count()) + namespace.visibility.readers.len() as f64;
        Tail {
            draws: (MONTH_SECONDS * case.write_rate(index) * receivers).max(MIN_DRAWS),
            queue_wait,
        }
    }

    /// Returns the assumptions for all but the slowest message on a write's path.
    ///
    /// Two independent messages both exceed their 1-in-n quantile only once in n² draws.
    fn for_second_slowest(self) -> Tail {
        /// The pairs among the 20 messages of a long path.
        const PAIRS: f64 = 190.0;

        Tail {
            draws: (PAIRS * self.draws).sqrt().max(MIN_DRAWS).min(self.draws),
            ..self
        }
    }
}

impl Case {
    /// Whether the events that a measure counts cannot happen in a namespace.
    pub fn rules_out(&self, index: NamespaceIx, measure: MetricKey) -> bool {
        let namespace = &self.namespaces[index];
        match measure.name {
            MetricName::StaleRate | MetricName::Behind | MetricName::Staleness => {
                self.is_never_stale(index)
            }
            MetricName::ErrorRate | MetricName::FailedRequests => !namespace.may_fail,
            MetricName::LostWrites => self.keeps_all_writes(namespace),
            MetricName::LostUpdates => {
                !matches!(namespace.updates, UpdatesSpec::ReadThenWrite)
                    && self.is_never_stale(index)
            }
            MetricName::ReadYourWritesViolations => {
                let mut users = self.clients(index).filter(|it| it.sessions.is_some());
                users.all(|clients| self.sees_own_writes(index, clients.token.is_some()))
            }
            _ => false,
        }
    }

    /// Returns true if, without faults, a write fails only at a full queue or by exceeding the
    /// assumptions of `tail`.
    pub fn writes_meet_timeouts(&self, index: NamespaceIx, tail: Tail) -> bool {
        /// A write can queue at its coordinator, and then at the other replicas.
        const QUEUES_ON_PATH: u32 = 2;

        let namespace = &self.namespaces[index];
        if namespace.quota.is_some() || !self.bandwidths.is_empty() || namespace.policy.relays() {
            return false;
        }

        let delays = Delays::bounded(self, index, tail.draws);
        let longest = delays.attempt
            + delays.replication.unwrap_or(Duration::MAX)
            + (delays.replica_service + tail.queue_wait) * QUEUES_ON_PATH;
        let timeouts = self
            .clients(index)
            .map(|clients| clients.timeout)
            .chain([namespace.timeout, namespace.write_timeout]);
        timeouts.flatten().all(|timeout| longest < timeout)
    }

    /// Whether a flow cannot fail for a cause, or with [`Stat::Rate`] for any cause.
    pub fn rules_out_failures(&self, flow: &Flow, cause: Stat) -> bool {
        let is_asked = |it: FlowFailure| cause == Stat::Rate || cause == it.into();
        flow.steps.iter().enumerate().all(|(position, step)| {
            let may_fail = self.namespaces[step.namespace].may_fail && is_asked(FlowFailure::Error);
            let Some(requirement) = step.requirement else {
                return !may_fail;
            };

            let may_be_gone = requirement.keep.is_some() && is_asked(FlowFailure::TooNew);
            let may_be_old = if self.updates_at_owner(step) {
                false
            } else if flow.requires_own_write(position) {
                is_asked(FlowFailure::ReadYourWrites) && !self.finds_own_write(flow, position)
            } else {
                is_asked(FlowFailure::TooOld) && self.compared_keys(flow, position).is_some()
            };
            !(may_fail || may_be_gone || may_be_old)
        })
    }

    /// Whether every read sees all writes that committed before it began.
    pub fn is_never_stale(&self, index: NamespaceIx) -> bool {
        let namespace = &self.namespaces[index];
        !namespace.has_caches() && namespace.change_stream.is_none() && self.reads_latest(namespace)
    }

    fn reads_latest(&self, namespace: &Namespace) -> bool {
        let policy = &namespace.policy;
        (policy.reads_are_fresh() || policy.reads_at_synchronized_followers())
            && self.keeps_all_writes(namespace)
    }

    fn keeps_all_writes(&self, namespace: &Namespace) -> bool {
        !self.loses_writes()
            && !namespace.conflicts.uses_clocks()
            && !namespace.policy.forgets_deletes()
    }

    fn sees_own_writes(&self, index: NamespaceIx, has_token: bool) -> bool {
        self.is_never_stale(index) || (has_token && self.keeps_tokens(&self.namespaces[index]))
    }

    /// Returns true if the step at `position` always finds the earlier write that it requires.
    fn finds_own_write(&self, flow: &Flow, position: usize) -> bool {
        let step = &flow.steps[position];
        if !self.knows_required_version(flow, step) {
            return self.is_never_stale(step.namespace);
        }

        let has_token = self.populations[step.population].token.is_some();
        let pin = self
            .is_pinned(flow, position)
            .then_some(StrongRead::Primary);
        let mut strong_reads = step.fallback.into_iter().chain(pin);
        self.sees_own_writes(step.namespace, has_token)
            || strong_reads.any(|read| self.is_fresh(step.namespace, read))
    }

    /// Returns true if a step always arrives within `primary_after_write` of the write before it.
    fn is_pinned(&self, flow: &Flow, position: usize) -> bool {
        let step = &flow.steps[position];
        let clients = &self.populations[step.population];
        let pin = clients
            .sessions
            .as_ref()
            .and_then(|sessions| sessions.primary_after_write);

        let longest = |delay: Option<&Dist<Duration>>| delay.map_or(Duration::ZERO, Dist::most);
        let latest_arrival = longest(step.after.as_ref()) + longest(clients.access_delay.as_ref());

        // Another step, a retry, a failover, or a hedge could outlast the pin.
        step.requirement
            .is_some_and(|required| required.step + 1 == position)
            && !self.namespaces[step.namespace].has_faults
            && (step.retries.or(clients.retries).is_none()
                || !self.namespaces[step.namespace].may_fail)
            && clients.hedge.is_none()
            && pin.is_some_and(|pin| latest_arrival < pin)
    }

    /// Returns true if a strong read sees all writes that committed before it began.
    fn is_fresh(&self, index: NamespaceIx, read: StrongRead) -> bool {
        let namespace = &self.namespaces[index];
        let is_fresh = match read {
            // A replaced leader may not know it.
            StrongRead::Primary => !namespace.has_faults || namespace.policy.election().is_none(),
            StrongRead::Quorum => namespace.policy.majority_reads_are_fresh(),
        };
        is_fresh && namespace.change_stream.is_none() && self.keeps_all_writes(namespace)
    }

    fn keeps_tokens(&self, namespace: &Namespace) -> bool {
        !namespace.has_caches()
            && !namespace.has_faults
            && namespace.change_stream.is_none()
            && self.keeps_all_writes(namespace)
    }

    /// The longest time after a commit for which a read of a namespace can return an older value;
    /// [`Duration::MAX`] if nothing limits it.
    pub fn staleness_bound(&self, index: NamespaceIx, tail: Tail) -> Duration {
        if self.is_never_stale(index) {
            return Duration::ZERO;
        }

        let namespace = &self.namespaces[index];
        let mut traces = self.clients(index).filter_map(|it| it.trace.as_ref());
        if traces.any(|trace| trace.counts.with_ttl > 0) || !self.bandwidths.is_empty() {
            return Duration::MAX;
        }

        let hop = self.longest_hop(index, tail.for_second_slowest());
        let slowest_hop = self.longest_hop(index, tail);
        let mut bound = Duration::from_nanos(slowest_hop.as_nanos().saturating_sub(hop.as_nanos()));
        bound += self.time_in_replicas(index, hop, tail) + self.time_in_caches(index, hop, tail);
        let mut receiver = index;
        for stream in self.streams_into(index) {
            bound +=
                Delays::bounded(self, receiver, tail.draws).change_stream + hop * HOPS_OF_CHANGE;
            receiver = stream.source;
            bound += self.time_in_replicas(stream.source, hop, tail);
        }
        if namespace
            .change_stream
            .as_ref()
            .is_some_and(|it| it.overwrites)
        {
            return Duration::MAX;
        }
        bound
    }

    /// The longest time from a commit until all reads of the replicas see it.
    fn time_in_replicas(&self, index: NamespaceIx, hop: Duration, tail: Tail) -> Duration {
        let namespace = &self.namespaces[index];

        // A write that a replica or a quota rejects may be rejected again, or never be retried.
        let mut stations = self.stations.iter().filter(|it| it.serves(index));
        let has_full_queues = stations.any(|station| station.queue.is_some());
        let is_fed = namespace.change_stream.is_some();
        if !self.keeps_all_writes(namespace)
            || (has_full_queues && (is_fed || !self.reads_latest(namespace)))
            || (is_fed && namespace.quota.is_some())
        {
            return Duration::MAX;
        }

        let delays = Delays::bounded(self, index, tail.draws);
        let mut time = self.time_in_faults(index, tail, &delays) + delays.replica_service;
        if !self.reads_latest(namespace) {
            // Relays form a tree, and the write may first have to reach a leader.
            let hops = 3 + namespace.placement.count().ilog2();
            time += delays.replication.unwrap_or(Duration::MAX) + hop * hops;
        }
        time
    }

    /// The time by which faults can hold up a write or a fetch.
    fn time_in_faults(&self, index: NamespaceIx, tail: Tail, delays: &Delays) -> Duration {
        let namespace = &self.namespaces[index];
        let policy = &namespace.policy;
        // A catch-up waits for idle servers, which can take any time.
        let has_spare_servers = namespace.placement.at.iter().all(|&at| {
            let station = namespace.station(ServerRole::Replicas, ServiceKind::ReplicaWrite, at);
            station.is_none_or(|station| self.stations[station].concurrency.is_none())
        });
        let recovers =
            self.reads_latest(namespace) || (policy.resends_missed() && has_spare_servers);

        let mut time = Duration::ZERO;
        for (_, fault) in self.faults_affecting(index) {
            let (from, until) = match fault.schedule {
                Schedule::At { from, until } if recovers && until < self.duration => (from, until),
                _ => return Duration::MAX,
            };

            let active = until.since(from);
            let length = match fault.effect {
                // A connection stays silent until its first retry after the fault.
                FaultEffect::Link { impairment, .. } => match impairment {
                    LinkImpairment::Down => resumes_after(from..until).since(from),
                    LinkImpairment::Lossy(_) => active + active + RETRANSMISSION_TIMEOUT,
                    LinkImpairment::Slow { .. } => return Duration::MAX,
                },
                // A backlog takes as long to work off as its slowdown makes it.
                FaultEffect::Slow { .. } => return Duration::MAX,
                _ => active,
            };

            let missed = self.write_rate(index) * self.highest_factor() * length.as_secs_f64();
            let catch_up = namespace
                .catch_up
                .transfer_time((2.0 * missed) as u64 + 100);
            time += length + fault.detection_time + catch_up;
            time += namespace.timeout.unwrap_or_default();
            if !self.reads_latest(namespace) {
                time +=
                    CatchUp::batch_interval(policy.rare_lag(tail.draws) + policy.commit_notice());
                time += delays.replica_service;
            }
        }
        time
    }

    /// The longest time from a read of the replicas until no cache serves its value.
    fn time_in_caches(&self, index: NamespaceIx, hop: Duration, tail: Tail) -> Duration {
        let namespace = &self.namespaces[index];
        let delays = Delays::bounded(self, index, tail.draws);

        // A read of several replicas goes through one of them, and may wait for a leader or a
        // repair.
        let policy = &namespace.policy;
        let mut fetch = match namespace.placement.count() {
            1 => hop * 2,
            _ if policy.orders_writes() || policy.coupling().is_some() => hop * 6,
            _ => hop * 4,
        };
        // A fetch that waits for the log gets older meanwhile, and later reads can join it.
        if policy.uses_log() {
            fetch += policy.rare_lag(tail.draws) + policy.commit_notice();
        }

        let tiers: Vec<&TierSpec> = namespace.tiers().collect();
        let mut time = Duration::ZERO;
        // A poll replaces the value behind a capped tier, but not the expiry that caps it.
        let mut expiry_behind = Duration::ZERO;
        for tier in tiers.iter().rev() {
            let lifetimes = tier.lifetimes();
            let random_ttl = lifetimes.random_ttl.map(|ttl| ttl.rare(tail.draws));
            let random_lifetime = random_ttl.unwrap_or_default() + tier.stale_while_revalidate;
            let lifetime = lifetimes.max_served.max(random_lifetime);

            let mut until_expiry = if lifetimes.counts_from_origin {
                (time + tier.stale_while_revalidate).max(lifetime)
            } else {
                time + lifetime
            };
            if lifetimes.is_capped {
                until_expiry = until_expiry.min(expiry_behind + tier.stale_while_revalidate);
            }
            if namespace.may_fail {
                until_expiry += lifetimes.extra_on_error;
            }
            expiry_behind = until_expiry + fetch;

            if let Some(interval) = lifetimes.poll_interval
                && !namespace.may_fail
            {
                until_expiry = until_expiry.min(time + interval + fetch);
            }
            time = until_expiry + fetch;
        }

        // Only a lease keeps a fetch from storing the old value after the purge has passed, and
        // only if what it reads is up to date. It doesn't cover a write-through, whose
        // acknowledgment can arrive after the purge of a newer write.
        if let [only] = tiers[..]
            && let Some(purge) = &only.purge
            && purge.lease
            && only.write_through == Probability::ZERO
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

    /// Returns the longest time that one message takes on a write's way to a namespace's readers,
    /// including its wait in a queue.
    fn longest_hop(&self, index: NamespaceIx, tail: Tail) -> Duration {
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
                    let least = |from, to| self.network.link_delay(leg, from, to).least();
                    longest = longest.max(least(host, peer)).max(least(peer, host));
                }
            }
        }
        longest + self.network.rare_extra_delay(tail.draws) + tail.queue_wait
    }
}
