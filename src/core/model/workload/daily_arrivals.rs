//! Poisson arrivals whose rate follows the time of day, by thinning (Lewis and Shedler, Naval
//! Research Logistics 26, 1979).

use rand::RngExt;

use super::day::DailyVariation;
use crate::base::{Rng, Span, Time};
use crate::dist::standard_exponential;

/// Maximum number of thinned arrivals before control returns to the caller, which may stop.
const MAX_DRAWS: u32 = 1 << 8;

/// Arrivals with this mean rate per second, over whole days.
#[derive(Debug)]
pub(super) struct DailyArrivals {
    pub(super) rate: f64,
    pub(super) day: DailyVariation,
    /// No arrivals are needed from here on.
    pub(super) horizon: Time,
}

impl DailyArrivals {
    /// The first arrival after `now`, with `true`. After [`MAX_DRAWS`] draws without one: the time
    /// reached, with `false`. [`Time::NEVER`] if there is no arrival before the horizon.
    pub(super) fn after(&self, mut now: Time, rng: &mut Rng) -> (Time, bool) {
        let max_factor = self.day.highest();
        for _ in 0..MAX_DRAWS {
            if now >= self.horizon {
                return (Time::NEVER, true);
            }
            now = now
                + Span::from_nanos_f64(1e9 / (self.rate * max_factor) * standard_exponential(rng));
            if now < Time::NEVER && rng.random::<f64>() * max_factor < self.day.at(now) {
                return (now, true);
            }
        }
        (now, false)
    }
}
