//! Maps wall-clock time to a session's simulated time.

#![expect(
    clippy::disallowed_methods,
    reason = "sessions follow real time, unless their clock is manual"
)]

use std::str::FromStr;
use std::time::{Duration as StdDuration, Instant, SystemTime, UNIX_EPOCH};

use edgelag_base::{Duration, Time};

/// Controls how simulated time advances.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum ClockMode {
    /// Time advances only during operations or on explicit request.
    Manual,
    /// Time advances at this multiple of wall-clock speed.
    Scaled(f64),
}

impl FromStr for ClockMode {
    type Err = String;

    fn from_str(text: &str) -> Result<ClockMode, String> {
        match text {
            "manual" => return Ok(ClockMode::Manual),
            "real" => return Ok(ClockMode::Scaled(1.0)),
            _ => {}
        }

        if let Some(number) = text.strip_suffix('x')
            && let Ok(factor) = number.parse()
            && (0.001..=10_000.0).contains(&factor)
        {
            return Ok(ClockMode::Scaled(factor));
        }
        Err("use `manual`, `real`, or a factor from 0.001x to 10000x".to_owned())
    }
}

/// Paces a session's simulation against wall-clock time.
#[derive(Debug)]
pub(crate) struct Clock {
    mode: ClockMode,
    /// A simulated time and the wall-clock instant it corresponds to.
    anchor: (Time, Instant),
}

impl Clock {
    /// Creates a clock starting at simulated time zero.
    pub(crate) fn new(mode: ClockMode) -> Clock {
        Clock {
            mode,
            anchor: (Time::ZERO, Instant::now()),
        }
    }

    pub(crate) fn mode(&self) -> ClockMode {
        self.mode
    }

    /// Switches to `mode`, continuing from simulated time `now`.
    pub(crate) fn set_mode(&mut self, mode: ClockMode, now: Time) {
        self.anchor = (now, Instant::now());
        self.mode = mode;
    }

    /// Jumps forward to the given simulated time.
    pub(crate) fn skip_to(&mut self, time: Time) {
        self.anchor = (time, Instant::now());
    }

    /// Converts the current wall-clock time to simulated time. Returns `None` in manual mode.
    pub(crate) fn now(&self) -> Option<Time> {
        let ClockMode::Scaled(factor) = self.mode else {
            return None;
        };
        let (anchor_time, anchor_instant) = self.anchor;
        Some(
            anchor_time
                + Duration::from_nanos_f64(anchor_instant.elapsed().as_nanos() as f64 * factor),
        )
    }

    /// Returns the wall-clock delay until simulated `time`, or `None` in manual mode.
    pub(crate) fn until(&self, time: Time) -> Option<StdDuration> {
        let ClockMode::Scaled(factor) = self.mode else {
            return None;
        };
        let remaining = time.since(self.now()?).as_nanos() as f64 / factor;
        Some(StdDuration::from_nanos(remaining as u64))
    }
}

/// Returns the wall-clock time in seconds since the Unix epoch.
pub(crate) fn unix_seconds() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |elapsed| elapsed.as_secs())
}
