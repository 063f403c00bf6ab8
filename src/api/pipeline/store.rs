//! Where trials run, and where they are kept until the results are computed.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use edgelag_experiment::{CaseId, RunError, TrialId, TrialPlan, for_each_trial};
use edgelag_scenario::Scenario;
use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Execution, OnProgress};

/// Runs trials and keeps them.
pub trait TrialStore: Sync {
    /// Why trials cannot be run or read.
    type Error: Send;

    /// Runs those of the trials that it does not have. Some may still be missing afterward, for
    /// example after an interruption; the run then ends.
    ///
    /// # Errors
    /// The trials cannot be run or kept.
    fn run_missing(&mut self, trials: &[TrialId]) -> Result<(), Self::Error>;

    /// Whether a trial has finished.
    fn has(&self, trial: TrialId) -> bool;

    /// Reads a trial that it [has](TrialStore::has).
    ///
    /// # Errors
    /// The trial cannot be read.
    fn read(&self, trial: TrialId) -> Result<TrialResult, Self::Error>;

    /// Reads a trial for the last time, so the store may forget it.
    ///
    /// # Errors
    /// The trial cannot be read.
    fn take(&self, trial: TrialId) -> Result<TrialResult, Self::Error> {
        self.read(trial)
    }
}

/// Finished trials, by their case and number. All steps of a search share them.
pub(crate) type MemoryTrials = Mutex<BTreeMap<(CaseId, u32), TrialResult>>;

/// Runs trials in this process and keeps them in memory.
pub(crate) struct MemoryStore<'a> {
    plan: TrialPlan<'a>,
    case_ids: Vec<CaseId>,
    threads: usize,
    on_progress: &'a OnProgress<'a>,
    trials: &'a MemoryTrials,
}

const ONLY_FINISHED: &str = "only finished trials are read";

impl<'a> MemoryStore<'a> {
    /// A store for the cases of a scenario. All threads call `on_progress` with small increments of
    /// progress, in trials; no further trial finishes once it returns `false`.
    pub(crate) fn new(
        scenario: &'a Scenario,
        trials: &'a MemoryTrials,
        threads: usize,
        on_progress: &'a OnProgress<'a>,
    ) -> MemoryStore<'a> {
        MemoryStore {
            plan: TrialPlan {
                cases: &scenario.cases,
                execution: Execution::Partitioned,
            },
            case_ids: CaseId::all(scenario),
            threads,
            on_progress,
            trials,
        }
    }

    fn trials(&self) -> MutexGuard<'_, BTreeMap<(CaseId, u32), TrialResult>> {
        self.trials.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn key(&self, id: TrialId) -> (CaseId, u32) {
        (self.case_ids[id.case], id.trial)
    }
}

impl TrialStore for MemoryStore<'_> {
    type Error = RunError;

    fn run_missing(&mut self, trials: &[TrialId]) -> Result<(), RunError> {
        let mut missing = trials.to_vec();
        missing.retain(|&trial| !self.has(trial));

        let save = |trial, result| {
            self.trials().insert(self.key(trial), result);
        };
        for_each_trial(&self.plan, &missing, self.threads, self.on_progress, &save)
    }

    fn has(&self, trial: TrialId) -> bool {
        self.trials().contains_key(&self.key(trial))
    }

    fn read(&self, trial: TrialId) -> Result<TrialResult, RunError> {
        Ok(self
            .trials()
            .get(&self.key(trial))
            .expect(ONLY_FINISHED)
            .clone())
    }

    fn take(&self, trial: TrialId) -> Result<TrialResult, RunError> {
        Ok(self.trials().remove(&self.key(trial)).expect(ONLY_FINISHED))
    }
}
