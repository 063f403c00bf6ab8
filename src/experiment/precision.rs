//! Adds trials until estimates are as precise as requested.

use super::gates::selected;
use super::summary::rows_for_gates;
use super::{CaseTrials, EVERYWHERE, Row};
use edgelag_core::case::Precision;

/// How often a run with a precision analyses its trials at most. Their number doubles in between.
pub const MAX_ANALYSES: u32 = 5;

/// The headline figures: operation, metric and statistic.
const HEADLINES: [[&str; 3]; 3] = [
    ["read", "stale_rate", "rate"],
    ["read", "latency", "p50"],
    ["read", "latency", "p99"],
];

/// Whether there are intervals, and all are as narrow as requested. Headline figures without an
/// interval need a longer horizon, not more trials, and are ignored, as are relative widths of 0.
pub fn is_precise(precision: &Precision, outcome: &CaseTrials) -> bool {
    let rows = rows_for_gates(outcome);
    let is_headline = |row: &&Row| {
        let has_interval = row.location == EVERYWHERE && row.estimate.interval.is_some();
        has_interval && HEADLINES.contains(&[row.op, row.metric, row.stat])
    };
    let wanted = match &precision.rows {
        Some(selection) => selected(selection, &rows),
        None => rows.iter().filter(is_headline).collect(),
    };
    !wanted.is_empty()
        && wanted.iter().map(|row| row.estimate).all(|estimate| {
            let value = estimate.value;
            let allowed = precision.half_width * if precision.is_relative { value } else { 1.0 };
            let is_narrow = |(lo, hi): (f64, f64)| (hi - value).max(value - lo) <= allowed;
            allowed == 0.0 || estimate.interval.is_some_and(is_narrow)
        })
}
