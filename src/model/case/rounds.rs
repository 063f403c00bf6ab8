//! How many trials a case gets, and what they cost.

use edgelag_base::limits::TRIALS;

use super::{Case, Population};
use crate::cache::Tier;

/// Each round multiplies the number of trials by this factor.
const GROWTH: u32 = 4;

/// The numbers of trials after which a run looks at a case, and decides whether to go on.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Rounds {
    first: u32,
    last: u32,
    /// The factor on the default budget; `None` if the scenario fixes the number of trials.
    effort: Option<f64>,
}

impl Rounds {
    /// One round with this many trials.
    pub fn fixed(trials: u32) -> Rounds {
        Rounds {
            first: trials,
            last: trials,
            effort: None,
        }
    }

    /// Rounds that grow from `first` trials, which must not be 0, to at most `effort` times the
    /// trials that the default budget allows.
    pub fn growing(first: u32, affordable: f64, effort: f64) -> Rounds {
        let most = (effort * affordable).min(f64::from(TRIALS)) as u32;
        let mut last = first;
        // Each look widens the intervals, so it must be worth at least half as many trials again.
        while most >= last + last.div_ceil(2) {
            last = most.min(GROWTH * last);
        }
        Rounds {
            first,
            last,
            effort: Some(effort),
        }
    }

    /// The factor on the default budget; `None` if the scenario fixes the number of trials.
    pub fn effort(self) -> Option<f64> {
        self.effort
    }

    /// The number of trials, if the scenario fixes it.
    pub fn fixed_trials(self) -> Option<u32> {
        self.effort.is_none().then_some(self.first)
    }

    /// The trials that the case gets in any event.
    pub fn first(self) -> u32 {
        self.first
    }

    /// The trials that use up the budget.
    pub fn last(self) -> u32 {
        self.last
    }

    /// The total after the round that follows the one with `trials`; `None` after the last one.
    pub fn after(self, trials: u32) -> Option<u32> {
        (trials < self.last).then(|| self.last.min(trials.saturating_mul(GROWTH)))
    }

    /// The number of trials after each round; at least one.
    pub fn totals(self) -> impl Iterator<Item = u32> {
        std::iter::successors(Some(self.first), move |&trials| self.after(trials))
    }
}

impl Case {
    /// The approximate work of one trial, in events. It follows from the scenario alone, so a
    /// budget in this unit gives the same results on any machine.
    ///
    /// The weights were fitted to CPU times; an event takes about 0.1 µs.
    pub fn events(&self) -> f64 {
        /// Setting up, saving and analyzing the counts of one namespace at one location.
        const PER_TALLY: f64 = 4_000.0;
        /// A message with the work that it causes.
        const PER_MESSAGE: f64 = 4.0;

        let mut operations = 0.0;
        let mut messages = 0.0;
        for clients in &self.populations {
            let namespace = &self.namespaces[clients.namespace];
            let replicas = f64::from(namespace.placement.count());
            let writes = clients.writes_per_second();

            operations += clients.operations_per_second();
            messages += writes * (2.0 * replicas + namespace.visibility.readers.len() as f64);
        }

        // Most reads of a full trial take a shortcut, unless they need events in time order.
        let per_read = if self.sample.is_some() || self.needs_time_order() {
            2.0 * PER_MESSAGE
        } else {
            2.0
        };
        let per_operation = per_read + PER_MESSAGE * messages / operations.max(f64::MIN_POSITIVE);
        // A sample with queues may need a second pass.
        let passes = if self.sample.is_some() && self.has_queues() {
            2.0
        } else {
            1.0
        };

        let tallies = (self.locations.len() + 1) * self.namespaces.len();
        let of_closed_loops = self.closed_loops().lowest_rate * self.duration.as_secs_f64();
        passes * per_operation * (self.simulated_operations() + of_closed_loops)
            + 2.0 * PER_MESSAGE * self.simulated_polls()
            + PER_TALLY * tallies as f64
    }

    /// An upper estimate of the fetches that `refresh_every` causes in one trial.
    fn simulated_polls(&self) -> f64 {
        let mut polls = 0.0;
        for index in self.namespace_indices() {
            let namespace = &self.namespaces[index];
            let seconds = self.duration.since(namespace.begins).as_secs_f64();
            let rates = self.clients(index).map(Population::operations_per_second);
            let operations = seconds * rates.sum::<f64>();

            for tier in Tier::ALL {
                let Some(rules) = namespace.tier(tier) else {
                    continue;
                };
                let Some(interval) = rules.refresh_every else {
                    continue;
                };

                let caches =
                    namespace.visibility.readers.len() as f64 * f64::from(rules.sub_caches);
                let limit = namespace.own_limited_caches(tier);
                let keys = namespace.catalog.count() as f64;
                let entries = caches * limit.map_or(keys, |limit| limit.entries.min(keys));
                polls += entries.min(operations) * seconds / interval.as_secs_f64();
            }
        }
        polls * self.simulated_operations() / self.operations().max(1.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_quadruple_until_the_budget_is_spent() {
        for (most, expected) in [
            (14, &[10][..]),
            (15, &[10, 15]),
            (200, &[10, 40, 160]),
            (300, &[10, 40, 160, 300]),
        ] {
            let rounds = Rounds::growing(10, f64::from(most), 1.0);
            assert_eq!(rounds.totals().collect::<Vec<_>>(), expected);
        }
    }
}
