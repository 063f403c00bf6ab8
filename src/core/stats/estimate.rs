//! Estimates over independent trials, with confidence intervals.

use std::sync::OnceLock;

use serde::Serialize;

use super::sampling_distributions::student_t_quantile;
use super::{CensoredQuantile, Histogram, InterimAnalyses};

/// A value over all trials with its 95 % confidence interval.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Estimate {
    /// The estimated value.
    pub value: f64,
    /// The confidence interval; `None` if the trials do not allow one.
    pub interval: Option<(f64, f64)>,
    /// Number of trials.
    pub trials: u32,
    /// Number of operations, writes or other items.
    pub n: u64,
}

impl Estimate {
    /// An estimate for which no interval is known, such as a maximum.
    pub const fn without_interval(value: f64, trials: usize, n: u64) -> Estimate {
        Estimate {
            value,
            interval: None,
            trials: trials as u32,
            n,
        }
    }

    /// The same estimate in a unit of this size.
    pub fn in_unit(self, size: f64) -> Estimate {
        let interval = self.interval.map(|(lo, hi)| (lo / size, hi / size));
        Estimate {
            value: self.value / size,
            interval,
            ..self
        }
    }
}

/// An estimate with its variation per trial, as needed to compare it with another estimate of the
/// same trials.
#[derive(Clone, PartialEq, Debug)]
pub struct SampledEstimate {
    /// The estimate.
    pub estimate: Estimate,
    /// The variation between trials.
    pub variation: TrialVariation,
}

/// The variation of trials around an estimate. It determines the interval at any confidence.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct TrialVariation {
    /// First-order contribution of each trial to the estimate's error, in trial order. The mean is
    /// 0, and the variance of the estimate is that of the mean. Empty if the estimate does not
    /// consist of one value per trial.
    pub deviations: Vec<f64>,
    /// Deviations of independent estimates of a control variate's expectation; see
    /// [`SampledEstimate::with_control`].
    pub control: Vec<f64>,
    /// How often the trials were analysed before the run ended.
    pub analyses: InterimAnalyses,
    /// For shares between 0 and 1: the number of independent chances.
    pub independent_chances: Option<u64>,
    /// For quantiles of censored durations: the durations.
    pub censored: Option<CensoredQuantile>,
}

impl SampledEstimate {
    /// An estimate without a value per trial.
    pub fn without_variation(estimate: Estimate) -> SampledEstimate {
        SampledEstimate {
            estimate,
            variation: TrialVariation::default(),
        }
    }

    /// Subtracts a control variate with coefficient 1: what the values of the trials owe to chance.
    /// `of_trials` predicts the value of each trial, and `expected` has independent estimates of
    /// the prediction's expectation. Does nothing if the prediction is not a number, or off by more
    /// than a tenth, because it then lacks something that matters.
    #[must_use]
    pub fn with_control(mut self, of_trials: &[f64], expected: &[f64]) -> SampledEstimate {
        let mean = |values: &[f64]| values.iter().sum::<f64>() / values.len() as f64;
        let (predicted, expectation) = (mean(of_trials), mean(expected));
        let SampledEstimate {
            estimate,
            variation,
        } = &mut self;
        let is_close = (estimate.value - predicted).abs() <= 0.1 * predicted;
        let has_values = variation.deviations.len() == of_trials.len();
        if !is_close || !(has_values || variation.deviations.is_empty()) {
            return self;
        }
        estimate.value -= predicted - expectation;
        if has_values {
            for (deviation, value) in variation.deviations.iter_mut().zip(of_trials) {
                *deviation -= value - predicted;
            }
            variation.control = expected.iter().map(|value| value - expectation).collect();
            estimate.interval = variation.interval(estimate.value, CONFIDENCE);
        }
        self
    }

    /// Replaces the value by the mean of `values`, one for each trial.
    #[must_use]
    pub fn with_values(self, values: &[f64]) -> SampledEstimate {
        let values: Vec<(f64, u64)> = values.iter().map(|&value| (value, 1)).collect();
        let Some(SampledEstimate {
            estimate,
            variation,
        }) = sampled_ratio(&values)
        else {
            return self;
        };
        let variation = TrialVariation {
            deviations: variation.deviations,
            control: Vec::new(),
            ..self.variation
        };
        let interval = variation.interval(estimate.value, CONFIDENCE);
        SampledEstimate {
            estimate: Estimate {
                interval,
                n: self.estimate.n,
                ..estimate
            },
            variation,
        }
    }

