//! Simulated time in whole nanoseconds: instants ([`Time`]) and lengths ([`Span`]).
//!
//! Sums and differences saturate, so no delay in a scenario can cause an overflow.

use std::fmt;
use std::ops::{Add, AddAssign, Sub};
use std::time::Duration;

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

    /// The origin of the times in a scenario. It leaves room for a warm-up of [`Span::MAX`].
    pub const ZERO: Time = Time(Span::MAX.0);

    /// The instant [`Span::MAX`] after [`Time::ZERO`], at which periodic activity stops, such as
    /// contacts between replicas. Later times saturate, so successive periods could get the same
    /// time. Operations with very long delays can still end after this instant.
    pub const END: Time = Time(Time::ZERO.0 + Span::MAX.0);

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
    pub const fn period(self, every: Span) -> i64 {
        self.signed_nanos().div_euclid(every.signed_nanos())
    }

    /// The first [period](Time::period) that begins at or after this instant.
    pub fn next_period(self, every: Span) -> NextPeriod {
        let current = self.period(every);
        let elapsed = self.signed_nanos().rem_euclid(every.signed_nanos());

        if elapsed == 0 {
            NextPeriod {
                number: current,
                begins_in: Span::ZERO,
            }
        } else {
            NextPeriod {
                number: current + 1,
                begins_in: every - Span(elapsed.cast_unsigned()),
            }
        }
    }

    /// The beginning of a [period](Time::period).
    pub const fn of_period(period: i64, every: Span) -> Time {
        let since_zero = period.saturating_mul(every.signed_nanos());
        Time(Time::ZERO.0.wrapping_add_signed(since_zero))
    }

    /// The span from `earlier` to `self`; zero if `earlier` is the later instant.
    pub const fn since(self, earlier: Time) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }

    /// The instant `span` before `self`, at least [`Time::MIN`].
    #[must_use]
    pub const fn earlier_by(self, span: Span) -> Time {
        Time(self.0.saturating_sub(span.0))
    }
}

impl Add<Span> for Time {
    type Output = Time;

    fn add(self, span: Span) -> Time {
        Time(self.0.saturating_add(span.0))
    }
}

/// The result of [`Time::next_period`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NextPeriod {
    /// Its number, as [`Time::period`] counts.
    pub number: i64,
    /// The time until it begins; zero if it begins at this instant.
    pub begins_in: Span,
}

/// A length of simulated time in nanoseconds, at most [`Span::MAX`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
pub struct Span(u64);

impl Span {
    /// No time at all.
    pub const ZERO: Span = Span(0);

    /// 2^62 ns, about 146 years. The sum of two such spans does not overflow.
    pub const MAX: Span = Span(1 << 62);

    /// A span of whole nanoseconds, clamped to [`Span::MAX`].
    pub const fn from_nanos(nanos: u64) -> Span {
        if nanos > Span::MAX.0 {
            Span::MAX
        } else {
            Span(nanos)
        }
    }

    /// A span of milliseconds. Negative values and NaN become zero; large values become
    /// [`Span::MAX`].
    pub fn from_millis_f64(millis: f64) -> Span {
        Span::from_nanos_f64(millis * 1e6)
    }

    /// A span of nanoseconds, rounded. Negative values and NaN become zero; large values become
    /// [`Span::MAX`].
    #[inline]
    pub fn from_nanos_f64(nanos: f64) -> Span {
        // Processors convert to signed integers faster than to unsigned ones.
        let rounded = (nanos + 0.5) as i64;
        Span(rounded.clamp(0, Span::MAX.signed_nanos()).cast_unsigned())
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

    /// Half of the span, rounded down.
    #[must_use]
    pub const fn half(self) -> Span {
        Span(self.0 / 2)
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
impl fmt::Display for Span {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        humantime::format_duration(Duration::from_nanos(self.0)).fmt(formatter)
    }
}

impl Add for Span {
    type Output = Span;

    fn add(self, other: Span) -> Span {
        Span::from_nanos(self.0 + other.0)
    }
}

impl AddAssign for Span {
    fn add_assign(&mut self, other: Span) {
        *self = *self + other;
    }
}

impl Sub for Span {
    type Output = Span;

    /// Returns zero if `other` is longer.
    fn sub(self, other: Span) -> Span {
        Span(self.0.saturating_sub(other.0))
    }
}
