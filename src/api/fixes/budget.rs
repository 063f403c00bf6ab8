//! Keeps the default cost of `why` to a few ordinary runs by splitting one budget across all fixes.
//!
//! Amounts are multiples of the default per-case budget. For example, five fixes plus the baseline
//! each get 0.75 / 6 = 0.125 for the final comparison. Budgets count simulated events rather than
//! wall-clock time, which keeps results machine-independent.

use std::cell::Cell;

use edgelag_model::case::Case;

/// Budget for the final comparison when each case can afford a full first round of trials.
const COMPARISON_BUDGET: f64 = 0.75;
/// Budget cap for the final comparison when trials are so expensive that each case runs only
/// [`MIN_TRIALS`]. The baseline and one fix always run, even if they exceed the cap.
const MAX_COMPARISON_BUDGET: f64 = 2.0;
/// Total budget for tuning the fixes' TTLs and wait times. Ignored if `effort` is above 1.
const SEARCH_BUDGET: f64 = 0.75;

/// A confidence interval requires at least two trials.
const MIN_TRIALS: u32 = 2;
/// Trials per fix in quick mode. With fewer, most fixes are statistically indistinguishable.
const QUICK_TRIALS: u32 = 4;

/// The level of effort to spend on testing fixes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FixDepth {
    /// Tunes each fix's TTL or wait time, as far as the budget allows.
    Full {
        /// Overrides the scenario's trial count.
        trials: Option<u32>,
        /// Event count for one baseline trial, used to estimate cost.
        events: u64,
    },
    /// Guesses TTLs and wait times and runs only a few trials, to keep interactive pages
    /// responsive.
    Quick,
}

pub(super) struct FixBudget {
    /// The `trials=` or `effort=` override applied to every run.
    pub(super) setting: String,
    /// Maximum number of fixes that fit in the comparison budget.
    pub(super) max_fixes: usize,
    /// Estimated cost per search step, based on the cost of one baseline trial.
    step_cost: f64,
    search_budget: f64,
    spent: Cell<f64>,
    /// Cap on `spent` for the current search.
    limit: Cell<f64>,
}

impl FixBudget {
    pub(super) fn new(case: &Case, depth: FixDepth, fix_count: usize) -> FixBudget {
        let (fixed_trials, trial_cost) = match depth {
            FixDepth::Quick => (Some(QUICK_TRIALS), f64::INFINITY),
            FixDepth::Full { trials, events } => (
                trials.or(case.plan.rounds.fixed_trials()),
                1.0 / edgelag_plan::affordable_trials(case, events as f64),
            ),
        };
        let effort = case.plan.rounds.effort().unwrap_or(1.0);
        let per_case = COMPARISON_BUDGET / (fix_count + 1) as f64;

        // A fixed trial count or an `effort` above 1 applies to each fix in full, overriding the
        // shared budget.
        let mut trials = fixed_trials.unwrap_or(case.plan.rounds.first());
        let mut max_fixes = fix_count;
        let setting = if fixed_trials.is_some() {
            format!("trials={trials}")
        } else if effort > 1.0 {
            format!("effort={effort}")
        } else if f64::from(trials) * trial_cost <= 2.0 * per_case {
            let first_round = f64::from(trials) * trial_cost;
            format!("effort={}", effort.min(per_case.max(first_round)))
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

    /// Starts a search, giving it an even split of the unspent budget. `remaining` counts the
    /// searches left, including this one.
    pub(super) fn start_search(&self, remaining: usize) {
        let spent = self.spent.get();
        self.limit
            .set(spent + (self.search_budget - spent) / remaining.max(1) as f64);
    }

    /// Returns `true` if `runs` more runs fit in the current search's budget.
    pub(super) fn can_afford(&self, runs: u32) -> bool {
        self.spent.get() + f64::from(runs) * self.step_cost <= self.limit.get()
    }

    pub(super) fn spend(&self, amount: f64) {
        self.spent.set(self.spent.get() + amount);
    }
}
