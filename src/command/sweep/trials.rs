//! Runs the missing trials and saves each one when it finishes.

#![allow(clippy::disallowed_methods)] // The interval of disk flushes does not affect results.

use std::io::Result;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::journal::{Journal, encode_entry};
use super::results::SavedTrials;
use super::{executor, saved_count};
use crate::args::OutputArgs;
use crate::failure::CliError;
use crate::input_files::InputFile;
use crate::output::{display_path, print_message};
use crate::progress::Progress;
use crate::signals::Signals;
use crate::until;
use edgelag_core::observe::Observations;
use edgelag_experiment::{JournalHeader, Plan, TrialId, each_trial, is_precise};

/// How a run ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RunStatus {
    Complete,
    /// With the exit code of the signal.
    Interrupted(u8),
}

/// Where trials run.
#[derive(Clone, Copy, Debug)]
pub(super) enum Runner {
    Threads(usize),
    /// On the workers of the caller, see [`executor`].
    Executor,
}

impl Runner {
    pub(super) fn start(
        has_executor: bool,
        threads: usize,
        journal: &Journal,
        files: &[InputFile],
    ) -> std::result::Result<Runner, CliError> {
        match has_executor {
            true => executor::send_plan(journal.header(), files).map(|()| Runner::Executor),
            false => Ok(Runner::Threads(threads)),
        }
    }
}

/// The time between disk flushes: work that a power failure can lose.
const SYNC_EVERY: Duration = Duration::from_secs(2);

/// Saves finished trials.
struct TrialWriter<'j> {
    journal: &'j mut Journal,
    last_sync: Instant,
    /// The first write error; later trials are not saved.
    result: Result<()>,
}

impl TrialWriter<'_> {
    fn save(&mut self, job: TrialId, entry: &[u8]) {
        if self.result.is_err() {
            return;
        }
        self.result = self.journal.add(job, entry);
        if self.result.is_ok() && self.last_sync.elapsed() > SYNC_EVERY {
            self.result = self.journal.sync();
            self.last_sync = Instant::now();
        }
    }
}

/// Runs all missing trials; with a requested precision, case by case until it is reached. Returns the trials that count,
/// ordered by case.
pub(super) fn run_missing(
    plan: &Plan,
    journal: &mut Journal,
    runner: Runner,
    signals: &Signals,
    args: &OutputArgs,
) -> std::result::Result<(RunStatus, Vec<TrialId>), CliError> {
    report_saved_trials(plan, journal, args);
    let planned = (0..plan.analyses().count()).flat_map(|analysis| plan.jobs_for(analysis));
    let missing = planned.filter(|&job| journal.header().has(job) && !journal.has(job)).count();
    let progress = Progress::new(missing as u64, args.no_progress, args.quiet);
    let mut jobs: Vec<TrialId> = Vec::new();
    let mut imprecise = vec![true; plan.cases.len()];
    for analysis in 0..plan.analyses().count() {
        jobs.extend(plan.jobs_for(analysis).into_iter().filter(|job| imprecise[job.case]));
        jobs.sort_unstable();
        let missing = jobs.iter().copied().filter(|&job| journal.header().has(job) && !journal.has(job));
        let missing: Vec<TrialId> = missing.collect();
        let status = run_and_save(plan, journal, &missing, runner, signals, &progress)?;
        // Trials are discarded if their trace has changed.
        let is_complete = status == RunStatus::Complete && missing.iter().all(|&job| journal.has(job));
        let Some(until) = plan.until.filter(|_| is_complete) else {
            progress.finish();
            return Ok((status, jobs));
        };
        let saved = SavedTrials(std::slice::from_ref(journal));
        for jobs in jobs.chunk_by(|a, b| a.case == b.case) {
            let imprecise = &mut imprecise[jobs[0].case];
            *imprecise = *imprecise && !is_precise(until, &saved.case_trials(plan, jobs)?);
        }
        if !imprecise.contains(&true) {
            break;
        }
    }
    progress.finish();
    let imprecise = imprecise.iter().filter(|&&imprecise| imprecise).count();
    until::report(jobs.len(), (imprecise, plan.cases.len()), args.quiet);
    Ok((RunStatus::Complete, jobs))
}

/// Reports the trials that an earlier run has saved, if any.
pub(super) fn report_saved_trials(plan: &Plan, journal: &Journal, args: &OutputArgs) {
    if journal.jobs().next().is_some() && !args.quiet {
        print_message(&format!("resuming: {} already finished", saved_count(plan, journal)));
    }
}

/// Runs the given trials and saves them.
pub(super) fn run_and_save(
    plan: &Plan,
    journal: &mut Journal,
    jobs: &[TrialId],
    runner: Runner,
    signals: &Signals,
    progress: &Progress,
) -> std::result::Result<RunStatus, CliError> {
    let header = journal.header().clone();
    let writer = Mutex::new(TrialWriter { journal, last_sync: Instant::now(), result: Ok(()) });
    let lock = || writer.lock().unwrap_or_else(PoisonError::into_inner);
    let on_progress = |fraction| {
        progress.add(fraction);
        signals.exit_code().is_none() && (fraction != 0.0 || lock().result.is_ok())
    };
    let save = |job, entry: &[u8]| lock().save(job, entry);
    match runner {
        Runner::Threads(threads) => simulate(plan, &header, jobs, threads, &on_progress, &save)?,
        Runner::Executor => executor::request(&header, jobs, &on_progress, &save)
            .map_err(|error| CliError::io("running trials on the executor", &error))?,
    }
    let writer = writer.into_inner().unwrap_or_else(PoisonError::into_inner);
    let TrialWriter { journal, result, .. } = writer;
    result.and_then(|()| journal.sync()).map_err(|error| {
        let action =
            format!("writing {} ({} saved)", display_path(&journal.path()), saved_count(plan, journal));
        CliError::io(action, &error)
    })?;
    Ok(signals.exit_code().map_or(RunStatus::Complete, RunStatus::Interrupted))
}

/// Runs trials in this process and passes each one to `save` as an entry of the journal.
pub(super) fn simulate(
    plan: &Plan,
    header: &JournalHeader,
    jobs: &[TrialId],
    threads: usize,
    on_progress: &(dyn Fn(f64) -> bool + Sync),
    save: &(dyn Fn(TrialId, &[u8]) + Sync),
) -> std::result::Result<(), CliError> {
    let save_trial = |job: TrialId, observations: Observations| {
        // The results of a trace that has changed belong to another case.
        let mut traces = plan.cases[job.case].populations.iter().filter_map(|clients| clients.trace.as_ref());
        if traces.all(|trace| trace.broken().is_none()) {
            save(job, &encode_entry(header, job, &observations));
        }
    };
    each_trial(plan, jobs, threads, on_progress, &save_trial).map_err(CliError::from_run)
}
