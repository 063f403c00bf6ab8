//! Arrivals in pulses: bursts, flash crowds and peaks.

use std::ops::Range;
use std::sync::Arc;

use rand::RngExt;

use crate::base::{Problem, Rng, Span, Time};
use crate::dist::standard_exponential;

/// A sequence of equal pulses in which operations arrive. The rate may rise and fall linearly at
/// the ends of a pulse, which makes it a trapezoid.
#[derive(Clone, Debug)]
pub struct Pulses {
    /// Start times, in increasing order, without overlap. There is at least one.
    starts: Arc<[Span]>,
    /// Duration of each pulse, including its ramps.
    duration: Span,
    /// Duration of the rise, and of the fall at the end; at most half of `duration`.
    ramp: Span,
    /// Interval at which the whole sequence repeats.
    every: Option<Span>,
}

impl Pulses {
    /// Creates pulses that begin at `starts`, counted from the start of the trial. If `every` is
    /// set, the whole sequence repeats at this interval.
    ///
    /// # Errors
    /// There is no pulse, pulses overlap or have no duration, or the ramps do not fit into a pulse.
    pub fn new(
        starts: Vec<Span>,
        duration: Span,
        ramp: Span,
        every: Option<Span>,
    ) -> Result<Pulses, Problem> {
        if duration == Span::ZERO {
            return Err(Problem::new("`for` must be longer than 0s"));
        }
        if ramp.as_nanos() > duration.as_nanos() / 2 {
            return Err(Problem::new(format!(
                "`ramp` is {ramp}; it must be at most half of `for`, {duration}"
            )));
        }

        let (Some(&first), Some(&last)) = (starts.first(), starts.last()) else {
            return Err(Problem::new(
                "`at` is empty; list the start times, such as [\"10min\", \"40min\"]",
            ));
        };
        for &[earlier, later] in starts.array_windows() {
            if later < earlier + duration {
                return Err(Problem::new(format!(
                    "the burst at {later} overlaps the one at {earlier}"
                )));
            }
        }

        let total = last - first + duration;
        if let Some(every) = every
            && every < total
        {
            return Err(Problem::new(format!(
                "`every` is {every}; it must be at least {total}, the duration of the whole \
                 sequence"
            )));
        }

        Ok(Pulses {
            starts: starts.into(),
            duration,
            ramp,
            every,
        })
    }

    /// The start of the `index`-th pulse, including repetitions; `None` if it does not exist.
    fn start(&self, index: u64) -> Option<Time> {
        let count = self.starts.len() as u64;
        let repetition = index / count;
        let start_in_sequence = self.starts[(index % count) as usize];

        let sequence_start = match self.every {
            Some(every) => Span::from_nanos(every.as_nanos().saturating_mul(repetition)),
            None if repetition == 0 => Span::ZERO,
            None => return None,
        };
        Some(Time::ZERO + sequence_start + start_in_sequence)
    }

    /// The index of the first pulse that ends after `time`, including repetitions. It may not
    /// exist.
    fn first_ending_after(&self, time: Time) -> u64 {
        let mut time = time.since(Time::ZERO);
        let mut repetition = 0;
        if let Some(every) = self.every {
            repetition = (time - self.starts[0]).as_nanos() / every.as_nanos();
            time = time - Span::from_nanos(repetition * every.as_nanos());
        }

        let ended = self
            .starts
            .partition_point(|&start| start + self.duration <= time);
        repetition * self.starts.len() as u64 + ended as u64
    }

    /// The duration of the rise, and of the fall.
    pub(super) fn ramp(&self) -> Span {
        self.ramp
    }

    /// The pulses that begin before the horizon, cut there. Pulses that repeat more than 10,000
    /// times are steady traffic rather than peaks; they give one period, up to the horizon.
    pub fn periods(&self, horizon: Time) -> Vec<Range<Time>> {
        const MAX_PERIODS: u64 = 10_000;

        let start_of = |index| self.start(index).filter(|&start| start < horizon);
        if self.every.is_some() && start_of(MAX_PERIODS).is_some() {
            let whole_sequence = Time::ZERO + self.starts[0]..horizon;
            return vec![whole_sequence];
        }

        (0..)
            .map_while(start_of)
            .map(|start| start..horizon.min(start + self.duration))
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
    pub(super) fn height(&self, elapsed: Span) -> f64 {
        let to_nearest_end = elapsed.min(self.duration - elapsed);
        if to_nearest_end >= self.ramp {
            1.0
        } else {
            to_nearest_end.as_secs_f64() / self.ramp.as_secs_f64()
        }
    }

    /// The integral of the relative rate over all pulses before the horizon, in seconds.
    pub(super) fn area(&self, horizon: Time) -> f64 {
        let horizon = horizon.since(Time::ZERO).as_secs_f64();
        self.starts
            .iter()
            .map(|start| self.area_with_repetitions(start.as_secs_f64(), horizon))
            .sum()
    }

    /// The part of [`Pulses::area`] that the pulse at `start` and its repetitions contribute. All
    /// times are in seconds.
    fn area_with_repetitions(&self, start: f64, horizon: f64) -> f64 {
        let Some(every) = self.every.map(Span::as_secs_f64) else {
            return self.partial_area(horizon - start);
        };

        // The horizon can cut only the last repetition.
        let whole_pulses = ((horizon - start) / every).floor().max(0.0);
        let last_start = start + whole_pulses * every;
        let area_of_pulse = (self.duration - self.ramp).as_secs_f64();
        whole_pulses * area_of_pulse + self.partial_area(horizon - last_start)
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
    /// The index of the current pulse, including repetitions.
    pulse: u64,
    /// The time since the start of that pulse.
    elapsed: Span,
}

impl PulsedArrivals {
    /// Draws the arrivals from `start` on. `rate` is the full rate, per second.
    pub(super) fn new(pulses: Pulses, rate: f64, start: Time) -> PulsedArrivals {
        let pulse = pulses.first_ending_after(start);
        let elapsed = pulses
            .start(pulse)
            .map_or(Span::ZERO, |pulse_start| start.since(pulse_start));

        PulsedArrivals {
            pulses,
            mean_gap_nanos: 1e9 / rate,
            pulse,
            elapsed,
        }
    }

    /// Draws the next arrival; [`Time::NEVER`] after the last pulse.
    pub(super) fn draw_next(&mut self, rng: &mut Rng) -> Time {
        loop {
            let gap = Span::from_nanos_f64(self.mean_gap_nanos * standard_exponential(rng));
            self.advance(gap);
            let Some(start) = self.pulses.start(self.pulse) else {
                return Time::NEVER;
            };

            let height = self.pulses.height(self.elapsed);
            if height == 1.0 || rng.random::<f64>() < height {
                return start + self.elapsed;
            }
        }
    }

    /// Advances by this much time within pulses, skipping the pauses.
    fn advance(&mut self, gap: Span) {
        let duration = self.pulses.duration.as_nanos();
        let elapsed = (self.elapsed + gap).as_nanos();
        self.pulse = self.pulse.saturating_add(elapsed / duration);
        self.elapsed = Span::from_nanos(elapsed % duration);
    }
}
