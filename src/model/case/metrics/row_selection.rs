//! Filters for the rows of `summary.csv`.

use super::{MetricDefinition, OpLabel, Stat};

/// The value of [`RowSelection::location`] that selects one row for each location.
pub const EACH_LOCATION: &str = "each";

/// A filter for the rows of `summary.csv`.
#[derive(Clone, PartialEq, Debug)]
pub struct RowSelection {
    /// The metric of all selected rows.
    pub metric: &'static MetricDefinition,
    /// The name of a namespace, or `*` for the rows of all namespaces together; any if `None`.
    pub namespace: Option<String>,
    /// The name of a location. `None` selects the row for all locations together, and
    /// [`EACH_LOCATION`] selects one row for each location.
    pub location: Option<String>,
    /// One of [`MetricDefinition::ops`]; all of them if `None`.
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
