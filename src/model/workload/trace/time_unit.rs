//! Parses numeric trace timestamps. An `f64` can't represent Unix time to the nanosecond, so
//! decimals are parsed with integer arithmetic.

use schemars::JsonSchema;
use serde::Deserialize;

/// Unit for numeric timestamps.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
pub(crate) enum TimeUnit {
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
    /// Returns the number of nanoseconds per unit.
    pub(super) const fn nanos(self) -> u64 {
        match self {
            TimeUnit::Seconds => 1_000_000_000,
            TimeUnit::Millis => 1_000_000,
            TimeUnit::Micros => 1_000,
            TimeUnit::Nanos => 1,
        }
    }

    /// Returns the unit's abbreviation in scenario files.
    pub(super) const fn name(self) -> &'static str {
        match self {
            TimeUnit::Seconds => "s",
            TimeUnit::Millis => "ms",
            TimeUnit::Micros => "us",
            TimeUnit::Nanos => "ns",
        }
    }

    /// Parses an unsigned number in this unit into nanoseconds. Returns `None` on malformed input
    /// or overflow.
    #[inline]
    pub(super) fn parse(self, text: &[u8]) -> Option<u64> {
        self.parse_decimal(text)
            .or_else(|| self.parse_scientific(text))
    }

    /// Parses a decimal like `12.5` with integer arithmetic, truncating to whole nanoseconds.
    #[inline]
    fn parse_decimal(self, text: &[u8]) -> Option<u64> {
        let mut parts = text.splitn(2, |&byte| byte == b'.');
        let whole = parts.next().unwrap_or_default();
        let decimals = parts.next().unwrap_or_default();
        if whole.is_empty() && decimals.is_empty() {
            return None;
        }

        let mut nanos = parse_digits(whole)?.checked_mul(self.nanos())?;
        let mut place_value = self.nanos();
        for &byte in decimals {
            place_value /= 10;
            nanos = nanos.checked_add(digit(byte)? * place_value)?;
        }
        Some(nanos)
    }

    /// Parses scientific notation like `1.7e9` at `f64` precision.
    fn parse_scientific(self, text: &[u8]) -> Option<u64> {
        // Reject leading signs, `inf`, and `NaN`, all of which the `f64` parser accepts.
        let has_exponent = text.contains(&b'e') || text.contains(&b'E');
        if !has_exponent || !text.first()?.is_ascii_digit() {
            return None;
        }

        let number: f64 = str::from_utf8(text).ok()?.parse().ok()?;
        let nanos = (number * self.nanos() as f64).round();
        (nanos < u64::MAX as f64).then_some(nanos as u64)
    }
}

/// Parses ASCII digits into an integer. Empty input yields 0.
pub(super) fn parse_digits(text: &[u8]) -> Option<u64> {
    let mut number: u64 = 0;
    for &byte in text {
        number = number.checked_mul(10)?.checked_add(digit(byte)?)?;
    }
    Some(number)
}

fn digit(byte: u8) -> Option<u64> {
    char::from(byte).to_digit(10).map(u64::from)
}

#[cfg(test)]
mod tests {
    use super::TimeUnit::{Micros, Millis, Nanos, Seconds};

    /// Checks integers, decimals, and scientific notation against hand-computed nanosecond values.
    #[test]
    fn parses_with_nanosecond_precision() {
        for (unit, text, nanos) in [
            (Seconds, "1700000000.123456789", 1_700_000_000_123_456_789),
            (Seconds, "0.0000000019", 1),
            (Millis, "12.5", 12_500_000),
            (Micros, ".25", 250),
            (Nanos, "7", 7),
            (Seconds, "1.7e9", 1_700_000_000_000_000_000),
            (Seconds, "12.5E-3", 12_500_000),
            (Millis, "1e+3", 1_000_000_000),
        ] {
            assert_eq!(unit.parse(text.as_bytes()), Some(nanos), "{text}");
        }
    }

    #[test]
    fn rejects_malformed_and_out_of_range_times() {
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
            assert_eq!(Seconds.parse(text.as_bytes()), None, "{text}");
        }
    }
}
