//! Arrivals in pulses: bursts, flash crowds and peaks.

use std::ops::Range;
use std::sync::Arc;

use rand::RngExt;

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Duration, InputError, Rng, Time};

/// A sequence of equal pulses in which operations arrive. The rate may rise and fall linearly at
/// the ends of a pulse, which makes it a trapezoid.
#[derive(Clone, Debug)]
pub struct Pulses {
    /// Start times, in increasing order, without overlap. There is at least one.
    starts: Arc<[Duration]>,
    /// Duration of each pulse, including its ramps.
    duration: Duration,
    /// Duration of the rise, and of the fall at the end; at most half of `duration`.
    ramp: Duration,
}

impl Pulses {
    /// Creates pulses that begin at `starts`, counted from the start of the trial.
    ///
    /// # Errors
    /// There is no pulse, pulses overlap or have no duration, or the ramps do not fit into a pulse.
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

    /// The start of the `index`-th pulse; `None` if it does not exist.
    fn start(&self, index: u64) -> Option<Time> {
        let start = self.starts.get(usize::try_from(index).ok()?)?;
        Some(Time::ZERO + *start)
    }

    /// The index of the first pulse that ends after `time`. It may not exist.
    fn first_ending_after(&self, time: Time) -> u64 {
        let time = time.since(Time::ZERO);
        let ended_count = self
            .starts
            .partition_point(|&start| start + self.duration <= time);
        ended_count as u64
    }

    /// The duration of the rise, and of the fall.
    pub(super) fn ramp(&self) -> Duration {
        self.ramp
    }

    /// The pulses that begin before the end of the trial, cut there.
    pub(crate) fn periods(&self, trial_end: Time) -> Vec<Range<Time>> {
        let pulse_start = |index| self.start(index).filter(|&start| start < trial_end);

        (0..)
            .map_while(pulse_start)
            .map(|start| start..trial_end.min(start + self.duration))
            .collect()
    }

    /// The relative rate, 0 to 1, at an instant of the trial.
    pub(super) fn height_at(&self, time: Time) -> f64 {
        match self.start(self.first_ending_after(time)) {
            Some(start) if start <= time => self.height(time.since(start)),
            _ => 0.0,
        }
    }

    /// The relative rate, 0 to 1, at this time after the start of a pulse.
    pub(super) fn height(&self, elapsed: Duration) -> f64 {
        let to_nearest_end = elapsed.min(self.duration - elapsed);
        if to_nearest_end >= self.ramp {
            1.0
        } else {
            to_nearest_end.as_secs_f64() / self.ramp.as_secs_f64()
        }
    }

    /// The integral of the relative rate over all pulses before the end of the trial, in seconds.
    pub(super) fn area(&self, trial_end: Time) -> f64 {
        let trial_end = trial_end.since(Time::ZERO).as_secs_f64();
        self.starts
            .iter()
            .map(|start| self.partial_area(trial_end - start.as_secs_f64()))
            .sum()
    }

    /// The integral of the relative rate over the first `elapsed` seconds of one pulse.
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

/// The area under the first `elapsed` seconds of a line that rises from 0 to 1 in `ramp` seconds.
fn area_under_ramp(elapsed: f64, ramp: f64) -> f64 {
    elapsed * elapsed / (2.0 * ramp)
}

/// Draws the arrivals of pulses.
///
/// It joins the pulses end to end, without the pauses, and draws candidates from one Poisson
/// process at the full rate. During a ramp, a candidate is accepted with a probability equal to the
/// relative rate (thinning).
#[derive(Debug)]
pub(super) struct PulsedArrivals {
    pulses: Pulses,
    /// The mean time between arrivals at the full rate.
    mean_gap_nanos: f64,
    /// The index of the current pulse.
    pulse_index: u64,
    /// The time since the start of that pulse.
    elapsed: Duration,
}

impl PulsedArrivals {
    /// Draws the arrivals from `start` on. `rate` is the full rate, per second.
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

    /// Draws the next arrival; [`Time::NEVER`] after the last pulse.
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

    /// Advances by this much time within pulses, skipping the pauses.
    fn advance(&mut self, gap: Duration) {
        let duration = self.pulses.duration.as_nanos();
        let elapsed = (self.elapsed + gap).as_nanos();
        self.pulse_index = self.pulse_index.saturating_add(elapsed / duration);
        self.elapsed = Duration::from_nanos(elapsed % duration);
    }
}
