//! Builds latency percentile curves.

use std::iter::zip;

use edgelag_base::math::{log10, pow};
use edgelag_model::case::{OpLabel, Stat};
use edgelag_model::workload::OpKind;
use edgelag_sim::counters::LocationCounters;
use edgelag_stats::weighted_quantiles;

use super::CurvePoint;
use crate::trials::{EffectiveSample, per_trial};

/// Returns a namespace-wide latency curve for each operation kind that got at least one response.
pub(super) fn overall(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<(OpKind, Vec<CurvePoint>)> {
    const POINTS_PER_NINE: f64 = 25.0;

    by_operation(trial_counters, sample, POINTS_PER_NINE)
}

/// Returns one location's latency curves, at a lower resolution than `overall`.
pub(super) fn for_location(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
) -> Vec<(OpKind, Vec<CurvePoint>)> {
    const POINTS_PER_NINE: f64 = 4.0;

    by_operation(trial_counters, sample, POINTS_PER_NINE)
}

fn by_operation(
    trial_counters: &[&LocationCounters],
    sample: &EffectiveSample,
    points_per_nine: f64,
) -> Vec<(OpKind, Vec<CurvePoint>)> {
    let mut curves = Vec::new();
    for op in OpKind::ALL {
        let latencies = per_trial(trial_counters, |counters| &counters.op(op).latency);
        let count: u64 = latencies.iter().map(|trial| trial.count()).sum();
        if count == 0 {
            continue;
        }

        let weight = sample.for_op(OpLabel::Op(op)).weight();
        let levels = quantile_levels(count as f64 / weight, points_per_nine);
        let points = zip(&levels, weighted_quantiles(&latencies, weight, &levels))
            .map(|(&q, nanos)| CurvePoint {
                at: q,
                estimate: nanos.estimate.in_unit(1e9),
            })
            .collect();
        curves.push((op, points));
    }
    curves
}

/// Returns the quantile levels to plot for `count` samples, in ascending order.
///
/// The levels are evenly spaced in nines (90%, 99%, …), with the summary's percentiles added. They
/// stop when only ten samples remain in the tail, but always reach the median.
fn quantile_levels(count: f64, points_per_nine: f64) -> Vec<f64> {
    const TAIL_VALUES: f64 = 10.0;
    /// Quantile levels this close to a summary percentile count as duplicates.
    const TOLERANCE: f64 = 1e-12;

    let max_level = (1.0 - TAIL_VALUES / count).max(0.5) + TOLERANCE;
    let mut levels: Vec<f64> = Stat::ALL.into_iter().filter_map(Stat::quantile).collect();
    levels.retain(|&q| q <= max_level);
    let percentiles = levels.clone();

    let nines = log10(count / TAIL_VALUES).max(log10(2.0));
    for step in 0..=(nines * points_per_nine) as u32 {
        let q = 1.0 - pow(10.0, -f64::from(step) / points_per_nine);
        if percentiles
            .iter()
            .all(|other| (other - q).abs() > TOLERANCE)
        {
            levels.push(q);
        }
    }

    levels.sort_by(f64::total_cmp);
    levels
}
