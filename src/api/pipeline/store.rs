//! Decouples the pipeline from where trials run and where their results are stored.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use edgelag_experiment::{
    CaseId, ExperimentPlan, RunError, TrialId, decode, encode, for_each_trial,
};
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
pub(crate) type MemoryTrials = Mutex<BTreeMap<(CaseId, u32), StoredTrial>>;

#[derive(Clone)]
pub(crate) enum StoredTrial {
    Plain(Box<TrialResult>),
    Compressed(Vec<u8>),
}

impl StoredTrial {
    fn into_result(self) -> TrialResult {
        match self {
            StoredTrial::Plain(result) => *result,
            StoredTrial::Compressed(bytes) => decode(&bytes).expect("we encoded it").result,
        }
    }
}

/// A store that runs trials in-process and keeps the results in memory.
pub(crate) struct MemoryStore<'a> {
    plan: ExperimentPlan<'a>,
    case_ids: Vec<CaseId>,
    threads: usize,
    on_progress: &'a OnProgress<'a>,
    trials: &'a MemoryTrials,
    compresses: bool,
}

/// A close verdict takes hundreds of trials, so a case's later ones are always compressed.
const MAX_PLAIN_TRIALS: u32 = 20;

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
            compresses: false,
        }
    }

    /// Trades some time for memory, since a trial with many locations can take 10 MB.
    pub(crate) fn compressed(self) -> MemoryStore<'a> {
        MemoryStore {
            compresses: true,
            ..self
        }
    }

    fn trials(&self) -> MutexGuard<'_, BTreeMap<(CaseId, u32), StoredTrial>> {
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
            let (case, number) = self.key(trial);
            let stored = if self.compresses || number >= MAX_PLAIN_TRIALS {
                StoredTrial::Compressed(encode(case, number, &result))
            } else {
                StoredTrial::Plain(Box::new(result))
            };
            self.trials().insert((case, number), stored);
        };
        for_each_trial(&self.plan, &missing, self.threads, self.on_progress, &save)
    }

    fn has(&self, trial: TrialId) -> bool {
        self.trials().contains_key(&self.key(trial))
    }

    fn read(&self, trial: TrialId) -> Result<TrialResult, RunError> {
        let stored = self.trials().get(&self.key(trial)).cloned();
        Ok(stored.expect(ONLY_FINISHED).into_result())
    }

    fn take(&self, trial: TrialId) -> Result<TrialResult, RunError> {
        let stored = self.trials().remove(&self.key(trial));
        Ok(stored.expect(ONLY_FINISHED).into_result())
    }
}
