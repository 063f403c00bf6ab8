//! Number formats for tables and text.

use edgelag_base::math::{log10, power_of_ten};
use edgelag_base::words::format_trimmed;
use edgelag_model::case::{Stat, Unit};
use edgelag_stats::Estimate;

use super::numbers::range;

/// Turns a value into text, with its unit if it has one.
pub(crate) type NumberFormat = fn(f64) -> String;

/// For CSV: nine significant digits, `.` as decimal point, no exponent, independent of the locale.
pub(crate) fn csv_number(value: f64) -> String {
    csv_rounded(value, 9)
}

/// For CSV: six significant digits, for large tables of less precise values.
pub(crate) fn csv_number_short(value: f64) -> String {
    csv_rounded(value, 6)
}

/// For CSV: seconds with nanosecond precision, for exact bounds of cumulative counts.
pub(crate) fn csv_instant(seconds: f64) -> String {
    ((seconds * 1e9).round() / 1e9).to_string()
}

/// For CSV: a name from the scenario, escaped so that spreadsheets do not run it as a formula.
pub fn csv_text(name: &str) -> String {
    if name.starts_with(['=', '+', '-', '@', '\t', '\r', '\'']) {
        format!("'{name}")
    } else {
        name.to_owned()
    }
}

/// Rounds, but keeps enough digits that a share just below 1 does not become 1.
fn csv_rounded(value: f64, digits: usize) -> String {
    const DIGITS_NEAR_ONE: usize = 12;

    // Many values are small counts, which need no rounding.
    if value.abs() < 1e6 && value.fract() == 0.0 {
        return value.to_string();
    }

    let mut rounded = round_to_significant(value, digits);
    if rounded == 1.0 {
        rounded = round_to_significant(value, DIGITS_NEAR_ONE);
    }
    rounded.to_string()
}

fn round_to_significant(value: f64, digits: usize) -> f64 {
    let decimals = digits - 1;
    format!("{value:.decimals$e}")
        .parse()
        .expect("a formatted float can be parsed")
}

/// A time with a suitable unit and three digits: `1.23 ms`.
pub fn seconds(value: f64) -> String {
    const MINUTE: f64 = 60.0;
    const HOUR: f64 = 60.0 * MINUTE;
    const DAY: f64 = 24.0 * HOUR;

    match value.abs() {
        0.0 => "0 s".to_owned(),
        f64::INFINITY => "beyond the trial".to_owned(),
        time if time < 1e-3 => format!("{} µs", short(value * 1e6)),
        time if time < 1.0 => format!("{} ms", three_digits(value * 1e3)),
        time if time < 2.0 * MINUTE => format!("{} s", three_digits(value)),
        time if time < 2.0 * HOUR => format!("{} min", three_digits(value / MINUTE)),
        time if time < 2.0 * DAY => format!("{} h", three_digits(value / HOUR)),
        _ => format!("{} days", three_digits(value / DAY)),
    }
}

/// A share in percent with three digits; just below 100%, with two digits of the difference.
pub(crate) fn percent(share: f64) -> String {
    if share > 0.999 && share < 1.0 {
        let decimals = 1 - decimal_exponent((1.0 - share) * 100.0);
        return format!("{}%", format_trimmed(share * 100.0, decimals as usize));
    }
    format!("{}%", short(share * 100.0))
}

/// A difference of shares in percentage points with three digits.
pub fn percentage_points(value: f64) -> String {
    format!("{} points", short(value * 100.0))
}

/// A plain number with three digits; below 0.001 with two.
pub(crate) fn short(value: f64) -> String {
    match value.abs() {
        0.0 => "0".to_owned(),
        // Larger values round to 0.0001, which needs no exponent.
        size if size < 9.95e-5 => format!("{value:.1e}"),
        size if size < 1e-3 => format_trimmed(value, 5),
        _ => three_digits(value),
    }
}

/// An amount of money: `$1,250`.
pub(crate) fn dollars(value: f64) -> String {
    let sign = if value < 0.0 { "-" } else { "" };
    format!("{sign}${}", amount(value.abs()))
}

