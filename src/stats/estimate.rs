//! Estimates of ratios, means and shares over independent trials, with confidence intervals.

use serde::Serialize;

use super::{CONFIDENCE, InterimAnalyses, TrialVariation};

/// A value over all trials with its 95% confidence interval.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Estimate {
    /// The point estimate, in the unit of the data.
    pub value: f64,
    /// The lower and the upper end of the interval; `None` if the trials do not allow one.
    pub interval: Option<(f64, f64)>,
    /// The number of trials on which the estimate rests.
    pub trials: u32,
    /// The number of operations, writes or other items in all these trials, at most `u64::MAX`. In
    /// a weighted sample, it is the number that the sample stands for, and so no measure of
    /// evidence.
    pub n: u64,
}

impl Estimate {
    /// An estimate for which no interval is known, such as a maximum.
    pub const fn without_interval(value: f64, trials: usize, n: u64) -> Estimate {
        Estimate {
            value,
            interval: None,
            trials: trials as u32,
            n,
        }
    }

    /// The same value as a lower bound: the trials ended before they could show how much greater
    /// the true value is. Its interval reaches from the value to infinity.
    #[must_use]
    pub const fn into_lower_bound(self) -> Estimate {
        Estimate {
            interval: Some((self.value, f64::INFINITY)),
            ..self
        }
    }

    /// Whether the true value is only known to be at least the value.
    pub fn is_lower_bound(&self) -> bool {
        self.interval == Some((self.value, f64::INFINITY))
    }

    /// Converts to a unit that is `size` times as large: 1e9 turns nanoseconds into seconds.
    #[must_use]
    pub fn in_unit(self, size: f64) -> Estimate {
        Estimate {
            value: self.value / size,
            interval: self.interval.map(|(low, high)| (low / size, high / size)),
            ..self
        }
    }
}

/// An estimate with its variation per trial, as needed to compare it with another estimate of the
/// same trials.
#[derive(Clone, PartialEq, Debug)]
pub struct SampledEstimate {
    /// What reports show.
    pub estimate: Estimate,
    /// The data from which the interval of the estimate is computed.
    pub variation: TrialVariation,
}

impl SampledEstimate {
    /// An estimate without a value per trial. Its differences from others have no interval.
    pub fn without_variation(estimate: Estimate) -> SampledEstimate {
        SampledEstimate {
            estimate,
            variation: TrialVariation::default(),
        }
    }

    /// Marks the value as known by derivation, which shrinks its interval to a point.
    #[must_use]
    pub fn into_exact(mut self) -> SampledEstimate {
        self.variation = TrialVariation {
            deviations: vec![0.0; self.variation.deviations.len()],
            is_exact: true,
            ..TrialVariation::default()
        };
        self.update_interval();
        self
    }

    /// Widens the interval, because the estimate is looked at in each of several interim analyses.
    /// The intervals of differences from this estimate become wider, too.
    #[must_use]
    pub fn with_interim_interval(mut self, analyses: InterimAnalyses) -> SampledEstimate {
        if analyses == InterimAnalyses::ONE {
            return self;
        }

        // The interval of an observed maximum ends at a bound, and owes nothing to chance.
        let is_observed = self.variation.censored.is_none()
            && (self.estimate.is_lower_bound() || self.variation.deviations.is_empty());
        self.variation.analyses = analyses;
        if self.estimate.interval.is_some() && !is_observed {
            self.update_interval();
        }
        self
    }

    /// For a share that is caused by random events, of which this effective number was expected.
    /// Its interval is at least as wide as that number implies.
    #[must_use]
    pub fn with_expected_events(mut self, events: f64) -> SampledEstimate {
        self.variation.expected_events = Some(events);
        self.update_interval();
        self
    }

    /// For a share of a weighted sample, which has this effective number of operations.
    #[must_use]
    pub fn with_effective_count(mut self, operations: u64) -> SampledEstimate {
        self.variation.effective_count = Some(operations);
        self.update_interval();
        self
    }

    /// For a rate of a weighted sample, to which one typical event adds this much. The interval
    /// allows for such events, even if the trials had only lighter ones, or none.
    #[must_use]
    pub fn with_event_weight(mut self, weight: f64) -> SampledEstimate {
        self.variation.event_weight = weight;
        self.update_interval();
        self
    }

