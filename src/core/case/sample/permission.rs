//! What may be left out of a trial without changing what happens to the rest.
//!
//! The [`Needs`] of a case name each feature that can depend on omitted operations. Many do so only
//! together with others, or at some values; that is decided here.

use crate::base::words::quoted;
use crate::base::{NamespaceIx, ReplicaIx, Span, Time};
use crate::case::dependence::{Dependence, Omission};
use crate::case::needs::Needs;
use crate::case::{Case, Namespace, Population};
use crate::model::conflicts::ConflictsSpec;
use crate::model::faults::{FaultEffect, LinkImpairment};
use crate::model::network::Leg;
use crate::model::replication::{Coupling, ReplicaLags};

/// A lag beyond this quantile is too rare to change a figure.
const COVERED_LAGS: f64 = 0.9999;
/// Replicas are well within a limit if they usually need at most this share of it.
const SAFE_SHARE: f64 = 0.5;

/// Why a sample cannot leave out some operations of a case.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SamplingObstacle {
    /// A clause for users.
    pub reason: String,
    /// The dotted key of the scenario that causes it, or a key below that; `*` stands for any name.
    pub key: String,
    /// What to change so that it is gone, and what else that changes.
    pub remedy: String,
}

impl SamplingObstacle {
    /// The obstacle in `[table.name]`.
    fn in_table(table: &str, name: &str, dependence: Dependence) -> SamplingObstacle {
        let explanation = dependence.explain();
        SamplingObstacle {
            reason: format!("{table} `{name}` {}", explanation.predicate),
            key: format!("{table}.{}.{}", quoted(name), dependence.name()),
            remedy: explanation.remedy.to_owned(),
        }
    }

