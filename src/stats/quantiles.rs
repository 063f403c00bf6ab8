//! Estimates pooled quantiles, with confidence intervals based on between-trial variation.

use std::cmp::Reverse;
use std::iter::zip;

use super::pooled::{PooledDistribution, QuantilePosition, WeightedTrial};
use super::sampling_distributions::{beta_cdf, student_t};
use super::{
    CONFIDENCE, Histogram, IntervalEstimate, QuantileInterval, TrialEstimate, TrialVariation,
};

/// Minimum number of pooled values required on each side of a quantile to report an interval. With
/// fewer, the normal approximation for per-trial counts breaks down.
const MIN_TAIL_VALUES: f64 = 10.0;

/// Minimum effective sample size required on each side of a quantile to report an interval. With a
/// smaller sample, over 2.5% of runs see no value beyond the true quantile (e^−3.69 = 0.025).
const MIN_INDEPENDENT_TAIL_VALUES: f64 = 3.69;

/// Quantization variance of an integer count (Sheppard's correction). Without it, two trials whose
/// counts happen to match would give a zero margin of error.
const ROUNDING_VARIANCE: f64 = 1.0 / 12.0;

/// Estimates one pooled quantile per level. `levels` must be sorted and in `0..=1`, and all
/// histograms must share a resolution. Returns an empty vector if the histograms are all empty.
///
/// Each estimate is an observed value, to within that resolution. The interval is omitted if too
/// few values lie beyond the quantile, or if those values are concentrated in too few trials.
///
/// `weight` is the sampling weight: the number of times a typical value was recorded. Those
/// duplicates don't add to the sample size.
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
        // A trial's residual is its contribution to the pooled CDF at the quantile, minus the
        // expected contribution, `q * trial.weight`.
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
        } else {
            let bounds = [
                lower_bound(&distribution, weight, q),
                bound_from_minima(trials, q),
            ];
            variation.lower_bound = bounds.into_iter().flatten().reduce(f64::max);
        }
        estimates.push(TrialEstimate {
            estimate,
            variation,
        });
    }
    estimates
}

/// Returns a lower bound for the `q`-quantile. Tries successively lower quantiles until one has a
/// confidence interval, and uses that interval's lower limit.
///
/// Fifty values are too few to estimate the p99. But if half of them exceed 15 s, so does the p99.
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

/// Returns a lower bound for the `q`-quantile from each trial's smallest value, which takes only a
/// few trials.
///
/// However a trial's values are correlated, they all exceed the quantile with a probability of at
/// most 1 − `q`. If three trials out of three have nothing below 200 ms, the p95 is above that, or
/// an event with probability 0.05³ has occurred.
fn bound_from_minima(trials: &[&Histogram], q: f64) -> Option<f64> {
    /// Low enough to need no correction for interim analyses.
    const SIGNIFICANCE: f64 = 1e-3;

    let mut minima: Vec<u64> = trials.iter().filter_map(|trial| trial.min()).collect();
    minima.sort_unstable_by_key(|&minimum| Reverse(minimum));

    // The binomial probability that more than `rank` trials lie above the quantile.
    let chance = |rank: usize| beta_cdf((rank + 1) as f64, (minima.len() - rank) as f64, 1.0 - q);
    let rank = (0..minima.len()).find(|&rank| chance(rank) <= SIGNIFICANCE)?;
    Some(minima[rank] as f64)
}

