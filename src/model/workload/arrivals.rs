//! Arrival times of operations, for one client population at one location.
//!
//! A scenario sets an [`ArrivalsSpec`]. It is resolved to an [`ArrivalProcess`] for each location,
//! from which an [`ArrivalGenerator`] draws the times of one trial.

use std::ops::Range;
use std::sync::Arc;

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::standard_exponential;
use edgelag_base::{Duration, Rate, Rng, RngStream, Time};

use super::day::{ArrivalSearch, DailyArrivals, DailyVariation};
use super::peak::Peak;
use super::pulses::{PulsedArrivals, Pulses};

/// Arrival process of a client's operations. Rates and counts are totals over its locations, unless
/// it sets `per_location`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ArrivalsSpec {
    /// Poisson process with this rate.
    Poisson(Rate),
    /// Bursts separated by idle periods: a Poisson process with a constant rate during each
    /// burst.
    Bursts(BurstsSpec),
    /// Periodic: one operation per interval. Each location is periodic with its own random phase,
    /// so with three locations, each starts one operation every three intervals.
    Every(Duration),
    /// Closed loop: each client waits for the response, then thinks before its next operation.
    Closed {
        /// Number of clients, from 1 to 100,000 per location. They are split across locations like
        /// a rate, using the largest remainder method.
        clients: u32,
        /// Mean think time; exponentially distributed. Anything shorter than 1 µs counts as 1 µs.
        think: Duration,
    },
}

/// Bursts at given times, at all locations together, for example after deployments.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BurstsSpec {
    /// Start times, counted from the start of the trial, in increasing order. Bursts must not
    /// overlap.
    pub at: Vec<Duration>,
    /// Duration of each burst.
    #[serde(rename = "for")]
    pub lasting: Duration,
    /// Arrivals per second during a burst.
    pub rate: Rate,
}

/// The arrival process of one population at one location. Its rate already includes the weight and
/// the local time of day of the location.
#[derive(Clone, Debug)]
pub enum ArrivalProcess {
    /// Poisson with this rate per second.
    Steady(f64),
    /// Periodic with this interval and a random phase.
    Every(Duration),
    /// Each key once per interval, with its own random phase.
    Scheduled {
        /// Longer than zero.
        interval: Duration,
        /// The size of the namespace.
        keys: u32,
    },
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
    /// The operations that a peak adds to another process.
    Peak {
        /// The time and the shape of the peak.
        peak: Arc<Peak>,
        /// The additional arrivals if the peak were always at its full height; a Poisson process.
        at_full_height: Box<ArrivalProcess>,
    },
    /// Closed loop: each client waits for its response before the next operation.
    Closed {
        /// Number of clients.
        clients: u32,
        /// Mean think time.
        think: Duration,
    },
    /// Replayed from a trace, with this mean rate per second.
    Replayed(f64),
}

impl ArrivalProcess {
    /// Mean arrivals per second from the start to the end of the trial. For a closed
    /// loop, this assumes that responses take no time, so it is an upper bound.
    pub fn mean_rate(&self, duration: Time) -> f64 {
        match self {
            ArrivalProcess::Steady(rate) | ArrivalProcess::Replayed(rate) => *rate,
            ArrivalProcess::Every(period) => 1.0 / period.as_secs_f64(),
            ArrivalProcess::Scheduled { interval, keys } => {
                f64::from(*keys) / interval.as_secs_f64()
            }
            ArrivalProcess::Closed { clients, think } => f64::from(*clients) / think.as_secs_f64(),
            ArrivalProcess::Daily { rate, day } => rate * day.mean_factor(duration),
            ArrivalProcess::Pulses { pulses, rate } => {
                let seconds = duration.since(Time::ZERO).as_secs_f64();
                rate * pulses.area(duration) / seconds
            }
            ArrivalProcess::Peak {
                peak,
                at_full_height,
            } => {
                let arrivals =
                    peak.weighted_arrivals(duration, |time| at_full_height.arrivals_before(time));
                arrivals / duration.as_secs_f64()
            }
        }
    }

    /// The expected number of arrivals from the start of the trial until `time`.
    fn arrivals_before(&self, time: Time) -> f64 {
        if time <= Time::ZERO {
            return 0.0;
        }
        self.mean_rate(time) * time.as_secs_f64()
    }

    /// The arrivals that a peak adds to these, so that both together have the multiplied rate.
    /// `None` for closed loops, schedules, and traces, which have no rate to multiply.
    ///
    /// The usual arrivals stay as they are. So cases with and without the peak differ only by the
    /// additional operations.
    pub fn extra_arrivals(&self, peak: &Arc<Peak>) -> Option<ArrivalProcess> {
        let extra = peak.factor - 1.0;
        let at_full_height = match self {
            ArrivalProcess::Steady(rate) => ArrivalProcess::Steady(extra * rate),
            ArrivalProcess::Every(period) => ArrivalProcess::Steady(extra / period.as_secs_f64()),
            ArrivalProcess::Daily { rate, day } => ArrivalProcess::Daily {
                rate: extra * rate,
                day: day.clone(),
            },
            ArrivalProcess::Pulses { pulses, rate } => ArrivalProcess::Pulses {
                pulses: pulses.clone(),
                rate: extra * rate,
            },
            ArrivalProcess::Peak { .. }
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Closed { .. }
            | ArrivalProcess::Replayed(_) => return None,
        };

        Some(ArrivalProcess::Peak {
            peak: Arc::clone(peak),
            at_full_height: Box::new(at_full_height),
        })
    }

