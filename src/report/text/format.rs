//! Formats CSV cells. Numbers for people are formatted in `numbers.rs`.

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
    fn rounds_to_significant_digits() {
        assert_eq!(csv_number(0.1 + 0.2), "0.3");
        assert_eq!(csv_number(1.0), "1");
        assert_eq!(csv_number_short(123_456.789), "123457");
        assert_eq!(csv_number_short(1.0 / 3.0), "0.333333");
    }

    /// One failure in ten million operations must remain visible.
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
