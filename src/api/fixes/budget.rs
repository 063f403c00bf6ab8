//! Shares one budget among all fixes, so that `why` costs a few runs at most.
//!
//! Amounts are multiples of a case's default budget. They count events, not seconds, so results
//! don't depend on the machine.

use std::cell::Cell;

use edgelag_model::case::Case;

/// For the final comparison, if its cases can afford a normal first round.
const COMPARISON_BUDGET: f64 = 0.75;
/// For the final comparison, if they can only afford [`MIN_TRIALS`].
const MAX_COMPARISON_BUDGET: f64 = 2.0;
/// For all searches together.
const SEARCH_BUDGET: f64 = 0.75;

/// The fewest trials that give an interval.
const MIN_TRIALS: u32 = 2;
/// Fewer trials can tell hardly any fixes apart.
const QUICK_TRIALS: u32 = 4;

/// How thoroughly fixes are tested.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FixDepth {
    /// Solves for TTLs and waits, as far as the budget allows.
    Full {
        /// Replaces the scenario's number of trials.
        trials: Option<u32>,
        /// The events in one trial of the unchanged case.
        events: u64,
    },
    /// For a page that waits for the result: times are guessed, and trials are few.
    Quick,
}

pub(super) struct FixBudget {
    /// The assignment that sizes every run.
    pub(super) setting: String,
    /// The number of fixes that the comparison can afford.
    pub(super) max_fixes: usize,
    /// What the first round of the unchanged case costs.
    step_cost: f64,
    search_budget: f64,
    spent: Cell<f64>,
    /// The total at which the current search has to stop.
    limit: Cell<f64>,
}

impl FixBudget {
    pub(super) fn new(case: &Case, depth: FixDepth, fix_count: usize) -> FixBudget {
        let (fixed_trials, trial_cost) = match depth {
            FixDepth::Quick => (Some(QUICK_TRIALS), f64::INFINITY),
            FixDepth::Full { trials, events } => (
                trials.or(case.rounds.fixed_trials()),
                1.0 / edgelag_plan::affordable_trials(case, events as f64),
            ),
        };
        let effort = case.rounds.effort().unwrap_or(1.0);
        let per_case = COMPARISON_BUDGET / (fix_count + 1) as f64;

        // Users who ask for a number of trials, or for more effort, get that for every fix.
        let mut trials = fixed_trials.unwrap_or(case.rounds.first());
        let mut max_fixes = fix_count;
        let setting = if fixed_trials.is_some() {
            format!("trials={trials}")
        } else if effort > 1.0 {
            format!("effort={effort}")
        } else if f64::from(trials) * trial_cost <= 2.0 * per_case {
            format!("effort={}", effort.min(per_case))
        } else {
            trials = ((2.0 * per_case / trial_cost) as u32).max(MIN_TRIALS);
            let cases = MAX_COMPARISON_BUDGET / (f64::from(trials) * trial_cost);
            max_fixes = (cases as usize).max(2) - 1;
            format!("trials={trials}")
        };

        let search_budget = if effort > 1.0 {
            effort * fix_count as f64
        } else {
            SEARCH_BUDGET
        };
        FixBudget {
            setting,
            max_fixes,
            step_cost: f64::from(trials) * trial_cost,
            search_budget,
            spent: Cell::new(0.0),
            limit: Cell::new(search_budget),
        }
    }

    /// Gives the next of the `remaining` searches an equal part of what is left.
    pub(super) fn start_search(&self, remaining: usize) {
        let spent = self.spent.get();
        self.limit
            .set(spent + (self.search_budget - spent) / remaining.max(1) as f64);
    }

    /// Returns true if the current search can afford this many more runs.
    pub(super) fn can_afford(&self, runs: u32) -> bool {
        self.spent.get() + f64::from(runs) * self.step_cost <= self.limit.get()
    }

    pub(super) fn spend(&self, amount: f64) {
        self.spent.set(self.spent.get() + amount);
    }
}
