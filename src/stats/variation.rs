//! Derives confidence intervals from between-trial variation.
//!
//! A plain t-interval is too narrow for skewed data and rare events, so this module corrects for
//! both. For example, zero stale reads in 1,000 independent samples gives an upper limit of 0.3%
//! rather than 0 ± 0.
//!
//! Trials that agree on zero say nothing by their agreement. The upper limit of a zero comes from
//! its count of independent observations, and a zero without that count has no interval.

use statrs::function::beta::inv_beta_reg;

use edgelag_base::math::pow;

use super::sampling_distributions::{normal_quantile, student_t};
use super::{CensoredQuantile, InterimAnalyses, QuantileInterval};

/// The 95% upper confidence limit on the expected count of an event that was never observed (the
/// rule of three).
pub const UNSEEN_EVENTS: f64 = 3.0;

/// Minimum event count for the normal approximation to hold.
const MIN_NORMAL_EVENTS: f64 = 10.0;

/// An estimate's between-trial variation, with everything needed to compute its interval at 95%
/// confidence or higher.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct TrialVariation {
    /// Each trial's first-order contribution to the estimation error, in trial order. For a plain
    /// mean, this is the trial's value minus the mean. Deviations sum to 0 and have the same
    /// standard error as the estimate. Empty if the estimate has no per-trial values.
    pub deviations: Vec<f64>,
    /// Number of interim analyses that the interval corrects for.
    pub analyses: InterimAnalyses,
    /// Number of independent opportunities for the event to occur. Set only for fractions.
    pub effective_sample_size: Option<u64>,
    /// Expected effective sample size of the events behind a ratio metric, such as the writes that
    /// cause stale reads. `None` if not applicable.
    pub(crate) expected_events: Option<f64>,
    /// Effective operation count. Set only for fractions from a weighted sample.
    pub(crate) effective_count: Option<u64>,
    /// How much one more event would add to a mean: its size divided by the count of independent
    /// observations. `None` if that count is unknown.
    pub(crate) event_weight: Option<f64>,
    /// Extra margin on a mean's upper limit, to cover large values too rare to show up in the
    /// trials.
    pub(crate) unseen_tail: f64,
    /// Range of values consistent with the model's approximation error.
    pub(crate) model_range: Option<(f64, f64)>,
    /// Number of trials that contributed no values to a mean. Their zero deviations must not count
    /// as evidence of low variance.
    pub(crate) empty_trials: usize,
    /// Precomputed asymmetric interval. Set only for histogram quantiles.
    pub(crate) quantile: Option<Box<QuantileInterval>>,
    /// Kaplan-Meier curve and quantile level. Set only for quantiles of censored durations.
    pub(crate) censored: Option<CensoredQuantile>,
    /// One-sided confidence bound for a quantile with too little data for a full interval.
    pub lower_bound: Option<f64>,
    /// Whether the value is known analytically, and so has no sampling error.
    pub is_exact: bool,
}

/// Margins of error below and above an estimate.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Margins {
    pub(crate) below: f64,
    pub(crate) above: f64,
}

impl TrialVariation {
    /// Returns the estimate's standard error, or `None` if it is unknown or all trials agree
    /// exactly.
    pub fn standard_error(&self) -> Option<f64> {
        if self.deviations.len() < 2 {
            return None;
        }
        let error = standard_error(&self.deviations);
        (error > 0.0).then_some(error)
    }

    /// Returns the confidence interval around `value`, or `None` if the data can't support one.
    /// Metrics are never negative, so the lower limit is clamped to 0.
    pub(crate) fn interval(&self, value: f64, confidence: f64) -> Option<(f64, f64)> {
        self.sampling_interval(value, confidence)
            .map(|interval| self.with_model_error(interval))
    }

    pub(crate) fn with_model_error(&self, (low, high): (f64, f64)) -> (f64, f64) {
        self.model_range.map_or((low, high), |(lowest, highest)| {
            (low.min(lowest), high.max(highest))
        })
    }

    fn sampling_interval(&self, value: f64, confidence: f64) -> Option<(f64, f64)> {
        let adjusted_confidence = self.analyses.adjust(confidence);
        if self.is_exact {
            return Some((value, value));
        }
        if let Some(quantile) = &self.censored {
            return Some(quantile.interval(adjusted_confidence));
        }
        if let Some(interval) = &self.quantile {
            return interval.limits_at(adjusted_confidence);
        }

        let half_width = self.half_width(confidence);
        if let Some(sample_size) = self.effective_sample_size {
            return self.fraction_interval(value, half_width, sample_size, adjusted_confidence);
        }

        if value == 0.0 && self.event_weight.is_none() {
            return None;
        }

        let half_width = half_width?;
        let asymmetry = self.asymmetry().max(self.event_weight.unwrap_or(0.0));
        let skewed_high = self.skewed_bound(value, asymmetry, adjusted_confidence);
        Some((
            (value - half_width).max(0.0),
            (value + half_width + self.unseen_tail).max(skewed_high),
        ))
    }

