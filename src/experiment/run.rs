//! Runs all trials of some cases and keeps them in memory, for those who need the trials themselves.

use std::sync::{Mutex, PoisonError};

use edgelag_model::case::Case;
use edgelag_sim::{Execution, OnProgress};

use crate::trials::{CaseTrials, Plan, RunError, TrialId, each_trial};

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
    let plan = Plan { cases, execution };
    let without_trials = cases.iter().map(|case| CaseTrials::new(case, &plan));
    let outcomes: Mutex<Vec<CaseTrials>> = Mutex::new(without_trials.collect());

    let trials: Vec<TrialId> = plan.jobs().collect();
    each_trial(&plan, &trials, threads, on_progress, &|id, observations| {
        let mut outcomes = outcomes.lock().unwrap_or_else(PoisonError::into_inner);
        outcomes[id.case].add(id.trial, observations);
    })?;

    let mut outcomes = outcomes
        .into_inner()
        .unwrap_or_else(PoisonError::into_inner);
    outcomes.retain(|outcome| !outcome.trials.is_empty());
    Ok(outcomes)
}
