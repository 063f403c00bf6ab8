//! Parses scenario values that have units, such as `"250ms"`, `"400/s"`, `"5%"`, `"4KiB"`,
//! `"1Gbit/s"`, and `"6x"`.
//!
//! Each quantity type implements [`Parse`], and a macro builds `Deserialize` and `JsonSchema` on
//! top of it.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;
use std::time::Duration as StdDuration;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{Deserialize, Deserializer, Error, Visitor};

use super::math::normalize_zero;
use super::{
    Bandwidth, Bytes, Duration, InputError, Multiplier, Probability, Rate, RateLimit,
    RateOrSchedule,
};

/// A quantity that can be parsed from a string with a unit suffix.
trait Parse: Sized {
    /// Describes the accepted format, with examples, for error messages and the schema.
    const EXPECTED: &str;
    /// The unit to suggest when the user writes a bare number.
    const USUAL_UNIT: &str;
    /// The regex for the JSON Schema `pattern` keyword.
    const PATTERN: &str;

    fn parse(text: &str) -> Result<Self, InputError>;

    /// Converts a bare TOML number. The default implementation returns a missing-unit error.
    /// `literal` is the text to quote in error messages.
    fn from_number(_number: f64, literal: &str) -> Result<Self, InputError> {
        Err(missing_unit::<Self>(literal))
    }

    fn schema() -> Schema {
        json_schema!({
            "type": "string",
            "description": Self::EXPECTED,
            "pattern": Self::PATTERN,
        })
    }
}

impl Parse for Duration {
    const EXPECTED: &str = "a time with a unit, such as \"250ms\", \"60s\" or \"1h30m\"";
    const USUAL_UNIT: &str = "s";
    const PATTERN: &str = r"^\s*([0-9.]+\s*[a-zµ]+\s*)+$";

    fn parse(text: &str) -> Result<Duration, InputError> {
        let text = text.trim();
        if text.starts_with('-') {
            return Err(InputError::new(format!("`{text}` is negative")));
        }

        // humantime parses `5M` as five months, which is almost never what the user meant.
        if let Some(number) = text.strip_suffix('M') {
            let number = number.trim_end();
            let (millis, minutes) = (format!("{number}ms"), format!("{number}min"));
            let help = if Duration::parse(&millis).is_ok() && Duration::parse(&minutes).is_ok() {
                format!("use \"{millis}\" for milliseconds or \"{minutes}\" for minutes")
            } else {
                format!("use {}", Duration::EXPECTED)
            };
            return Err(InputError::new(format!("`{text}` is ambiguous")).help(help));
        }

        let Some(duration) = parse_duration(text) else {
            if text.parse::<f64>().is_ok() {
                return Err(missing_unit::<Duration>(text));
            }
            return Err(
                InputError::new(format!("`{text}` is not a time with a unit"))
                    .help("use a value such as \"250ms\", \"60s\" or \"1h30m\""),
            );
        };

        let nanos = duration.as_nanos();
        if nanos > u128::from(Duration::MAX.as_nanos()) {
            let message = format!("`{text}` exceeds the maximum simulated time of 146 years");
            return Err(InputError::new(message));
        }
        Ok(Duration::from_nanos(nanos as u64))
    }
}

fn parse_duration(text: &str) -> Option<StdDuration> {
    if let Ok(duration) = humantime::parse_duration(text) {
        return Some(duration);
    }

    // Generated scenarios can contain fractional nanoseconds, like `0.3333333333s`, which humantime
    // rejects. Round them, as long as the input is a single number and unit.
    let (number, unit) = text.split_at(text.find(char::is_alphabetic)?);
    if !unit.chars().all(char::is_alphabetic) {
        return None;
    }
    let number: f64 = number.trim().parse().ok()?;
    let one_unit = humantime::parse_duration(&format!("1{unit}")).ok()?;
    StdDuration::try_from_secs_f64(number * one_unit.as_secs_f64()).ok()
}

