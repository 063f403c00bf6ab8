//! Simulated time in whole nanoseconds.

use std::ops::{Add, AddAssign, Sub};

use serde::{Deserialize, Serialize};

/// An instant of simulated time in nanoseconds. Times in a scenario count from [`Time::ZERO`];
/// earlier events warm up the caches and are not reported.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash, Serialize, Deserialize,
)]
pub struct Time(u64);

/// A length of simulated time in nanoseconds, at most [`Span::MAX`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
pub struct Span(u64);

impl Time {
    /// The origin of the times in a scenario.
    pub const ZERO: Time = Time(Span::MAX.0);
    /// Earlier than every event.
    pub const MIN: Time = Time(0);
    /// Later than every event.
    pub const NEVER: Time = Time(u64::MAX);
    /// [`Span::MAX`] after [`Time::ZERO`]. Operations with such long delays can still end later,
    /// but periodic activity, such as contacts between replicas, stops here: later times saturate
    /// and no longer distinguish its steps.
    pub const END: Time = Time(Time::ZERO.0 + Span::MAX.0);

    /// Nanoseconds since [`Time::ZERO`]; 0 for earlier instants.
    pub const fn as_nanos(self) -> u64 {
        self.0.saturating_sub(Time::ZERO.0)
    }

    /// Nanoseconds since [`Time::ZERO`], negative for earlier instants.
    pub const fn signed_nanos(self) -> i64 {
        self.0.wrapping_sub(Time::ZERO.0) as i64
    }

    /// Seconds since [`Time::ZERO`], negative for earlier instants.
    pub fn as_secs_f64(self) -> f64 {
        self.signed_nanos() as f64 / 1e9
    }

    /// A unique number for this instant, used to derive random streams.
    pub const fn label(self) -> u64 {
        self.signed_nanos() as u64
    }

    /// A number that increases with time, starting at 0 for [`Time::MIN`].
    pub const fn ordinal(self) -> u64 {
        self.0
    }

    /// The instant with this ordinal.
    pub const fn from_ordinal(ordinal: u64) -> Time {
        Time(ordinal)
    }

    /// Divides time into periods that start at [`Time::ZERO`]. Returns the period of this instant
    /// and the time since that period began.
    pub const fn period(self, every: Span) -> (i64, Span) {
        let (nanos, every) = (self.signed_nanos(), every.0 as i64);
        (
            nanos.div_euclid(every),
            Span(nanos.rem_euclid(every) as u64),
        )
    }

    /// The first period that begins at or after this instant, and the time until it begins.
    pub fn next_period(self, every: Span) -> (i64, Span) {
        match self.period(every) {
            (period, Span::ZERO) => (period, Span::ZERO),
            (period, elapsed) => (period + 1, every - elapsed),
        }
    }

    /// The start of a period.
    pub const fn of_period(period: i64, every: Span) -> Time {
        Time(
            Time::ZERO
                .0
                .wrapping_add_signed(period.saturating_mul(every.0 as i64)),
        )
    }

    /// The span from `earlier` to `self`; zero if `earlier` is the later instant.
    pub const fn since(self, earlier: Time) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }

    /// The instant `span` before `self`, at least [`Time::MIN`].
    pub const fn before(self, span: Span) -> Time {
        Time(self.0.saturating_sub(span.0))
    }
}

impl Span {
    /// Zero duration.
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
        // Processors convert signed integers faster than unsigned ones.
        Span(((nanos + 0.5) as i64).clamp(0, Span::MAX.0 as i64) as u64)
    }

    /// Nanoseconds.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// Seconds.
    pub fn as_secs_f64(self) -> f64 {
        self.0 as f64 / 1e9
    }

    /// Half of the span, rounded down.
    pub const fn half(self) -> Span {
        Span(self.0 / 2)
    }
}

impl Add<Span> for Time {
    type Output = Time;
    fn add(self, span: Span) -> Time {
        Time(self.0.saturating_add(span.0))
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