    /// Converts to a unit that is `size` times as large.
    pub fn in_unit(self, size: f64) -> SampledEstimate {
        let SampledEstimate {
            estimate,
            variation,
        } = self;
        let convert = |values: Vec<f64>| values.into_iter().map(|value| value / size).collect();
        debug_assert!(
            variation.independent_chances.is_none() && variation.censored.is_none(),
            "these have one unit only"
        );
        SampledEstimate {
            estimate: estimate.in_unit(size),
            variation: TrialVariation {
                deviations: convert(variation.deviations),
                control: convert(variation.control),
                ..variation
            },
        }
    }
}

pub(super) const CONFIDENCE: f64 = 0.95;

/// [`sampled_ratio`] without the variation per trial.
pub fn ratio(trials: &[(f64, u64)]) -> Option<Estimate> {
    sampled_ratio(trials).map(|sampled| sampled.estimate)
}

/// [`sampled_share`] without the variation per trial.
pub fn share(trials: &[(u64, u64)], chances: u64) -> Option<Estimate> {
    sampled_share(trials, chances).map(|sampled| sampled.estimate)
}

/// [`sampled_quantiles`] without the variation per trial.
pub fn quantiles(trials: &[&Histogram], shares: &[f64]) -> Vec<Estimate> {
    sampled_quantiles(trials, shares)
        .into_iter()
        .map(|sampled| sampled.estimate)
        .collect()
}

/// Ratio of sums over trials, Σ y / Σ n, with a Student-t interval from the residuals y − r·n per
/// trial (Law, Simulation Modeling and Analysis, 5th ed., §9.4: the ratio estimator). If each trial
/// has the same n, this is the mean of the trials' ratios with the classical interval. `None` if Σ
/// n = 0.
pub fn sampled_ratio(trials: &[(f64, u64)]) -> Option<SampledEstimate> {
    let n: u64 = trials.iter().map(|&(_, n)| n).sum();
    if n == 0 {
        return None;
    }
    let count = trials.len() as f64;
    let value = trials.iter().map(|&(y, _)| y).sum::<f64>() / n as f64;
    let mean_n = n as f64 / count;
    let deviations: Vec<f64> = trials
        .iter()
        .map(|&(y, n)| (y - value * n as f64) / mean_n)
        .collect();
    let variation = TrialVariation {
        deviations,
        ..TrialVariation::default()
    };
    let interval = variation.interval(value, CONFIDENCE);
    Some(SampledEstimate {
        estimate: Estimate {
            value,
            interval,
            trials: trials.len() as u32,
            n,
        },
        variation,
    })
}

/// Half-width of the interval of a mean over trials, from their deviations; `None` below two
/// trials.
pub(super) fn half_width(deviations: &[f64], confidence: f64) -> Option<f64> {
    student_t(deviations.len(), confidence).map(|t| t * standard_error(deviations))
}

/// The standard error of a mean over trials, from their deviations.
pub(super) fn standard_error(deviations: &[f64]) -> f64 {
    let count = deviations.len() as f64;
    let squares: f64 = deviations
        .iter()
        .map(|deviation| deviation * deviation)
        .sum();
    (squares / (count - 1.0) / count).sqrt()
}

/// Minimum number of values beyond a quantile for a usable estimate per trial. Fewer values bias it
/// by more than one percent (in an exponential tail, E[X(n−k)] − ln(n/k) is 1/(2k) of the mean).
const MIN_TAIL_VALUES: f64 = 10.0;

