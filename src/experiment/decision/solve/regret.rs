//! How each point does in each realisation, if inputs are uncertain.

use super::{Point, minimised, worst_first};
use crate::decision::gates::{GateResult, evaluate_gates, holds};
use crate::summary::CaseSummary;
use crate::trials::CaseTrials;
use edgelag_core::case::Objective;

/// How a point does if the forecast is wrong.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Regret {
    /// The share of the realisations in which it meets all gates.
    pub meets_gates: f64,
    /// The share of the realisations in which it is the best point that meets all gates.
    pub is_best: f64,
    /// How much worse it is than that point, in the unit of the objective: the mean over the
    /// realisations in which it meets all gates; 0 if there are none.
    pub mean: f64,
}

/// The objective of a point in each realisation, lower is better; `None` if the point fails a gate
/// there, or never gets a value.
pub(super) fn costs(outcome: &CaseTrials, objective: &Objective) -> Vec<Option<f64>> {
    let cost = |realisation: CaseTrials| {
        let summary = CaseSummary::for_gates(&realisation);
        let is_met = |result: &GateResult| {
            result
                .row
                .as_ref()
                .is_some_and(|row| holds(&result.gate, row.estimate.value))
        };
        let meets_gates = evaluate_gates(outcome.case, 1, &summary).iter().all(is_met);
        let row = worst_first(objective, &summary)
            .into_iter()
            .next()
            .filter(|_| meets_gates)?;
        Some(minimised(row.estimate.value, objective)).filter(|cost| cost.is_finite())
    };
    outcome.realisations().map(cost).collect()
}

/// Sets the regret of each point; none without uncertain inputs.
pub(super) fn set_regrets(points: &mut [Point]) {
    let trials = points
        .iter()
        .map(|point| point.costs.len())
        .max()
        .unwrap_or(0);
    let lowest = |trial: usize| {
        points
            .iter()
            .filter_map(|point| *point.costs.get(trial)?)
            .min_by(f64::total_cmp)
    };
    let lowest: Vec<Option<f64>> = (0..trials).map(lowest).collect();
    for point in points.iter_mut().filter(|point| !point.costs.is_empty()) {
        let regrets = point
            .costs
            .iter()
            .zip(&lowest)
            .filter_map(|(cost, lowest)| Some((*cost)? - (*lowest)?));
        let regrets: Vec<f64> = regrets.collect();
        let share = |count: usize| count as f64 / point.costs.len() as f64;
        point.regret = Some(Regret {
            meets_gates: share(regrets.len()),
            is_best: share(regrets.iter().filter(|regret| **regret == 0.0).count()),
            mean: regrets.iter().sum::<f64>() / regrets.len().max(1) as f64,
        });
    }
}
