//! The one loop of a run: rounds of trials, until no case needs more or the budget is spent.

use edgelag_base::parallel;
use edgelag_experiment::{Assessment, CaseTrials, InterimResult, TrialId, next_round};
use edgelag_sim::counters::TrialResult;
use edgelag_stats::InterimAnalyses;

use super::{Pipeline, TrialStore};

/// The finished trials that count for the results.
#[derive(Debug)]
pub struct CompletedTrials {
    /// The trials of each case that has any, in order.
    pub(super) trials: Vec<Vec<TrialId>>,
    /// The standings of the last round that was analyzed, which need not be the last one.
    interim_results: Vec<InterimResult>,
    /// Whether trials are missing that the run has asked for.
    pub is_partial: bool,
}

impl CompletedTrials {
    /// The trials of each case that has any, in order.
    pub fn trials(&self) -> &[Vec<TrialId>] {
        &self.trials
    }

    /// The number of trials of all cases together.
    pub fn trial_count(&self) -> usize {
        self.trials.iter().map(Vec::len).sum()
    }
}

impl<'a> Pipeline<'a> {
    /// Has the store run the trials that the scenario needs, round by round.
    ///
    /// # Errors
    /// The errors of the store.
    pub fn run_rounds<S: TrialStore>(&self, store: &mut S) -> Result<CompletedTrials, S::Error> {
        let cases = self.plan.cases;
        let mut counts: Vec<u32> = cases.iter().map(|case| case.rounds.pilot()).collect();
        let mut interim_results: Vec<InterimResult> = Vec::new();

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
                .any(|(case, &count)| count < case.rounds.last())
            {
                interim_results = self.analyze(&trials, &interim_results, store)?;
                next = next_round(self.scenario, &interim_results);
            }
            let Some(next) = next else {
                return Ok(CompletedTrials {
                    trials,
                    interim_results,
                    is_partial: false,
                });
            };
            counts = next;
        }
    }

    /// Runs the trials that the scenario needs, and checks each case against its thresholds; `None`
    /// if trials are missing.
    ///
    /// # Errors
    /// The errors of the store.
    pub fn assess<S: TrialStore>(
        &self,
        store: &mut S,
    ) -> Result<Option<Vec<Assessment>>, S::Error> {
        let completed_trials = self.run_rounds(store)?;
        if completed_trials.is_partial {
            return Ok(None);
        }

        let interim_results = self.analyze(
            &completed_trials.trials,
            &completed_trials.interim_results,
            store,
        )?;
        Ok(Some(
            interim_results
                .into_iter()
                .map(|result| result.assessment)
                .collect(),
        ))
    }

    /// The standing of each case. Those without new trials keep their `earlier` one.
    fn analyze<S: TrialStore>(
        &self,
        trials: &[Vec<TrialId>],
        previous: &[InterimResult],
        store: &S,
    ) -> Result<Vec<InterimResult>, S::Error> {
        let analyze_case = |trials: &Vec<TrialId>| match previous.get(trials[0].case) {
            Some(cached) if cached.assessment.trials as usize == trials.len() => Ok(cached.clone()),
            _ => {
                let result = InterimResult::new(&self.read_case(trials, store)?);
                if self.verdicts_only {
                    return Ok(result.for_verdict_only());
                }
                Ok(result)
            }
        };
        let interim_results = self.in_pool(|| parallel::map(trials, analyze_case));
        interim_results.into_iter().collect()
    }

    /// What an interrupted run has finished. Variants keep only their first trials without a gap,
    /// because they are compared trial by trial.
    fn salvage_trials(&self, store: &impl TrialStore) -> CompletedTrials {
        let mut trials = Vec::new();
        for (index, case) in self.plan.cases.iter().enumerate() {
            let mut ids = first_trials(index, case.rounds.last());
            if self.is_paired() {
                ids.truncate(ids.iter().take_while(|&&trial| store.has(trial)).count());
            }
            ids.retain(|&trial| store.has(trial));
            trials.push(ids);
        }

        trials.retain(|ids| !ids.is_empty());
        CompletedTrials {
            trials,
            interim_results: Vec::new(),
            is_partial: true,
        }
    }

    /// Reads trials of one case; there must be at least one.
    ///
    /// # Errors
    /// The errors of the store.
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
        case_trials.analyses = InterimAnalyses::new(case.rounds.totals().count() as u32);
        for &id in trials {
            case_trials.insert(id.trial, read(id)?);
        }
        Ok(case_trials)
    }
}

fn first_trials(case: usize, count: u32) -> Vec<TrialId> {
    (0..count).map(|trial| TrialId { case, trial }).collect()
}

/// Runs the trials, and returns whether the store has all of them afterward. The first trial of
/// every case runs first, so that an interrupted run says something about each case.
fn run_round<S: TrialStore>(store: &mut S, mut trials: Vec<TrialId>) -> Result<bool, S::Error> {
    trials.sort_by_key(|id| id.trial);
    store.run_missing(&trials)?;
    Ok(trials.iter().all(|&trial| store.has(trial)))
}
