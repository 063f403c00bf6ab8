//! Turns per-trial totals into ratios, means, and fractions with confidence intervals.

use std::ops::RangeInclusive;

use serde::Serialize;

use super::{CONFIDENCE, InterimAnalyses, TrialVariation};

/// A point estimate across all trials, with its 95% confidence interval.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct IntervalEstimate {
    /// The point estimate, in the same unit as the data.
    pub value: f64,
    /// The `(low, high)` confidence limits, or `None` if the data can't support an interval.
    pub interval: Option<(f64, f64)>,
    /// Number of trials in the sample.
    pub trials: u32,
    /// Total number of items (such as operations or writes) across trials, saturating at
    /// `u64::MAX`. For a weighted sample, this is the scaled-up count, so don't treat it as a
    /// sample size.
    pub n: u64,
}

impl IntervalEstimate {
    /// Creates a bare point estimate, for statistics such as a maximum.
    pub const fn without_interval(value: f64, trials: usize, n: u64) -> IntervalEstimate {
        IntervalEstimate {
            value,
            interval: None,
            trials: trials as u32,
            n,
        }
    }

    /// Marks the value as a lower bound by setting the interval to `(value, ∞)`. Use this when the
    /// trials ended too early to observe the full value.
    #[must_use]
    pub const fn into_lower_bound(self) -> IntervalEstimate {
        IntervalEstimate {
            interval: Some((self.value, f64::INFINITY)),
            ..self
        }
    }

    /// Returns whether the estimate is only a lower bound on the true value.
    pub fn is_lower_bound(&self) -> bool {
        self.interval == Some((self.value, f64::INFINITY))
    }

    /// Converts units by dividing by `divisor`. For example, 1e9 converts nanoseconds to seconds.
    #[must_use]
    pub fn in_unit(self, divisor: f64) -> IntervalEstimate {
        IntervalEstimate {
            value: self.value / divisor,
            interval: self
                .interval
                .map(|(low, high)| (low / divisor, high / divisor)),
            ..self
        }
    }
}

/// An estimate that retains its per-trial variation, which allows paired comparisons with other
/// estimates from the same trials.
#[derive(Clone, PartialEq, Debug)]
pub struct TrialEstimate {
    /// The value and interval shown in reports.
    pub estimate: IntervalEstimate,
    /// The inputs for computing the confidence interval.
    pub variation: TrialVariation,
}

impl TrialEstimate {
    /// Wraps an estimate that has no per-trial data, and so can't be paired trial by trial.
    pub fn without_variation(estimate: IntervalEstimate) -> TrialEstimate {
        TrialEstimate {
            estimate,
            variation: TrialVariation::default(),
        }
    }

    /// Marks the value as analytically known, collapsing its interval to a point.
    #[must_use]
    pub fn into_exact(mut self) -> TrialEstimate {
        self.variation = TrialVariation {
            deviations: vec![0.0; self.variation.deviations.len()],
            is_exact: true,
            ..TrialVariation::default()
        };
        self.update_interval();
        self
    }

    /// Widens the interval to correct for repeated testing across `analyses`. Differences computed
    /// from this estimate inherit the correction.
    #[must_use]
    pub fn with_interim_interval(mut self, analyses: InterimAnalyses) -> TrialEstimate {
        if analyses == InterimAnalyses::ONE {
            return self;
        }

        // An observed maximum's interval is a hard bound, not sampling error, so don't widen it for
        // interim analyses.
        let is_hard_bound = self.variation.censored.is_none()
            && (self.estimate.is_lower_bound() || self.variation.deviations.is_empty());
        self.variation.analyses = analyses;
        if self.estimate.interval.is_some() && !is_hard_bound {
            self.update_interval();
        }
        self
    }

    /// Sets the expected effective sample size of the events that drive this fraction, such as the
    /// writes that cause stale reads. Fewer events give a wider interval.
    #[must_use]
    pub fn with_expected_events(mut self, events: f64) -> TrialEstimate {
        self.variation.expected_events = Some(events);
        self.update_interval();
        self
    }

    /// Raises a fraction's effective sample size to at least `observations`. They may outnumber the
    /// fraction's own operations, if other operations were exposed to the same risk.
    #[must_use]
    pub fn with_indirect_evidence(mut self, observations: u64) -> TrialEstimate {
        if let Some(sample_size) = &mut self.variation.effective_sample_size {
            *sample_size = observations.max(*sample_size);
        }
        self.update_interval();
        self
    }

