//! Peaks of traffic: times in which all clients start more operations.

use edgelag_base::{Duration, InputError, Time};

use super::pulses::Pulses;

/// The highest factor of a peak.
const MAX_FACTOR: f64 = 1e6;

/// The number of steps in which [`Peak::weighted_arrivals`] sums over a ramp.
const RAMP_STEPS: u64 = 16;

/// A time in which the rates of all open-loop clients are multiplied. The factor rises linearly
/// from 1 at the start, and falls to 1 at the end.
#[derive(Clone, Debug)]
pub struct Peak {
    /// The `NAME` of `[peak.NAME]`. The random streams of its additional operations depend on it.
    pub name: String,
    /// When the traffic starts to rise.
    pub from: Time,
    /// When the traffic is back at its usual rate. This can be after the end of the trial.
    pub until: Time,
    /// The rates between the two ramps, as a multiple of the usual rates; 1 or more.
    pub factor: f64,
    shape: Pulses,
}

impl Peak {
    /// A peak that starts `at` this time of a trial. Its `duration` includes both ramps.
    ///
    /// # Errors
    /// The peak has no duration, its ramps do not fit into it, or the factor is out of range.
    pub fn new(
        name: &str,
        at: Duration,
        duration: Duration,
        ramp: Duration,
        factor: f64,
    ) -> Result<Peak, InputError> {
        if !(1.0..=MAX_FACTOR).contains(&factor) {
            let message = format!("`factor` is {factor}; it must be from 1 to {MAX_FACTOR:e}");
            return Err(InputError::new(message).help("4 means four times the usual traffic"));
        }
        let shape = Pulses::new(vec![at], duration, ramp)
            .map_err(|error| error.help("`for` must be long enough for both ramps"))?;

        let from = Time::ZERO + at;
        Ok(Peak {
            name: name.to_owned(),
            from,
            until: from + duration,
            factor,
            shape,
        })
    }

    /// How far the traffic has risen at a time within the peak, from 0 to 1.
    pub(crate) fn height(&self, now: Time) -> f64 {
        self.shape.height(now.since(self.from))
    }

    /// The mean height from the start to the end of a trial, from 0 to 1.
    pub(crate) fn mean_height(&self, trial_end: Time) -> f64 {
        self.shape.area(trial_end) / trial_end.as_secs_f64()
    }

    /// The expected arrivals of a process before the end of the trial, if each is weighted by the
    /// height of the peak at its time. `arrivals_before` gives the expected number from time zero
    /// on.
    ///
    /// This is exact unless the rate of the process changes during a ramp.
    pub(super) fn weighted_arrivals(
        &self,
        trial_end: Time,
        arrivals_before: impl Fn(Time) -> f64,
    ) -> f64 {
        let ramp = self.shape.ramp();
        let mut breakpoints = Vec::new();
        for start in [self.from, self.until.earlier_by(ramp)] {
            for step in 0..RAMP_STEPS {
                breakpoints.push(start + Duration::from_nanos(ramp.as_nanos() / RAMP_STEPS * step));
            }
            breakpoints.push(start + ramp);
        }

        let mut sum = 0.0;
        for &[start, end] in breakpoints.array_windows() {
            let end = end.min(trial_end);
            if start < end {
                let mean_height = f64::midpoint(self.height(start), self.height(end));
                sum += mean_height * (arrivals_before(end) - arrivals_before(start));
            }
        }
        sum
    }
}