/// Parses a duration from a benchmark tool or dashboard, such as `13 ms` or `1,2 s` (with a decimal
/// comma), into nanoseconds. Returns `None` if `text` is malformed or negative.
///
/// A bare number is scaled by `default_unit`, given in nanoseconds.
pub fn parse_measured_nanos(text: &str, default_unit: f64) -> Option<f64> {
    let text = text.trim();
    let number_end = text
        .find(|c: char| !c.is_ascii_digit() && !".,-+".contains(c))
        .unwrap_or(text.len());
    let (number, unit) = text.split_at(number_end);

    let nanos_per_unit = match unit.trim() {
        "" => default_unit,
        "ns" => 1.0,
        // Accept both the micro sign (U+00B5) and Greek mu (U+03BC).
        "us" | "µs" | "μs" => 1e3,
        "ms" => 1e6,
        "s" | "sec" | "seconds" => 1e9,
        "m" | "min" | "mins" => 60e9,
        _ => return None,
    };

    let number: f64 = number.replace(',', ".").parse().ok()?;
    if number < 0.0 {
        return None;
    }
    Some(number * nanos_per_unit)
}

impl Parse for Rate {
    const EXPECTED: &str = "a rate with a unit, such as \"400/s\" or \"12/h\"";
    const USUAL_UNIT: &str = "/s";
    const PATTERN: &str = r"^\s*[0-9._eE+-]+\s*[kM]?\s*(rps|qps|/\s*[0-9.]*\s*(s|sec|second|min|minute|h|hour|d|day|week|month))\s*$";

    fn parse(text: &str) -> Result<Rate, InputError> {
        Ok(RateLimit::parse(text)?.rate)
    }
}

impl Parse for RateOrSchedule {
    const EXPECTED: &str = "a rate, such as \"400/s\", or a schedule, such as \"every 30s\"";
    const USUAL_UNIT: &str = Rate::USUAL_UNIT;
    const PATTERN: &str = r"^\s*every\s";

    fn parse(text: &str) -> Result<RateOrSchedule, InputError> {
        let Some(interval) = text.trim_start().strip_prefix("every ") else {
            return Rate::parse(text).map(RateOrSchedule::Rate);
        };
        match Duration::parse(interval) {
            Ok(interval) if interval > Duration::ZERO => Ok(RateOrSchedule::Every(interval)),
            _ => Err(InputError::new("a schedule needs an interval above zero")
                .help("write it with a unit: \"every 30s\"")),
        }
    }

    fn schema() -> Schema {
        json_schema!({
            "type": "string",
            "description": Self::EXPECTED,
            "pattern": format!("{}|{}", Rate::PATTERN, Self::PATTERN),
        })
    }
}

impl Parse for RateLimit {
    const EXPECTED: &str = Rate::EXPECTED;
    const USUAL_UNIT: &str = Rate::USUAL_UNIT;
    const PATTERN: &str = Rate::PATTERN;

    fn parse(text: &str) -> Result<RateLimit, InputError> {
        let per_second = ["rps", "qps"].map(|unit| text.trim_end().strip_suffix(unit));
        let (events, seconds) = match (text.split_once('/'), per_second) {
            (Some((events, period)), _) => (events, parse_period_seconds(period.trim())?),
            (None, [Some(events), _] | [_, Some(events)]) => (events, 1.0),
            (None, _) => return Err(missing_unit::<Rate>(text)),
        };

        let count = parse_event_count(events.trim_end())?;
        let rate = Rate::per_second(count / seconds).ok_or_else(|| negative_or_infinite(text))?;
        Ok(RateLimit { rate, count })
    }
}

/// Parses a rate's numerator, such as `400`, `40k`, or `0.5M`.
fn parse_event_count(text: &str) -> Result<f64, InputError> {
    if let Some(thousands) = text.strip_suffix('k') {
        Ok(parse_number(thousands)? * 1e3)
    } else if let Some(millions) = text.strip_suffix('M') {
        Ok(parse_number(millions)? * 1e6)
    } else {
        parse_number(text)
    }
}

/// Parses a rate's denominator, such as `s` or `5min`, into seconds.
fn parse_period_seconds(text: &str) -> Result<f64, InputError> {
    let unit_start = text.find(char::is_alphabetic).unwrap_or(text.len());
    let (count, unit) = text.split_at(unit_start);

    let count = if count.is_empty() {
        1.0
    } else {
        parse_number(count)?
    };
    let seconds_per_unit = match unit {
        "s" | "sec" | "second" => 1.0,
        "min" | "minute" => 60.0,
        "h" | "hour" => 3_600.0,
        "d" | "day" => 86_400.0,
        "week" => 7.0 * 86_400.0,
        "month" => Rate::SECONDS_PER_MONTH,
        _ => {
            let error = InputError::new(format!("`{unit}` is not a rate unit"));
            return Err(error.help("use /s, /min, /h, /day, /week or /month"));
        }
    };

    Ok(count * seconds_per_unit)
}