/// A number with three digits; from 1,000 on, with all digits and thousands separators.
pub(crate) fn amount(value: f64) -> String {
    if value.abs() < 999.5 {
        short(value)
    } else {
        with_thousands_separators(value)
    }
}

/// Rounds to a whole number: `-151,609`.
pub(crate) fn with_thousands_separators(value: f64) -> String {
    let mut text = String::new();
    if value < 0.0 {
        text.push('-');
    }

    let digits = format!("{:.0}", value.abs());
    for (position, digit) in digits.chars().enumerate() {
        let remaining = digits.len() - position;
        if position > 0 && remaining.is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// A rate with three digits: `21.8/s`.
pub(crate) fn per_second(value: f64) -> String {
    format!("{}/s", short(value))
}

/// A number of bytes with a suitable unit and three digits: `1.5 MB`.
pub(crate) fn bytes(value: f64) -> String {
    match value {
        size if size < 1e3 => format!("{} B", short(value)),
        size if size < 1e6 => format!("{} kB", three_digits(value / 1e3)),
        size if size < 1e9 => format!("{} MB", three_digits(value / 1e6)),
        _ => format!("{} GB", three_digits(value / 1e9)),
    }
}

/// At least three significant digits, but at most six decimals.
fn three_digits(value: f64) -> String {
    let decimals = 2 - decimal_exponent(value.abs().max(1e-9));
    format_trimmed(value, decimals.clamp(0, 6) as usize)
}

/// The power of ten of the first digit of a positive number: 2 for 345, −2 for 0.03.
fn decimal_exponent(value: f64) -> i32 {
    log10(value).floor() as i32
}

/// The format in which people read a statistic of a metric with this unit.
pub fn formatter(unit: Unit, stat: Stat) -> NumberFormat {
    match unit {
        Unit::Seconds => seconds,
        Unit::Share | Unit::Count if stat.is_rate() => percent,
        Unit::Share | Unit::Count => short,
        Unit::Dollars => dollars,
        Unit::PerSecond => per_second,
        Unit::Bytes => bytes,
        Unit::BytesPerSecond => |value| format!("{}/s", bytes(value)),
    }
}

/// An estimate with its interval, in the unit that fits, for people: `12.3 ± 0.4 ms`.
pub fn with_unit(estimate: &Estimate, unit: Unit, stat: Stat) -> String {
    format_estimate(estimate, formatter(unit, stat))
}

/// A value with its confidence interval: the half-width if it is symmetric, otherwise both ends, or
/// the single bound of a share of 0 or 1.
pub fn format_estimate(estimate: &Estimate, format_value: NumberFormat) -> String {
    let value = estimate.value;
    let text = format_value(value);
    let Some((low, high)) = estimate.interval else {
        return text;
    };

    if estimate.is_lower_bound() {
        return format!("at least {text}");
    }
    if high.is_infinite() {
        return format!("{text} (> {})", format_value(low));
    }

    let below = margin(value - low, value);
    let above = margin(high - value, value);
    if below == 0.0 && above == 0.0 {
        return text;
    }
    if value == 0.0 && below == 0.0 {
        return format!("0 (< {})", format_value(high));
    }
    if value == 1.0 && above == 0.0 {
        return format!("{text} (> {})", format_value(round_down_below_one(low)));
    }

    // With `±`, the wider margin stands for both. They may differ a little, but it must not reach
    // below 0 or above 1 if the interval does not.
    let wider = below.max(above);
    let is_symmetric = wider <= 1.5 * below.min(above);
    let leaves_range = (low >= 0.0 && value < wider) || (high <= 1.0 && value + wider > 1.0);
    if is_symmetric && !leaves_range {
        return plus_minus(&text, &format_value(wider));
    }

    let ends = range(&format_value(low), &format_value(high));
    if ends == text {
        text
    } else {
        format!("{text} ({ends})")
    }
}

/// The distance from a value to an end of its interval; 0 if it is only an error of rounding.
fn margin(distance: f64, value: f64) -> f64 {
    const RELATIVE_ERROR: f64 = 1e-12;

    if distance > RELATIVE_ERROR * value.abs() {
        distance
    } else {
        0.0
    }
}

/// A lower bound just below 1, rounded down to one digit of its distance from 1: 99.9916% becomes
/// 99.991%.
fn round_down_below_one(bound: f64) -> f64 {
    /// Keeps a distance that already has one digit from being rounded up by its binary error.
    const SLACK: f64 = 1e-6;

    let distance = 1.0 - bound;
    let is_just_below_one = distance > 0.0 && distance < 0.001;
    if !is_just_below_one {
        return bound;
    }

    let step = power_of_ten(decimal_exponent(distance));
    1.0 - (distance / step - SLACK).ceil() * step
}

/// Writes a unit that both quantities have only once: `12 ± 1 ms`, but `1.2 s ± 30 ms`.
fn plus_minus(value: &str, margin: &str) -> String {
    let unit = margin
        .find([' ', '%', '/'])
        .map_or("", |start| &margin[start..]);
    let number = value.strip_suffix(unit).unwrap_or(value);
    format!("{number} ± {margin}")
}

/// The text with a capital first letter.
pub fn capitalized(text: &str) -> String {
    let mut characters = text.chars();
    match characters.next() {
        Some(first) => first.to_uppercase().chain(characters).collect(),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_short_and_have_a_unit() {
        assert_eq!(seconds(0.001_234), "1.23 ms");
        assert_eq!(seconds(0.0), "0 s");
        assert_eq!(seconds(0.000_05), "50 µs");
        assert_eq!(
            [7_199.0, 7_200.0, 172_800.0].map(seconds),
            ["120 min", "2 h", "2 days"]
        );
        assert_eq!(percent(0.12345), "12.3%");
        assert_eq!(
            [0.0, 0.5, 12.345, 999.7, 2_592_000.0, -151_609.3].map(dollars),
            ["$0", "$0.5", "$12.3", "$1,000", "$2,592,000", "-$151,609"]
        );
        assert_eq!(
            [0.0, 999.0, 1_500_000.0].map(bytes),
            ["0 B", "999 B", "1.5 MB"]
        );
        assert_eq!(
            formatter(Unit::BytesPerSecond, Stat::Rate)(250_000.0),
            "250 kB/s"
        );
        assert_eq!(formatter(Unit::PerSecond, Stat::Rate)(21.825), "21.8/s");
        assert_eq!(percent(0.99999), "99.999%");
        assert_eq!(csv_number(0.1 + 0.2), "0.3");
        assert_eq!(csv_number(1.0), "1");
        assert_eq!(csv_number_short(123_456.789), "123457");
        assert_eq!(csv_number_short(1.0 / 3.0), "0.333333");
    }

    /// One failure in ten million operations must remain visible.
    #[test]
    fn shares_just_below_one_are_not_rounded_to_one() {
        assert_eq!(
            [csv_number_short(0.999_999_9), csv_number(1.0 - 1e-10)],
            ["0.9999999", "0.9999999999"]
        );
        assert_eq!(
            [csv_number_short(0.999_99), csv_number_short(1.000_000_1)],
            ["0.99999", "1.0000001"]
        );
    }

    /// The script of the page uses the same formats (`tests/browser/numbers.test.js`).
    #[test]
    fn samples_are_formatted_as_listed() {
        for line in include_str!("samples.csv").lines().skip(1) {
            let [format_name, value, lo, hi, text] = line.split(',').collect::<Vec<_>>()[..] else {
                panic!("{line:?} has five cells")
            };
            let format_value = match format_name {
                "percent" => percent,
                "seconds" => seconds,
                "short" => short,
                other => panic!("unknown format {other:?}"),
            };
            let value = value.parse().expect("a value is a number");
            let interval = lo.parse().ok().zip(hi.parse().ok());
            let estimate = Estimate {
                value,
                interval,
                trials: 2,
                n: 2,
            };

            assert_eq!(format_estimate(&estimate, format_value), text, "{line}");
        }
    }
}
