//! What may be left out of a trial without changing what happens to the rest.
//!
//! The [`Needs`] of a case name each feature that can depend on omitted operations. Many do so only
//! together with others, or at some values; that is decided here.

use edgelag_base::words::quoted;
use edgelag_base::{Duration, NamespaceIx, ReplicaIx, Time};

use crate::case::dependence::{Dependence, Omission};
use crate::case::needs::Needs;
use crate::case::{Case, Namespace, Population, Stream};
use crate::case::{FlowStep, StepRef};
use crate::conflicts::ConflictsSpec;
use crate::faults::{Fault, FaultEffect, LinkImpairment};
use crate::network::Leg;
use crate::quota::QuotaSpec;
use crate::replication::{Coupling, ReplicaLags};
use crate::workload::OpKind;

/// A lag beyond this quantile is too rare to change a metric.
const COVERED_LAGS: f64 = 0.9999;
/// A lag is well within a limit if it usually is at most this share of it.
const SAFE_SHARE: f64 = 0.5;

/// A write can restart the cycle of a cached entry, which changes the fetches until the next write
/// by at most half of one. With this many TTLs between writes, that is 1%.
const MIN_TTLS_BETWEEN_WRITES: f64 = 50.0;

/// The largest namespace for which [`Case::needs_every_key`] is affordable.
const MAX_UNSAMPLED_KEYS: usize = 10_000;

/// Why a sample cannot leave out some operations of a case.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SamplingObstacle {
    /// A clause for users.
    pub reason: String,
    /// The dotted key of the scenario that causes it, or a key below that; `*` stands for any name.
    pub key: String,
    /// What to change so that it is gone, and what else that changes.
    pub fix: String,
}

impl SamplingObstacle {
    /// The obstacle in `[table.name]`.
    fn in_table(table: &str, name: &str, dependence: Dependence) -> SamplingObstacle {
        let explanation = dependence.explain();
        SamplingObstacle {
            reason: format!("{table} `{name}` {}", explanation.predicate),
            key: format!("{table}.{}.{}", quoted(name), dependence.name()),
            fix: explanation.fix.to_owned(),
        }
    }

    fn in_scenario(dependence: Dependence) -> SamplingObstacle {
        let explanation = dependence.explain();
        SamplingObstacle {
            reason: format!("the scenario {}", explanation.predicate),
            key: dependence.name().to_owned(),
            fix: explanation.fix.to_owned(),
        }
    }
}

impl Case {
    /// Why a key would behave differently if most others were absent; `None` if it would not.
    pub fn sampling_obstacle(&self) -> Option<SamplingObstacle> {
        self.first_obstacle(Omission::Keys)
    }

    /// Why a read of these clients can change something although it starts no fetch; `None` if it
    /// cannot.
    pub fn obstacle_to_thinning(&self, clients: &Population) -> Option<SamplingObstacle> {
        self.obstacle_of_clients(clients, Omission::HotReads)
            .or_else(|| self.obstacle_of_namespace(clients.namespace, Omission::HotReads))
    }

    /// Why a window of calm time is not like the time around it, even after a margin; `None` if it
    /// is.
    pub fn obstacle_to_windows(&self) -> Option<SamplingObstacle> {
        self.first_obstacle(Omission::Time)
    }

    /// Whether there is no [`Case::obstacle_to_thinning`].
    pub fn may_thin_reads_of(&self, clients: &Population) -> bool {
        self.obstacle_to_thinning(clients).is_none()
    }

    /// Whether there is no [`Case::obstacle_to_windows`].
    pub fn may_sample_time(&self) -> bool {
        self.obstacle_to_windows().is_none()
    }

