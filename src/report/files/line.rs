//! One line of a CSV table, built cell by cell.

use std::fmt::Display;

use edgelag_experiment::Scope;
use edgelag_model::case::{MetricKey, Unit};
use edgelag_stats::Estimate;

use crate::text::format::{NumberFormat, csv_number, csv_text};

/// The cells of a line. Each method appends to them.
#[derive(Clone, Default)]
pub(super) struct Line {
    cells: Vec<String>,
}

impl Line {
    /// Starts with the two columns with which most tables begin.
    pub(super) fn for_case(scenario: &str, case: &str) -> Line {
        Line::default().name(scenario).name(case)
    }

    /// A text that a user has chosen, which spreadsheets must not run as a formula.
    pub(super) fn name(self, name: &str) -> Line {
        self.cell(csv_text(name))
    }

    /// An integer, or one of edgelag's own words.
    pub(super) fn plain(self, value: impl Display) -> Line {
        self.cell(value.to_string())
    }

    /// Like [`Line::plain`], with an empty cell for `None`.
    pub(super) fn optional(self, value: Option<impl Display>) -> Line {
        match value {
            Some(value) => self.plain(value),
            None => self.cell(String::new()),
        }
    }

    pub(super) fn number(self, value: f64) -> Line {
        self.cell(csv_number(value))
    }

    pub(super) fn optional_number(self, value: Option<f64>) -> Line {
        self.optional(value.map(csv_number))
    }

    /// The columns `namespace` and `location`.
    pub(super) fn scope(self, scope: &Scope) -> Line {
        self.name(scope.namespace_or_star())
            .name(scope.location_or_star())
    }

    /// The columns `op`, `metric` and `stat`.
    pub(super) fn measure(self, measure: MetricKey) -> Line {
        let [op, metric, stat] = measure.names();
        self.plain(op).plain(metric).plain(stat)
    }

    /// The two ends of an interval; empty cells without one.
    pub(super) fn interval(self, interval: Option<(f64, f64)>, format: NumberFormat) -> Line {
        self.optional(interval.map(|(low, _)| format(low)))
            .optional(interval.map(|(_, high)| format(high)))
    }

    /// The value, its interval, and the numbers of trials and of items behind it.
    pub(super) fn estimate(self, estimate: &Estimate, format: NumberFormat) -> Line {
        self.cell(format(estimate.value))
            .uncertainty(estimate, format)
    }

    /// Like [`Line::estimate`], with the unit after the value.
    pub(super) fn estimate_with_unit(
        self,
        estimate: &Estimate,
        unit: Unit,
        format: NumberFormat,
    ) -> Line {
        self.cell(format(estimate.value))
            .plain(unit.name())
            .uncertainty(estimate, format)
    }

    fn uncertainty(self, estimate: &Estimate, format: NumberFormat) -> Line {
        self.interval(estimate.interval, format)
            .plain(estimate.trials)
            .plain(estimate.n)
    }

    fn cell(mut self, text: String) -> Line {
        self.cells.push(text);
        self
    }
}

impl IntoIterator for Line {
    type Item = String;
    type IntoIter = std::vec::IntoIter<String>;

    fn into_iter(self) -> Self::IntoIter {
        self.cells.into_iter()
    }
}