impl Parse for Probability {
    const EXPECTED: &str = "a share from 0 to 1, such as 0.05 or \"5%\"";
    const USUAL_UNIT: &str = "";
    const PATTERN: &str = r"^\s*[0-9.eE+-]+\s*%\s*$";

    fn parse(text: &str) -> Result<Probability, InputError> {
        let Some(percent) = text.trim().strip_suffix('%') else {
            return Err(InputError::new(format!("`{text}` is not a share"))
                .help("use a number from 0 to 1, or a percentage such as \"5%\""));
        };
        Probability::from_number(parse_number(percent)? / 100.0, text)
    }

    fn from_number(number: f64, literal: &str) -> Result<Probability, InputError> {
        Probability::new(number).ok_or_else(|| {
            InputError::new(format!(
                "`{literal}` is not between 0 and 1 (or 0% and 100%)"
            ))
        })
    }

    fn schema() -> Schema {
        json_schema!({
            "description": Self::EXPECTED,
            "anyOf": [
                { "type": "number", "minimum": 0, "maximum": 1 },
                { "type": "string", "pattern": Self::PATTERN },
            ],
        })
    }
}

impl Parse for Bytes {
    const EXPECTED: &str = "a size with a unit, such as \"288B\", \"4KiB\" or \"25MB\"";
    const USUAL_UNIT: &str = "B";
    const PATTERN: &str = r"^\s*[0-9.]+\s*(B|kB|KB|MB|GB|KiB|MiB|GiB)\s*$";

    fn parse(text: &str) -> Result<Bytes, InputError> {
        const EXABYTE: f64 = 1e18;

        let text = text.trim();
        let Some(unit_start) = text.find(|c: char| c.is_ascii_alphabetic()) else {
            return Err(missing_unit::<Bytes>(text));
        };
        let (number, unit) = text.split_at(unit_start);

        let bytes_per_unit = match unit {
            "B" => 1.0,
            "kB" | "KB" => 1e3,
            "MB" => 1e6,
            "GB" => 1e9,
            "KiB" => 1024.0,
            "MiB" => 1024.0 * 1024.0,
            "GiB" => 1024.0 * 1024.0 * 1024.0,
            _ => {
                let error = InputError::new(format!("`{unit}` is not a size unit"));
                return Err(error.help("use B, kB, MB, GB, KiB, MiB or GiB"));
            }
        };

        let bytes = parse_number(number)? * bytes_per_unit;
        if !(0.0..=EXABYTE).contains(&bytes) {
            return Err(InputError::new(format!(
                "`{text}` must be between 0 and 1 EB"
            )));
        }
        Ok(Bytes::new(bytes.round() as u64))
    }
}

impl Parse for Bandwidth {
    const EXPECTED: &str = "a bandwidth with a unit, such as \"1Gbit/s\" or \"125MB/s\"";
    const USUAL_UNIT: &str = "Mbit/s";
    const PATTERN: &str = r"^\s*[0-9.]+\s*((|k|M|G|T)bit|B|kB|KB|MB|GB|KiB|MiB|GiB)/s\s*$";

    fn parse(text: &str) -> Result<Bandwidth, InputError> {
        let Some(amount) = text.trim().strip_suffix("/s") else {
            if text.parse::<f64>().is_ok() {
                return Err(missing_unit::<Bandwidth>(text));
            }
            let error = InputError::new(format!("`{text}` is not a bandwidth"));
            return Err(error.help(format!("use {}", Bandwidth::EXPECTED)));
        };

        let bits = if let Some(bits) = amount.strip_suffix("bit") {
            parse_bit_count(bits)?
        } else {
            // Override the help from `Bytes`, whose suggestions aren't valid bandwidths.
            let help = format!("use {}", Bandwidth::EXPECTED);
            let bytes = Bytes::parse(amount).map_err(|error| error.help(help))?;
            bytes.as_u64() as f64 * 8.0
        };
        Bandwidth::bits_per_second(bits).ok_or_else(|| negative_or_infinite(text))
    }
}

