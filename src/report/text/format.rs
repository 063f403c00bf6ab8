//! Number formats for tables and text.

use edgelag_core::base::math::{log10, power_of_ten};
use edgelag_core::base::words::format_trimmed;
use edgelag_core::case::{MetricUnit, Stat};
use edgelag_core::stats::Estimate;

/// For CSV: nine significant digits, `.` as decimal point, no exponent, independent of the locale.
pub(crate) fn csv_number(value: f64) -> String {
    rounded(value, 9)
}

/// For CSV: six significant digits, for large tables of less precise values.
pub(crate) fn csv_number_short(value: f64) -> String {
    rounded(value, 6)
}

/// For CSV: the ends of an interval; empty cells without one.
pub(crate) fn csv_interval(
    interval: Option<(f64, f64)>,
    format_value: fn(f64) -> String,
) -> [String; 2] {
    interval.map_or_else(Default::default, |(lo, hi)| [lo, hi].map(format_value))
}

/// For CSV: the value of an estimate, its unit, its interval, and the numbers of trials and items
/// behind it.
pub(crate) fn csv_estimate(
    estimate: &Estimate,
    unit: Option<MetricUnit>,
    format: fn(f64) -> String,
) -> Vec<String> {
    let (value, [lo, hi]) = (
        format(estimate.value),
        csv_interval(estimate.interval, format),
    );
    let (trials, n) = (estimate.trials.to_string(), estimate.n.to_string());
    match unit {
        Some(unit) => vec![value, unit.name().to_owned(), lo, hi, trials, n],
        None => vec![value, lo, hi, trials, n],
    }
}

/// Seconds with nanosecond precision, for exact bounds of cumulative counts.
pub(crate) fn instant(value: f64) -> String {
    ((value * 1e9).round() / 1e9).to_string()
}

/// Rounds, but keeps enough digits that a share just below 1 does not become 1.
fn rounded(value: f64, digits: usize) -> String {
    if value.abs() < 1e6 && value.fract() == 0.0 {
        return value.to_string();
    }
    let round_to = |digits: usize| -> f64 {
        format!("{value:.0$e}", digits - 1)
            .parse()
            .expect("a formatted float can be parsed")
    };
    let rounded = round_to(digits);
    if rounded == 1.0 {
        round_to(12).to_string()
    } else {
        rounded.to_string()
    }
}

/// A time with a suitable unit and three digits: `1.23 ms`.
pub(crate) fn seconds(value: f64) -> String {
    match value.abs() {
        0.0 => "0 s".to_owned(),
        f64::INFINITY => "beyond the horizon".to_owned(),
        v if v < 1e-3 => format!("{} µs", short(value * 1e6)),
        v if v < 1.0 => format!("{} ms", three_digits(value * 1e3)),
        v if v < 120.0 => format!("{} s", three_digits(value)),
        v if v < 7_200.0 => format!("{} min", three_digits(value / 60.0)),
        v if v < 172_800.0 => format!("{} h", three_digits(value / 3_600.0)),
        _ => format!("{} days", three_digits(value / 86_400.0)),
    }
}

/// A share in percent with three digits; just below 100 %, with two digits of the difference.
pub(crate) fn percent(value: f64) -> String {
    match value {
        v if v > 0.999 && v < 1.0 => {
            let decimals = 1 - log10((1.0 - v) * 100.0).floor() as i32;
            format!("{} %", format_trimmed(v * 100.0, decimals as usize))
        }
        v => format!("{} %", short(v * 100.0)),
    }
}

/// A difference of shares in percentage points with three digits.
pub(crate) fn percentage_points(value: f64) -> String {
    format!("{} points", short(value * 100.0))
}

/// A plain number with three digits; below 0.001 with two.
pub(crate) fn short(value: f64) -> String {
    match value.abs() {
        0.0 => "0".to_owned(),
        v if v < 9.95e-5 => format!("{value:.1e}"),
        v if v < 1e-3 => format_trimmed(value, 5),
        _ => three_digits(value),
    }
}

/// An amount of money.
pub(crate) fn dollars(value: f64) -> String {
    format!("{} USD", amount(value))
}

/// A number with three digits; from 1,000 on, with all digits and thousands separators.
pub(crate) fn amount(value: f64) -> String {
    if value.abs() < 999.5 {
        short(value)
    } else {
        with_thousands_separators(value)
    }
}

