//! Formats numbers for display, rounded to a few significant digits and scaled to a convenient
//! unit.

use edgelag_experiment::{Bound, MAX_EXTRA_DIGITS, MetricValue, MissingReason, Rounded};
use edgelag_model::case::{MetricKey, Operator, Threshold, Unit};
use edgelag_stats::IntervalEstimate;

/// Prefix for a duration that is only a lower bound.
pub(crate) const AT_LEAST: &str = "≥";
/// Prefix for a value with a very wide confidence interval.
pub const UNCERTAIN: &str = "~";
/// Placeholder for a metric that the case doesn't simulate.
pub(crate) const NOT_SIMULATED: &str = "n/a";

/// Formats a metric value with its unit, such as `4.8 ms`.
pub fn amount(metric: MetricKey, value: f64) -> String {
    amount_with_digits(metric, value, 0)
}

pub(crate) fn amount_with_digits(metric: MetricKey, value: f64, extra_digits: u8) -> String {
    with_unit(
        Rounded::from_metric(metric, value, extra_digits),
        metric.unit(),
    )
}

/// Formats a unitless number.
pub(crate) fn number(value: f64) -> String {
    with_unit(Rounded::new(Unit::Count, value, 0), Unit::Count)
}

/// Formats a fraction between 0 and 1 as a percentage.
pub fn percent(fraction: f64) -> String {
    with_unit(Rounded::new(Unit::Fraction, fraction, 0), Unit::Fraction)
}

/// Formats a measured duration, such as `4.8 ms`.
pub fn seconds(value: f64) -> String {
    with_unit(Rounded::new(Unit::Seconds, value, 0), Unit::Seconds)
}

/// Formats a duration that has no sampling error, with up to three significant digits.
pub fn exact_time(value: f64) -> String {
    if Rounded::new(Unit::Seconds, value, 1).number >= 100.0 {
        seconds(value)
    } else {
        precise(Unit::Seconds, value)
    }
}

/// Formats a value with one more digit than summaries show.
pub fn precise(unit: Unit, value: f64) -> String {
    with_unit(Rounded::new(unit, value, 1), unit)
}

/// Formats an estimate with its confidence interval, such as `12.3 ms (11.9–12.7 ms)`.
pub fn format_estimate(estimate: &IntervalEstimate, unit: Unit) -> String {
    let text = precise(unit, estimate.value);
    let interval = match estimate.interval {
        None | Some((f64::INFINITY, _)) => return text,
        Some(_) if estimate.is_lower_bound() => return format!("at least {text}"),
        Some((low, f64::INFINITY)) => format!("> {}", precise(unit, low)),
        Some((low, high)) => range(&precise(unit, low), &precise(unit, high)),
    };

    if interval == text {
        text
    } else {
        format!("{text} ({interval})")
    }
}

/// Formats a metric value, prefixed with `≥` if it's a finite lower bound with no known upper
/// bound.
pub fn format_metric_value(metric: MetricKey, value: &MetricValue, extra_digits: u8) -> String {
    if metric == MetricKey::RECOVERY && value.range().0.is_infinite() {
        return NO_RECOVERY.to_owned();
    }

    let text = amount_with_digits(metric, value.value(), extra_digits);
    if value.is_lower_bound && value.is_unbounded() && value.value().is_finite() {
        return format!("{AT_LEAST}{text}");
    }
    text
}

/// The recovery time of a system that has reached a bad state that it can't leave.
const NO_RECOVERY: &str = "does not recover";

/// Placeholder for a value that exists but can't be computed, such as a cost with no price.
pub(crate) const UNKNOWN: &str = "unknown";

/// Returns the table placeholder for a missing value.
pub(crate) fn missing_text(reason: MissingReason) -> &'static str {
    match reason {
        MissingReason::NotSimulated => NOT_SIMULATED,
        MissingReason::NoPrice => UNKNOWN,
        MissingReason::Untested(_) => "untested",
        MissingReason::NoResponses => "all failed",
        MissingReason::Overloaded => "overloaded",
    }
}

