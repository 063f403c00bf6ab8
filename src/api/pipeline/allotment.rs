//! The one loop of a run: rounds of trials, until no case needs more or the budget is spent.

use edgelag_base::parallel;
use edgelag_experiment::{Assessment, CaseTrials, Standing, TrialId, next_round};
use edgelag_sim::counters::Observations;
use edgelag_stats::InterimAnalyses;

use super::{Pipeline, TrialStore};

/// The finished trials that count for the results.
#[derive(Debug)]
pub struct Allotment {
    /// The trials of each case that has any, in order.
    pub(super) trials: Vec<Vec<TrialId>>,
    /// The standings of the last round that was analyzed, which need not be the last one.
    standings: Vec<Standing>,
    /// Whether trials are missing that the run has asked for.
    pub is_partial: bool,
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
        let mut counts: Vec<u32> = cases.iter().map(|case| case.rounds.pilot()).collect();
        let mut standings: Vec<Standing> = Vec::new();

        loop {
            let numbered = counts.iter().enumerate();
            let trials: Vec<_> = numbered
                .map(|(case, &count)| first_trials(case, count))
                .collect();
            if !run_round(store, trials.concat())? {
                return Ok(self.finished_trials(store));
            }

            let mut next = None;
            if cases
                .iter()
                .zip(&counts)
                .any(|(case, &count)| count < case.rounds.last())
            {
                standings = self.analyze(&trials, &standings, store)?;
                next = next_round(self.scenario, &standings);
            }
            let Some(next) = next else {
                return Ok(Allotment {
                    trials,
                    standings,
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
        let allotment = self.allot(store)?;
        if allotment.is_partial {
            return Ok(None);
        }

        let standings = self.analyze(&allotment.trials, &allotment.standings, store)?;
        Ok(Some(
            standings.into_iter().map(|it| it.assessment).collect(),
        ))
    }

    /// The standing of each case. Those without new trials keep their `earlier` one.
    fn analyze<S: TrialStore>(
        &self,
        trials: &[Vec<TrialId>],
        earlier: &[Standing],
        store: &S,
    ) -> Result<Vec<Standing>, S::Error> {
        let standing = |trials: &Vec<TrialId>| match earlier.get(trials[0].case) {
            Some(known) if known.assessment.trials as usize == trials.len() => Ok(known.clone()),
            _ => {
                let standing = Standing::new(&self.read_case(trials, store)?);
                if self.is_step {
                    return Ok(standing.for_verdict_only());
                }
                Ok(standing)
            }
        };
        let standings = self.on_threads(|| parallel::map(trials, standing));
        standings.into_iter().collect()
    }

    /// What an interrupted run has finished. Variants keep only their first trials without a gap,
    /// because they are compared trial by trial.
    fn finished_trials(&self, store: &impl TrialStore) -> Allotment {
        let mut trials = Vec::new();
        for (index, case) in self.plan.cases.iter().enumerate() {
            let mut finished = first_trials(index, case.rounds.last());
            if self.pairs_trials() {
                finished.truncate(finished.iter().take_while(|&&it| store.has(it)).count());
            }
            finished.retain(|&trial| store.has(trial));
            trials.push(finished);
        }

        trials.retain(|finished| !finished.is_empty());
        Allotment {
            trials,
            standings: Vec::new(),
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
        read: impl Fn(TrialId) -> Result<Observations, E>,
    ) -> Result<CaseTrials<'a>, E> {
        let case = &self.plan.cases[trials[0].case];
        let mut case_trials = CaseTrials::new(case, &self.plan);
        case_trials.analyses = InterimAnalyses::new(case.rounds.totals().count() as u32);
        for &id in trials {
            case_trials.add(id.trial, read(id)?);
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
