//! The arrival process of one stream of operations at one location.

use super::day::DailyVariation;
use super::pulses::Pulses;
use crate::base::{Span, Time};

/// The arrival process of one stream, including all effects of its location on the rate.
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
    /// Mean arrivals per second from the start of the trial to the horizon; for a closed loop, with
    /// responses that take no time.
    pub fn per_second(&self, horizon: Time) -> f64 {
        match self {
            ArrivalProcess::Steady(rate) | ArrivalProcess::Replayed(rate) => *rate,
            ArrivalProcess::Every(period) => 1.0 / period.as_secs_f64(),
            ArrivalProcess::Closed { clients, think } => f64::from(*clients) / think.as_secs_f64(),
            ArrivalProcess::Daily { rate, day } => rate * day.mean(horizon),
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
