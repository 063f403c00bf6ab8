//! Tables in HTML: cases with bars, and the metrics of one case.
//!
//! The Content Security Policy forbids `style` attributes, so lengths are attributes of `col` and
//! `svg` elements.

use maud::{Markup, html};
use unicode_width::UnicodeWidthStr;

use super::prose::unbroken;
use crate::charts::Tone;
use crate::summary::{Mark, Table, TableCell, TableColumn, TableRow};
use crate::text::format::capitalised;
use crate::text::grid::Grid;

/// About as many characters of values fit the width of a phone.
const PHONE_CHARACTERS: usize = 49;

/// More columns leave no room for bars on a desk.
const MAX_COLUMNS: usize = 8;

/// A value of more characters leaves no room for a bar.
const MAX_WIDTH_BESIDE_BAR: usize = 10;

/// Where a table has the intervals of its values.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Intervals {
    InTooltips,
    /// They take the place of the bars.
    BelowValues,
}

/// The tables, each in as many blocks as a page needs for its columns.
pub(super) fn blocks(tables: &[Table]) -> Vec<Table> {
    let mut blocks = Vec::new();
    for table in tables {
        for start in (0..table.columns.len()).step_by(MAX_COLUMNS) {
            blocks.push(table.select(start..start + MAX_COLUMNS));
        }
    }
    blocks
}

pub(super) fn table(table: &Table, intervals: Intervals) -> Markup {
    let is_of_cases = table.has_cases_as_rows;
    let has_bars = is_of_cases && intervals == Intervals::InTooltips;
    let has_goals = table.columns.iter().any(|column| !column.goal.is_empty());

    html! {
        table .cases[is_of_cases] .figures[!is_of_cases] .bars[has_bars] .has-goals[has_goals]
            .stacked[!is_narrow(table)] .crowded[is_crowded(table)]
        {
            @if is_of_cases { colgroup { col width=(width_of_names(table)); } }
            thead { (periods(&table.columns)) (headings(table)) }
            tbody { @for case in &table.rows { (row(case, table, intervals)) } }
        }
    }
}

/// Whether a table fits a phone as it is, and so half of a desk.
pub(super) fn is_narrow(table: &Table) -> bool {
    !table.has_cases_as_rows && table.columns.len() <= 3
}

/// Whether a phone needs two lines for the values of a row.
fn is_crowded(table: &Table) -> bool {
    let cells = table.rows.iter().flat_map(|row| &row.cells);
    let widest = cells.map(|cell| cell.text.width()).max().unwrap_or(0);

    // Headings need six characters. Values of more than eight are words, which wrap.
    table.columns.len() * widest.clamp(6, 8) > PHONE_CHARACTERS
}

/// In pixels. Longer names wrap.
fn width_of_names(table: &Table) -> usize {
    let longest = table.rows.iter().map(|row| row.name.width()).max();
    (longest.unwrap_or(0) * 8 + 36).clamp(110, 260)
}

/// The row that has each period above its columns.
fn periods(columns: &[TableColumn]) -> Markup {
    html! {
        @if columns.iter().any(|column| !column.period.is_empty()) {
            tr .periods {
                td {}
                @for group in columns.chunk_by(|a, b| a.period == b.period) {
                    th colspan=(group.len()) { span { (capitalised(&group[0].period)) } }
                }
            }
        }
    }
}

fn headings(table: &Table) -> Markup {
    // The headings of other tables can be names. The longest word of a figure fits a phone only
    // with a hyphen.
    let text = |column: &TableColumn| {
        if table.has_cases_as_rows {
            column.heading.replace("staleness", "stale\u{ad}ness")
        } else {
            column.heading.clone()
        }
    };

    html! {
        tr .headings {
            td { (unbroken(&table.corner)) }
            @for column in &table.columns {
                th scope="col" .words[column.is_text] {
                    (text(column))
                    @if !column.period.is_empty() { small .period { (column.period) } }
                    @if !column.goal.is_empty() { small { (unbroken(&column.goal)) } }
                }
            }
        }
    }
}

fn row(row: &TableRow, table: &Table, intervals: Intervals) -> Markup {
    html! {
        tr class=[row.mark.map(class_of_mark)] {
            th scope="row" {
                @if let Some(mark) = row.mark { span .mark { (mark.symbol()) } " " }
                bdi { (unbroken(&row.name)) }
            }
            @for (position, (value, column)) in row.cells.iter().zip(&table.columns).enumerate() {
                (cell(value, column, longest_bar(table, position), intervals))
            }
        }
    }
}

/// The highest value of a column; `None` if it has no bars.
fn longest_bar(table: &Table, column: usize) -> Option<f64> {
    let has_room = table
        .cells(column)
        .all(|it| it.text.width() <= MAX_WIDTH_BESIDE_BAR);
    let numbers = table.cells(column).filter_map(|it| it.number);
    has_room.then(|| numbers.fold(0.0, f64::max))
}

fn cell(
    cell: &TableCell,
    column: &TableColumn,
    longest_bar: Option<f64>,
    intervals: Intervals,
) -> Markup {
    let tone = column.tone.unwrap_or_default();
    let class = match cell.mark {
        Some(mark) => Some(class_of_mark(mark)),
        None if column.is_text => Some("words"),
        None if cell.number == Some(0.0) && tone == Tone::Old => Some("fresh"),
        None => None,
    };
    let bar = cell
        .number
        .filter(|&it| it > 0.0 && column.tone.is_some() && intervals == Intervals::InTooltips)
        .and_then(|number| Some(number / longest_bar?));

    html! {
        td class=[class] title=[tooltip(cell)] {
            @if let Some(length) = bar {
                svg class={ "bar " (class_of_tone(tone)) } aria-hidden="true"
                    width=(format!("{:.1}%", 100.0 * length.min(1.0)))
                {
                    rect width="100%" height="100%" rx="1.5" {}
                }
            }
            span { (unbroken(&cell.marked_text())) }
            @if intervals == Intervals::BelowValues && !cell.interval.is_empty() {
                small { (unbroken(&cell.interval)) }
            }
        }
    }
}

fn tooltip(cell: &TableCell) -> Option<String> {
    if cell.interval.is_empty() {
        return None;
    }
    Some(format!("95% CI: {}", cell.interval))
}

fn class_of_mark(mark: Mark) -> &'static str {
    match mark {
        Mark::Best => "best",
        Mark::Pass => "pass",
        Mark::Fail => "fail",
        Mark::Inconclusive => "inconclusive",
    }
}

fn class_of_tone(tone: Tone) -> &'static str {
    match tone {
        Tone::Old => "old",
        Tone::New => "new",
        Tone::Failed => "failed",
        Tone::Neutral => "neutral",
    }
}

/// The table of a part.
pub(super) fn plain_table(grid: &Grid) -> Markup {
    let mut rows = grid.rows.iter();
    let headings = rows.next().map(Vec::as_slice).unwrap_or_default();

    html! {
        table .figures {
            thead { tr .headings { @for heading in headings { th scope="col" { (heading.text) } } } }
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
