//! Renders summary tables as HTML, both case comparisons and single-case metric lists.
//!
//! The Content Security Policy blocks inline `style` attributes, so column widths are set on
//! `<col>` elements.

use maud::{Html, html};
use unicode_width::UnicodeWidthStr;

use crate::charts::table::Gauge;
use crate::summary::{SummaryTable, TableCell, TableColumn, TableRow, VerdictMark, with_nbsp};
use crate::text::grid::Grid;

/// The maximum number of columns that fit on a desktop screen.
const MAX_COLUMNS: usize = 8;
const HALF_PAGE_COLUMNS: usize = 6;
/// The maximum number of value columns that fit on a phone without wrapping.
const PHONE_COLUMNS: usize = 5;

/// Where a table displays confidence intervals.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IntervalDisplay {
    InTooltips,
    BelowValues,
}

/// Splits each table into blocks of at most `MAX_COLUMNS` columns.
pub(super) fn split_wide_tables(tables: &[SummaryTable]) -> Vec<SummaryTable> {
    let mut blocks = Vec::new();
    for table in tables {
        for start in (0..table.columns.len()).step_by(MAX_COLUMNS) {
            blocks.push(table.select(start..start + MAX_COLUMNS));
        }
    }
    blocks
}

pub(super) fn table(table: &SummaryTable, intervals: IntervalDisplay) -> Html {
    let has_case_rows = table.has_cases_as_rows;
    let has_thresholds = table.columns.iter().any(|column| !column.note.is_empty());

    html! {
        table .cases[has_case_rows] .metrics[!has_case_rows] .has-thresholds[has_thresholds]
            .stacked[!is_narrow(table)] .crowded[is_crowded(table)]
        {
            @if has_case_rows { colgroup { col width=(name_column_width(table)); } }
            thead { (headings(table)) }
            @for rows in table.groups() {
                @let group = &rows[0].group;
                tbody .group[!group.is_empty()] {
                    @if !group.is_empty() {
                        tr .title { th scope="rowgroup" colspan=(table.columns.len() + 1) { (group) } }
                    }
                    @for case in rows { (row(case, table, intervals)) }
                }
            }
        }
    }
}

/// Returns `true` if the table doesn't fit beside a chart on a desktop screen.
pub(super) fn needs_full_width(table: &SummaryTable) -> bool {
    table.has_cases_as_rows || table.columns.len() > HALF_PAGE_COLUMNS
}

/// Returns `true` if the table fits on a phone without the stacked layout.
fn is_narrow(table: &SummaryTable) -> bool {
    !table.has_cases_as_rows && table.columns.len() <= 3
}

/// Returns `true` if a row's values wrap onto a second line on a phone.
fn is_crowded(table: &SummaryTable) -> bool {
    table
        .columns
        .iter()
        .filter(|column| !column.is_text)
        .count()
        > PHONE_COLUMNS
}

/// Returns the name column's width in pixels. The width is capped, so long names wrap.
fn name_column_width(table: &SummaryTable) -> usize {
    let longest = table.rows.iter().map(|row| row.name.width()).max();
    (longest.unwrap_or(0) * 8 + 36).clamp(110, 260)
}

fn headings(table: &SummaryTable) -> Html {
    // "staleness", the longest word in a metric label, needs a soft hyphen to fit on a phone. Add
    // it only when the columns are metrics, since other headings may be user-defined names.
    let text = |column: &TableColumn| {
        if table.has_cases_as_rows {
            column.heading.replace("staleness", "stale\u{ad}ness")
        } else {
            column.marked_heading()
        }
    };

    html! {
        tr .headings {
            td { (with_nbsp(&table.corner)) }
            @for column in &table.columns {
                th scope="col" .words[column.is_text] .best[column.mark == Some(VerdictMark::Best)] {
                    (text(column))
                    @if !column.note.is_empty() { small { (with_nbsp(&column.note)) } }
                }
            }
        }
    }
}

fn row(row: &TableRow, table: &SummaryTable, intervals: IntervalDisplay) -> Html {
    html! {
        tr class=[row.mark.map(mark_class)] {
            th scope="row" .derived[row.name.starts_with(' ')] {
                @if let Some(mark) = row.mark { span .mark { (mark.symbol()) } " " }
                bdi { (with_nbsp(row.name.trim_start())) }
            }
            @for (value, column) in row.cells.iter().zip(&table.columns) {
                (cell(value, column, intervals))
            }
        }
    }
}

fn cell(cell: &TableCell, column: &TableColumn, intervals: IntervalDisplay) -> Html {
    let class = match cell.mark {
        Some(mark) => Some(mark_class(mark)),
        None if column.is_text => Some("words"),
        None => None,
    };

    html! {
        td class=[class] title=[tooltip(cell, intervals)] {
            span { (with_nbsp(&cell.marked_text())) }
            @if let Some(gauge) = cell.gauge { (bar(gauge)) }
            @if intervals == IntervalDisplay::BelowValues && !cell.interval.is_empty() {
                small { (with_nbsp(&cell.interval)) }
            }
        }
    }
}

fn bar(gauge: Gauge) -> Html {
    let percent = |fraction: f64| format!("{:.1}%", 100.0 * fraction.clamp(0.0, 1.0));
    html! {
        svg .gauge aria-hidden="true" {
            rect y="3" width=(percent(gauge.value)) height="8" {}
            @if let Some(x) = gauge.threshold.map(percent) { line x1=(x) x2=(x) y2="14" {} }
        }
    }
}

fn tooltip(cell: &TableCell, intervals: IntervalDisplay) -> Option<String> {
    if intervals == IntervalDisplay::BelowValues || cell.interval.is_empty() {
        return None;
    }
    Some(format!("95% CI: {}", cell.interval))
}

pub(super) fn mark_class(mark: VerdictMark) -> &'static str {
    match mark {
        VerdictMark::Best => "best",
        VerdictMark::Pass => "pass",
        VerdictMark::Fail => "fail",
        VerdictMark::Inconclusive => "inconclusive",
    }
}

/// Renders a `ReportPart`'s table, treating the first row and column as headers.
pub(super) fn plain_table(grid: &Grid) -> Html {
    let mut rows = grid.rows.iter();
    let headings = rows.next().map_or_default(Vec::as_slice);

    html! {
        table .metrics .stacked[headings.len() > 4] {
            thead {
                tr .headings {
                    @if let Some(corner) = headings.first() { td { (corner.text) } }
                    @for heading in headings.iter().skip(1) { th scope="col" { (heading.text) } }
                }
            }
            tbody {
                @for row in rows {
                    tr {
                        @if let Some(name) = row.first() { th scope="row" { (name.text) } }
                        @for value in row.iter().skip(1) { td { (value.text) } }
                    }
                }
            }
        }
    }
}