    /// Whether keys may be written more often than they truly are, if they count less for it. That
    /// changes nothing for other keys or later times only if they share no cache room
    /// or log, and if every key always has a value.
    pub fn may_split_rare_writes(&self) -> bool {
        let shares_room = |namespace: &Namespace| {
            let mut tiers = namespace.tiers();
            !namespace.limited_tiers.is_empty()
                && tiers.any(|it| it.purge.is_some() || it.write_through.as_f64() > 0.0)
        };
        let is_plain = |clients: &Population| {
            let is_regular = |it: &Stream| {
                it.is_regular() && (it.process.is_poisson() || it.process.period().is_some())
            };
            clients.streams.iter().all(is_regular) && !clients.has_shifting_keys()
        };
        let mut writers = self.namespace_indices().flat_map(|it| self.writers(it));

        !self.namespaces.iter().any(shares_room)
            && writers.all(|clients| is_plain(self.arriving(clients)))
            && self.first_obstacle(Omission::QuietTime).is_none()
    }

    fn first_obstacle(&self, omission: Omission) -> Option<SamplingObstacle> {
        for clients in &self.populations {
            if let Some(obstacle) = self.obstacle_of_clients(clients, omission) {
                return Some(obstacle);
            }
        }
        for index in (0..self.namespaces.len()).map(NamespaceIx::from_position) {
            if let Some(obstacle) = self.obstacle_of_namespace(index, omission) {
                return Some(obstacle);
            }
        }

        let dependence = Needs::for_surroundings(self).against(omission).next()?;
        Some(SamplingObstacle::in_scenario(dependence))
    }

    fn obstacle_of_clients(
        &self,
        clients: &Population,
        omission: Omission,
    ) -> Option<SamplingObstacle> {
        let obstacle = |dependence| SamplingObstacle::in_table("client", &clients.name, dependence);

        for dependence in Needs::for_population(clients).against(omission) {
            let is_harmless = match dependence {
                Dependence::Steps => {
                    self.has_passive_steps(clients) || self.draws_own_item(clients)
                }
                Dependence::UnevenArrivals => self.writes_seldom(clients),
                _ => false,
            };
            if !is_harmless && self.matters(dependence, clients.namespace, omission) {
                return Some(obstacle(dependence));
            }
        }

        // The number of keys belongs to the step, so the needs of the population lack it.
        let has_several_keys = self.step_of(clients).is_some_and(|step| step.keys > 1);
        if has_several_keys && Dependence::SeveralKeys.rules_out(omission) {
            return Some(obstacle(Dependence::SeveralKeys));
        }
        if Dependence::IndependentKeys.rules_out(omission)
            && let Some(step) = clients.step
            && self.draws_own_item(clients)
            && !self.can_run_in_background(step, omission)
        {
            return Some(obstacle(Dependence::IndependentKeys));
        }
        None
    }

    /// Returns true if a sample must keep all keys of a namespace, and can only thin their reads.
    pub fn needs_every_key(&self, index: NamespaceIx) -> bool {
        self.namespaces[index].purges_by_tag()
            || self
                .clients(index)
                .any(|clients| self.draws_own_item(clients))
    }

    /// Returns true if plain Poisson reads can stand in for this step of the unsampled flows.
    ///
    /// If a page reads its user's key and then one of 20 flags, a sample of 1% of the users would
    /// leave the flags cold. So the other 99% of the flag reads arrive as background traffic.
    fn can_run_in_background(&self, step: StepRef, omission: Omission) -> bool {
        let flow = &self.flows[step.flow];
        let (earlier, step) = (&flow.steps[..step.index], &flow.steps[step.index]);
        let namespace = &self.namespaces[step.namespace];
        if omission == Omission::QuietTime {
            // A flow's weight doesn't make up for oversampled writes to another item.
            return flow.writing_steps().next().is_none()
                && namespace.tiers().all(|tier| tier.purge.is_none());
        }

        let clients = &self.populations[step.population];
        let always_continues = |earlier: &FlowStep| {
            let namespace = &self.namespaces[earlier.namespace];
            let is_safe_read = earlier.kind == OpKind::Read
                && !namespace.has_faults
                && !clients.can_time_out()
                && namespace
                    .quota
                    .is_none_or(|quota| quota.reads.or(quota.requests).is_none());
            earlier.requirement.is_none() && (is_safe_read || !namespace.may_fail)
        };
        let is_single_read = step.kind == OpKind::Read
            && step.key.of == 1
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
            && (!self.has_incidents()
                || earlier
                    .iter()
                    .chain([step])
                    .all(|step| step.after.is_none()));

        is_single_read
            && follows_arrivals
            && earlier.iter().all(always_continues)
            && namespace.catalog.count() <= MAX_UNSAMPLED_KEYS
            && self.may_thin_reads_of(clients)
    }

