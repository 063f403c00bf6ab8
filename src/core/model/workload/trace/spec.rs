//! Trace settings of a scenario.

use schemars::JsonSchema;
use serde::Deserialize;

use super::column::Column;
use crate::base::{Span, defaults};

/// A trace to replay instead of `arrivals` and `mix`.
#[derive(Clone, PartialEq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TraceSpec {
    /// CSV file, sorted by time, plain or compressed with gzip. The path is relative to the
    /// scenario.
    pub file: String,
    /// Whether the first line contains column names; default true. Without them, `columns` must
    /// give column numbers.
    #[serde(default = "defaults::yes")]
    pub header: bool,
    /// Columns by name or number. Required only for columns whose names differ from the defaults.
    #[serde(default)]
    pub columns: ColumnsSpec,
    /// Unit of numeric times; default seconds. Dates such as `2024-05-01T00:00:01.250Z` are also
    /// accepted.
    #[serde(default)]
    pub unit: TimeUnit,
    /// Time in the file at which a trial starts, in the format of the file; default: the time of
    /// the first row. Earlier rows are skipped.
    pub start: Option<String>,
    /// Resolution of the times; default exact. Rows with the same time are spread evenly over this
    /// period, in the order of the file. Set "1s" for times in whole seconds: otherwise reads and
    /// writes of a second coincide, which distorts staleness of less than a second.
    pub resolution: Option<Span>,
    /// Factor on the times between rows; default 1. With 0.1, the replay is ten times as fast.
    #[serde(default = "defaults::number::<f64, 1>")]
    pub time_scale: f64,
}

/// Columns by name in the first line, or by number from 1.
#[derive(Clone, PartialEq, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ColumnsSpec {
    /// Start time of the operation; default `time`.
    pub time: Option<Column>,
    /// Key, any text; default `key`.
    pub key: Option<Column>,
    /// Location of the client; default `location`. Without this column, locations are drawn by
    /// `weights`.
    pub location: Option<Column>,
    /// Operation type; default `operation`, then `op`. Without this column, all rows are reads.
    pub operation: Option<Column>,
    /// Value size in bytes; default `size`. The first size in the file applies to the key.
    pub size: Option<Column>,
    /// Time to live in caches, in seconds regardless of `unit` and `time_scale`; default `ttl`. The
    /// TTL of a read applies to the edge cache entry it fills. The TTL of a write or update applies
    /// in all tiers, unless a read sets another one. Empty or 0 uses the TTL of the tier.
    pub ttl: Option<Column>,
    /// Time after which a written value expires, in seconds regardless of `unit` and `time_scale`;
    /// default `expires`. Empty or 0 uses `expires` of the clients.
    pub expires: Option<Column>,
}

/// Unit of numeric times.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
pub enum TimeUnit {
    /// Seconds.
    #[default]
    #[serde(rename = "s")]
    Seconds,
    /// Milliseconds.
    #[serde(rename = "ms")]
    Millis,
    /// Microseconds.
    #[serde(rename = "us")]
    Micros,
    /// Nanoseconds.
    #[serde(rename = "ns")]
    Nanos,
}

impl TimeUnit {
    /// The length of the unit in nanoseconds.
    pub(super) const fn nanos(self) -> u64 {
        match self {
            TimeUnit::Seconds => 1_000_000_000,
            TimeUnit::Millis => 1_000_000,
            TimeUnit::Micros => 1_000,
            TimeUnit::Nanos => 1,
        }
    }