    /// Raises the upper end of a mean's interval by `tail`, in the mean's unit, to cover large values
    /// that were too rare for the trials to draw.
    #[must_use]
    pub fn with_unseen_tail(mut self, tail: f64) -> SampledEstimate {
        self.variation.unseen_tail = tail;
        self.update_interval();
        self
    }

    /// Widens the interval to include a value that an equally plausible model gives.
    #[must_use]
    pub fn covering(mut self, value: f64) -> SampledEstimate {
        self.variation.model_range = Some(self.variation.with_model_error((value, value)));
        self.estimate.interval = self
            .estimate
            .interval
            .map(|interval| self.variation.with_model_error(interval));
        self
    }

    /// Converts to a unit that is `size` times as large. Not for shares and censored durations.
    #[must_use]
    pub fn in_unit(mut self, size: f64) -> SampledEstimate {
        debug_assert!(
            self.variation.independent_chances.is_none() && self.variation.censored.is_none(),
            "shares and censored durations have one unit only"
        );

        self.estimate = self.estimate.in_unit(size);
        self.variation.event_weight /= size;
        self.variation.unseen_tail /= size;
        self.variation.model_range = self
            .variation
            .model_range
            .map(|(low, high)| (low / size, high / size));
        self.variation.lower_bound = self.variation.lower_bound.map(|bound| bound / size);
        for deviation in &mut self.variation.deviations {
            *deviation /= size;
        }
        if let Some(interval) = &mut self.variation.quantile {
            interval.convert_to_unit(size);
        }
        self
    }

    /// Derives the interval again, after the value or the variation has changed.
    fn update_interval(&mut self) {
        self.estimate.interval = self.variation.interval(self.estimate.value, CONFIDENCE);
    }
}

/// Estimates the ratio of two sums, r = Σ y / Σ n, from a pair (y, n) for each trial; `None` if
/// Σ n = 0.
///
/// The interval is Student's, from the residuals y − r·n per trial (Law, Simulation Modeling and
/// Analysis, 5th ed., §9.4: the ratio estimator). If each trial has the same n, this is the mean of
/// the trials' ratios with the classical interval. Its upper end is higher if the trials are
/// skewed.
pub fn sampled_ratio(trials: &[(f64, u64)]) -> Option<SampledEstimate> {
    let mut ratio = wide_ratio(trials)?;
    ratio.variation.empty_trials = trials.iter().filter(|&&trial| trial == (0.0, 0)).count();
    ratio.update_interval();
    Some(ratio)
}

/// Returns the ratio and its deviations, but no interval yet, for an n of up to 128 bits.
fn wide_ratio<N: Copy + Into<u128>>(trials: &[(f64, N)]) -> Option<SampledEstimate> {
    let total_y: f64 = trials.iter().map(|&(y, _)| y).sum();
    let total_n: u128 = trials.iter().map(|&(_, n)| n.into()).sum();
    if total_n == 0 {
        return None;
    }

    let ratio = total_y / total_n as f64;
    let mean_n = total_n as f64 / trials.len() as f64;
    let deviations = trials
        .iter()
        .map(|&(y, n)| (y - ratio * n.into() as f64) / mean_n)
        .collect();
    let variation = TrialVariation {
        deviations,
        ..TrialVariation::default()
    };

    let estimate = Estimate {
        value: ratio,
        interval: None,
        trials: trials.len() as u32,
        n: u64::try_from(total_n).unwrap_or(u64::MAX),
    };
    Some(SampledEstimate {
        estimate,
        variation,
    })
}

/// [`sampled_ratio`] without the variation per trial.
pub fn ratio(trials: &[(f64, u64)]) -> Option<Estimate> {
    sampled_ratio(trials).map(|sampled| sampled.estimate)
}

/// Estimates the mean of one value for each trial; `None` if there are none.
#[cfg(test)]
pub(crate) fn sampled_mean(values: &[f64]) -> Option<SampledEstimate> {
    let trials: Vec<(f64, u64)> = values.iter().map(|&value| (value, 1)).collect();
    sampled_ratio(&trials)
}

/// Estimates a share between 0 and 1 from a pair (hits, n) for each trial; `None` if Σ n = 0.
///
/// `chances` is the number of independent opportunities for a hit, over all trials. If the share is
/// 0, its interval is not 0 ± 0: it reaches up to the highest rate at which that many chances could
/// plausibly all miss. A share of 1 is treated likewise.
pub fn sampled_share<N: Copy + Into<u128>>(
    trials: &[(N, N)],
    chances: u64,
) -> Option<SampledEstimate> {
    let trials: Vec<(f64, N)> = trials
        .iter()
        .map(|&(hits, n)| (hits.into() as f64, n))
        .collect();
    let mut share = wide_ratio(&trials)?;

    share.variation.independent_chances = Some(chances.clamp(1, share.estimate.n));
    share.update_interval();
    Some(share)
}

