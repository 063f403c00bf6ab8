//! Finds the best point of a sweep that meets all gates, and concentrates trials on the points that
//! matter.
//!
//! The method is successive halving. All points get a few trials. Points that fail a gate get no
//! more, nor do points that are significantly worse than a point that meets all gates, for as long
//! as that point meets them. The other points get twice as many trials in each round, up to the
//! requested number. All points use the same random numbers, so objectives are compared trial by
//! trial. With uncertain inputs, all points get all trials.

mod objective;
mod regret;

use std::collections::BTreeMap;

use super::gates::{GateResult, GateVerdict, evaluate_gates, overall_verdict};
use super::leaders::beats;
use crate::summary::{CaseSummary, Row};
use crate::trials::{CaseTrials, Plan, TrialId};
use edgelag_core::case::{GateOperator, Objective};
use edgelag_core::stats::{InterimAnalyses, SampledEstimate};
use objective::{is_worse, minimised, worst_first};
pub use regret::Regret;
use regret::{costs, set_regrets};

/// The result of the search.
#[derive(Clone, Debug)]
pub struct SearchResult {
    /// The objective.
    pub objective: Objective,
    /// All points, in the order of the cases.
    pub points: Vec<Point>,
    /// The answer.
    pub answer: Solution,
    /// The maximum number of interim analyses of a point. Intervals of objectives and gates are
    /// widened so that the confidence over all analyses is 95 %.
    pub analyses: InterimAnalyses,
}

/// The answer of the search.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Solution {
    /// This point meets all gates, and no other point is known to be better.
    Best(usize),
    /// More trials or a longer horizon are needed.
    Open,
    /// No point meets all gates; this one is the closest, by [`distance_to_gates`].
    Infeasible(usize),
}

/// A point of the sweep.
#[derive(Clone, Debug)]
pub struct Point {
    /// The label of its case.
    pub case: String,
    /// The number of its trials.
    pub trials: u32,
    /// The estimate of the objective, for `location="each"` at the worst location; `None` if the
    /// results have no such row.
    pub objective: Option<Row>,
    /// The estimates of the objective at the other locations, for `location="each"`.
    pub other_locations: Vec<Row>,
    /// The verdicts of its gates.
    pub gates: Vec<GateResult>,
    /// The status.
    pub status: PointStatus,
    /// Whether it is on the Pareto front of the objective and the metrics of the gates.
    pub on_front: bool,
    /// How it does if the forecast is wrong; `None` if all inputs are certain.
    pub regret: Option<Regret>,
    /// See [`costs`]; empty if all inputs are certain.
    costs: Vec<Option<f64>>,
}

/// The status of a point.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PointStatus {
    /// Meets all gates and has the best objective of all such points.
    Best,
    /// Meets all gates; no significant difference from the best point.
    Feasible,
    /// A gate or the objective is inconclusive.
    Open,
    /// Significantly worse than this other point, which meets all gates.
    Worse(usize),
    /// Fails a gate.
    Infeasible,
}

impl PointStatus {
    /// The name in tables.
    pub fn name(self) -> &'static str {
        match self {
            PointStatus::Best => "best",
            PointStatus::Feasible => "feasible",
            PointStatus::Open => "inconclusive",
            PointStatus::Worse(_) => "worse",
            PointStatus::Infeasible => "infeasible",
        }
    }
}

/// The trials of the first round; fewer are rarely conclusive.
const FIRST_TRIALS: u32 = 4;

/// The search for the best point of a plan. It requests trials and analyses them; the caller runs
/// them.
pub struct Search<'p> {
    plan: &'p Plan<'p>,
    objective: &'p Objective,
    points: Vec<Point>,
    /// The trials of each remaining point after this round.
    target_trials: u32,
    analyses: InterimAnalyses,
}