/// Parses a number with an optional SI prefix, such as the `1G` in `1Gbit/s`.
fn parse_bit_count(text: &str) -> Result<f64, InputError> {
    for (prefix, factor) in [('k', 1e3), ('M', 1e6), ('G', 1e9), ('T', 1e12)] {
        if let Some(number) = text.strip_suffix(prefix) {
            return Ok(parse_number(number)? * factor);
        }
    }
    parse_number(text)
}

impl Parse for Multiplier {
    const EXPECTED: &str = "a multiple greater than 0, such as \"6x\" or \"0.5x\"";
    const USUAL_UNIT: &str = "x";
    const PATTERN: &str = r"^\s*[0-9._eE+-]+\s*x\s*$";

    fn parse(text: &str) -> Result<Multiplier, InputError> {
        let Some(number) = text.trim().strip_suffix('x') else {
            return Err(missing_unit::<Multiplier>(text));
        };
        Multiplier::new(parse_number(number)?)
            .ok_or_else(|| InputError::new(format!("`{text}` must be greater than 0")))
    }
}

/// Parses a finite number, allowing `_` as a digit separator.
fn parse_number(text: &str) -> Result<f64, InputError> {
    let text = text.trim();
    if text.contains(',') {
        let error = InputError::new(format!("`{text}` contains a comma"));
        return Err(error.help("use a point for decimals, and `_` to group digits"));
    }

    match text.replace('_', "").parse::<f64>() {
        Ok(number) if number.is_finite() => Ok(normalize_zero(number)),
        _ => Err(InputError::new(format!("`{text}` is not a finite number"))),
    }
}

fn negative_or_infinite(text: &str) -> InputError {
    InputError::new(format!("`{text}` must be finite and non-negative"))
}

/// Builds the error for a missing or unknown unit. Suggests appending `T::USUAL_UNIT` if the result
/// would parse.
fn missing_unit<T: Parse>(text: &str) -> InputError {
    let with_unit = format!("{}{}", text.trim(), T::USUAL_UNIT);
    if T::parse(&with_unit).is_ok() {
        let help = format!("use \"{with_unit}\", or {}", T::EXPECTED);
        return InputError::new(format!("`{text}` has no unit")).help(help);
    }

    let message = match text.parse::<f64>() {
        Ok(number) if !number.is_finite() => format!("`{text}` is not finite"),
        Ok(_) => format!("`{text}` is out of range and has no unit"),
        Err(_) => format!("`{text}` has an unknown unit"),
    };
    InputError::new(message).help(format!("use {}", T::EXPECTED))
}

/// A serde visitor that handles numbers as well as strings, so that a missing unit produces a
/// helpful error instead of "invalid type."
struct QuantityVisitor<T>(PhantomData<T>);

impl<T: Parse> Visitor<'_> for QuantityVisitor<T> {
    type Value = T;

    fn expecting(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str(T::EXPECTED)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        T::parse(text).map_err(E::custom)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<T, E> {
        T::from_number(number as f64, &number.to_string()).map_err(E::custom)
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<T, E> {
        T::from_number(number, &number.to_string()).map_err(E::custom)
    }
}

/// Implements `Deserialize` and `JsonSchema` in terms of [`Parse`]. A blanket impl would violate
/// the orphan rule.
macro_rules! impl_deserialize_and_schema {
    ($quantity:ident) => {
        impl_deserialize_and_schema!($quantity, written as $quantity);
    };
    ($quantity:ident, written as $name:ident) => {
        impl<'de> Deserialize<'de> for $quantity {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                deserializer.deserialize_any(QuantityVisitor(PhantomData))
            }
        }

        impl JsonSchema for $quantity {
            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                <Self as Parse>::schema()
            }
        }
    };
}

impl_deserialize_and_schema!(Duration);
impl_deserialize_and_schema!(Rate);
impl_deserialize_and_schema!(RateOrSchedule);
impl_deserialize_and_schema!(RateLimit, written as Rate);
impl_deserialize_and_schema!(Probability);
impl_deserialize_and_schema!(Bytes);
impl_deserialize_and_schema!(Bandwidth);
impl_deserialize_and_schema!(Multiplier);

#[cfg(test)]
mod tests {
    use super::*;

