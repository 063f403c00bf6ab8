//! Estimates of quantiles from one histogram for each trial.

use std::iter::zip;

use super::estimate::{ratio, sampled_mean};
use super::{Estimate, Histogram, SampledEstimate};

/// Minimum number of values beyond a quantile for a usable estimate per trial. Fewer values bias it
/// by more than one percent (in an exponential tail, E[X(n−k)] − ln(n/k) is 1/(2k) of the mean).
const MIN_TAIL_VALUES: f64 = 10.0;

/// Quantiles at ascending shares: the mean of the trials' quantiles with Student's interval.
///
/// If a trial has too few values, returns the quantile of all values together, without an interval.
/// The result is empty if there are no values.
pub fn sampled_quantiles(trials: &[&Histogram], shares: &[f64]) -> Vec<SampledEstimate> {
    let Some(pooled) = merge_trials(trials) else {
        return Vec::new();
    };
    let total_values = pooled.count();
    let pooled_quantiles = pooled.smooth_quantiles(shares);
    let quantiles_by_trial: Vec<Vec<f64>> = trials
        .iter()
        .map(|trial| trial.smooth_quantiles(shares))
        .collect();

    let mut estimates = Vec::with_capacity(shares.len());
    for (index, &share) in shares.iter().enumerate() {
        if trials.iter().all(|trial| has_enough_values(trial, share))
            && let Some(mut mean) = sampled_mean(&column(&quantiles_by_trial, index))
        {
            mean.estimate.n = total_values;
            estimates.push(mean);
        } else {
            let estimate =
                Estimate::without_interval(pooled_quantiles[index], trials.len(), total_values);
            estimates.push(SampledEstimate::without_variation(estimate));
        }
    }
    estimates
}

/// [`sampled_quantiles`] without the variation per trial.
pub fn quantiles(trials: &[&Histogram], shares: &[f64]) -> Vec<Estimate> {
    sampled_quantiles(trials, shares)
        .into_iter()
        .map(|sampled| sampled.estimate)
        .collect()
}

fn has_enough_values(trial: &Histogram, share: f64) -> bool {
    let tail = share.min(1.0 - share);
    trial.count() as f64 * tail >= MIN_TAIL_VALUES
}

fn column(rows: &[Vec<f64>], index: usize) -> Vec<f64> {
    rows.iter().map(|row| row[index]).collect()
}

/// Quantiles of all trials' values together, at ascending shares, for curves. The result is empty
/// if there are no values.
///
/// The interval is Woodruff's (Confidence intervals for medians and other position measures, JASA
/// 47, 1952): the share of values up to the quantile is estimated as a ratio over trials, and the
/// ends of its interval are converted back to values.
pub fn pooled_quantiles(trials: &[&Histogram], shares: &[f64]) -> Vec<Estimate> {
    let Some(pooled) = merge_trials(trials) else {
        return Vec::new();
    };
    let total_values = pooled.count();
    let quantiles = pooled.smooth_quantiles(shares);
    let half_widths = half_widths_of_shares(trials, &quantiles);

    let mut estimates = Vec::with_capacity(shares.len());
    let mut ends = Vec::with_capacity(2 * shares.len());
    for (index, &share) in shares.iter().enumerate() {
        let value = quantiles[index];
        let mut estimate = Estimate::without_interval(value, trials.len(), total_values);
        if let Some(half_width) = half_widths[index] {
            // The interval starts as a single point. The next loop widens it to its two ends.
            estimate.interval = Some((value, value));
            ends.push(IntervalEnd {
                estimate: index,
                share: (share - half_width).max(0.0),
            });
            ends.push(IntervalEnd {
                estimate: index,
                share: (share + half_width).min(1.0),
            });
        }
        estimates.push(estimate);
    }

    // Convert all ends together, because each conversion reads the whole histogram.
    ends.sort_by(|a, b| a.share.total_cmp(&b.share));
    let end_shares: Vec<f64> = ends.iter().map(|end| end.share).collect();
    for (end, value) in ends.iter().zip(pooled.smooth_quantiles(&end_shares)) {
        if let Some((low, high)) = &mut estimates[end.estimate].interval {
            *low = low.min(value);
            *high = high.max(value);
        }
    }
    estimates
}

