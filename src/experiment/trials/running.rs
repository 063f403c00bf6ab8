//! Runs trials in parallel on a thread pool.

use std::sync::{Mutex, MutexGuard, PoisonError};

use thiserror::Error;

use edgelag_base::parallel::{self, Pool, ThreadError};
use edgelag_model::case::Case;
use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Execution, OnProgress, Overrun, TrialError, run_trial};

use super::plan::{ExperimentPlan, TrialId};
use super::saved::empty_trial;

/// An error that aborts a run.
#[derive(Debug, Error)]
pub enum RunError {
    /// The worker threads failed to start.
    #[error("cannot start threads: {0}")]
    Threads(#[from] ThreadError),
    /// A trial exceeded a resource limit.
    #[error("{0}")]
    Overrun(#[from] Box<Overrun>),
}

/// Runs `jobs` on `threads` threads and passes each result to `on_finished`, which may be called
/// from any thread. See [`run`](crate::run()) for `on_progress`.
///
/// # Errors
/// Fails if the worker threads can't start or a trial exceeds a resource limit. Server overload is
/// reported in the result's `stopped_by` instead, unless the plan is a single case with incidents.
pub fn for_each_trial(
    plan: &ExperimentPlan,
    jobs: &[TrialId],
    threads: usize,
    on_progress: &OnProgress,
    on_finished: &(dyn Fn(TrialId, TrialResult) + Sync),
) -> Result<(), RunError> {
    let pool = Pool::new(threads)?;

    // Use one thread per trial while that keeps the pool full. Then split the pool among the
    // remaining trials.
    let (single_threaded, remaining) = jobs.split_at(jobs.len() - jobs.len() % threads.max(1));

    let first_overrun = FirstOverrun::default();
    for batch in [single_threaded, remaining] {
        let run = |&job: &TrialId| {
            let case = &plan.cases[job.case];
            let threads = threads_per_trial(case, threads, batch.len());
            let on_progress = |done| on_progress(done) && !first_overrun.cancels(job);

            match run_job(case, job.trial, plan.execution, threads, &on_progress) {
                Ok(result) => on_finished(job, result),
                Err(TrialError::Canceled) => {}
                Err(TrialError::Overrun(overrun)) => match overrun.overloaded_resource() {
                    // Report server overload as a result, unless this is the only case and it has
                    // incidents. An incident's backlog might have drained later, which merits an
                    // error, but not at the cost of aborting other cases.
                    stopped_by @ Some(_) if plan.cases.len() > 1 || case.incidents().is_empty() => {
                        let empty = empty_trial(case);
                        on_finished(
                            job,
                            TrialResult {
                                stopped_by,
                                ..empty
                            },
                        );
                    }
                    _ => first_overrun.record(job, overrun),
                },
            }
        };
        pool.install(|| parallel::map(batch, run));
    }

    match first_overrun.lock().take() {
        Some((_, overrun)) => Err(overrun.into()),
        None => Ok(()),
    }
}

/// Tracks the lowest trial ID that exceeded a limit. Earlier trials keep running, so the reported
/// overrun doesn't depend on the thread count.
#[derive(Default)]
struct FirstOverrun(Mutex<Option<(TrialId, Box<Overrun>)>>);

impl FirstOverrun {
    fn record(&self, job: TrialId, overrun: Box<Overrun>) {
        let mut first = self.lock();
        if first
            .as_ref()
            .is_none_or(|(failed_job, _)| job < *failed_job)
        {
            *first = Some((job, overrun));
        }
    }

    fn cancels(&self, job: TrialId) -> bool {
        self.lock()
            .as_ref()
            .is_some_and(|(failed_job, _)| *failed_job <= job)
    }

    fn lock(&self) -> MutexGuard<'_, Option<(TrialId, Box<Overrun>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns each trial's thread count when `trials` concurrent trials share the pool.
fn threads_per_trial(case: &Case, threads: usize, trials: usize) -> usize {
    if case.needs_time_order() {
        // Round down: every key partition generates all arrivals, so oversubscribing the pool only
        // adds work.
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
) -> Result<TrialResult, TrialError> {
    let _context = PanicContext { case, trial };
    if !on_progress(0.0) {
        return Err(TrialError::Canceled);
    }
    run_trial(case, trial, execution, threads, on_progress)
}

/// A drop guard that prints the seed, case, and trial needed to reproduce a panic.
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
