//! Simulated instants ([`Time`]) and durations ([`Duration`]), with nanosecond resolution.
//!
//! Addition and subtraction saturate, so even extreme scenario delays can't overflow.

use std::fmt;
use std::ops::{Add, AddAssign, Mul, Sub};
use std::time::Duration as StdDuration;

use serde::{Deserialize, Serialize};

/// An instant on the simulated clock, in nanoseconds. Scenario times are relative to
/// [`Time::ZERO`]. Anything earlier is cache warm-up and isn't reported.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash, Serialize, Deserialize,
)]
pub struct Time(u64);

impl Time {
    /// A sentinel that precedes every event.
    pub const MIN: Time = Time(0);

    /// The epoch for scenario times. It's offset from `Time::MIN` to leave room for a warm-up as
    /// long as [`Duration::MAX`].
    pub const ZERO: Time = Time(Duration::MAX.0);

    /// The cutoff for periodic activity such as replica syncs. It falls [`Duration::MAX`] after
    /// [`Time::ZERO`].
    ///
    /// Past this point, saturation could give consecutive periods the same timestamp. Operations
    /// with very long delays may still finish later.
    pub const END: Time = Time(Time::ZERO.0 + Duration::MAX.0);

    /// A sentinel that is later than every event and acts as infinity.
    ///
    /// Use it as the deadline for something that never expires or arrives, so that `<`, `min`, and
    /// `+` work without special cases. Use `Option<Time>` if the time is just unknown.
    pub const NEVER: Time = Time(u64::MAX);

    /// Returns the nanoseconds since [`Time::ZERO`], or 0 during warm-up.
    pub const fn as_nanos(self) -> u64 {
        self.0.saturating_sub(Time::ZERO.0)
    }

    /// Returns the nanoseconds since [`Time::ZERO`]. The result is negative during warm-up.
    pub const fn signed_nanos(self) -> i64 {
        self.0.wrapping_sub(Time::ZERO.0).cast_signed()
    }

    /// Returns the seconds since [`Time::ZERO`]. The result is negative during warm-up.
    pub fn as_secs_f64(self) -> f64 {
        self.signed_nanos() as f64 / 1e9
    }

    /// Returns an [`RngStream::substream`](super::RngStream::substream) label that is unique to
    /// this instant.
    pub const fn label(self) -> u64 {
        self.signed_nanos().cast_unsigned()
    }

    /// Returns the nanoseconds since [`Time::MIN`], for use as a sort key.
    pub const fn ordinal(self) -> u64 {
        self.0
    }

    /// Converts a [`Time::ordinal`] value back to an instant.
    pub const fn from_ordinal(ordinal: u64) -> Time {
        Time(ordinal)
    }

    /// Returns the index of the period that contains this instant. Periods are `interval` long, and
    /// period 0 starts at [`Time::ZERO`].
    pub const fn period(self, interval: Duration) -> i64 {
        self.signed_nanos().div_euclid(interval.signed_nanos())
    }

    /// Returns the first [period](Time::period) that starts at or after this instant.
    pub fn next_period(self, interval: Duration) -> NextPeriod {
        let current = self.period(interval);
        let elapsed = self.signed_nanos().rem_euclid(interval.signed_nanos());

        if elapsed == 0 {
            NextPeriod {
                number: current,
                starts_in: Duration::ZERO,
            }
        } else {
            NextPeriod {
                number: current + 1,
                starts_in: interval - Duration(elapsed.cast_unsigned()),
            }
        }
    }

    /// Returns the start time of the given [period](Time::period).
    pub const fn from_period(period: i64, interval: Duration) -> Time {
        let since_zero = period.saturating_mul(interval.signed_nanos());
        Time(Time::ZERO.0.wrapping_add_signed(since_zero))
    }

    /// Returns the time elapsed since `earlier`, saturating at zero.
    pub const fn since(self, earlier: Time) -> Duration {
        Duration(self.0.saturating_sub(earlier.0))
    }

    /// Subtracts `duration`, saturating at [`Time::MIN`].
    #[must_use]
    pub const fn earlier_by(self, duration: Duration) -> Time {
        Time(self.0.saturating_sub(duration.0))
    }

    /// Formats the time of day in UTC, such as `03:30`. A trial starts at midnight.
    pub fn time_of_day(self) -> String {
        let minutes = self.since(Time::ZERO).as_nanos() / 60_000_000_000;
        format!("{:02}:{:02}", minutes / 60 % 24, minutes % 60)
    }
}

impl Add<Duration> for Time {
    type Output = Time;

    fn add(self, duration: Duration) -> Time {
        Time(self.0.saturating_add(duration.0))
    }
}

/// An upcoming period boundary, returned by [`Time::next_period`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NextPeriod {
    /// The period's index, as defined by [`Time::period`].
    pub number: i64,
    /// The time until the period starts, or zero if it starts right now.
    pub starts_in: Duration,
}

