//! Arrivals in pulses: bursts and flash crowds.

use rand::RngExt;

use crate::base::{Rng, Span, Time};
use crate::dist::standard_exponential;

/// A sequence of equal pulses in which operations arrive. The rate may rise and fall linearly at
/// the ends of a pulse.
#[derive(Clone, Debug)]
pub struct Pulses {
    /// Start times, in increasing order, without overlap.
    at: Vec<Span>,
    /// Duration of each pulse.
    lasting: Span,
    /// Duration of the rise, and of the fall at the end; at most half of `lasting`.
    ramp: Span,
    /// Interval at which the whole sequence repeats.
    every: Option<Span>,
}

impl Pulses {
    /// Creates a sequence of pulses.
    ///
    /// # Errors
    /// Pulses overlap or have no duration.
    pub fn new(
        at: Vec<Span>,
        lasting: Span,
        ramp: Span,
        every: Option<Span>,
    ) -> Result<Pulses, String> {
        if lasting == Span::ZERO {
            return Err("`for` must be longer than 0s".to_owned());
        }
        if ramp.as_nanos() > lasting.as_nanos() / 2 {
            return Err(format!(
                "`ramp` is {ramp}; it must be at most half of `for`, {lasting}"
            ));
        }
        let (Some(&first), Some(&last)) = (at.first(), at.last()) else {
            return Err(
                "`at` is empty; list the start times, such as [\"10min\", \"40min\"]".to_owned(),
            );
        };
        if let Some(pair) = at.windows(2).find(|pair| pair[1] < pair[0] + lasting) {
            return Err(format!(
                "the burst at {} overlaps the one at {}",
                pair[1], pair[0]
            ));
        }
        let total = last - first + lasting;
        if let Some(every) = every.filter(|every| *every < total) {
            return Err(format!(
                "`every` is {every}; it must be at least {total}, the duration of the whole sequence"
            ));
        }
        Ok(Pulses {
            at,
            lasting,
            ramp,
            every,
        })
    }

    /// The start of the `index`-th pulse, including repetitions; `None` if it does not exist.
    fn begin(&self, index: u64) -> Option<Time> {
        let count = self.at.len() as u64;
        let (round, at) = (index / count, self.at[(index % count) as usize]);
        let repetition = match self.every {
            None if round > 0 => return None,
            None => 0,
            Some(every) => every.as_nanos().saturating_mul(round),
        };
        Some(Time::ZERO + Span::from_nanos(repetition) + at)
    }

    /// The relative rate, 0 to 1, at this time after the start of a pulse.
    fn height(&self, after: Span) -> f64 {
        let to_end = self.lasting - after;
        let to_edge = after.min(to_end);
        if to_edge >= self.ramp {
            1.0
        } else {
            to_edge.as_secs_f64() / self.ramp.as_secs_f64()
        }
    }

    /// The integral of the relative rate over all pulses before the horizon, in seconds.
    pub(super) fn area(&self, horizon: Time) -> f64 {
        let seconds = horizon.since(Time::ZERO).as_secs_f64();
        let pulse_area = (self.lasting - self.ramp).as_secs_f64();
        let area_of = |at: &Span| {
            let rounds = match self.every {
                Some(every) => ((seconds - at.as_secs_f64()) / every.as_secs_f64())
                    .floor()
                    .max(0.0),
                None => 0.0,
            };
            let begun =
                at.as_secs_f64() + self.every.map_or(0.0, |every| rounds * every.as_secs_f64());
            rounds * pulse_area + self.partial_area(seconds - begun)
        };
        self.at.iter().map(area_of).sum()
    }

    /// The integral of the relative rate over the first `after` seconds of one pulse.
    fn partial_area(&self, after: f64) -> f64 {
        let (lasting, ramp) = (self.lasting.as_secs_f64(), self.ramp.as_secs_f64());
        let after = after.clamp(0.0, lasting);
        let triangle = |side: f64| {
            if side > 0.0 {
                side * side / (2.0 * ramp)
            } else {
                0.0
            }
        };
        let risen = if after < ramp {
            triangle(after)
        } else {
            after - ramp / 2.0
        };
        let falling = after - (lasting - ramp);
        if ramp > 0.0 {
            risen - triangle(falling)
        } else {
            after
        }
    }
}

/// The state of a generator of pulsed arrivals.
#[derive(Debug)]
pub(super) struct PulsedArrivals {
    pulses: Pulses,
    mean_nanos: f64,
    /// The index of the current pulse, including repetitions.
    pulse: u64,
    /// The time since the start of that pulse.
    after: Span,
}

impl PulsedArrivals {
    pub(super) fn new(pulses: Pulses, rate: f64) -> PulsedArrivals {
        PulsedArrivals {
            pulses,
            mean_nanos: 1e9 / rate,
            pulse: 0,
            after: Span::ZERO,
        }
    }

    /// Draws the next arrival. The concatenated pulses form a Poisson process, which is thinned
    /// during rise and fall.
    pub(super) fn next(&mut self, rng: &mut Rng) -> Time {
        let lasting = self.pulses.lasting.as_nanos();
        loop {
            let gap = standard_exponential(rng);
            let after = (self.after + Span::from_nanos_f64(self.mean_nanos * gap)).as_nanos();
            self.pulse = self.pulse.saturating_add(after / lasting);
            self.after = Span::from_nanos(after % lasting);
            let Some(begun) = self.pulses.begin(self.pulse) else {
                return Time::NEVER;
            };
            let height = self.pulses.height(self.after);
            if height == 1.0 || rng.random::<f64>() < height {
                return begun + self.after;
            }
        }
    }
}
