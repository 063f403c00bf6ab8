//! Whether estimates are as precise as requested, so that a run needs no more trials.

use crate::summary::{CaseSummary, Row};
use crate::trials::CaseTrials;
use edgelag_core::case::{Measure, Precision};
use edgelag_core::stats::Estimate;

/// What a precision applies to if it names no metric.
const HEADLINES: [Measure; 3] = [Measure::STALE_READS, Measure::READ_P50, Measure::READ_P99];

/// Whether there are intervals, and all are as narrow as requested. Headline figures without an
/// interval need a longer horizon, not more trials, and are ignored, as are relative widths of 0.
pub fn is_precise(precision: &Precision, outcome: &CaseTrials) -> bool {
    let summary = CaseSummary::for_gates(outcome);
    let rows = match &precision.rows {
        Some(selection) => summary.selected(selection),
        None => headlines_with_interval(&summary),
    };

    !rows.is_empty() && rows.iter().all(|row| is_narrow(&row.estimate, precision))
}

fn headlines_with_interval(summary: &CaseSummary) -> Vec<&Row> {
    HEADLINES
        .into_iter()
        .flat_map(|measure| summary.overall(measure))
        .filter(|row| row.estimate.interval.is_some())
        .collect()
}

fn is_narrow(estimate: &Estimate, precision: &Precision) -> bool {
    let allowed = if precision.is_relative {
        precision.half_width * estimate.value
    } else {
        precision.half_width
    };
    if allowed == 0.0 {
        return true;
    }

    let Some((low, high)) = estimate.interval else {
        return false;
    };
    let wider_side = (high - estimate.value).max(estimate.value - low);
    wider_side <= allowed
}
