//! Checks that testing after every round (interim analysis) keeps the rate of wrong verdicts within
//! its limit.

use rand::RngExt;

use edgelag_base::RngStream;
use edgelag_stats::{InterimAnalyses, Outcomes, TrialEstimate, difference, estimate_ratio};

/// Cumulative trial counts after each round of a 64-trial search.
const TRIALS: [usize; 5] = [4, 8, 16, 32, 64];
const RUNS: u64 = 3_000;

const TRUE_MEAN: f64 = 100.0;

/// Draws a standard normal sample using the Box-Muller transform.
fn normal(rng: &mut impl RngExt) -> f64 {
    let radius = (-2.0 * (1.0 - rng.random::<f64>()).ln()).sqrt();
    let angle = std::f64::consts::TAU * rng.random::<f64>();
    radius * angle.cos()
}

/// Draws one value for each of the 64 trials.
fn series(rng: &mut impl RngExt) -> Vec<f64> {
    (0..64).map(|_| TRUE_MEAN + normal(rng)).collect()
}

fn mean(values: &[f64]) -> TrialEstimate {
    estimate_ratio(&values.iter().map(|&value| (value, 1)).collect::<Vec<_>>()).unwrap()
}

fn excludes(interval: Option<(f64, f64)>, true_value: f64) -> bool {
    let (low, high) = interval.expect("several trials have an interval");
    true_value < low || high < true_value
}

/// Family-wise error rates for two series with equal means: the fraction of runs in which at least
/// one interim analysis reaches a wrong verdict.
#[derive(Debug)]
struct ErrorRates {
    /// How often the first series' interval excludes its true mean.
    threshold: f64,
    /// How often the two series appear significantly different.
    comparison: f64,
}

fn error_rates(analyses: InterimAnalyses) -> ErrorRates {
    let mut wrong_thresholds = 0;
    let mut wrong_comparisons = 0;
    for run in 0..RUNS {
        let mut rng = RngStream::for_trial(run, 0).rng();
        let first_series = series(&mut rng);
        let second_series = series(&mut rng);

        let mut threshold_is_wrong = false;
        let mut comparison_is_wrong = false;
        for trials in TRIALS {
            let first = mean(&first_series[..trials]).with_interim_interval(analyses);
            let second = mean(&second_series[..trials]).with_interim_interval(analyses);
            let gap = difference(&first, &second, Outcomes::MayDiffer);
            threshold_is_wrong |= excludes(first.estimate.interval, TRUE_MEAN);
            comparison_is_wrong |= excludes(gap.interval, 0.0);
        }
        wrong_thresholds += u32::from(threshold_is_wrong);
        wrong_comparisons += u32::from(comparison_is_wrong);
    }

    ErrorRates {
        threshold: f64::from(wrong_thresholds) / RUNS as f64,
        comparison: f64::from(wrong_comparisons) / RUNS as f64,
    }
}

/// Student's t interval is exact for normal data, so the Bonferroni correction caps the error rate
/// across five analyses at 5%. The test allows another 1.2 percentage points (three binomial
/// standard deviations). The uncorrected rate exceeds 10%.
#[test]
#[ignore = "slow"]
fn bonferroni_caps_error_rate_at_five_percent() {
    let adjusted = error_rates(InterimAnalyses::new(5));
    for rate in [adjusted.threshold, adjusted.comparison] {
        assert!((0.015..=0.062).contains(&rate), "{adjusted:?}");
    }

    let unadjusted = error_rates(InterimAnalyses::ONE);
    for rate in [unadjusted.threshold, unadjusted.comparison] {
        assert!(rate > 0.1, "{unadjusted:?}");
    }
}

/// Two interim analyses raise the critical value from t(3, 0.975) = 3.18245 to t(3, 0.9875) =
/// 4.17653 (standard tables). The sample 1, 2, 3, 4 has a standard error of 0.645497, so the
/// interval is 2.5 ± 2.69594, clamped at zero.
#[test]
fn two_interim_analyses_widen_interval() {
    let unadjusted = mean(&[1.0, 2.0, 3.0, 4.0]);
    let (lo, hi) = unadjusted
        .clone()
        .with_interim_interval(InterimAnalyses::new(2))
        .estimate
        .interval
        .unwrap();
    assert_eq!(lo, 0.0, "{lo} to {hi}");
    assert!((hi - 5.195_94).abs() < 1e-4, "{lo} to {hi}");
    assert_eq!(
        unadjusted
            .clone()
            .with_interim_interval(InterimAnalyses::ONE),
        unadjusted
    );
}
