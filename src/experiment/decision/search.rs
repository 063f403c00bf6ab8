//! Concentrates trials on the cases that may be the best one that meets its goals.
//!
//! The method is successive halving. All cases get a few trials. A case that surely misses a goal
//! gets no more. Nor does a case that is significantly worse than one that meets all goals, for as
//! long as that one meets them. The other cases get twice as many trials in each round, up to the
//! requested number. All cases use the same random numbers, so objectives are compared trial by
//! trial.
//!
//! The search only allots trials. The verdict follows from the results of these trials.

use edgelag_model::case::Objective;
use edgelag_stats::{InterimAnalyses, interim_difference};

use super::assessment::Assessment;
use super::checks::{Check, Status};
use crate::trials::{CaseTrials, Plan, TrialId};

/// The trials of the first round; fewer are rarely conclusive.
const FIRST_TRIALS: u32 = 4;

/// The trials that a search has used.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SearchResult {
    /// The number of trials of each case. They are its first ones.
    pub trials: Vec<u32>,
    /// The maximum number of times that the search looked at a case. The results must be computed
    /// with it, which widens their intervals so that the confidence over all looks is 95 %.
    pub analyses: InterimAnalyses,
}

/// The search among the cases of a plan. It requests trials and analyses them; the caller runs
/// them. Each round takes time in proportion to the number of cases.
pub struct Search<'p> {
    plan: &'p Plan<'p>,
    objective: &'p Objective,
    /// One for each case of the plan.
    candidates: Vec<Candidate>,
    /// The trials of each remaining case after this round.
    target_trials: u32,
    analyses: InterimAnalyses,
}

/// What the search knows about a case.
#[derive(Clone, Default)]
struct Candidate {
    /// `None` before the first round.
    assessment: Option<Assessment>,
    /// The position of a case that meets all goals and is significantly better.
    beaten_by: Option<usize>,
}

impl<'p> Search<'p> {
    /// Starts the search without trials. `objective` is that of all cases of the plan.
    pub fn new(plan: &'p Plan<'p>, objective: &'p Objective) -> Search<'p> {
        let cases = plan.cases;
        let max_trials = cases.iter().map(|case| case.trials).max().unwrap_or(0);

        // If no case can be dropped, the looks decide nothing and need not widen the intervals.
        let is_adaptive = cases.len() > 1;
        let first_trials = if is_adaptive {
            FIRST_TRIALS
        } else {
            max_trials
        };

        Search {
            plan,
            objective,
            candidates: vec![Candidate::default(); cases.len()],
            target_trials: first_trials,
            analyses: count_analyses(first_trials, max_trials),
        }
    }

    /// All trials that each case has after this round; `None` if no case needs more.
    pub fn next_trials(&self) -> Option<Vec<Vec<TrialId>>> {
        let cases = 0..self.candidates.len();
        if !cases.clone().any(|case| self.needs_trials(case)) {
            return None;
        }
        Some(cases.map(|case| self.trial_ids(case)).collect())
    }

    /// Analyses the cases that have new trials; `read` returns the trials of a case.
    ///
    /// # Errors
    /// The errors of `read`.
    pub fn analyse<E>(
        &mut self,
        read: impl Fn(&[TrialId]) -> Result<CaseTrials<'p>, E>,
    ) -> Result<(), E> {
        for case in 0..self.candidates.len() {
            if !self.needs_trials(case) {
                continue;
            }
            let outcome = CaseTrials {
                analyses: self.analyses,
                ..read(&self.trial_ids(case))?
            };
            self.candidates[case].assessment = Some(Assessment::of(&outcome));
        }

        self.readmit_candidates();
        self.drop_worse_candidates();
        self.target_trials = self.target_trials.saturating_mul(2);
        Ok(())
    }

    /// Ends the search.
    pub fn finish(self) -> SearchResult {
        SearchResult {
            trials: self.candidates.iter().map(Candidate::trials).collect(),
            analyses: self.analyses,
        }
    }

    fn trials_after_round(&self, case: usize) -> u32 {
        let candidate = &self.candidates[case];
        if candidate.is_dropped() {
            return candidate.trials();
        }
        self.target_trials.min(self.plan.cases[case].trials)
    }

    fn needs_trials(&self, case: usize) -> bool {
        self.trials_after_round(case) > self.candidates[case].trials()
    }

    fn trial_ids(&self, case: usize) -> Vec<TrialId> {
        (0..self.trials_after_round(case))
            .map(|trial| TrialId { case, trial })
            .collect()
    }

    /// Takes back the cases that were dropped for a case that no longer meets its goals.
    fn readmit_candidates(&mut self) {
        for case in 0..self.candidates.len() {
            if let Some(better) = self.candidates[case].beaten_by
                && self.candidates[better].eligible().is_none()
            {
                self.candidates[case].beaten_by = None;
            }
        }
    }

    /// Drops the cases that are significantly worse than the best case that meets all goals.
    ///
    /// A case without simulated servers might saturate them in truth, so it displaces no case whose
    /// load is checked.
    fn drop_worse_candidates(&mut self) {
        let best = self.best_among(|_| true);
        let best_with_checked_load = self.best_among(Assessment::is_load_checked);

        for case in 0..self.candidates.len() {
            let candidate = &self.candidates[case];
            let Some(assessment) = &candidate.assessment else {
                continue;
            };
            let rival = if assessment.is_load_checked() {
                best_with_checked_load
            } else {
                best
            };

            if !candidate.is_dropped()
                && let Some(rival) = rival
                && let Some(better) = self.candidates[rival].eligible()
                && is_significantly_worse(assessment, better, self.objective)
            {
                self.candidates[case].beaten_by = Some(rival);
            }
        }
    }

    /// The position of the best remaining case that is eligible and that `accepts` accepts.
    fn best_among(&self, accepts: impl Fn(&Assessment) -> bool) -> Option<usize> {
        let mut best = None;
        let mut lowest_cost = f64::INFINITY;

        for (case, candidate) in self.candidates.iter().enumerate() {
            if !candidate.is_dropped()
                && let Some(assessment) = candidate.eligible()
                && accepts(assessment)
                && let Some(value) = assessment.objective_value()
                && self.objective.cost(value.value()) < lowest_cost
            {
                best = Some(case);
                lowest_cost = self.objective.cost(value.value());
            }
        }
        best
    }
}

impl Candidate {
    fn trials(&self) -> u32 {
        self.assessment
            .as_ref()
            .map_or(0, |assessment| assessment.trials)
    }

