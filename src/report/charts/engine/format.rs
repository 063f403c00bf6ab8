//! Formatting of numbers on axes.

use super::figure::Unit;
use crate::text::format::{amount, percent, seconds};
use edgelag_core::base::math::{log10, power_of_ten};
use edgelag_core::base::words::format_trimmed;

pub(super) const TIMES: [(f64, &str); 7] = [
    (86_400.0, "d"),
    (3_600.0, "h"),
    (60.0, "min"),
    (1.0, "s"),
    (1e-3, "ms"),
    (1e-6, "µs"),
    (1e-9, "ns"),
];

/// The suffixes of plain numbers.
pub(super) const SUFFIXES: [(f64, &str); 4] = [(1e9, "G"), (1e6, "M"), (1e3, "k"), (1.0, "")];

/// A value with three digits, for hints.
pub(super) fn format_rounded(unit: Unit, value: f64) -> String {
    match unit {
        Unit::Seconds => seconds(value),
        Unit::Share => percent(value),
        Unit::Count | Unit::Number => amount(value),
    }
}

/// A value in its best-fitting unit, as on a logarithmic axis.
pub(super) fn format_value(unit: Unit, value: f64) -> String {
    match unit {
        Unit::Seconds => {
            let (size, name) = time_unit(value);
            quantity(value / size, name)
        }
        Unit::Share => quantity(value * 100.0, "%"),
        Unit::Count | Unit::Number => short(value),
    }
}

/// A time in seconds in its best-fitting unit, rounded to this number of significant digits.
pub(super) fn format_rounded_time(seconds: f64, digits: i32) -> String {
    let (size, name) = time_unit(seconds);
    let value = seconds / size;
    let last_digit = if value > 0.0 {
        power_of_ten(log10(value).floor() as i32 + 1 - digits)
    } else {
        1.0
    };
    quantity((value / last_digit).round() * last_digit, name)
}

/// The best-fitting unit of a time: its length in seconds and its name.
fn time_unit(seconds: f64) -> (f64, &'static str) {
    let fits = |&&(size, _): &&(f64, &str)| seconds.abs() >= size * (1.0 - 1e-9);
    *TIMES.iter().find(fits).unwrap_or(&TIMES[6])
}

/// A tick of a linear axis with this step and maximum. All ticks of an axis have the same unit.
pub(super) fn format_tick(unit: Unit, value: f64, step: f64, max: f64) -> String {
    if unit != Unit::Seconds {
        return self::format_value(unit, value);
    }
    if value == 0.0 {
        return "0".to_owned();
    }
    let (size, name) = TIMES[unit_of_step(step, max)];
    quantity(value / size, name)
}

/// The position in [`TIMES`] of the unit in which this step and maximum are written.
pub(super) fn unit_of_step(step: f64, max: f64) -> usize {
    let is_suitable = |&(size, _): &(f64, &str)| {
        let tenths = step / size * 10.0;
        size <= max * (1.0 + 1e-9) && (tenths - tenths.round()).abs() < 1e-6 && tenths > 0.5
    };
    TIMES
        .iter()
        .position(is_suitable)
        .unwrap_or(TIMES.len() - 1)
}

fn quantity(number: f64, unit: &str) -> String {
    format!("{} {unit}", digits(number))
}

fn short(number: f64) -> String {
    match SUFFIXES.iter().find(|(size, _)| number.abs() >= *size) {
        Some(&(size, name)) if size > 1.0 => quantity(number / size, name),
        _ => digits(number),
    }
}

/// Up to twelve significant digits without trailing zeros; very large and very small numbers have
/// an exponent.
fn digits(number: f64) -> String {
    if number == 0.0 {
        return "0".to_owned();
    }
    let magnitude = log10(number.abs()).floor();
    let text = if (-7.0..12.0).contains(&magnitude) {
        format_trimmed(number, (11.0 - magnitude) as usize)
    } else {
        let rounded: f64 = format!("{number:.3e}").parse().unwrap_or(number);
        format!("{rounded:e}")
    };
    text.replace('-', "−")
}
