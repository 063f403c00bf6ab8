//! Runs all trials of some cases and keeps them in memory, for those who need the trials themselves.

use std::sync::{Mutex, PoisonError};

use edgelag_model::case::Case;
use edgelag_sim::{Execution, OnProgress};

use crate::trials::{CaseTrials, RunError, TrialId, TrialPlan, for_each_trial};

/// Runs the first round of all cases on `threads` threads. All threads call `on_progress` with small
/// increments of progress, in trials. If it returns `false`, the trials that have finished are
/// returned, without the cases that have none.
///
/// # Errors
/// If threads cannot be started, or the queues of a trial exceed their limit.
pub fn run<'a>(
    cases: &'a [Case],
    threads: usize,
    execution: Execution,
    on_progress: &OnProgress,
) -> Result<Vec<CaseTrials<'a>>, RunError> {
    let plan = TrialPlan { cases, execution };
    let empty_cases = cases.iter().map(|case| CaseTrials::new(case, &plan));
    let case_trials: Mutex<Vec<CaseTrials>> = Mutex::new(empty_cases.collect());

    let trials: Vec<TrialId> = plan.first_round().collect();
    for_each_trial(&plan, &trials, threads, on_progress, &|id, result| {
        let mut case_trials = case_trials.lock().unwrap_or_else(PoisonError::into_inner);
        case_trials[id.case].insert(id.trial, result);
    })?;

    let mut case_trials = case_trials
        .into_inner()
        .unwrap_or_else(PoisonError::into_inner);
    case_trials.retain(|case| !case.trials.is_empty());
    Ok(case_trials)
}
