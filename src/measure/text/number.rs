//! Numbers as measuring tools write them. None is negative, infinite or NaN.

use edgelag_base::parse_measured_nanos;
use edgelag_model::workload::parse_date_time;

use super::SkipReason;

/// Units of time, in nanoseconds.
pub(crate) const MICROSECOND: f64 = 1e3;
pub(crate) const MILLISECOND: f64 = 1e6;
pub(crate) const SECOND: f64 = 1e9;

/// No count, size or duration in nanoseconds is larger. The bound keeps all sums finite.
const MAX_NUMBER: f64 = 1e16;

/// Whether a number can be a count, a size or a duration in nanoseconds.
pub(crate) fn is_amount(number: f64) -> bool {
    (0.0..=MAX_NUMBER).contains(&number)
}

/// A plain number, such as `12` or `0.5`.
pub(crate) fn parse_amount(text: &str) -> Result<f64, SkipReason> {
    match text.parse() {
        Ok(number) if is_amount(number) => Ok(number),
        _ => Err(SkipReason::invalid(text, "a number")),
    }
}

/// A duration in nanoseconds, such as `13 ms`. A bare number counts in `unit` nanoseconds.
pub(crate) fn duration(text: &str, unit: f64) -> Result<f64, SkipReason> {
    let nanos = match text.parse::<f64>() {
        Ok(number) => Some(number * unit),
        Err(_) => parse_measured_nanos(text, unit),
    };
    nanos
        .filter(|&nanos| is_amount(nanos))
        .ok_or_else(|| SkipReason::invalid(text, "a time"))
}

/// Seconds since 1970, from a date with a time or from a number.
pub(crate) fn timestamp(text: &str) -> Result<f64, SkipReason> {
    if let Ok(number) = text.parse() {
        return unix_seconds(number);
    }
    match parse_date_time(text.as_bytes()) {
        Some(nanos) => Ok(nanos_to_seconds(nanos)),
        None => Err(SkipReason::invalid(text, "a date")),
    }
}

/// Seconds since 1970, from seconds, milliseconds, microseconds or nanoseconds since then. The size
/// of the number shows its unit, for all dates from 1974 to 5138.
pub(crate) fn unix_seconds(number: f64) -> Result<f64, SkipReason> {
    const MAX_SECONDS: f64 = 1e11;

    [1.0, 1e3, 1e6, 1e9]
        .into_iter()
        .map(|per_second| number / per_second)
        .find(|seconds| (0.0..MAX_SECONDS).contains(seconds))
        .ok_or_else(|| SkipReason::invalid(&number.to_string(), "a date"))
}

/// Whole seconds stay whole, although a float cannot hold all nanoseconds since 1970.
pub(crate) fn nanos_to_seconds(nanos: u64) -> f64 {
    (nanos / 1_000_000_000) as f64 + (nanos % 1_000_000_000) as f64 / SECOND
}

/// The number with three significant digits.
pub(crate) fn rounded(number: f64) -> f64 {
    format!("{number:.2e}").parse().unwrap_or(number)
}

/// The upper one of two middle values; `None` without any.
pub(crate) fn median(mut values: Vec<f64>) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

/// The mean and the median of some values.
pub(crate) struct Averages {
    pub(crate) mean: f64,
    pub(crate) median: f64,
}

/// Both averages, if a few extreme values have moved the mean away from the median.
pub(crate) fn mean_far_from_median(values: &[f64]) -> Option<Averages> {
    const MAX_RELATIVE_DIFFERENCE: f64 = 0.1;

    let median = median(values.to_vec())?;
    let mean = values.iter().sum::<f64>() / values.len() as f64;
    ((mean - median).abs() > MAX_RELATIVE_DIFFERENCE * median).then_some(Averages { mean, median })
}