/// Formats a whole number with thousands separators.
pub(crate) fn with_thousands_separators(value: f64) -> String {
    let digits = format!("{:.0}", value.abs());
    let mut text = if value < 0.0 {
        "-".to_owned()
    } else {
        String::new()
    };
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// A rate per second with three digits.
pub(crate) fn per_second(value: f64) -> String {
    format!("{} /s", short(value))
}

/// A number of bytes with a suitable unit and three digits: `1.5 MB`.
pub(crate) fn bytes(value: f64) -> String {
    match value {
        v if v < 1e3 => format!("{} B", short(v)),
        v if v < 1e6 => format!("{} kB", three_digits(v / 1e3)),
        v if v < 1e9 => format!("{} MB", three_digits(v / 1e6)),
        v => format!("{} GB", three_digits(v / 1e9)),
    }
}

/// The text format of a metric of `summary.csv`.
pub(crate) fn formatter(unit: MetricUnit, stat: Stat) -> fn(f64) -> String {
    match unit {
        MetricUnit::Seconds => seconds,
        MetricUnit::Number if stat == Stat::Rate => percent,
        MetricUnit::Number => short,
        MetricUnit::Dollars => dollars,
        MetricUnit::PerSecond => per_second,
        MetricUnit::Bytes => bytes,
        MetricUnit::BytesPerSecond => |value| format!("{}/s", bytes(value)),
    }
}

/// A value with its confidence interval: the half-width if it is symmetric, otherwise both ends, or
/// the single bound of a share of 0 or 1.
pub(crate) fn format_estimate(estimate: &Estimate, format_value: fn(f64) -> String) -> String {
    let value = format_value(estimate.value);
    let Some((lo, hi)) = estimate.interval else {
        return value;
    };
    if estimate.is_lower_bound() {
        return format!("at least {value}");
    }
    if hi.is_infinite() {
        return format!("{value} (> {})", format_value(lo));
    }
    let rounding = 1e-12 * estimate.value.abs();
    let ignore_rounding = |distance: f64| if distance > rounding { distance } else { 0.0 };
    match (
        ignore_rounding(estimate.value - lo),
        ignore_rounding(hi - estimate.value),
    ) {
        (0.0, 0.0) => value,
        (0.0, _) if estimate.value == 0.0 => format!("0 (< {})", format_value(hi)),
        (_, 0.0) if estimate.value == 1.0 => {
            format!("{value} (> {})", format_value(round_down_below_one(lo)))
        }
        (below, above) if !is_symmetric(estimate.value, (lo, hi), (below, above)) => {
            format!("{value} ({} to {})", format_value(lo), format_value(hi))
        }
        (below, above) => {
            join_with_common_unit(&value, &format_value(above.max(below)), |value, half| {
                format!("{value} ± {half}")
            })
        }
    }
}

/// Whether `±` describes the interval. Its sides may differ a little, but the wider one on both
/// sides must not reach below 0 or above 1 if the interval does not.
fn is_symmetric(value: f64, (lo, hi): (f64, f64), (below, above): (f64, f64)) -> bool {
    let (narrow, wide) = (below.min(above), below.max(above));
    let leaves_range = (lo >= 0.0 && value < wide) || (hi <= 1.0 && value + wide > 1.0);
    wide <= 1.5 * narrow && !leaves_range
}

/// A lower bound just below 1, rounded down to one digit of its distance from 1: 99.9916 % becomes
/// 99.991 %.
fn round_down_below_one(bound: f64) -> f64 {
    let distance = 1.0 - bound;
    if !(0.0..0.001).contains(&distance) || distance == 0.0 {
        return bound;
    }
    let digit = power_of_ten(log10(distance).floor() as i32);
    1.0 - (distance / digit - 1e-6).ceil() * digit
}

/// Joins two quantities and omits the first unit if both have the same.
fn join_with_common_unit(a: &str, b: &str, join: fn(&str, &str) -> String) -> String {
    match (a.rsplit_once(' '), b.rsplit_once(' ')) {
        (Some((a, unit)), Some((b, other))) if unit == other => format!("{} {unit}", join(a, b)),
        _ => join(a, b),
    }
}

fn three_digits(value: f64) -> String {
    format_trimmed(
        value,
        (2 - log10(value.abs().max(1e-9)).floor() as i32).clamp(0, 6) as usize,
    )
}

/// An estimate with its interval, in the unit that fits, for people.
pub fn with_unit(estimate: &Estimate, unit: MetricUnit, stat: Stat) -> String {
    format_estimate(estimate, formatter(unit, stat))
}

/// A name from the scenario, escaped so that spreadsheets do not run it as a formula.
pub(crate) fn csv_text(name: &str) -> String {
    if matches!(
        name.as_bytes(),
        [b'=' | b'+' | b'-' | b'@' | b'\t' | b'\r' | b'\'', ..]
    ) {
        format!("'{name}")
    } else {
        name.to_owned()
    }
}

/// Two names as one; either may be empty.
pub(crate) fn join_names(name: &str, detail: &str) -> String {
    let separator = if name.is_empty() || detail.is_empty() {
        ""
    } else {
        " · "
    };
    format!("{name}{separator}{detail}")
}

/// The text with a capital first letter.
pub(crate) fn capitalised(text: &str) -> String {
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
        assert_eq!(percent(0.12345), "12.3 %");
        assert_eq!(
            [0.0, 0.5, 12.345, 999.7, 2_592_000.0, -151_609.3].map(dollars),
            [
                "0 USD",
                "0.5 USD",
                "12.3 USD",
                "1,000 USD",
                "2,592,000 USD",
                "-151,609 USD"
            ]
        );
        assert_eq!(
            [0.0, 999.0, 1_500_000.0].map(bytes),
            ["0 B", "999 B", "1.5 MB"]
        );
        assert_eq!(
            formatter(MetricUnit::BytesPerSecond, Stat::Rate)(250_000.0),
            "250 kB/s"
        );
        assert_eq!(
            formatter(MetricUnit::PerSecond, Stat::Rate)(21.825),
            "21.8 /s"
        );
        assert_eq!(percent(0.99999), "99.999 %");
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

    /// The script of the page uses the same formats (`tests/it/browser/numbers.rs`).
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
            assert_eq!(
                format_estimate(
                    &Estimate {
                        value,
                        interval,
                        trials: 2,
                        n: 2
                    },
                    format_value
                ),
                text,
                "{line}"
            );
        }
    }
}
