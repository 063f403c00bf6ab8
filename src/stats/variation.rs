//! The variation between trials, and the confidence intervals that follow from it.

use statrs::function::beta::inv_beta_reg;

use edgelag_base::math::pow;

use super::sampling_distributions::{normal_quantile, student_t};
use super::{CONFIDENCE, CensoredQuantile, InterimAnalyses, QuantileInterval};

/// With fewer events, their number is far from normal.
const MIN_NORMAL_EVENTS: f64 = 10.0;

/// The variation of trials around an estimate. It determines the interval at any confidence.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct TrialVariation {
    /// First-order contribution of each trial to the estimate's error, in trial order. For a plain
    /// mean, it is the value of the trial minus the mean. The deviations add up to 0, and their
    /// standard error is the standard error of the estimate. Empty if the estimate does not consist
    /// of one value per trial.
    pub deviations: Vec<f64>,
    /// How often the trials were analyzed before the run ended.
    pub analyses: InterimAnalyses,
    /// For shares between 0 and 1: the number of independent chances.
    pub effective_sample_size: Option<u64>,
    /// For shares that random events cause: the effective number of those events that was expected.
    pub(crate) expected_events: Option<f64>,
    /// For shares of a weighted sample: the effective number of its operations.
    pub(crate) effective_count: Option<u64>,
    /// For rates of a weighted sample: what one more typical event would add; otherwise 0.
    pub(crate) event_weight: f64,
    /// For means: how much rare, large values may add, although no trial drew one.
    pub(crate) unseen_tail: f64,
    /// The lowest and highest value that the error of an approximate model allows.
    pub(crate) model_range: Option<(f64, f64)>,
    /// For means: the trials without any value. Their deviation of 0 is no sign of agreement.
    pub(crate) empty_trials: usize,
    /// For quantiles of histograms: their interval, which is not symmetric.
    pub(crate) quantile: Option<Box<QuantileInterval>>,
    /// For quantiles of censored durations: the durations.
    pub(crate) censored: Option<CensoredQuantile>,
    /// For a quantile that has too few values for an interval: a one-sided confidence bound.
    pub lower_bound: Option<f64>,
    /// Whether the value is known by derivation, so that it has no sampling error.
    pub is_exact: bool,
}

/// How far the true value may lie from an estimate.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Margins {
    pub(crate) below: f64,
    pub(crate) above: f64,
}

impl TrialVariation {
    /// The standard error of the estimate; `None` if it is unknown, or if all trials gave the same
    /// value.
    pub fn standard_error(&self) -> Option<f64> {
        if self.deviations.len() < 2 {
            return None;
        }
        let error = standard_error(&self.deviations);
        (error > 0.0).then_some(error)
    }

    /// The confidence interval around `value`; `None` if the trials do not allow one. No measured
    /// quantity is negative, so the interval is cut off at 0.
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

        let half_width = half_width?;
        let asymmetry = self.asymmetry().max(self.event_weight);
        let skewed_high = self.skewed_bound(value, asymmetry, adjusted_confidence);
        Some((
            (value - half_width).max(0.0),
            (value + half_width + self.unseen_tail).max(skewed_high),
        ))
    }

    /// By how much more the highest trial raises the estimate than the lowest one lowers it.
    fn asymmetry(&self) -> f64 {
        let highest = self.deviations.iter().copied().fold(0.0, f64::max);
        let lowest = self.deviations.iter().copied().fold(0.0, f64::min);
        (highest + lowest) / self.deviations.len() as f64
    }

    /// The upper bound of a mean to which a few trials contribute most, such as those with a long
    /// stall. A run with too few of them has a low mean and also a low variance, so Student's
    /// interval misses the true value.
    ///
    /// This bound allows for one more such trial (Fay and Feuer, Confidence intervals for directly
    /// standardized rates: a method based on the gamma distribution, Statistics in Medicine 16,
    /// 1997). Its weight is the `asymmetry`, so trials that are not skewed upward get no wider
    /// interval.
    fn skewed_bound(&self, value: f64, asymmetry: f64, confidence: f64) -> f64 {
        if asymmetry <= 0.0 {
            return value;
        }

        let mean = value + asymmetry;
        let variance = standard_error(&self.deviations).powi(2) + asymmetry.powi(2);
        let z = normal_quantile(f64::midpoint(confidence, 1.0));
        mean * gamma_quantile(mean * mean / variance, z)
    }

    /// Half-width of Student's interval, adjusted for interim analyses; `None` unless two trials
    /// have values.
    pub(crate) fn half_width(&self, confidence: f64) -> Option<f64> {
        let trials = self.deviations.len();
        let non_empty_trials = trials.saturating_sub(self.empty_trials);
        let t = student_t(non_empty_trials, self.analyses.adjust(confidence))?;

        // Bessel's correction has to count the same trials as the degrees of freedom.
        let bessel = |count: usize| count as f64 / (count - 1) as f64;
        Some(
            t * standard_error(&self.deviations)
                * (bessel(non_empty_trials) / bessel(trials)).sqrt(),
        )
    }

    /// Whether the variation between trials says too little about an event with this share: it has
    /// never occurred, or in less than a few typical operations of a weighted sample. Its light
    /// operations can show the event steadily, while all the heavy ones miss it.
    pub(crate) fn is_scarce(&self, fraction: f64) -> bool {
        let has_few_events = |operations: u64| fraction * (operations as f64) < MIN_NORMAL_EVENTS;
        fraction == 0.0 || self.effective_count.is_some_and(has_few_events)
    }

    /// How far the true share may lie from `value` if the event or its opposite
    /// [is scarce](TrialVariation::is_scarce). Other estimates have no such margins.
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

    /// Student's interval with corrections for skew, and for rare or nearly certain events.
    ///
    /// If Student's interval extends beyond 0 or 1, few events occurred, and their number varies
    /// more than a normal distribution allows. The interval then also contains all shares up to the
    /// exact binomial bound, where the observed number is the share of the chances (Korn and
    /// Graubard, Confidence intervals for proportions with small expected number of positive counts
    /// estimated from survey data, Survey Methodology 24, 1998). At 0 this is the bound for events
    /// that never occurred.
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
            // The trials cannot show the variance of events that none of them had. The estimate is
            // about the true value times a gamma variable with mean 1, but a share near 1 hardly
            // varies.
            let shape = events / ((1.0 - fraction) * (1.0 - fraction));
            let (low_factor, high_factor) = gamma_range(shape, confidence);
            low = low.min(fraction / high_factor);
            high = high.max(fraction / low_factor);
        }
        Some((low.max(0.0), high.min(1.0)))
    }
}

