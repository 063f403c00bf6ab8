//! When two values of a metric differ.

use edgelag_model::case::{MetricKey, Polarity, Unit};
use edgelag_stats::{Outcomes, difference};

use super::metrics::MetricValue;
use super::rounding::RESOLUTION;

/// Two values differ only if their gap exceeds this share of the smaller one.
const MIN_GAP: f64 = 0.05;

/// Returns true if two values clearly differ: their gap exceeds 5%, and either their intervals
/// don't overlap or the interval of their difference excludes zero.
pub fn are_different(metric: MetricKey, a: &MetricValue, b: &MetricValue) -> bool {
    let (low, high) = difference_range(metric, a, b);
    let ((a_low, a_high), (b_low, b_high)) =
        (plausible_range(metric, a), plausible_range(metric, b));
    let are_disjoint = a_high < b_low || b_high < a_low;
    (low > 0.0 || high < 0.0 || are_disjoint) && has_gap(metric, a.value(), b.value())
}

/// Whether more trials may show that two values differ, although they do not so far.
pub(super) fn may_differ(metric: MetricKey, a: &MetricValue, b: &MetricValue) -> bool {
    let (low, high) = difference_range(metric, a, b);
    let may_have_gap = |gap: f64| has_gap(metric, a.value(), (a.value() + gap).max(0.0));
    // The interval of a maximum ends at a bound, which no trial moves.
    !metric.is_maximum()
        && !are_different(metric, a, b)
        && (may_have_gap(low) || may_have_gap(high))
}

/// The interval of `b` − `a`. Cases share their random numbers, so their trials are compared in
/// pairs. Values that have none for each trial, such as maxima, are compared by their own
/// intervals.
fn difference_range(metric: MetricKey, a: &MetricValue, b: &MetricValue) -> (f64, f64) {
    /// With fewer, the trials can agree on a rare event by chance.
    const MANY_TRIALS: u32 = 10;

    // The bound on unseen events is far above any rare share, so it would make a cure tie with a
    // case that has stale reads in every trial.
    let mut estimates = [a.sampled(), b.sampled()];
    let has_many_trials = a.estimate.trials.min(b.estimate.trials) >= MANY_TRIALS;
    if has_many_trials && a.value() != b.value() {
        for value in &mut estimates {
            value.variation.effective_sample_size = None;
        }
    }

    let paired = difference(&estimates[0], &estimates[1], Outcomes::MayDiffer);
    let (a, b) = (plausible_range(metric, a), plausible_range(metric, b));
    paired.interval.unwrap_or((b.0 - a.1, b.1 - a.0))
}

/// A percentile of too few operations has no interval. It is about the slowest of them, and only
/// shows differences by a multiple. With a single trial, all values count as they are.
fn plausible_range(metric: MetricKey, value: &MetricValue) -> (f64, f64) {
    const FACTOR: f64 = 2.0;

    let is_percentile = metric.stat.quantile().is_some();
    if is_percentile && value.estimate.interval.is_none() && value.estimate.trials > 1 {
        return (value.value() / FACTOR, value.value() * FACTOR);
    }
    value.range()
}

/// Whether two values are far enough apart to matter, if both are exact.
pub fn has_gap(metric: MetricKey, a: f64, b: f64) -> bool {
    let has_resolution = matches!(metric.unit(), Unit::Fraction | Unit::Seconds);
    if has_resolution && a.max(b) < RESOLUTION {
        return false;
    }

    // A hit ratio of 90% means twice as many misses as one of 95%.
    let is_complement = metric.unit() == Unit::Fraction && metric.polarity() == Polarity::Higher;
    let (a, b) = if is_complement {
        (1.0 - a, 1.0 - b)
    } else {
        (a, b)
    };
    (a - b).abs() > MIN_GAP * a.min(b)
}
