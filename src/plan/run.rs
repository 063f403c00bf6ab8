//! Fits a case into its compute budget by choosing how much traffic to sample and how many trials
//! to run per round.

use std::sync::Arc;

use edgelag_model::case::{Case, FastForward, Method, Rounds, SamplingPlan, Settling};

use crate::eligibility::{SamplingObstacle, sampling_obstacle};
use crate::fast_forward::{self, Unsteadiness};
use crate::load_conditions::{has_predictable_load, peak_utilization};
use crate::options::{PlanOptions, Sampling, UnplannedCase};
use crate::sampling::queues::QueueForecast;
use crate::sampling::{self};
use crate::sizing::{has_timeline, prefers_sampling};
use crate::tuning::{
    BUDGET, BUDGET_SECONDS, BUSY_QUEUE_OPERATIONS, DEFAULT_OPERATIONS, FAST_FORWARD_ABOVE,
    FIRST_ROUND_FRACTION, MAX_FIRST_TRIALS, MAX_OPERATIONS, MAX_OVERDRAFT, MAX_UNDERESTIMATE,
    MIN_FIRST_TRIALS, MIN_SAVING, MODERATE_LOAD_OPERATIONS, MODERATE_UTILIZATION, PILOT_TRIALS,
    SAMPLED_ABOVE, SAMPLED_OPERATIONS, SCARCE_WRITES_SCALE, STALL_BUDGET_FACTOR,
};
use crate::work::{estimate_events, measured_work};
use crate::writes::effective_write_rate;

/// The reason a case can't run with the given options.
#[derive(Debug)]
pub enum PlanError {
    /// Sampling was requested but would give incorrect results.
    CannotSample(SamplingObstacle),
    /// The first round of trials alone would far exceed the compute budget.
    OverBudget {
        needed_effort: f64,
        /// Why its incidents can't be fast-forwarded, if it has any and they can't.
        unsteadiness: Option<Unsteadiness>,
    },
}

/// What a case's trials leave out, if anything, and how many of them run.
#[derive(Debug)]
pub struct RunPlan {
    sample: Option<Arc<SamplingPlan>>,
    fast_forward: Option<FastForward>,
    rounds: Rounds,
}

impl RunPlan {
    /// Plans a run. `case` must be valid and come from applying a [`Schedule`](crate::Schedule) to
    /// `unplanned`.
    ///
    /// # Errors
    /// Returns a [`PlanError`] if no plan satisfies the options.
    pub fn new(case: &Case, unplanned: &UnplannedCase) -> Result<RunPlan, PlanError> {
        let options = &unplanned.plan;
        let (sample, fast_forward) = match case.plan.extension.method {
            Some(Method::Full) => (None, None),
            Some(Method::FastForward(settling)) => (None, shorten(case, unplanned, settling)),
            None => choose_shortcut(case, unplanned)?,
        };
        let sample = sample.map(Arc::new);
        if let Some(trials) = options.trials {
            return Ok(RunPlan {
                sample,
                fast_forward,
                rounds: Rounds::fixed(trials),
            });
        }

        let simulated = fast_forward.as_ref().map_or(case, |short| &short.case);
        let events = estimate_events(simulated, sample.as_deref());
        let affordable = budget(case) / events;
        let first_round =
            ((FIRST_ROUND_FRACTION * affordable) as u32).clamp(MIN_FIRST_TRIALS, MAX_FIRST_TRIALS);

        let needed_effort = f64::from(first_round) * events / (MAX_OVERDRAFT * BUDGET);
        if options.is_auto_sized() && needed_effort > options.effort.max(1.0) {
            return Err(PlanError::OverBudget {
                needed_effort: needed_effort.ceil(),
                unsteadiness: fast_forward::fast_forward_obstacle(case),
            });
        }
        let mut rounds = Rounds::growing(first_round, affordable, options.effort);
        let may_exceed_budget =
            MAX_UNDERESTIMATE * f64::from(first_round) > options.effort * affordable;
        if has_unpredictable_work(case) || (may_exceed_budget && !needs_full_incidents(case)) {
            rounds = rounds.with_pilot(PILOT_TRIALS);
        }
        Ok(RunPlan {
            sample,
            fast_forward,
            rounds,
        })
    }

