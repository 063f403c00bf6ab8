//! Which writes are observed, how often each counts, and until when.

use edgelag_base::{Probability, Time};

use crate::trial::Trial;

/// How an observed write or a failed flow counts.
#[derive(Clone, Copy, Debug)]
pub(super) struct ObservationWeight {
    /// How often it is counted; at least 1.
    pub(super) weight: u64,
    /// The end of the traffic in which it happens: the duration, or a pause of a sample.
    pub(super) until: Time,
}

impl ObservationWeight {
    /// Decides by 64 random `bits` whether a write is observed from `now` on. It stands for this
    /// many `writes`, of which a `share` is to be observed.
    ///
    /// Its weight is their product, rounded up or down at random so that the mean is right. So a
    /// sample counts as many writes as the full traffic would, and observes no more.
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

    /// Whether a later window of a sample has begun by this time. What its traffic does says
    /// nothing, because the operations of the pause are missing.
    pub(super) fn is_interrupted_by(self, trial: &Trial, at: Time) -> bool {
        trial.traffic_until(at) > self.until
    }
}
