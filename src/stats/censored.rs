//! Quantile estimation for right-censored durations.
//!
//! If a trial ends 50 s into an outage, the downtime is only known to exceed 50 s. Dropping that
//! observation or recording it as 50 s would bias quantiles low, so this module uses the
//! Kaplan-Meier estimator.

use std::sync::Arc;

use super::sampling_distributions::beta_cdf;
use super::{CONFIDENCE, IntervalEstimate, TrialEstimate, TrialVariation};

/// A duration that may be right-censored.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum CensoredDuration {
    /// The full duration, in seconds.
    Complete(f64),
    /// A lower bound, in seconds. Observation stopped before the duration ended.
    Censored(f64),
}

impl CensoredDuration {
    /// Returns the observed time, whether or not it was censored.
    pub(crate) fn seconds(self) -> f64 {
        match self {
            CensoredDuration::Complete(seconds) | CensoredDuration::Censored(seconds) => seconds,
        }
    }

    fn is_censored(self) -> bool {
        matches!(self, CensoredDuration::Censored(_))
    }
}

/// Estimates the quantile at each of `levels`, in seconds, by pooling the durations from all
/// trials.
///
/// A quantile is infinite if too few durations completed to reach its level. Returns an empty
/// vector if there are no durations.
pub fn censored_quantiles(trials: &[Vec<CensoredDuration>], levels: &[f64]) -> Vec<TrialEstimate> {
    let durations = trials.concat();
    if durations.is_empty() {
        return Vec::new();
    }

    let steps: Arc<[KaplanMeierStep]> = kaplan_meier(&durations).into();
    let trials_with_data = trials.iter().filter(|trial| !trial.is_empty()).count();

    let mut estimates = Vec::with_capacity(levels.len());
    for &q in levels {
        let quantile = CensoredQuantile {
            q,
            trials: trials_with_data as f64,
            steps: Arc::clone(&steps),
        };
        estimates.push(TrialEstimate {
            estimate: IntervalEstimate {
                value: quantile.value(),
                interval: Some(quantile.interval(CONFIDENCE)),
                trials: trials.len() as u32,
                n: durations.len() as u64,
            },
            variation: TrialVariation {
                censored: Some(quantile),
                ..TrialVariation::default()
            },
        });
    }
    estimates
}

/// A step in the estimated CDF, which holds from `seconds` until the next step.
#[derive(Clone, Copy, PartialEq, Debug)]
struct KaplanMeierStep {
    seconds: f64,
    /// Estimated fraction of durations that end within `seconds`.
    ended: f64,
    /// Fraction of observations not yet censored at `seconds`.
    uncensored: f64,
}

impl KaplanMeierStep {
    const INITIAL: KaplanMeierStep = KaplanMeierStep {
        seconds: 0.0,
        ended: 0.0,
        uncensored: 1.0,
    };
}

/// Estimates the CDF as one step per observation (Kaplan and Meier, Nonparametric estimation from
/// incomplete observations, JASA 53, 1958).
fn kaplan_meier(durations: &[CensoredDuration]) -> Vec<KaplanMeierStep> {
    // Break ties by sorting censored durations last, since they were still at risk when the
    // complete ones ended.
    let mut durations = durations.to_vec();
    durations.sort_by(|a, b| {
        let by_length = a.seconds().total_cmp(&b.seconds());
        by_length.then(a.is_censored().cmp(&b.is_censored()))
    });

    let count = durations.len() as f64;
    let mut steps = Vec::with_capacity(durations.len());
    let mut step = KaplanMeierStep::INITIAL;
    for (index, duration) in durations.into_iter().enumerate() {
        step.seconds = duration.seconds();
        if duration.is_censored() {
            step.uncensored -= 1.0 / count;
        } else {
            let at_risk = count - index as f64;
            step.ended += (1.0 - step.ended) / at_risk;
        }
        steps.push(step);
    }
    steps
}

/// A Kaplan-Meier quantile. Retains the CDF so that intervals can be computed at any confidence
/// level.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct CensoredQuantile {
    /// Quantile level, such as 0.5 for the median.
    q: f64,
    /// Number of non-empty trials. This serves as the sample size, because durations within a trial
    /// may be correlated.
    trials: f64,
    steps: Arc<[KaplanMeierStep]>,
}

impl CensoredQuantile {
    fn value(&self) -> f64 {
        /// Absorbs accumulated rounding error, which can leave the CDF just short of `q`.
        const TOLERANCE: f64 = 1e-9;

        self.first_time(|step| step.ended >= self.q - TOLERANCE)
    }

    pub(crate) fn interval(&self, confidence: f64) -> (f64, f64) {
        self.interval_for_trials(self.trials, confidence)
    }

    /// Returns the quantile's confidence interval, assuming a sample size of `trials`.
    ///
    /// Inverts the CDF's pointwise exact binomial (Clopper-Pearson) limits. The interval runs from
    /// where the upper limit reaches `q` to where the lower limit does. If the upper limit never
    /// reaches `q`, the interval starts at the last observation.
    pub(crate) fn interval_for_trials(&self, trials: f64, confidence: f64) -> (f64, f64) {
        let tail = (1.0 - confidence) / 2.0;

        // Advance the lower bound to the first step where the CDF is no longer significantly below
        // `q`.
        let mut earliest = KaplanMeierStep::INITIAL;
        for &next in self.steps.iter() {
            if !self.upper_limit_is_below(earliest, trials, tail) {
                break;
            }
            earliest = next;
        }

        let latest = self.first_time(|step| self.lower_limit_reaches(step, trials, tail));
        (earliest.seconds, latest)
    }

