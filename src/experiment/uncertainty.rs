//! How estimates vary between realisations, and from which uncertain inputs.

use std::collections::BTreeMap;

use super::{CaseTrials, EVERYWHERE, Row};
use edgelag_core::case::UncertainInput;
use edgelag_core::stats::{ExplainedShare, explained_shares};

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

/// The trials one by one; none without uncertain inputs.
pub(super) fn each_realisation<'a>(
    outcome: &CaseTrials<'a>,
) -> impl Iterator<Item = CaseTrials<'a>> {
    outcome
        .one_by_one()
        .take(if outcome.case.uncertainty.inputs.is_empty() {
            0
        } else {
            usize::MAX
        })
}

/// The estimates of a case. With uncertain inputs, each is the mean of its values in the
/// realisations, so a realisation with more traffic does not count more. Maxima and times until
/// recovery, which may be infinite, are those of all trials together.
pub(super) fn mean_over_realisations(
    outcome: &CaseTrials,
    estimate: impl Fn(&CaseTrials) -> Vec<Row>,
) -> Vec<Row> {
    let realisations: Vec<Row> = each_realisation(outcome)
        .flat_map(|realisation| estimate(&realisation))
        .collect();
    let mut values: BTreeMap<[&str; 5], Vec<f64>> = BTreeMap::new();
    for row in &realisations {
        values
            .entry(row.key())
            .or_default()
            .push(row.estimate.value);
    }
    let mut rows = estimate(outcome);
    for row in rows
        .iter_mut()
        .filter(|row| row.stat != "max" && row.spread.censored.is_none())
    {
        let values = values.get(&row.key()).cloned().unwrap_or_default();
        if values.iter().any(|value| *value != row.estimate.value) {
            row.change(|sampled| sampled.with_values(&values));
        }
    }
    rows
}

/// The estimates over all locations that have a value for each trial; none without uncertain
/// inputs, or with fewer than ten trials.
pub(super) fn sensitivities(outcome: &CaseTrials, rows: &[Row]) -> Vec<Sensitivity> {
    let inputs = &outcome.case.uncertainty.inputs;
    let of_trials = |input: &UncertainInput| {
        outcome
            .numbers
            .iter()
            .map(|&trial| input.numbers[trial as usize])
            .collect()
    };
    let numbers: Vec<Vec<f64>> = inputs.iter().map(of_trials).collect();
    let has_values = |row: &&Row| {
        row.location == EVERYWHERE && row.spread.deviations.len() == outcome.numbers.len()
    };
    let sensitivity = |row: &Row| {
        let shares = explained_shares(&row.spread.deviations, &numbers).into_iter();
        let mut deviations = row.spread.deviations.clone();
        deviations.sort_by(f64::total_cmp);
        let tenth = deviations.len() / 10;
        let [low, high] =
            [tenth, deviations.len() - 1 - tenth].map(|at| row.estimate.value + deviations[at]);
        Sensitivity {
            row: row.clone(),
            range: (low, high),
            inputs: shares
                .map(|ExplainedShare { input, share }| (inputs[input].path.clone(), share))
                .collect(),
        }
    };
    rows.iter()
        .filter(|_| !inputs.is_empty() && outcome.trials.len() >= 10)
        .filter(has_values)
        .map(sensitivity)
        .collect()
}