impl<'p> Search<'p> {
    /// Starts the search without trials.
    pub fn new(plan: &'p Plan<'p>, objective: &'p Objective) -> Search<'p> {
        let points = plan.cases.iter().map(|case| Point {
            case: case.label.clone(),
            trials: 0,
            objective: None,
            other_locations: Vec::new(),
            gates: Vec::new(),
            status: PointStatus::Open,
            on_front: false,
            regret: None,
            costs: Vec::new(),
        });
        let max_trials = plan.cases.iter().map(|case| case.trials).max().unwrap_or(0);
        Search {
            plan,
            objective,
            points: points.collect(),
            target_trials: FIRST_TRIALS,
            analyses: count_analyses(max_trials),
        }
    }

    /// The trials of each point after this round; `None` if no point needs more.
    pub fn next_trials(&self) -> Option<Vec<Vec<TrialId>>> {
        let jobs = |case| {
            (0..self.trials_after(case))
                .map(move |trial| TrialId { case, trial })
                .collect()
        };
        let needs_trials = |case: &usize| self.trials_after(*case) > self.points[*case].trials;
        let cases = 0..self.points.len();
        cases
            .clone()
            .any(|case| needs_trials(&case))
            .then(|| cases.map(jobs).collect())
    }

    fn trials_after(&self, case: usize) -> u32 {
        let Point { trials, status, .. } = self.points[case];
        // A point that is excluded on average may be the best in some futures.
        let is_needed = is_candidate(status) || self.is_uncertain();
        if is_needed {
            self.target_trials.min(self.plan.cases[case].trials)
        } else {
            trials
        }
    }

    /// Analyses the points that have new trials; `read` returns the trials of a point.
    ///
    /// # Errors
    /// The errors of `read`.
    pub fn analyse<E>(
        &mut self,
        read: impl Fn(&[TrialId]) -> Result<CaseTrials<'p>, E>,
    ) -> Result<(), E> {
        for jobs in self.next_trials().into_iter().flatten() {
            let Some(&TrialId { case, .. }) = jobs.first() else {
                continue;
            };
            let point = &mut self.points[case];
            if jobs.len() > point.trials as usize {
                point.update(
                    &CaseTrials {
                        analyses: self.analyses,
                        ..read(&jobs)?
                    },
                    self.objective,
                );
            }
        }
        reset_status(&mut self.points);
        compare(&mut self.points, self.objective);
        self.target_trials = self.target_trials.saturating_mul(2);
        Ok(())
    }

    fn is_uncertain(&self) -> bool {
        self.plan
            .cases
            .iter()
            .any(|case| !case.uncertainty.inputs.is_empty())
    }

    /// Ends the search and returns the result.
    pub fn finish(mut self) -> SearchResult {
        mark_front(&mut self.points, self.objective);
        set_regrets(&mut self.points);
        let answer = answer(&self.points, self.objective);
        SearchResult {
            objective: self.objective.clone(),
            points: self.points,
            answer,
            analyses: self.analyses,
        }
    }
}

/// The maximum number of interim analyses of a point with `max_trials` trials.
fn count_analyses(max_trials: u32) -> InterimAnalyses {
    let mut trials = FIRST_TRIALS;
    let mut count = 1;
    while trials < max_trials {
        trials = trials.saturating_mul(2);
        count += 1;
    }
    InterimAnalyses::new(count)
}

impl Point {
    /// Evaluates the gates and the objective with the current trials.
    fn update(&mut self, outcome: &CaseTrials, objective: &Objective) {
        let summary = CaseSummary::for_gates(outcome);
        self.trials = outcome.trials.len() as u32;
        self.gates = evaluate_gates(outcome.case, self.trials, &summary);
        let mut estimates = worst_first(objective, &summary).into_iter().cloned();
        self.objective = estimates.next();
        self.other_locations = estimates.collect();
        self.costs = costs(outcome, objective);
    }

    /// All estimates of the objective, the worst first.
    pub fn objective_rows(&self) -> impl Iterator<Item = &Row> {
        self.objective.iter().chain(&self.other_locations)
    }