    /// Returns the time of the first step that satisfies `predicate`, or infinity if none does.
    fn first_time(&self, predicate: impl Fn(KaplanMeierStep) -> bool) -> f64 {
        let first = self.steps.iter().find(|&&step| predicate(step));
        first.map_or(f64::INFINITY, |step| step.seconds)
    }

    /// Returns whether the CDF's upper confidence limit at `step` is below `q`.
    fn upper_limit_is_below(&self, step: KaplanMeierStep, trials: f64, tail: f64) -> bool {
        let observed = trials * step.uncensored;
        let ended = observed * step.ended;
        let survivors = observed * (1.0 - step.ended);

        survivors > 0.0 && beta_cdf(ended + 1.0, survivors, self.q) > 1.0 - tail
    }

    /// Returns whether the CDF's lower confidence limit at `step` is at least `q`.
    fn lower_limit_reaches(&self, step: KaplanMeierStep, trials: f64, tail: f64) -> bool {
        let observed = trials * step.uncensored;
        let ended = observed * step.ended;
        let survivors = observed * (1.0 - step.ended);

        ended > 0.0 && beta_cdf(ended, survivors + 1.0, self.q) <= tail
    }
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use super::CensoredDuration::{Censored, Complete};
    use super::*;
    use edgelag_base::{Rng, RngStream};

    /// Estimates the `q`-quantile, treating each duration as a separate trial.
    fn estimate_quantile(
        durations: impl IntoIterator<Item = CensoredDuration>,
        q: f64,
    ) -> IntervalEstimate {
        let trials: Vec<Vec<CensoredDuration>> = durations
            .into_iter()
            .map(|duration| vec![duration])
            .collect();
        censored_quantiles(&trials, &[q])[0].estimate
    }

    /// Checks the median of the durations 1 to 10 s against standard tables. It should be 5 s, with
    /// a 95% interval from the second to the ninth order statistic (actual coverage 97.9%).
    #[test]
    fn uncensored_interval_matches_order_statistics() {
        let median = estimate_quantile((1..=10).map(|seconds| Complete(seconds.into())), 0.5);

        assert_eq!(median.value, 5.0);
        assert_eq!(median.interval, Some((2.0, 9.0)));
    }

    /// Checks the estimator against Kaplan and Meier's published example: deaths at 0.8, 3.1, 5.4,
    /// and 9.2 months, and censoring at 1.0, 2.7, 7.0, and 12.1. Survival works out to 7/8, 7/8 ·
    /// 4/5 = 0.7, 0.7 · 3/4 = 0.525, and 0.525 / 2 = 0.2625.
    #[test]
    fn matches_published_example() {
        let months = [
            Complete(0.8),
            Censored(1.0),
            Censored(2.7),
            Complete(3.1),
            Complete(5.4),
            Censored(7.0),
            Complete(9.2),
            Censored(12.1),
        ];

        let ended = [0.125, 0.125, 0.125, 0.3, 0.475, 0.475, 0.7375, 0.7375];
        for (step, expected) in kaplan_meier(&months).iter().zip(ended) {
            assert!((step.ended - expected).abs() < 1e-12, "{step:?}");
        }

        for (q, expected) in [(0.3, 3.1), (0.5, 9.2), (0.7, 9.2), (0.8, f64::INFINITY)] {
            assert_eq!(estimate_quantile(months, q).value, expected);
        }
    }

    /// Checks the median's interval when every observation is censored at 50 s. Ten observations
    /// put the median above 50 s with 1 − 0.5^10 = 99.9% confidence, but four are too few to bound
    /// it.
    #[test]
    fn fully_censored_median_is_infinite() {
        let ten_trials = estimate_quantile([Censored(50.0); 10], 0.5);
        assert_eq!(ten_trials.value, f64::INFINITY);
        assert_eq!(ten_trials.interval, Some((50.0, f64::INFINITY)));

        let four_trials = estimate_quantile([Censored(50.0); 4], 0.5);
        assert_eq!(four_trials.interval, Some((0.0, f64::INFINITY)));
    }

    /// Draws an exponential duration with mean 10 s, censored at a random time between 3 and 40 s.
    fn draw_duration(rng: &mut Rng) -> CensoredDuration {
        let duration = -10.0 * (1.0 - rng.random::<f64>()).ln();
        let cutoff = rng.random_range(3.0..40.0);

        if duration <= cutoff {
            Complete(duration)
        } else {
            Censored(cutoff)
        }
    }

    /// [`draw_duration`] has a true median of 6.93 s and a true p90 of 23.0 s. Coverage over 2,000
    /// runs must be at least 95% minus three standard errors.
    #[test]
    fn intervals_cover_true_quantile() {
        const RUNS: u64 = 2_000;
        let min_coverage = 0.95 - 3.0 * (0.95f64 * 0.05 / RUNS as f64).sqrt();

        for trials in [10, 40] {
            for (q, true_value) in [(0.5, 10.0 * 2f64.ln()), (0.9, 10.0 * 10f64.ln())] {
                let mut covered = 0;
                for run in 0..RUNS {
                    let mut rng = RngStream::for_trial(run, trials).rng();
                    let durations = (0..trials).map(|_| draw_duration(&mut rng));
                    let (low, high) = estimate_quantile(durations, q).interval.unwrap();
                    covered += u64::from(low <= true_value && true_value <= high);
                }

                let coverage = covered as f64 / RUNS as f64;
                assert!(
                    coverage >= min_coverage,
                    "{trials} trials, quantile {q}: {coverage}"
                );
            }
        }
    }
}
