//! The numbers in the data of charts. JSON has no infinity, so all of them are finite.

use serde::{Deserialize, Serialize};

use edgelag_model::case::Unit;
use edgelag_stats::Estimate;

/// What the numbers of an axis mean.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Quantity {
    /// From 0 to 1, shown in percent.
    Share,
    Seconds,
    /// Its unit is in the title.
    Number,
}

/// A value that stands at its mark, in the words of the summary.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Value {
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
pub(crate) struct Sample {
    pub(crate) x: f64,
    pub(crate) y: f64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) interval: Option<(f64, f64)>,
}

impl Quantity {
    pub(crate) fn new(unit: Unit) -> Quantity {
        match unit {
            Unit::Share => Quantity::Share,
            Unit::Seconds => Quantity::Seconds,
            _ => Quantity::Number,
        }
    }
}

impl Sample {
    /// An estimate at `x`, with the digits that a chart can show.
    pub(crate) fn new(x: f64, estimate: &Estimate) -> Sample {
        Sample {
            x,
            y: for_drawing(estimate.value),
            interval: bounds(estimate),
        }
    }
}

impl Value {
    /// The text for a tooltip.
    pub(crate) fn with_interval(&self) -> String {
        if self.interval.is_empty() {
            return self.text.clone();
        }
        format!("{} (95% CI: {})", self.text, self.interval)
    }
}

/// The interval of an estimate, unless it is open.
pub(crate) fn bounds(estimate: &Estimate) -> Option<(f64, f64)> {
    let (low, high) = estimate.interval?;
    high.is_finite()
        .then(|| (for_drawing(low), for_drawing(high)))
}

/// A finite number with the four digits that a chart can show. More would only fill `run.json`.
pub fn for_drawing(number: f64) -> f64 {
    if !number.is_finite() {
        return 0.0;
    }
    format!("{number:.3e}").parse().unwrap_or(number)
}
