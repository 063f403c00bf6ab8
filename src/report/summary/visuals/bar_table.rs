//! Converts the summary's comparison table to a chart, so it can be exported as SVG or PNG.

use std::iter::zip;

use crate::charts::table::{BarCell, BarRow, BarTable};
use crate::charts::{Chart, Plot};
use crate::summary::{
    SummaryTable, TableCell, TableColumn, TableRow, VerdictMark, tables, with_nbsp,
};
use crate::text::numbers::UNCERTAIN;

pub(super) const NAME: &str = "comparison";

/// Builds a bar chart from `table`. Returns `None` if the table has no values.
pub(super) fn chart(name: &str, table: &SummaryTable) -> Option<Chart> {
    if table.columns.iter().all(|column| column.is_text) {
        return None;
    }

    let metrics = table.columns.iter().filter(|column| !column.is_text);
    let mut gauges = table
        .rows
        .iter()
        .flat_map(|row| &row.cells)
        .filter_map(|cell| cell.gauge);
    let legend = tables::legend(std::slice::from_ref(table));
    let footnotes = legend
        .into_iter()
        .filter(|entry| entry.starts_with(UNCERTAIN) || entry.starts_with(tables::FOOTNOTE))
        .map(|entry| entry + ".");
    let notes = [
        (!table.corner.is_empty()).then(|| format!("{}.", table.corner)),
        gauges
            .any(|gauge| gauge.threshold.is_some())
            .then(|| "Ticks mark the thresholds.".to_owned()),
    ];

    Some(Chart {
        name: name.to_owned(),
        title: "Comparison".to_owned(),
        subtitle: notes
            .into_iter()
            .flatten()
            .chain(footnotes)
            .collect::<Vec<_>>()
            .join(" "),
        plot: Plot::Table(BarTable {
            headings: metrics.map(heading).collect(),
            rows: table
                .rows
                .iter()
                .map(|row| bar_row(row, &table.columns))
                .collect(),
        }),
    })
}

fn heading(column: &TableColumn) -> String {
    let note = column.note.replace(' ', "\u{a0}");
    TableColumn {
        note,
        ..column.clone()
    }
    .full_heading()
}

fn bar_row(row: &TableRow, columns: &[TableColumn]) -> BarRow {
    let cells = zip(&row.cells, columns).filter(|(_, column)| !column.is_text);
    BarRow {
        name: with_verdict(&row.name, row.mark),
        is_best: row.mark == Some(VerdictMark::Best),
        cells: cells.map(|(cell, _)| bar_cell(cell)).collect(),
    }
}

fn bar_cell(cell: &TableCell) -> BarCell {
    BarCell {
        text: with_verdict(&cell.text, cell.mark),
        fails: cell.mark == Some(VerdictMark::Fail),
        gauge: cell.gauge,
    }
}

/// Appends the verdict to `text` unless it's a plain pass. Uses words because the PNG font lacks
/// the verdict symbols.
fn with_verdict(text: &str, mark: Option<VerdictMark>) -> String {
    match mark {
        None | Some(VerdictMark::Pass) => with_nbsp(text),
        Some(mark) => format!("{} ({})", with_nbsp(text), mark.meaning()),
    }
}
