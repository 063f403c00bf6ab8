//! Selects which writes to observe, and assigns each a weight and a cutoff time.

use edgelag_base::{Probability, Time};

use crate::trial::Trial;

/// The sampling weight and cutoff time for an observed write or a failed flow.
#[derive(Clone, Copy, Debug)]
pub(super) struct ObservationWeight {
    /// The sampling weight: how many real writes or flows this observation represents. At least 1.
    pub(super) weight: u64,
    /// When simulated traffic stops: the end of the trial or of the sampling window.
    pub(super) until: Time,
}

impl ObservationWeight {
    /// Decides whether to observe a write, using `bits` as the source of randomness. The write
    /// represents `sampling_weight` real writes, and `fraction` of those should be observed.
    ///
    /// The weight is `sampling_weight * fraction`, stochastically rounded to keep it unbiased: 2.3
    /// becomes 3 with probability 0.3, and 2 otherwise. On average, a sampled run therefore reports
    /// the same write count as a full run, with no extra observations. Returns `None` if the weight
    /// rounds to zero or `now` is outside the measurement period.
    pub(super) fn select(
        trial: &Trial,
        now: Time,
        sampling_weight: u64,
        fraction: Probability,
        bits: u64,
    ) -> Option<ObservationWeight> {
        let expected_weight = sampling_weight as f64 * fraction.as_f64();
        let is_rounded_up = Probability::new(expected_weight.fract())
            .is_some_and(|probability| probability.occurs(bits));
        let weight = expected_weight as u64 + u64::from(is_rounded_up);

        if weight > 0 && trial.case.measures(now) {
            Some(ObservationWeight {
                weight,
                until: trial.traffic_until(now),
            })
        } else {
            None
        }
    }

    /// Returns `true` if a later sampling window has started by `at`. The observation can't
    /// continue into that window, because the operations in the gap were never simulated.
    pub(super) fn is_interrupted_by(self, trial: &Trial, at: Time) -> bool {
        trial.traffic_until(at) > self.until
    }
}
