//! Quantiles of the values of all trials together, with their confidence intervals.

use std::iter::zip;

use super::pooled::{PooledDistribution, QuantilePosition, WeightedTrial};
use super::sampling_distributions::student_t;
use super::{
    CONFIDENCE, Histogram, IntervalEstimate, QuantileInterval, TrialEstimate, TrialVariation,
};

/// An interval needs this many values on each side of the quantile, in all trials together. With
/// fewer, their number per trial is too far from a normal distribution.
const MIN_TAIL_VALUES: f64 = 10.0;

/// An interval needs the equivalent of this many independent values on each side of the quantile.
/// With fewer, more than 2.5% of all runs see no value beyond the true quantile: e^−3.69 = 0.025.
const MIN_INDEPENDENT_TAIL_VALUES: f64 = 3.69;

/// The variance that rounding to whole values adds to a count (Sheppard's correction). Without it,
/// two trials that happen to have equal counts would know the quantile exactly.
const ROUNDING_VARIANCE: f64 = 1.0 / 12.0;

/// The quantiles of the values of all trials together, at ascending `shares` from 0 to 1. The
/// result is empty if there are no values. All histograms must have the same resolution.
///
/// Each quantile is a value that occurs, up to that resolution. It has a `QuantileInterval`,
/// unless too few values lie beyond it, or nearly all of these come from one or two trials.
///
/// A typical value was counted `weight` times. Such copies are no further evidence.
pub fn weighted_quantiles(
    trials: &[&Histogram],
    weight: f64,
    levels: &[f64],
) -> Vec<TrialEstimate> {
    debug_assert!(levels.is_sorted());
    let Some(distribution) = PooledDistribution::new(trials) else {
        return Vec::new();
    };

    let positions: Vec<QuantilePosition> = levels.iter().map(|&q| distribution.locate(q)).collect();
    let masses_by_trial: Vec<Vec<f64>> = distribution
        .trials
        .iter()
        .map(|trial| trial.masses_up_to(&positions))
        .collect();

    let mut estimates = Vec::with_capacity(levels.len());
    for (index, (&q, position)) in zip(levels, positions).enumerate() {
        // How much more each trial has up to the quantile than its weight lets expect.
        let residuals: Vec<f64> = zip(&distribution.trials, &masses_by_trial)
            .map(|(trial, masses)| masses[index] - q * trial.weight)
            .collect();

        let mut estimate = IntervalEstimate::without_interval(
            position.value(),
            trials.len(),
            distribution.count(),
        );
        let mut variation = variation(&distribution, weight, q, &residuals);
        if let Some(interval) = &variation.quantile {
            estimate.interval = interval.limits_at(CONFIDENCE);
        } else if q > 0.5 {
            variation.lower_bound = lower_bound(&distribution, weight, q);
        }
        estimates.push(TrialEstimate {
            estimate,
            variation,
        });
    }
    estimates
}

/// Bounds a high quantile from below by the highest quantile that has an interval.
///
/// Fifty values can't locate the p99. But if half of them exceed 15 s, so does the p99.
fn lower_bound(distribution: &PooledDistribution, weight: f64, q: f64) -> Option<f64> {
    const LEVELS: [f64; 7] = [0.999, 0.99, 0.98, 0.95, 0.9, 0.75, 0.5];

    let count = distribution.count() as f64 / weight;
    let mut levels = LEVELS
        .into_iter()
        .filter(|&level| level < q && (1.0 - level) * count >= MIN_TAIL_VALUES);
    levels.find_map(|level| {
        let position = [distribution.locate(level)];
        let residuals: Vec<f64> = distribution
            .trials
            .iter()
            .map(|trial| trial.masses_up_to(&position)[0] - level * trial.weight)
            .collect();
        let interval = variation(distribution, weight, level, &residuals).quantile?;
        interval.limits_at(CONFIDENCE).map(|(low, _)| low)
    })
}

/// The variation of the quantile at `share`; empty if the trials allow no interval.
fn variation(
    distribution: &PooledDistribution,
    weight: f64,
    q: f64,
    residuals: &[f64],
) -> TrialVariation {
    /// 1 − 0.9 is slightly less than a tenth.
    const TOLERANCE: f64 = 1e-6;

    let trials = effective_trials(&distribution.trials);
    let Some(t) = student_t(trials, CONFIDENCE) else {
        return TrialVariation::default();
    };
    let tail = q.min(1.0 - q);
    if tail * (distribution.count() as f64) / weight < MIN_TAIL_VALUES - TOLERANCE {
        return TrialVariation::default();
    }

    // A count of n independent values has a relative variance of 1/n. If the tail comes from
    // few trials, further trials may lie beyond all of them.
    let variance = cdf_variance(&distribution.trials, weight, residuals);
    let independent_tail_values = tail * tail / variance;
    if independent_tail_values < MIN_INDEPENDENT_TAIL_VALUES {
        return TrialVariation::default();
    }

    let margin = t * variance.sqrt();
    let interval = QuantileInterval::new(distribution, q, margin, trials);
    TrialVariation {
        deviations: deviations(distribution, q, margin, residuals),
        quantile: Some(Box::new(interval)),
        ..TrialVariation::default()
    }
}