    /// Measures skew as (largest deviation above the estimate − largest deviation below it) / trial
    /// count.
    fn asymmetry(&self) -> f64 {
        let highest = self.deviations.iter().copied().fold(0.0, f64::max);
        let lowest = self.deviations.iter().copied().fold(0.0, f64::min);
        (highest + lowest) / self.deviations.len() as f64
    }

    /// Returns an upper confidence limit for a mean dominated by a few outlier trials, such as
    /// trials with a long stall.
    ///
    /// A run that draws too few outliers underestimates both the mean and the variance, so the
    /// t-interval misses the true value. This limit allows for one extra outlier that adds
    /// `asymmetry` to the mean (Fay and Feuer, Confidence intervals for directly standardized
    /// rates: a method based on the gamma distribution, Statistics in Medicine 16, 1997). Returns
    /// `value` unchanged unless `asymmetry` is positive.
    fn skewed_bound(&self, value: f64, asymmetry: f64, confidence: f64) -> f64 {
        if asymmetry <= 0.0 {
            return value;
        }

        let mean = value + asymmetry;
        let variance = standard_error(&self.deviations).powi(2) + asymmetry.powi(2);
        let z = normal_quantile(f64::midpoint(confidence, 1.0));
        mean * gamma_quantile(mean * mean / variance, z)
    }

    /// Returns the t-interval's half-width, corrected for interim analyses, or `None` with fewer
    /// than two non-empty trials.
    pub(crate) fn half_width(&self, confidence: f64) -> Option<f64> {
        let trials = self.deviations.len();
        let non_empty_trials = trials.saturating_sub(self.empty_trials);
        let t = student_t(non_empty_trials, self.analyses.adjust(confidence))?;

        // Exclude empty trials from Bessel's correction, to match the degrees of freedom.
        let bessel = |count: usize| count as f64 / (count - 1) as f64;
        Some(
            t * standard_error(&self.deviations)
                * (bessel(non_empty_trials) / bessel(trials)).sqrt(),
        )
    }

    /// Returns whether an event observed at rate `fraction` is too rare for the between-trial
    /// variance to be reliable.
    ///
    /// An event is too rare if it never occurred, or if its effective count in a weighted sample is
    /// small. In such a sample, the event can occur steadily among low-weight operations and, by
    /// chance, never among high-weight ones.
    pub(crate) fn is_scarce(&self, fraction: f64) -> bool {
        let has_few_events = |operations: u64| fraction * (operations as f64) < MIN_NORMAL_EVENTS;
        fraction == 0.0 || self.effective_count.is_some_and(has_few_events)
    }

    /// Returns extra margins of error for the fraction `value` when the event or its complement [is
    /// scarce](TrialVariation::is_scarce). The margins are zero for all other estimates.
    pub(crate) fn zero_event_margins(&self, value: f64, confidence: f64) -> Margins {
        let mut margins = Margins::default();
        let Some(sample_size) = self.effective_sample_size else {
            return margins;
        };

        let bound = zero_event_bound(sample_size as f64, self.analyses.adjust(confidence));
        if self.is_scarce(value) {
            margins.above = bound;
        }
        if self.is_scarce(1.0 - value) {
            margins.below = bound;
        }
        margins
    }

    /// Returns a fraction's t-interval, corrected for skew and for rates near 0 or 1.
    ///
    /// A t-interval that crosses 0 or 1 signals too few events for the normal approximation. The
    /// interval is then extended to the exact binomial bound for `fraction` · `sample_size` events
    /// (Korn and Graubard, Confidence intervals for proportions with small expected number of
    /// positive counts estimated from survey data, Survey Methodology 24, 1998). With no events,
    /// this reduces to the zero-event bound.
    fn fraction_interval(
        &self,
        fraction: f64,
        half_width: Option<f64>,
        sample_size: u64,
        confidence: f64,
    ) -> Option<(f64, f64)> {
        if fraction == 0.0 {
            return Some((0.0, zero_event_bound(sample_size as f64, confidence)));
        }
        if fraction == 1.0 {
            return Some((1.0 - zero_event_bound(sample_size as f64, confidence), 1.0));
        }

        let half_width = half_width?;
        let mut low = fraction - half_width;
        let mut high = fraction + half_width;
        let is_rare = low < 0.0 || self.is_scarce(fraction);
        let is_nearly_certain = high > 1.0 || self.is_scarce(1.0 - fraction);

        let asymmetry = self.asymmetry();
        high = high.max(self.skewed_bound(fraction, asymmetry, confidence));
        low = low.min(1.0 - self.skewed_bound(1.0 - fraction, -asymmetry, confidence));

        if is_rare {
            high = high.max(rare_event_bound(fraction, sample_size, confidence));
        }
        if is_nearly_certain {
            low = low.min(1.0 - rare_event_bound(1.0 - fraction, sample_size, confidence));
        }
        if let Some(events) = self.expected_events {
            // Between-trial variance can't reflect events that never occurred in any trial. Model
            // the estimate as the true value times a unit-mean gamma variable, whose variance
            // vanishes as the fraction approaches 1.
            let shape = events / ((1.0 - fraction) * (1.0 - fraction));
            let (low_factor, high_factor) = gamma_range(shape, confidence);
            low = low.min(fraction / high_factor);
            high = high.max(fraction / low_factor);
        }
        Some((low.max(0.0), high.min(1.0)))
    }
}

