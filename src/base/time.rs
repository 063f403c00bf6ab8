//! Simulated time in whole nanoseconds: instants ([`Time`]) and lengths ([`Duration`]).
//!
//! Sums and differences saturate, so no delay in a scenario can cause an overflow.

use std::fmt;
use std::ops::{Add, AddAssign, Mul, Sub};
use std::time::Duration as StdDuration;

use serde::{Deserialize, Serialize};

/// An instant of simulated time in nanoseconds. Times in a scenario count from [`Time::ZERO`];
/// earlier events warm up the caches and are not reported.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash, Serialize, Deserialize,
)]
pub struct Time(u64);

impl Time {
    /// Earlier than every event.
    pub const MIN: Time = Time(0);

    /// The origin of the times in a scenario. It leaves room for a warm-up of [`Duration::MAX`].
    pub const ZERO: Time = Time(Duration::MAX.0);

    /// The instant [`Duration::MAX`] after [`Time::ZERO`], at which periodic activity stops, such
    /// as contacts between replicas. Later times saturate, so successive periods could get the same
    /// time. Operations with very long delays can still end after this instant.
    pub const END: Time = Time(Time::ZERO.0 + Duration::MAX.0);

    /// Later than every event: the infinity of simulated time.
    ///
    /// It is the right deadline for something that does not expire or arrive, because `<`, `min`
    /// and `+` then need no special case. For a time that is merely unknown, use `Option<Time>`.
    pub const NEVER: Time = Time(u64::MAX);

    /// Nanoseconds since [`Time::ZERO`]; 0 for earlier instants.
    pub const fn as_nanos(self) -> u64 {
        self.0.saturating_sub(Time::ZERO.0)
    }

    /// Nanoseconds since [`Time::ZERO`], negative for earlier instants.
    pub const fn signed_nanos(self) -> i64 {
        self.0.wrapping_sub(Time::ZERO.0).cast_signed()
    }

    /// Seconds since [`Time::ZERO`], negative for earlier instants.
    pub fn as_secs_f64(self) -> f64 {
        self.signed_nanos() as f64 / 1e9
    }

    /// A unique number for this instant, as a label for
    /// [`RngStream::substream`](super::RngStream::substream).
    pub const fn label(self) -> u64 {
        self.signed_nanos().cast_unsigned()
    }

    /// Nanoseconds since [`Time::MIN`]: a number that sorts like the instant.
    pub const fn ordinal(self) -> u64 {
        self.0
    }

    /// The inverse of [`Time::ordinal`].
    pub const fn from_ordinal(ordinal: u64) -> Time {
        Time(ordinal)
    }

    /// The number of the period that contains this instant, if time is divided into periods of the
    /// length `every`. Period 0 begins at [`Time::ZERO`].
    pub const fn period(self, interval: Duration) -> i64 {
        self.signed_nanos().div_euclid(interval.signed_nanos())
    }

    /// The first [period](Time::period) that begins at or after this instant.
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

    /// The beginning of a [period](Time::period).
    pub const fn from_period(period: i64, interval: Duration) -> Time {
        let since_zero = period.saturating_mul(interval.signed_nanos());
        Time(Time::ZERO.0.wrapping_add_signed(since_zero))
    }

    /// The span from `earlier` to `self`; zero if `earlier` is the later instant.
    pub const fn since(self, earlier: Time) -> Duration {
        Duration(self.0.saturating_sub(earlier.0))
    }

    /// The instant `span` before `self`, at least [`Time::MIN`].
    #[must_use]
    pub const fn earlier_by(self, duration: Duration) -> Time {
        Time(self.0.saturating_sub(duration.0))
    }
}

impl Add<Duration> for Time {
    type Output = Time;

    fn add(self, duration: Duration) -> Time {
        Time(self.0.saturating_add(duration.0))
    }
}

/// The result of [`Time::next_period`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NextPeriod {
    /// Its number, as [`Time::period`] counts.
    pub number: i64,
    /// The time until it begins; zero if it begins at this instant.
    pub starts_in: Duration,
}

/// A length of simulated time in nanoseconds, at most [`Duration::MAX`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
pub struct Duration(u64);

impl Duration {
    /// No time at all.
    pub const ZERO: Duration = Duration(0);

    /// 2^62 ns, about 146 years. The sum of two such spans does not overflow.
    pub const MAX: Duration = Duration(1 << 62);

    /// A span of whole nanoseconds, clamped to [`Duration::MAX`].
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

    /// A span of milliseconds. Negative values and NaN become zero; large values become
    /// [`Duration::MAX`].
    pub fn from_millis_f64(millis: f64) -> Duration {
        Duration::from_nanos_f64(millis * 1e6)
    }

    /// A span of nanoseconds, rounded. Negative values and NaN become zero; large values become
    /// [`Duration::MAX`].
    #[inline]
    pub fn from_nanos_f64(nanos: f64) -> Duration {
        // Processors convert to signed integers faster than to unsigned ones.
        let rounded = (nanos + 0.5) as i64;
        Duration(
            rounded
                .clamp(0, Duration::MAX.signed_nanos())
                .cast_unsigned(),
        )
    }

    /// The length in nanoseconds, which is exact.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    const fn signed_nanos(self) -> i64 {
        self.0.cast_signed()
    }

    /// The length in seconds.
    pub fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e9
    }

    /// Multiplies by `factor`, rounding and saturating like [`Duration::from_nanos_f64`].
    #[inline]
    #[must_use]
    pub fn mul_f64(self, factor: f64) -> Duration {
        Duration::from_nanos_f64(self.0 as f64 * factor)
    }

    /// Half of the span, rounded down.
    #[must_use]
    pub const fn half(self) -> Duration {
        Duration(self.0 / 2)
    }

    /// Formats the span as a scenario would write it, with one unit and this many significant
    /// digits: `13.1ms`.
    ///
    /// # Panics
    /// `digits` is 0.
    pub fn format_rounded(self, digits: usize) -> String {
        // Scientific notation rounds to significant digits.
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

/// The exact length, with as many units as that takes: `1m 30s`.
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

    /// Returns zero if `other` is longer.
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
