//! Tables in HTML: cases with bars, the figures of one case, and the grid of two settings.
//!
//! The Content Security Policy forbids `style` attributes, so lengths are attributes of `col` and
//! `svg` elements.

use maud::{Markup, html};
use unicode_width::UnicodeWidthStr;

use super::prose::{heading, unbroken};
use crate::charts::Tone;
use crate::summary::setting_grid::{GridCell, SettingGrid};
use crate::summary::{Mark, Table, TableCell, TableColumn, TableRow};
use crate::text::format::capitalised;
use crate::text::grid::Grid;

/// About as many characters of values fit the width of a phone.
const PHONE_CHARACTERS: usize = 49;

/// More columns leave no room for bars on a desk.
const MAX_COLUMNS: usize = 8;

/// Where a table has the intervals of its values.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Intervals {
    InTooltips,
    /// They take the place of the bars.
    BelowValues,
}

/// Joins the blocks into which a table was split for the terminal, as far as a page has room.
pub(super) fn joined(blocks: &[Table]) -> Vec<Table> {
    let mut tables: Vec<Table> = Vec::new();
    for block in blocks {
        let Some(table) = tables.last_mut().filter(|table| can_join(table, block)) else {
            tables.push(block.clone());
            continue;
        };

        table.columns.extend_from_slice(&block.columns);
        for (row, continuation) in table.rows.iter_mut().zip(&block.rows) {
            row.cells.extend_from_slice(&continuation.cells);
        }
    }
    tables
}

fn can_join(left: &Table, right: &Table) -> bool {
    let left_names = left.rows.iter().map(|row| &row.name);
    let right_names = right.rows.iter().map(|row| &row.name);
    left_names.eq(right_names) && left.columns.len() + right.columns.len() <= MAX_COLUMNS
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
            tbody { @for case in &table.rows { (row(case, &table.columns, intervals)) } }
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
            capitalised(&column.heading).replace("staleness", "stale\u{ad}ness")
        } else {
            column.heading.clone()
        }
    };

    html! {
        tr .headings {
            td {}
            @for column in &table.columns {
                th scope="col" .interval[column.has_intervals] {
                    (text(column))
                    @if !column.period.is_empty() { small .period { (column.period) } }
                    @if !column.goal.is_empty() { small { "goal " (unbroken(&column.goal)) } }
                }
            }
        }
    }
}

fn row(row: &TableRow, columns: &[TableColumn], intervals: Intervals) -> Markup {
    html! {
        tr class=[row.mark.map(class_of_mark)] {
            th scope="row" .indented[row.name.starts_with(' ')] {
                @if let Some(mark) = row.mark { span .mark { (mark.symbol()) } " " }
                bdi { (unbroken(row.name.trim_start())) }
            }
            @for (value, column) in row.cells.iter().zip(columns) {
                (cell(value, column, intervals))
            }
        }
    }
}

fn cell(cell: &TableCell, column: &TableColumn, intervals: Intervals) -> Markup {
    let tone = column.tone.unwrap_or_default();
    let class = match cell.mark {
        Some(mark) => Some(class_of_mark(mark)),
        None if column.has_intervals => Some("interval"),
        None if cell.bar == Some(0.0) && tone == Tone::Old => Some("fresh"),
        None => None,
    };
    let bar = cell
        .bar
        .filter(|&length| length > 0.0 && intervals == Intervals::InTooltips);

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
    Some(format!("95 % interval: {}", cell.interval))
}

fn class_of_mark(mark: Mark) -> &'static str {
    match mark {
        Mark::Best => "best",
        Mark::Meets => "meets",
        Mark::Misses => "misses",
        Mark::Undecided => "undecided",
        Mark::NotAllowed => "not-allowed",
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

/// What a table leaves out, and what its symbols mean.
pub(super) fn legend(remarks: &[String], symbols: &[String]) -> Markup {
    html! {
        div .legend {
            @for remark in remarks { p { (unbroken(remark)) } }
            @if !symbols.is_empty() { p { (symbols.join(" · ")) } }
        }
    }
}

pub(super) fn setting_grid(grid: &SettingGrid) -> Markup {
    let cells = grid.rows.iter().flat_map(|row| &row.cells).flatten();
    let has_grey = cells
        .filter_map(|cell| cell.mark)
        .any(|mark| !matches!(mark, Mark::Best | Mark::Meets));
    let subtitle = if has_grey {
        "Grey settings miss a goal, are undecided, or are not allowed."
    } else {
        ""
    };

    html! {
        section {
            (heading(&capitalised(&grid.figure.full_heading()), subtitle))
            table .settings .crowded[grid.columns.len() > 4] {
                thead { tr {
                    td {}
                    @for name in &grid.columns { th scope="col" { (unbroken(name)) } }
                } }
                tbody {
                    @for row in &grid.rows {
                        tr {
                            th scope="row" { (unbroken(&row.name)) }
                            @for cell in &row.cells {
                                @if let Some(cell) = cell { (grid_cell(cell)) } @else { td {} }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn grid_cell(cell: &GridCell) -> Markup {
    html! {
        td class=(cell.mark.map_or("plain", class_of_mark)) title=[tooltip(&cell.value)] {
            span { (unbroken(&cell.value.text)) }
            @if !cell.note.is_empty() { small { (unbroken(&cell.note)) } }
        }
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