    /// Arrivals per second at an instant. For a trace this is the mean, and for a closed loop an
    /// upper bound, as in [`ArrivalProcess::mean_rate`].
    pub fn rate_at(&self, time: Time) -> f64 {
        match self {
            ArrivalProcess::Daily { rate, day } => rate * day.factor_at(time),
            ArrivalProcess::Pulses { pulses, rate } => rate * pulses.height_at(time),
            ArrivalProcess::Peak {
                peak,
                at_full_height,
            } => {
                if (peak.from..peak.until).contains(&time) {
                    peak.height(time) * at_full_height.rate_at(time)
                } else {
                    0.0
                }
            }
            ArrivalProcess::Steady(_)
            | ArrivalProcess::Replayed(_)
            | ArrivalProcess::Every(_)
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Closed { .. } => self.mean_rate(time),
        }
    }

    /// The maximum of [`ArrivalProcess::rate_at`] over all times, per second.
    pub fn max_rate(&self) -> f64 {
        match self {
            ArrivalProcess::Daily { rate, day } => rate * day.max_factor(),
            ArrivalProcess::Pulses { rate, .. } => *rate,
            ArrivalProcess::Peak { at_full_height, .. } => at_full_height.max_rate(),
            ArrivalProcess::Steady(_)
            | ArrivalProcess::Replayed(_)
            | ArrivalProcess::Every(_)
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Closed { .. } => self.rate_at(Time::ZERO),
        }
    }

    /// The process with `factor` times its rate. Periodic arrivals and closed loops have no rate,
    /// and stay as they are.
    #[must_use]
    pub fn scaled_by(&self, factor: f64) -> ArrivalProcess {
        let mut scaled = self.clone();
        match &mut scaled {
            ArrivalProcess::Steady(rate)
            | ArrivalProcess::Replayed(rate)
            | ArrivalProcess::Daily { rate, .. }
            | ArrivalProcess::Pulses { rate, .. } => *rate *= factor,
            ArrivalProcess::Peak { at_full_height, .. } => {
                **at_full_height = at_full_height.scaled_by(factor);
            }
            ArrivalProcess::Every(_)
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Closed { .. } => {}
        }
        scaled
    }

    /// Draws the first arrival within `times`; `None` if there is none.
    pub fn first_arrival(&self, window: Range<Time>, rng_stream: RngStream) -> Option<Time> {
        if window.is_empty() {
            return None;
        }

        let mut generator = ArrivalGenerator::new(self, rng_stream, window.start, window.end);
        while generator.next < window.end {
            if generator.next_is_arrival {
                return Some(generator.next);
            }
            generator.step();
        }
        None
    }

    /// Whether arrivals are Poisson, at a rate that may vary. Any random part of them is then a
    /// Poisson process, too.
    pub fn is_poisson(&self) -> bool {
        match self {
            ArrivalProcess::Steady(_)
            | ArrivalProcess::Daily { .. }
            | ArrivalProcess::Pulses { .. }
            | ArrivalProcess::Peak { .. } => true,
            ArrivalProcess::Every(_)
            | ArrivalProcess::Scheduled { .. }
            | ArrivalProcess::Closed { .. }
            | ArrivalProcess::Replayed(_) => false,
        }
    }

    /// The interval between periodic arrivals; `None` for all others.
    pub fn period(&self) -> Option<Duration> {
        match self {
            ArrivalProcess::Every(period) => Some(*period),
            _ => None,
        }
    }

    /// Returns the interval at which each key is used, if there is a schedule.
    pub fn interval_per_key(&self) -> Option<Duration> {
        match self {
            ArrivalProcess::Scheduled { interval, .. } => Some(*interval),
            _ => None,
        }
    }

    /// Whether the operations come from a trace or from a stream of changes.
    pub fn is_replayed(&self) -> bool {
        matches!(self, ArrivalProcess::Replayed(_))
    }

