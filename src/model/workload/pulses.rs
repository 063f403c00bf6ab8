//! Models on/off traffic, such as bursts, flash crowds, and peaks, as a pulse train.

use std::ops::Range;
use std::sync::Arc;

use rand::RngExt;

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Duration, InputError, Rng, Time};

/// A train of identical traffic pulses. Each pulse is a rectangle, or a trapezoid if the rate ramps
/// up and down linearly.
#[derive(Clone, Debug)]
pub struct Pulses {
    /// Pulse start times in ascending order. The list is nonempty, and pulses never overlap.
    starts: Arc<[Duration]>,
    /// Duration of each pulse, including its ramps.
    duration: Duration,
    /// Length of each ramp, up or down. At most half of `duration`.
    ramp: Duration,
}

impl Pulses {
    /// Creates one pulse for each offset in `starts`, measured from the start of the trial.
    ///
    /// # Errors
    /// Fails if `starts` is empty, if pulses overlap or are out of order, or if `duration` is zero
    /// or too short for both ramps.
    pub fn new(
        starts: Vec<Duration>,
        duration: Duration,
        ramp: Duration,
    ) -> Result<Pulses, InputError> {
        if duration == Duration::ZERO {
            return Err(InputError::new("`for` must be longer than 0s"));
        }
        if ramp.as_nanos() > duration.as_nanos() / 2 {
            return Err(InputError::new(format!(
                "`ramp` is {ramp}; it must be at most half of `for`, {duration}"
            )));
        }

        if starts.is_empty() {
            return Err(InputError::new(
                "`at` is empty; list the start times, such as [\"10min\", \"40min\"]",
            ));
        }
        for &[earlier, later] in starts.array_windows() {
            if later < earlier + duration {
                return Err(InputError::new(format!(
                    "the burst at {later} overlaps the one at {earlier}"
                )));
            }
        }

        Ok(Pulses {
            starts: starts.into(),
            duration,
            ramp,
        })
    }

    /// Returns a single pulse of the same shape that starts at offset `start` into the trial.
    #[must_use]
    pub fn starting_at(&self, start: Duration) -> Pulses {
        Pulses {
            starts: Arc::new([start]),
            ..*self
        }
    }

    /// Changes the duration of a single pulse. It must leave room for both ramps.
    pub(super) fn lasting(self, duration: Duration) -> Pulses {
        Pulses { duration, ..self }
    }

    /// Returns the start time of pulse `index`, or `None` if the index is out of range.
    fn start(&self, index: u64) -> Option<Time> {
        let start = self.starts.get(usize::try_from(index).ok()?)?;
        Some(Time::ZERO + *start)
    }

    /// Returns the index of the first pulse that ends after `time`, or the pulse count if all have
    /// ended.
    fn first_ending_after(&self, time: Time) -> u64 {
        let time = time.since(Time::ZERO);
        let ended_count = self
            .starts
            .partition_point(|&start| start + self.duration <= time);
        ended_count as u64
    }

    /// Returns the length of each ramp, up or down.
    pub(super) fn ramp(&self) -> Duration {
        self.ramp
    }

    /// Returns the time range of each pulse that starts during the trial, clipped to `trial_end`.
    pub(crate) fn periods(&self, trial_end: Time) -> Vec<Range<Time>> {
        let pulse_start = |index| self.start(index).filter(|&start| start < trial_end);

        (0..)
            .map_while(pulse_start)
            .map(|start| start..trial_end.min(start + self.duration))
            .collect()
    }

    /// Returns the rate at `time` as a fraction of the full rate, from 0 to 1.
    pub(super) fn height_at(&self, time: Time) -> f64 {
        match self.start(self.first_ending_after(time)) {
            Some(start) if start <= time => self.height(time.since(start)),
            _ => 0.0,
        }
    }

    /// Returns the relative rate (0 to 1) at offset `elapsed` into a pulse.
    pub(super) fn height(&self, elapsed: Duration) -> f64 {
        let to_nearest_end = elapsed.min(self.duration - elapsed);
        if to_nearest_end >= self.ramp {
            1.0
        } else {
            to_nearest_end.as_secs_f64() / self.ramp.as_secs_f64()
        }
    }

    /// Integrates the relative rate up to `trial_end`, giving the equivalent number of seconds at
    /// full rate.
    pub(super) fn area(&self, trial_end: Time) -> f64 {
        let trial_end = trial_end.since(Time::ZERO).as_secs_f64();
        self.starts
            .iter()
            .map(|start| self.partial_area(trial_end - start.as_secs_f64()))
            .sum()
    }

    /// Integrates the relative rate over a single pulse's first `elapsed` seconds.
    fn partial_area(&self, elapsed: f64) -> f64 {
        let duration = self.duration.as_secs_f64();
        let ramp = self.ramp.as_secs_f64();
        let elapsed = elapsed.clamp(0.0, duration);
        if ramp == 0.0 {
            return elapsed;
        }

        let area_without_fall = if elapsed < ramp {
            area_under_ramp(elapsed, ramp)
        } else {
            elapsed - ramp / 2.0
        };
        let time_in_fall = (elapsed - (duration - ramp)).max(0.0);
        area_without_fall - area_under_ramp(time_in_fall, ramp)
    }
}

/// Integrates the first `elapsed` seconds of a linear ramp that rises from 0 to 1 over `ramp`
/// seconds.
fn area_under_ramp(elapsed: f64, ramp: f64) -> f64 {
    elapsed * elapsed / (2.0 * ramp)
}

/// Samples arrival times for a pulse train.
///
/// The sampler concatenates the pulses, dropping the idle gaps, and runs a single full-rate Poisson
/// process over them. Ramps use thinning, with the relative rate as the acceptance probability.
#[derive(Debug)]
pub(super) struct PulsedArrivals {
    pulses: Pulses,
    /// Mean interarrival time at the full rate.
    mean_gap_nanos: f64,
    pulse_index: u64,
    /// Offset into the current pulse.
    elapsed: Duration,
}

impl PulsedArrivals {
    /// Creates a sampler that starts at `start`. `rate` is the arrivals per second at the top of a
    /// pulse.
    pub(super) fn new(pulses: Pulses, rate: f64, start: Time) -> PulsedArrivals {
        let pulse_index = pulses.first_ending_after(start);
        let elapsed = pulses
            .start(pulse_index)
            .map_or(Duration::ZERO, |pulse_start| start.since(pulse_start));

        PulsedArrivals {
            pulses,
            mean_gap_nanos: 1e9 / rate,
            pulse_index,
            elapsed,
        }
    }

    /// Samples the next arrival time. Returns [`Time::NEVER`] once the last pulse has ended.
    pub(super) fn sample_next(&mut self, rng: &mut Rng) -> Time {
        loop {
            let gap = Duration::from_nanos_f64(self.mean_gap_nanos * standard_exponential(rng));
            self.advance(gap);
            let Some(start) = self.pulses.start(self.pulse_index) else {
                return Time::NEVER;
            };

            let height = self.pulses.height(self.elapsed);
            if height == 1.0 || rng.random::<f64>() < height {
                return start + self.elapsed;
            }
        }
    }

    /// Advances by `gap`, not counting the idle time between pulses.
    fn advance(&mut self, gap: Duration) {
        let duration = self.pulses.duration.as_nanos();
        let elapsed = (self.elapsed + gap).as_nanos();
        self.pulse_index = self.pulse_index.saturating_add(elapsed / duration);
        self.elapsed = Duration::from_nanos(elapsed % duration);
    }
}