/// Computes a mean's standard error from its per-trial `deviations`. Requires at least two trials.
pub(crate) fn standard_error(deviations: &[f64]) -> f64 {
    let trials = deviations.len() as f64;
    let sum_of_squares: f64 = deviations
        .iter()
        .map(|deviation| deviation * deviation)
        .sum();
    let variance = sum_of_squares / (trials - 1.0);

    (variance / trials).sqrt()
}

/// Returns the upper confidence limit on an event's probability p after zero occurrences in
/// `sample_size` independent samples. Solves (1 − p)^`sample_size` = 1 − `confidence`.
pub(crate) fn zero_event_bound(sample_size: f64, confidence: f64) -> f64 {
    1.0 - pow(1.0 - confidence, 1.0 / sample_size.max(1.0))
}

/// Returns the upper confidence limit on an event's probability, given that it occurred in
/// `fraction` of `sample_size` independent samples.
fn rare_event_bound(fraction: f64, sample_size: u64, confidence: f64) -> f64 {
    /// Cutoff for the Poisson approximation. Above it, the exact bound is slow and the
    /// approximation is accurate to 0.4%.
    const MAX_EXACT_SAMPLE_SIZE: f64 = 10_000.0;

    let sample_size = sample_size as f64;
    if sample_size > MAX_EXACT_SAMPLE_SIZE {
        let max_events = poisson_bound(fraction * sample_size, confidence);
        (max_events / sample_size).min(1.0)
    } else {
        binomial_bound(fraction, sample_size, confidence)
    }
}

/// Approximates the upper confidence limit on a Poisson mean, given an observed count of `events`.
fn poisson_bound(events: f64, confidence: f64) -> f64 {
    let shape = events + 1.0;
    shape * gamma_quantile(shape, normal_quantile(confidence))
}

/// Returns the equal-tailed `confidence` interval of a unit-mean gamma distribution.
fn gamma_range(shape: f64, confidence: f64) -> (f64, f64) {
    let z = normal_quantile(f64::midpoint(confidence, 1.0));
    let low = gamma_quantile(shape, -z);
    // The approximation breaks down when almost no events are expected, so leave the range
    // unbounded.
    if low <= 0.0 {
        return (0.0, f64::INFINITY);
    }
    (low, gamma_quantile(shape, z))
}

/// Approximates the unit-mean gamma quantile at z-score `z`, using the fact that a gamma variable's
/// cube root is nearly normal (Wilson and Hilferty, The distribution of chi-square, PNAS 17, 1931).
fn gamma_quantile(shape: f64, z: f64) -> f64 {
    (1.0 - 1.0 / (9.0 * shape) + z / (3.0 * shape.sqrt())).powi(3)
}

/// Returns the exact (Clopper-Pearson) upper limit on a binomial proportion, computed as a beta
/// quantile.
fn binomial_bound(fraction: f64, sample_size: f64, confidence: f64) -> f64 {
    let events = fraction.max(0.0) * sample_size;
    if events < sample_size {
        inv_beta_reg(events + 1.0, sample_size - events, confidence)
    } else {
        1.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// With no events in n = 10^6 samples, the 95% upper limit is 1 − 0.05^(1/n) = 2.9957e-6, or
    /// about 3/n.
    #[test]
    fn zero_event_bound_matches_rule_of_three() {
        assert!((zero_event_bound(1e6, 0.95) - 2.9957e-6).abs() < 1e-10);
    }

    /// For one event in 10 samples, the 95% upper limit solves (1 − p)^10 + 10 p (1 − p)^9 = 0.05.
    /// Clopper-Pearson tables give p = 0.39416.
    #[test]
    fn small_samples_use_exact_binomial_bound() {
        let p = rare_event_bound(0.1, 10, 0.95);
        assert!((p - 0.394_16).abs() < 1e-5, "{p}");
        assert!(((1.0 - p).powi(10) + 10.0 * p * (1.0 - p).powi(9) - 0.05).abs() < 1e-6);
    }

    /// For one event, the upper limit must match Garwood's Poisson tables (4.7439). For large
    /// counts, it must be 1.645 standard deviations above the count and fast to compute.
    #[test]
    fn large_samples_use_poisson_bound() {
        let one_event_limit = rare_event_bound(1e-9, 1_000_000_000, 0.95) * 1e9;
        assert!(
            (one_event_limit / 4.7439 - 1.0).abs() < 0.004,
            "{one_event_limit}"
        );

        let many_events_limit = rare_event_bound(0.01, 1_000_000_000, 0.95) * 1e9;
        let expected = 1e7 + 1.645 * 1e7f64.sqrt();
        assert!(
            (many_events_limit - expected).abs() < 10.0,
            "{many_events_limit}"
        );

        let ten_events_limit = rare_event_bound(0.001, 10_000, 0.95) * 1e4;
        assert!(
            (ten_events_limit / 16.96 - 1.0).abs() < 0.003,
            "{ten_events_limit}"
        );
    }
}