/// Quantiles at ascending shares: the mean of the trials' quantiles with Student's interval. If a
/// trial has too few values, returns the quantile of all values together, without an interval.
/// Empty if there are no values.
pub fn sampled_quantiles(trials: &[&Histogram], shares: &[f64]) -> Vec<SampledEstimate> {
    let Some(pooled) = pooled(trials) else {
        return Vec::new();
    };
    let trial_quantiles: Vec<Vec<f64>> = trials
        .iter()
        .map(|trial| trial.smooth_quantiles(shares))
        .collect();
    let pooled_values = pooled.smooth_quantiles(shares);
    let has_enough_values = |trial: &Histogram, share: f64| {
        trial.count() as f64 * share.min(1.0 - share) >= MIN_TAIL_VALUES
    };
    let estimate = |(index, &share): (usize, &f64)| {
        let n = pooled.count();
        let values: Vec<(f64, u64)> = trial_quantiles
            .iter()
            .filter_map(|q| Some((*q.get(index)?, 1)))
            .collect();
        match sampled_ratio(&values) {
            Some(mean) if trials.iter().all(|trial| has_enough_values(trial, share)) => {
                SampledEstimate {
                    estimate: Estimate { n, ..mean.estimate },
                    ..mean
                }
            }
            _ => SampledEstimate::without_variation(Estimate::without_interval(
                pooled_values[index],
                trials.len(),
                n,
            )),
        }
    };
    shares.iter().enumerate().map(estimate).collect()
}

/// Quantiles of all trials' values together, at ascending shares, for curves. The interval is
/// Woodruff's (Confidence intervals for medians and other position measures, JASA 47, 1952): the
/// share of values up to the quantile is estimated as a ratio over trials, and the ends of its
/// interval are converted back to values. Empty if there are no values.
pub fn pooled_quantiles(trials: &[&Histogram], shares: &[f64]) -> Vec<Estimate> {
    let Some(pooled) = pooled(trials) else {
        return Vec::new();
    };
    let values = pooled.smooth_quantiles(shares);
    let of_trial = |trial: &&Histogram| (trial.smooth_counts(&values), trial.count());
    let trial_counts: Vec<(Vec<f64>, u64)> = trials.iter().map(of_trial).collect();
    let half_width = |index: usize| {
        let counts: Vec<(f64, u64)> = trial_counts
            .iter()
            .map(|(counts, n)| (counts[index], *n))
            .collect();
        let value_share = ratio(&counts)?;
        Some(value_share.interval?.1 - value_share.value)
    };
    let half_widths: Vec<Option<f64>> = (0..values.len()).map(half_width).collect();
    // All ends together, because each conversion reads the whole distribution.
    let mut ends: Vec<(f64, usize)> = Vec::new();
    for (index, (&share, half_width)) in shares.iter().zip(&half_widths).enumerate() {
        let half_width = half_width.unwrap_or_default();
        ends.extend([
            ((share - half_width).max(0.0), index),
            ((share + half_width).min(1.0), index),
        ]);
    }
    ends.sort_by(|one, other| one.0.total_cmp(&other.0));
    let end_shares: Vec<f64> = ends.iter().map(|&(share, _)| share).collect();
    let mut intervals: Vec<(f64, f64)> = values.iter().map(|&value| (value, value)).collect();
    for (value, (_, index)) in pooled.smooth_quantiles(&end_shares).into_iter().zip(ends) {
        let (low, high) = &mut intervals[index];
        (*low, *high) = (low.min(value), high.max(value));
    }
    let (count, n) = (trials.len() as u32, pooled.count());
    let estimates = values.into_iter().zip(intervals).zip(half_widths);
    let estimate = |((value, interval), half_width): ((f64, (f64, f64)), Option<f64>)| Estimate {
        value,
        interval: half_width.map(|_| interval),
        trials: count,
        n,
    };
    estimates.map(estimate).collect()
}

/// The merged values of all trials; `None` if there are none.
fn pooled(trials: &[&Histogram]) -> Option<Histogram> {
    let (first, rest) = trials.split_first()?;
    let mut pooled = (*first).clone();
    rest.iter().for_each(|trial| pooled.merge(trial));
    (pooled.count() > 0).then_some(pooled)
}

/// A share between 0 and 1 from (hits, n) per trial, with the number of independent chances. A
/// share of 0 or 1 gets the bound for events that never occurred in that many chances, not 0 ± 0.
pub fn sampled_share(trials: &[(u64, u64)], chances: u64) -> Option<SampledEstimate> {
    let floats: Vec<(f64, u64)> = trials.iter().map(|&(hits, n)| (hits as f64, n)).collect();
    let SampledEstimate {
        estimate,
        variation,
    } = sampled_ratio(&floats)?;
    let variation = TrialVariation {
        independent_chances: Some(chances.clamp(1, estimate.n)),
        ..variation
    };
    let interval = variation.interval(estimate.value, CONFIDENCE);
    Some(SampledEstimate {
        estimate: Estimate {
            interval,
            ..estimate
        },
        variation,
    })
}

