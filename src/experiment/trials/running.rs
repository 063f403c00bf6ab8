//! Simulates trials in parallel.

use thiserror::Error;

use super::plan::{Plan, TrialId};
use edgelag_core::base::parallel::{self, Pool, ThreadError};
use edgelag_core::case::Case;
use edgelag_core::observe::Observations;
use edgelag_world::{Execution, OnProgress, QueueOverflow, TrialError, run_trial};

/// An error that prevents a run.
#[derive(Debug, Error)]
pub enum RunError {
    /// Threads cannot be started.
    #[error("threads cannot be started: {0}")]
    Threads(#[from] ThreadError),
    /// The queues of a trial exceed their limit.
    #[error("{0}")]
    Overrun(#[from] Box<QueueOverflow>),
}

/// Runs the given trials on `threads` threads and calls `on_finished` with each finished trial,
/// from any thread. `on_progress` is as in [`run`](crate::run()).
///
/// # Errors
/// If threads cannot be started, or the queues of a trial exceed their limit.
pub fn each_trial(
    plan: &Plan,
    jobs: &[TrialId],
    threads: usize,
    on_progress: &OnProgress,
    on_finished: &(dyn Fn(TrialId, Observations) + Sync),
) -> Result<(), RunError> {
    let pool = Pool::new(threads)?;

    // As long as there are at least as many trials as threads, each trial has one. The last, fewer
    // trials share all threads.
    let (single_threaded, remaining) = jobs.split_at(jobs.len() - jobs.len() % threads.max(1));

    // All trials run to the end, so that the reported error does not depend on the number of
    // threads.
    let mut overruns = Vec::new();
    for batch in [single_threaded, remaining] {
        let run = |&job: &TrialId| {
            let case = &plan.cases[job.case];
            let threads = threads_per_trial(case, threads, batch.len());
            match run_job(case, job.trial, plan.execution, threads, on_progress) {
                Ok(observations) => {
                    on_finished(job, observations);
                    None
                }
                Err(TrialError::Cancelled) => None,
                Err(TrialError::Overrun(overrun)) => Some((job, overrun)),
            }
        };
        let errors = pool.install(|| parallel::map(batch, run));
        overruns.extend(errors.into_iter().flatten());
    }

    match overruns.into_iter().min_by_key(|(job, _)| *job) {
        Some((_, first)) => Err(first.into()),
        None => Ok(()),
    }
}

/// The threads of each trial, if `trials` of them share `threads`.
fn threads_per_trial(case: &Case, threads: usize, trials: usize) -> usize {
    if case.needs_time_order() {
        // Each group of keys draws all arrivals, so more groups than threads would take longer.
        (threads / trials).max(1)
    } else {
        threads.div_ceil(trials)
    }
}

fn run_job(
    case: &Case,
    trial: u32,
    execution: Execution,
    threads: usize,
    on_progress: &OnProgress,
) -> Result<Observations, TrialError> {
    let _context = PanicContext { case, trial };
    if !on_progress(0.0) {
        return Err(TrialError::Cancelled);
    }
    run_trial(case, trial, execution, threads, on_progress)
}

/// Prints the seed, case and trial after a panic, so that the bug can be reproduced.
struct PanicContext<'a> {
    case: &'a Case,
    trial: u32,
}

impl Drop for PanicContext<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let Case { seed, label, .. } = self.case;
            eprintln!(
                "bug in edgelag; to reproduce it: seed {seed}, case \"{label}\", trial {}",
                self.trial
            );
        }
    }
}