    /// Sets the effective operation count for a fraction estimated from a weighted sample.
    #[must_use]
    pub fn with_effective_count(mut self, operations: u64) -> TrialEstimate {
        self.variation.effective_count = Some(operations);
        self.update_interval();
        self
    }

    /// Declares that a mean rests on `count` independent, unweighted observations, to any of which an
    /// event would have added `event_size` (in the mean's unit). The confidence interval allows for
    /// such events even if the trials saw none.
    #[must_use]
    pub fn with_observations(mut self, count: f64, event_size: f64) -> TrialEstimate {
        let weight = event_size / count;
        if weight.is_finite() {
            let earlier = self.variation.event_weight.unwrap_or(0.0);
            self.variation.event_weight = Some(weight.max(earlier));
        }
        self.update_interval();
        self
    }

    /// Calls [`TrialEstimate::with_observations`] if the mean is zero. Use this if `event_size` is only
    /// a stand-in for values that the trials would otherwise show.
    #[must_use]
    pub fn with_observations_if_zero(self, count: f64, event_size: f64) -> TrialEstimate {
        if self.estimate.value == 0.0 {
            return self.with_observations(count, event_size);
        }
        self
    }

    /// Extends a mean's upper confidence limit by `tail` (in the mean's unit) to cover large values
    /// too rare to show up in the trials.
    #[must_use]
    pub fn with_unseen_tail(mut self, tail: f64) -> TrialEstimate {
        self.variation.unseen_tail = tail;
        self.update_interval();
        self
    }

    /// Accounts for model error by widening the interval to include `value`, the result of an
    /// equally plausible model.
    #[must_use]
    pub fn covering(mut self, value: f64) -> TrialEstimate {
        self.variation.model_range = Some(self.variation.with_model_error((value, value)));
        self.estimate.interval = self
            .estimate
            .interval
            .map(|interval| self.variation.with_model_error(interval));
        self
    }

    /// Converts units by dividing by `divisor`. Must not be called on fractions or censored
    /// durations.
    #[must_use]
    pub fn in_unit(mut self, divisor: f64) -> TrialEstimate {
        debug_assert!(
            self.variation.effective_sample_size.is_none() && self.variation.censored.is_none(),
            "shares and censored durations have one unit only"
        );

        self.estimate = self.estimate.in_unit(divisor);
        self.variation.event_weight = self.variation.event_weight.map(|weight| weight / divisor);
        self.variation.unseen_tail /= divisor;
        self.variation.model_range = self
            .variation
            .model_range
            .map(|(low, high)| (low / divisor, high / divisor));
        self.variation.lower_bound = self.variation.lower_bound.map(|bound| bound / divisor);
        for deviation in &mut self.variation.deviations {
            *deviation /= divisor;
        }
        if let Some(interval) = &mut self.variation.quantile {
            interval.convert_to_unit(divisor);
        }
        self
    }

    /// Recomputes the confidence interval. Call this after changing the value or `variation`.
    fn update_interval(&mut self) {
        self.estimate.interval = self.variation.interval(self.estimate.value, CONFIDENCE);
    }
}

/// Estimates the ratio r = Σ y / Σ n from one `(y, n)` pair per trial. Returns `None` if Σ n = 0.
///
/// This is the ratio estimator, with a t-interval on the per-trial residuals y − r·n (Law,
/// Simulation Modeling and Analysis, 5th ed., §9.4). When n is constant, it reduces to the textbook
/// interval for the mean per-trial ratio. Right-skewed data raises the upper limit. A ratio of zero
/// has no interval until it gets [its observations](TrialEstimate::with_observations).
pub fn estimate_ratio(trials: &[(f64, u64)]) -> Option<TrialEstimate> {
    let mut ratio = point_ratio(trials)?;
    ratio.variation.empty_trials = trials.iter().filter(|&&trial| trial == (0.0, 0)).count();
    ratio.update_interval();
    Some(ratio)
}

