//! Picks the log-spaced times at which to evaluate a duration CDF.

use edgelag_base::math::{log10, pow};
use edgelag_sim::counters::Fraction;
use edgelag_stats::{Histogram, Resolution};

use crate::trials::per_trial;

const POINTS_PER_DECADE: f64 = 30.0;
const MAX_DECADES: f64 = 6.0;
/// Durations below this cutoff are treated as zero.
const MIN_NANOS: u64 = 1_000;

/// Returns log-spaced times, in nanoseconds, that span the recorded durations, ignoring any below
/// `MIN_NANOS`. If the range exceeds six orders of magnitude, the grid covers only the top six.
///
/// Each time is rounded up to a histogram bucket boundary, where cumulative counts are exact.
pub(super) fn grid(trials: &[&Histogram]) -> Vec<u64> {
    let Some(largest) = trials.iter().filter_map(|trial| trial.max()).max() else {
        return Vec::new();
    };
    let smallest = trials
        .iter()
        .filter_map(|trial| smallest_positive(trial))
        .min()
        .unwrap_or(MIN_NANOS);

    let last_step = grid_step(largest).ceil();
    let first_step = grid_step(smallest)
        .floor()
        .max(last_step - MAX_DECADES * POINTS_PER_DECADE);

    let mut times = Vec::new();
    for step in first_step as i64..=last_step as i64 {
        let nanos = pow(10.0, step as f64 / POINTS_PER_DECADE);
        times.push(Resolution::Fine.bucket_max(nanos as u64));
    }
    times.dedup();
    times
}

fn smallest_positive(histogram: &Histogram) -> Option<u64> {
    histogram
        .buckets()
        .map(|bucket| bucket.value)
        .find(|&value| value >= MIN_NANOS)
}

/// Converts a duration to a fractional step on the log scale, where step 0 is 1 ns. Clamps the
/// duration to at least `MIN_NANOS`.
fn grid_step(nanos: u64) -> f64 {
    log10(nanos.max(MIN_NANOS) as f64) * POINTS_PER_DECADE
}

/// A CDF point: the fraction of values at or below `nanos` in each trial.
pub(super) struct GridPoint {
    pub(super) nanos: u64,
    pub(super) by_trial: Vec<Fraction>,
}

/// Evaluates each trial's CDF at every time on the [`grid`].
pub(super) fn counts_on_grid(trials: &[&Histogram]) -> Vec<GridPoint> {
    let times = grid(trials);
    let cumulative = per_trial(trials, |trial| {
        (trial.count_up_to_each(&times), trial.count())
    });

    let mut points = Vec::with_capacity(times.len());
    for (index, nanos) in times.into_iter().enumerate() {
        let by_trial = per_trial(&cumulative, |(up_to, total)| Fraction {
            hits: up_to[index],
            of: *total,
        });
        points.push(GridPoint { nanos, by_trial });
    }
    points
}
