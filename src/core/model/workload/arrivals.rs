//! Arrival times of operations, for one client population at one location.
//!
//! A scenario sets an [`ArrivalsSpec`]. It is resolved to an [`ArrivalProcess`] for each location,
//! from which an [`ArrivalGenerator`] draws the times of one trial.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::day::{ArrivalSearch, DailyArrivals, DailyVariation};
use super::pulses::{PulsedArrivals, Pulses};
use crate::base::{Rate, Rng, RngStream, Span, Time};
use crate::dist::standard_exponential;

/// Arrival process of the operations at each location of a population. With `weights`, rates apply
/// to all locations together.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ArrivalsSpec {
    /// Poisson process with this rate at each location.
    Poisson(Rate),
    /// Bursts without operations in between: a Poisson process with a constant rate during each
    /// burst.
    Bursts(BurstsSpec),
    /// Periodic: one operation per interval at each location, with a random phase.
    Every(Span),
    /// Closed loop: each client waits for the response, then thinks before its next operation.
    Closed {
        /// Number of clients at each location, 1 to 100,000.
        clients: u32,
        /// Mean think time; exponentially distributed.
        think: Span,
    },
}

/// Bursts at given times, at all locations together, for example after deployments.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BurstsSpec {
    /// Start times, counted from the start of the trial, in increasing order. Bursts must not
    /// overlap.
    pub at: Vec<Span>,
    /// Duration of each burst.
    #[serde(rename = "for")]
    pub lasting: Span,
    /// Arrivals per second during a burst.
    pub rate: Rate,
    /// Interval at which the whole sequence of bursts repeats; default: no repetition.
    pub every: Option<Span>,
}

/// The arrival process of one population at one location. Its rate already includes the weight and
/// the local time of day of the location.
#[derive(Clone, Debug)]
pub enum ArrivalProcess {
    /// Poisson with this rate per second.
    Steady(f64),
    /// Periodic with this interval and a random phase.
    Every(Span),
    /// Poisson with a rate that follows the time of day.
    Daily {
        /// The mean rate over whole days, per second.
        rate: f64,
        /// How it varies.
        day: DailyVariation,
    },
    /// Poisson during pulses.
    Pulses {
        /// The times and the shape of the pulses.
        pulses: Pulses,
        /// The maximum rate, per second.
        rate: f64,
    },
    /// Closed loop: each client waits for its response before the next operation.
    Closed {
        /// Number of clients.
        clients: u32,
        /// Mean think time.
        think: Span,
    },
    /// Replayed from a trace, with this mean rate per second.
    Replayed(f64),
}

impl ArrivalProcess {
    /// Mean arrivals per second from the start of the trial to the horizon. For a closed loop, this
    /// assumes that responses take no time, so it is an upper bound.
    pub fn per_second(&self, horizon: Time) -> f64 {
        match self {
            ArrivalProcess::Steady(rate) | ArrivalProcess::Replayed(rate) => *rate,
            ArrivalProcess::Every(period) => 1.0 / period.as_secs_f64(),
            ArrivalProcess::Closed { clients, think } => f64::from(*clients) / think.as_secs_f64(),
            ArrivalProcess::Daily { rate, day } => rate * day.mean_factor(horizon),
            ArrivalProcess::Pulses { pulses, rate } => {
                let seconds = horizon.since(Time::ZERO).as_secs_f64();
                rate * pulses.area(horizon) / seconds
            }
        }
    }

    /// Whether the rate follows the time of day.
    pub fn follows_day(&self) -> bool {
        matches!(self, ArrivalProcess::Daily { .. })
    }

    /// Whether arrivals are Poisson with a constant rate.
    pub fn is_steady(&self) -> bool {
        matches!(self, ArrivalProcess::Steady(_))
    }
}

/// Draws the times at which the operations of an open-loop [`ArrivalProcess`] begin.
#[derive(Debug)]
pub struct ArrivalGenerator {
    spacing: Spacing,
    next: Time,
    /// Whether an operation begins at `next`; otherwise the generator has only advanced to this
    /// time.
    next_is_arrival: bool,
    rng: Rng,
}

