//! Paired comparisons, which cancel the noise that two cases share through common random numbers.

use edgelag_base::math::hypot;

use super::sampling_distributions::student_t;
use super::variation::standard_error;
use super::{CONFIDENCE, InterimAnalyses, TrialEstimate, TrialVariation};

/// The difference between two estimates from the same trials.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Difference {
    /// The second estimate minus the first.
    pub value: f64,
    /// The 95% confidence interval, or `None` if the data can't support one.
    pub interval: Option<(f64, f64)>,
}

/// Whether two variants produced the same outcome for every operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outcomes {
    /// The variants agreed on every operation in every trial.
    Identical,
    /// The variants disagreed, or aren't known to agree.
    MayDiffer,
}

/// Estimates `b` − `a`, assuming that corresponding trials used the same random numbers.
///
/// Uses a paired t-interval on the per-trial deviations, so shared noise cancels (Law, Simulation
/// Modeling and Analysis, 5th ed., §10.2.1). This works for ratios, means, and quantiles alike,
/// because each estimate's error is, to first order, the mean of its deviations.
///
/// An observed fraction of 0 or 1 can still be off by the zero-event bound (about 3/n for n
/// samples), so that bound is added to the half-width in quadrature (Newcombe, Interval estimation
/// for the difference between independent proportions, Statistics in Medicine 17, 1998, method 10).
/// The bound is omitted if both the `outcomes` and the estimates are identical.
///
/// Falls back to interval arithmetic if either estimate has no per-trial deviations or no upper
/// limit.
pub fn difference(a: &TrialEstimate, b: &TrialEstimate, outcomes: Outcomes) -> Difference {
    // Treat two infinite quantiles as equal. Subtracting them would give NaN.
    let value = if a.estimate.value == b.estimate.value {
        0.0
    } else {
        b.estimate.value - a.estimate.value
    };
    Difference {
        value,
        interval: difference_interval(a, b, outcomes, CONFIDENCE),
    }
}

fn difference_interval(
    a: &TrialEstimate,
    b: &TrialEstimate,
    outcomes: Outcomes,
    confidence: f64,
) -> Option<(f64, f64)> {
    let can_pair = |side: &TrialEstimate| {
        let is_unbounded = side
            .estimate
            .interval
            .is_some_and(|(_, high)| high.is_infinite());
        !side.variation.deviations.is_empty() && !is_unbounded
    };
    if !can_pair(a) || !can_pair(b) {
        let interval = unpaired_interval(a, b)?;
        let is_same = outcomes == Outcomes::Identical && a.estimate == b.estimate;
        return Some(if is_same { (0.0, 0.0) } else { interval });
    }

    let half_width = paired_half_width(&a.variation, &b.variation, confidence)?;
    let value = b.estimate.value - a.estimate.value;

    if outcomes == Outcomes::Identical && a.variation == b.variation && value == 0.0 {
        return Some((value - half_width, value + half_width));
    }

    // The difference is `b - a`, so its lower limit assumes that `a` is too low and `b` too high.
    let margins_a = a.variation.zero_event_margins(a.estimate.value, confidence);
    let margins_b = b.variation.zero_event_margins(b.estimate.value, confidence);
    let below = hypot(hypot(half_width, margins_a.above), margins_b.below);
    let above = hypot(hypot(half_width, margins_a.below), margins_b.above);

    Some((value - below, value + above))
}

/// Returns the paired t-interval's half-width, or `None` if either side has fewer than two
/// non-empty trials.
///
/// Trial counts may differ. Given n deviations x and m > n deviations y, the difference splits into
/// two independent terms: mean(x − (n / m) y) over the n paired trials, minus Σ y / m over the
/// unpaired trials.
fn paired_half_width(a: &TrialVariation, b: &TrialVariation, confidence: f64) -> Option<f64> {
    let (fewer, more) = if a.deviations.len() <= b.deviations.len() {
        (&a.deviations, &b.deviations)
    } else {
        (&b.deviations, &a.deviations)
    };
    let analyses = InterimAnalyses::new(a.analyses.count().max(b.analyses.count()));
    let nonempty = |side: &TrialVariation| side.deviations.len().saturating_sub(side.empty_trials);
    let t = student_t(nonempty(a).min(nonempty(b)), analyses.adjust(confidence))?;

    let paired_fraction = fewer.len() as f64 / more.len() as f64;
    let pairs = fewer.iter().zip(more).map(|(x, y)| x - paired_fraction * y);
    let mean = pairs.clone().sum::<f64>() / fewer.len() as f64;
    let pairs: Vec<f64> = pairs.map(|pair| pair - mean).collect();

    let unpaired_error = standard_error(more) * (1.0 - paired_fraction).sqrt();
    Some(t * hypot(standard_error(&pairs), unpaired_error))
}

