//! Numeric types for chart data. Every number must be finite, because JSON can't represent
//! infinity.

use serde::{Deserialize, Serialize};

use edgelag_model::case::Unit;
use edgelag_stats::IntervalEstimate;

/// The kind of quantity that an axis measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum AxisQuantity {
    /// A fraction from 0 to 1, displayed as a percentage.
    Share,
    Seconds,
    /// A plain number whose unit appears in the title.
    Number,
}

/// A plotted value and its label, formatted the same way as in the summary.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct LabeledValue {
    /// The value to plot, or `None` if it's infinite.
    pub number: Option<f64>,
    /// Whether the value is only a lower bound.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_at_least: bool,
    /// The formatted value, such as `4.8 ms`.
    pub text: String,
    /// The formatted confidence interval, such as `4.7 to 4.8 ms`. Empty if the interval is unknown
    /// or rounds to a single value.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub interval: String,
    /// The confidence interval's endpoints. If the metric is a maximum, the interval runs from the
    /// largest observed value to an upper bound on the true maximum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bounds: Option<(f64, f64)>,
}

/// A threshold line on a chart.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Limit {
    pub(crate) at: f64,
    /// True for a lower limit, false for an upper limit.
    pub(crate) is_minimum: bool,
    /// The line's label, such as `threshold < 400 ms`.
    pub(crate) label: String,
}

/// A point on a curve, with a 95% confidence interval for `y`.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct SeriesPoint {
    pub(crate) x: f64,
    pub(crate) y: f64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) interval: Option<(f64, f64)>,
}

impl AxisQuantity {
    pub(crate) fn new(unit: Unit) -> AxisQuantity {
        match unit {
            Unit::Fraction => AxisQuantity::Share,
            Unit::Seconds => AxisQuantity::Seconds,
            _ => AxisQuantity::Number,
        }
    }
}

impl SeriesPoint {
    /// Creates a point at `x`, rounding `estimate` to chart precision.
    pub(crate) fn new(x: f64, estimate: &IntervalEstimate) -> SeriesPoint {
        SeriesPoint {
            x,
            y: round_for_chart(estimate.value),
            interval: bounds(estimate),
        }
    }
}

impl LabeledValue {
    /// Formats the value for a tooltip, appending its confidence interval if it has one.
    pub(crate) fn with_interval(&self) -> String {
        if self.interval.is_empty() {
            return self.text.clone();
        }
        format!("{} (95% CI: {})", self.text, self.interval)
    }
}

/// Returns the confidence interval rounded to chart precision, or `None` if it's missing or has no
/// upper bound.
pub(crate) fn bounds(estimate: &IntervalEstimate) -> Option<(f64, f64)> {
    let (low, high) = estimate.interval?;
    high.is_finite()
        .then(|| (round_for_chart(low), round_for_chart(high)))
}

/// Rounds to four significant digits, and maps non-finite values to zero. Extra digits wouldn't be
/// visible in a chart and would bloat `run.json`.
pub fn round_for_chart(number: f64) -> f64 {
    if !number.is_finite() {
        return 0.0;
    }
    format!("{number:.3e}").parse().unwrap_or(number)
}
