//! Parses numbers, durations, and timestamps from measurement tools, rejecting negative, infinite,
//! and NaN values.

use edgelag_base::parse_measured_nanos;
use edgelag_model::workload::parse_date_time;

use super::SkipReason;

/// Time units in nanoseconds.
pub(crate) const MICROSECOND: f64 = 1e3;
pub(crate) const MILLISECOND: f64 = 1e6;
pub(crate) const SECOND: f64 = 1e9;

/// Upper bound on counts, sizes, and nanosecond durations, which keeps their sums finite.
const MAX_NUMBER: f64 = 1e16;

/// Returns whether `number` is in range for a count, size, or nanosecond duration.
pub(crate) fn is_amount(number: f64) -> bool {
    (0.0..=MAX_NUMBER).contains(&number)
}

/// Parses a unitless number such as `12` or `0.5`.
pub(crate) fn parse_amount(text: &str) -> Result<f64, SkipReason> {
    match text.parse() {
        Ok(number) if is_amount(number) => Ok(number),
        _ => Err(SkipReason::invalid(text, "a number")),
    }
}

/// Parses a duration such as `13 ms` into nanoseconds. A bare number is multiplied by `unit`, the
/// default unit in nanoseconds.
pub(crate) fn duration(text: &str, unit: f64) -> Result<f64, SkipReason> {
    let nanos = match text.parse::<f64>() {
        Ok(number) => Some(number * unit),
        Err(_) => parse_measured_nanos(text, unit),
    };
    nanos
        .filter(|&nanos| is_amount(nanos))
        .ok_or_else(|| SkipReason::invalid(text, "a time"))
}

/// Parses a date-time or numeric timestamp into seconds since the Unix epoch.
pub(crate) fn timestamp(text: &str) -> Result<f64, SkipReason> {
    if let Ok(number) = text.parse() {
        return unix_seconds(number);
    }
    match parse_date_time(text.as_bytes()) {
        Some(nanos) => Ok(nanos_to_seconds(nanos)),
        None => Err(SkipReason::invalid(text, "a date")),
    }
}

/// Converts a Unix timestamp in seconds, milliseconds, microseconds, or nanoseconds to seconds. The
/// unit is inferred from the magnitude, which is unambiguous for the years 1974 to 5138.
pub(crate) fn unix_seconds(number: f64) -> Result<f64, SkipReason> {
    const MAX_SECONDS: f64 = 1e11;

    [1.0, 1e3, 1e6, 1e9]
        .into_iter()
        .map(|per_second| number / per_second)
        .find(|seconds| (0.0..MAX_SECONDS).contains(seconds))
        .ok_or_else(|| SkipReason::invalid(&number.to_string(), "a date"))
}

/// Converts nanoseconds to seconds, keeping whole seconds exact. A direct cast would round, because
/// `f64` can't represent every nanosecond Unix timestamp.
pub(crate) fn nanos_to_seconds(nanos: u64) -> f64 {
    (nanos / 1_000_000_000) as f64 + (nanos % 1_000_000_000) as f64 / SECOND
}

/// Rounds `number` to three significant digits.
pub(crate) fn rounded(number: f64) -> f64 {
    format!("{number:.2e}").parse().unwrap_or(number)
}

/// Returns the median (the upper one for an even count), or `None` if `values` is empty.
pub(crate) fn median(mut values: Vec<f64>) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

pub(crate) struct Averages {
    pub(crate) mean: f64,
    pub(crate) median: f64,
}

/// Returns the mean and median if they differ by more than 10%, which suggests outliers.
pub(crate) fn mean_far_from_median(values: &[f64]) -> Option<Averages> {
    const MAX_RELATIVE_DIFFERENCE: f64 = 0.1;

    let median = median(values.to_vec())?;
    let mean = values.iter().sum::<f64>() / values.len() as f64;
    ((mean - median).abs() > MAX_RELATIVE_DIFFERENCE * median).then_some(Averages { mean, median })
}
