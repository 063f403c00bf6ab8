//! A table of the summary, as texts that are ready to be shown.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_experiment::Status;

use crate::charts::table::Gauge;
use crate::text::grid::{Cell, Grid};

/// A table whose texts are ready to be shown.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct SummaryTable {
    /// The heading above the names of the rows; may be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub corner: String,
    /// Whether each row is a case or a namespace, and each column a metric.
    pub(crate) has_cases_as_rows: bool,
    /// The columns after that of the names.
    pub columns: Vec<TableColumn>,
    /// The rows, each with a cell for each column.
    pub rows: Vec<TableRow>,
}

/// The head of a column.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TableColumn {
    /// What the column has, such as `Read latency p99`; may be empty.
    pub heading: String,
    /// The time that its values cover, such as `during the fault`; empty for the whole run.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) period: String,
    /// What the user wants of its values, such as `< 5 s` or `minimize`; may be empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) threshold: String,
    /// Whether it has words, and not values.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_text: bool,
}

/// A case or a metric with its values.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct TableRow {
    /// How it does against the thresholds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<VerdictMark>,
    /// The reader's name for the case or the metric.
    pub name: String,
    /// The values.
    pub cells: Vec<TableCell>,
}

/// A value in a table.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct TableCell {
    /// The value with its unit, such as `≥179 s`.
    pub text: String,
    /// How it does against its threshold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<VerdictMark>,
    /// Its 95% confidence interval, such as `24–26%`; empty if that is unknown or within rounding.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) interval: String,
    /// Its bar, if the table compares cases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) gauge: Option<Gauge>,
}

/// A verdict beside a name or a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VerdictMark {
    /// It passes, and is the best in the objective.
    Best,
    /// It passes all thresholds.
    Pass,
    /// It fails a threshold, is overloaded, or is not allowed.
    Fail,
    /// The trials do not show whether it passes.
    Inconclusive,
}

impl From<Status> for VerdictMark {
    fn from(status: Status) -> VerdictMark {
        match status {
            Status::Pass => VerdictMark::Pass,
            Status::Inconclusive => VerdictMark::Inconclusive,
            Status::Fail => VerdictMark::Fail,
        }
    }
}

impl VerdictMark {
    /// All marks, in the order of the legend.
    pub(super) const ALL: [VerdictMark; 4] = [
        VerdictMark::Best,
        VerdictMark::Pass,
        VerdictMark::Fail,
        VerdictMark::Inconclusive,
    ];

    /// The symbol, one column wide.
    pub(crate) fn symbol(self) -> char {
        match self {
            VerdictMark::Best => '▶',
            VerdictMark::Pass => '✓',
            VerdictMark::Fail => '✗',
            VerdictMark::Inconclusive => '?',
        }
    }

    pub(super) fn meaning(self) -> &'static str {
        match self {
            VerdictMark::Best => "best",
            VerdictMark::Pass => "passes",
            VerdictMark::Fail => "fails",
            VerdictMark::Inconclusive => "inconclusive",
        }
    }
}

impl SummaryTable {
    pub(super) fn new(columns: Vec<TableColumn>, rows: Vec<TableRow>) -> SummaryTable {
        SummaryTable {
            columns,
            rows,
            ..SummaryTable::default()
        }
    }

    /// The table as plain cells, with one row of headings.
    pub fn to_grid(&self) -> Grid {
        let line = |name: String, cells: Vec<String>| {
            [vec![name], cells]
                .concat()
                .into_iter()
                .map(Cell::from)
                .collect()
        };
        let headings = self.columns.iter().map(TableColumn::full_heading);

        let mut rows = vec![line(self.corner.clone(), headings.collect())];
        for row in &self.rows {
            let cells = row.cells.iter().map(TableCell::marked_text);
            rows.push(line(row.marked_name(), cells.collect()));
        }
        Grid::new(rows)
    }

    /// The names of the rows, and only these columns.
    pub(crate) fn select(&self, columns: Range<usize>) -> SummaryTable {
        self.filter_columns(|column| columns.contains(&column))
    }

    pub(super) fn without_empty_columns(self) -> SummaryTable {
        self.filter_columns(|column| self.cells(column).any(|cell| !cell.text.is_empty()))
    }

    /// The cells of a column. A table that was read from a file may lack some.
    pub(crate) fn cells(&self, column: usize) -> impl Iterator<Item = &TableCell> {
        self.rows
            .iter()
            .filter_map(move |row| row.cells.get(column))
    }

    fn filter_columns(&self, keep: impl Fn(usize) -> bool) -> SummaryTable {
        let indices: Vec<usize> = (0..self.columns.len())
            .filter(|&index| keep(index))
            .collect();
        let rows = self.rows.iter().map(|row| TableRow {
            mark: row.mark,
            name: row.name.clone(),
            cells: indices
                .iter()
                .filter_map(|&index| row.cells.get(index).cloned())
                .collect(),
        });

        SummaryTable {
            corner: self.corner.clone(),
            has_cases_as_rows: self.has_cases_as_rows,
            columns: indices
                .iter()
                .map(|&index| self.columns[index].clone())
                .collect(),
            rows: rows.collect(),
        }
    }
}

impl TableColumn {
    pub(super) fn titled(heading: impl Into<String>) -> TableColumn {
        TableColumn {
            heading: heading.into(),
            ..TableColumn::default()
        }
    }

    pub(super) fn for_text(heading: &str) -> TableColumn {
        TableColumn {
            is_text: true,
            ..TableColumn::titled(heading)
        }
    }

    /// The heading with the period and the threshold, for formats that have one row of headings.
    pub fn full_heading(&self) -> String {
        let mut text = self.heading.clone();
        if !self.period.is_empty() {
            text = format!("{text} {}", self.period);
        }
        if !self.threshold.is_empty() {
            text = format!("{text} ({})", self.threshold);
        }
        text
    }
}

impl TableRow {
    /// The name after its mark.
    pub fn marked_name(&self) -> String {
        match self.mark {
            Some(mark) => format!("{} {}", mark.symbol(), self.name),
            None => self.name.clone(),
        }
    }
}

impl TableCell {
    pub(super) fn plain(text: String) -> TableCell {
        TableCell {
            text,
            ..TableCell::default()
        }
    }

    /// The value before its mark.
    pub fn marked_text(&self) -> String {
        match self.mark {
            Some(mark) => format!("{} {}", self.text, mark.symbol()),
            None => self.text.clone(),
        }
    }
}
