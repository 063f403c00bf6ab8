//! How many trials a case gets.

use edgelag_base::limits::TRIALS;

/// Each round multiplies the number of trials by this factor.
const GROWTH: u32 = 4;

/// The numbers of trials after which a run looks at a case, and decides whether to go on.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Rounds {
    pilot: u32,
    first: u32,
    last: u32,
    /// The factor on the default budget; `None` if the scenario fixes the number of trials.
    effort: Option<f64>,
}

impl Rounds {
    /// One round with this many trials.
    pub fn fixed(trials: u32) -> Rounds {
        Rounds {
            pilot: trials,
            first: trials,
            last: trials,
            effort: None,
        }
    }

    /// Rounds that grow from `first` trials, which must not be 0, to at most `effort` times the
    /// trials that the default budget allows.
    pub fn growing(first: u32, affordable: f64, effort: f64) -> Rounds {
        let max_trials = (effort * affordable).min(f64::from(TRIALS)) as u32;
        let mut last = first;
        // Each look widens the intervals, so it must be worth at least half as many trials again.
        while max_trials >= last + last.div_ceil(2) {
            last = max_trials.min(GROWTH * last);
        }
        Rounds {
            pilot: first,
            first,
            last,
            effort: Some(effort),
        }
    }

    /// Lets the first round end after as few as `trials`, if those use up the budget.
    ///
    /// That decision looks only at their cost, not at their results, so it is no interim analysis.
    #[must_use]
    pub fn with_pilot(self, trials: u32) -> Rounds {
        Rounds {
            pilot: trials.clamp(1, self.first),
            ..self
        }
    }

    /// The factor on the default budget; `None` if the scenario fixes the number of trials.
    pub fn effort(self) -> Option<f64> {
        self.effort
    }

    /// Drops the trials that exceed the budget, now that their real cost is known. It never adds
    /// any, because the confidence intervals allow only for the planned number of rounds.
    #[must_use]
    pub fn limited_to(self, affordable: f64) -> Rounds {
        let Some(effort) = self.effort else {
            return self;
        };

        // A low effort drops later rounds, but doesn't shorten the first.
        let first = ((effort.max(1.0) * affordable).round() as u32).clamp(self.pilot, self.first);
        Rounds {
            first,
            last: self
                .last
                .min(Rounds::growing(first, affordable, effort).last),
            ..self
        }
    }

    /// The number of trials, if the scenario fixes it.
    pub fn fixed_trials(self) -> Option<u32> {
        self.effort.is_none().then_some(self.first)
    }

    /// Returns the trials that always run, and whose events measure the cost of a trial.
    pub fn pilot(self) -> u32 {
        self.pilot
    }

    /// Returns the trials after which a case can first be decided.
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
    fn expensive_pilot_shortens_first_round() {
        for (effort, affordable, expected) in [
            (1.0, 0.5, &[2][..]),
            (1.0, 3.0, &[3]),
            (1.0, 50.0, &[4, 10]),
            (0.1, 5.0, &[4]),
            (4.0, 1.0, &[4]),
        ] {
            let rounds = Rounds::growing(4, 10.0, effort)
                .with_pilot(2)
                .limited_to(affordable);
            assert_eq!(rounds.totals().collect::<Vec<_>>(), expected);
        }
    }
}
