//! How estimates vary between realisations, and from which uncertain inputs.

use rustc_hash::FxHashMap;

use super::row::{Row, RowKey};
use crate::trials::{CaseTrials, per_trial};
use edgelag_core::case::{Stat, UncertainInput};
use edgelag_core::stats::{ExplainedShare, explained_shares};

/// With fewer trials, there is no lowest and highest tenth of the realisations.
const MIN_TRIALS_FOR_SENSITIVITY: usize = 10;

/// An estimate in the realisations that the trials drew.
#[derive(Clone, PartialEq, Debug)]
pub struct Sensitivity {
    /// The estimate.
    pub row: Row,
    /// The range of its values without the lowest and the highest tenth.
    pub range: (f64, f64),
    /// The uncertain inputs with their shares of the variance between trials, the largest first.
    /// The rest is chance, or the joint effect of several inputs.
    pub inputs: Vec<(String, f64)>,
}

/// The estimates of a case. With uncertain inputs, each is the mean of its values in the
/// realisations, so a realisation with more traffic does not count more. Maxima, lower bounds and times until
/// recovery, which may be infinite, are those of all trials together.
pub(super) fn mean_over_realisations(
    outcome: &CaseTrials,
    estimate: impl Fn(&CaseTrials) -> Vec<Row>,
) -> Vec<Row> {
    let mut values_by_key: FxHashMap<RowKey, Vec<f64>> = FxHashMap::default();
    for realisation in outcome.realisations() {
        for row in estimate(&realisation) {
            values_by_key
                .entry(row.key)
                .or_default()
                .push(row.estimate.value);
        }
    }

    let mut rows = estimate(outcome);
    for row in &mut rows {
        if row.stat() == Stat::Max
            || row.variation.censored.is_some()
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

/// The estimates over all locations that have a value for each trial; none without uncertain
/// inputs, or with fewer than ten trials.
pub(super) fn sensitivities(outcome: &CaseTrials, rows: &[Row]) -> Vec<Sensitivity> {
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

    rows.iter()
        .filter(|row| row.is_overall() && row.variation.deviations.len() == outcome.trials.len())
        .map(|row| sensitivity(row, inputs, &drawn))
        .collect()
}

/// `drawn` has, for each input, its number in each trial.
fn sensitivity(row: &Row, inputs: &[UncertainInput], drawn: &[Vec<f64>]) -> Sensitivity {
    let mut shares = Vec::new();
    for ExplainedShare { input, share } in explained_shares(&row.variation.deviations, drawn) {
        shares.push((inputs[input].path.clone(), share));
    }

    let mut deviations = row.variation.deviations.clone();
    deviations.sort_by(f64::total_cmp);
    let tenth = deviations.len() / 10;
    let low = row.estimate.value + deviations[tenth];
    let high = row.estimate.value + deviations[deviations.len() - 1 - tenth];

    Sensitivity {
        row: row.clone(),
        range: (low, high),
        inputs: shares,
    }
}
