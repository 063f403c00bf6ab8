//! Generates operation arrival times for one client group at one location.
//!
//! The scenario's [`ArrivalsSpec`] resolves to one [`ArrivalProcess`] per location. In each trial,
//! an [`ArrivalGenerator`] samples arrival times from that process.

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

/// When a client group starts its operations. Rates and counts are totals across the group's
/// locations unless `per_location` is set.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum ArrivalsSpec {
    /// Poisson arrivals at the given rate.
    Poisson(Rate),
    /// On/off traffic: Poisson arrivals at a constant rate during each burst, and none in between.
    Bursts(BurstsSpec),
    /// One operation per interval. Each location runs its own timer with a random phase. With three
    /// locations, for example, each starts an operation every three intervals.
    Every(Duration),
    /// Closed loop: each client waits for its response, pauses for a think time, and then starts
    /// its next operation.
    Closed {
        /// Number of clients, from 1 to 100,000 per location. Clients are split across locations in
        /// the same proportions as a rate, and rounded by the largest remainder method.
        clients: u32,
        /// Mean of the exponentially distributed think time. Values below 1 µs are rounded up to 1
        /// µs.
        think: Duration,
    },
}

/// Scheduled traffic bursts that hit all locations at once, such as after a deployment.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BurstsSpec {
    /// Burst start times relative to the start of the trial, in ascending order. Bursts must not
    /// overlap.
    pub at: Vec<Duration>,
    /// Duration of each burst.
    #[serde(rename = "for")]
    pub lasting: Duration,
    /// Arrivals per second during a burst.
    pub rate: Rate,
}

/// A client group's arrival process at one location. Rates are already adjusted for the location's
/// weight and local time.
#[derive(Clone, Debug)]
pub enum ArrivalProcess {
    /// Poisson arrivals at a constant rate, per second.
    Steady(f64),
    /// Periodic arrivals at a fixed interval, with a random phase.
    Every(Duration),
    /// One operation per key per interval. Each key has its own random phase.
    Scheduled {
        /// Time between operations on the same key. Must be nonzero.
        interval: Duration,
        /// Number of keys in the namespace.
        keys: u32,
    },
    /// Poisson arrivals whose rate follows a daily cycle.
    Daily {
        /// Arrivals per second, averaged over a full day.
        rate: f64,
        /// The time-of-day multiplier applied to `rate`.
        day: DailyVariation,
    },
    /// Poisson arrivals during each pulse, and none in between.
    Pulses {
        /// Pulse timing and shape.
        pulses: Pulses,
        /// Arrivals per second at the top of a pulse.
        rate: f64,
    },
    /// Extra arrivals that a traffic peak adds on top of a baseline process.
    Peak {
        /// Peak timing and shape.
        peak: Arc<Peak>,
        /// The Poisson process that the extra arrivals would follow if the peak stayed at full
        /// height.
        at_full_height: Box<ArrivalProcess>,
    },
    /// A closed loop, where each client has at most one operation in flight.
    Closed {
        /// Number of clients.
        clients: u32,
        /// Mean think time.
        think: Duration,
    },
    /// Arrivals replayed from a trace. Holds the mean rate per second.
    Replayed(f64),
}

impl ArrivalProcess {
    /// Returns the mean arrivals per second over a trial of length `duration`. For a closed loop,
    /// the result is an upper bound that assumes zero latency.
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

    /// Returns the expected number of arrivals between time zero and `time`.
    fn arrivals_before(&self, time: Time) -> f64 {
        if time <= Time::ZERO {
            return 0.0;
        }
        self.mean_rate(time) * time.as_secs_f64()
    }

    /// Returns a second process that supplies the extra arrivals during `peak`. Returns `None` if
    /// `self` is already a peak or has no rate to multiply (a closed loop, per-key schedule, or
    /// trace).
    ///
    /// Superposing a second process leaves the baseline arrivals untouched, so cases with and
    /// without the peak differ only in the extra operations.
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

    /// Returns the instantaneous rate at `time`, in arrivals per second. As in
    /// [`ArrivalProcess::mean_rate`], traces report their mean and closed loops report an upper
    /// bound.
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

    /// Returns an upper bound on [`ArrivalProcess::rate_at`], in arrivals per second.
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