/// Computes the ratio and its per-trial deviations, leaving the interval unset. Accepts
/// denominators of up to 128 bits.
fn point_ratio<N: Copy + Into<u128>>(trials: &[(f64, N)]) -> Option<TrialEstimate> {
    let total_y: f64 = trials.iter().map(|&(y, _)| y).sum();
    let total_n: u128 = trials.iter().map(|&(_, n)| n.into()).sum();
    if total_n == 0 {
        return None;
    }

    let ratio = total_y / total_n as f64;
    let mean_n = total_n as f64 / trials.len() as f64;
    let deviations = trials
        .iter()
        .map(|&(y, n)| (y - ratio * n.into() as f64) / mean_n)
        .collect();
    let variation = TrialVariation {
        deviations,
        ..TrialVariation::default()
    };

    let estimate = IntervalEstimate {
        value: ratio,
        interval: None,
        trials: trials.len() as u32,
        n: u64::try_from(total_n).unwrap_or(u64::MAX),
    };
    Some(TrialEstimate {
        estimate,
        variation,
    })
}

/// Calls [`estimate_ratio`] and discards the per-trial variation.
pub fn ratio_with_interval(trials: &[(f64, u64)]) -> Option<IntervalEstimate> {
    estimate_ratio(trials).map(|result| result.estimate)
}

/// Estimates a statistic that only the pooled `trials` can give, such as the length of an outage.
///
/// Each replicate is the statistic with one batch of trials left out (Efron and Tibshirani, An
/// Introduction to the Bootstrap, chapter 11). The interval also covers `resolution`: the values that
/// the observations are too sparse to tell from `value`. With fewer than two replicates, there is no
/// interval.
pub fn estimate_by_jackknife(
    value: f64,
    replicates: &[f64],
    resolution: RangeInclusive<f64>,
    trials: usize,
    analyses: InterimAnalyses,
) -> IntervalEstimate {
    let count = replicates.len() as f64;
    let mean = replicates.iter().sum::<f64>() / count;
    let deviations = replicates
        .iter()
        .map(|replicate| (count - 1.0) * (mean - replicate));

    let variation = TrialVariation {
        deviations: deviations.collect(),
        analyses,
        // `resolution` already has the events that the trials could have missed.
        event_weight: Some(0.0),
        model_range: Some(resolution.into_inner()),
        ..TrialVariation::default()
    };
    IntervalEstimate {
        interval: variation.interval(value, CONFIDENCE),
        ..IntervalEstimate::without_interval(value, trials, trials as u64)
    }
}

/// Estimates a mean from one value per trial. Returns `None` if `values` is empty.
#[cfg(test)]
pub(crate) fn estimate_mean(values: &[f64]) -> Option<TrialEstimate> {
    let trials: Vec<(f64, u64)> = values.iter().map(|&value| (value, 1)).collect();
    estimate_ratio(&trials)
}

/// Estimates a fraction in `0..=1` from one `(hits, n)` pair per trial. Returns `None` if Σ n = 0.
///
/// `effective_sample_size` counts the independent opportunities for a hit across all trials. It
/// keeps the interval from collapsing when there are no hits: the upper limit becomes the highest
/// rate that could plausibly produce zero hits. A fraction of 1 is handled symmetrically.
pub fn estimate_fraction<N: Copy + Into<u128>>(
    trials: &[(N, N)],
    effective_sample_size: u64,
) -> Option<TrialEstimate> {
    let trials: Vec<(f64, N)> = trials
        .iter()
        .map(|&(hits, n)| (hits.into() as f64, n))
        .collect();
    let mut fraction = point_ratio(&trials)?;

    fraction.variation.effective_sample_size =
        Some(effective_sample_size.clamp(1, fraction.estimate.n));
    fraction.update_interval();
    Some(fraction)
}