    fn is_dropped(&self) -> bool {
        let Some(assessment) = &self.assessment else {
            return false;
        };

        self.beaten_by.is_some()
            || assessment.is_forbidden()
            || assessment.checks.iter().any(Check::is_surely_missed)
    }

    /// Its assessment, if others may be dropped for this case: it meets all goals, including the
    /// default one, and its objective is known.
    fn eligible(&self) -> Option<&Assessment> {
        let assessment = self.assessment.as_ref()?;
        let value = assessment.objective_value()?;
        if assessment.status() != Status::Meets || value.is_at_least {
            return None;
        }
        Some(assessment)
    }
}

/// The maximum number of analyses of a case whose trials double from `first_trials` to
/// `max_trials`.
fn count_analyses(first_trials: u32, max_trials: u32) -> InterimAnalyses {
    let mut trials = first_trials;
    let mut count = 1;
    while trials < max_trials {
        trials = trials.saturating_mul(2);
        count += 1;
    }
    InterimAnalyses::new(count)
}

/// Whether the objective of a case is significantly worse than that of `better`.
///
/// Of several cities, each of `better` may in truth be its worst, so the case must be worse than
/// all of them. That needs no correction (Berger, Technometrics 24, 1982: intersection-union test).
/// But the data chose the worst city of the case itself, so the allowed error is divided by the
/// number of its cities (Bonferroni).
fn is_significantly_worse(case: &Assessment, better: &Assessment, objective: &Objective) -> bool {
    let Some(worst) = case.objective_value() else {
        return false;
    };
    let worst = worst.sampled();
    let choices = InterimAnalyses::new(case.objective_parts.len() as u32);

    better.objective_parts.iter().all(|part| {
        interim_difference(choices, &part.sampled(), &worst)
            .is_some_and(|(low, high)| objective.cost(low) > 0.0 && objective.cost(high) > 0.0)
    })
}
