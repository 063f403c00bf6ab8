//! Differences between two estimates from the same trials (common random numbers).

use super::estimate::CONFIDENCE;
use super::sample_size::additional_trials;
use super::{InterimAnalyses, SampledEstimate, TrialVariation};
use crate::base::math::hypot;

/// The difference between two estimates from the same trials.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Difference {
    /// The second estimate minus the first.
    pub value: f64,
    /// The 95 % interval; `None` if the trials do not allow one.
    pub interval: Option<(f64, f64)>,
    /// About how many more trials are needed for a significant difference. Assumes that the
    /// observed difference and the variation between trials persist. `None` if the difference is
    /// already significant or no number of trials is known to suffice.
    pub additional_trials: Option<u64>,
}

/// How the outcomes of single operations compare in two variants.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcomes {
    /// Every operation had the same outcome in both variants in every trial.
    Identical,
    /// They differ, or it is not known.
    MayDiffer,
}

/// The difference `b` − `a`, where the n-th trial of both has the same random draws.
///
/// To first order, the error of each estimate is the mean of its trials' deviations. The error of
/// the difference is therefore the mean of the paired differences of deviations, with Student's
/// interval (Law, Simulation Modeling and Analysis, 5th ed., §10.2.1, the paired-t interval). This
/// holds for ratios of sums and for means over trials; variation common to both cancels.
///
/// A share of 0 or 1 may in truth lie as far away as its bound. That distance and the half-width
/// are combined as the root of the sum of squares (Newcombe, Interval estimation for the difference
/// between independent proportions, Statistics in Medicine 17, 1998, method 10). `same_outcomes`
/// states that all operations had the same outcome in both variants in every trial; events that
/// neither has seen then do not count as a difference.
pub fn difference(a: &SampledEstimate, b: &SampledEstimate, outcomes: Outcomes) -> Difference {
    let same_outcomes = outcomes == Outcomes::Identical;
    let value = difference_of_values(b.estimate.value, a.estimate.value);
    let interval = interval(a, b, same_outcomes, CONFIDENCE);
    let includes_zero = interval.is_some_and(|(lo, hi)| lo <= 0.0 && 0.0 <= hi);
    let trials_needed = || {
        let deviations = paired_deviations(&a.variation.deviations, &b.variation.deviations)?;
        additional_trials(
            value.abs(),
            a.estimate.trials,
            &deviations,
            &zero_event_chances(a, b),
            CONFIDENCE,
        )
    };
    Difference {
        value,
        interval,
        additional_trials: if includes_zero { trials_needed() } else { None },
    }
}

/// The interval of [`difference`] for one of several interim analyses.
pub fn interim_difference(
    analyses: InterimAnalyses,
    a: &SampledEstimate,
    b: &SampledEstimate,
) -> Option<(f64, f64)> {
    interval(a, b, false, analyses.adjust(CONFIDENCE))
}

fn interval(
    a: &SampledEstimate,
    b: &SampledEstimate,
    same_outcomes: bool,
    confidence: f64,
) -> Option<(f64, f64)> {
    let Some(deviations) = paired_deviations(&a.variation.deviations, &b.variation.deviations)
    else {
        return unpaired_interval(a, b, confidence);
    };
    let [control_a, control_b] = [a, b].map(|estimate| &estimate.variation.control[..]);
    let control = match paired_deviations(control_a, control_b) {
        Some(control) => control,
        None => [control_a, control_b].concat(),
    };
    let half = TrialVariation {
        deviations,
        control,
        analyses: a.variation.analyses,
        ..TrialVariation::default()
    }
    .half_width(confidence)?;
    let value = b.estimate.value - a.estimate.value;
    if same_outcomes && a.variation == b.variation && value == 0.0 {
        return Some((value - half, value + half));
    }
    let [margins_a, margins_b] = [a, b].map(|estimate| {
        estimate
            .variation
            .zero_event_margins(estimate.estimate.value, confidence)
    });
    Some((
        value - hypot(hypot(half, margins_a.1), margins_b.0),
        value + hypot(hypot(half, margins_a.0), margins_b.1),
    ))
}

/// For quantiles without a value per trial: from the smallest to the largest difference that both
/// intervals allow. This is conservative, because trials are not paired.
fn unpaired_interval(
    a: &SampledEstimate,
    b: &SampledEstimate,
    confidence: f64,
) -> Option<(f64, f64)> {
    let interval_of = |estimate: &SampledEstimate| {
        estimate.variation.censored.as_ref()?;
        estimate
            .variation
            .interval(estimate.estimate.value, confidence)
    };
    let ((a_lo, a_hi), (b_lo, b_hi)) = (interval_of(a)?, interval_of(b)?);
    Some((b_lo - a_hi, b_hi - a_lo))
}