/// One end of Woodruff's interval, before it is converted to a value.
struct IntervalEnd {
    /// The index of the estimate to which it belongs.
    estimate: usize,
    share: f64,
}

/// Estimates the share of the values up to each of the ascending `thresholds`. Returns the
/// half-width of each share's interval, or `None` where the trials do not allow an interval.
fn half_widths_of_shares(trials: &[&Histogram], thresholds: &[f64]) -> Vec<Option<f64>> {
    let totals: Vec<u64> = trials.iter().map(|trial| trial.count()).collect();
    let counts_by_trial: Vec<Vec<f64>> = trials
        .iter()
        .map(|trial| trial.smooth_counts(thresholds))
        .collect();

    (0..thresholds.len())
        .map(|index| half_width_of_share(&column(&counts_by_trial, index), &totals))
        .collect()
}

/// The half-width of the interval of Σ `counts` / Σ `totals`. Both lists have one entry for each
/// trial.
fn half_width_of_share(counts: &[f64], totals: &[u64]) -> Option<f64> {
    let trials: Vec<(f64, u64)> = zip(counts.iter().copied(), totals.iter().copied()).collect();
    let share = ratio(&trials)?;
    let (_, high) = share.interval?;

    Some(high - share.value)
}

/// The merged values of all trials; `None` if there are none.
fn merge_trials(trials: &[&Histogram]) -> Option<Histogram> {
    let (&first, others) = trials.split_first()?;

    let mut pooled = first.clone();
    for trial in others {
        pooled.merge(trial);
    }
    (pooled.count() > 0).then_some(pooled)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::Resolution;

    fn histogram_of(values: impl Iterator<Item = u64>) -> Histogram {
        let mut histogram = Histogram::new(Resolution::Fine);
        for value in values {
            histogram.record(value);
        }
        histogram
    }

    /// Ten trials of values 10 µs apart around one second, each shifted by a further 50 µs; buckets
    /// are 524 µs wide. The shifts have a standard deviation of 151.4 µs, so the half-width of the
    /// median is 2.262 · 151.4 µs / √10 = 108.3 µs.
    #[test]
    fn variation_within_a_bucket_widens_the_interval_of_a_percentile() {
        let mut histograms = Vec::new();
        for trial in 0..10 {
            let first = 995_000_000 + trial * 50_000;
            histograms.push(histogram_of((0..1000).map(|step| first + step * 10_000)));
        }
        let trials: Vec<&Histogram> = histograms.iter().collect();

        let (low, high) = quantiles(&trials, &[0.5])[0].interval.unwrap();
        let half_width = (high - low) / 2.0;
        assert!((half_width / 108_300.0 - 1.0).abs() < 0.1, "{half_width}");
    }

    /// Two trials of a thousand values each, 0 to 999 ms and 1,000 to 1,999 ms. Their medians are
    /// 0.5 s and 1.5 s; the median of all values lies in between. For p99.9 neither trial has
    /// enough values.
    #[test]
    fn percentiles_are_averaged_over_trials_with_enough_values() {
        let fast = histogram_of((0..1000).map(|millis| millis * 1_000_000));
        let slow = histogram_of((1000..2000).map(|millis| millis * 1_000_000));

        let estimates = quantiles(&[&fast, &slow], &[0.5, 0.95, 0.999]);
        for (estimate, expected) in estimates.iter().zip([1_000e6, 1_450e6, 1_998e6]) {
            let actual = estimate.value;
            assert!(
                (actual / expected - 1.0).abs() < 0.002,
                "{actual} for {expected}"
            );
        }
        assert!(estimates[1].interval.is_some());
        assert!(estimates[2].interval.is_none());

        let pooled = pooled_quantiles(&[&fast, &slow], &[0.95])[0].value;
        assert!((pooled / 1_900e6 - 1.0).abs() < 0.002, "{pooled}");
    }
}
