//! A builder for CSV rows.

use std::fmt::Display;

use edgelag_experiment::Scope;
use edgelag_model::case::{MetricKey, Unit};
use edgelag_stats::IntervalEstimate;

use crate::text::format::{NumberFormat, csv_number, csv_text};

/// A CSV row under construction. Each builder method appends one or more cells.
#[derive(Clone, Default)]
pub(super) struct CsvRow {
    cells: Vec<String>,
}

impl CsvRow {
    /// Starts a row with the `scenario` and `case` columns, which come first in most tables.
    pub(super) fn for_case(scenario: &str, case: &str) -> CsvRow {
        CsvRow::default().name(scenario).name(case)
    }

    /// Appends user-supplied text, escaped to prevent spreadsheet formula injection.
    pub(super) fn name(self, text: &str) -> CsvRow {
        self.cell(csv_text(text))
    }

    /// Appends a trusted value, such as an integer or a built-in name, without formula escaping.
    pub(super) fn plain(self, value: impl Display) -> CsvRow {
        self.cell(value.to_string())
    }

    /// Appends `value` without formula escaping, or an empty cell for `None`.
    pub(super) fn optional(self, value: Option<impl Display>) -> CsvRow {
        match value {
            Some(value) => self.plain(value),
            None => self.cell(String::new()),
        }
    }

    pub(super) fn number(self, value: f64) -> CsvRow {
        self.cell(csv_number(value))
    }

    pub(super) fn optional_number(self, value: Option<f64>) -> CsvRow {
        self.optional(value.map(csv_number))
    }

    /// Appends the `namespace` and `location` columns.
    pub(super) fn scope(self, scope: &Scope) -> CsvRow {
        self.name(scope.namespace_or_star())
            .name(scope.location_or_star())
    }

    /// Appends the `op`, `metric`, and `stat` columns.
    pub(super) fn metric_key(self, metric_key: MetricKey) -> CsvRow {
        let [op, metric, stat] = metric_key.names();
        self.plain(op).plain(metric).plain(stat)
    }

    /// Appends the lower and upper bounds, or two empty cells for `None`.
    pub(super) fn interval(self, interval: Option<(f64, f64)>, format: NumberFormat) -> CsvRow {
        self.optional(interval.map(|(low, _)| format(low)))
            .optional(interval.map(|(_, high)| format(high)))
    }

    /// Appends the point estimate, confidence interval, trial count, and observation count.
    pub(super) fn estimate(self, estimate: &IntervalEstimate, format: NumberFormat) -> CsvRow {
        self.cell(format(estimate.value))
            .uncertainty(estimate, format)
    }

    /// Appends the same columns as `estimate`, plus a unit column after the value.
    pub(super) fn estimate_with_unit(
        self,
        estimate: &IntervalEstimate,
        unit: Unit,
        format: NumberFormat,
    ) -> CsvRow {
        self.cell(format(estimate.value))
            .plain(unit.name())
            .uncertainty(estimate, format)
    }

    fn uncertainty(self, estimate: &IntervalEstimate, format: NumberFormat) -> CsvRow {
        self.interval(estimate.interval, format)
            .plain(estimate.trials)
            .plain(estimate.n)
    }

    fn cell(mut self, text: String) -> CsvRow {
        self.cells.push(text);
        self
    }
}

impl IntoIterator for CsvRow {
    type Item = String;
    type IntoIter = std::vec::IntoIter<String>;

    fn into_iter(self) -> Self::IntoIter {
        self.cells.into_iter()
    }
}
