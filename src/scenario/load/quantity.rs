//! Parses numbers with units when the expected type isn't known.
//!
//! Sweep ranges use these types to interpolate between endpoints and format the results in the
//! user's notation.

use edgelag_base::{Bytes, Duration, Multiplier, Rate};

use crate::text::{Node, Value, parse_quantity};

/// The base unit of plain numbers and percentages.
pub(super) const DIMENSIONLESS: &str = "1";
const SECONDS: &str = "s";

/// A quantity normalized to its base unit.
#[derive(Clone, Copy)]
pub(super) struct BaseQuantity {
    pub(super) number: f64,
    /// One of `s`, `1/s`, `B`, or `1`.
    pub(super) unit: &'static str,
}

impl BaseQuantity {
    fn new(number: f64, unit: &'static str) -> BaseQuantity {
        BaseQuantity { number, unit }
    }

    /// Parses a TOML value as a number, percentage, duration, rate, size, or multiplier.
    pub(super) fn read(node: &Node) -> Option<BaseQuantity> {
        match &node.value {
            Value::Integer(number) => Some(Self::new(*number as f64, DIMENSIONLESS)),
            Value::Float(number) => Some(Self::new(*number, DIMENSIONLESS)),
            Value::String(text) => Self::parse(text),
            _ => None,
        }
    }

    /// Parses a bare number or any string that [`BaseQuantity::read`] accepts.
    pub(super) fn parse_any(text: &str) -> Option<BaseQuantity> {
        match text.parse() {
            Ok(number) => Some(Self::new(number, DIMENSIONLESS)),
            Err(_) => Self::parse(text),
        }
    }

    fn parse(text: &str) -> Option<BaseQuantity> {
        if let Some(digits) = text.trim().strip_suffix('%')
            && let Ok(percent) = digits.trim().parse::<f64>()
        {
            return Some(Self::new(percent / 100.0, DIMENSIONLESS));
        }
        if let Ok(duration) = parse_quantity::<Duration>(text) {
            return Some(Self::new(duration.as_secs_f64(), SECONDS));
        }
        if let Ok(rate) = parse_quantity::<Rate>(text) {
            return Some(Self::new(rate.as_per_second(), "1/s"));
        }
        if let Ok(bytes) = parse_quantity::<Bytes>(text) {
            return Some(Self::new(bytes.as_u64() as f64, "B"));
        }
        if let Ok(multiplier) = parse_quantity::<Multiplier>(text) {
            return Some(Self::new(multiplier.as_f64(), DIMENSIONLESS));
        }
        None
    }
}

/// A quantity in the user's original unit and notation.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct WrittenQuantity {
    pub(super) number: f64,
    pub(super) notation: Notation,
}

/// A number's TOML representation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Notation {
    Integer,
    Float,
    /// A string such as `"5 ms"`. `unit` keeps any leading whitespace.
    Quoted {
        unit: String,
    },
}

impl Notation {
    pub(super) fn is_quoted(&self) -> bool {
        matches!(self, Notation::Quoted { .. })
    }

    /// Converts `number` to a TOML value in this notation. `Integer` truncates toward zero.
    pub(super) fn to_value(&self, number: f64) -> Value {
        match self {
            Notation::Integer => Value::Integer(number as i64),
            Notation::Float => Value::Float(number),
            Notation::Quoted { unit } => Value::String(format!("{number}{unit}")),
        }
    }

    /// Returns the unit suffix, which is empty for bare numbers.
    fn unit(&self) -> &str {
        match self {
            Notation::Quoted { unit } => unit,
            Notation::Integer | Notation::Float => "",
        }
    }

    /// Converts `number` from this notation's unit to the base unit. Returns `None` if the unit is
    /// missing or unknown.
    fn to_base_unit(&self, number: f64) -> Option<BaseQuantity> {
        match self.to_value(number) {
            Value::String(text) => BaseQuantity::parse(&text),
            _ => None,
        }
    }
}

impl WrittenQuantity {
    fn new(number: f64, notation: Notation) -> WrittenQuantity {
        WrittenQuantity { number, notation }
    }

    /// Parses a finite number or a string that starts with one. Accepts unknown units.
    pub(super) fn read(node: &Node) -> Option<WrittenQuantity> {
        match &node.value {
            Value::Integer(number) => Some(Self::new(*number as f64, Notation::Integer)),
            Value::Float(number) if number.is_finite() => Some(Self::new(*number, Notation::Float)),
            Value::String(text) => Self::parse(text),
            _ => None,
        }
    }