/// The number of equal trials that are worth as much as these (Kish, Survey Sampling, 1965). It is
/// 1 if one trial has nearly all values.
fn effective_trials(trials: &[WeightedTrial]) -> usize {
    let sum_of_squares: f64 = trials.iter().map(|trial| trial.weight * trial.weight).sum();
    (1.0 / sum_of_squares).round() as usize
}

/// The variance of the share of the values up to a fixed value, with trials as independent units.
///
/// A heavy trial pulls the quantile toward itself, which shrinks its residual. The divisor undoes
/// this (Bell and McCaffrey, Survey Methodology 28, 2002); for n equal trials it is (n − 1) / n.
fn cdf_variance(trials: &[WeightedTrial], weight: f64, residuals: &[f64]) -> f64 {
    let mut variance = 0.0;
    for (trial, residual) in zip(trials, residuals) {
        let step = weight * trial.mass_per_value();
        variance += residual * residual / (1.0 - trial.weight);
        variance += ROUNDING_VARIANCE * step * step;
    }
    variance
}

/// Converts the residuals of shares to [`TrialVariation::deviations`] of the quantile.
///
/// The slope is that of the steeper side of the interval. Beside a gap, a difference from another
/// quantile then has an interval that is as wide as the gap.
fn deviations(
    distribution: &PooledDistribution,
    q: f64,
    margin: f64,
    residuals: &[f64],
) -> Vec<f64> {
    let value = distribution.locate(q).value();
    let below = value - distribution.locate(q - margin).value();
    let above = distribution.locate(q + margin).value() - value;
    let slope = below.max(above) / margin;

    // A trial with more values up to the quantile has a lower quantile of its own.
    let scale = -slope * residuals.len() as f64;
    residuals.iter().map(|residual| scale * residual).collect()
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use super::*;
    use crate::{InterimAnalyses, Outcomes, Resolution, difference};
    use edgelag_base::RngStream;

    const MILLI: u64 = 1_000_000;

    fn build_histogram(values: impl IntoIterator<Item = u64>) -> Histogram {
        let mut histogram = Histogram::new(Resolution::Fine);
        for value in values {
            histogram.record(value);
        }
        histogram
    }

    /// One value for each millisecond of a range.
    fn uniform_millis(millis: std::ops::Range<u64>) -> Histogram {
        build_histogram(millis.map(|millis| millis * MILLI))
    }

    /// `near` values of 10 ms and `far` values of 200 ms.
    fn bimodal(near: u64, far: u64) -> Histogram {
        let mut histogram = Histogram::new(Resolution::Fine);
        histogram.record_times(10 * MILLI, near);
        histogram.record_times(200 * MILLI, far);
        histogram
    }

    /// The quantile in milliseconds.
    fn quantile(trials: &[Histogram], q: f64) -> TrialEstimate {
        let trials: Vec<&Histogram> = trials.iter().collect();
        let nanos = weighted_quantiles(&trials, 1.0, &[q]).remove(0);
        nanos.in_unit(MILLI as f64)
    }

    fn interval(trials: &[Histogram], q: f64) -> Option<(f64, f64)> {
        quantile(trials, q).estimate.interval
    }

    #[track_caller]
    fn assert_close(actual: f64, expected: f64) {
        assert!(
            (actual / expected - 1.0).abs() < 0.002,
            "{actual} for {expected}"
        );
    }

    /// Ten trials of values 10 µs apart around one second, each shifted by a further 500 µs. The
    /// shifts have a standard deviation of 1.514 ms, so the half-width of the median is
    /// 2.262 · 1.514 ms / √10 = 1.083 ms.
    #[test]
    fn interval_reflects_trial_offsets() {
        let mut trials = Vec::new();
        for trial in 0..10 {
            let first = 995 * MILLI + trial * 500_000;
            trials.push(build_histogram((0..1000).map(|step| first + step * 10_000)));
        }

        let median = quantile(&trials, 0.5);
        let (low, high) = median.estimate.interval.unwrap();
        assert!(((high - low) / 2.0 - 1.083).abs() < 0.02, "{low} to {high}");

        let last_deviation = median.variation.deviations[9];
        assert!((last_deviation - 2.25).abs() < 0.05, "{last_deviation}");
    }

    /// By hand: 3,000 values up to 3 s, and 1,000 from there to 4 s. A tenth of all values is above
    /// 3.6 s.
    #[test]
    fn values_are_weighted_equally() {
        let trials = [
            uniform_millis(0..3000),
            uniform_millis(3000..4000),
            uniform_millis(0..0),
        ];

        assert_close(quantile(&trials, 0.9).estimate.value, 3600.0);
    }

    /// Half of the values are near in the long run. Each run's median is near or far by chance, so
    /// its interval must have both, and two runs must not differ significantly.
    #[test]
    fn bimodal_median_is_observed_value_and_interval_spans_gap() {
        let more_near = [510, 490, 520, 485, 505].map(|near| bimodal(near, 1000 - near));
        let more_far = [495, 515, 505, 490, 485].map(|near| bimodal(near, 1000 - near));

        let near = quantile(&more_near, 0.5);
        let far = quantile(&more_far, 0.5);
        assert_close(near.estimate.value, 10.0);
        assert_close(far.estimate.value, 200.0);
        assert_eq!(near.estimate.interval, Some((10.0, 200.0)));
        assert_eq!(far.estimate.interval, Some((10.0, 200.0)));

        let (low, _) = difference(&near, &far, Outcomes::MayDiffer)
            .interval
            .unwrap();
        assert!(low < 0.0, "{low}");
    }

    /// A histogram does not know where in its bucket a repeated value lies, however many trials
    /// there are. It knows if all values are equal.
    #[test]
    fn interval_contains_repeated_value() {
        let mut trial = bimodal(100, 100);
        trial.record_times(80 * MILLI, 800);

        let median = quantile(&vec![trial; 3], 0.5);
        let (low, high) = median.estimate.interval.unwrap();
        assert!(
            low <= 80.0 && 80.0 <= high && high - low < 0.08,
            "{low} to {high}"
        );

        assert_eq!(interval(&vec![bimodal(50, 0); 2], 0.5), Some((10.0, 10.0)));
    }

    #[test]
    fn interval_requires_enough_independent_values() {
        let typical_trial = uniform_millis(0..100);

        // Ten values lie beyond the p90 of one trial, and beyond the p99 of ten.
        assert_eq!(interval(&vec![typical_trial.clone(); 1], 0.9), None);
        assert_eq!(interval(&vec![typical_trial.clone(); 9], 0.99), None);
        assert!(interval(&vec![typical_trial.clone(); 10], 0.99).is_some());

        let only_one_has_values = [
            typical_trial.clone(),
            uniform_millis(0..0),
            uniform_millis(0..0),
        ];
        assert_eq!(interval(&only_one_has_values, 0.5), None);

        let mut tail_in_one_trial = vec![typical_trial; 19];
        tail_in_one_trial.push(uniform_millis(500..600));
        assert_eq!(interval(&tail_in_one_trial, 0.99), None);
    }

    /// Five analyses need a confidence of 99%. With five trials, that is 4.604 / 2.776 = 1.66
    /// times the margin, and in a uniform distribution as many times the width.
    #[test]
    fn interim_analyses_widen_interval() {
        let trials = [0, 10, 20, 30, 40].map(|first| uniform_millis(first..first + 1000));
        let median = quantile(&trials, 0.5);
        let (low, high) = median.estimate.interval.unwrap();

        let interim = median.with_interim_interval(InterimAnalyses::new(5));
        let (wide_low, wide_high) = interim.estimate.interval.unwrap();
        let widening = (wide_high - wide_low) / (high - low);
        assert!((1.62..1.75).contains(&widening), "{widening}");
    }

    /// The share of the intervals that contain the p90 of exponential values with a mean of 1 ms,
    /// which is ln 10 ms. Each trial has a number of values from the range.
    fn coverage(trials: u32, sizes: std::ops::Range<u32>) -> f64 {
        const RUNS: u64 = 2_000;

        let mut intervals = 0;
        let mut covered = 0;
        for run in 0..RUNS {
            let mut histograms = Vec::new();
            for trial in 0..trials {
                let mut rng = RngStream::for_trial(run, trial).rng();
                let count = rng.random_range(sizes.clone());
                let millis = (0..count).map(|_| -(1.0 - rng.random::<f64>()).ln());
                histograms.push(build_histogram(millis.map(|millis| (millis * 1e6) as u64)));
            }

            if let Some((low, high)) = interval(&histograms, 0.9) {
                intervals += 1;
                covered += u32::from((low..=high).contains(&std::f64::consts::LN_10));
            }
        }

        assert!(intervals > RUNS * 9 / 10, "{intervals} intervals");
        f64::from(covered) / intervals as f64
    }

    #[test]
    fn coverage_holds_for_small_and_unequal_samples() {
        for (trials, sizes) in [(2, 230..270), (3, 60..80), (10, 12..18), (8, 0..200)] {
            let coverage = coverage(trials, sizes);
            assert!(
                (0.92..=0.98).contains(&coverage),
                "{trials} trials: {coverage}"
            );
        }
    }
}
