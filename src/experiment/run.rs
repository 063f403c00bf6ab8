//! Runs a plan: all trials of all cases, and more of them until the estimates are precise enough.

use std::sync::{Mutex, PoisonError};

use crate::decision::precision::is_precise;
use crate::trials::{CaseTrials, Plan, RunError, each_trial};
use edgelag_core::case::Case;
use edgelag_world::{Execution, OnProgress};

/// The order of trials; it affects only which trials an interrupted run has finished.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Order {
    /// Case by case.
    Cases,
    /// The first trial of every case, then the second, and so on.
    Trials,
}

/// Runs all trials of all cases.
///
/// # Errors
/// If threads cannot be started, or the queues of a trial exceed their limit.
pub fn run<'a>(
    cases: &'a [Case],
    threads: usize,
    execution: Execution,
    on_progress: &OnProgress,
) -> Result<Vec<CaseTrials<'a>>, RunError> {
    let plan = Plan {
        cases,
        execution,
        until: None,
    };
    run_plan(plan, Order::Cases, threads, on_progress, &|_| {})
}

/// Callback with all finished trials by case, called after each trial. Cases may be without trials.
/// Other threads wait until it returns.
pub type OnTrialFinished<'a> = dyn Fn(&[CaseTrials]) + Sync + 'a;

/// Runs all trials on `threads` threads. Calls `on_progress` from all threads with small increments
/// of progress, in trials; if it returns false, stops and returns the finished trials. Calls
/// `on_trial_finished` after each trial.
///
/// # Errors
/// If threads cannot be started, or the queues of a trial exceed their limit.
pub fn run_plan<'a>(
    plan: Plan<'a>,
    order: Order,
    threads: usize,
    on_progress: &OnProgress,
    on_trial_finished: &OnTrialFinished,
) -> Result<Vec<CaseTrials<'a>>, RunError> {
    let without_trials = plan.cases.iter().map(|case| CaseTrials::new(case, &plan));
    let outcomes: Mutex<Vec<CaseTrials>> = Mutex::new(without_trials.collect());
    let lock = || outcomes.lock().unwrap_or_else(PoisonError::into_inner);

    for analysis in 0..plan.analyses().count() {
        let mut jobs = plan.jobs_for(analysis);
        if order == Order::Trials {
            jobs.sort_by_key(|job| job.trial);
        }

        each_trial(&plan, &jobs, threads, on_progress, &|job, observations| {
            let mut outcomes = lock();
            outcomes[job.case].add(job.trial, observations);
            on_trial_finished(&outcomes);
        })?;

        let is_stopped = !on_progress(0.0);
        if is_stopped || has_enough_trials(&plan, &lock()) {
            break;
        }
    }

    let mut outcomes = outcomes
        .into_inner()
        .unwrap_or_else(PoisonError::into_inner);
    outcomes.retain(|outcome| !outcome.trials.is_empty());
    Ok(outcomes)
}

fn has_enough_trials(plan: &Plan, outcomes: &[CaseTrials]) -> bool {
    let Some(precision) = plan.until else {
        return true;
    };
    outcomes
        .iter()
        .all(|outcome| is_precise(precision, outcome))
}
