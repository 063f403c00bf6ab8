//! Decides how many trials each case gets: all, as many as a precision needs, or as many as the
//! search for the best case asks for.

use std::borrow::Cow;
use std::collections::BTreeMap;

use edgelag_base::parallel;
use edgelag_experiment::{CaseTrials, Plan, Search, SearchResult, TrialId, is_precise};
use edgelag_model::case::{Case, Objective};
use edgelag_sim::counters::Observations;
use edgelag_stats::InterimAnalyses;

use super::{Pipeline, TrialStore};

/// The finished trials that count for the results.
#[derive(Debug)]
pub struct Allotment {
    /// The trials of each case that has any, in order.
    pub(super) trials: Vec<Vec<TrialId>>,
    /// How often they may have been analysed while more were added.
    pub(super) analyses: InterimAnalyses,
    /// Whether trials are missing that the run has asked for.
    pub is_partial: bool,
    /// The number of cases that have not reached the requested precision.
    pub imprecise_cases: usize,
}

impl Allotment {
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
    pub fn allot<S: TrialStore>(&self, store: &mut S) -> Result<Allotment, S::Error> {
        let cases = self.plan.cases;
        let allotment = match &cases[0].objective {
            Some(objective) if cases.len() > 1 => self.search(objective, store)?,
            _ => self.run_all_cases(store)?,
        };
        Ok(allotment.unwrap_or_else(|| self.finished_trials(store)))
    }

    /// Gives each case its trials, and doubles them while it lacks the requested precision. `None`
    /// if trials stay missing.
    fn run_all_cases<S: TrialStore>(&self, store: &mut S) -> Result<Option<Allotment>, S::Error> {
        let cases = self.plan.cases;
        let mut trials = vec![Vec::new(); cases.len()];
        let mut open: Vec<usize> = (0..cases.len()).collect();
        let mut imprecise = Vec::new();

        for doublings in 0..self.plan.analyses().count() {
            for &case in &open {
                trials[case] = first_trials(case, cases[case].trials << doublings);
            }
            if !run_round(store, trials.concat())? {
                return Ok(None);
            }

            imprecise = self.imprecise_among(&open, &trials, store)?;
            if imprecise.is_empty() {
                break;
            }
            if !self.pairs_trials() {
                open.clone_from(&imprecise);
            }
        }

        Ok(Some(Allotment {
            trials,
            analyses: self.plan.analyses(),
            is_partial: false,
            imprecise_cases: imprecise.len(),
        }))
    }

    /// Searches the best case. While the cases that stay in the race to the end lack the requested
    /// precision, it is searched again with twice the trials. `None` if trials stay missing.
    fn search<S: TrialStore>(
        &self,
        objective: &Objective,
        store: &mut S,
    ) -> Result<Option<Allotment>, S::Error> {
        let mut cases = Cow::Borrowed(self.plan.cases);
        let mut attempts_left = self.plan.analyses().count();
        loop {
            let Some(result) = self.search_once(&cases, objective, store)? else {
                return Ok(None);
            };
            let trials: Vec<Vec<TrialId>> = result
                .trials
                .iter()
                .copied()
                .enumerate()
                .map(|(case, count)| first_trials(case, count))
                .collect();

            let finalists: Vec<usize> = (0..cases.len())
                .filter(|&case| trials[case].len() == cases[case].trials as usize)
                .collect();
            let imprecise = self.imprecise_among(&finalists, &trials, store)?;

            attempts_left -= 1;
            if imprecise.is_empty() || attempts_left == 0 {
                return Ok(Some(Allotment {
                    trials,
                    analyses: result.analyses,
                    is_partial: false,
                    imprecise_cases: imprecise.len(),
                }));
            }
            for case in cases.to_mut() {
                case.trials *= 2;
            }
        }
    }

    fn search_once<S: TrialStore>(
        &self,
        cases: &[Case],
        objective: &Objective,
        store: &mut S,
    ) -> Result<Option<SearchResult>, S::Error> {
        let plan = Plan { cases, ..self.plan };
        let mut search = Search::new(&plan, objective);
        while let Some(trials) = search.next_trials() {
            if !run_round(store, trials.concat())? {
                return Ok(None);
            }
            let store = &*store;
            self.on_threads(|| search.analyse(|trials| self.read_case(trials, store)))?;
        }
        Ok(Some(search.finish()))
    }

    /// Those of `cases` whose trials do not give the requested precision; none without a request.
    fn imprecise_among<S: TrialStore>(
        &self,
        cases: &[usize],
        trials: &[Vec<TrialId>],
        store: &S,
    ) -> Result<Vec<usize>, S::Error> {
        let Some(precision) = self.plan.until else {
            return Ok(Vec::new());
        };

        let judge = |&case: &usize| {
            Ok(is_precise(
                precision,
                &self.read_case(&trials[case], store)?,
            ))
        };
        let verdicts: Vec<Result<bool, S::Error>> = self.on_threads(|| parallel::map(cases, judge));

        let mut imprecise = Vec::new();
        for (&case, is_precise) in cases.iter().zip(verdicts) {
            if !is_precise? {
                imprecise.push(case);
            }
        }
        Ok(imprecise)
    }

    /// What an interrupted run has finished. Variants keep only the trials that all of them have.
    fn finished_trials(&self, store: &impl TrialStore) -> Allotment {
        let mut trials = Vec::new();
        for (index, case) in self.plan.cases.iter().enumerate() {
            let mut finished = first_trials(index, self.plan.max_trials(case));
            finished.retain(|&trial| store.has(trial));
            trials.push(finished);
        }

        if self.pairs_trials() {
            let mut cases_with_number: BTreeMap<u32, usize> = BTreeMap::new();
            for id in trials.iter().flatten() {
                *cases_with_number.entry(id.trial).or_default() += 1;
            }
            for finished in &mut trials {
                finished.retain(|id| cases_with_number[&id.trial] == self.plan.cases.len());
            }
        }

        trials.retain(|finished| !finished.is_empty());
        Allotment {
            trials,
            analyses: self.plan.analyses(),
            is_partial: true,
            imprecise_cases: 0,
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
        read: impl Fn(TrialId) -> Result<Observations, E>,
    ) -> Result<CaseTrials<'a>, E> {
        let mut case_trials = CaseTrials::new(&self.plan.cases[trials[0].case], &self.plan);
        for &id in trials {
            case_trials.add(id.trial, read(id)?);
        }
        Ok(case_trials)
    }
}

fn first_trials(case: usize, count: u32) -> Vec<TrialId> {
    (0..count).map(|trial| TrialId { case, trial }).collect()
}

/// Runs the trials, and returns whether the store has all of them afterwards. The first trial of
/// every case runs first, so that an interrupted run says something about each case.
fn run_round<S: TrialStore>(store: &mut S, mut trials: Vec<TrialId>) -> Result<bool, S::Error> {
    trials.sort_by_key(|id| id.trial);
    store.run_missing(&trials)?;
    Ok(trials.iter().all(|&trial| store.has(trial)))
}
