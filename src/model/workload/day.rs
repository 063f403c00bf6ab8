//! Daily variation: rates that follow the local solar time of a location.

use std::f64::consts::TAU;

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::standard_exponential;
use edgelag_base::math::{cos, sin};
use edgelag_base::{Duration, InputError, Probability, Rng, Time};

const HOURS_PER_DAY: usize = 24;
/// An hour, in seconds.
const SECS_PER_HOUR: f64 = 3_600.0;
/// A day, in seconds.
const SECS_PER_DAY: f64 = SECS_PER_HOUR * HOURS_PER_DAY as f64;
/// The degrees of longitude that the sun passes in an hour.
const DEGREES_PER_HOUR: f64 = 15.0;

/// Daily traffic cycle in each location's solar time, which is derived from its longitude at 15
/// degrees per hour. The mean rate over a whole day is unchanged. Trials start at midnight UTC.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum DaySpec {
    /// Sine wave with the maximum at `peak` and the minimum twelve hours later.
    Sine {
        /// Local solar time of the maximum, such as "20h30m".
        peak: Duration,
        /// Lowest rate as a share of the highest rate; 1 means no variation.
        night: Probability,
    },
    /// One weight for each hour.
    Hourly {
        /// Relative rates for the 24 hours of local solar time, starting at midnight; each 0 to
        /// 1e9.
        weights: Vec<f64>,
    },
}

impl DaySpec {
    /// Checks the ranges of the settings. [`DaySpec::at`] assumes that they are valid.
    ///
    /// # Errors
    /// A time of day is 24 hours or more, or the weights are invalid.
    pub fn check(&self) -> Result<(), InputError> {
        match self {
            DaySpec::Sine { peak, .. } => check_peak(*peak),
            DaySpec::Hourly { weights } => check_hourly_weights(weights),
        }
    }

    /// The variation at this longitude, in degrees east; `None` if the rate is constant.
    pub fn at_longitude(&self, longitude: f64) -> Option<DailyVariation> {
        let curve = match self {
            DaySpec::Sine { peak, night } => DailyCurve::sine(*peak, *night)?,
            DaySpec::Hourly { weights } => DailyCurve::hourly(weights)?,
        };

        let offset_from_utc = longitude / DEGREES_PER_HOUR * SECS_PER_HOUR;
        let local_start = offset_from_utc.rem_euclid(SECS_PER_DAY);

        Some(DailyVariation { curve, local_start })
    }
}

fn check_peak(time: Duration) -> Result<(), InputError> {
    if time.as_secs_f64() >= SECS_PER_DAY {
        return Err(InputError::new(format!(
            "`peak` is {time}; a time of day must be less than 24h"
        )));
    }
    Ok(())
}

fn check_hourly_weights(weights: &[f64]) -> Result<(), InputError> {
    for weight in weights {
        if !(0.0..=1e9).contains(weight) {
            return Err(InputError::new(format!(
                "a weight is {weight}; hourly weights must be between 0 and 1e9"
            )));
        }
    }

    if weights.len() != HOURS_PER_DAY || weights.iter().sum::<f64>() <= 0.0 {
        return Err(InputError::new(format!(
            "`weights` has {} values; it needs 24, one for each hour, and at least one above 0",
            weights.len()
        )));
    }
    Ok(())
}

/// The factor on the rate as a function of the local time of day.
#[derive(Clone, Debug)]
enum DailyCurve {
    /// 1 + amplitude · cos(2π (t − peak) / day), with times in seconds.
    Sine { amplitude: f64, peak: f64 },
    /// A factor for each hour.
    Hourly([f64; HOURS_PER_DAY]),
}

impl DailyCurve {
    /// The sine whose minimum is the share `night` of its maximum; `None` if it is flat.
    fn sine(peak: Duration, night: Probability) -> Option<DailyCurve> {
        // Solves night = (1 - amplitude) / (1 + amplitude).
        let night = night.as_f64();
        let amplitude = (1.0 - night) / (1.0 + night);
        if amplitude <= 0.0 {
            return None;
        }

        Some(DailyCurve::Sine {
            amplitude,
            peak: peak.as_secs_f64(),
        })
    }

    /// The weights, scaled to a mean of 1; `None` if all are equal.
    fn hourly(weights: &[f64]) -> Option<DailyCurve> {
        if weights.iter().all(|&weight| weight == weights[0]) {
            return None;
        }

        let mean = weights.iter().sum::<f64>() / HOURS_PER_DAY as f64;
        let mut factors = [1.0; HOURS_PER_DAY];
        for (factor, weight) in factors.iter_mut().zip(weights) {
            *factor = weight / mean;
        }
        Some(DailyCurve::Hourly(factors))
    }