    /// Applies the plan to `case`, which must be the case it was built for.
    pub fn apply(self, case: &mut Case) {
        case.plan.sample = self.sample;
        case.plan.rounds = self.rounds;
        case.plan.limits.operations /= u64::from(self.rounds.first().max(1));

        if let Some(fast_forward) = self.fast_forward {
            let simulated = &fast_forward.case.plan.namespaces;
            for (plan, simulated) in case.plan.namespaces.iter_mut().zip(simulated) {
                plan.observation.clone_from(&simulated.observation);
            }
            case.plan.fast_forward = Some(Arc::new(fast_forward));
        }
    }
}

/// Chooses between sampling keys, fast-forwarding, and neither.
fn choose_shortcut(
    case: &Case,
    unplanned: &UnplannedCase,
) -> Result<(Option<SamplingPlan>, Option<FastForward>), PlanError> {
    let options = &unplanned.plan;
    let sample =
        sample_size(case, options)?.and_then(|operations| sampling::plan(case, operations));

    let full_cost = first_round_budgets(case) / options.effort.max(1.0);
    let is_sample_valid = sample.is_some() && QueueForecast::new(case) != QueueForecast::Unknown;
    if !matches!(options.sampling, Sampling::Automatic)
        || is_sample_valid
        || full_cost <= FAST_FORWARD_ABOVE
    {
        return Ok((sample, None));
    }

    // A sample that can't reproduce the queues still answers some questions, so it beats a refusal.
    let max_cost = MAX_OVERDRAFT * options.effort.max(1.0);
    let fast_forward = shorten(case, unplanned, Settling::default())
        .filter(|short| sample.is_none() || first_round_budgets(&short.case) <= max_cost);
    Ok(match fast_forward {
        Some(fast_forward) => (None, Some(fast_forward)),
        None => (sample, None),
    })
}

/// Plans to fast-forward `case`, unless that is impossible or saves too little.
fn shorten(case: &Case, unplanned: &UnplannedCase, settling: Settling) -> Option<FastForward> {
    let short = fast_forward::plan(case, unplanned, settling)?;

    // Once the stages that needed longer run in full, only plateaus that proved steady are left.
    let mut stages = short.plateaus.iter().map(|plateau| plateau.stage);
    let is_proven = settling != Settling::default() && stages.all(|at| settling.steps(at) == 0);
    let saves_enough = MIN_SAVING * first_round_budgets(&short.case) <= first_round_budgets(case);
    (is_proven || saves_enough).then_some(short)
}

/// Predicts the cost of the smallest first round that simulates all of `case`, in default budgets.
pub fn first_round_budgets(case: &Case) -> f64 {
    f64::from(MIN_FIRST_TRIALS) * estimate_events(case, None) / BUDGET
}

/// Returns the operations per sampled trial, or `None` to simulate all traffic.
fn sample_size(case: &Case, options: &PlanOptions) -> Result<Option<f64>, PlanError> {
    match options.sampling {
        Sampling::Off => Ok(None),
        Sampling::Operations(operations) => match sampling_obstacle(case) {
            Some(obstacle) => Err(PlanError::CannotSample(obstacle)),
            None => Ok(Some(operations as f64)),
        },
        Sampling::Automatic => {
            let (cutoff, operations) = if options.is_auto_sized() && prefers_sampling(case) {
                let scale = if has_scarce_writes(case) {
                    SCARCE_WRITES_SCALE
                } else {
                    1.0
                };
                (scale * MAX_OPERATIONS, scale * SAMPLED_OPERATIONS)
            } else {
                let queues = QueueForecast::new(case);
                (
                    max_unsampled_operations(case, queues, options),
                    operations_for_queues(case, queues, options),
                )
            };
            let is_large = case.operations() > cutoff;
            Ok((is_large && sampling_obstacle(case).is_none()).then_some(operations))
        }
    }
}