impl ArrivalGenerator {
    /// Generates the arrivals from `start` on. The sequence may end after `horizon`. It is empty
    /// for closed loops and replayed traces, whose operations begin in other ways.
    pub fn new(
        process: &ArrivalProcess,
        rng_stream: RngStream,
        start: Time,
        horizon: Time,
    ) -> ArrivalGenerator {
        let mut generator = ArrivalGenerator {
            spacing: Spacing::new(process, horizon),
            next: start,
            next_is_arrival: true,
            rng: rng_stream.rng(),
        };

        if let Spacing::Periodic(period) = generator.spacing {
            let phase = generator.rng.random_range(0..period.as_nanos());
            generator.next = start + Span::from_nanos(phase);
        } else {
            generator.step();
        }
        generator
    }

    /// The time of the next arrival; [`Time::NEVER`] if no more follow.
    ///
    /// For rates that follow the time of day, this can be only a lower bound, because the search
    /// for an arrival pauses after a number of rejected candidates.
    #[inline]
    pub fn next_time(&self) -> Time {
        self.next
    }

    /// Replaces the content of `times` with the next arrivals before `until`, in at most `steps`
    /// steps.
    ///
    /// A step finds one arrival or none. An empty result therefore does not mean that the arrivals
    /// have ended; [`ArrivalGenerator::next_time`] shows that.
    pub fn take_until(&mut self, steps: usize, until: Time, times: &mut Vec<Time>) {
        times.clear();

        if let Spacing::Poisson { mean_gap_nanos } = self.spacing {
            // This common case has its own loop. It works on local copies of the time and the
            // random number generator, so that both stay in registers.
            let mut next = self.next;
            let mut rng = self.rng.clone();
            while times.len() < steps && next < until {
                times.push(next);
                next = next + exponential_gap(mean_gap_nanos, &mut rng);
            }
            self.next = next;
            self.rng = rng;
            return;
        }

        for _ in 0..steps {
            if self.next >= until {
                break;
            }
            if self.next_is_arrival {
                times.push(self.next);
            }
            self.step();
        }
    }

    /// Advances to the next arrival, or to the time at which the search for it paused.
    fn step(&mut self) {
        self.next_is_arrival = true;
        self.next = match &mut self.spacing {
            Spacing::Poisson { mean_gap_nanos } => {
                self.next + exponential_gap(*mean_gap_nanos, &mut self.rng)
            }
            Spacing::Periodic(period) => self.next + *period,
            Spacing::Daily(daily) => match daily.next_after(self.next, &mut self.rng) {
                ArrivalSearch::Found(time) => time,
                ArrivalSearch::PausedAt(time) => {
                    self.next_is_arrival = false;
                    time
                }
                ArrivalSearch::Never => Time::NEVER,
            },
            Spacing::Pulsed(pulsed) => pulsed.draw_next(&mut self.rng),
            Spacing::NoArrivals => Time::NEVER,
        };
    }
}

/// How an arrival follows from the previous one. Rare variants are boxed to keep generators small.
#[derive(Debug)]
enum Spacing {
    Poisson { mean_gap_nanos: f64 },
    Periodic(Span),
    Daily(Box<DailyArrivals>),
    Pulsed(Box<PulsedArrivals>),
    NoArrivals,
}

impl Spacing {
    fn new(process: &ArrivalProcess, horizon: Time) -> Spacing {
        match *process {
            ArrivalProcess::Steady(rate) if rate > 0.0 => Spacing::Poisson {
                mean_gap_nanos: 1e9 / rate,
            },
            ArrivalProcess::Every(period) if period > Span::ZERO => Spacing::Periodic(period),
            ArrivalProcess::Daily { rate, ref day } if rate > 0.0 => {
                let day = day.clone();
                Spacing::Daily(Box::new(DailyArrivals { rate, day, horizon }))
            }
            ArrivalProcess::Pulses { ref pulses, rate } if rate > 0.0 => {
                Spacing::Pulsed(Box::new(PulsedArrivals::new(pulses.clone(), rate)))
            }
            _ => Spacing::NoArrivals,
        }
    }
}

/// Draws the time between two arrivals of a Poisson process.
#[inline]
fn exponential_gap(mean_nanos: f64, rng: &mut Rng) -> Span {
    Span::from_nanos_f64(mean_nanos * standard_exponential(rng))
}
