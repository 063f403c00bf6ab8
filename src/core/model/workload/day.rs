//! Daily variation: rates that follow the local solar time of a location.

use std::f64::consts::TAU;

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::math::{cos_of_turns, sin};
use crate::base::{Probability, Span, Time};

/// Daily variation of rates by the local solar time of each location. The time follows from the
/// longitude: 15 degrees are one hour. The mean rate over a whole day is unchanged.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum DaySpec {
    /// Sine wave with the maximum at `peak` and the minimum twelve hours later.
    Sine {
        /// Local solar time of the maximum, such as "20h30m".
        peak: Span,
        /// Lowest rate as a share of the highest rate; 1 means no variation.
        night: Probability,
        /// Time of day (UTC) at the start of a trial; default midnight.
        #[serde(default)]
        starts: Span,
    },
    /// One weight for each hour.
    Hourly {
        /// Relative rates for the 24 hours of local solar time, starting at midnight; each 0 to
        /// 1e9.
        weights: Vec<f64>,
        /// Time of day (UTC) at the start of a trial; default midnight.
        #[serde(default)]
        starts: Span,
    },
}

const HOUR: f64 = 3_600.0;
const HOURS: usize = 24;
const DAY: f64 = HOUR * HOURS as f64;

/// The daily variation at one location: a factor on the rate at each instant, with a mean of 1 over
/// a day.
#[derive(Clone, Debug)]
pub struct DailyVariation {
    shape: Shape,
    /// Local solar time at the start of a trial, in seconds.
    begins: f64,
}

#[derive(Clone, Debug)]
enum Shape {
    /// 1 + a cos(2π (t − peak) / day), times in seconds.
    Sine { a: f64, peak: f64 },
    /// A factor for each hour.
    Hourly([f64; HOURS]),
}

impl DaySpec {
    /// Checks the settings.
    ///
    /// # Errors
    /// A time of day of 24 hours or more, or invalid weights.
    pub fn check(&self) -> Result<(), String> {
        let (DaySpec::Sine { starts, .. } | DaySpec::Hourly { starts, .. }) = self;
        let peak = if let DaySpec::Sine { peak, .. } = self {
            *peak
        } else {
            Span::ZERO
        };
        for (name, time) in [("peak", peak), ("starts", *starts)] {
            if time.as_secs_f64() >= DAY {
                return Err(format!(
                    "`{name}` is {time}; a time of day must be less than 24h"
                ));
            }
        }
        if let DaySpec::Hourly { weights, .. } = self {
            let invalid = weights.iter().find(|weight| !(0.0..=1e9).contains(*weight));
            if let Some(weight) = invalid {
                return Err(format!(
                    "a weight is {weight}; hourly weights must lie between 0 and 1e9"
                ));
            }
            if weights.len() != HOURS || weights.iter().sum::<f64>() <= 0.0 {
                return Err(format!(
                    "`weights` has {} values; it needs 24, one for each hour, and at least one above 0",
                    weights.len()
                ));
            }
        }
        Ok(())
    }

    /// The variation at this longitude, in degrees east; `None` if the rate is constant.
    pub fn at(&self, longitude: f64) -> Option<DailyVariation> {
        let (shape, starts) = match self {
            DaySpec::Sine {
                peak,
                night,
                starts,
            } => {
                let night = night.as_f64();
                let a = (1.0 - night) / (1.0 + night);
                (
                    (a > 0.0).then(|| Shape::Sine {
                        a,
                        peak: peak.as_secs_f64(),
                    })?,
                    starts,
                )
            }
            DaySpec::Hourly { weights, starts } => {
                let mean = weights.iter().sum::<f64>() / HOURS as f64;
                let mut factors = [1.0; HOURS];
                factors
                    .iter_mut()
                    .zip(weights)
                    .for_each(|(factor, weight)| *factor = weight / mean);
                let is_flat = weights.iter().all(|weight| *weight == weights[0]);
                ((!is_flat).then_some(Shape::Hourly(factors))?, starts)
            }
        };
        let begins = (starts.as_secs_f64() + longitude / 15.0 * HOUR).rem_euclid(DAY);
        Some(DailyVariation { shape, begins })
    }
}

impl DailyVariation {
    /// The factor at an instant.
    pub fn at(&self, now: Time) -> f64 {
        let local = self.begins + now.as_secs_f64();
        match &self.shape {
            Shape::Sine { a, peak } => 1.0 + a * cos_of_turns((local - peak) / DAY),
            Shape::Hourly(factors) => {
                factors[(local / HOUR).rem_euclid(HOURS as f64) as usize % HOURS]
            }
        }
    }

    /// An upper bound of the factor.
    pub(super) fn highest(&self) -> f64 {
        match &self.shape {
            Shape::Sine { a, .. } => 1.0 + a,
            Shape::Hourly(factors) => factors.iter().copied().fold(0.0, f64::max),
        }
    }

    /// The mean factor from the start of a trial to its horizon.
    pub(super) fn mean(&self, horizon: Time) -> f64 {
        let seconds = horizon.since(Time::ZERO).as_secs_f64();
        let (from, to) = (self.begins, self.begins + seconds);
        (self.integral(to) - self.integral(from)) / seconds
    }

    /// The integral of the factor from midnight to `to`.
    fn integral(&self, to: f64) -> f64 {
        match &self.shape {
            Shape::Sine { a, peak } => {
                to + a * DAY / TAU * (sin(TAU * (to - peak) / DAY) + sin(TAU * peak / DAY))
            }
            Shape::Hourly(factors) => {
                let days = (to / DAY).floor();
                let hours = (to - days * DAY) / HOUR;
                let whole = (hours as usize).min(HOURS - 1);
                let part = (hours - whole as f64) * factors[whole];
                days * DAY + (factors[..whole].iter().sum::<f64>() + part) * HOUR
            }
        }
    }
}
