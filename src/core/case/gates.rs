//! Gates and objectives: what the results must meet, and what is optimised.

use crate::case::metrics::Metric;

/// A condition that the results must meet.
#[derive(Clone, PartialEq, Debug)]
pub struct GateCondition {
    /// The text, with a single space for each run of spaces and line breaks.
    pub text: String,
    /// The selected rows.
    pub rows: RowSelection,
    /// The comparison.
    pub operator: GateOperator,
    /// The bound, in the unit of the metric.
    pub bound: f64,
}

/// Stands for each location in a [`RowSelection`].
pub const EACH_LOCATION: &str = "each";

/// Selected rows of `summary.csv`.
#[derive(Clone, PartialEq, Debug)]
pub struct RowSelection {
    /// The metric.
    pub metric: &'static Metric,
    /// The namespace; all if `None`.
    pub namespace: Option<String>,
    /// The location; all together if `None`, each one on its own if it is [`EACH_LOCATION`].
    pub location: Option<String>,
    /// The operation; all that the metric is reported for if `None`.
    pub op: Option<&'static str>,
    /// The statistic.
    pub stat: &'static str,
}

impl RowSelection {
    /// The location, if a single one is selected.
    pub fn single_location(&self) -> Option<&str> {
        self.location
            .as_deref()
            .filter(|name| *name != EACH_LOCATION)
    }
}

/// The precision at which a run ends.
#[derive(Clone, PartialEq, Debug)]
pub struct Precision {
    /// The rows whose intervals count; the headline figures if `None`.
    pub rows: Option<RowSelection>,
    /// The greatest half-width of an interval: relative to the value, or in the unit of the metric.
    pub half_width: f64,
    /// Whether it is relative to the value.
    pub is_relative: bool,
}

/// The comparison of a gate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GateOperator {
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `==`: none of the observed events, or all of them.
    Equal,
}

/// The objective of `edgelag solve`.
#[derive(Clone, PartialEq, Debug)]
pub struct Objective {
    /// Its text in the scenario.
    pub text: String,
    /// The row of the summary that is optimised.
    pub rows: RowSelection,
    /// Whether it is minimised; otherwise it is maximised.
    pub minimise: bool,
}

impl Objective {
    /// `minimise` or `maximise`.
    pub fn sense(&self) -> &'static str {
        if self.minimise {
            "minimise"
        } else {
            "maximise"
        }
    }
}
