//! Goals on staleness that hold only because the trials had too few writes.

use edgelag_base::{NamespaceIx, Span, Time};
use edgelag_model::case::{Case, Cities, Figure, Goal};

use super::unseen_staleness::{delays_of_write, expected_writes, rare_lag};
use crate::trials::{TIME_TO_COMMIT, TtlStaleness};

/// After n writes, the next one lags more than all of them with probability 1 / (n + 1). With this
/// many, that is below 5 %.
const WRITES_TO_SHOW_LAG: f64 = 20.0;

/// Tiers can expire in step, so that their TTLs never add up. With this many writes, the trials show
/// whether they do.
const WRITES_TO_SHOW_TIERS: f64 = 1_000.0;

/// A longer run that is suggested has at least this many times the writes.
const LEAST_GROWTH: f64 = 4.0;

/// The writes to one namespace in all trials of a case.
pub(super) struct Writes<'a> {
    case: &'a Case,
    index: NamespaceIx,
    /// By the rates of the scenario.
    expected: f64,
}

impl<'a> Writes<'a> {
    pub(super) fn to(case: &'a Case, index: NamespaceIx, trials: u32) -> Writes<'a> {
        let expected = expected_writes(case, index, trials);
        Writes {
            case,
            index,
            expected,
        }
    }

    /// Whether the scenario has writes, but so few that the trials may have none.
    pub(super) fn are_rare(&self) -> bool {
        self.expected > 0.0 && self.expected < WRITES_TO_SHOW_LAG
    }

    /// A duration that tests the goal, if further writes may well miss it. `longest` is the max
    /// staleness so far in seconds, or `None` if nothing was written.
    pub(super) fn duration_to_test(&self, goal: &Goal, longest: Option<f64>) -> Option<Span> {
        if goal.operator.sets_minimum() || self.expected == 0.0 {
            return None;
        }
        let may_miss = |staleness: Span| match goal.selection.figure {
            Figure::Staleness(_) => !goal.allows(staleness.as_secs_f64()),
            _ => staleness > Span::ZERO,
        };

        // Replicas that were never stale may make reads wait for their lag.
        let lag = if self.are_rare() && longest != Some(0.0) {
            self.rare_lag()
        } else {
            Span::ZERO
        };
        let cities = &goal.selection.cities;
        if may_miss(lag + self.in_caches(cities, |ttl| ttl.of_one_tier)) {
            return Some(self.duration_for(WRITES_TO_SHOW_LAG));
        }

        let in_all_tiers = self.in_caches(cities, |ttl| ttl.of_all_tiers);
        if self.expected < WRITES_TO_SHOW_TIERS && may_miss(in_all_tiers) {
            return Some(self.duration_for(WRITES_TO_SHOW_TIERS));
        }
        None
    }

    /// About the longest lag that enough writes would show.
    fn rare_lag(&self) -> Span {
        let draws = WRITES_TO_SHOW_LAG * delays_of_write(self.case, self.index);
        let mut lag = rare_lag(self.case, self.index, draws);
        if !self.case.namespaces[self.index].policy.reads_are_fresh() {
            lag += self.case.network.rare_extra_delay(draws);
        }
        lag
    }

    /// The longest of a time in the caches of these cities, counted from the commit.
    fn in_caches(&self, cities: &Cities, time: fn(TtlStaleness) -> Span) -> Span {
        let namespace = &self.case.namespaces[self.index];

        let mut longest = Span::ZERO;
        for &reader in &namespace.visibility.readers {
            if let Cities::One(code) = cities
                && *code != self.case.locations[reader].name
            {
                continue;
            }
            longest = longest.max(time(TtlStaleness::of(self.case, namespace, reader)));
        }
        Span::from_nanos(longest.as_nanos().saturating_sub(TIME_TO_COMMIT.as_nanos()))
    }

    /// The duration with which the trials have more than this many writes.
    fn duration_for(&self, writes: f64) -> Span {
        let growth = ((writes + 1.0) / self.expected).max(LEAST_GROWTH).ceil();
        let duration = self.case.duration.since(Time::ZERO);
        Span::from_nanos(duration.as_nanos().saturating_mul(growth as u64))
    }
}
