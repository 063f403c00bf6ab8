//! Whether a run passes, and which of its cases is the best.

use itertools::Itertools;

use edgelag_model::case::{MetricSelector, Objective, Threshold};
use edgelag_scenario::Scenario;

use super::candidate::{Candidate, CaseResults};
use super::checks::Status;
use super::difference::are_different;
use super::metrics::MetricValue;
use super::search::{Solution, Solutions, SolvedValue};

/// The conclusion of a run, as data. Its numbers of cases are positions in `candidates`.
#[derive(Clone, Debug)]
pub struct Decision<'a> {
    /// The cases that have results, in the order of the scenario.
    pub candidates: Vec<Candidate<'a>>,
    /// The metric by which to choose.
    pub objective: Option<&'a Objective>,
    /// What a search for a setting has found.
    pub solutions: Option<Solutions>,
    /// The solutions of a search, or else the cases that pass and tie for the best objective.
    pub chosen: Vec<usize>,
    /// Whether the run passes; `None` without thresholds.
    pub verdict: Option<Status>,
    /// Whether the cases are separate checks, so that the worst is the outcome. Otherwise they are
    /// alternatives, and the best is.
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

        // The placements that are no cases have had one trial at most, which rules out none of
        // them.
        if scenario.placements.is_some() && decision.verdict == Some(Status::Fail) {
            decision.verdict = Some(Status::Inconclusive);
        }
        decision
    }

    /// The thresholds of all cases, each once. Variants can have their own.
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

    /// The metrics of `show` in all cases, each once.
    pub fn shown_metrics(&self) -> Vec<&'a MetricSelector> {
        let selectors = self
            .candidates
            .iter()
            .flat_map(|candidate| &candidate.case().featured_metrics);
        selectors.unique().collect()
    }

    /// The values that a search has found; none without a search.
    pub fn solved_values(&self) -> Vec<SolvedValue> {
        self.solutions.iter().flat_map(Solutions::values).collect()
    }

    /// The cases with this status.
    pub fn with_status(&self, status: Status) -> Vec<usize> {
        let candidates = self.candidates.iter();
        candidates
            .positions(|candidate| candidate.assessment.status() == status)
            .collect()
    }

    /// The cases that would be chosen in place of the chosen ones, if only they passed.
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

    /// The objective of a case, negated if it is maximized; `None` if it may be arbitrarily bad.
    pub fn cost(&self, case: usize) -> Option<f64> {
        Some(self.objective?.cost(self.ranked_value(case)?.value()))
    }

    fn ranked_value(&self, case: usize) -> Option<&MetricValue> {
        let value = self.candidates[case].assessment.objective_value()?;
        let is_open_ended = self.objective?.minimize && value.is_unbounded();
        (!is_open_ended).then_some(value)
    }

    /// Whether a case has a clearly better objective than another.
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

        // A wide interval must not carry a case past one that is clearly behind.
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