    /// Returns a copy with the rate multiplied by `factor`. Periodic, scheduled, and closed-loop
    /// processes have no rate parameter and are returned unchanged.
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

    /// Samples the first arrival in `window`, if there is one.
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

    /// Returns `true` for Poisson processes, including those with a time-varying rate. Randomly
    /// thinning a Poisson process yields another one.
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

    /// Returns the interarrival time if the process is periodic.
    pub fn period(&self) -> Option<Duration> {
        match self {
            ArrivalProcess::Every(period) => Some(*period),
            _ => None,
        }
    }

    /// Returns the time between operations on the same key, if the process is a per-key schedule.
    pub fn interval_per_key(&self) -> Option<Duration> {
        match self {
            ArrivalProcess::Scheduled { interval, .. } => Some(*interval),
            _ => None,
        }
    }

    /// Returns `true` if operations are replayed from a trace or a change stream.
    pub fn is_replayed(&self) -> bool {
        matches!(self, ArrivalProcess::Replayed(_))
    }

    /// Returns `true` if the rate follows a daily cycle.
    pub fn has_daily_cycle(&self) -> bool {
        matches!(self, ArrivalProcess::Daily { .. })
    }

    /// Returns `true` for a constant-rate Poisson process.
    pub fn is_steady(&self) -> bool {
        matches!(self, ArrivalProcess::Steady(_))
    }
}

/// Samples arrival times from an open-loop [`ArrivalProcess`].
#[derive(Debug)]
pub struct ArrivalGenerator {
    spacing: Spacing,
    next: Time,
    /// Whether `next` is a real arrival, rather than the time at which the search for one paused or
    /// ended.
    next_is_arrival: bool,
    rng: Rng,
}

impl ArrivalGenerator {
    /// Creates a generator that starts at `start` and may stop producing arrivals after
    /// `trial_end`. Closed loops, schedules, and traces are driven elsewhere, so they yield no
    /// arrivals here.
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
            // Anchor the phase at time zero so that one generator can pick up where another left
            // off.
            let phase = Duration::from_nanos(generator.rng.random_range(0..period.as_nanos()));
            generator.next = start + start.earlier_by(phase).next_period(period).starts_in;
        } else {
            generator.step();
        }
        generator
    }

    /// Returns the next arrival time, or [`Time::NEVER`] if the generator is exhausted.
    ///
    /// For peaks and daily cycles, the result may be only a lower bound. Those processes use
    /// thinning (rejection sampling), so the time may belong to a rejected candidate.
    #[inline]
    pub fn next_time(&self) -> Time {
        self.next
    }

    /// Clears `times` and fills it with upcoming arrivals before `until`, taking at most
    /// `max_steps` steps.
    ///
    /// Each step yields at most one arrival, so `times` can come back empty even though more
    /// arrivals follow. Use [`ArrivalGenerator::next_time`] to check for exhaustion.
    pub fn take_until(&mut self, max_steps: usize, until: Time, times: &mut Vec<Time>) {
        times.clear();

        if let Spacing::Poisson { mean_gap_nanos } = self.spacing {
            // Fast path for the common case. Copying the time and RNG into locals keeps both in
            // registers.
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

    /// Advances to the next arrival. A process that uses thinning may stop early, at a rejected
    /// candidate.
    fn step(&mut self) {
        let search = self.spacing.next_after(self.next, &mut self.rng);
        self.next_is_arrival = matches!(search, ArrivalSearch::Found(_));
        self.next = match search {
            ArrivalSearch::Found(time) | ArrivalSearch::PausedAt(time) => time,
            ArrivalSearch::Never => Time::NEVER,
        };
    }
}

/// The strategy for sampling interarrival times. Rare variants are boxed to keep generators small.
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

    /// Searches for the first arrival after `now`.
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

/// Samples a peak's extra arrivals by thinning. Candidates arrive at the full-height rate, and the
/// peak's current height is the acceptance probability.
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

/// Samples a Poisson process's interarrival time.
#[inline]
fn exponential_gap(mean_nanos: f64, rng: &mut Rng) -> Duration {
    Duration::from_nanos_f64(mean_nanos * standard_exponential(rng))
}