    fn parse(text: &str) -> Option<WrittenQuantity> {
        let (mut number, mut unit) = split_number(text.trim())?;

        // A compound duration such as `1h30m` mixes units, so normalize it to seconds.
        if unit.contains(|character: char| character.is_ascii_digit()) {
            let duration = BaseQuantity::parse(text).filter(|base| base.unit == SECONDS)?;
            number = duration.number;
            unit = SECONDS;
        }

        let unit = unit.to_owned();
        Some(Self::new(number, Notation::Quoted { unit }))
    }

    /// Converts this quantity to `target`'s unit. Returns `None` if the units are incompatible.
    pub(super) fn convert_to(&self, target: &WrittenQuantity) -> Option<WrittenQuantity> {
        // Derive the conversion factor by parsing a known amount in the target unit. Parsing rounds
        // to whole bytes or nanoseconds, so use 1,000 units instead of one to reduce the rounding
        // error.
        const SAMPLE: f64 = 1e3;

        if self.notation.unit() == target.notation.unit() {
            return Some(self.clone());
        }

        let value = self.notation.to_base_unit(self.number)?;
        let sample = target.notation.to_base_unit(SAMPLE)?;
        if value.unit != sample.unit {
            return None;
        }

        let unit_size = sample.number / SAMPLE;
        Some(Self::new(value.number / unit_size, target.notation.clone()))
    }
}

/// The format for a numeric setting's values.
#[derive(Clone, PartialEq, Debug)]
pub enum SettingScale {
    /// Integers with no unit.
    Integer,
    /// Durations, with the unit chosen by magnitude.
    Duration,
    /// Numbers in the same unit that the scenario uses.
    Unit {
        /// The unit suffix, such as `k/s` or `%`. May be empty.
        suffix: String,
        /// The conversion factor from this unit to the base unit.
        size: f64,
    },
}

impl SettingScale {
    /// Infers a setting's scale from an example value.
    pub(super) fn from_example(text: &str, is_integer: bool) -> Option<SettingScale> {
        let (_, suffix) = split_number(text)?;
        if BaseQuantity::parse_any(text)?.unit == SECONDS {
            return Some(SettingScale::Duration);
        }
        if is_integer && suffix.is_empty() {
            return Some(SettingScale::Integer);
        }

        // Parse 1,000 units instead of one to limit the error from rounding to whole bytes.
        let thousand = BaseQuantity::parse_any(&format!("1000{suffix}"))?;
        Some(SettingScale::Unit {
            suffix: suffix.to_owned(),
            size: thousand.number / 1e3,
        })
    }

    /// Formats `number`, given in the base unit, with as few significant digits as possible. The
    /// result is off by at most a factor of `tolerance`, unless that would take more than four
    /// digits.
    pub fn format_rounded(&self, number: f64, tolerance: f64) -> String {
        const MAX_DIGITS: usize = 4;

        let (size, suffix) = match self {
            SettingScale::Integer => (1.0, ""),
            SettingScale::Duration if number < 1.0 => (1e-3, "ms"),
            SettingScale::Duration if number < 600.0 => (1.0, "s"),
            SettingScale::Duration if number < 7_200.0 => (60.0, "min"),
            SettingScale::Duration => (3_600.0, "h"),
            SettingScale::Unit { suffix, size } => (*size, suffix.as_str()),
        };
        let exact = number / size;
        let with_digits = |digits| match self {
            SettingScale::Integer => round_to_digits(exact, digits).round(),
            _ => round_to_digits(exact, digits),
        };

        let is_near = |rounded: &f64| (exact / tolerance..=exact * tolerance).contains(rounded);
        let roundest = (1..MAX_DIGITS).map(with_digits).find(is_near);
        format!("{}{suffix}", roundest.unwrap_or(with_digits(MAX_DIGITS)))
    }
}

/// Rounds `number` to `digits` significant digits. Round-tripping through a decimal string ensures
/// that the result prints without extra digits.
pub(super) fn round_to_digits(number: f64, digits: usize) -> f64 {
    let decimals = digits - 1;
    format!("{number:.decimals$e}").parse().unwrap_or(number)
}

/// Parses the longest prefix of `text` that is a finite number, and returns the number and the
/// remaining text.
fn split_number(text: &str) -> Option<(f64, &str)> {
    for end in (1..=text.len()).rev() {
        if let Some((digits, rest)) = text.split_at_checked(end)
            && let Ok(number) = digits.parse::<f64>()
            && number.is_finite()
        {
            return Some((number, rest));
        }
    }
    None
}
