//! Quantiles of censored durations: some had not ended when observation stopped.

use std::sync::Arc;

use super::estimate::CONFIDENCE;
use super::sampling_distributions::beta_cdf;
use super::{Estimate, SampledEstimate, TrialVariation};

/// A duration that may be censored.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum CensoredDuration {
    /// Ended after this many seconds.
    Complete(f64),
    /// Not ended after this many seconds, when observation stopped.
    Censored(f64),
}

impl CensoredDuration {
    /// The observed duration in seconds.
    pub fn seconds(self) -> f64 {
        match self {
            CensoredDuration::Complete(seconds) | CensoredDuration::Censored(seconds) => seconds,
        }
    }
}

/// A quantile of censored durations, with the data for its interval.
#[derive(Clone, PartialEq, Debug)]
pub struct CensoredQuantile {
    share: f64,
    /// Trials with at least one observation. They are the independent units: durations within a
    /// trial may depend on each other.
    trials: f64,
    steps: Arc<[KaplanMeierStep]>,
}

/// One step of the estimated distribution, valid from `at` to the next step.
#[derive(Clone, Copy, PartialEq, Debug)]
struct KaplanMeierStep {
    at: f64,
    /// The share that has ended by `at` (Kaplan and Meier, Nonparametric estimation from incomplete
    /// observations, JASA 53, 1958).
    ended: f64,
    /// The share that is not censored by `at`.
    known: f64,
}

const BEGINNING: KaplanMeierStep = KaplanMeierStep {
    at: 0.0,
    ended: 0.0,
    known: 1.0,
};

/// Quantiles of the durations of all trials. A quantile is infinite if too few durations are known
/// to have ended. Returns nothing if there are no durations.
pub fn sampled_censored(trials: &[Vec<CensoredDuration>], shares: &[f64]) -> Vec<SampledEstimate> {
    let durations: Vec<CensoredDuration> = trials.iter().flatten().copied().collect();
    let steps: Arc<[KaplanMeierStep]> = steps(&durations).into();
    let trials_with_data = trials.iter().filter(|trial| !trial.is_empty()).count() as f64;
    let quantile = |&share: &f64| {
        let quantile = CensoredQuantile {
            share,
            trials: trials_with_data,
            steps: steps.clone(),
        };
        let estimate = Estimate {
            value: quantile.value(),
            interval: Some(quantile.interval(CONFIDENCE)),
            trials: trials.len() as u32,
            n: durations.len() as u64,
        };
        SampledEstimate {
            estimate,
            variation: TrialVariation {
                censored: Some(quantile),
                ..TrialVariation::default()
            },
        }
    };
    shares
        .iter()
        .filter(|_| !durations.is_empty())
        .map(quantile)
        .collect()
}

fn steps(durations: &[CensoredDuration]) -> Vec<KaplanMeierStep> {
    let is_censored =
        |duration: &CensoredDuration| matches!(duration, CensoredDuration::Censored(_));
    let mut durations = durations.to_vec();
    // A duration censored at the time of another's end had not ended by then, so it sorts after it.
    durations.sort_by(|a, b| {
        a.seconds()
            .total_cmp(&b.seconds())
            .then(is_censored(a).cmp(&is_censored(b)))
    });
    let count = durations.len() as f64;
    let mut last = BEGINNING;
    let step = |(earlier, duration): (usize, &CensoredDuration)| {
        last.at = duration.seconds();
        match duration {
            CensoredDuration::Complete(_) => {
                last.ended += (1.0 - last.ended) / (count - earlier as f64);
            }
            CensoredDuration::Censored(_) => last.known -= 1.0 / count,
        }
        last
    };
    durations.iter().enumerate().map(step).collect()
}

impl CensoredQuantile {
    fn value(&self) -> f64 {
        // `ended` is a sum of fractions, so allow for rounding.
        let is_reached = |step: &&KaplanMeierStep| step.ended >= self.share - 1e-9;
        self.steps
            .iter()
            .find(is_reached)
            .map_or(f64::INFINITY, |step| step.at)
    }

    pub(super) fn interval(&self, confidence: f64) -> (f64, f64) {
        self.interval_for_trials(self.trials, confidence)
    }

    /// The interval for a given number of similar trials. Its ends are the times at which the exact
    /// binomial limits of the ended share reach the quantile. The lower end is at most the last
    /// observed time.
    pub(super) fn interval_for_trials(&self, trials: f64, confidence: f64) -> (f64, f64) {
        let tail = (1.0 - confidence) / 2.0;
        let (mut lo, mut last) = (0.0, BEGINNING);
        for step in self.steps.iter() {
            if !self.upper_limit_is_below(last, trials, tail) {
                break;
            }
            (lo, last) = (step.at, *step);
        }
        let reached = self
            .steps
            .iter()
            .find(|step| self.lower_limit_reaches(**step, trials, tail));
        (lo, reached.map_or(f64::INFINITY, |step| step.at))
    }

