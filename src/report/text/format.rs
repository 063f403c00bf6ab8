//! CSV cell formatting. See `numbers.rs` for human-readable numbers.

/// A function that formats a value, including its unit, if any.
pub(crate) type NumberFormat = fn(f64) -> String;

/// Formats a CSV number with nine significant digits. A finite number never has an exponent, and
/// uses `.` as the decimal point in every locale.
pub(crate) fn csv_number(value: f64) -> String {
    csv_rounded(value, 9)
}

/// Formats a CSV number with six significant digits, for large tables that need less precision.
pub(crate) fn csv_number_short(value: f64) -> String {
    csv_rounded(value, 6)
}

/// Formats seconds with nanosecond precision, so the bucket bounds for cumulative counts stay
/// exact.
pub(crate) fn csv_instant(seconds: f64) -> String {
    ((seconds * 1e9).round() / 1e9).to_string()
}

/// Escapes a user-supplied name so that spreadsheets don't evaluate it as a formula (CSV
/// injection).
pub fn csv_text(name: &str) -> String {
    if name.starts_with(['=', '+', '-', '@', '\t', '\r', '\'']) {
        format!("'{name}")
    } else {
        name.to_owned()
    }
}

/// Formats `value` with `digits` significant digits, or with 12 if it would otherwise round to 1.
/// This keeps a ratio such as 0.9999999 from reading as 100%.
fn csv_rounded(value: f64, digits: usize) -> String {
    const DIGITS_NEAR_ONE: usize = 12;

    // Parsers round this up to infinity. DuckDB takes `inf` for a date, and then the column for text.
    if value.is_infinite() {
        return format!("{}e999", value.signum());
    }

    // Fast path: small integer counts are common and need no rounding.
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

/// Returns `text` with its first character in uppercase.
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
    fn rounds_to_significant_digits() {
        assert_eq!(csv_number(0.1 + 0.2), "0.3");
        assert_eq!(csv_number(1.0), "1");
        assert_eq!(csv_number_short(123_456.789), "123457");
        assert_eq!(csv_number_short(1.0 / 3.0), "0.333333");
    }

    #[test]
    fn infinity_is_written_as_a_number() {
        for (value, text) in [(f64::INFINITY, "1e999"), (f64::NEG_INFINITY, "-1e999")] {
            assert_eq!(csv_number(value), text);
            assert_eq!(text.parse(), Ok(value));
        }
    }

    /// Rounding must not hide a failure rate of one in ten million.
    #[test]
    fn values_near_one_keep_extra_digits() {
        assert_eq!(
            [csv_number_short(0.999_999_9), csv_number(1.0 - 1e-10)],
            ["0.9999999", "0.9999999999"]
        );
        assert_eq!(
            [csv_number_short(0.999_99), csv_number_short(1.000_000_1)],
            ["0.99999", "1.0000001"]
        );
    }
}