/// Returns true if `value` is noisy enough to need the `~` marker in tables that omit confidence
/// intervals. Negligible values, lower bounds, and maxima are never marked.
pub(crate) fn is_uncertain(metric: MetricKey, value: &MetricValue) -> bool {
    let estimate = value.value();
    let is_wide = |(low, high): (f64, f64)| high > metric.floor() && high - low > estimate;
    // A percentile of a bimodal distribution, or a rate near 100%, can sit at one end of its
    // confidence interval, so the width alone understates the error.
    let may_be_far_lower = |(low, _)| estimate > metric.floor() && low < estimate / 2.0;

    let shows_digits = estimate > 0.0
        && estimate.is_finite()
        && Rounded::from_metric(metric, estimate, 0).bound.is_none();
    shows_digits
        && !value.is_lower_bound
        && !metric.is_maximum()
        && (value.estimate.interval.is_some_and(is_wide)
            || value.confidence_interval().is_some_and(may_be_far_lower))
}

/// Formats a value's confidence interval, such as `24–26%`, or `≥300 ms` if it is one-sided.
/// Returns an empty string if the value is a maximum or lower bound, if it has no interval, or if
/// both ends round to the same number.
pub fn interval(metric: MetricKey, value: &MetricValue) -> String {
    interval_with_digits(metric, value, 0)
}

/// Formats a confidence interval like [`interval`], with `extra_digits` more digits.
pub(crate) fn interval_with_digits(
    metric: MetricKey,
    value: &MetricValue,
    extra_digits: u8,
) -> String {
    let Some((low, high)) = value.confidence_interval() else {
        return String::new();
    };
    if value.is_lower_bound || metric.is_maximum() {
        return String::new();
    }
    if high.is_infinite() {
        // A negligible lower bound says nothing about the value.
        if low <= metric.floor() {
            return String::new();
        }
        let low = amount_with_digits(metric, low, extra_digits);
        return format!("{AT_LEAST}{low}");
    }

    let [low, high] =
        [low.max(0.0), high].map(|bound| amount_with_digits(metric, bound, extra_digits));
    if low == high {
        return String::new();
    }
    range(&low, &high)
}

/// Joins two formatted values into a range, printing a shared unit only once, as in `243–253 ms`.
/// Equal values collapse into one.
pub(crate) fn range(low: &str, high: &str) -> String {
    // An upper bound such as `<0.01%` already covers everything down to zero.
    if low == high || high.starts_with('<') {
        return high.to_owned();
    }

    let is_digit = |c: char| c.is_ascii_digit() || c == '.' || c == ',';
    let high_digits = high.trim_start_matches('$');
    let unit = high_digits.trim_start_matches(is_digit);
    match low.strip_suffix(unit) {
        Some(low) if low.trim_start_matches('$').chars().all(is_digit) => {
            format!("{low}–{high_digits}")
        }
        _ => format!("{low} to {high}"),
    }
}

/// Formats a threshold's operator and limit, such as `< 5 s`.
pub fn limit(threshold: &Threshold) -> String {
    let unit = threshold.selector.metric.unit();
    let limit = with_unit(Rounded::new(unit, threshold.limit, MAX_EXTRA_DIGITS), unit);
    match threshold.operator {
        Operator::Equal => limit,
        Operator::Less => format!("< {limit}"),
        Operator::LessOrEqual => format!("≤ {limit}"),
        Operator::Greater => format!("> {limit}"),
        Operator::GreaterOrEqual => format!("≥ {limit}"),
    }
}

fn with_unit(rounded: Rounded, unit: Unit) -> String {
    if rounded.number.is_infinite() {
        let word = if unit == Unit::Seconds {
            "no end seen"
        } else {
            "infinite"
        };
        return word.to_owned();
    }

    let bound = match rounded.bound {
        Some(Bound::Below) => "<",
        Some(Bound::Above) => ">",
        None => "",
    };
    let digits = with_separators(rounded.number);
    let suffix = rounded.scale.suffix;
    match unit {
        Unit::Dollars => format!("${digits}"),
        Unit::BytesPerSecond => format!("{digits}{suffix}/s"),
        _ => format!("{bound}{digits}{suffix}"),
    }
}