/// `b` − `a`; 0 if both are infinite.
fn difference_of_values(b: f64, a: f64) -> f64 {
    if a == b { 0.0 } else { b - a }
}

/// The chances of shares of 0 or 1 whose true values may lie nearer to each other.
fn zero_event_chances(a: &SampledEstimate, b: &SampledEstimate) -> Vec<u64> {
    let (lower, upper) = if a.estimate.value < b.estimate.value {
        (a, b)
    } else {
        (b, a)
    };
    let never = lower
        .variation
        .independent_chances
        .filter(|_| lower.estimate.value == 0.0);
    let always = upper
        .variation
        .independent_chances
        .filter(|_| upper.estimate.value == 1.0);
    never.into_iter().chain(always).collect()
}

fn paired_deviations(a: &[f64], b: &[f64]) -> Option<Vec<f64>> {
    (!a.is_empty() && a.len() == b.len()).then(|| a.iter().zip(b).map(|(a, b)| b - a).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::RngStream;
    use crate::stats::estimate::half_width;
    use crate::stats::{CensoredDuration, sampled_censored, sampled_ratio, sampled_share};
    use rand::RngExt;

    fn means(values: &[f64]) -> SampledEstimate {
        sampled_ratio(&values.iter().map(|&value| (value, 1)).collect::<Vec<_>>()).unwrap()
    }

    /// By hand: differences 1, 2, 3, 2, 2 have mean 2 and standard deviation √(2/4) = 0.70711; with
    /// t(4, 0.975) = 2.776445 the half-width is 2.776445 · 0.70711 / √5 = 0.878.
    #[test]
    fn equal_trials_give_the_classical_paired_interval() {
        let (a, b) = (
            means(&[10.0, 20.0, 30.0, 40.0, 50.0]),
            means(&[11.0, 22.0, 33.0, 42.0, 52.0]),
        );
        let result = difference(&a, &b, Outcomes::MayDiffer);
        let (lo, hi) = result.interval.unwrap();
        assert!((result.value - 2.0).abs() < 1e-12);
        assert!(
            (lo - 1.122).abs() < 1e-3 && (hi - 2.878).abs() < 1e-3,
            "{lo} to {hi}"
        );
        assert_eq!(result.additional_trials, None);
    }

    /// By hand: the differences 1, −1, 2, −1, 0.5 have mean 0.3 and s = √(6.8/4) = 1.3038. The
    /// normal approximation (1.96 s / 0.3)² is 72.6; with t(74) = 1.9925 it is 74.99, with t(75) =
    /// 1.9921 74.96. That makes 75 trials, 70 more than the existing five.
    #[test]
    fn an_inconclusive_difference_reports_the_trials_still_needed() {
        let result = difference(
            &means(&[0.0; 5]),
            &means(&[1.0, -1.0, 2.0, -1.0, 0.5]),
            Outcomes::MayDiffer,
        );
        let (lo, hi) = result.interval.unwrap();
        assert!(lo < 0.0 && hi > 0.0);
        assert_eq!(result.additional_trials, Some(70));
    }

    #[test]
    fn identical_estimates_have_a_difference_of_exactly_zero() {
        let a = means(&[0.1, 0.7, 0.3]);
        let no_difference = Difference {
            value: 0.0,
            interval: Some((0.0, 0.0)),
            additional_trials: None,
        };
        assert_eq!(
            difference(&a, &a.clone(), Outcomes::MayDiffer),
            no_difference
        );
        let never = sampled_share(&[(0, 10), (0, 10)], 20).unwrap();
        assert_eq!(
            difference(&never, &never.clone(), Outcomes::Identical),
            no_difference
        );
    }

    /// 1 − 0.05^(1/20) = 0.1391: two events that did not occur in 20 chances may differ in rate by
    /// that much. One that never occurred and one that always occurred may differ by √2 · 0.1391 =
    /// 0.1967 less than 1.
    #[test]
    fn events_that_never_occurred_may_still_differ() {
        let never = sampled_share(&[(0, 10), (0, 10)], 20).unwrap();
        let (lo, hi) = difference(&never, &never.clone(), Outcomes::MayDiffer)
            .interval
            .unwrap();
        assert!(
            (lo + 0.1391).abs() < 1e-4 && (hi - 0.1391).abs() < 1e-4,
            "{lo} to {hi}"
        );
        let always = sampled_share(&[(10, 10), (10, 10)], 20).unwrap();
        let (lo, hi) = difference(&never, &always, Outcomes::MayDiffer)
            .interval
            .unwrap();
        assert!(
            (lo - (1.0 - 0.1967)).abs() < 1e-4 && hi == 1.0,
            "{lo} to {hi}"
        );
    }

    /// By hand: no event in 20 chances over two trials, compared with 5 % in both. The bound is
    /// below 5 % from ln 0.05 / ln 0.95 = 58.4 chances on, or 5.8 trials: four more.
    #[test]
    fn an_event_seen_on_one_side_only_needs_more_trials() {
        let never = sampled_share(&[(0, 10), (0, 10)], 20).unwrap();
        let rare = sampled_share(&[(5, 100), (5, 100)], 200).unwrap();
        let result = difference(&never, &rare, Outcomes::MayDiffer);
        let (lo, hi) = result.interval.unwrap();
        assert!(lo < 0.0 && hi > 0.0, "{lo} to {hi}");
        assert_eq!(result.additional_trials, Some(4));
        assert_eq!(
            difference(&rare, &never, Outcomes::MayDiffer).additional_trials,
            Some(4)
        );
    }

    /// Ten recoveries within 10 s are faster than ten without recovery in 50 s, by at least 50 −
    /// 9 s.
    #[test]
    fn a_recovery_is_faster_than_none_within_the_observed_time() {
        let median_of = |duration: fn(u32) -> CensoredDuration| {
            sampled_censored(
                &(1..=10).map(|at| vec![duration(at)]).collect::<Vec<_>>(),
                &[0.5],
            )
            .remove(0)
        };
        let (soon, never) = (
            median_of(|at| CensoredDuration::Complete(at.into())),
            median_of(|_| CensoredDuration::Censored(50.0)),
        );
        let result = difference(&soon, &never, Outcomes::MayDiffer);
        assert_eq!(
            (result.value, result.interval),
            (f64::INFINITY, Some((41.0, f64::INFINITY)))
        );
        let undecided = difference(&never, &never.clone(), Outcomes::MayDiffer);
        assert_eq!(
            (undecided.value, undecided.interval),
            (0.0, Some((f64::NEG_INFINITY, f64::INFINITY)))
        );
    }

    #[test]
    fn single_or_unpaired_trials_have_no_interval() {
        assert_eq!(
            difference(&means(&[1.0]), &means(&[2.0]), Outcomes::MayDiffer).interval,
            None
        );
        assert_eq!(
            difference(
                &means(&[1.0, 2.0]),
                &means(&[2.0, 1.0, 3.0]),
                Outcomes::MayDiffer
            )
            .interval,
            None
        );
    }

    /// A standard normal value (Box and Muller).
    fn normal(rng: &mut impl RngExt) -> f64 {
        let (u, v): (f64, f64) = (rng.random(), rng.random());
        (-2.0 * (1.0 - u).ln()).sqrt() * (std::f64::consts::TAU * v).cos()
    }

    /// Ratios of sums with n varying between trials, y = n (truth + common + own). The truths are 3
    /// and 3.2, the standard deviations 1 (common) and 0.3 (own), so the true difference is 0.2.
    /// Between 93.5 and 96.5 % of 4,000 intervals must contain it (five standard deviations of the
    /// binomial are 1.7 points). Paired intervals are √(2 · 0.3² / (2 · (1 + 0.3²))) = 0.29 times
    /// as wide as those of independent variants.
    #[test]
    fn paired_intervals_contain_the_true_difference_and_are_narrower() {
        const RUNS: u64 = 4_000;
        let (mut covered, mut paired, mut unpaired) = (0, 0.0, 0.0);
        for run in 0..RUNS {
            let mut rng = RngStream::of_trial(run, 0).rng();
            let mut variants = [Vec::new(), Vec::new()];
            for _ in 0..20 {
                let (n, common) = (rng.random_range(50..150u64), normal(&mut rng));
                for (variant, truth) in variants.iter_mut().zip([3.0, 3.2]) {
                    let own = 0.3 * normal(&mut rng);
                    variant.push((n as f64 * (truth + common + own), n));
                }
            }
            let [a, b] = variants.map(|trials| sampled_ratio(&trials).unwrap());
            let (lo, hi) = difference(&a, &b, Outcomes::MayDiffer).interval.unwrap();
            covered += u64::from(lo <= 0.2 && 0.2 <= hi);
            paired += hi - lo;
            let widths =
                [&a, &b].map(|s| 2.0 * half_width(&s.variation.deviations, CONFIDENCE).unwrap());
            unpaired += widths[0].hypot(widths[1]);
        }
        let share = covered as f64 / RUNS as f64;
        assert!(
            (0.935..=0.965).contains(&share),
            "{share} of the intervals hold the difference"
        );
        assert!(
            (0.26..0.32).contains(&(paired / unpaired)),
            "{} as wide",
            paired / unpaired
        );
    }
}