    /// Whether the clients take a step of a flow that changes nothing after a hit: all later steps
    /// read straight from replicas, which keep no trace of them.
    fn has_passive_steps(&self, clients: &Population) -> bool {
        let Some(StepRef { flow, .. }) = clients.step else {
            return false;
        };
        let steps = &self.flows[flow].steps;

        let is_plain_read = |step: &FlowStep| {
            let needs = Needs::for_population(&self.populations[step.population]);
            let mut dependences = needs.against(Omission::HotReads);
            step.kind == OpKind::Read
                && dependences.all(|it| {
                    it == Dependence::Steps || !self.matters(it, step.namespace, Omission::HotReads)
                })
                && self
                    .obstacle_of_namespace(step.namespace, Omission::HotReads)
                    .is_none()
        };
        let meets_cache = |step: &FlowStep| self.namespaces[step.namespace].has_caches();

        steps.iter().all(is_plain_read)
            && steps[0].retries.is_none()
            && steps[0].fallback.is_none()
            && !steps[1..].iter().any(meets_cache)
    }

    /// Whether periodic clients only write, and so seldom that one write has nothing to do with the
    /// next. Then each window can draw their phase anew, and the writes in the gaps do not matter.
    fn writes_seldom(&self, clients: &Population) -> bool {
        let only_writes = match clients.step {
            Some(step) => self.flows[step.flow]
                .steps
                .iter()
                .all(|it| it.kind == OpKind::Write),
            None => clients.mix.share(OpKind::Write) == 1.0,
        };

        let tiers = self.namespaces.iter().flat_map(Namespace::tiers);
        let ttls = tiers.map(|tier| tier.lifetimes().mean_until_renewal().as_secs_f64());
        let min_period = MIN_TTLS_BETWEEN_WRITES * ttls.fold(0.0, f64::max);
        let is_seldom = |stream: &Stream| match stream.process.period() {
            Some(period) => period.as_secs_f64() >= min_period,
            None => stream.process.is_steady(),
        };

        let has_all_values = |it: &Namespace| it.catalog.existing().as_f64() == 1.0;
        let removes_values =
            |it: &Population| it.expires.is_some() || it.mix.share(OpKind::Delete) > 0.0;

        only_writes
            && clients.streams.iter().all(is_seldom)
            && self.faults.is_empty()
            && self.namespaces.iter().all(has_all_values)
            && !self.populations.iter().any(removes_values)
    }

    fn obstacle_of_namespace(
        &self,
        index: NamespaceIx,
        omission: Omission,
    ) -> Option<SamplingObstacle> {
        let namespace = &self.namespaces[index];
        let dependence = Needs::for_namespace(self, namespace)
            .against(omission)
            .find(|&it| self.matters(it, index, omission))?;
        let name = &namespace.name;
        Some(SamplingObstacle::in_table("namespace", name, dependence))
    }

