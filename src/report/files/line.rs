//! One line of a CSV table, built cell by cell.

use std::fmt::Display;

use edgelag_experiment::Scope;
use edgelag_model::case::{MetricKey, Unit};
use edgelag_stats::IntervalEstimate;

use crate::text::format::{NumberFormat, csv_number, csv_text};

/// The cells of a line. Each method appends to them.
#[derive(Clone, Default)]
pub(super) struct CsvRow {
    cells: Vec<String>,
}

impl CsvRow {
    /// Starts with the two columns with which most tables begin.
    pub(super) fn for_case(scenario: &str, case: &str) -> CsvRow {
        CsvRow::default().name(scenario).name(case)
    }

    /// A text that a user has chosen, which spreadsheets must not run as a formula.
    pub(super) fn name(self, text: &str) -> CsvRow {
        self.cell(csv_text(text))
    }

    /// An integer, or one of edgelag's own words.
    pub(super) fn plain(self, value: impl Display) -> CsvRow {
        self.cell(value.to_string())
    }

    /// Like [`CsvRow::plain`], with an empty cell for `None`.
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

    /// The columns `namespace` and `location`.
    pub(super) fn scope(self, scope: &Scope) -> CsvRow {
        self.name(scope.namespace_or_star())
            .name(scope.location_or_star())
    }

    /// The columns `op`, `metric` and `stat`.
    pub(super) fn metric_key(self, metric_key: MetricKey) -> CsvRow {
        let [op, metric, stat] = metric_key.names();
        self.plain(op).plain(metric).plain(stat)
    }

    /// The two ends of an interval; empty cells without one.
    pub(super) fn interval(self, interval: Option<(f64, f64)>, format: NumberFormat) -> CsvRow {
        self.optional(interval.map(|(low, _)| format(low)))
            .optional(interval.map(|(_, high)| format(high)))
    }

    /// The value, its interval, and the numbers of trials and of items behind it.
    pub(super) fn estimate(self, estimate: &IntervalEstimate, format: NumberFormat) -> CsvRow {
        self.cell(format(estimate.value))
            .uncertainty(estimate, format)
    }

    /// Like [`CsvRow::estimate`], with the unit after the value.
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
