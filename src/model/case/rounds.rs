//! Schedules trials in rounds so that a case can stop early once it's decided.
//!
//! This is a group sequential design. Every interim analysis widens the confidence intervals, so
//! rounds grow geometrically to limit the number of analyses. With 10 initial trials and a budget
//! of 300, the run checks results after 10, 40, 160, and 300 trials.

use edgelag_base::limits::TRIALS;

/// The factor by which the cumulative trial count grows per round.
const GROWTH: u32 = 4;

/// A confidence interval needs this many trials.
const MIN_TRIALS: u32 = 2;

/// The cumulative trial counts at which a run checks whether a case can stop.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Rounds {
    pilot: u32,
    first: u32,
    last: u32,
    /// The multiplier applied to the default compute budget, or `None` if the scenario fixes the
    /// trial count.
    effort: Option<f64>,
    /// The number of cases that share the budget.
    sharers: u32,
}

impl Rounds {
    /// Creates a single-round schedule with exactly `trials` trials.
    pub fn fixed(trials: u32) -> Rounds {
        Rounds {
            pilot: trials,
            first: trials,
            last: trials,
            effort: None,
            sharers: 1,
        }
    }

    /// Creates a geometric schedule that starts at `first` trials and grows up to
    /// `effort * affordable`.
    ///
    /// `first` must be nonzero. `affordable` is the trial count that fits in the default budget.
    pub fn growing(first: u32, affordable: f64, effort: f64) -> Rounds {
        let max_trials = (effort * affordable).min(f64::from(TRIALS)) as u32;
        let mut last = first;
        // Every interim analysis widens the intervals, so a round must add at least 50% more trials
        // to pay off.
        while max_trials >= last + last.div_ceil(2) {
            last = max_trials.min(GROWTH * last);
        }
        Rounds {
            pilot: first,
            first,
            last,
            effort: Some(effort),
            sharers: 1,
        }
    }

    /// Sets the number of pilot trials, which run first to measure the cost per trial. If the pilot
    /// exhausts the budget, the first round ends there.
    ///
    /// Stopping depends only on cost, never on results, so it doesn't count as an interim analysis.
    #[must_use]
    pub fn with_pilot(self, trials: u32) -> Rounds {
        Rounds {
            pilot: trials.clamp(1, self.first),
            ..self
        }
    }

    /// Returns the multiplier applied to the default compute budget, or `None` if the scenario
    /// fixes the trial count.
    pub fn effort(self) -> Option<f64> {
        self.effort
    }

    /// Shares the budget among `cases` cases, at least 1. They split the first round evenly, down to
    /// the trials that an interval needs. Any one of them may spend the rest, so the caller must limit
    /// their later rounds. A fixed trial count applies to each case in full.
    #[must_use]
    pub fn shared_by(self, cases: u32) -> Rounds {
        if cases == 1 || self.effort.is_none() {
            return self;
        }
        Rounds {
            pilot: self.pilot.min(MIN_TRIALS),
            sharers: cases,
            ..self
        }
    }

    /// Returns this case's even part of the compute budget, in default budgets. Returns 0 if the
    /// scenario fixes the trial count.
    pub fn budgets(self) -> f64 {
        self.effort.unwrap_or(0.0) / f64::from(self.sharers)
    }

    /// Returns the number of cases that share the budget.
    pub fn sharers(self) -> u32 {
        self.sharers
    }

    /// Shrinks the schedule to fit the budget once the actual cost per trial is known.
    ///
    /// The schedule never grows, because the confidence intervals are only corrected for the
    /// planned number of rounds.
    #[must_use]
    pub fn limited_to(self, affordable: f64) -> Rounds {
        let Some(effort) = self.effort else {
            return self;
        };

        let share = affordable / f64::from(self.sharers);
        let first = ((effort * share).round() as u32).clamp(self.pilot, self.first);
        Rounds {
            first,
            last: self
                .last
                .min(Rounds::growing(first, affordable, effort).last),
            ..self
        }
    }

    /// Returns the trial count if the scenario fixes it.
    pub fn fixed_trials(self) -> Option<u32> {
        self.effort.is_none().then_some(self.first)
    }

    /// Returns the number of pilot trials. The pilot always runs, and its event count determines
    /// the cost per trial.
    pub fn pilot(self) -> u32 {
        self.pilot
    }

    /// Returns the first round's trial count, the earliest point at which a case can be decided.
    pub fn first(self) -> u32 {
        self.first
    }

    /// Returns the cumulative trial count after the final round.
    pub fn last(self) -> u32 {
        self.last
    }

    /// Returns the next cumulative trial count after `trials`, or `None` if no rounds remain.
    pub fn after(self, trials: u32) -> Option<u32> {
        (trials < self.last).then(|| self.last.min(trials.saturating_mul(GROWTH)))
    }

    /// Iterates over the cumulative trial count after each round. Always yields at least one item.
    pub fn totals(self) -> impl Iterator<Item = u32> {
        std::iter::successors(Some(self.first), move |&trials| self.after(trials))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_quadruple_up_to_budget() {
        for (max_trials, expected) in [
            (14, &[10][..]),
            (15, &[10, 15]),
            (200, &[10, 40, 160]),
            (300, &[10, 40, 160, 300]),
        ] {
            let rounds = Rounds::growing(10, f64::from(max_trials), 1.0);
            assert_eq!(rounds.totals().collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn cases_that_share_a_budget_split_the_first_round() {
        for (cases, expected) in [(1, 4), (3, 4), (8, 3), (20, 2)] {
            let rounds = Rounds::growing(4, 24.0, 1.0).shared_by(cases);
            assert_eq!(rounds.limited_to(24.0).first(), expected);
        }
    }

    #[test]
    fn expensive_pilot_shortens_first_round() {
        for (effort, affordable, expected) in [
            (1.0, 0.5, &[2][..]),
            (1.0, 3.0, &[3]),
            (1.0, 50.0, &[4, 10]),
            (0.1, 5.0, &[2]),
            (0.1, 40.0, &[4]),
            (4.0, 1.0, &[4]),
        ] {
            let rounds = Rounds::growing(4, 10.0, effort)
                .with_pilot(2)
                .limited_to(affordable);
            assert_eq!(rounds.totals().collect::<Vec<_>>(), expected);
        }
    }
}