    /// The name in scenarios.
    pub(super) const fn name(self) -> &'static str {
        match self {
            TimeUnit::Seconds => "s",
            TimeUnit::Millis => "ms",
            TimeUnit::Micros => "us",
            TimeUnit::Nanos => "ns",
        }
    }

    /// Parses an unsigned number of this unit as whole nanoseconds; finer digits are truncated.
    #[inline]
    pub(super) fn read(self, text: &[u8]) -> Option<u64> {
        self.read_short(text).or_else(|| self.read_long(text))
    }

    /// The same for a number with at most 18 digits and no more decimals than the unit has;
    /// otherwise `None`.
    #[inline]
    fn read_short(self, text: &[u8]) -> Option<u64> {
        if text.len() > 18 {
            return None;
        }
        let (mut number, mut point) = (0, text.len());
        for (at, &byte) in text.iter().enumerate() {
            match value(byte) {
                Some(digit) => number = number * 10 + u64::from(digit),
                None if byte == b'.' && point == text.len() => point = at,
                None => return None,
            }
        }
        let decimals = text.len().saturating_sub(point + 1);
        let has_digits = point > 0 || decimals > 0;
        let exponent = self
            .nanos()
            .ilog10()
            .checked_sub(decimals as u32)
            .filter(|_| has_digits)?;
        number.checked_mul(POWERS_OF_TEN[exponent as usize])
    }

    fn read_long(self, text: &[u8]) -> Option<u64> {
        self.read_decimal(text).or_else(|| {
            let is_number =
                text.first()?.is_ascii_digit() && text.contains(&b'e') | text.contains(&b'E');
            let number = std::str::from_utf8(text)
                .ok()
                .filter(|_| is_number)?
                .parse::<f64>()
                .ok()?;
            let nanos = (number * self.nanos() as f64).round();
            (nanos < u64::MAX as f64).then_some(nanos as u64)
        })
    }

    /// The same for a number without an exponent.
    fn read_decimal(self, text: &[u8]) -> Option<u64> {
        let point = text.iter().position(|&byte| byte == b'.');
        let (whole, fraction) = point.map_or((text, &[][..]), |at| (&text[..at], &text[at + 1..]));
        if whole.is_empty() && fraction.is_empty() {
            return None;
        }
        let mut nanos = number(whole)?.checked_mul(self.nanos())?;
        let mut digit_nanos = self.nanos();
        for &digit in fraction {
            digit_nanos /= 10;
            nanos = nanos.checked_add(u64::from(value(digit)?) * digit_nanos)?;
        }
        Some(nanos)
    }
}

const POWERS_OF_TEN: [u64; 10] = [
    1,
    10,
    100,
    1_000,
    10_000,
    100_000,
    1_000_000,
    10_000_000,
    100_000_000,
    1_000_000_000,
];

/// Parses an unsigned integer; no digits give 0.
pub(super) fn number(digits: &[u8]) -> Option<u64> {
    digits.iter().try_fold(0u64, |number, &digit| {
        number
            .checked_mul(10)?
            .checked_add(u64::from(value(digit)?))
    })
}

fn value(digit: u8) -> Option<u8> {
    digit.is_ascii_digit().then(|| digit - b'0')
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Computed by hand; invalid text and values out of range return `None`.
    #[test]
    fn times_are_read_to_the_nanosecond() {
        assert_eq!(
            TimeUnit::Seconds.read(b"1700000000.123456789"),
            Some(1_700_000_000_123_456_789)
        );
        assert_eq!(TimeUnit::Seconds.read(b"0.0000000019"), Some(1));
        assert_eq!(TimeUnit::Millis.read(b"12.5"), Some(12_500_000));
        assert_eq!(TimeUnit::Micros.read(b".25"), Some(250));
        assert_eq!(TimeUnit::Nanos.read(b"7"), Some(7));
        assert_eq!(
            TimeUnit::Seconds.read(b"1.7e9"),
            Some(1_700_000_000_000_000_000)
        );
        assert_eq!(TimeUnit::Seconds.read(b"12.5E-3"), Some(12_500_000));
        assert_eq!(TimeUnit::Millis.read(b"1e+3"), Some(1_000_000_000));
        for text in [
            "",
            ".",
            "-1",
            "1e",
            "e3",
            ".e3",
            "1e3e3",
            "1e99",
            "1 2",
            "99999999999999",
            "NaN",
        ] {
            assert_eq!(TimeUnit::Seconds.read(text.as_bytes()), None, "{text}");
        }
    }
}