/// The two-sided quantile of Student's t for a number of trials; `None` below two trials.
pub(super) fn student_t(trials: usize, confidence: f64) -> Option<f64> {
    if trials < 2 {
        return None;
    }
    // Computing it is slow, and a run has tens of thousands of estimates at 95 % over the same
    // number of trials.
    static CACHE: [OnceLock<f64>; 256] = [const { OnceLock::new() }; 256];
    let compute = || student_t_quantile((trials - 1) as f64, confidence);
    let cached = CACHE.get(trials).filter(|_| confidence == CONFIDENCE);
    Some(cached.map_or_else(compute, |cached| *cached.get_or_init(compute)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::Resolution;

    /// Mean and half-width of 3.1, 2.9, 3.4, 3.0, 2.7 with t(4, 0.975) = 2.776445: 3.02 ±
    /// 0.3213968.
    #[test]
    fn equal_trials_give_the_classical_student_interval() {
        let trials: Vec<(f64, u64)> = [3.1, 2.9, 3.4, 3.0, 2.7].iter().map(|&x| (x, 1)).collect();
        let estimate = ratio(&trials).unwrap();
        let (lo, hi) = estimate.interval.unwrap();
        assert!((estimate.value - 3.02).abs() < 1e-12);
        assert!(
            ((hi - lo) / 2.0 - 0.321_396_757_073_199).abs() < 1e-6,
            "{}",
            (hi - lo) / 2.0
        );
    }

    #[test]
    fn one_trial_has_no_interval() {
        assert_eq!(ratio(&[(3.0, 10)]).unwrap().interval, None);
    }

    /// Ten trials of values 10 µs apart around one second, each shifted by a further 50 µs; buckets
    /// are 524 µs wide. The shifts have a standard deviation of 151.4 µs, so the half-width of the
    /// median is 2.262 · 151.4 µs / √10 = 108.3 µs.
    #[test]
    fn variation_within_a_bucket_widens_the_interval_of_a_percentile() {
        let trial = |shift: u64| {
            let mut distribution = Histogram::new(Resolution::Fine);
            (0..1000u64)
                .for_each(|i| distribution.record(995_000_000 + i * 10_000 + shift * 50_000));
            distribution
        };
        let trials: Vec<Histogram> = (0..10).map(trial).collect();
        let median = quantiles(&trials.iter().collect::<Vec<_>>(), &[0.5])[0];
        let (lo, hi) = median.interval.unwrap();
        let half = (hi - lo) / 2.0;
        assert!((half / 108_300.0 - 1.0).abs() < 0.1, "{half}");
    }

    /// Two trials of a thousand values each, 0 to 999 ms and 1,000 to 1,999 ms. Their medians are
    /// 0.5 s and 1.5 s; the median of all values lies in between. For p99.9 neither trial has
    /// enough values.
    #[test]
    fn percentiles_are_averaged_over_trials_with_enough_values() {
        let trial = |values: std::ops::Range<u64>| {
            let mut distribution = Histogram::new(Resolution::Fine);
            values.for_each(|v| distribution.record(v * 1_000_000));
            distribution
        };
        let (a, b) = (trial(0..1000), trial(1000..2000));
        let estimates = quantiles(&[&a, &b], &[0.5, 0.95, 0.999]);
        for (estimate, expected) in estimates.iter().zip([1_000e6, 1_450e6, 1_998e6]) {
            assert!(
                (estimate.value / expected - 1.0).abs() < 0.002,
                "{} for {expected}",
                estimate.value
            );
        }
        assert!(estimates[1].interval.is_some() && estimates[2].interval.is_none());
        let pooled = pooled_quantiles(&[&a, &b], &[0.95])[0];
        assert!(
            (pooled.value / 1_900e6 - 1.0).abs() < 0.002,
            "{}",
            pooled.value
        );
    }
}
