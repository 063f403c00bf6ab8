//! Decides a run's overall verdict and picks the best case.

use itertools::Itertools;

use edgelag_model::case::{MetricSelector, Objective, Threshold};
use edgelag_scenario::Scenario;

use super::candidate::{Candidate, CaseResults};
use super::checks::Status;
use super::difference::are_different;
use super::metrics::MetricValue;
use super::search::{Solution, Solutions, SolvedValue};

/// A run's verdict and winning cases. All case indices in this type refer to `candidates`.
#[derive(Clone, Debug)]
pub struct Decision<'a> {
    /// The candidates that have results, in scenario order.
    pub candidates: Vec<Candidate<'a>>,
    /// The objective used to rank candidates, if any.
    pub objective: Option<&'a Objective>,
    /// The search results, if the scenario searches for a setting.
    pub solutions: Option<Solutions>,
    /// The winners: a search's solutions or, without a search, the passing candidates tied for the
    /// best objective value.
    pub chosen: Vec<usize>,
    /// The overall verdict, or `None` if the run has no thresholds.
    pub verdict: Option<Status>,
    /// If true, the cases are independent checks and the worst one sets the verdict. If false, they
    /// are alternatives and the best one does.
    pub each_must_pass: bool,
}

impl<'a> Decision<'a> {
    pub(crate) fn new(scenario: &Scenario, cases: &[CaseResults<'a>]) -> Decision<'a> {
        let in_same_group = |a: &CaseResults, b: &CaseResults| {
            let group = scenario.any_of_group(a.position);
            group.is_some_and(|group| group.cases.contains(&b.position))
        };
        let candidates: Vec<_> = cases.chunk_by(in_same_group).map(Candidate::new).collect();

        let solutions = Solutions::new(scenario, |case| {
            let lookup = candidates.binary_search_by_key(&case, Candidate::position);
            lookup
                .ok()
                .map(|index| (index, &candidates[index].assessment))
        });
        let objective = cases
            .iter()
            .find_map(|results| results.case.objective.as_ref());

        let mut decision = Decision {
            each_must_pass: objective.is_none() && solutions.is_none(),
            candidates,
            objective,
            solutions,
            chosen: Vec::new(),
            verdict: None,
        };
        decision.chosen = decision.choose();
        decision.verdict = decision.conclude();

        // Placements that missed the shortlist got at most one trial, which isn't enough to
        // conclude that they all fail.
        if scenario.placements.is_some() && decision.verdict == Some(Status::Fail) {
            decision.verdict = Some(Status::Inconclusive);
        }
        decision
    }

    /// Returns the distinct thresholds across all candidates, since each variant can define its
    /// own.
    pub fn thresholds(&self) -> Vec<&'a Threshold> {
        let mut thresholds = Vec::new();
        for threshold in self
            .candidates
            .iter()
            .flat_map(|candidate| &candidate.case().thresholds)
        {
            if !thresholds.contains(&threshold) {
                thresholds.push(threshold);
            }
        }
        thresholds
    }

    /// Returns the distinct metrics listed under `show` across all candidates.
    pub fn shown_metrics(&self) -> Vec<&'a MetricSelector> {
        let selectors = self
            .candidates
            .iter()
            .flat_map(|candidate| &candidate.case().featured_metrics);
        selectors.unique().collect()
    }

    /// Returns the values found by the search, or an empty list if there was no search.
    pub fn solved_values(&self) -> Vec<SolvedValue> {
        self.solutions.iter().flat_map(Solutions::values).collect()
    }

    /// Returns the indices of candidates with the given status.
    pub fn with_status(&self, status: Status) -> Vec<usize> {
        let candidates = self.candidates.iter();
        candidates
            .positions(|candidate| candidate.assessment.status() == status)
            .collect()
    }

    /// Returns the failing or inconclusive candidates that would beat every winner if they passed.
    pub fn rivals(&self) -> Vec<usize> {
        let is_ahead_of_chosen = |&case: &usize| {
            let mut chosen = self.chosen.iter();
            chosen.all(|&best| self.is_ahead(case, best))
        };
        let cases = 0..self.candidates.len();
        cases
            .filter(|&case| self.candidates[case].assessment.status() != Status::Pass)
            .filter(is_ahead_of_chosen)
            .collect()
    }

    /// Returns a candidate's objective value, negated when maximizing so that lower is always
    /// better. Returns `None` if the value is missing or could be arbitrarily bad.
    pub fn cost(&self, case: usize) -> Option<f64> {
        Some(self.objective?.cost(self.ranked_value(case)?.value()))
    }

    fn ranked_value(&self, case: usize) -> Option<&MetricValue> {
        let value = self.candidates[case].assessment.objective_value()?;
        let is_open_ended = self.objective?.minimize && value.is_unbounded();
        (!is_open_ended).then_some(value)
    }

    /// Returns true if `case` is significantly better than `other` on the objective.
    fn is_ahead(&self, case: usize, other: usize) -> bool {
        let values = self.ranked_value(case).zip(self.ranked_value(other));
        values
            .zip(self.objective)
            .is_some_and(|((a, b), objective)| {
                objective.cost(a.value()) < objective.cost(b.value())
                    && are_different(objective.selector.metric, a, b)
            })
    }

    fn choose(&self) -> Vec<usize> {
        if let Some(solutions) = &self.solutions {
            let solved = solutions
                .all
                .iter()
                .filter(|solution| solution.status == Status::Pass);
            return solved.filter_map(Solution::case).collect();
        }

        let mut passing = self.with_status(Status::Pass);
        passing.retain(|&case| self.cost(case).is_some());

        let cost = |&case: &usize| self.cost(case).unwrap_or(f64::INFINITY);
        passing.sort_by(|a, b| cost(a).total_cmp(&cost(b)));

        // Stop at the first clear loser. Otherwise, an even worse case could tie for best just by
        // having a wide confidence interval.
        let winners = passing
            .iter()
            .take_while(|&&case| !self.is_ahead(passing[0], case));
        winners.copied().sorted().collect()
    }

    fn conclude(&self) -> Option<Status> {
        if self.thresholds().is_empty() {
            return None;
        }

        let statuses: Vec<Status> = match &self.solutions {
            Some(solutions) => solutions
                .all
                .iter()
                .map(|solution| solution.status)
                .collect(),
            None => self
                .candidates
                .iter()
                .map(|candidate| candidate.assessment.status())
                .collect(),
        };
        let status = if self.each_must_pass {
            statuses.into_iter().max()
        } else {
            statuses.into_iter().min()
        }?;

        if status != Status::Pass || self.objective.is_none() {
            return Some(status);
        }

        let is_inconclusive =
            |&case: &usize| self.candidates[case].assessment.status() == Status::Inconclusive;
        if self.chosen.is_empty() || self.rivals().iter().any(is_inconclusive) {
            return Some(Status::Inconclusive);
        }
        Some(Status::Pass)
    }
}