/// Returns the operations per sampled trial that the case's queues need.
///
/// Only larger trials, not more trials, reduce a queue's sampling error. That error dominates near
/// capacity, so extra effort goes entirely to the sample there. At moderate load, it's split evenly
/// between the sample and the trial count.
fn operations_for_queues(case: &Case, queues: QueueForecast, options: &PlanOptions) -> f64 {
    let effort = options.effort.max(1.0);
    let has_moderate_load = options.is_auto_sized()
        && case.bandwidths.is_empty()
        && has_predictable_load(case)
        && peak_utilization(case) < MODERATE_UTILIZATION;

    if has_moderate_load {
        effort.sqrt() * MODERATE_LOAD_OPERATIONS
    } else if queues == QueueForecast::Busy {
        effort * BUSY_QUEUE_OPERATIONS
    } else {
        DEFAULT_OPERATIONS
    }
}

/// Returns the operation count per trial above which a case is sampled, even though a full
/// simulation would be more informative.
fn max_unsampled_operations(case: &Case, queues: QueueForecast, options: &PlanOptions) -> f64 {
    /// The largest trial, in operations, that is worth simulating in full when sampling would leave
    /// most metrics inconclusive.
    const LAST_RESORT: f64 = 2e7;

    if case.resources().is_empty() {
        return SAMPLED_ABOVE;
    }

    // Computes the trial size at which the first round costs `budgets` times the default budget.
    let within_budgets = |budgets: f64| {
        budgets * BUDGET * case.operations()
            / (f64::from(MIN_FIRST_TRIALS) * estimate_events(case, None))
    };

    let effort = options.effort.max(1.0);
    match (queues != QueueForecast::Unknown, options.is_auto_sized()) {
        (true, true) => effort * within_budgets(0.5),
        (true, false) => effort * SAMPLED_ABOVE,
        (false, true) => effort * LAST_RESORT.min(within_budgets(MAX_OVERDRAFT)),
        (false, false) => effort * LAST_RESORT,
    }
}

/// Returns true if the case has incidents and some namespace gets almost no effective writes per
/// trial (see `effective_write_rate`).
fn has_scarce_writes(case: &Case) -> bool {
    const FEW_WRITES: f64 = 5.0;

    let mut rates = case
        .namespace_indices()
        .filter_map(|index| effective_write_rate(case, index));
    case.has_incidents() && rates.any(|rate| rate * case.plan.duration.as_secs_f64() < FEW_WRITES)
}

/// Returns how many trials of `events_per_trial` events fit in the default budget.
pub fn affordable_trials(case: &Case, events_per_trial: f64) -> f64 {
    budget(case) / measured_work(case, events_per_trial)
}

/// Returns how many trials fit in the default budget, according to the planner's estimate.
pub(crate) fn predicted_trials(case: &Case) -> f64 {
    budget(case) / estimate_events(case.simulated(), case.plan.sample.as_deref())
}

/// Predicts the CPU seconds that `case` takes at least, if that's more than twice what its effort
/// allows. Returns `None` if the scenario fixes the trial count.
pub fn long_wait_seconds(case: &Case) -> Option<f64> {
    let rounds = case.plan.rounds;
    let budgets = f64::from(rounds.pilot()) / predicted_trials(case);
    (budgets > 2.0 * rounds.effort()?.max(1.0)).then_some(budgets * BUDGET_SECONDS)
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

/// Returns true if the number of requests depends on how the system responds, so that only a trial
/// can tell what it costs.
fn has_unpredictable_work(case: &Case) -> bool {
    case.client_groups.iter().any(|clients| {
        let may_retry = clients.retries.is_some() && case.namespaces[clients.namespace].may_fail;
        may_retry || clients.has_closed_loop()
    })
}

/// Returns true if a nonstationary case has queues or quotas and sampling can't model it. Such a
/// case needs a full simulation, which may exceed the budget.
fn needs_full_incidents(case: &Case) -> bool {
    has_timeline(case)
        && !case.resources().is_empty()
        && (sampling_obstacle(case).is_some() || QueueForecast::new(case) == QueueForecast::Unknown)
}