/// Formats `number` with commas as thousands separators, without rounding it.
pub fn with_separators(number: f64) -> String {
    let mut text = number.to_string();
    let first_digit = usize::from(number < 0.0);
    let mut position = text.find('.').unwrap_or(text.len());
    while position > first_digit + 3 {
        position -= 3;
        text.insert(position, ',');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks number formatting against values rounded by hand.
    #[test]
    fn rounds_to_two_digits_or_three_from_100() {
        let examples = [
            (MetricKey::STALE_RATE, 0.0, "0%"),
            (MetricKey::STALE_RATE, 0.000_04, "<0.01%"),
            (MetricKey::STALE_RATE, 0.000_87, "0.087%"),
            (MetricKey::STALE_RATE, 0.2549, "25%"),
            (MetricKey::STALE_RATE, 0.9934, "99.3%"),
            (MetricKey::STALE_RATE, 0.999_72, "99.97%"),
            (MetricKey::STALE_RATE, 0.999_99, ">99.99%"),
            (MetricKey::STALE_RATE, 1.0, "100%"),
            (MetricKey::READ_P50, 0.0, "<0.1 ms"),
            (MetricKey::READ_P50, 0.004_76, "4.8 ms"),
            (MetricKey::READ_P50, 0.0997, "100 ms"),
            (MetricKey::READ_P99, 0.1504, "150 ms"),
            (MetricKey::READ_P99, 0.9996, "1 s"),
            (MetricKey::MAX_STALENESS, 0.0, "0 s"),
            (MetricKey::MAX_STALENESS, 76.8, "77 s"),
            (MetricKey::MAX_STALENESS, 3_600.0, "60 min"),
            (MetricKey::MAX_STALENESS, 86_400.0, "24 h"),
            (MetricKey::MAX_STALENESS, 1e6, "12 days"),
            (MetricKey::MAX_STALENESS, f64::INFINITY, "no end seen"),
            (MetricKey::MONTHLY_COST, 4_268.0, "$4,270"),
            (MetricKey::MONTHLY_COST, 1_234_567.0, "$1,230,000"),
            (MetricKey::ORIGIN_REQUESTS, 0.264, "0.26/s"),
            (MetricKey::ORIGIN_REQUESTS, 0.000_035, "3/day"),
            (MetricKey::ORIGIN_REQUESTS, 0.0, "0/s"),
        ];
        for (metric, value, expected) in examples {
            assert_eq!(amount(metric, value), expected);
        }
    }

    /// `tests/browser/numbers.test.js` checks the web pages' formatter against the same samples.
    #[test]
    fn durations_match_shared_samples() {
        for line in include_str!("samples.csv").lines().skip(1) {
            let (value, text) = line.split_once(',').unwrap();
            assert_eq!(seconds(value.parse().unwrap()), text);
        }
    }

    #[test]
    fn estimate_shows_interval_unless_rounded_away() {
        for (interval, expected) in [
            ((4.5e6, 4.64e6), "4.57 MB/s (4.5–4.64 MB/s)"),
            ((4.569e6, 4.571e6), "4.57 MB/s"),
            ((4.57e6, f64::INFINITY), "at least 4.57 MB/s"),
        ] {
            let estimate = IntervalEstimate {
                interval: Some(interval),
                ..IntervalEstimate::without_interval(4.57e6, 2, 2)
            };
            assert_eq!(format_estimate(&estimate, Unit::BytesPerSecond), expected);
        }
    }

    #[test]
    fn range_prints_shared_unit_once() {
        assert_eq!(range("243 ms", "253 ms"), "243–253 ms");
        assert_eq!(range("900 ms", "1.2 s"), "900 ms to 1.2 s");
        assert_eq!(range("817/s", "874/s"), "817–874/s");
        assert_eq!(range("$318", "$330"), "$318–330");
        assert_eq!(range("0%", "<0.01%"), "<0.01%");
    }
}
