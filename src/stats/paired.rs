//! Differences between two estimates from the same trials (common random numbers).

use edgelag_base::math::hypot;

use super::sampling_distributions::student_t;
use super::variation::standard_error;
use super::{CONFIDENCE, InterimAnalyses, TrialEstimate, TrialVariation};

/// The difference between two estimates from the same trials.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Difference {
    /// The second estimate minus the first.
    pub value: f64,
    /// The 95% interval; `None` if the trials do not allow one.
    pub interval: Option<(f64, f64)>,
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
/// holds for ratios of sums, means and quantiles; variation common to both cancels.
///
/// If an observed share is 0 or 1, the true share may be as far away as the bound for events that
/// never occurred. That distance and the half-width are combined as the root of the sum of squares
/// (Newcombe, Interval estimation for the difference between independent proportions, Statistics in
/// Medicine 17, 1998, method 10). If the `outcomes` are identical, events that neither variant has
/// seen do not count as a difference.
pub fn difference(a: &TrialEstimate, b: &TrialEstimate, outcomes: Outcomes) -> Difference {
    // Two infinite quantiles are equal, but subtracting them gives no number.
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
    if a.variation.deviations.is_empty() || b.variation.deviations.is_empty() {
        let interval = unpaired_interval(a, b)?;
        let is_same = outcomes == Outcomes::Identical && a.estimate == b.estimate;
        return Some(if is_same { (0.0, 0.0) } else { interval });
    }

    let half_width = paired_half_width(&a.variation, &b.variation, confidence)?;
    let value = b.estimate.value - a.estimate.value;

    if outcomes == Outcomes::Identical && a.variation == b.variation && value == 0.0 {
        return Some((value - half_width, value + half_width));
    }

    // The difference is lowest if the true `a` lies above its estimate, and the true `b` below.
    let margins_a = a.variation.zero_event_margins(a.estimate.value, confidence);
    let margins_b = b.variation.zero_event_margins(b.estimate.value, confidence);
    let below = hypot(hypot(half_width, margins_a.above), margins_b.below);
    let above = hypot(hypot(half_width, margins_a.below), margins_b.above);

    Some((value - below, value + above))
}

/// The half-width of Student's interval for the difference; `None` below two trials.
///
/// If one estimate has m trials and the other only the first n, their difference is the mean of n
/// pairs x − (n / m) y, less the independent sum of the remaining y divided by m.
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

/// Returns the range of differences that two separate intervals allow. This conservative interval
/// serves estimates that have no per-trial values to pair, such as downtime.
fn unpaired_interval(a: &TrialEstimate, b: &TrialEstimate) -> Option<(f64, f64)> {
    let (a_low, a_high) = a.estimate.interval?;
    let (b_low, b_high) = b.estimate.interval?;
    Some((b_low - a_high, b_high - a_low))
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use super::Outcomes::{Identical, MayDiffer};
    use super::*;
    use crate::estimate::estimate_mean;
    use crate::variation::t_half_width;
    use crate::{CensoredDuration, censored_quantiles, estimate_fraction, estimate_ratio};
    use edgelag_base::RngStream;

    fn mean(values: &[f64]) -> TrialEstimate {
        estimate_mean(values).unwrap()
    }

    /// No event in 20 chances over two trials.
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

    /// By hand: differences 1, 2, 3, 2, 2 have mean 2 and standard deviation √(2/4) = 0.70711; with
    /// t(4, 0.975) = 2.776445 the half-width is 2.776445 · 0.70711 / √5 = 0.878.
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

    /// 1 − 0.05^(1/20) = 0.1391: two events that did not occur in 20 chances may differ in rate by
    /// that much. One that never occurred and one that always occurred may differ by
    /// √2 · 0.1391 = 0.1967 less than 1.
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

    /// The median of one duration for each trial.
    fn median(durations: impl IntoIterator<Item = CensoredDuration>) -> TrialEstimate {
        let trials: Vec<_> = durations
            .into_iter()
            .map(|duration| vec![duration])
            .collect();
        censored_quantiles(&trials, &[0.5]).remove(0)
    }

    /// Ten recoveries within 10 s are faster than ten without recovery in 50 s, by at least
    /// 50 − 9 s.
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

    /// Both cases share most of their noise, but one has four times the trials of the other.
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

    /// A standard normal value (Box and Muller).
    fn normal(rng: &mut impl RngExt) -> f64 {
        let radius = (-2.0 * (1.0 - rng.random::<f64>()).ln()).sqrt();
        let angle = std::f64::consts::TAU * rng.random::<f64>();
        radius * angle.cos()
    }

    /// Two ratios of sums over 20 trials with varying n, y = n (truth + common + separate). The
    /// truths are 3 and 3.2, the standard deviations 1 (common) and 0.3 (separate).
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
        2.0 * t_half_width(&estimate.variation.deviations, CONFIDENCE).unwrap()
    }

    /// The true difference of [`draw_variants`] is 0.2. Between 93.5 and 96.5% of 4,000 intervals
    /// must contain it (five standard deviations of the binomial are 1.7 points). Paired intervals
    /// are √(2 · 0.3² / (2 · (1 + 0.3²))) = 0.29 times as wide as those of independent variants.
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