/// Half-width of Student's interval of a mean over trials, from their deviations; `None` below two
/// trials.
pub(crate) fn t_half_width(deviations: &[f64], confidence: f64) -> Option<f64> {
    let t = student_t(deviations.len(), confidence)?;
    Some(t * standard_error(deviations))
}

/// The standard error of a mean over at least two trials, from their deviations.
pub(crate) fn standard_error(deviations: &[f64]) -> f64 {
    let trials = deviations.len() as f64;
    let sum_of_squares: f64 = deviations
        .iter()
        .map(|deviation| deviation * deviation)
        .sum();
    let variance = sum_of_squares / (trials - 1.0);

    (variance / trials).sqrt()
}

/// The upper bound of the rate of an event that never occurred in independent chances: the p with
/// (1 − p)^`chances` = 1 − `confidence`.
pub(crate) fn zero_event_bound(sample_size: f64, confidence: f64) -> f64 {
    1.0 - pow(1.0 - confidence, 1.0 / sample_size.max(1.0))
}

/// The upper bound of the rate of an event that occurred in a share of independent chances.
fn rare_event_bound(fraction: f64, sample_size: u64, confidence: f64) -> f64 {
    /// With more chances the exact bound is slow, and the approximation is within 0.4%.
    const MAX_EXACT_SAMPLE_SIZE: f64 = 10_000.0;

    let sample_size = sample_size as f64;
    if sample_size > MAX_EXACT_SAMPLE_SIZE {
        let max_events = poisson_bound(fraction * sample_size, confidence);
        (max_events / sample_size).min(1.0)
    } else {
        binomial_bound(fraction, sample_size, confidence)
    }
}

/// The upper bound of the mean of a Poisson count.
fn poisson_bound(events: f64, confidence: f64) -> f64 {
    let shape = events + 1.0;
    shape * gamma_quantile(shape, normal_quantile(confidence))
}

/// The central range of a gamma variable with mean 1.
fn gamma_range(shape: f64, confidence: f64) -> (f64, f64) {
    let z = normal_quantile(f64::midpoint(confidence, 1.0));
    let low = gamma_quantile(shape, -z);
    // With hardly any events, the approximation breaks down, and nothing is known.
    if low <= 0.0 {
        return (0.0, f64::INFINITY);
    }
    (low, gamma_quantile(shape, z))
}

/// The quantile of a gamma variable with mean 1 that corresponds to the normal quantile `z`. Its
/// cube root is nearly normal (Wilson and Hilferty, The distribution of chi-square, PNAS 17, 1931).
fn gamma_quantile(shape: f64, z: f64) -> f64 {
    (1.0 - 1.0 / (9.0 * shape) + z / (3.0 * shape.sqrt())).powi(3)
}

/// The exact upper bound of a binomial rate (Clopper and Pearson): a quantile of a beta
/// distribution.
fn binomial_bound(fraction: f64, sample_size: f64, confidence: f64) -> f64 {
    let events = fraction.max(0.0) * sample_size;
    if events < sample_size {
        inv_beta_reg(events + 1.0, sample_size - events, confidence)
    } else {
        1.0
    }
}

/// Returns the 95% margin of error of a statistic, given its value with each batch of trials left
/// out in turn (Efron and Tibshirani, An Introduction to the Bootstrap, chapter 11).
///
/// Returns `None` with fewer than two batches.
pub fn jackknife_margin(replicates: &[f64], analyses: InterimAnalyses) -> Option<f64> {
    let count = replicates.len() as f64;
    let mean = replicates.iter().sum::<f64>() / count;
    let deviations: Vec<f64> = replicates
        .iter()
        .map(|value| (count - 1.0) * (mean - value))
        .collect();
    t_half_width(&deviations, analyses.adjust(CONFIDENCE))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 1 − 0.05^(1/10^6) = 2.9957e-6, the rule of three.
    #[test]
    fn zero_event_bound_matches_rule_of_three() {
        assert!((zero_event_bound(1e6, 0.95) - 2.9957e-6).abs() < 1e-10);
    }

    /// One event in 10 chances: the 95% upper bound p solves (1 − p)^10 + 10 p (1 − p)^9 = 0.05,
    /// which gives 0.39416 (any table of Clopper and Pearson's limits).
    #[test]
    fn small_samples_use_exact_binomial_bound() {
        let p = rare_event_bound(0.1, 10, 0.95);
        assert!((p - 0.394_16).abs() < 1e-5, "{p}");
        assert!(((1.0 - p).powi(10) + 10.0 * p * (1.0 - p).powi(9) - 0.05).abs() < 1e-6);
    }

    /// One event: 4.7439 is the upper limit of its Poisson count (any table of Garwood's limits).
    /// For large counts the bound is 1.645 standard deviations, and computing it stays fast.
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