    /// Whether the upper limit of the ended share is below the share of the quantile.
    fn upper_limit_is_below(&self, step: KaplanMeierStep, trials: f64, tail: f64) -> bool {
        let known = trials * step.known;
        let continuing = known * (1.0 - step.ended);
        continuing > 0.0 && beta_cdf(known * step.ended + 1.0, continuing, self.share) > 1.0 - tail
    }

    /// Whether the lower limit of the ended share reaches the share of the quantile.
    fn lower_limit_reaches(&self, step: KaplanMeierStep, trials: f64, tail: f64) -> bool {
        let known = trials * step.known;
        let ended = known * step.ended;
        ended > 0.0 && beta_cdf(ended, known * (1.0 - step.ended) + 1.0, self.share) <= tail
    }
}

#[cfg(test)]
mod tests {
    use super::CensoredDuration::{Censored, Complete};
    use super::*;
    use crate::base::RngStream;
    use rand::RngExt;

    fn estimate_quantile(
        durations: impl IntoIterator<Item = CensoredDuration>,
        share: f64,
    ) -> Estimate {
        let trials: Vec<Vec<CensoredDuration>> = durations
            .into_iter()
            .map(|duration| vec![duration])
            .collect();
        sampled_censored(&trials, &[share])[0].estimate
    }

    /// By hand: the median of ten durations from 1 to 10 s is 5 s. Its 95 % interval goes from the
    /// second to the ninth (any table of order statistics: 97.9 %).
    #[test]
    fn uncensored_data_give_the_interval_of_order_statistics() {
        let median = estimate_quantile((1..=10).map(|seconds| Complete(seconds.into())), 0.5);
        assert_eq!((median.value, median.interval), (5.0, Some((2.0, 9.0))));
    }

    /// The example of Kaplan and Meier's paper: deaths at 0.8, 3.1, 5.4 and 9.2 months, losses at
    /// 1.0, 2.7, 7.0 and 12.1. By hand, survival is 7/8, 7/8 · 4/5 = 0.7, 0.7 · 3/4 = 0.525 and
    /// 0.525 / 2 = 0.2625.
    #[test]
    fn kaplan_and_meiers_example_is_reproduced() {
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
        let ended: Vec<f64> = steps(&months).iter().map(|step| step.ended).collect();
        let expected = [0.125, 0.125, 0.125, 0.3, 0.475, 0.475, 0.7375, 0.7375];
        assert!(
            ended
                .iter()
                .zip(expected)
                .all(|(a, b)| (a - b).abs() < 1e-12),
            "{ended:?}"
        );
        assert_eq!(
            [0.3, 0.5, 0.7, 0.8].map(|share| estimate_quantile(months, share).value),
            [3.1, 9.2, 9.2, f64::INFINITY]
        );
    }

    /// Ten durations that had not ended after 50 s: the median is longer, with a confidence of 1 −
    /// 0.5^10 = 99.9 %. Four durations are not enough.
    #[test]
    fn a_median_beyond_the_observed_time_is_infinite() {
        let median = estimate_quantile([Censored(50.0); 10], 0.5);
        assert_eq!(
            (median.value, median.interval),
            (f64::INFINITY, Some((50.0, f64::INFINITY)))
        );
        assert_eq!(
            estimate_quantile([Censored(50.0); 4], 0.5).interval,
            Some((0.0, f64::INFINITY))
        );
    }

    /// Exponential durations with a mean of 10 s, observed for 3 to 40 s. The intervals of the
    /// median (6.93 s) and of the ninth decile (23.0 s) contain these values in at least 95 % of
    /// 2,000 runs, less three standard errors.
    #[test]
    fn censored_intervals_contain_the_true_quantile() {
        const RUNS: u64 = 2_000;
        let truth = [10.0 * 2f64.ln(), 10.0 * 10f64.ln()];
        for trials in [10, 40] {
            let mut covered = [0; 2];
            for run in 0..RUNS {
                let mut rng = RngStream::of_trial(run, trials).rng();
                let mut trial = |_| {
                    let (duration, observed) = (
                        -10.0 * (1.0 - rng.random::<f64>()).ln(),
                        rng.random_range(3.0..40.0),
                    );
                    vec![if duration <= observed {
                        Complete(duration)
                    } else {
                        Censored(observed)
                    }]
                };
                let durations: Vec<Vec<CensoredDuration>> = (0..trials).map(&mut trial).collect();
                for (index, quantile) in
                    sampled_censored(&durations, &[0.5, 0.9]).iter().enumerate()
                {
                    let (lo, hi) = quantile.estimate.interval.unwrap();
                    covered[index] += u64::from(lo <= truth[index] && truth[index] <= hi);
                }
            }
            let min_coverage = 0.95 - 3.0 * (0.95f64 * 0.05 / RUNS as f64).sqrt();
            let shares = covered.map(|covered| covered as f64 / RUNS as f64);
            println!("{trials} trials: {shares:?}");
            assert!(
                shares.iter().all(|&share| share >= min_coverage),
                "{trials} trials: {shares:?}"
            );
        }
    }
}