/// [`sampled_share`] without the variation per trial.
pub fn share(trials: &[(u64, u64)], chances: u64) -> Option<Estimate> {
    sampled_share(trials, chances).map(|sampled| sampled.estimate)
}

#[cfg(test)]
mod tests {
    use rand::RngExt;

    use edgelag_base::RngStream;

    use super::*;

    /// Mean and half-width of 3.1, 2.9, 3.4, 3.0, 2.7 with t(4, 0.975) = 2.776445:
    /// 3.02 ± 0.3213968.
    #[test]
    fn equal_trials_give_the_classical_student_interval() {
        let estimate = ratio(&[(3.1, 1), (2.9, 1), (3.4, 1), (3.0, 1), (2.7, 1)]).unwrap();
        let (low, high) = estimate.interval.unwrap();
        let half_width = (high - low) / 2.0;

        assert!((estimate.value - 3.02).abs() < 1e-12);
        assert!(
            (half_width - 0.321_396_757_073_199).abs() < 1e-6,
            "{half_width}"
        );
    }

    /// Bursts have a power law: of 1,000 trials, 100 / k² have one with 5 k events, up to k = 20.
    /// Student's interval alone ends below their mean in 12% of the runs, instead of 2.5%.
    #[test]
    fn intervals_allow_for_bursts_that_a_run_has_missed() {
        const RUNS: u32 = 2_000;
        const OPERATIONS: u64 = 1_000;

        let mut bursts: Vec<u64> = (1..=20)
            .flat_map(|k| std::iter::repeat_n(5 * k, (1_000 / (k * k)) as usize))
            .collect();
        bursts.resize(10_000, 0);
        let true_value = bursts.iter().sum::<u64>() as f64 / (10_000 * OPERATIONS) as f64;

        let (mut of_means, mut of_shares, mut of_opposites) = (0, 0, 0);
        for run in 0..RUNS {
            let mut rng = RngStream::for_trial(1, run).rng();
            let events: Vec<u64> = (0..160)
                .map(|_| bursts[rng.random_range(0..bursts.len())])
                .collect();

            let sums: Vec<_> = events.iter().map(|&it| (it as f64, OPERATIONS)).collect();
            let hits: Vec<_> = events.iter().map(|&it| (it, OPERATIONS)).collect();
            let others: Vec<_> = hits.iter().map(|&(it, all)| (all - it, all)).collect();
            let ends = |estimate: Option<Estimate>| estimate.unwrap().interval.unwrap();

            of_means += u32::from(ends(ratio(&sums)).1 < true_value);
            of_shares += u32::from(ends(share(&hits, u64::MAX)).1 < true_value);
            of_opposites += u32::from(ends(share(&others, u64::MAX)).0 > 1.0 - true_value);
        }

        let misses = [of_means, of_shares, of_opposites];
        assert!(misses.iter().all(|&it| it <= RUNS / 20), "{misses:?}");
    }

    #[test]
    fn one_trial_has_no_interval() {
        assert_eq!(ratio(&[(3.0, 10)]).unwrap().interval, None);
    }

    /// No event in any trial gives the Poisson bound of 3.69 events, each with its weight.
    #[test]
    fn a_rate_allows_for_unseen_heavy_events() {
        let rate = sampled_mean(&[0.0; 8]).unwrap().with_event_weight(2.0);
        let (low, high) = rate.estimate.interval.unwrap();
        assert!(low <= 0.0 && (high - 2.0 * 3.69).abs() < 0.1, "{high}");
    }

    #[test]
    fn trials_without_values_do_not_narrow_the_interval_of_a_mean() {
        let values = [(10.0, 1), (36.0, 3), (13.0, 1)];
        for count in 1..=values.len() {
            let mut trials = values[..count].to_vec();
            let lower_end = |trials: &[(f64, u64)]| {
                ratio(trials)
                    .unwrap()
                    .interval
                    .map(|(low, _)| (low * 1e9).round())
            };
            let expected = lower_end(&trials);

            trials.resize(20, (0.0, 0));
            assert_eq!(lower_end(&trials), expected, "{count} trials with values");
        }
    }
}