/// A span of simulated time in nanoseconds. The constructors cap it at [`Duration::MAX`], but
/// `Time::since` doesn't.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
pub struct Duration(u64);

impl Duration {
    /// A zero-length duration.
    pub const ZERO: Duration = Duration(0);

    /// 24 hours.
    pub const DAY: Duration = Duration::from_secs(86_400);

    /// The limit at which constructors and arithmetic saturate: 2^62 ns, or about 146 years. Adding
    /// two durations within this limit can't overflow.
    pub const MAX: Duration = Duration(1 << 62);

    /// Creates a duration from nanoseconds, saturating at [`Duration::MAX`].
    pub const fn from_nanos(nanos: u64) -> Duration {
        if nanos > Duration::MAX.0 {
            Duration::MAX
        } else {
            Duration(nanos)
        }
    }

    /// Creates a duration from whole milliseconds, saturating at [`Duration::MAX`].
    pub const fn from_millis(millis: u64) -> Duration {
        Duration::from_nanos(millis.saturating_mul(1_000_000))
    }

    /// Creates a duration from whole seconds, saturating at [`Duration::MAX`].
    pub const fn from_secs(seconds: u64) -> Duration {
        Duration::from_millis(seconds.saturating_mul(1_000))
    }

    /// Creates a duration from seconds, rounding and saturating like [`Duration::from_nanos_f64`].
    #[inline]
    pub fn from_secs_f64(seconds: f64) -> Duration {
        Duration::from_nanos_f64(seconds * 1e9)
    }

    /// Creates a duration from milliseconds, saturating at [`Duration::MAX`]. Negative values and
    /// NaN map to zero.
    pub fn from_millis_f64(millis: f64) -> Duration {
        Duration::from_nanos_f64(millis * 1e6)
    }

    /// Creates a duration by rounding to the nearest nanosecond, saturating at [`Duration::MAX`].
    /// Negative values and NaN map to zero.
    #[inline]
    pub fn from_nanos_f64(nanos: f64) -> Duration {
        // Casting a float to `i64` is faster than casting it to `u64`.
        let rounded = (nanos + 0.5) as i64;
        Duration(
            rounded
                .clamp(0, Duration::MAX.signed_nanos())
                .cast_unsigned(),
        )
    }

    /// Returns the exact duration in nanoseconds.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    const fn signed_nanos(self) -> i64 {
        self.0.cast_signed()
    }

    /// Returns the duration in seconds.
    pub fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e9
    }

    /// Multiplies by `factor`, rounding and saturating like [`Duration::from_nanos_f64`].
    #[inline]
    #[must_use]
    pub fn mul_f64(self, factor: f64) -> Duration {
        Duration::from_nanos_f64(self.0 as f64 * factor)
    }

    /// Halves the duration, rounding down.
    #[must_use]
    pub const fn half(self) -> Duration {
        Duration(self.0 / 2)
    }

    /// Formats the duration in scenario syntax with a single unit, such as `13.1ms`, rounded to
    /// `digits` significant digits.
    ///
    /// # Panics
    /// Panics if `digits` is 0.
    pub fn format_rounded(self, digits: usize) -> String {
        // Go through scientific notation to round to significant digits.
        let scientific = format!("{:.decimals$e}", self.0 as f64, decimals = digits - 1);
        let nanos: f64 = scientific.parse().expect("a formatted float can be parsed");

        for (unit, nanos_per_unit) in [("s", 1e9), ("ms", 1e6), ("us", 1e3)] {
            if nanos >= nanos_per_unit {
                return format!("{}{unit}", nanos / nanos_per_unit);
            }
        }
        format!("{nanos}ns")
    }
}

/// Formats the exact duration, using multiple units if needed, as in `1m 30s`.
impl fmt::Display for Duration {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        humantime::format_duration(StdDuration::from_nanos(self.0)).fmt(formatter)
    }
}

impl Add for Duration {
    type Output = Duration;

    fn add(self, other: Duration) -> Duration {
        Duration::from_nanos(self.0.saturating_add(other.0))
    }
}

/// Saturates at [`Duration::MAX`].
impl Mul<u32> for Duration {
    type Output = Duration;

    fn mul(self, factor: u32) -> Duration {
        Duration::from_nanos(self.as_nanos().saturating_mul(factor.into()))
    }
}

impl AddAssign for Duration {
    fn add_assign(&mut self, other: Duration) {
        *self = *self + other;
    }
}

impl Sub for Duration {
    type Output = Duration;

    /// Subtracts `other`, saturating at zero.
    fn sub(self, other: Duration) -> Duration {
        Duration(self.0.saturating_sub(other.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_until_never_adds_without_overflow() {
        let forever = Time::NEVER.since(Time::ZERO);
        assert_eq!(forever + forever + forever, Duration::MAX);
    }
}
