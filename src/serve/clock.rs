//! The clock of a session: relates simulated to real time.

#![expect(
    clippy::disallowed_methods,
    reason = "sessions follow real time, unless their clock is manual"
)]

use std::str::FromStr;
use std::time::{Duration as StdDuration, Instant, SystemTime, UNIX_EPOCH};

use edgelag_base::{Duration, Time};

/// How simulated time passes.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Pace {
    /// Only with operations and on request.
    Manual,
    /// This many times as fast as real time.
    Times(f64),
}

impl FromStr for Pace {
    type Err = String;

    fn from_str(text: &str) -> Result<Pace, String> {
        match text {
            "manual" => return Ok(Pace::Manual),
            "real" => return Ok(Pace::Times(1.0)),
            _ => {}
        }

        if let Some(number) = text.strip_suffix('x')
            && let Ok(factor) = number.parse()
            && (0.001..=10_000.0).contains(&factor)
        {
            return Ok(Pace::Times(factor));
        }
        Err("use `manual`, `real`, or a factor from 0.001x to 10000x".to_owned())
    }
}

/// The clock of a session.
#[derive(Debug)]
pub(crate) struct Clock {
    pace: Pace,
    /// A simulated time, and when it was reached.
    reached: (Time, Instant),
}

impl Clock {
    /// Starts at time zero.
    pub(crate) fn new(pace: Pace) -> Clock {
        Clock {
            pace,
            reached: (Time::ZERO, Instant::now()),
        }
    }

    pub(crate) fn pace(&self) -> Pace {
        self.pace
    }

    /// Changes the pace from now on.
    pub(crate) fn set_pace(&mut self, pace: Pace, now: Time) {
        self.reached = (now, Instant::now());
        self.pace = pace;
    }

    /// Skips ahead to a simulated time.
    pub(crate) fn skip_to(&mut self, to: Time) {
        self.reached = (to, Instant::now());
    }

    /// The simulated time that real time has reached; `None` if the clock is manual.
    pub(crate) fn present(&self) -> Option<Time> {
        let Pace::Times(factor) = self.pace else {
            return None;
        };
        let (from, at) = self.reached;
        Some(from + Duration::from_nanos_f64(at.elapsed().as_nanos() as f64 * factor))
    }

    /// Real time until a simulated time; `None` if the clock is manual.
    pub(crate) fn until(&self, time: Time) -> Option<StdDuration> {
        let Pace::Times(factor) = self.pace else {
            return None;
        };
        let remaining = time.since(self.present()?).as_nanos() as f64 / factor;
        Some(StdDuration::from_nanos(remaining as u64))
    }
}

/// The real time in seconds since 1970.
pub(crate) fn unix_seconds() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |since| since.as_secs())
}
