//! Tests whether two metric values differ, requiring both statistical and practical significance.

use edgelag_model::case::{MetricKey, Polarity, Unit};
use edgelag_stats::{Outcomes, difference};

use super::metrics::MetricValue;
use super::rounding::RESOLUTION;

/// The minimum effect size, as a fraction of the smaller value.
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

/// Returns true if two values aren't clearly different yet, but more trials could separate them.
pub(super) fn may_differ(metric: MetricKey, a: &MetricValue, b: &MetricValue) -> bool {
    let (low, high) = difference_range(metric, a, b);
    let may_have_gap = |gap: f64| has_gap(metric, a.value(), (a.value() + gap).max(0.0));
    // A maximum's interval ends at an analytic bound, which more trials won't tighten.
    !metric.is_maximum()
        && !are_different(metric, a, b)
        && (may_have_gap(low) || may_have_gap(high))
}

/// Returns the confidence interval for `b - a`.
///
/// Cases use common random numbers, so their trials are paired. Metrics without per-trial values,
/// such as maxima, fall back to interval arithmetic on the two ranges.
fn difference_range(metric: MetricKey, a: &MetricValue, b: &MetricValue) -> (f64, f64) {
    /// With fewer trials than this, a rare event could look consistent across trials by chance.
    const MANY_TRIALS: u32 = 10;

    // With enough trials, stop widening the interval to allow for unobserved events. That allowance
    // dwarfs any small rate, so keeping it would make a case with no stale reads tie with a case
    // that has a few in every trial.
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

/// Returns the range to use when comparing `value` with another value.
///
/// A percentile with too few samples has no confidence interval and is roughly the sample maximum,
/// so it's only trusted to within a factor of two. Single-trial estimates are taken at face value.
fn plausible_range(metric: MetricKey, value: &MetricValue) -> (f64, f64) {
    const FACTOR: f64 = 2.0;

    let is_percentile = metric.stat.quantile().is_some();
    if is_percentile && value.estimate.interval.is_none() && value.estimate.trials > 1 {
        return (value.value() / FACTOR, value.value() * FACTOR);
    }
    value.range()
}

/// Returns true if `a` and `b` are far enough apart to matter, ignoring sampling error.
pub fn has_gap(metric: MetricKey, a: f64, b: f64) -> bool {
    let has_resolution = matches!(metric.unit(), Unit::Fraction | Unit::Seconds);
    if has_resolution && a.max(b) < RESOLUTION {
        return false;
    }

    // Compare complements: a 90% hit ratio has twice as many misses as a 95% one.
    let is_complement = metric.unit() == Unit::Fraction && metric.polarity() == Polarity::Higher;
    let (a, b) = if is_complement {
        (1.0 - a, 1.0 - b)
    } else {
        (a, b)
    };
    (a - b).abs() > MIN_GAP * a.min(b)
}
