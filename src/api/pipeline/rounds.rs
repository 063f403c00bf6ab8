//! The main run loop. The required trial count isn't known up front, so we use sequential sampling:
//! run a round, analyze it, and repeat until every case has enough trials or the budget runs out.

use std::sync::PoisonError;

use edgelag_base::parallel;
use edgelag_experiment::{Assessment, CaseId, CaseTrials, InterimResult, TrialId, next_round};
use edgelag_sim::counters::TrialResult;
use edgelag_stats::InterimAnalyses;

use super::{Pipeline, TrialStore};

/// The set of completed trials to include in the results.
#[derive(Debug)]
pub struct CompletedTrials {
    /// Sorted trial IDs, grouped by case. Cases with no trials are omitted.
    pub(super) trials: Vec<Vec<TrialId>>,
    /// True if some requested trials didn't complete.
    pub is_partial: bool,
}

impl CompletedTrials {
    /// Returns the sorted trial IDs, grouped by case. Cases with no trials are omitted.
    pub fn trials(&self) -> &[Vec<TrialId>] {
        &self.trials
    }

    /// Returns the total trial count across all cases.
    pub fn trial_count(&self) -> usize {
        self.trials.iter().map(Vec::len).sum()
    }
}

impl<'a> Pipeline<'a> {
    /// Runs rounds of trials on `store` until no case needs more. Returns partial results if the
    /// store doesn't finish a round.
    ///
    /// # Errors
    /// Propagates store errors.
    pub fn run_rounds<S: TrialStore>(&self, store: &mut S) -> Result<CompletedTrials, S::Error> {
        let cases = self.plan.cases;
        let mut counts: Vec<u32> = cases.iter().map(|case| case.plan.rounds.pilot()).collect();

        loop {
            let indexed_counts = counts.iter().enumerate();
            let trials: Vec<_> = indexed_counts
                .map(|(case, &count)| first_trials(case, count))
                .collect();
            if !run_round(store, trials.concat())? {
                return Ok(self.salvage_trials(store));
            }

            let mut next = None;
            if cases
                .iter()
                .zip(&counts)
                .any(|(case, &count)| count < case.plan.rounds.last())
            {
                let results = self.analyze(&trials, store)?;
                let is_extended = results
                    .iter()
                    .any(|result| result.assessment.extension.is_some());
                if !(is_extended && self.stops_for_extensions) {
                    next = next_round(self.scenario, &results);
                }
            }
            let Some(next) = next else {
                return Ok(CompletedTrials {
                    trials,
                    is_partial: false,
                });
            };
            counts = next;
        }
    }

    /// Runs all necessary rounds, then checks each case against its thresholds. Returns `None` if
    /// some trials didn't complete.
    ///
    /// # Errors
    /// Propagates store errors.
    pub fn assess<S: TrialStore>(
        &self,
        store: &mut S,
    ) -> Result<Option<Vec<Assessment>>, S::Error> {
        let completed_trials = self.run_rounds(store)?;
        if completed_trials.is_partial {
            return Ok(None);
        }

        let interim_results = self.analyze(&completed_trials.trials, store)?;
        Ok(Some(
            interim_results
                .into_iter()
                .map(|result| result.assessment)
                .collect(),
        ))
    }

    /// Computes each case's interim result in parallel, unless it's already known.
    fn analyze<S: TrialStore>(
        &self,
        trials: &[Vec<TrialId>],
        store: &S,
    ) -> Result<Vec<InterimResult>, S::Error> {
        let case_ids = CaseId::all(self.scenario);
        let analyses = || self.analyses.lock().unwrap_or_else(PoisonError::into_inner);

        let analyze_case = |trials: &Vec<TrialId>| {
            let position = trials[0].case;
            let key = (case_ids[position], trials.len());
            if let Some(known) = analyses().get(&key) {
                return Ok(known.clone());
            }

            let case_trials = self.read_case(trials, store)?;
            let mut result = InterimResult::new(&case_trials);
            if self.verdicts_only {
                result = result.for_verdict_only();
            }
            if let Some(replanner) = &self.scenario.inputs[position].replanner {
                result.plan_extension(&case_trials, replanner);
            }
            analyses().insert(key, result.clone());
            Ok(result)
        };
        let interim_results = self.in_pool(|| parallel::map(trials, analyze_case));
        interim_results.into_iter().collect()
    }

    /// Collects the trials that completed before an interruption. Paired comparisons match trials
    /// by index, so they drop each variant's trials after the first missing one.
    fn salvage_trials(&self, store: &impl TrialStore) -> CompletedTrials {
        let mut trials = Vec::new();
        for (index, case) in self.plan.cases.iter().enumerate() {
            let mut ids = first_trials(index, case.plan.rounds.last());
            if self.is_paired() {
                ids.truncate(ids.iter().take_while(|&&trial| store.has(trial)).count());
            }
            ids.retain(|&trial| store.has(trial));
            trials.push(ids);
        }

        trials.retain(|ids| !ids.is_empty());
        CompletedTrials {
            trials,

            is_partial: true,
        }
    }

    /// Loads `trials` from the store. The slice must be non-empty and belong to a single case.
    ///
    /// # Errors
    /// Propagates store errors.
    pub(crate) fn read_case<S: TrialStore>(
        &self,
        trials: &[TrialId],
        store: &S,
    ) -> Result<CaseTrials<'a>, S::Error> {
        self.collect_case(trials, |trial| store.read(trial))
    }

    pub(super) fn collect_case<E>(
        &self,
        trials: &[TrialId],
        read: impl Fn(TrialId) -> Result<TrialResult, E>,
    ) -> Result<CaseTrials<'a>, E> {
        let case = &self.plan.cases[trials[0].case];
        let mut case_trials = CaseTrials::new(case, &self.plan);
        case_trials.analyses = InterimAnalyses::new(case.plan.rounds.totals().count() as u32);
        for &id in trials {
            case_trials.insert(id.trial, read(id)?);
        }
        Ok(case_trials)
    }
}

fn first_trials(case: usize, count: u32) -> Vec<TrialId> {
    (0..count).map(|trial| TrialId { case, trial }).collect()
}

/// Runs any `trials` missing from the store, and returns `true` if all are now present. Cases are
/// interleaved round-robin so that an interrupted run still has data for each.
fn run_round<S: TrialStore>(store: &mut S, mut trials: Vec<TrialId>) -> Result<bool, S::Error> {
    trials.sort_by_key(|id| id.trial);
    store.run_missing(&trials)?;
    Ok(trials.iter().all(|&trial| store.has(trial)))
}