    /// Whether a feature of a namespace, or of its clients, does rule out an omission.
    fn matters(&self, dependence: Dependence, index: NamespaceIx, omission: Omission) -> bool {
        let namespace = &self.namespaces[index];
        let first_rules = namespace.first_rules();
        let placement = &namespace.placement;
        let latency_depends_on_key = namespace.policy.copies_per_key(placement) < placement.count();

        match dependence {
            // Strata are drawn from items, but a shuffle orders single keys.
            Dependence::ShuffledItems => {
                let mut steps = self.flows.iter().flat_map(|flow| &flow.steps);
                let quota = namespace.quota.filter(QuotaSpec::limits_partitions);
                steps.any(|step| step.key.of > 1) || quota.is_some_and(|it| it.partitions > 1)
            }
            Dependence::LogToken => namespace.policy.initial_leader().is_some(),
            Dependence::Tags => {
                omission == Omission::QuietTime || namespace.catalog.count() > MAX_UNSAMPLED_KEYS
            }
            Dependence::RetryBudget => namespace.may_fail,
            // The simulation makes up for absent reads in the log if it knows their rate.
            Dependence::ReadsInLog => omission == Omission::HotReads || namespace.has_caches(),
            Dependence::LogPositions => {
                omission == Omission::QuietTime || self.depends_on_positions(index)
            }
            // Otherwise the simulation makes up for the absent messages.
            Dependence::MessageOrder => self.faults.iter().any(loses_messages),
            Dependence::GroupedMessages => self.depends_on_groups(index),
            Dependence::AbsentValues => {
                omission == Omission::QuietTime || self.last_writes_mislead(index)
            }
            Dependence::HybridClocks => self.has_clocks_that_jump(namespace),
            // A copy can fill another cache, and a quantile counts thinned reads too little.
            Dependence::HedgedReads => first_rules.is_some() || latency_depends_on_key,
            Dependence::MeasuredHedges => first_rules.is_none() && latency_depends_on_key,
            Dependence::AccessDelay => first_rules.is_some_and(|rules| rules.purge.is_some()),
            // A cache knows for how long its hits find a value.
            Dependence::WritesOnMiss => omission == Omission::Time || first_rules.is_none(),
            // Behind a cache, only fetches repair.
            Dependence::ReadRepair => first_rules.is_none(),
            Dependence::Trace
            | Dependence::ClosedLoop
            | Dependence::SeveralKeys
            | Dependence::IndependentKeys
            | Dependence::LatestKeys
            | Dependence::StickyRoutes
            | Dependence::PrimaryAfterWrite
            | Dependence::SharedConfirmations
            | Dependence::UseCounts
            | Dependence::Sessions
            | Dependence::Steps
            | Dependence::UnevenArrivals
            | Dependence::Merging
            | Dependence::LastingGaps
            | Dependence::ForgottenDeletes
            | Dependence::RandomFaults
            | Dependence::LostDisks
            | Dependence::EvictionHistory => true,
        }
    }

    /// Whether the last writes that a sample draws for a gap differ from the true ones. It draws
    /// them at the rate of all locations together.
    fn last_writes_mislead(&self, index: NamespaceIx) -> bool {
        self.clients(index).any(|clients| {
            let has_homes = clients.write_keys.iter().any(|keys| keys.home.is_some());
            let follows_day = clients.streams.iter().any(|it| it.process.follows_day());
            has_homes && follows_day && clients.expires.is_some()
        })
    }

    /// Messages that have waited for the same slow one are answered or forwarded together, but the
    /// simulation lets absent ones leave independently. Returns whether that changes latencies.
    fn depends_on_groups(&self, index: NamespaceIx) -> bool {
        /// The p99 of a delay above its least value is its *spread*. Beside full runs, the error
        /// was this share of it for writes, and twice as much for reads in the log.
        const ERROR_OF_WRITES: f64 = 0.07;
        const NEGLIGIBLE_SHARE: f64 = 0.01;

        let namespace = &self.namespaces[index];
        let clients = self.clients(index);
        let logs_reads = namespace.policy.coupling() == Some(Coupling::Ordered);
        let mean_rate: f64 = if logs_reads {
            clients.map(Population::operations_per_second).sum()
        } else {
            clients.map(Population::writes_per_second).sum()
        };

        // With less than one message in a spread, hardly any waits for another.
        let spread = self.network.rare_extra_delay(100.0).as_secs_f64();
        if mean_rate * self.highest_factor() * spread < 1.0 {
            return false;
        }
        let Some(trip) = self.awaited_trip(namespace) else {
            return false;
        };

        // Each leg takes about the spread longer.
        let round_trip = 2.0 * (trip.as_secs_f64() + spread);
        let error = if logs_reads {
            2.0 * ERROR_OF_WRITES
        } else {
            ERROR_OF_WRITES
        };
        error * spread > NEGLIGIBLE_SHARE * round_trip
    }

