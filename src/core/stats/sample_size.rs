//! The number of trials needed for a significant difference from a bound or between two estimates.

use super::TrialVariation;
use super::estimate::{CONFIDENCE, Estimate, standard_error, student_t};
use super::interval::zero_event_bound;
use crate::base::math::hypot;

/// About how many more trials are needed until the interval of an estimate excludes `bound`.
/// Assumes that the estimate and the variation between trials persist. `None` if no number of
/// trials is known to suffice.
pub fn additional_trials_needed(
    estimate: &Estimate,
    variation: &TrialVariation,
    bound: f64,
) -> Option<u64> {
    let confidence = variation.analyses.adjust(CONFIDENCE);
    if let Some(quantile) = &variation.censored {
        let excludes_bound = |trials| {
            let (lo, hi) = quantile.interval_for_trials(trials, confidence);
            bound < lo || hi < bound
        };
        return additional_trials_until(f64::from(estimate.trials), excludes_bound);
    }
    let distance = (estimate.value - bound).abs();
    let zero_event_chances = if [0.0, 1.0].contains(&estimate.value) {
        variation.independent_chances
    } else {
        None
    };
    additional_trials(
        distance,
        estimate.trials,
        &variation.deviations,
        zero_event_chances.as_slice(),
        confidence,
    )
}

/// The number of additional trials at which the half-width of a mean, t(N) · s / √N, combined with
/// the bounds of events that never occurred, falls below `distance`.
pub(super) fn additional_trials(
    distance: f64,
    trials: u32,
    deviations: &[f64],
    zero_event_chances: &[u64],
    confidence: f64,
) -> Option<u64> {
    let trials = f64::from(trials);
    if distance == 0.0 {
        return None;
    }
    if zero_event_chances.is_empty() {
        return additional_trials_of_a_mean(distance, deviations, confidence);
    }
    let standard_deviation = if deviations.len() < 2 {
        0.0
    } else {
        standard_error(deviations) * trials.sqrt()
    };
    additional_trials_until(trials, |needed| {
        let half = if standard_deviation == 0.0 {
            0.0
        } else {
            t_quantile(needed, confidence) * standard_deviation / needed.sqrt()
        };
        // Chances grow in proportion to trials.
        let bound = |&chances: &u64| zero_event_bound(chances as f64 * needed / trials, confidence);
        zero_event_chances.iter().map(bound).fold(half, hypot) < distance
    })
}

fn additional_trials_of_a_mean(distance: f64, deviations: &[f64], confidence: f64) -> Option<u64> {
    if deviations.len() < 2 {
        return None;
    }
    let trials = deviations.len() as f64;
    let relative_deviation = standard_error(deviations) * trials.sqrt() / distance;
    // t decreases slowly with N, so the iteration converges in a few steps, alternating around the
    // result.
    let mut needed = trials;
    for _ in 0..8 {
        let ratio = t_quantile(needed, confidence) * relative_deviation;
        needed = (ratio * ratio).ceil();
    }
    needed
        .is_finite()
        .then(|| (needed - trials).max(1.0) as u64)
}

/// Student's t for a number of trials.
fn t_quantile(trials: f64, confidence: f64) -> f64 {
    /// Beyond this number of trials, t equals the quantile of the normal distribution.
    const MANY: f64 = 1e6;
    student_t(trials.clamp(2.0, MANY) as usize, confidence).unwrap_or(f64::INFINITY)
}

/// The minimum number of additional trials until `is_sufficient` holds; `None` if a billion trials
/// are not enough.
fn additional_trials_until(trials: f64, is_sufficient: impl Fn(f64) -> bool) -> Option<u64> {
    const MAX_TRIALS: f64 = 1e9;
    let (mut too_few, mut sufficient) = (trials, 2.0 * trials);
    while !is_sufficient(sufficient) {
        (too_few, sufficient) = (sufficient, 2.0 * sufficient);
        if sufficient > MAX_TRIALS {
            return None;
        }
    }
    while sufficient - too_few > 1.0 {
        let middle = f64::midpoint(too_few, sufficient).floor();
        *(if is_sufficient(middle) {
            &mut sufficient
        } else {
            &mut too_few
        }) = middle;
    }
    Some((sufficient - trials) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stats::{CensoredDuration, sampled_censored, sampled_ratio, sampled_share};

    /// By hand: the values 1, −1, 2, −1, 0.5 have a mean of 0.3, for which the test in `paired`
    /// needs 70 more trials.
    #[test]
    fn a_mean_needs_as_many_trials_as_an_equal_difference() {
        let values = [1.0, -1.0, 2.0, -1.0, 0.5].map(|value| (value + 10.0, 1));
        let sampled = sampled_ratio(&values).unwrap();
        assert_eq!(
            additional_trials_needed(&sampled.estimate, &sampled.variation, 10.0),
            Some(70)
        );
    }

    /// By hand: no event in 20 chances over two trials. A bound below 1 % needs ln 0.05 / ln 0.99 =
    /// 298.07 chances, or 29.8 trials.
    #[test]
    fn an_event_that_never_occurred_needs_more_chances() {
        let sampled = sampled_share(&[(0, 10), (0, 10)], 20).unwrap();
        assert_eq!(
            additional_trials_needed(&sampled.estimate, &sampled.variation, 0.01),
            Some(28)
        );
        assert_eq!(
            additional_trials_needed(&sampled.estimate, &sampled.variation, 0.0),
            None
        );
    }

    /// By hand: the median of durations that never end exceeds the observed time with confidence 1
    /// − 2 · 0.5^N, which is above 95 % from N = 6 on. No number of trials shows whether it exceeds
    /// more than that.
    #[test]
    fn a_censored_median_needs_six_trials() {
        let never = sampled_censored(
            &[const { vec![] }; 4]
                .map(|_: Vec<CensoredDuration>| vec![CensoredDuration::Censored(50.0)]),
            &[0.5],
        );
        let needed =
            |bound| additional_trials_needed(&never[0].estimate, &never[0].variation, bound);
        assert_eq!([10.0, 60.0].map(needed), [Some(2), None]);
    }
}