/// Computes the `q`-quantile's interval and per-trial deviations. Returns an empty `TrialVariation`
/// if the data can't support an interval.
fn variation(
    distribution: &PooledDistribution,
    weight: f64,
    q: f64,
    residuals: &[f64],
) -> TrialVariation {
    /// Absorbs rounding error: in floating point, 1 − 0.9 is just under 0.1.
    const TOLERANCE: f64 = 1e-6;

    let trials = effective_trials(&distribution.trials);
    let Some(t) = student_t(trials, CONFIDENCE) else {
        return TrialVariation::default();
    };
    let tail = q.min(1.0 - q);
    if tail * (distribution.count() as f64) / weight < MIN_TAIL_VALUES - TOLERANCE {
        return TrialVariation::default();
    }

    // A count of n independent events has relative variance 1/n, so the tail's effective sample
    // size is the reciprocal of its relative variance. If the tail values come from only a few
    // trials, report no interval, since a new trial could be more extreme than any seen so far.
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

/// Returns the effective number of equally weighted trials (Kish, Survey Sampling, 1965). The
/// result is 1 if a single trial holds nearly all the values.
fn effective_trials(trials: &[WeightedTrial]) -> usize {
    let sum_of_squares: f64 = trials.iter().map(|trial| trial.weight * trial.weight).sum();
    (1.0 / sum_of_squares).round() as usize
}

/// Estimates the cluster-robust variance of the CDF at a fixed value, treating each trial as a
/// cluster.
///
/// A high-weight trial pulls the quantile toward itself and shrinks its own residual. Dividing by 1
/// − `trial.weight` corrects for this leverage (Bell and McCaffrey, Survey Methodology 28, 2002).
/// For n equal trials, the divisor is (n − 1) / n.
fn cdf_variance(trials: &[WeightedTrial], weight: f64, residuals: &[f64]) -> f64 {
    let mut variance = 0.0;
    for (trial, residual) in zip(trials, residuals) {
        let step = weight * trial.mass_per_value();
        variance += residual * residual / (1.0 - trial.weight);
        variance += ROUNDING_VARIANCE * step * step;
    }
    variance
}

/// Converts CDF residuals to [`TrialVariation::deviations`] by linearizing the quantile function.
///
/// Uses the slope on the interval's steeper side. That way, when the quantile borders a gap in the
/// distribution, paired differences get an interval as wide as the gap.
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

    // Flip the sign: more mass below the pooled quantile means that the trial's own quantile is
    // lower.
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

    /// Builds a histogram with one value per millisecond in `millis`.
    fn uniform_millis(millis: std::ops::Range<u64>) -> Histogram {
        build_histogram(millis.map(|millis| millis * MILLI))
    }

    /// Builds a histogram with `near` values at 10 ms and `far` values at 200 ms.
    fn bimodal(near: u64, far: u64) -> Histogram {
        let mut histogram = Histogram::new(Resolution::Fine);
        histogram.record_times(10 * MILLI, near);
        histogram.record_times(200 * MILLI, far);
        histogram
    }

    /// Estimates the `q`-quantile in milliseconds.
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

    /// The median's interval must reflect between-trial variation. Ten trials each hold values 10
    /// µs apart near 1 s, and each trial is offset 500 µs from the last. The offsets have a
    /// standard deviation of 1.514 ms, so the half-width is 2.262 · 1.514 ms / √10 = 1.083 ms.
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

    /// Pooling 3,000 values below 3 s with 1,000 values between 3 and 4 s puts the p90 at 3.6 s.
    #[test]
    fn values_are_weighted_equally() {
        let trials = [
            uniform_millis(0..3000),
            uniform_millis(3000..4000),
            uniform_millis(0..0),
        ];

        assert_close(quantile(&trials, 0.9).estimate.value, 3600.0);
    }

    /// The two modes are equally likely, so a run's median can land on either. Its interval must
    /// span both modes, and two runs must not differ significantly.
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

    /// The interval must contain a heavily repeated value, even though no number of trials reveals
    /// where that value lies within its bucket. If all values are equal, the interval collapses to
    /// a point, since the minimum and maximum are exact.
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

        // An interval needs at least two trials and ten tail values. At 100 values per trial, the
        // p99 needs ten trials.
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

    /// Correcting for five interim analyses raises the confidence level to 99%. With five trials of
    /// uniform data, the interval widens by the ratio of t-values: 4.604 / 2.776 = 1.66.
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

    /// Measures interval coverage for the p90 of an exponential distribution with mean 1 ms (true
    /// value: ln 10 ms). Each trial's size is drawn from `sizes`.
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

    /// Three trials with one value each bound the p95 (0.05³ < 0.001), but two don't (0.05² > 0.001),
    /// and neither do three bound the median.
    #[test]
    fn few_values_give_a_lower_bound() {
        let histograms = [300, 200, 400].map(|value| {
            let mut histogram = Histogram::new(crate::Resolution::Fine);
            histogram.record(value);
            histogram
        });
        let bound = |count: usize, q| {
            let trials = Vec::from_iter(&histograms[..count]);
            weighted_quantiles(&trials, 1.0, &[q])[0]
                .variation
                .lower_bound
        };

        assert_eq!(bound(3, 0.95), Some(200.0));
        assert_eq!(bound(2, 0.95), None);
        assert_eq!(bound(3, 0.5), None);
    }
}
