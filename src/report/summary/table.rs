//! The table model shared by the summary's output formats.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use edgelag_experiment::Status;

use crate::charts::table::Gauge;
use crate::text::grid::{Cell, Grid};

/// A table of preformatted strings.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct SummaryTable {
    /// The top-left heading, above the row names. May be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub corner: String,
    /// True if rows are cases or namespaces and columns are metrics.
    pub(crate) has_cases_as_rows: bool,
    /// The columns, excluding the leading name column.
    pub columns: Vec<TableColumn>,
    /// The rows, each with one cell per column.
    pub rows: Vec<TableRow>,
}

/// A column header.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TableColumn {
    /// The column title, such as `Read latency p99`. May be empty.
    pub heading: String,
    /// The verdict on the column's case, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mark: Option<VerdictMark>,
    /// A remark below the heading, such as `< 5 s`, `minimize`, or `not allowed`. May be empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) note: String,
    /// True if the column holds text rather than numbers.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_text: bool,
}

/// A table row, typically for one case, namespace, or metric.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct TableRow {
    /// The heading that the row shares with its neighbors, such as `While recovering`. May be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// The row's verdict, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<VerdictMark>,
    /// The label in the leading column.
    pub name: String,
    /// One cell per column.
    pub cells: Vec<TableCell>,
}

/// A formatted value and its annotations.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct TableCell {
    /// The value with its unit, such as `≥179 s`.
    pub text: String,
    /// The threshold verdict to show next to the value, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<VerdictMark>,
    /// The 95% confidence interval, such as `24–26%`. Empty if there is none to show, e.g., because
    /// both bounds round to the same value.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) interval: String,
    /// An inline bar for the value. Only set in tables with one row per case.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) gauge: Option<Gauge>,
}

/// A verdict symbol shown next to a row name or value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VerdictMark {
    /// Passes and has the best objective value.
    Best,
    /// Passes the threshold or, for a whole case, all thresholds.
    Pass,
    /// Fails a threshold, is overloaded, or exceeds a published limit of the modeled system.
    Fail,
    /// The trials establish neither a pass nor a failure.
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
    /// Returns the mark's symbol, which is one terminal column wide.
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

    /// Converts the table to a plain grid with a single header row.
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

    /// Returns a copy with only the row names and the given columns.
    pub(crate) fn select(&self, columns: Range<usize>) -> SummaryTable {
        self.filter_columns(|column| columns.contains(&column))
    }

    /// Splits the rows into runs with the same `group`.
    pub(crate) fn groups(&self) -> impl Iterator<Item = &[TableRow]> {
        self.rows.chunk_by(|a, b| a.group == b.group)
    }

    pub(super) fn without_empty_columns(self) -> SummaryTable {
        self.filter_columns(|column| self.cells(column).any(|cell| !cell.text.is_empty()))
    }

    /// Iterates over a column's cells. Skips short rows, which a deserialized table may contain.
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
            group: row.group.clone(),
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

    /// Returns the heading, prefixed with the verdict symbol if there is one.
    pub fn marked_heading(&self) -> String {
        with_mark(self.mark, &self.heading)
    }

    /// Joins the marked heading and its note, for formats with a single header row.
    pub fn full_heading(&self) -> String {
        match self.note.as_str() {
            "" => self.marked_heading(),
            note => format!("{} ({note})", self.marked_heading()),
        }
    }
}

impl TableRow {
    /// Returns the name, prefixed with the verdict symbol if there is one.
    pub fn marked_name(&self) -> String {
        with_mark(self.mark, &self.name)
    }
}

fn with_mark(mark: Option<VerdictMark>, text: &str) -> String {
    match mark {
        Some(mark) => format!("{} {text}", mark.symbol()),
        None => text.to_owned(),
    }
}

impl TableCell {
    pub(super) fn plain(text: String) -> TableCell {
        TableCell {
            text,
            ..TableCell::default()
        }
    }

    /// Returns the text, followed by the verdict symbol if there is one.
    pub fn marked_text(&self) -> String {
        match self.mark {
            Some(mark) => format!("{} {}", self.text, mark.symbol()),
            None => self.text.clone(),
        }
    }
}