    /// The integral of the factor from midnight to `until`, in seconds. It may span several days.
    fn integral(&self, until: f64) -> f64 {
        match self {
            DailyCurve::Sine { amplitude, peak } => {
                let sines =
                    sin(TAU * (until - peak) / SECS_PER_DAY) + sin(TAU * peak / SECS_PER_DAY);
                until + amplitude * SECS_PER_DAY / TAU * sines
            }
            DailyCurve::Hourly(factors) => {
                let whole_days = (until / SECS_PER_DAY).floor();
                let hours = (until - whole_days * SECS_PER_DAY) / SECS_PER_HOUR;
                let whole_hours = (hours as usize).min(HOURS_PER_DAY - 1);

                let whole_hours_area: f64 = factors[..whole_hours].iter().sum();
                let last_hour_area = (hours - whole_hours as f64) * factors[whole_hours];
                whole_days * SECS_PER_DAY + (whole_hours_area + last_hour_area) * SECS_PER_HOUR
            }
        }
    }
}

/// The daily variation at one location: a factor on the rate at each instant, with a mean of 1 over
/// a day.
#[derive(Clone, Debug)]
pub struct DailyVariation {
    curve: DailyCurve,
    /// Local solar time at the start of a trial, in seconds after midnight.
    local_start: f64,
}

impl DailyVariation {
    /// The factor on the mean rate at an instant of the trial.
    pub(crate) fn factor_at(&self, now: Time) -> f64 {
        let local_time = self.local_start + now.as_secs_f64();
        match &self.curve {
            DailyCurve::Sine { amplitude, peak } => {
                1.0 + amplitude * cos(TAU * (local_time - peak) / SECS_PER_DAY)
            }
            DailyCurve::Hourly(factors) => {
                // Before time zero, rounding can make the remainder exactly 24.
                let hour = (local_time / SECS_PER_HOUR).rem_euclid(HOURS_PER_DAY as f64) as usize;
                factors[hour % HOURS_PER_DAY]
            }
        }
    }

    /// The mean factor from the start to the end of a trial.
    pub(super) fn mean_factor(&self, duration: Time) -> f64 {
        let seconds = duration.since(Time::ZERO).as_secs_f64();
        let local_end = self.local_start + seconds;
        (self.curve.integral(local_end) - self.curve.integral(self.local_start)) / seconds
    }

    pub(super) fn max_factor(&self) -> f64 {
        match &self.curve {
            DailyCurve::Sine { amplitude, .. } => 1.0 + amplitude,
            DailyCurve::Hourly(factors) => factors.iter().copied().fold(0.0, f64::max),
        }
    }
}

/// The search for an arrival pauses after this many rejected candidates, so that the caller can
/// stop a run even while the rate is almost zero.
const MAX_CANDIDATES: u32 = 256;

/// Poisson arrivals whose rate follows the time of day, by thinning: candidates arrive at the
/// highest rate, and each is accepted in proportion to the rate at its time (Lewis and Shedler,
/// Naval Research Logistics 26, 1979).
#[derive(Debug)]
pub(super) struct DailyArrivals {
    /// The mean rate over whole days, per second.
    pub(super) rate: f64,
    pub(super) day: DailyVariation,
    /// No arrivals are needed from here on.
    pub(super) trial_end: Time,
}

/// The result of a search for the next arrival.
#[derive(Clone, Copy, Debug)]
pub(super) enum ArrivalSearch {
    /// An operation begins at this time.
    Found(Time),
    /// No operation begins until this time. The search must continue from there.
    PausedAt(Time),
    /// No more operations begin before the end of the trial.
    Never,
}

impl DailyArrivals {
    /// Searches for the first arrival after `now`, among at most [`MAX_CANDIDATES`] candidates.
    pub(super) fn next_after(&self, now: Time, rng: &mut Rng) -> ArrivalSearch {
        let max_factor = self.day.max_factor();
        let mean_gap_nanos = 1e9 / (self.rate * max_factor);

        let mut candidate = now;
        for _ in 0..MAX_CANDIDATES {
            if candidate >= self.trial_end {
                return ArrivalSearch::Never;
            }

            let gap = Duration::from_nanos_f64(mean_gap_nanos * standard_exponential(rng));
            candidate = candidate + gap;
            if candidate < Time::NEVER
                && rng.random::<f64>() * max_factor < self.day.factor_at(candidate)
            {
                return ArrivalSearch::Found(candidate);
            }
        }
        ArrivalSearch::PausedAt(candidate)
    }
}
