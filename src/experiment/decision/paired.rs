//! Compares estimates of two cases over the trials that both have.

use std::cmp::Ordering;

use crate::summary::Row;
use edgelag_core::stats::{InterimAnalyses, SampledEstimate, interim_difference};

/// The order of two values over their common trials, which have the same random numbers; `Equal` if
/// the difference is not significant.
pub(super) fn significant_order(a: &Row, b: &Row) -> Ordering {
    let trials = a.estimate.trials.min(b.estimate.trials);
    let [a, b] = [a, b].map(|row| over_first(row, trials));
    match interim_difference(InterimAnalyses::ONE, &a, &b) {
        Some((lo, _)) if lo > 0.0 => Ordering::Less,
        Some((_, hi)) if hi < 0.0 => Ordering::Greater,
        _ => Ordering::Equal,
    }
}

/// A first-order approximation of the estimate from the first trials only.
pub(super) fn over_first(row: &Row, trials: u32) -> SampledEstimate {
    let mut sampled = row.sampled();
    let deviations = &mut sampled.variation.deviations;
    if deviations.len() > trials as usize {
        deviations.truncate(trials as usize);
        let shift = deviations.iter().sum::<f64>() / f64::from(trials.max(1));
        for deviation in deviations.iter_mut() {
            *deviation -= shift;
        }
        sampled.estimate.value += shift;
    }
    sampled.estimate.trials = trials;
    sampled
}
