//! Arrival times of operations, for one client population at one location.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::daily_arrivals::DailyArrivals;
use super::process::ArrivalProcess;
use super::pulses::PulsedArrivals;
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

/// The arrivals of one random stream.
#[derive(Debug)]
pub struct Arrivals {
    spacing: Spacing,
    next: Time,
    /// Whether an operation begins at `next`; otherwise the generator has only advanced to this
    /// time.
    arrives: bool,
    rng: Rng,
}

#[derive(Debug)]
enum Spacing {
    Poisson { mean_nanos: f64 },
    Every(Span),
    Daily(Box<DailyArrivals>),
    Pulsing(Box<PulsedArrivals>),
    None,
}

impl Arrivals {
    /// Creates the arrivals from `begins` on, with the random stream `rng_stream`. The sequence may
    /// end after `horizon`.
    pub fn new(
        process: &ArrivalProcess,
        rng_stream: RngStream,
        begins: Time,
        horizon: Time,
    ) -> Arrivals {
        let mut arrivals = Arrivals {
            spacing: Spacing::None,
            next: Time::NEVER,
            arrives: true,
            rng: rng_stream.rng(),
        };
        let spacing = match process {
            &ArrivalProcess::Steady(rate) if rate > 0.0 => Spacing::Poisson {
                mean_nanos: 1e9 / rate,
            },
            &ArrivalProcess::Every(period) if period > Span::ZERO => {
                let phase = arrivals.rng.random_range(0..period.as_nanos());
                arrivals.spacing = Spacing::Every(period);
                arrivals.next = begins + Span::from_nanos(phase);
                return arrivals;
            }
            ArrivalProcess::Daily { rate, day } if *rate > 0.0 => {
                Spacing::Daily(Box::new(DailyArrivals {
                    rate: *rate,
                    day: day.clone(),
                    horizon,
                }))
            }
            ArrivalProcess::Pulses { pulses, rate } if *rate > 0.0 => {
                Spacing::Pulsing(Box::new(PulsedArrivals::new(pulses.clone(), *rate)))
            }
            _ => return arrivals,
        };
        arrivals.spacing = spacing;
        arrivals.next = begins;
        arrivals.step();
        arrivals
    }

    /// The time of the next operation, or a time before which none begins; [`Time::NEVER`] if no
    /// more follow.
    #[inline]
    pub fn next(&self) -> Time {
        self.next
    }

    /// Advances by at most this many steps, but not past `until`. Replaces `times` with the starts
    /// of their operations.
    pub fn take(&mut self, steps: usize, until: Time, times: &mut Vec<Time>) {
        times.clear();
        if let Spacing::Poisson { mean_nanos } = self.spacing {
            // Local variables stay in registers.
            let (mut next, mut rng) = (self.next, self.rng.clone());
            while times.len() < steps && next < until {
                times.push(next);
                next = next + Span::from_nanos_f64(mean_nanos * standard_exponential(&mut rng));
            }
            (self.next, self.rng) = (next, rng);
            return;
        }
        for _ in 0..steps {
            if self.next < until {
                times.extend(self.arrives.then_some(self.next));
                self.step();
            }
        }
    }

    /// Advances to the next arrival.
    fn step(&mut self) {
        let gap = match &mut self.spacing {
            Spacing::Poisson { mean_nanos } => {
                Span::from_nanos_f64(*mean_nanos * standard_exponential(&mut self.rng))
            }
            Spacing::Every(period) => *period,
            Spacing::Daily(daily) => {
                (self.next, self.arrives) = daily.after(self.next, &mut self.rng);
                return;
            }
            Spacing::Pulsing(pulsing) => {
                self.next = pulsing.next(&mut self.rng);
                return;
            }
            Spacing::None => return,
        };
        self.next = self.next + gap;
    }
}
