//! Models daily traffic cycles, where the arrival rate tracks each location's solar time.

use std::f64::consts::TAU;

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::standard_exponential;
use edgelag_base::math::{cos, sin};
use edgelag_base::{Duration, InputError, Probability, Rng, Time};

const HOURS_PER_DAY: usize = 24;
const SECS_PER_HOUR: f64 = 3_600.0;
const SECS_PER_DAY: f64 = SECS_PER_HOUR * HOURS_PER_DAY as f64;
/// Degrees of longitude per hour of solar time.
const DEGREES_PER_HOUR: f64 = 15.0;

/// Daily traffic cycle. Each location follows its own solar time, which shifts by one hour per 15
/// degrees of longitude. The cycle doesn't change the mean rate over a full day. Trials start at
/// midnight UTC.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum DaySpec {
    /// Sine wave that is highest at `peak` and lowest 12 hours later.
    Sine {
        /// Local solar time when traffic is highest, such as "20h30m".
        peak: Duration,
        /// Ratio of the lowest rate to the highest; 1 means no variation.
        night: Probability,
    },
    /// Step function with one weight per hour.
    Hourly {
        /// Relative rate for each of the 24 hours in local solar time, starting at midnight; each 0
        /// to 1e9.
        weights: Vec<f64>,
    },
}

impl DaySpec {
    /// Validates the settings. Call this before [`DaySpec::at_longitude`], which assumes valid
    /// input.
    ///
    /// # Errors
    /// Fails if `peak` is 24 hours or more, or if `weights` isn't 24 values from 0 to 1e9 with a
    /// positive sum.
    pub fn check(&self) -> Result<(), InputError> {
        match self {
            DaySpec::Sine { peak, .. } => check_peak(*peak),
            DaySpec::Hourly { weights } => check_hourly_weights(weights),
        }
    }

    /// Returns the daily cycle at `longitude` (degrees east), or `None` if the cycle is flat.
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

/// A rate multiplier as a function of local time of day.
#[derive(Clone, Debug)]
enum DailyCurve {
    /// 1 + amplitude · cos(2π (t − peak) / day), with times in seconds.
    Sine { amplitude: f64, peak: f64 },
    /// One multiplier per hour.
    Hourly([f64; HOURS_PER_DAY]),
}

impl DailyCurve {
    /// Builds a sine wave with a trough-to-peak ratio of `night`. Returns `None` if the wave is
    /// flat.
    fn sine(peak: Duration, night: Probability) -> Option<DailyCurve> {
        // Solve night = (1 - amplitude) / (1 + amplitude) for the amplitude.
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

    /// Builds a step function from `weights`, normalized to a mean of 1. Returns `None` if all
    /// weights are equal.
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

    /// Integrates the rate multiplier from midnight to `until` seconds later. The range may span
    /// several days.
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

/// One location's daily cycle, expressed as a rate multiplier that averages 1 over a full day.
#[derive(Clone, Debug)]
pub struct DailyVariation {
    curve: DailyCurve,
    /// Local solar time at the start of a trial, in seconds after midnight.
    local_start: f64,
}

impl DailyVariation {
    /// Returns the rate multiplier at simulation time `now`.
    pub(crate) fn factor_at(&self, now: Time) -> f64 {
        let local_time = self.local_start + now.as_secs_f64();
        match &self.curve {
            DailyCurve::Sine { amplitude, peak } => {
                1.0 + amplitude * cos(TAU * (local_time - peak) / SECS_PER_DAY)
            }
            DailyCurve::Hourly(factors) => {
                // For negative times, `rem_euclid` can round up to exactly 24.
                let hour = (local_time / SECS_PER_HOUR).rem_euclid(HOURS_PER_DAY as f64) as usize;
                factors[hour % HOURS_PER_DAY]
            }
        }
    }

    /// Returns the mean rate multiplier over a trial of length `duration`.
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

/// Number of rejected candidate arrivals after which the search returns to its caller. This keeps a
/// run cancelable while the rate is near zero.
const MAX_CANDIDATES: u32 = 256;

/// Samples Poisson arrivals with a daily cycle by thinning (Lewis and Shedler, Naval Research
/// Logistics 26, 1979). Candidates arrive at the maximum rate and are accepted with probability
/// current rate / maximum rate.
#[derive(Debug)]
pub(super) struct DailyArrivals {
    /// Arrivals per second, averaged over a full day.
    pub(super) rate: f64,
    pub(super) day: DailyVariation,
    /// The time at which to stop searching for arrivals.
    pub(super) trial_end: Time,
}

/// The result of searching for the next arrival.
#[derive(Clone, Copy, Debug)]
pub(super) enum ArrivalSearch {
    /// The next arrival is at this time.
    Found(Time),
    /// The search reached this time without finding an arrival. The caller must resume from here.
    PausedAt(Time),
    /// The trial has no more arrivals.
    Never,
}

impl DailyArrivals {
    /// Searches for the first arrival after `now`, pausing after [`MAX_CANDIDATES`] rejections.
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
