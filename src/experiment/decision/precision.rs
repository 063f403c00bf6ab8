//! Decides whether the figures of a case are as precise as `--until` requests.

use edgelag_model::case::{Figure, Precision};

use super::figures::{FigureValue, Figures};
use crate::summary::CaseSummary;
use crate::trials::CaseTrials;

/// The figures that count if the precision names none.
const MAIN_FIGURES: [Figure; 4] = [
    Figure::FlowFailures,
    Figure::StaleRate,
    Figure::READ_P50,
    Figure::READ_P99,
];

/// Whether there are intervals, and all are as narrow as requested, in each selected namespace and
/// city. Main figures without an interval are ignored.
pub fn is_precise(precision: &Precision, outcome: &CaseTrials) -> bool {
    let summary = CaseSummary::for_goals(outcome);
    let figures = Figures::new(outcome.case, &summary);

    let mut values: Vec<FigureValue> = Vec::new();
    if precision.selections.is_empty() {
        for figure in MAIN_FIGURES {
            values.extend(figures.parts(&figure.into()).into_iter().flatten());
        }
        values.retain(|value| value.estimate.interval.is_some());
    }
    for selection in &precision.selections {
        values.extend(figures.parts(selection).into_iter().flatten());
    }

    !values.is_empty() && values.iter().all(|value| is_narrow(value, precision))
}

fn is_narrow(value: &FigureValue, precision: &Precision) -> bool {
    let estimate = value.estimate;
    let allowed = if precision.is_relative {
        precision.half_width * estimate.value
    } else {
        precision.half_width
    };

    // No number of trials gives a relative precision around 0.
    if allowed == 0.0 {
        return true;
    }
    estimate
        .interval
        .is_some_and(|(low, high)| (high - estimate.value).max(estimate.value - low) <= allowed)
}