    /// The status without a comparison with other points.
    fn own_status(&self) -> PointStatus {
        match (overall_verdict(&self.gates), &self.objective) {
            // Where the objective has no value, no number of trials gives it one.
            (Some(GateVerdict::Fail), _) | (_, None) => PointStatus::Infeasible,
            (Some(GateVerdict::Inconclusive), _) => PointStatus::Open,
            // Without an interval, no other point can turn out worse.
            _ if self
                .objective_rows()
                .any(|row| row.estimate.interval.is_none()) =>
            {
                PointStatus::Open
            }
            (Some(GateVerdict::Pass) | None, Some(_)) => PointStatus::Feasible,
        }
    }
}

/// Sets the status of each point without a comparison. A worse point stays excluded as long as the
/// better one meets its gates.
fn reset_status(points: &mut [Point]) {
    let own_statuses: Vec<PointStatus> = points.iter().map(Point::own_status).collect();
    for (point, &own_status) in points.iter_mut().zip(&own_statuses) {
        match point.status {
            PointStatus::Worse(better) if own_statuses[better] == PointStatus::Feasible => {}
            _ => point.status = own_status,
        }
    }
}

fn is_candidate(status: PointStatus) -> bool {
    !matches!(status, PointStatus::Worse(_) | PointStatus::Infeasible)
}

/// Finds the best point that meets all gates, and the points that are significantly worse.
///
/// Only trials with the same numbers are compared, so a point that returns to the search must catch
/// up first. This also limits the interim analyses of a pair of points to those of each point.
fn compare(points: &mut [Point], objective: &Objective) {
    let best = points
        .iter()
        .enumerate()
        .filter(|(_, point)| point.status == PointStatus::Feasible)
        .filter_map(|(at, point)| Some((at, cost(point, objective)?)))
        .min_by(|a, b| a.1.total_cmp(&b.1));
    let Some((best, _)) = best else { return };
    points[best].status = PointStatus::Best;
    let of_best: Vec<SampledEstimate> = points[best].objective_rows().map(Row::sampled).collect();
    for point in points
        .iter_mut()
        .filter(|point| point.status != PointStatus::Best)
    {
        if is_candidate(point.status) && is_worse(point, &of_best, objective) {
            point.status = PointStatus::Worse(best);
        }
    }
}

/// The objective, negated if it is maximised: lower is better.
fn cost(point: &Point, objective: &Objective) -> Option<f64> {
    Some(minimised(
        point.objective.as_ref()?.estimate.value,
        objective,
    ))
}

fn answer(points: &[Point], objective: &Objective) -> Solution {
    let best = points
        .iter()
        .position(|point| point.status == PointStatus::Best);
    // An inconclusive point can be ignored if its estimate is worse than the best point, but not if
    // it is better.
    let may_be_better = |best: &Point| {
        let (best_cost, open) = (cost(best, objective), |point: &&Point| {
            point.status == PointStatus::Open
        });
        points
            .iter()
            .filter(open)
            .any(|point| cost(point, objective).is_none_or(|cost| Some(cost) < best_cost))
    };
    match best {
        Some(best) if !may_be_better(&points[best]) => Solution::Best(best),
        Some(_) => Solution::Open,
        None if points.iter().any(|point| is_candidate(point.status)) => Solution::Open,
        None => {
            let distances: Vec<f64> = points.iter().map(distance_to_gates).collect();
            let by_cost = |a: usize, b: usize| {
                let [a, b] = [a, b].map(|at| cost(&points[at], objective).unwrap_or(f64::INFINITY));
                a.total_cmp(&b)
            };
            let closest = (0..points.len()).min_by(|&a, &b| {
                distances[a]
                    .total_cmp(&distances[b])
                    .then_with(|| by_cost(a, b))
            });
            Solution::Infeasible(closest.unwrap_or(0))
        }
    }
}

/// How far a point is from meeting all gates: the sum of the distances from the bounds of all
/// failed gates, each relative to its bound. If a gate fails for several estimates, the estimate
/// farthest from the bound counts.
pub fn distance_to_gates(point: &Point) -> f64 {
    let mut farthest: BTreeMap<&str, f64> = BTreeMap::new();
    for (gate, distance) in point
        .gates
        .iter()
        .filter_map(|result| Some((&*result.gate.text, violation(result)?)))
    {
        let known = farthest.entry(gate).or_default();
        *known = known.max(distance);
    }
    farthest.values().sum()
}

/// How far a failed gate is from its bound, relative to it; `None` if the gate does not fail.
pub(super) fn violation(result: &GateResult) -> Option<f64> {
    let row = result
        .row
        .as_ref()
        .filter(|_| result.verdict == GateVerdict::Fail)?;
    let bound = result.gate.bound;
    Some((row.estimate.value - bound).abs() / if bound == 0.0 { 1.0 } else { bound.abs() })
}

/// Marks the Pareto front: the points that no other point [`beats`] in the objective and the
/// metrics of the gates.
fn mark_front(points: &mut [Point], objective: &Objective) {
    let dominates = |other: &Point, own: &Point| {
        let objectives = own.objective.as_ref().zip(other.objective.as_ref());
        let objectives = objectives.map(|(own, other)| (other, own, objective.minimise));
        let gates = own.gates.iter().filter_map(|result| {
            let less_is_better = match result.gate.operator {
                GateOperator::Greater | GateOperator::GreaterOrEqual => false,
                GateOperator::Less | GateOperator::LessOrEqual => true,
                GateOperator::Equal => result.gate.bound <= 0.0,
            };
            Some((
                same_metric(other, result)?,
                result.row.as_ref()?,
                less_is_better,
            ))
        });
        beats(objectives.into_iter().chain(gates))
    };
    let has_metrics =
        |own: &Point| own.objective.is_some() && own.gates.iter().all(|gate| gate.row.is_some());
    let on_front =
        |own: &Point| has_metrics(own) && !points.iter().any(|other| dominates(other, own));
    let marks: Vec<bool> = points.iter().map(on_front).collect();
    points
        .iter_mut()
        .zip(marks)
        .for_each(|(point, mark)| point.on_front = mark);
}

/// The row of another point with the same metric, namespace, location and operation.
pub(super) fn same_metric<'p>(point: &'p Point, gate: &GateResult) -> Option<&'p Row> {
    let expected = &gate.row.as_ref()?.key;
    let same_gate = point
        .gates
        .iter()
        .filter(|other| other.gate.text == gate.gate.text);
    same_gate
        .filter_map(|other| other.row.as_ref())
        .find(|row| row.key == *expected)
}

#[cfg(test)]
mod tests;
