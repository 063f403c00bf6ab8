//! Rates, probabilities, sizes and bandwidths. Their constructors check the range, so a value of
//! these types is always valid.

use super::Duration;

/// A quantity that a distribution can produce. Distributions compute in the base unit: nanoseconds
/// or bytes.
pub trait Quantity: Copy {
    /// The value in the base unit.
    fn to_base(self) -> f64;

    /// Converts from the base unit; rounds and clamps to the valid range.
    fn from_base(value: f64) -> Self;
}

impl Quantity for Duration {
    fn to_base(self) -> f64 {
        self.as_nanos() as f64
    }

    #[inline]
    fn from_base(value: f64) -> Duration {
        Duration::from_nanos_f64(value)
    }
}

/// Events per second; finite, 0 or more.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Default)]
pub struct Rate(f64);

impl Rate {
    /// The length of a month in rates and prices: 30 days.
    pub const SECONDS_PER_MONTH: f64 = 30.0 * 86_400.0;

    /// `None` if the rate is negative or not finite.
    pub fn per_second(rate: f64) -> Option<Rate> {
        if rate.is_finite() && rate >= 0.0 {
            Some(Rate(rate))
        } else {
            None
        }
    }

    /// Events per second, whichever unit the scenario used.
    pub fn as_per_second(self) -> f64 {
        self.0
    }
}

/// How often clients read or write.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum RateOrSchedule {
    /// At random times, with this total rate.
    Rate(Rate),
    /// Each key at each location once per interval, which is longer than zero.
    Every(Duration),
}

/// A number of requests that are allowed per period. Unlike with a [`Rate`], the period matters:
/// `60/min` allows a burst of 60, and `1/s` a burst of 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct RateLimit {
    pub(crate) rate: Rate,
    pub(crate) count: f64,
}

impl RateLimit {
    /// The requests per second that it allows in the long run; 0 or more.
    pub fn as_per_second(self) -> f64 {
        self.rate.as_per_second()
    }

    /// The requests that it allows at once after an idle period; at least 1.
    pub fn burst(self) -> f64 {
        self.count.max(1.0)
    }
}

/// A multiple of something, such as of all traffic; finite and greater than 0.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug)]
pub struct Multiplier(f64);

impl Multiplier {
    /// `None` unless the factor is finite and greater than 0.
    pub fn new(factor: f64) -> Option<Multiplier> {
        (factor.is_finite() && factor > 0.0).then_some(Multiplier(factor))
    }

    /// The factor: 6 for `"6x"`.
    pub fn as_f64(self) -> f64 {
        self.0
    }
}

/// A probability or share, 0 to 1.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Default)]
pub struct Probability(f64);

impl Probability {
    /// The impossible event.
    pub const ZERO: Probability = Probability(0.0);
    /// The certain event.
    pub const ONE: Probability = Probability(1.0);

    /// `None` if the value is outside 0 to 1, or NaN.
    pub fn new(value: f64) -> Option<Probability> {
        (0.0..=1.0).contains(&value).then_some(Probability(value))
    }

    /// The value from 0 to 1, not in percent.
    pub fn as_f64(self) -> f64 {
        self.0
    }

    /// Whether an event with this probability occurs, decided by 64 uniformly random bits.
    pub fn occurs(self, bits: u64) -> bool {
        // A float holds only 53 bits exactly. With more, the draw could be rounded up to the number
        // of outcomes, and a certain event would not occur.
        let draw = bits >> (u64::BITS - f64::MANTISSA_DIGITS);
        let outcomes = 1_u64 << f64::MANTISSA_DIGITS;
        (draw as f64) < self.0 * outcomes as f64
    }
}

/// A size in bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Bytes(u64);

impl Bytes {
    /// A size of this many bytes.
    pub const fn new(bytes: u64) -> Bytes {
        Bytes(bytes)
    }

    /// The number of bytes.
    pub const fn as_u64(self) -> u64 {
        self.0
    }
}

impl Quantity for Bytes {
    fn to_base(self) -> f64 {
        self.0 as f64
    }

    fn from_base(value: f64) -> Bytes {
        // The cast truncates and saturates.
        Bytes((value + 0.5) as u64)
    }
}

/// A bandwidth in bits per second; finite, 0 or more.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Default)]
pub struct Bandwidth(f64);

impl Bandwidth {
    /// `None` if the bandwidth is negative or not finite.
    pub(crate) fn bits_per_second(bits: f64) -> Option<Bandwidth> {
        if bits.is_finite() && bits >= 0.0 {
            Some(Bandwidth(bits))
        } else {
            None
        }
    }

    /// Bits per second, even if the scenario gave bytes.
    pub fn as_bits_per_second(self) -> f64 {
        self.0
    }

    /// The time that it takes to send this many bytes, at most [`Duration::MAX`].
    pub fn transmission_time(self, bytes: Bytes) -> Duration {
        const NANOS_PER_BYTE_AT_ONE_BIT_PER_SECOND: f64 = 8e9;

        Duration::from_nanos_f64(bytes.0 as f64 * NANOS_PER_BYTE_AT_ONE_BIT_PER_SECOND / self.0)
    }
}

/// Formats an amount of memory for the user: `250 MiB` or `1.5 GiB`.
pub fn format_memory(bytes: f64) -> String {
    let mib = bytes / (1024.0 * 1024.0);
    if mib < 1000.0 {
        format!("{mib:.0} MiB")
    } else {
        format!("{:.1} GiB", mib / 1024.0)
    }
}
