//! Fits a case into its budget by choosing a sample and the rounds of trials.

use std::sync::Arc;

use edgelag_model::case::{Case, Rounds, SamplingObstacle, SamplingPlan};

use crate::sampling::queues::QueueForecast;
use crate::sampling::{self};
use crate::sizing::{has_timeline, prefers_sampling};
use crate::tuning::{
    BUDGET, BUSY_QUEUE_OPERATIONS, DEFAULT_OPERATIONS, FIRST_ROUND_FRACTION, MAX_FIRST_TRIALS,
    MAX_OPERATIONS, MAX_UNDERESTIMATE, MIN_FIRST_TRIALS, PILOT_TRIALS, SAMPLED_ABOVE,
    SAMPLED_OPERATIONS, SCARCE_WRITES_SCALE, STALL_BUDGET_FACTOR,
};
use crate::work::{estimate_events, measured_work};

/// What the user has decided about the size of a run.
#[derive(Clone, Copy, Debug)]
pub struct RunOptions {
    pub sampling: Sampling,
    /// A fixed number of trials, which overrides the budget.
    pub trials: Option<u32>,
    /// A positive factor on the default budget.
    pub effort: f64,
    /// Whether edgelag chose the trial length.
    pub is_auto_sized: bool,
}

/// Whether trials simulate only part of the traffic.
#[derive(Clone, Copy, Debug)]
pub enum Sampling {
    /// Only if the case is large, and allows it.
    Automatic,
    Off,
    /// Down to about this many operations per trial.
    Operations(u64),
}

/// Why a case can't run with the given options.
#[derive(Debug)]
pub enum PlanError {
    /// The options ask for a sample, but its results would be wrong.
    CannotSample(SamplingObstacle),
    /// Even the first round is far over budget.
    OverBudget { needed_effort: f64 },
}

/// What a case's trials simulate, and how many of them may run.
#[derive(Debug)]
pub struct RunPlan {
    sample: Option<Arc<SamplingPlan>>,
    rounds: Rounds,
}

impl RunPlan {
    /// Plans the run of a valid case whose [`StartPlan`](crate::StartPlan) has been applied.
    ///
    /// # Errors
    /// Returns a [`PlanError`] if no plan satisfies the options.
    pub fn new(case: &Case, options: RunOptions) -> Result<RunPlan, PlanError> {
        let size = sample_size(case, options)?;
        let sample = size
            .and_then(|operations| sampling::plan(case, operations))
            .map(Arc::new);
        if let Some(trials) = options.trials {
            return Ok(RunPlan {
                sample,
                rounds: Rounds::fixed(trials),
            });
        }

        let events = estimate_events(case, sample.as_deref());
        let affordable = budget(case) / events;
        let first_round =
            ((FIRST_ROUND_FRACTION * affordable) as u32).clamp(MIN_FIRST_TRIALS, MAX_FIRST_TRIALS);

        let needed_effort = f64::from(first_round) * events / (max_overdraft(case) * BUDGET);
        if options.is_auto_sized && needed_effort > options.effort.max(1.0) {
            return Err(PlanError::OverBudget {
                needed_effort: needed_effort.ceil(),
            });
        }
        let mut rounds = Rounds::growing(first_round, affordable, options.effort);
        let may_exceed_budget =
            MAX_UNDERESTIMATE * f64::from(first_round) > options.effort.max(1.0) * affordable;
        if may_exceed_budget && !needs_full_incidents(case) {
            rounds = rounds.with_pilot(PILOT_TRIALS);
        }
        Ok(RunPlan { sample, rounds })
    }

    /// Stores the plan in the case that it was made for.
    pub fn apply(self, case: &mut Case) {
        case.sample = self.sample;
        case.rounds = self.rounds;
    }
}

/// Returns the operations per sampled trial, or `None` to simulate all traffic.
fn sample_size(case: &Case, options: RunOptions) -> Result<Option<f64>, PlanError> {
    match options.sampling {
        Sampling::Off => Ok(None),
        Sampling::Operations(operations) => match case.sampling_obstacle() {
            Some(obstacle) => Err(PlanError::CannotSample(obstacle)),
            None => Ok(Some(operations as f64)),
        },
        Sampling::Automatic => {
            let (cutoff, operations) = if options.is_auto_sized && prefers_sampling(case) {
                let scale = if has_scarce_writes(case) {
                    SCARCE_WRITES_SCALE
                } else {
                    1.0
                };
                (scale * MAX_OPERATIONS, scale * SAMPLED_OPERATIONS)
            } else {
                // More trials can't shrink the error of a sampled queue, but larger ones can.
                let queues = QueueForecast::new(case);
                let operations = if queues == QueueForecast::Busy {
                    options.effort.max(1.0) * BUSY_QUEUE_OPERATIONS
                } else {
                    DEFAULT_OPERATIONS
                };
                (max_unsampled_operations(case, queues, options), operations)
            };
            let is_large = case.operations() > cutoff;
            Ok((is_large && case.sampling_obstacle().is_none()).then_some(operations))
        }
    }
}

/// The operations above which a case is sampled, although simulating all keys would tell more.
fn max_unsampled_operations(case: &Case, queues: QueueForecast, options: RunOptions) -> f64 {
    /// This many are worth the wait if a sample would leave most metrics inconclusive.
    const LAST_RESORT: f64 = 2e7;

    if case.resources().is_empty() {
        return SAMPLED_ABOVE;
    }

    // The trial size at which the first round takes this many budgets.
    let within_budgets = |budgets: f64| {
        budgets * BUDGET * case.operations()
            / (f64::from(MIN_FIRST_TRIALS) * estimate_events(case, None))
    };

    let effort = options.effort.max(1.0);
    match (queues != QueueForecast::Unknown, options.is_auto_sized) {
        (true, true) => effort * within_budgets(0.5),
        (true, false) => effort * SAMPLED_ABOVE,
        (false, true) => effort * LAST_RESORT.min(within_budgets(max_overdraft(case))),
        (false, false) => effort * LAST_RESORT,
    }
}

/// Returns true if an incident fixes the trial length, and that has hardly any writes.
fn has_scarce_writes(case: &Case) -> bool {
    const FEW_WRITES: f64 = 5.0;

    let mut rates = case
        .namespace_indices()
        .filter_map(|index| case.effective_write_rate(index));
    case.has_incidents() && rates.any(|rate| rate * case.duration.as_secs_f64() < FEW_WRITES)
}

/// Returns how many trials fit into the default budget, if each one handles this many events.
pub fn affordable_trials(case: &Case, events_per_trial: f64) -> f64 {
    budget(case) / measured_work(case, events_per_trial)
}

fn budget(case: &Case) -> f64 {
    let has_stalls = case
        .limited_stations()
        .any(|(station, _)| case.stations[station].stall().is_some());
    if has_stalls {
        STALL_BUDGET_FACTOR * BUDGET
    } else {
        BUDGET
    }
}

/// Returns the predicted cost of the first round, in budgets, above which a case is refused.
fn max_overdraft(case: &Case) -> f64 {
    if needs_full_incidents(case) {
        10.0
    } else {
        2.0
    }
}

/// Returns true if a queue under changing load needs all traffic, which may exceed the budget.
fn needs_full_incidents(case: &Case) -> bool {
    has_timeline(case)
        && !case.resources().is_empty()
        && (case.sampling_obstacle().is_some()
            || QueueForecast::new(case) == QueueForecast::Unknown)
}
