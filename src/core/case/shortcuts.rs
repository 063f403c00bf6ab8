//! Which shortcuts the simulation of a case may take. Each decision follows from the [`Needs`] of
//! its features.

use std::fmt;

use super::Case;
use super::needs::{Need, Needs, ObstacleKind};
use crate::base::NamespaceIx;

/// Every group of keys has to draw the arrivals of all keys, which is about a tenth of the work of
/// a trial. So more groups than this would gain little.
const MAX_KEY_GROUPS: usize = 8;

/// If writes are simulated before reads, their log takes about 80 bytes for each write and replica.
/// This limit keeps it below 200 MB.
const MAX_LOGGED_COPIES: f64 = 2e6;

impl Case {
    /// Whether reads and writes have to be simulated together, in order of time. Otherwise all
    /// writes can be simulated before all reads, and their log fits into memory.
    pub fn needs_time_order(&self) -> bool {
        let needs = Needs::of_case(self);
        needs.has(Need::TimeOrder)
            || needs.has(Need::TimeOrderPerKey)
            || self.written_copies() > MAX_LOGGED_COPIES
    }

    /// The expected number of writes in a trial, each times the replicas of its namespace.
    fn written_copies(&self) -> f64 {
        let mut per_second = 0.0;
        for clients in &self.populations {
            let replicas = self.namespaces[clients.namespace].placement.count();
            per_second += clients.writes_per_second() * f64::from(replicas);
        }
        per_second * self.simulated_span().as_secs_f64()
    }

    /// Whether a request for one key can remove other keys from a cache. If so, reads cannot be
    /// simulated key by key.
    pub fn keys_interact(&self) -> bool {
        Needs::of_case(self).has(Need::KeysTogetherInCaches)
    }

    /// Whether one key can be simulated without the reads of all other keys. The writes of the
    /// other keys are still simulated.
    pub fn keys_are_independent(&self) -> bool {
        let needs = Needs::of_case(self);
        !needs.has(Need::TimeOrder) && !needs.has(Need::KeysTogetherInCaches)
    }

    /// The number of groups of keys, at most `threads`, whose operations can be simulated apart.
    pub fn key_groups(&self, threads: usize) -> usize {
        let needs = Needs::of_case(self);
        if needs.has(Need::KeysTogether) || needs.has(Need::KeysTogetherInCaches) {
            return 1;
        }

        let mut groups = threads.min(MAX_KEY_GROUPS);

        // The groups divide the servers of a location among them. Each group's share must be large
        // enough that none of its requests waits.
        for site in self.sites.iter().flatten() {
            if let Some(station) = &site.station {
                groups = groups.min(station.headroom() as usize);
            }
        }

        groups.max(1)
    }

    /// The shortcuts that the direct execution may take in a namespace.
    pub fn shortcuts_in(&self, namespace: NamespaceIx) -> Shortcuts {
        let needs = Needs::in_namespace(self, namespace);
        let shares_confirmations = needs.has(Need::SharedConfirmations);

        Shortcuts {
            computes_reads: needs.obstacle().is_none() && !shares_confirmations,
            computes_confirmations: shares_confirmations,
            is_always_fresh: !needs.has(Need::Observation),
        }
    }

    /// For each population, whether a read may be judged as soon as its location answers it.
    /// Otherwise the answer has to reach the client as an event.
    pub fn judges_reads_early(&self) -> Vec<bool> {
        if Needs::of_case(self).has(Need::AllAnswerEvents) {
            return vec![false; self.populations.len()];
        }

        self.populations
            .iter()
            .map(|population| !Needs::of_population(population).has(Need::AnswerEvents))
            .collect()
    }
}

/// What the direct execution computes in a namespace, instead of simulating it with events. By
/// default nothing, as in the general execution.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Shortcuts {
    /// Whether a read at the replicas is computed when it begins.
    pub computes_reads: bool,
    /// Whether a confirmation of the leadership is computed when it begins.
    pub computes_confirmations: bool,
    /// Whether each write is visible everywhere from its commit on, so that observers count it as
    /// fresh without looking.
    pub is_always_fresh: bool,
}

/// Why the reads at the replicas of a namespace cannot be computed when they begin. They are then
/// simulated as in the general execution. It is displayed as a clause for users.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Obstacle {
    namespace: String,
    kind: ObstacleKind,
}

impl Obstacle {
    /// The first obstacle of each namespace that has one.
    pub fn of_case(case: &Case) -> Vec<Obstacle> {
        let mut obstacles = Vec::new();
        for (position, namespace) in case.namespaces.iter().enumerate() {
            let needs = Needs::in_namespace(case, NamespaceIx::from_position(position));
            if let Some(kind) = needs.obstacle() {
                obstacles.push(Obstacle {
                    namespace: namespace.name.clone(),
                    kind,
                });
            }
        }
        obstacles
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.kind.describe(&self.namespace))
    }
}
