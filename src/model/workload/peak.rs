//! Models traffic peaks, which temporarily raise the arrival rate across client groups.

use std::ops::Range;

use edgelag_base::{Duration, InputError, Time};

use super::pulses::Pulses;

/// Upper limit on a peak's rate multiplier.
const MAX_FACTOR: f64 = 1e6;

/// Integration steps per ramp in [`Peak::weighted_arrivals`].
const RAMP_STEPS: u64 = 16;

/// A traffic surge that multiplies client arrival rates. The multiplier ramps linearly from 1 up to
/// `factor`, holds, and ramps back down. Closed-loop clients, schedules, traces, and flash crowds
/// are unaffected.
#[derive(Clone, Debug)]
pub struct Peak {
    /// The `NAME` in `[peak.NAME]`. Also seeds the RNG streams for the peak's extra operations.
    pub name: String,
    /// When the ramp-up starts.
    pub from: Time,
    /// When traffic returns to baseline, which may be after the trial ends.
    pub until: Time,
    /// Rate multiplier on the plateau between the ramps. At least 1.
    pub factor: f64,
    shape: Pulses,
}

impl Peak {
    /// Creates a peak that starts at offset `at` into the trial and lasts for `duration`, including
    /// both ramps.
    ///
    /// # Errors
    /// Fails if `duration` is zero or too short for both ramps, or if `factor` is out of range.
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

    /// Returns the same peak, starting at offset `start` into the trial.
    #[must_use]
    pub fn starting_at(&self, start: Duration) -> Peak {
        let from = Time::ZERO + start;
        Peak {
            from,
            until: from + self.until.since(self.from),
            shape: self.shape.starting_at(start),
            ..self.clone()
        }
    }

    /// Returns the same peak with the same ramps, lasting for `times`, which must have room for both.
    #[must_use]
    pub fn during(&self, times: Range<Time>) -> Peak {
        let shape = self.shape.starting_at(times.start.since(Time::ZERO));
        Peak {
            from: times.start,
            until: times.end,
            shape: shape.lasting(times.end.since(times.start)),
            ..self.clone()
        }
    }

    /// Returns the times during which traffic ramps up and down, which may be empty.
    pub fn ramps(&self) -> [Range<Time>; 2] {
        let ramp = self.shape.ramp();
        [
            self.from..self.from + ramp,
            self.until.earlier_by(ramp)..self.until,
        ]
    }

    /// Returns the peak's height, from 0 (baseline) to 1 (plateau). `now` must fall within the
    /// peak.
    pub(crate) fn height(&self, now: Time) -> f64 {
        self.shape.height(now.since(self.from))
    }

    /// Returns the peak's height averaged over the whole trial, from 0 to 1.
    pub(crate) fn mean_height(&self, trial_end: Time) -> f64 {
        self.shape.area(trial_end) / trial_end.as_secs_f64()
    }

    /// Returns a process's expected arrival count before `trial_end`, weighting each arrival by the
    /// peak's height at that time. `arrivals_before(t)` must return the expected unweighted count
    /// from time zero to `t`.
    ///
    /// The result is exact unless the process's rate changes during a ramp.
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