    fn in_scenario(dependence: Dependence) -> SamplingObstacle {
        let explanation = dependence.explain();
        SamplingObstacle {
            reason: format!("the scenario {}", explanation.predicate),
            key: dependence.name().to_owned(),
            remedy: explanation.remedy.to_owned(),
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

    /// Why a stretch of calm time is not like the time around it, even after a margin; `None` if it
    /// is.
    pub fn obstacle_to_stretches(&self) -> Option<SamplingObstacle> {
        self.first_obstacle(Omission::Time)
    }

    /// Whether there is no [`Case::obstacle_to_thinning`].
    pub fn may_thin_reads_of(&self, clients: &Population) -> bool {
        self.obstacle_to_thinning(clients).is_none()
    }

    /// Whether there is no [`Case::obstacle_to_stretches`].
    pub fn may_sample_time(&self) -> bool {
        self.obstacle_to_stretches().is_none()
    }

    fn first_obstacle(&self, omission: Omission) -> Option<SamplingObstacle> {
        let mut populations = self.populations.iter();
        let mut namespaces = (0..self.namespaces.len()).map(NamespaceIx::from_position);

        populations
            .find_map(|clients| self.obstacle_of_clients(clients, omission))
            .or_else(|| namespaces.find_map(|index| self.obstacle_of_namespace(index, omission)))
            .or_else(|| {
                let dependence = Needs::of_surroundings(self).against(omission).next()?;
                Some(SamplingObstacle::in_scenario(dependence))
            })
    }

    fn obstacle_of_clients(
        &self,
        clients: &Population,
        omission: Omission,
    ) -> Option<SamplingObstacle> {
        let mut dependences = Needs::of_population(clients).against(omission);
        let found = dependences.find(|&it| self.matters(it, clients.namespace, omission));
        let dependence = found.or_else(|| {
            let has_several_keys = self.step_of(clients).is_some_and(|step| step.keys > 1);
            (has_several_keys && omission == Omission::Keys).then_some(Dependence::SeveralKeys)
        })?;
        Some(SamplingObstacle::in_table(
            "client",
            &clients.name,
            dependence,
        ))
    }

    fn obstacle_of_namespace(
        &self,
        index: NamespaceIx,
        omission: Omission,
    ) -> Option<SamplingObstacle> {
        let namespace = &self.namespaces[index];
        let mut dependences = Needs::of_namespace(self, namespace).against(omission);
        let dependence = dependences.find(|&it| self.matters(it, index, omission))?;
        Some(SamplingObstacle::in_table(
            "namespace",
            &namespace.name,
            dependence,
        ))
    }

    /// Whether a feature of a namespace, or of its clients, does rule out an omission.
    fn matters(&self, dependence: Dependence, index: NamespaceIx, omission: Omission) -> bool {
        let namespace = &self.namespaces[index];
        let first_rules = namespace.first_rules();
        let latency_depends_on_key = || {
            let placement = &namespace.placement;
            namespace.policy.copies_per_key(placement) < placement.count()
        };

        match dependence {
            // Strata are drawn from items, but a shuffle orders single keys.
            Dependence::ShuffledItems => {
                let mut steps = self.flows.iter().flat_map(|flow| &flow.steps);
                steps.any(|step| step.key.of > 1)
            }
            Dependence::LogToken => namespace.capabilities.leader.is_some(),
            Dependence::RetryBudget => namespace.may_fail,
            // The simulation makes up for absent reads in the log if it knows their rate.
            Dependence::ReadsInLog => omission == Omission::HotReads || namespace.has_caches(),
            Dependence::LogPositions => self.depends_on_positions(index),
            // Otherwise the simulation makes up for the absent messages.
            Dependence::MessageOrder => self.faults.iter().any(|fault| {
                matches!(
                    fault.effect,
                    FaultEffect::Link {
                        impairment: LinkImpairment::Lossy(_),
                        ..
                    }
                )
            }),
            Dependence::GroupedMessages => self.depends_on_groups(index),
            Dependence::HybridClocks => self.has_clocks_that_jump(namespace),
            // A copy can fill another cache, and a quantile counts thinned reads too little.
            Dependence::HedgedReads => first_rules.is_some() || latency_depends_on_key(),
            Dependence::MeasuredHedges => first_rules.is_none() && latency_depends_on_key(),
            Dependence::AccessDelay => first_rules.is_some_and(|rules| rules.purge.is_some()),
            // Behind a cache, only fetches repair.
            Dependence::ReadRepair => first_rules.is_none(),
            _ => true,
        }
    }

    /// Whether it changes latencies that messages which have waited for the same slow one are
    /// answered or forwarded together. The simulation takes absent ones to leave independently.
    fn depends_on_groups(&self, index: NamespaceIx) -> bool {
        /// The p99 of a delay above its least value is its *spread*. Beside full runs, the error
        /// was this share of it for writes, and twice as much for reads in the log.
        const ERROR_OF_WRITES: f64 = 0.07;
        const NEGLIGIBLE_SHARE: f64 = 0.01;

        let namespace = &self.namespaces[index];
        let (rate_of, error): (fn(&Population) -> f64, f64) = match namespace.capabilities.coupled {
            Some(Coupling::Ordered) => (Population::operations_per_second, 2.0 * ERROR_OF_WRITES),
            _ => (Population::writes_per_second, ERROR_OF_WRITES),
        };
        let rate = self.clients(index).map(rate_of).sum::<f64>() * self.highest_factor();
        let spread = self.network.rare_extra_delay(100.0).as_secs_f64();
        if rate * spread < 1.0 {
            return false;
        }

        // A write is passed on, or waits for the votes of a majority. Each leg then takes about the
        // spread longer.
        let placement = &namespace.placement;
        let leader = namespace.capabilities.leader.unwrap_or(ReplicaIx(0));
        let from = placement.at[leader];
        let rank = if namespace.capabilities.relays {
            1
        } else {
            let election = namespace.capabilities.election;
            election.map_or(1, |election| election.majority() - 1)
        };
        let Some(&awaited) = placement.nearest[from].get(rank).filter(|_| rank > 0) else {
            return false;
        };
        let to = placement.at[awaited];
        let trip = self.network.median_delay(Leg::WriteRequest, from, to);
        error * spread > NEGLIGIBLE_SHARE * 2.0 * (trip.as_secs_f64() + spread)
    }

    /// Whether the writes of other keys can decide when or where a read of a namespace is answered.
    fn depends_on_positions(&self, index: NamespaceIx) -> bool {
        let namespace = &self.namespaces[index];
        let policy = &namespace.policy;

        // Such a read waits for all earlier commits. In a sample, hardly any would wait.
        if policy.reads_at_synchronised_followers() {
            return true;
        }

        // Otherwise positions matter only to a replica that is further behind than a limit.
        let needed = self.usual_longest_lag(namespace).as_secs_f64() / SAFE_SHARE;
        let age = policy.age_of_reads().or(namespace.capabilities.max_age);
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
    fn usual_longest_lag(&self, namespace: &Namespace) -> Span {
        let policy = &namespace.policy;
        if namespace.capabilities.relays {
            return Span::MAX;
        }

        // With no room for random lags, the typical lag is the interval between transfers.
        let interval = policy.typical_lag(namespace.placement.count(), Span::ZERO);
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
                } => trip = Span::from_nanos_f64(trip.as_nanos() as f64 * factor) + added,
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

        let difference = clocks.usual_greatest_difference(self.horizon.since(Time::ZERO));
        let mut faults = self.faults.iter();
        faults.any(|fault| matches!(fault.effect, FaultEffect::Clock { .. }))
            || self
                .trips_between_replicas(namespace)
                .any(|trip| trip < difference)
    }

    /// The typical time in which a write travels from each replica to each other one.
    fn trips_between_replicas(&self, namespace: &Namespace) -> impl Iterator<Item = Span> {
        let replicas = &namespace.placement.at;
        replicas.iter().flat_map(move |&from| {
            let others = replicas.iter().filter(move |&&to| to != from);
            others.map(move |&to| self.network.median_delay(Leg::WriteRequest, from, to))
        })
    }
}