/// Bounds the difference using interval arithmetic. This is the conservative fallback for estimates
/// with no per-trial values to pair, such as downtime.
fn unpaired_interval(a: &TrialEstimate, b: &TrialEstimate) -> Option<(f64, f64)> {
    let (a_low, a_high) = a.estimate.interval?;
    let (b_low, b_high) = b.estimate.interval?;
    let (low, high) = (b_low - a_high, b_high - a_low);

    // Two values that are certainly infinite have no difference.
    (!low.is_nan() && !high.is_nan()).then_some((low, high))
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use super::Outcomes::{Identical, MayDiffer};
    use super::*;
    use crate::estimate::estimate_mean;
    use crate::{CensoredDuration, censored_quantiles, estimate_fraction, estimate_ratio};
    use edgelag_base::RngStream;

    fn mean(values: &[f64]) -> TrialEstimate {
        estimate_mean(values).unwrap()
    }

    /// Returns an estimate with zero hits in 20 samples across two trials.
    fn never() -> TrialEstimate {
        estimate_fraction(&[(0_u64, 10), (0, 10)], 20).unwrap()
    }

    #[test]
    fn empty_trials_add_no_degrees_of_freedom() {
        let one_value = |value| estimate_ratio(&[(value, 1), (0.0, 0), (0.0, 0)]).unwrap();
        assert_eq!(
            difference(&one_value(1.0), &one_value(2.0), MayDiffer).interval,
            None
        );
    }

    /// The differences 1, 2, 3, 2, 2 have mean 2 and standard deviation √(2/4) = 0.70711. With t(4,
    /// 0.975) = 2.776445, the half-width is 2.776445 · 0.70711 / √5 = 0.878.
    #[test]
    fn equal_trials_give_textbook_paired_interval() {
        let a = mean(&[10.0, 20.0, 30.0, 40.0, 50.0]);
        let b = mean(&[11.0, 22.0, 33.0, 42.0, 52.0]);

        let result = difference(&a, &b, MayDiffer);
        let (low, high) = result.interval.unwrap();
        assert!((result.value - 2.0).abs() < 1e-12);
        assert!((low - 1.122).abs() < 1e-3, "{low}");
        assert!((high - 2.878).abs() < 1e-3, "{high}");
    }

    #[test]
    fn identical_estimates_have_zero_difference() {
        let no_difference = Difference {
            value: 0.0,
            interval: Some((0.0, 0.0)),
        };

        let a = mean(&[0.1, 0.7, 0.3]);
        assert_eq!(difference(&a, &a, MayDiffer), no_difference);
        assert_eq!(difference(&never(), &never(), Identical), no_difference);
    }

    /// With no events in 20 samples, the true rate can be up to 1 − 0.05^(1/20) = 0.1391, so the
    /// interval for the difference of two such rates must be ±0.1391. For observed rates of 0 and
    /// 1, it must extend √2 · 0.1391 = 0.1967 below 1.
    #[test]
    fn zero_event_rates_may_still_differ() {
        let (low, high) = difference(&never(), &never(), MayDiffer).interval.unwrap();
        assert!((low + 0.1391).abs() < 1e-4, "{low}");
        assert!((high - 0.1391).abs() < 1e-4, "{high}");

        let always = estimate_fraction(&[(10_u64, 10), (10, 10)], 20).unwrap();
        let (low, high) = difference(&never(), &always, MayDiffer).interval.unwrap();
        assert!((low - (1.0 - 0.1967)).abs() < 1e-4, "{low}");
        assert_eq!(high, 1.0);
    }

    /// Estimates the median, treating each duration as a separate trial.
    fn median(durations: impl IntoIterator<Item = CensoredDuration>) -> TrialEstimate {
        let trials: Vec<_> = durations
            .into_iter()
            .map(|duration| vec![duration])
            .collect();
        censored_quantiles(&trials, &[0.5]).remove(0)
    }

    /// With ten recoveries of 1 to 10 s, the median is at most 9 s (its upper confidence limit).
    /// With ten censored at 50 s, it's at least 50 s. The difference's lower limit must be 41 s.
    #[test]
    fn observed_recovery_beats_censored_recovery() {
        let fast_median =
            median((1..=10).map(|seconds| CensoredDuration::Complete(seconds.into())));
        let censored_median = median([CensoredDuration::Censored(50.0); 10]);

        let result = difference(&fast_median, &censored_median, MayDiffer);
        assert_eq!(result.value, f64::INFINITY);
        assert_eq!(result.interval, Some((41.0, f64::INFINITY)));

        let inconclusive = difference(&censored_median, &censored_median, MayDiffer);
        assert_eq!(inconclusive.value, 0.0);
        assert_eq!(
            inconclusive.interval,
            Some((f64::NEG_INFINITY, f64::INFINITY))
        );
    }

    #[test]
    fn single_trials_have_no_interval() {
        let single = difference(&mean(&[1.0]), &mean(&[2.0]), MayDiffer);
        assert_eq!(single.interval, None);
    }

    /// The interval must keep about 95% coverage when one case runs 10 trials and the other
    /// runs 40. The two cases share most of their noise.
    #[test]
    fn coverage_holds_for_unequal_trial_counts() {
        let mut rng = RngStream::for_trial(1, 0).rng();
        let mut covered = 0;
        for _ in 0..2_000 {
            let shared: Vec<f64> = (0..40).map(|_| rng.random()).collect();
            let with_noise = |common: &f64| common + 0.1 * (rng.random::<f64>() - 0.5);
            let fewer: Vec<f64> = shared[..10].iter().map(with_noise).collect();

            let result = difference(&mean(&fewer), &mean(&shared), MayDiffer);
            let (low, high) = result.interval.unwrap();
            covered += u32::from(low <= 0.0 && 0.0 <= high);
        }
        assert!((1_870..1_970).contains(&covered), "{covered}");
    }

    /// Draws a standard normal variate using the Box-Muller transform.
    fn normal(rng: &mut impl RngExt) -> f64 {
        let radius = (-2.0 * (1.0 - rng.random::<f64>()).ln()).sqrt();
        let angle = std::f64::consts::TAU * rng.random::<f64>();
        radius * angle.cos()
    }

    /// Simulates two ratio estimates over 20 trials of varying size n, with y = n (true ratio +
    /// shared noise + independent noise). The true ratios are 3 and 3.2. The noise terms have
    /// standard deviations of 1 and 0.3, respectively.
    fn draw_variants(run: u64) -> (TrialEstimate, TrialEstimate) {
        let mut rng = RngStream::for_trial(run, 0).rng();
        let mut a = Vec::new();
        let mut b = Vec::new();
        for _ in 0..20 {
            let n = rng.random_range(50..150u64);
            let common = normal(&mut rng);
            a.push((n as f64 * (3.0 + common + 0.3 * normal(&mut rng)), n));
            b.push((n as f64 * (3.2 + common + 0.3 * normal(&mut rng)), n));
        }
        (estimate_ratio(&a).unwrap(), estimate_ratio(&b).unwrap())
    }

    fn width(estimate: &TrialEstimate) -> f64 {
        2.0 * estimate.variation.half_width(CONFIDENCE).unwrap()
    }

    /// Over 4,000 runs, 93.5% to 96.5% of intervals must contain the true difference of 0.2 (five
    /// binomial standard deviations is 1.7 points). Pairing should shrink the interval to √(2 ·
    /// 0.3² / (2 · (1 + 0.3²))) = 0.29 of its unpaired width.
    #[test]
    fn pairing_narrows_intervals_and_keeps_coverage() {
        const RUNS: u64 = 4_000;

        let mut covered = 0;
        let mut paired_widths = 0.0;
        let mut unpaired_widths = 0.0;
        for run in 0..RUNS {
            let (a, b) = draw_variants(run);
            let (low, high) = difference(&a, &b, MayDiffer).interval.unwrap();
            covered += u64::from(low <= 0.2 && 0.2 <= high);
            paired_widths += high - low;
            unpaired_widths += width(&a).hypot(width(&b));
        }

        let coverage = covered as f64 / RUNS as f64;
        assert!(
            (0.935..=0.965).contains(&coverage),
            "{coverage} of the intervals hold the difference"
        );
        let relative_width = paired_widths / unpaired_widths;
        assert!(
            (0.26..0.32).contains(&relative_width),
            "{relative_width} as wide"
        );
    }
}