    fn nanos(text: &str) -> u64 {
        Duration::parse(text).unwrap().as_nanos()
    }

    fn per_second(text: &str) -> f64 {
        Rate::parse(text).unwrap().as_per_second()
    }

    fn assert_rejected<T: Parse>(texts: &[&str]) {
        for text in texts {
            assert!(T::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn parses_quantities_with_units() {
        assert_eq!(nanos("1h30m"), 5_400_000_000_000);
        assert_eq!(nanos("0.2ms"), 200_000);
        assert_eq!(nanos("29.583333333333332ms"), 29_583_333);

        assert_eq!(per_second("12/h"), 12.0 / 3600.0);
        assert_eq!(per_second("1200/5min"), 4.0);
        assert_eq!(per_second("604800/week"), 1.0);
        assert_eq!(per_second("2592k/month"), 1.0);
        for text in ["20rps", "20 rps", "20qps", "0.02k qps"] {
            assert_eq!(per_second(text), 20.0, "{text}");
        }
        for text in ["40_000/s", "40k/s", "0.04M/s", "2_400k / min"] {
            assert_eq!(per_second(text), 40_000.0, "{text}");
        }

        for text in ["1Gbit/s", "125MB/s", "1000 Mbit/s"] {
            let bandwidth = Bandwidth::parse(text).unwrap();
            assert_eq!(bandwidth.as_bits_per_second(), 1e9, "{text}");
        }

        assert_eq!(Probability::parse("0.1%").unwrap().as_f64(), 0.001);
        assert_eq!(Bytes::parse("25MiB"), Ok(Bytes::new(26_214_400)));
    }

    #[test]
    fn rejects_ambiguous_and_invalid_quantities() {
        assert_rejected::<Duration>(&["5M", "-3s", "60", "1000000y", "0,5s", ""]);
        assert_rejected::<Duration>(&["0.3333333333s 1h"]);
        assert_rejected::<Rate>(&["-1/s", "inf/s", "NaN/s", "400", "3/fortnight", "0,5/s"]);
        assert_rejected::<Probability>(&["5", "101%", "-1%", "0,5%"]);
        assert_rejected::<Bandwidth>(&["1Gbit", "1Gb/s", "-1bit/s", "10/s", "1000"]);
        assert_rejected::<Bandwidth>(&["bit/s", "1,5Mbit/s"]);
        assert_rejected::<Multiplier>(&["6", "0x", "-1x", "infx", "x"]);
        assert_rejected::<Bytes>(&["64k", "12", "3Mb", "1e30GB"]);
    }

    /// Asserts that every quoted suggestion in the error help for `text` parses. Returns the number
    /// of suggestions checked.
    fn check_suggestions<T: Parse>(text: &str) -> usize {
        let help = T::parse(text).err().and_then(|error| error.help);
        let help = help.unwrap_or_default();

        let suggestions = help.split('"').skip(1).step_by(2);
        suggestions
            .inspect(|suggestion| assert!(T::parse(suggestion).is_ok(), "{text}: {help}"))
            .count()
    }

    #[test]
    fn all_suggestions_are_valid() {
        let numbers = "|0|5|0.5|-5|+5|1e3|1e30|1_000|1,5|40k|inf|NaN|five|5 5";
        let units =
            "|s|M|MM|m|k|%|x|B|b|Mb|GB|bit|Gbit|rps|RPS|tps|req|/|/s|/fortnight| per second";

        let mut suggestions = 0;
        for number in numbers.split('|') {
            for first in units.split('|') {
                for second in units.split('|') {
                    for gap in ["", " "] {
                        let text = format!("{number}{gap}{first}{second}");
                        suggestions += check_suggestions::<Duration>(&text)
                            + check_suggestions::<Rate>(&text)
                            + check_suggestions::<Probability>(&text)
                            + check_suggestions::<Bytes>(&text)
                            + check_suggestions::<Bandwidth>(&text)
                            + check_suggestions::<Multiplier>(&text);
                    }
                }
            }
        }
        assert!(suggestions > 10_000, "{suggestions}");
    }

    #[test]
    fn rejects_repeated_bandwidth_prefix() {
        let error = Bandwidth::parse("1kkbit/s").unwrap_err();
        assert_eq!(error.message, "`1k` is not a finite number");
    }
}
