//! Rounds metric values to their displayed precision. For example, 12.1 ms and 12.4 ms both print
//! as 12 ms.
//!
//! The display resolution also affects decisions: two values that are both below `RESOLUTION` count
//! as a tie.

use edgelag_base::math::{log10, pow};
use edgelag_model::case::{MetricKey, MetricName, Unit};

/// The smallest fraction or duration displayed by default: 0.01% or 0.1 ms.
pub(super) const RESOLUTION: f64 = 1e-4;
/// Fractions above this cutoff get extra digits, so 99.95% doesn't round to 100%.
const NINES_CUTOFF: f64 = 0.99;
/// The maximum number of extra digits shown to distinguish a value from a threshold.
pub const MAX_EXTRA_DIGITS: u8 = 3;

/// A value scaled to a readable unit and rounded, typically to two significant digits (three at 100
/// and above).
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Rounded {
    /// The rounded value, in units of `scale`.
    pub number: f64,
    /// Set if `number` is only a bound because the value is too close to 0 or 100%, as in `<0.01%`.
    pub bound: Option<Bound>,
    pub scale: UnitScale,
}

/// The direction of a displayed bound, such as `<0.01%` or `>99.99%`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Bound {
    /// The actual value is less than the displayed number.
    Below,
    /// The actual value is greater than the displayed number.
    Above,
}

/// A display unit, such as milliseconds or megabytes.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct UnitScale {
    /// The unit suffix, including any leading space.
    pub suffix: &'static str,
    /// The conversion factor to base units, such as 0.001 for milliseconds.
    pub size: f64,
    /// The smallest value that uses this scale, in base units.
    min_value: f64,
}

impl UnitScale {
    const TIMES: [UnitScale; 5] = [
        UnitScale::new(" ms", 1e-3, 0.0),
        UnitScale::new(" s", 1.0, 0.9995),
        UnitScale::new(" min", 60.0, 600.0),
        UnitScale::new(" h", 3_600.0, 7_200.0),
        UnitScale::new(" days", 86_400.0, 172_800.0),
    ];
    const RATES: [UnitScale; 4] = [
        UnitScale::new("/day", 1.0 / 86_400.0, 0.0),
        UnitScale::new("/h", 1.0 / 3_600.0, 0.99 / 3_600.0),
        UnitScale::new("/min", 1.0 / 60.0, 0.99 / 60.0),
        UnitScale::new("/s", 1.0, 0.99),
    ];
    const BYTES: [UnitScale; 5] = [
        UnitScale::new(" B", 1.0, 0.0),
        UnitScale::new(" kB", 1e3, 999.5),
        UnitScale::new(" MB", 1e6, 999.5e3),
        UnitScale::new(" GB", 1e9, 999.5e6),
        UnitScale::new(" TB", 1e12, 999.5e9),
    ];
    const PERCENT: UnitScale = UnitScale::new("%", 0.01, 0.0);
    const PLAIN: UnitScale = UnitScale::new("", 1.0, 0.0);

    const fn new(suffix: &'static str, size: f64, min_value: f64) -> UnitScale {
        UnitScale {
            suffix,
            size,
            min_value,
        }
    }

    /// Picks the most readable scale for `value`. Zero gets the same scale as 1.
    pub fn for_value(unit: Unit, value: f64) -> UnitScale {
        let scales: &[UnitScale] = match unit {
            Unit::Seconds => &UnitScale::TIMES,
            Unit::PerSecond => &UnitScale::RATES,
            Unit::Bytes | Unit::BytesPerSecond => &UnitScale::BYTES,
            Unit::Fraction => return UnitScale::PERCENT,
            Unit::Count | Unit::Dollars => return UnitScale::PLAIN,
        };

        let magnitude = if value == 0.0 { 1.0 } else { value.abs() };
        let largest = scales.iter().rfind(|scale| magnitude >= scale.min_value);
        *largest.unwrap_or(&scales[0])
    }
}

impl Rounded {
    /// Rounds a metric value for display. If `extra_digits` is nonzero, tiny values appear as
    /// numbers rather than, say, `<0.1 ms`.
    pub fn from_metric(metric: MetricKey, value: f64, extra_digits: u8) -> Rounded {
        // Show zero latency as `<0.1 ms`. It's only zero because the model ignores delays within a
        // location.
        let is_latency = matches!(metric.name, MetricName::FlowTime | MetricName::Latency);
        if is_latency && value == 0.0 {
            return Rounded::new(Unit::Seconds, f64::MIN_POSITIVE, 0);
        }
        Rounded::new(metric.unit(), value, extra_digits)
    }

    /// Rounds `value` for display. Expects base units, such as seconds or a fraction from 0 to 1.
    pub fn new(unit: Unit, value: f64, extra_digits: u8) -> Rounded {
        let is_too_small = |value: f64| extra_digits == 0 && value > 0.0 && value < RESOLUTION;
        let has_resolution = matches!(unit, Unit::Fraction | Unit::Seconds);
        if has_resolution && is_too_small(value) {
            return Rounded {
                bound: Some(Bound::Below),
                ..Rounded::new(unit, RESOLUTION, 1)
            };
        }
        if unit == Unit::Fraction && is_too_small(1.0 - value) {
            return Rounded {
                bound: Some(Bound::Above),
                ..Rounded::new(unit, 1.0 - RESOLUTION, 1)
            };
        }

        let scale = match unit {
            // Keep rates in `/s` down to 0.01, since a common unit makes them easier to compare.
            Unit::PerSecond if value >= 0.01 => UnitScale::for_value(unit, 1.0),
            _ => UnitScale::for_value(unit, value),
        };
        let number = match unit {
            Unit::Fraction if value > NINES_CUTOFF && value < 1.0 => {
                let decimals = decimal_places(100.0 - 100.0 * value, extra_digits) - 1;
                round_to(100.0 * value, decimals)
            }
            Unit::Fraction => round(100.0 * value, extra_digits),
            _ => round(value / scale.size, extra_digits),
        };
        Rounded {
            number,
            bound: None,
            scale,
        }
    }
}

/// Returns the number of extra digits needed for `value` and `limit` to print differently, or 0 if
/// `MAX_EXTRA_DIGITS` isn't enough.
pub fn digits_to_distinguish(metric: MetricKey, value: f64, limit: f64) -> u8 {
    let differ_with = |&digits: &u8| {
        Rounded::from_metric(metric, value, digits) != Rounded::from_metric(metric, limit, digits)
    };
    (0..=MAX_EXTRA_DIGITS).find(differ_with).unwrap_or(0)
}

fn round(number: f64, extra_digits: u8) -> f64 {
    if number == 0.0 || !number.is_finite() {
        return number;
    }
    round_to(number, decimal_places(number, extra_digits))
}

/// Returns the number of decimal places to keep. A negative result rounds to tens, hundreds, and so
/// on.
fn decimal_places(number: f64, extra_digits: u8) -> i32 {
    let digits = if number.abs() >= 100.0 { 3 } else { 2 };
    let exponent = log10(number.abs()).floor() as i32;
    digits + i32::from(extra_digits) - 1 - exponent
}

fn round_to(number: f64, decimals: i32) -> f64 {
    // Avoid negative powers of ten, which aren't exact in floating point.
    let scale = pow(10.0, f64::from(decimals.abs()));
    if decimals >= 0 {
        (number * scale).round() / scale
    } else {
        (number / scale).round() * scale
    }
}
