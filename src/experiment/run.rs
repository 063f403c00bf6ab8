//! Runs all trials of all cases in parallel and keeps the results in order.

use std::sync::{Mutex, PoisonError};

use thiserror::Error;

use super::precision::{MAX_ANALYSES, is_precise};
use edgelag_core::base::parallel;
use edgelag_core::base::parallel::{Pool, ThreadError};
use edgelag_core::case::{Case, Precision};
use edgelag_core::observe::Observations;
use edgelag_core::stats::InterimAnalyses;
use edgelag_world::{Execution, OnProgress, QueueOverflow, TrialError, run_trial};

/// The finished trials of one case, in order.
pub struct CaseTrials<'a> {
    /// The case.
    pub case: &'a Case,
    /// How the trials are simulated.
    pub execution: Execution,
    /// The trials; fewer than requested only after an interruption.
    pub trials: Vec<Observations>,
    /// The numbers of the trials, from 0.
    pub numbers: Vec<u32>,
    /// How often the trials may have been analysed while more were added.
    pub analyses: InterimAnalyses,
}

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

/// Cases, and how their trials are simulated.
#[derive(Clone, Copy, Debug)]
pub struct Plan<'a> {
    /// The cases.
    pub cases: &'a [Case],
    /// The execution.
    pub execution: Execution,
    /// The precision at which the run ends; `None` runs the trials of each case once.
    pub until: Option<&'a Precision>,
}

/// The order of trials; it affects only which trials an interrupted run has finished.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Order {
    /// Case by case.
    Cases,
    /// The first trial of every case, then the second, and so on.
    Trials,
}

/// One trial of one case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TrialId {
    /// The position of the case.
    pub case: usize,
    /// The number of the trial, from 0.
    pub trial: u32,
}

impl Plan<'_> {
    /// The trials of a case if the requested precision is never reached.
    pub fn max_trials(&self, case: &Case) -> u32 {
        case.trials << (self.analyses().count() - 1)
    }

    /// All trials, ordered by case. With a precision, those of the first analysis.
    pub fn jobs(&self) -> impl Iterator<Item = TrialId> {
        let cases = self.cases.iter().enumerate();
        cases.flat_map(|(at, case)| (0..case.trials).map(move |trial| TrialId { case: at, trial }))
    }

    /// How often the trials are analysed at most.
    pub fn analyses(&self) -> InterimAnalyses {
        self.until
            .map_or(InterimAnalyses::ONE, |_| InterimAnalyses::new(MAX_ANALYSES))
    }

    /// The trials that an analysis, from 0, has in addition to earlier ones. Their number doubles
    /// each time.
    pub fn jobs_for(&self, analysis: u32) -> Vec<TrialId> {
        let known = |trials: u32| {
            if analysis == 0 {
                0
            } else {
                trials << (analysis - 1)
            }
        };
        let trials = |case: &Case| known(case.trials)..case.trials << analysis;
        let cases = self.cases.iter().enumerate();
        cases
            .flat_map(|(case, it)| trials(it).map(move |trial| TrialId { case, trial }))
            .collect()
    }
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
    run_plan(
        Plan {
            cases,
            execution,
            until: None,
        },
        Order::Cases,
        threads,
        on_progress,
        &|_| {},
    )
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
    let outcomes = Mutex::new(
        plan.cases
            .iter()
            .map(|case| CaseTrials::new(case, &plan))
            .collect::<Vec<_>>(),
    );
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
        let is_precise = |until| lock().iter().all(|outcome| is_precise(until, outcome));
        if !on_progress(0.0) || plan.until.is_none_or(is_precise) {
            break;
        }
    }
    let mut outcomes = outcomes
        .into_inner()
        .unwrap_or_else(PoisonError::into_inner);
    outcomes.retain(|outcome| !outcome.trials.is_empty());
    Ok(outcomes)
}

/// Runs the given trials on `threads` threads and calls `on_finished` with each finished trial,
/// from any thread. `on_progress` is as in [`run_plan`].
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
    let overruns = Mutex::new(Vec::new());
    let run_all = |jobs: &[TrialId]| {
        parallel::map(jobs, |&job| {
            let case = &plan.cases[job.case];
            // Each group of keys draws all arrivals, so more groups than threads would take longer.
            let threads = if case.needs_time_order() {
                (threads / jobs.len()).max(1)
            } else {
                threads.div_ceil(jobs.len())
            };
            match run_job(case, job.trial, plan.execution, threads, on_progress) {
                Ok(observations) => on_finished(job, observations),
                Err(TrialError::Cancelled) => {}
                Err(TrialError::Overrun(overrun)) => {
                    overruns
                        .lock()
                        .unwrap_or_else(PoisonError::into_inner)
                        .push((job, overrun));
                }
            }
        });
    };
    pool.install(|| run_all(single_threaded));
    pool.install(|| run_all(remaining));
    let overruns = overruns
        .into_inner()
        .unwrap_or_else(PoisonError::into_inner);
    match overruns.into_iter().min_by_key(|(job, _)| *job) {
        Some((_, first)) => Err(first.into()),
        None => Ok(()),
    }
}

impl<'a> CaseTrials<'a> {
    fn new(case: &'a Case, plan: &Plan) -> CaseTrials<'a> {
        let (execution, analyses) = (plan.execution, plan.analyses());
        CaseTrials {
            case,
            execution,
            trials: Vec::new(),
            numbers: Vec::new(),
            analyses,
        }
    }

    /// Each trial with the case that it simulated.
    pub(super) fn by_trial(&self) -> impl Iterator<Item = (&'a Case, &Observations)> {
        self.numbers
            .iter()
            .map(|&number| self.case.in_trial(number))
            .zip(&self.trials)
    }

    /// Each trial alone, with the case that it simulated.
    pub(super) fn one_by_one(&self) -> impl Iterator<Item = CaseTrials<'a>> {
        self.numbers
            .iter()
            .zip(self.by_trial())
            .map(|(&number, (case, trial))| CaseTrials {
                case,
                trials: vec![trial.clone()],
                numbers: vec![number],
                ..*self
            })
    }

    /// Inserts a trial in order of its number.
    fn add(&mut self, number: u32, trial: Observations) {
        let at = self.numbers.partition_point(|&other| other < number);
        self.numbers.insert(at, number);
        self.trials.insert(at, trial);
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
