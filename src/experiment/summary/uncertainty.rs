//! How estimates vary between realisations, and from which uncertain inputs.

use rustc_hash::FxHashMap;

use edgelag_core::case::{Stat, UncertainInput};
use edgelag_core::stats::{ExplainedShare, explained_shares};

use super::row::{Row, RowKey};
use crate::trials::{CaseTrials, per_trial};

/// With fewer trials, there is no lowest and highest tenth of the realisations.
const MIN_TRIALS_FOR_SENSITIVITY: usize = 10;

/// An estimate in the realisations that the trials drew.
#[derive(Clone, PartialEq, Debug)]
pub struct Sensitivity {
    /// The estimate.
    pub row: Row,
    /// The range of its values in single realisations, without the lowest and the highest tenth.
    pub range: (f64, f64),
    /// The uncertain inputs with their shares of the variance between trials, the largest first.
    /// The rest is chance, or the joint effect of several inputs.
    pub inputs: Vec<(String, f64)>,
}

/// The estimates of a case. With uncertain inputs, a realisation with more traffic does not count
/// more: each rate and mean is the mean of its values in the realisations, and percentiles are
/// pooled with equal weights. Maxima, lower bounds and times until recovery, which may be infinite,
/// are those of all trials together.
pub(super) fn mean_over_realisations(
    outcome: &CaseTrials,
    estimate: impl Fn(&CaseTrials) -> Vec<Row>,
) -> Vec<Row> {
    let values_by_key = values_in_realisations(outcome, &estimate);

    let mut rows = estimate(outcome);
    for row in &mut rows {
        if row.stat() == Stat::Max
            || row.stat().quantile().is_some()
            || row.estimate.is_lower_bound()
        {
            continue;
        }
        if let Some(values) = values_by_key.get(&row.key)
            && values.iter().any(|&value| value != row.estimate.value)
        {
            row.change(|sampled| sampled.with_values(values));
        }
    }
    rows
}

/// The value of each estimate in each realisation that has one, in the order of the trials.
fn values_in_realisations(
    outcome: &CaseTrials,
    estimate: impl Fn(&CaseTrials) -> Vec<Row>,
) -> FxHashMap<RowKey, Vec<f64>> {
    let mut values_by_key: FxHashMap<RowKey, Vec<f64>> = FxHashMap::default();
    for realisation in outcome.realisations() {
        for row in estimate(&realisation) {
            values_by_key
                .entry(row.key)
                .or_default()
                .push(row.estimate.value);
        }
    }
    values_by_key
}

/// The sensitivities of those `rows` that `estimate` gives a finite value in each realisation,
/// except maxima; none without uncertain inputs, or with fewer than ten trials.
pub(super) fn sensitivities(
    outcome: &CaseTrials,
    rows: &[Row],
    estimate: impl Fn(&CaseTrials) -> Vec<Row>,
) -> Vec<Sensitivity> {
    let inputs = &outcome.case.uncertainty.inputs;
    if inputs.is_empty() || outcome.trials.len() < MIN_TRIALS_FOR_SENSITIVITY {
        return Vec::new();
    }

    let mut drawn = Vec::new();
    for input in inputs {
        drawn.push(per_trial(&outcome.numbers, |&trial| {
            input.numbers[trial as usize]
        }));
    }

    let values_by_key = values_in_realisations(outcome, estimate);
    let mut sensitivities = Vec::new();
    for row in rows {
        if let Some(values) = values_by_key.get(&row.key)
            && values.len() == outcome.trials.len()
            && values.iter().all(|value| value.is_finite())
            && row.stat() != Stat::Max
            && !row.estimate.is_lower_bound()
        {
            sensitivities.push(sensitivity(row, values, inputs, &drawn));
        }
    }
    sensitivities
}

/// `values` has the value of the row in each trial, and `drawn` the same for each input.
fn sensitivity(
    row: &Row,
    values: &[f64],
    inputs: &[UncertainInput],
    drawn: &[Vec<f64>],
) -> Sensitivity {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let tenth = sorted.len() / 10;
    let range = (sorted[tenth], sorted[sorted.len() - 1 - tenth]);

    // Equal values differ from their mean by rounding, which no input explains.
    let mut shares = Vec::new();
    if sorted.first() != sorted.last() {
        let mean = values.iter().sum::<f64>() / values.len() as f64;
        let deviations = per_trial(values, |value| value - mean);
        for ExplainedShare { input, share } in explained_shares(&deviations, drawn) {
            shares.push((inputs[input].path.clone(), share));
        }
    }

    Sensitivity {
        row: row.clone(),
        range,
        inputs: shares,
    }
}
