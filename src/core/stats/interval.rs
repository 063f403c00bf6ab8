//! Confidence intervals from the variation between trials, at any confidence.

use super::TrialVariation;
use super::estimate::{half_width, standard_error};
use super::sampling_distributions::{beta_cdf, normal_quantile};
use crate::base::math::{hypot, pow};

impl TrialVariation {
    /// The interval of an estimate with this variation; `None` if the trials do not allow one.
    pub(super) fn interval(&self, value: f64, confidence: f64) -> Option<(f64, f64)> {
        let half = self.half_width(confidence);
        let confidence = self.analyses.adjust(confidence);
        if let Some(quantile) = &self.censored {
            return Some(quantile.interval(confidence));
        }
        match self.independent_chances {
            None => half.map(|half| ((value - half).max(0.0), value + half)),
            Some(chances) => share_interval(value, half, chances, confidence),
        }
    }

    /// Half-width of the interval of a mean over trials; `None` below two trials.
    pub(super) fn half_width(&self, confidence: f64) -> Option<f64> {
        let confidence = self.analyses.adjust(confidence);
        let control = half_width(&self.control, confidence).unwrap_or_default();
        half_width(&self.deviations, confidence).map(|half| hypot(half, control))
    }

    /// The standard error of the estimate; `None` if it is unknown, or if all trials gave the same
    /// value.
    pub fn standard_error(&self) -> Option<f64> {
        let error = (self.deviations.len() > 1).then(|| standard_error(&self.deviations));
        error.filter(|error| *error > 0.0)
    }

    /// Distance below and above an estimated share at which the true share may lie if all trials
    /// show 0 or all show 1.
    pub(super) fn zero_event_margins(&self, value: f64, confidence: f64) -> (f64, f64) {
        let confidence = self.analyses.adjust(confidence);
        let bound = || {
            self.independent_chances
                .map_or(0.0, |chances| zero_event_bound(chances as f64, confidence))
        };
        match value {
            0.0 => (0.0, bound()),
            1.0 => (bound(), 0.0),
            _ => (0.0, 0.0),
        }
    }
}

/// Student's interval with a correction for rare or nearly certain events.
///
/// If Student's interval extends beyond 0 or 1, few events occurred, and their number varies more
/// than a normal distribution allows. The interval then also contains all shares up to the exact
/// binomial bound, where the observed number is the share of the chances (Korn and Graubard,
/// Confidence intervals for proportions with small expected number of positive counts estimated
/// from survey data, Survey Methodology 24, 1998). At 0 this is the bound for events that never
/// occurred.
fn share_interval(
    value: f64,
    half: Option<f64>,
    chances: u64,
    confidence: f64,
) -> Option<(f64, f64)> {
    match value {
        0.0 => return Some((0.0, zero_event_bound(chances as f64, confidence))),
        1.0 => return Some((1.0 - zero_event_bound(chances as f64, confidence), 1.0)),
        _ => {}
    }
    let half = half?;
    let (mut lo, mut hi) = (value - half, value + half);
    if lo < 0.0 {
        hi = hi.max(rare_event_bound(value, chances, confidence));
    }
    if value + half > 1.0 {
        lo = lo.min(1.0 - rare_event_bound(1.0 - value, chances, confidence));
    }
    Some((lo.max(0.0), hi.min(1.0)))
}

/// The upper bound of the rate of an event that never occurred in independent chances.
pub(super) fn zero_event_bound(chances: f64, confidence: f64) -> f64 {
    1.0 - pow(1.0 - confidence, 1.0 / chances.max(1.0))
}

/// The upper bound of the rate of an event that occurred in a share of independent chances (Clopper
/// and Pearson).
///
/// Above [`MAX_EXACT_CHANCES`] chances, uses the bound of a Poisson count in the approximation of
/// Wilson and Hilferty (The distribution of chi-square, PNAS 17, 1931), which is within 0.4 %.
fn rare_event_bound(share: f64, chances: u64, confidence: f64) -> f64 {
    let (chances, events) = (chances as f64, share * chances as f64);
    if chances > MAX_EXACT_CHANCES {
        let (shape, z) = (events + 1.0, normal_quantile(confidence));
        let root = 1.0 - 1.0 / (9.0 * shape) + z / (3.0 * shape.sqrt());
        return (shape * root * root * root / chances).min(1.0);
    }
    if events >= chances {
        return 1.0;
    }
    let (mut lo, mut hi) = (share, 1.0);
    for _ in 0..50 {
        let middle = f64::midpoint(lo, hi);
        if beta_cdf(events + 1.0, chances - events, middle) < confidence {
            lo = middle;
        } else {
            hi = middle;
        }
    }
    hi
}

const MAX_EXACT_CHANCES: f64 = 10_000.0;

#[cfg(test)]
mod tests {
    use super::*;

    /// 1 − 0.05^(1/10^6) = 2.9957e-6, the rule of three.
    #[test]
    fn events_that_never_occurred_have_an_upper_bound() {
        assert!((zero_event_bound(1e6, 0.95) - 2.9957e-6).abs() < 1e-10);
    }

    /// One event in 10 chances: the 95 % upper bound p solves (1 − p)^10 + 10 p (1 − p)^9 = 0.05,
    /// which gives 0.39416 (any table of Clopper and Pearson's limits).
    #[test]
    fn rare_events_have_the_exact_binomial_bound() {
        let p = rare_event_bound(0.1, 10, 0.95);
        assert!((p - 0.394_16).abs() < 1e-5, "{p}");
        assert!(((1.0 - p).powi(10) + 10.0 * p * (1.0 - p).powi(9) - 0.05).abs() < 1e-6);
    }

    /// One event: 4.7439 is the upper limit of its Poisson count (any table of Garwood's limits).
    /// For large counts the bound is 1.645 standard deviations, and computing it stays fast.
    #[test]
    fn many_chances_use_the_bound_of_a_poisson_count() {
        let p = rare_event_bound(1e-9, 1_000_000_000, 0.95) * 1e9;
        assert!((p / 4.7439 - 1.0).abs() < 0.004, "{p}");
        let p = rare_event_bound(0.01, 1_000_000_000, 0.95) * 1e9;
        assert!((p - 1e7 - 1.645 * 1e7f64.sqrt()).abs() < 10.0, "{p}");
        let p = rare_event_bound(0.001, 10_000, 0.95) * 1e4;
        assert!((p / 16.96 - 1.0).abs() < 0.003, "{p}");
    }
}
