//! Newtypes for rates, probabilities, sizes, and bandwidths. Values are range-checked on
//! construction, so downstream code can assume they're valid.

use super::Duration;

/// A value that can be sampled from a distribution. Distributions work with `f64`s in a base unit,
/// either nanoseconds or bytes.
pub trait Quantity: Copy {
    /// Converts the value to base units.
    fn to_base(self) -> f64;

    /// Converts from base units, rounding and clamping to the valid range.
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

/// A finite, non-negative rate in events per second.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Default)]
pub struct Rate(f64);

impl Rate {
    /// The length of a month in rates and prices: 30 days.
    pub const SECONDS_PER_MONTH: f64 = 30.0 * 86_400.0;

    /// Creates a rate from events per second. Returns `None` if `rate` is negative or not finite.
    pub fn per_second(rate: f64) -> Option<Rate> {
        if rate.is_finite() && rate >= 0.0 {
            Some(Rate(rate))
        } else {
            None
        }
    }

    /// Returns the rate in events per second, regardless of the unit in the scenario.
    pub fn as_per_second(self) -> f64 {
        self.0
    }
}

/// The arrival pattern for client reads or writes.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum RateOrSchedule {
    /// Random arrivals at this aggregate rate.
    Rate(Rate),
    /// Periodic arrivals: each location issues one operation per key at this interval, which is
    /// nonzero.
    Every(Duration),
}

/// A request quota per period. Unlike a [`Rate`], it distinguishes `60/min`, which allows a burst
/// of 60, from `1/s`, which allows a burst of 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct RateLimit {
    pub(crate) rate: Rate,
    pub(crate) count: f64,
}

impl RateLimit {
    /// Returns the sustained limit in requests per second, which may be zero.
    pub fn as_per_second(self) -> f64 {
        self.rate.as_per_second()
    }

    /// Returns how many requests are allowed at once after an idle period. Always at least 1.
    pub fn burst(self) -> f64 {
        self.count.max(1.0)
    }
}

/// A finite, positive scale factor, such as a traffic multiplier.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug)]
pub struct Multiplier(f64);

impl Multiplier {
    /// Creates a multiplier. Returns `None` unless `factor` is finite and positive.
    pub fn new(factor: f64) -> Option<Multiplier> {
        (factor.is_finite() && factor > 0.0).then_some(Multiplier(factor))
    }

    /// Returns the scale factor, such as 6 for `"6x"`.
    pub fn as_f64(self) -> f64 {
        self.0
    }
}

/// A probability or fraction in [0, 1].
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Default)]
pub struct Probability(f64);

impl Probability {
    /// 0%: the event never occurs.
    pub const ZERO: Probability = Probability(0.0);
    /// 100%: the event always occurs.
    pub const ONE: Probability = Probability(1.0);

    /// Creates a probability. Returns `None` if `value` is NaN or outside [0, 1].
    pub fn new(value: f64) -> Option<Probability> {
        (0.0..=1.0).contains(&value).then_some(Probability(value))
    }

    /// Returns the probability as a fraction in [0, 1].
    pub fn as_f64(self) -> f64 {
        self.0
    }

    /// Returns `true` with this probability (a Bernoulli draw). `bits` must be uniformly random.
    pub fn occurs(self, bits: u64) -> bool {
        // Keep only the 53 bits that an `f64` represents exactly. A wider draw could round up to
        // `outcomes` and return `false` even at probability 1.
        let draw = bits >> (u64::BITS - f64::MANTISSA_DIGITS);
        let outcomes = 1_u64 << f64::MANTISSA_DIGITS;
        (draw as f64) < self.0 * outcomes as f64
    }
}

/// A size in bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Bytes(u64);

impl Bytes {
    /// Creates a size from a byte count.
    pub const fn new(bytes: u64) -> Bytes {
        Bytes(bytes)
    }

    /// Returns the size in bytes.
    pub const fn as_u64(self) -> u64 {
        self.0
    }
}

impl Quantity for Bytes {
    fn to_base(self) -> f64 {
        self.0 as f64
    }

    fn from_base(value: f64) -> Bytes {
        // Add 0.5 to round, since the cast truncates. Out-of-range values saturate.
        Bytes((value + 0.5) as u64)
    }
}

/// A finite, non-negative bandwidth in bits per second.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Default)]
pub struct Bandwidth(f64);

impl Bandwidth {
    /// Creates a bandwidth. Returns `None` if `bits` is negative or not finite.
    pub(crate) fn bits_per_second(bits: f64) -> Option<Bandwidth> {
        if bits.is_finite() && bits >= 0.0 {
            Some(Bandwidth(bits))
        } else {
            None
        }
    }

    /// Returns the bandwidth in bits per second, regardless of the unit in the scenario.
    pub fn as_bits_per_second(self) -> f64 {
        self.0
    }

    /// Returns the time needed to transmit `bytes`, saturating at [`Duration::MAX`].
    pub fn transmission_time(self, bytes: Bytes) -> Duration {
        const NANOS_PER_BYTE_AT_ONE_BIT_PER_SECOND: f64 = 8e9;

        Duration::from_nanos_f64(bytes.0 as f64 * NANOS_PER_BYTE_AT_ONE_BIT_PER_SECOND / self.0)
    }
}

/// Formats a byte count for display, such as `250 MiB` or `1.5 GiB`.
pub fn format_memory(bytes: f64) -> String {
    let mib = bytes / (1024.0 * 1024.0);
    if mib < 1000.0 {
        format!("{mib:.0} MiB")
    } else {
        format!("{:.1} GiB", mib / 1024.0)
    }
}
