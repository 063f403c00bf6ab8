//! Runs trials for the pipeline and checkpoints each one to the journal, so an interrupted run can
//! resume.

#![expect(
    clippy::disallowed_methods,
    reason = "the interval of disk flushes does not affect results"
)]

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use edgelag_api::Edits;
use edgelag_api::pipeline::{Pipeline, TrialStore};
use edgelag_experiment::{ExperimentPlan, TrialId, for_each_trial};
use edgelag_model::case::Case;
use edgelag_sim::OnProgress;
use edgelag_sim::counters::TrialResult;

use super::executor;
use super::journal::{Journal, encode_entry};
use crate::failure::CliError;
use crate::output::{display_path, pluralize};
use crate::progress::{LiveTable, Progress};
use crate::signals::Signals;
use crate::source::check_case_traces;

/// The minimum time between journal syncs while trials are running. A power failure can lose the
/// trials saved since the last sync.
const SYNC_INTERVAL: Duration = Duration::from_secs(2);

/// Selects where trials run.
#[derive(Clone, Copy)]
pub(super) enum TrialBackend {
    /// Runs trials in-process on the given number of threads.
    Threads(usize),
    /// Delegates trials to the parent process. See [`executor`].
    Executor,
}

/// The reason a run stopped early.
pub(super) enum StopReason {
    /// The process received a signal or hit its memory limit.
    Interrupted,
    Failed(CliError),
}

impl From<CliError> for StopReason {
    fn from(error: CliError) -> StopReason {
        StopReason::Failed(error)
    }
}

impl From<edgelag_api::Error> for StopReason {
    fn from(error: edgelag_api::Error) -> StopReason {
        StopReason::Failed(error.into())
    }
}

/// A journal-backed `TrialStore` that runs missing trials on demand.
pub(super) struct TrialRunner<'a> {
    pub(super) plan: ExperimentPlan<'a>,
    pub(super) journal: &'a mut Journal,
    pub(super) backend: TrialBackend,
    pub(super) signals: &'a Signals,
    pub(super) progress: &'a Progress,
    pub(super) live_table: Option<LiveTable<'a>>,
}

impl TrialRunner<'_> {
    /// Formats the saved trial count, such as `3 of 10 trials`. Omits the total if it isn't known
    /// up front.
    pub(super) fn format_saved_count(&self) -> String {
        let saved = self.journal.trial_count();
        let is_fixed = |case: &Case| case.plan.rounds.fixed_trials().is_some();
        if self.journal.header().has_steps || !self.plan.cases.iter().all(is_fixed) {
            return pluralize(saved, "trial");
        }
        let planned = self.journal.index().trials().count();
        format!("{saved} of {}", pluralize(planned, "trial"))
    }

    /// Switches the journal and any executor to the given search step, and returns a runner for
    /// that step.
    pub(super) fn for_step<'s>(
        &'s mut self,
        step: &Pipeline<'s>,
        edits: &Edits,
    ) -> Result<TrialRunner<'s>, CliError> {
        self.journal.set_cases(step.scenario(), edits);
        if let TrialBackend::Executor = self.backend {
            executor::send_plan(self.journal.header())?;
        }

        Ok(TrialRunner {
            plan: step.plan(),
            journal: self.journal,
            backend: self.backend,
            signals: self.signals,
            progress: self.progress,
            live_table: LiveTable::new(self.progress, &step.plan()),
        })
    }

    pub(super) fn check_signals(&self) -> Result<(), StopReason> {
        match self.signals.exit_code() {
            Some(_) => Err(StopReason::Interrupted),
            None => Ok(()),
        }
    }
}

impl TrialStore for TrialRunner<'_> {
    type Error = StopReason;

    fn run_missing(&mut self, trials: &[TrialId]) -> Result<(), StopReason> {
        let mut missing = trials.to_vec();
        missing.retain(|&trial| !self.journal.has(trial));
        self.progress.start_round(missing.len());

        let index = self.journal.index().clone();
        let writer = TrialWriter::new(self.journal);
        let on_progress = |fraction: f64| {
            self.progress.advance(fraction);
            // Check for write errors only when a trial starts, since a slow write can hold the
            // writer's lock for a long time.
            let is_start = fraction == 0.0;
            self.signals.exit_code().is_none() && !(is_start && writer.has_failed())
        };

        match self.backend {
            TrialBackend::Executor => {
                let save = |trial, entry: &[u8]| writer.save(trial, entry);
                executor::request(&index, &missing, &on_progress, &save)
                    .map_err(|error| CliError::io("running trials on the executor", &error))?;
            }
            TrialBackend::Threads(threads) => {
                let save = |trial, result| {
                    writer.save(trial, &encode_entry(&index, trial, &result));
                    if let Some(table) = &self.live_table {
                        table.record(trial, result);
                    }
                };
                simulate(&self.plan, &missing, threads, &on_progress, &save)?;
            }
        }

        if let Err(error) = writer.finish() {
            let path = display_path(&self.journal.path());
            let action = format!("writing {path} ({} saved)", self.format_saved_count());
            return Err(CliError::io(action, &error).into());
        }
        for case in self.plan.cases {
            check_case_traces(case)?;
        }
        self.check_signals()
    }

    fn has(&self, trial: TrialId) -> bool {
        self.journal.has(trial)
    }

    fn read(&self, trial: TrialId) -> Result<TrialResult, StopReason> {
        self.check_signals()?;
        Ok(self.journal.read(trial, &self.plan.cases[trial.case])?)
    }
}

/// Runs `trials` in-process and passes each result to `save`.
pub(super) fn simulate(
    plan: &ExperimentPlan,
    trials: &[TrialId],
    threads: usize,
    on_progress: &OnProgress,
    save: &(dyn Fn(TrialId, TrialResult) + Sync),
) -> Result<(), CliError> {
    let save_if_valid = |trial: TrialId, result| {
        // Discard the result if a trace file changed mid-run, since the trial may have replayed
        // different data than the case was loaded with.
        if check_case_traces(&plan.cases[trial.case]).is_ok() {
            save(trial, result);
        }
    };
    for_each_trial(plan, trials, threads, on_progress, &save_if_valid).map_err(CliError::from_run)
}

/// Serializes journal writes from multiple worker threads.
struct TrialWriter<'j>(Mutex<WriterState<'j>>);

struct WriterState<'j> {
    journal: &'j mut Journal,
    last_sync: Instant,
    /// Holds the first I/O error. After an error, the writer discards all further trials.
    result: io::Result<()>,
}

impl<'j> TrialWriter<'j> {
    fn new(journal: &'j mut Journal) -> Self {
        TrialWriter(Mutex::new(WriterState {
            journal,
            last_sync: Instant::now(),
            result: Ok(()),
        }))
    }

    fn state(&self) -> MutexGuard<'_, WriterState<'j>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn save(&self, trial: TrialId, entry: &[u8]) {
        let mut state = self.state();
        if state.result.is_err() {
            return;
        }

        state.result = state.journal.append(trial, entry);
        if state.result.is_ok() && state.last_sync.elapsed() > SYNC_INTERVAL {
            state.result = state.journal.sync();
            state.last_sync = Instant::now();
        }
    }

    fn has_failed(&self) -> bool {
        self.state().result.is_err()
    }

    /// Syncs the journal to disk, or returns the first error if an earlier write failed.
    fn finish(self) -> io::Result<()> {
        let state = self.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        state.result.and_then(|()| state.journal.sync())
    }
}