    /// Whether the rate follows the time of day.
    pub fn has_daily_cycle(&self) -> bool {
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
    /// Generates the arrivals from `start` on. The sequence may end after `duration`. It is empty
    /// for closed loops, schedules, and traces, whose operations begin in other ways.
    pub fn new(
        process: &ArrivalProcess,
        rng_stream: RngStream,
        start: Time,
        trial_end: Time,
    ) -> ArrivalGenerator {
        let mut generator = ArrivalGenerator {
            spacing: Spacing::new(process, start, trial_end),
            next: start,
            next_is_arrival: true,
            rng: rng_stream.rng(),
        };

        if let Spacing::Periodic(period) = generator.spacing {
            // The phase counts from time zero, so that two generators can continue one schedule.
            let phase = Duration::from_nanos(generator.rng.random_range(0..period.as_nanos()));
            generator.next = start + start.earlier_by(phase).next_period(period).starts_in;
        } else {
            generator.step();
        }
        generator
    }

    /// The time of the next arrival; [`Time::NEVER`] if no more follow.
    ///
    /// For peaks and for rates that follow the time of day, this can be only a lower bound, because
    /// the search for an arrival pauses after rejected candidates.
    #[inline]
    pub fn next_time(&self) -> Time {
        self.next
    }

    /// Replaces the content of `times` with the next arrivals before `until`, in at most `steps`
    /// steps.
    ///
    /// A step finds one arrival or none. An empty result therefore does not mean that the arrivals
    /// have ended; [`ArrivalGenerator::next_time`] shows that.
    pub fn take_until(&mut self, max_steps: usize, until: Time, times: &mut Vec<Time>) {
        times.clear();

        if let Spacing::Poisson { mean_gap_nanos } = self.spacing {
            // This common case has its own loop. It works on local copies of the time and the
            // random number generator, so that both stay in registers.
            let mut next = self.next;
            let mut rng = self.rng.clone();
            while times.len() < max_steps && next < until {
                times.push(next);
                next = next + exponential_gap(mean_gap_nanos, &mut rng);
            }
            self.next = next;
            self.rng = rng;
            return;
        }

        for _ in 0..max_steps {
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
        let search = self.spacing.next_after(self.next, &mut self.rng);
        self.next_is_arrival = matches!(search, ArrivalSearch::Found(_));
        self.next = match search {
            ArrivalSearch::Found(time) | ArrivalSearch::PausedAt(time) => time,
            ArrivalSearch::Never => Time::NEVER,
        };
    }
}

/// How an arrival follows from the previous one. Rare variants are boxed to keep generators small.
#[derive(Debug)]
enum Spacing {
    Poisson { mean_gap_nanos: f64 },
    Periodic(Duration),
    Daily(Box<DailyArrivals>),
    Pulsed(Box<PulsedArrivals>),
    Peak(Box<PeakArrivals>),
    NoArrivals,
}

impl Spacing {
    fn new(process: &ArrivalProcess, start: Time, trial_end: Time) -> Spacing {
        match *process {
            ArrivalProcess::Steady(rate) if rate > 0.0 => Spacing::Poisson {
                mean_gap_nanos: 1e9 / rate,
            },
            ArrivalProcess::Every(period) if period > Duration::ZERO => Spacing::Periodic(period),
            ArrivalProcess::Daily { rate, ref day } if rate > 0.0 => {
                let day = day.clone();
                Spacing::Daily(Box::new(DailyArrivals {
                    rate,
                    day,
                    trial_end,
                }))
            }
            ArrivalProcess::Pulses { ref pulses, rate } if rate > 0.0 => {
                Spacing::Pulsed(Box::new(PulsedArrivals::new(pulses.clone(), rate, start)))
            }
            ArrivalProcess::Peak {
                ref peak,
                ref at_full_height,
            } => Spacing::Peak(Box::new(PeakArrivals {
                candidates: Spacing::new(at_full_height, start.max(peak.from), trial_end),
                peak: Arc::clone(peak),
            })),
            _ => Spacing::NoArrivals,
        }
    }

    /// Searches for the arrival that follows the one at `now`.
    fn next_after(&mut self, now: Time, rng: &mut Rng) -> ArrivalSearch {
        match self {
            Spacing::Poisson { mean_gap_nanos } => {
                ArrivalSearch::Found(now + exponential_gap(*mean_gap_nanos, rng))
            }
            Spacing::Periodic(period) => ArrivalSearch::Found(now + *period),
            Spacing::Daily(daily) => daily.next_after(now, rng),
            Spacing::Pulsed(pulsed) => ArrivalSearch::Found(pulsed.sample_next(rng)),
            Spacing::Peak(peak) => peak.next_after(now, rng),
            Spacing::NoArrivals => ArrivalSearch::Never,
        }
    }
}

/// Draws the additional arrivals of a peak by thinning: candidates arrive as at its full height,
/// and each is accepted with a probability equal to the height at its time.
#[derive(Debug)]
struct PeakArrivals {
    peak: Arc<Peak>,
    candidates: Spacing,
}

impl PeakArrivals {
    fn next_after(&mut self, now: Time, rng: &mut Rng) -> ArrivalSearch {
        match self.candidates.next_after(now.max(self.peak.from), rng) {
            ArrivalSearch::Found(time) | ArrivalSearch::PausedAt(time)
                if time >= self.peak.until =>
            {
                ArrivalSearch::Never
            }
            ArrivalSearch::Found(time) if rng.random::<f64>() >= self.peak.height(time) => {
                ArrivalSearch::PausedAt(time)
            }
            search => search,
        }
    }
}

/// Draws the time between two arrivals of a Poisson process.
#[inline]
fn exponential_gap(mean_nanos: f64, rng: &mut Rng) -> Duration {
    Duration::from_nanos_f64(mean_nanos * standard_exponential(rng))
}
