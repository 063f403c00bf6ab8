//! The numbers in the data of charts. JSON has no infinity, so all of them are finite.

use serde::{Deserialize, Serialize};

use edgelag_model::case::Unit;
use edgelag_stats::IntervalEstimate;

/// What the numbers of an axis mean.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum AxisQuantity {
    /// From 0 to 1, shown in percent.
    Share,
    Seconds,
    /// Its unit is in the title.
    Number,
}

/// A value that stands at its mark, in the words of the summary.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct LabeledValue {
    /// `None` if it is infinite.
    pub number: Option<f64>,
    /// Whether the true value may be any greater.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_at_least: bool,
    /// Such as `4.8 ms`.
    pub text: String,
    /// Such as `4.7 to 4.8 ms`; empty if the interval is unknown or within rounding.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub interval: String,
    /// The ends of that interval or, for a maximum, the value and its upper bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bounds: Option<(f64, f64)>,
}

/// The limit of a threshold.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct Limit {
    pub(crate) at: f64,
    /// Whether values must stay above it. Otherwise they must stay below.
    pub(crate) is_minimum: bool,
    /// Such as `threshold < 400 ms`.
    pub(crate) label: String,
}

/// A point of a curve, with the 95% interval of its height.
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
    /// An estimate at `x`, with the digits that a chart can show.
    pub(crate) fn new(x: f64, estimate: &IntervalEstimate) -> SeriesPoint {
        SeriesPoint {
            x,
            y: round_for_chart(estimate.value),
            interval: bounds(estimate),
        }
    }
}

impl LabeledValue {
    /// The text for a tooltip.
    pub(crate) fn with_interval(&self) -> String {
        if self.interval.is_empty() {
            return self.text.clone();
        }
        format!("{} (95% CI: {})", self.text, self.interval)
    }
}

/// The interval of an estimate, unless it is open.
pub(crate) fn bounds(estimate: &IntervalEstimate) -> Option<(f64, f64)> {
    let (low, high) = estimate.interval?;
    high.is_finite()
        .then(|| (round_for_chart(low), round_for_chart(high)))
}

/// A finite number with the four digits that a chart can show. More would only fill `run.json`.
pub fn round_for_chart(number: f64) -> f64 {
    if !number.is_finite() {
        return 0.0;
    }
    format!("{number:.3e}").parse().unwrap_or(number)
}
