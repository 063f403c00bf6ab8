//! The clock of a session: relates simulated to real time.

#![expect(
    clippy::disallowed_methods,
    reason = "sessions follow real time, unless their clock is manual"
)]

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use crate::args::Pace;
use edgelag_core::base::{Span, Time};

/// The clock of a session.
#[derive(Debug)]
pub(super) struct Clock {
    pace: Pace,
    /// A simulated time, and when it was reached.
    reached: (Time, Instant),
}

impl Clock {
    /// Starts at time zero.
    pub(super) fn new(pace: Pace) -> Clock {
        Clock {
            pace,
            reached: (Time::ZERO, Instant::now()),
        }
    }

    pub(super) fn pace(&self) -> Pace {
        self.pace
    }

    /// Changes the pace from now on.
    pub(super) fn set_pace(&mut self, pace: Pace, now: Time) {
        self.reached = (now, Instant::now());
        self.pace = pace;
    }

    /// Skips ahead to a simulated time.
    pub(super) fn skip_to(&mut self, to: Time) {
        self.reached = (to, Instant::now());
    }

    /// The simulated time that real time has reached; `None` if the clock is manual.
    pub(super) fn present(&self) -> Option<Time> {
        let Pace::Times(factor) = self.pace else {
            return None;
        };
        let (from, at) = self.reached;
        Some(from + Span::from_nanos_f64(at.elapsed().as_nanos() as f64 * factor))
    }

    /// Real time until a simulated time; `None` if the clock is manual.
    pub(super) fn until(&self, time: Time) -> Option<Duration> {
        let Pace::Times(factor) = self.pace else {
            return None;
        };
        let remaining = time.since(self.present()?).as_nanos() as f64 / factor;
        Some(Duration::from_nanos(remaining as u64))
    }
}

/// The real time in seconds since 1970.
pub(super) fn unix_seconds() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |since| since.as_secs())
}
