//! Gates and objectives: what the results must meet, and what is optimised.

use super::{Metric, OpLabel, Stat};

/// A gate: a condition that the results must meet. It compares each selected row with a bound.
#[derive(Clone, PartialEq, Debug)]
pub struct GateCondition {
    /// The gate as the scenario writes it, with a single space for each run of spaces and line
    /// breaks.
    pub text: String,
    /// The left side of the comparison.
    pub rows: RowSelection,
    /// How the value of a row must compare with the bound.
    pub operator: GateOperator,
    /// The right side of the comparison, in the unit of the metric.
    pub bound: f64,
}

/// How a gate compares a value with its bound.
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
    /// `==`: demands that an event never occurred, or that it always occurred.
    Equal,
}

/// The value of [`RowSelection::location`] that selects one row for each location.
pub const EACH_LOCATION: &str = "each";

/// A filter for the rows of `summary.csv`.
#[derive(Clone, PartialEq, Debug)]
pub struct RowSelection {
    /// The metric of all selected rows.
    pub metric: &'static Metric,
    /// The name of a namespace, or `*` for the rows of all namespaces together; any if `None`.
    pub namespace: Option<String>,
    /// The name of a location. `None` selects the row for all locations together, and
    /// [`EACH_LOCATION`] selects one row for each location.
    pub location: Option<String>,
    /// One of [`Metric::ops`]; all of them if `None`.
    pub op: Option<OpLabel>,
    /// A statistic of the metric, such as `p99` or `rate`.
    pub stat: Stat,
}

impl RowSelection {
    /// The location, if a single one is selected.
    pub fn single_location(&self) -> Option<&str> {
        self.location
            .as_deref()
            .filter(|name| *name != EACH_LOCATION)
    }
}

/// The precision at which a run stops adding trials.
#[derive(Clone, PartialEq, Debug)]
pub struct Precision {
    /// The rows whose confidence intervals count; the headline figures if `None`.
    pub rows: Option<RowSelection>,
    /// The greatest half-width of an interval.
    pub half_width: f64,
    /// Whether `half_width` is relative to the value; otherwise it has the unit of the metric.
    pub is_relative: bool,
}

/// What `edgelag solve` optimises.
#[derive(Clone, PartialEq, Debug)]
pub struct Objective {
    /// The objective as the scenario writes it.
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
