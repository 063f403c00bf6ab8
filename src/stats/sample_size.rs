//! The number of trials needed for a significant difference from a bound or between two estimates.

use edgelag_base::math::hypot;

use super::sampling_distributions::student_t;
use super::variation::{standard_error, zero_event_bound};
use super::{CONFIDENCE, Estimate, TrialVariation};

/// About how many more trials are needed until the interval of an estimate excludes `bound`.
///
/// Assumes that the estimate and the variation between trials persist. `None` if no number of
/// trials is known to suffice.
pub fn additional_trials_needed(
    estimate: &Estimate,
    variation: &TrialVariation,
    bound: f64,
) -> Option<u64> {
    let confidence = variation.analyses.adjust(CONFIDENCE);

    if let Some(quantile) = &variation.censored {
        return search_additional_trials(f64::from(estimate.trials), |total_trials| {
            let (low, high) = quantile.interval_for_trials(total_trials, confidence);
            bound < low || high < bound
        });
    }

    if let Some(interval) = &variation.quantile
        && interval.never_excludes(bound)
    {
        return None;
    }

    let is_near_an_end =
        variation.is_scarce(estimate.value) || variation.is_scarce(1.0 - estimate.value);
    let zero_event_chances = if is_near_an_end {
        variation.independent_chances.as_slice()
    } else {
        &[]
    };
    additional_trials_for_half_width(
        (estimate.value - bound).abs(),
        estimate.trials,
        &variation.deviations,
        zero_event_chances,
        confidence,
    )
}

/// How many more trials are needed until the half-width of an interval falls below `distance`. That
/// half-width combines Student's t(N) · s / √N with the bounds of events that never occurred.
///
/// `zero_event_chances` has, for each such event, its number of chances in the `trials` so far.
pub(crate) fn additional_trials_for_half_width(
    distance: f64,
    trials: u32,
    deviations: &[f64],
    zero_event_chances: &[u64],
    confidence: f64,
) -> Option<u64> {
    if distance == 0.0 {
        return None;
    }
    if zero_event_chances.is_empty() {
        return solve_additional_trials_of_mean(distance, deviations, confidence);
    }

    let trials = f64::from(trials);
    let standard_deviation = if deviations.len() < 2 {
        0.0
    } else {
        standard_error(deviations) * trials.sqrt()
    };

    search_additional_trials(trials, |total_trials| {
        let mut half_width = if standard_deviation == 0.0 {
            0.0
        } else {
            t_quantile(total_trials, confidence) * standard_deviation / total_trials.sqrt()
        };
        for &chances in zero_event_chances {
            // Chances grow in proportion to trials.
            let total_chances = chances as f64 * total_trials / trials;
            half_width = hypot(half_width, zero_event_bound(total_chances, confidence));
        }
        half_width < distance
    })
}

/// Solves N = (t(N) · s / `distance`)² by fixed-point iteration, and subtracts the trials so far.
fn solve_additional_trials_of_mean(
    distance: f64,
    deviations: &[f64],
    confidence: f64,
) -> Option<u64> {
    /// t decreases slowly with N, so a few steps suffice. They alternate around the result.
    const ITERATIONS: u32 = 8;

    if deviations.len() < 2 {
        return None;
    }
    let trials = deviations.len() as f64;
    let standard_deviation = standard_error(deviations) * trials.sqrt();
    let relative_deviation = standard_deviation / distance;

    let mut total_trials = trials;
    for _ in 0..ITERATIONS {
        let root = t_quantile(total_trials, confidence) * relative_deviation;
        total_trials = (root * root).ceil();
    }

    if !total_trials.is_finite() {
        return None;
    }
    Some((total_trials - trials).max(1.0) as u64)
}

/// Student's t for any number of trials that a search may try.
fn t_quantile(trials: f64, confidence: f64) -> f64 {
    /// Beyond this number of trials, t equals the quantile of the normal distribution.
    const MANY: f64 = 1e6;

    student_t(trials.clamp(2.0, MANY) as usize, confidence).unwrap_or(f64::INFINITY)
}

/// The minimum number of additional trials until `is_sufficient` holds for their total; `None` if
/// a billion trials are not enough.
fn search_additional_trials(trials: f64, is_sufficient: impl Fn(f64) -> bool) -> Option<u64> {
    const MAX_TRIALS: f64 = 1e9;

    // Double until the answer is enclosed, then bisect.
    let mut too_few = trials;
    let mut sufficient = 2.0 * trials;
    while !is_sufficient(sufficient) {
        too_few = sufficient;
        sufficient *= 2.0;
        if sufficient > MAX_TRIALS {
            return None;
        }
    }

    while sufficient - too_few > 1.0 {
        let middle = f64::midpoint(too_few, sufficient).floor();
        if is_sufficient(middle) {
            sufficient = middle;
        } else {
            too_few = middle;
        }
    }
    Some((sufficient - trials) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::estimate::sampled_mean;
    use crate::{CensoredDuration, SampledEstimate, sampled_censored, sampled_share};

    fn trials_to_exclude(sampled: &SampledEstimate, bound: f64) -> Option<u64> {
        additional_trials_needed(&sampled.estimate, &sampled.variation, bound)
    }

    /// By hand: the values 1, −1, 2, −1, 0.5 have a mean of 0.3, for which the test in `paired`
    /// needs 70 more trials. Here all are greater by 10.
    #[test]
    fn a_mean_needs_as_many_trials_as_an_equal_difference() {
        let mean = sampled_mean(&[11.0, 9.0, 12.0, 9.0, 10.5]).unwrap();

        assert_eq!(trials_to_exclude(&mean, 10.0), Some(70));
    }

    /// By hand: no event in 20 chances over two trials. A bound below 1 % needs
    /// ln 0.05 / ln 0.99 = 298.07 chances, or 29.8 trials.
    #[test]
    fn an_event_that_never_occurred_needs_more_chances() {
        let never = sampled_share(&[(0_u64, 10), (0, 10)], 20).unwrap();

        assert_eq!(trials_to_exclude(&never, 0.01), Some(28));
        assert_eq!(trials_to_exclude(&never, 0.0), None);
    }

    /// By hand: the median of durations that never end exceeds the observed time with confidence
    /// 1 − 2 · 0.5^N, which is above 95 % from N = 6 on. No number of trials shows whether it
    /// exceeds more than that.
    #[test]
    fn a_censored_median_needs_six_trials() {
        let trials = vec![vec![CensoredDuration::Censored(50.0)]; 4];
        let median = sampled_censored(&trials, &[0.5]).remove(0);

        assert_eq!(trials_to_exclude(&median, 10.0), Some(2));
        assert_eq!(trials_to_exclude(&median, 60.0), None);
    }
}
