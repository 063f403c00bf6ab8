//! Decouples the pipeline from where trials run and where their results are stored.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use edgelag_experiment::{CaseId, ExperimentPlan, RunError, TrialId, for_each_trial};
use edgelag_scenario::Scenario;
use edgelag_sim::counters::TrialResult;
use edgelag_sim::{Execution, OnProgress};

/// A backend that runs trials and stores their results.
pub trait TrialStore: Sync {
    /// The error returned when running or reading a trial fails.
    type Error: Send;

    /// Runs any of `trials` that aren't already stored. Trials may still be missing on success
    /// (after an interrupt, for example), which ends the run.
    ///
    /// # Errors
    /// Fails if a trial can't be run or stored.
    fn run_missing(&mut self, trials: &[TrialId]) -> Result<(), Self::Error>;

    /// Returns `true` if `trial` has finished.
    fn has(&self, trial: TrialId) -> bool;

    /// Reads a trial's result. The store must already [have](TrialStore::has) it.
    ///
    /// # Errors
    /// Fails if the result can't be read.
    fn read(&self, trial: TrialId) -> Result<TrialResult, Self::Error>;

    /// Reads a trial's result and allows the store to drop it.
    ///
    /// # Errors
    /// Fails if the result can't be read.
    fn take(&self, trial: TrialId) -> Result<TrialResult, Self::Error> {
        self.read(trial)
    }
}

/// Trial results keyed by case ID and trial number. Shared across the steps of a search.
pub(crate) type MemoryTrials = Mutex<BTreeMap<(CaseId, u32), TrialResult>>;

/// A store that runs trials in-process and keeps the results in memory.
pub(crate) struct MemoryStore<'a> {
    plan: ExperimentPlan<'a>,
    case_ids: Vec<CaseId>,
    threads: usize,
    on_progress: &'a OnProgress<'a>,
    trials: &'a MemoryTrials,
}

const ONLY_FINISHED: &str = "only finished trials are read";

impl<'a> MemoryStore<'a> {
    /// Creates a store for `scenario`'s cases.
    ///
    /// Every worker thread calls `on_progress` with small progress deltas, measured in trials.
    /// Returning `false` cancels all unfinished trials.
    pub(crate) fn new(
        scenario: &'a Scenario,
        trials: &'a MemoryTrials,
        threads: usize,
        on_progress: &'a OnProgress<'a>,
    ) -> MemoryStore<'a> {
        MemoryStore {
            plan: ExperimentPlan {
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
