//! The times of faults in one trial.

use rand::RngExt;

use super::fault::{Fault, Schedule};
use crate::base::math::ln;
use crate::base::{RngStream, Span, Time};

/// One occurrence of a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Occurrence {
    /// The index of the fault in the list of the case.
    pub fault: u16,
    /// Start.
    pub from: Time,
    /// End, at most the horizon, so that operations in progress at the horizon can complete.
    pub until: Time,
    /// When other locations detect the fault; at or after `until` if they never do.
    pub detected: Time,
}

impl Fault {
    /// Maximum expected number of occurrences of a random fault in one trial.
    pub const MAX_OCCURRENCES: f64 = 10_000.0;

    /// The occurrences of the fault with this index in one trial, with the random stream
    /// `rng_stream`. Times between the end of an occurrence and the next start are exponential.
    pub fn occurrences(&self, fault: u16, rng_stream: RngStream, horizon: Time) -> Vec<Occurrence> {
        let occurrence = |from: Time, until: Time| {
            let detected = from + self.detection_delay;
            Occurrence {
                fault,
                from,
                until: until.min(horizon),
                detected,
            }
        };
        let (rate, lasting) = match &self.schedule {
            &Schedule::At { from, until } => return vec![occurrence(from, until)],
            Schedule::Drawn { rate, lasting } => (rate.as_per_second(), lasting),
        };
        let mut rng = rng_stream.rng();
        let mut occurrences = Vec::new();
        if rate == 0.0 {
            return occurrences;
        }
        let mut inactive_since = Time::ZERO;
        loop {
            let uniform: f64 = rng.random();
            let from = inactive_since + Span::from_nanos_f64(-ln(1.0 - uniform) / rate * 1e9);
            if from >= horizon {
                return occurrences;
            }
            inactive_since = from + lasting.sample(&mut rng).max(Span::from_nanos(1));
            occurrences.push(occurrence(from, inactive_since));
        }
    }
}
