//! Runs trials and collects them in memory, for callers that need the raw trial results.

use std::sync::{Mutex, PoisonError};

use edgelag_model::case::Case;
use edgelag_sim::{Execution, OnProgress};

use crate::trials::{CaseTrials, ExperimentPlan, RunError, TrialId, for_each_trial};

/// Runs each case's first round of trials on `threads` threads.
///
/// Worker threads call `on_progress` with small progress increments, where 1.0 is one full trial.
/// Returning `false` cancels the run. The result then contains only completed trials and omits
/// cases that have none.
///
/// # Errors
/// Fails if the threads can't be spawned or a trial exceeds a resource limit.
pub fn run<'a>(
    cases: &'a [Case],
    threads: usize,
    execution: Execution,
    on_progress: &OnProgress,
) -> Result<Vec<CaseTrials<'a>>, RunError> {
    let plan = ExperimentPlan { cases, execution };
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