    /// The typical time from the leader to the nearest replica that forwards a write, or to the one
    /// whose vote completes a majority; `None` if the leader waits for no other replica.
    fn awaited_trip(&self, namespace: &Namespace) -> Option<Duration> {
        let policy = &namespace.policy;
        let rank = match policy.election() {
            Some(election) if !policy.relays() => election.majority() - 1,
            _ => 1,
        };
        if rank == 0 {
            return None;
        }

        let placement = &namespace.placement;
        let from = placement.at[policy.initial_leader().unwrap_or(ReplicaIx(0))];
        let to = placement.at[*placement.nearest[from].get(rank)?];
        Some(self.network.median_delay(Leg::WriteRequest, from, to))
    }

    /// Whether the writes of other keys can decide when or where a read of a namespace is answered.
    fn depends_on_positions(&self, index: NamespaceIx) -> bool {
        let namespace = &self.namespaces[index];
        let policy = &namespace.policy;

        // Such a read waits for all earlier commits. In a sample, hardly any would wait.
        if policy.reads_at_synchronized_followers() {
            return true;
        }

        // Otherwise positions matter only to a replica that is further behind than a limit.
        let needed = self.usual_longest_lag(namespace).as_secs_f64() / SAFE_SHARE;
        let age = policy.age_of_reads().or(namespace.policy.max_age());
        if age.is_some_and(|age| age.as_secs_f64() < needed) {
            return true;
        }

        let Some(versions) = policy.bounds().and_then(|bounds| bounds.versions) else {
            return false;
        };
        let writes: f64 = self.clients(index).map(Population::writes_per_second).sum();
        namespace.has_faults || f64::from(versions) < needed * writes * self.highest_factor()
    }

    /// The time after which nearly every write has reached all replicas that are connected.
    fn usual_longest_lag(&self, namespace: &Namespace) -> Duration {
        let policy = &namespace.policy;
        if namespace.policy.relays() {
            return Duration::MAX;
        }

        // With no room for random lags, the typical lag is the interval between transfers.
        let interval = policy.typical_lag(namespace.placement.count(), Duration::ZERO);
        let mut lag = interval + policy.commit_notice();
        for distribution in policy.lags().map_or(&[][..], ReplicaLags::distributions) {
            lag += distribution.quantile(COVERED_LAGS);
        }

        let longest_trip = self.trips_between_replicas(namespace).max();
        let mut trip = longest_trip.unwrap_or_default();
        for fault in &self.faults {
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

    /// Whether a write can reach a replica whose clock is still behind its time stamp. Only then
    /// does a hybrid clock differ from a physical one.
    fn has_clocks_that_jump(&self, namespace: &Namespace) -> bool {
        let ConflictsSpec::HybridClock(clocks) = &namespace.conflicts else {
            return false;
        };

        let sets_clock = |fault: &Fault| matches!(fault.effect, FaultEffect::Clock { .. });
        if self.faults.iter().any(sets_clock) {
            return true;
        }

        let difference = clocks.usual_greatest_difference(self.duration.since(Time::ZERO));
        self.trips_between_replicas(namespace)
            .any(|trip| trip < difference)
    }

    /// The typical time in which a write travels from each replica to each other one.
    pub(super) fn trips_between_replicas(
        &self,
        namespace: &Namespace,
    ) -> impl Iterator<Item = Duration> {
        let replicas = &namespace.placement.at;
        replicas.iter().flat_map(move |&from| {
            let others = replicas.iter().filter(move |&&to| to != from);
            others.map(move |&to| self.network.median_delay(Leg::WriteRequest, from, to))
        })
    }
}

fn loses_messages(fault: &Fault) -> bool {
    let FaultEffect::Link { impairment, .. } = &fault.effect else {
        return false;
    };
    matches!(impairment, LinkImpairment::Lossy(_))
}