/// Calls [`estimate_fraction`] and discards the per-trial variation.
pub fn fraction_with_interval(
    trials: &[(u64, u64)],
    effective_sample_size: u64,
) -> Option<IntervalEstimate> {
    estimate_fraction(trials, effective_sample_size).map(|result| result.estimate)
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use edgelag_base::RngStream;

    use super::*;

    /// With t(4, 0.975) = 2.776445, the sample 3.1, 2.9, 3.4, 3.0, 2.7 gives 3.02 ± 0.3213968.
    #[test]
    fn equal_trials_give_textbook_t_interval() {
        let estimate =
            ratio_with_interval(&[(3.1, 1), (2.9, 1), (3.4, 1), (3.0, 1), (2.7, 1)]).unwrap();
        let (low, high) = estimate.interval.unwrap();
        let half_width = (high - low) / 2.0;

        assert!((estimate.value - 3.02).abs() < 1e-12);
        assert!(
            (half_width - 0.321_396_757_073_199).abs() < 1e-6,
            "{half_width}"
        );
    }

    /// With bursty events, the upper limit must fall below the true mean in at most 5% of runs. A
    /// plain t-interval does so in 12% of runs instead of the nominal 2.5%. Burst sizes follow a
    /// power law: a trial has 5 · k events with probability 0.1 / k², for k up to 20.
    #[test]
    fn intervals_allow_for_unseen_bursts() {
        const RUNS: u32 = 2_000;
        const OPERATIONS: u64 = 1_000;

        let mut bursts: Vec<u64> = (1..=20)
            .flat_map(|k| std::iter::repeat_n(5 * k, (1_000 / (k * k)) as usize))
            .collect();
        bursts.resize(10_000, 0);
        let true_value = bursts.iter().sum::<u64>() as f64 / (10_000 * OPERATIONS) as f64;

        let (mut mean_misses, mut fraction_misses, mut complement_misses) = (0, 0, 0);
        for run in 0..RUNS {
            let mut rng = RngStream::for_trial(1, run).rng();
            let events: Vec<u64> = (0..160)
                .map(|_| bursts[rng.random_range(0..bursts.len())])
                .collect();

            let sums: Vec<_> = events
                .iter()
                .map(|&count| (count as f64, OPERATIONS))
                .collect();
            let hits: Vec<_> = events.iter().map(|&count| (count, OPERATIONS)).collect();
            let complements: Vec<_> = hits
                .iter()
                .map(|&(count, total)| (total - count, total))
                .collect();
            let limits = |estimate: Option<IntervalEstimate>| estimate.unwrap().interval.unwrap();

            mean_misses += u32::from(limits(ratio_with_interval(&sums)).1 < true_value);
            fraction_misses +=
                u32::from(limits(fraction_with_interval(&hits, u64::MAX)).1 < true_value);
            complement_misses += u32::from(
                limits(fraction_with_interval(&complements, u64::MAX)).0 > 1.0 - true_value,
            );
        }

        let misses = [mean_misses, fraction_misses, complement_misses];
        assert!(misses.iter().all(|&count| count <= RUNS / 20), "{misses:?}");
    }

    #[test]
    fn single_trial_has_no_interval() {
        assert_eq!(ratio_with_interval(&[(3.0, 10)]).unwrap().interval, None);
    }

    /// With zero events observed, the upper confidence bound is 3.69 (the Poisson bound) × the
    /// event weight.
    #[test]
    fn rate_allows_for_unseen_heavy_events() {
        let rate = estimate_mean(&[0.0; 8]).unwrap();
        assert_eq!(rate.estimate.interval, None);

        let rate = rate.with_observations(8.0, 16.0);
        let (low, high) = rate.estimate.interval.unwrap();
        assert!(low <= 0.0 && (high - 2.0 * 3.69).abs() < 0.1, "{high}");
    }

    /// For a mean, the jackknife's deviations are the values' own, so the intervals are the same.
    #[test]
    fn jackknife_of_a_mean_matches_its_interval() {
        let values = [3.0, 5.0, 4.0, 12.0, 6.0];
        let replicates = values.map(|omitted| (30.0 - omitted) / 4.0);
        let jackknife = |resolution| {
            estimate_by_jackknife(6.0, &replicates, resolution, 5, InterimAnalyses::ONE).interval
        };

        let expected = estimate_mean(&values).unwrap().estimate.interval;
        assert_eq!(jackknife(6.0..=6.0), expected);
        assert_eq!(jackknife(0.0..=50.0), Some((0.0, 50.0)));
    }

    #[test]
    fn empty_trials_do_not_narrow_interval() {
        let values = [(10.0, 1), (36.0, 3), (13.0, 1)];
        for count in 1..=values.len() {
            let mut trials = values[..count].to_vec();
            let lower_limit = |trials: &[(f64, u64)]| {
                ratio_with_interval(trials)
                    .unwrap()
                    .interval
                    .map(|(low, _)| (low * 1e9).round())
            };
            let expected = lower_limit(&trials);

            trials.resize(20, (0.0, 0));
            assert_eq!(lower_limit(&trials), expected, "{count} trials with values");
        }
    }
}
