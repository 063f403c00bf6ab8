//! Renders small tables as aligned terminal text or Markdown.

use std::ops::Range;

use comfy_table::{CellAlignment, LineStyle, Table, TableStyle};
use itertools::Itertools;
use serde::{Deserialize, Serialize};
use unicode_width::UnicodeWidthStr;

use edgelag_scenario::text::escape;

/// The number of spaces between columns.
const GAP: usize = 2;
const STYLE: TableStyle = TableStyle::new().header_separator(LineStyle::none().fill('─'));

/// A table cell. The text may come from an untrusted file, so the `From` impls escape invisible
/// characters before column widths are measured.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Cell {
    pub(crate) text: String,
}

impl From<String> for Cell {
    fn from(text: String) -> Cell {
        Cell {
            text: escape(&text),
        }
    }
}

impl From<&str> for Cell {
    fn from(text: &str) -> Cell {
        text.to_owned().into()
    }
}

/// A table with headings in the first row and row labels in the first column.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Grid {
    pub(crate) rows: Vec<Vec<Cell>>,
}

impl Grid {
    /// Creates a table. All rows must have the same length.
    pub fn new(rows: Vec<Vec<Cell>>) -> Grid {
        Grid { rows }
    }

    /// Renders the table for a terminal that is `width` characters wide. Columns that don't fit
    /// wrap into further blocks, each of which repeats the row labels.
    pub(crate) fn into_blocks(mut self, width: usize) -> String {
        self.shorten_labels((width - GAP) / 2);
        if !self.fits(width) {
            self.wrap_headings();
        }

        let widths = self.column_widths();
        let mut blocks = Vec::new();
        let mut start = 1;
        while start < widths.len() {
            let end = block_end(&widths, start, width);
            blocks.push(self.select_columns(start..end).to_text());
            start = end;
        }
        blocks.join("\n\n")
    }

    /// Renders the table as Markdown, with left-aligned row labels and right-aligned values.
    pub(crate) fn to_markdown(&self) -> String {
        let mut lines = Vec::new();
        for row in &self.rows {
            let mut cells = row.iter().map(|cell| escape_markdown(&cell.text));
            lines.push(format!("| {} |", cells.join(" | ")));
        }

        let value_columns = self.column_count().saturating_sub(1);
        let alignments = format!("|---|{}", "---:|".repeat(value_columns));
        lines.insert(lines.len().min(1), alignments);
        lines.join("\n")
    }

    /// Renders the table as aligned columns with a rule under the header.
    fn to_text(&self) -> String {
        self.to_table().trim_fmt()
    }

    fn to_table(&self) -> Table {
        let mut rows = self
            .rows
            .iter()
            .map(|row| row.iter().map(|cell| &cell.text));

        let mut table = Table::new();
        table.load_style(STYLE);
        if let Some(header) = rows.next() {
            table.set_header(header);
        }
        table.add_rows(rows);

        for column in table.column_iter_mut() {
            if column.index == 0 {
                column.set_padding((0, 0));
            } else {
                column.set_padding((GAP as u16, 0));
                column.set_cell_alignment(CellAlignment::Right);
            }
        }
        table
    }

    fn fits(&self, width: usize) -> bool {
        total_width(&self.column_widths()) <= width
    }

    fn column_count(&self) -> usize {
        self.rows.first().map_or(0, Vec::len)
    }

    fn column_widths(&self) -> Vec<usize> {
        let widths = self.to_table().column_max_content_widths();
        widths.into_iter().map(usize::from).collect()
    }

    /// Truncates headings and row labels to `max_length` characters, leaving values intact.
    fn shorten_labels(&mut self, max_length: usize) {
        for heading in self.rows.first_mut().into_iter().flatten() {
            heading.text = shorten(&heading.text, max_length);
        }
        for label in self.rows.iter_mut().filter_map(|row| row.first_mut()) {
            label.text = shorten(&label.text, max_length);
        }
    }

    /// Moves a heading's last word to a second line if the heading is wider than every value below
    /// it. Skips the label column.
    fn wrap_headings(&mut self) {
        let Some((headings, body)) = self.rows.split_first_mut() else {
            return;
        };

        for (column, heading) in headings.iter_mut().enumerate().skip(1) {
            let is_widest = body
                .iter()
                .all(|row| row[column].text.width() < heading.text.width());
            if is_widest && let Some((first_line, last_word)) = heading.text.rsplit_once(' ') {
                heading.text = format!("{first_line}\n{last_word}");
            }
        }

        // Bottom-align the single-line headings.
        let is_wrapped = |heading: &Cell| heading.text.contains('\n');
        if headings.iter().any(is_wrapped) {
            for heading in headings.iter_mut().filter(|heading| !is_wrapped(heading)) {
                heading.text.insert(0, '\n');
            }
        }
    }

    /// Returns a copy that contains only the row labels and `columns`.
    fn select_columns(&self, columns: Range<usize>) -> Grid {
        Grid {
            rows: self
                .rows
                .iter()
                .map(|row| [&row[..1], &row[columns.clone()]].concat())
                .collect(),
        }
    }
}

/// Returns the exclusive end of the longest column range from `start` that fits in `max_width`
/// alongside the row labels. The range always includes `start`, even if that column overflows.
fn block_end(widths: &[usize], start: usize, max_width: usize) -> usize {
    let label_width = widths[0] + GAP;

    let mut end = start + 1;
    while end < widths.len() && label_width + total_width(&widths[start..=end]) <= max_width {
        end += 1;
    }
    end
}

/// Sums the column widths and the gaps between them.
fn total_width(widths: &[usize]) -> usize {
    widths.iter().sum::<usize>() + GAP * widths.len().saturating_sub(1)
}

/// Truncates `name` to at most `max_length` characters by replacing its middle with `…`.
pub(crate) fn shorten(name: &str, max_length: usize) -> String {
    let length = name.chars().count();
    if length <= max_length {
        return name.to_owned();
    }

    let half = max_length / 2;
    let prefix: String = name.chars().take(half).collect();
    let suffix: String = name.chars().skip(length - half + 1).collect();
    format!("{prefix}…{suffix}")
}

/// Backslash-escapes Markdown and HTML metacharacters.
pub(crate) fn escape_markdown(text: &str) -> String {
    const SPECIAL: &str = "\\`*_[]<>|#~&";

    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if SPECIAL.contains(character) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grid() -> Grid {
        Grid::new(vec![
            vec!["".into(), "stale reads".into(), "read p50".into()],
            vec!["東京".into(), "0 %".into(), "4.5 ms".into()],
            vec!["a|b".into(), "12.5 %".into(), "217 ms".into()],
        ])
    }

    #[test]
    fn aligns_columns_by_display_width() {
        let expected = "      stale reads  read p50\n───────────────────────────\n東京          0 %    \
             4.5 ms\n\
             a|b        12.5 %    217 ms";
        assert_eq!(grid().to_text(), expected);
    }

    #[test]
    fn markdown_escapes_names() {
        assert_eq!(
            grid().to_markdown(),
            "|  | stale reads | read p50 |\n|---|---:|---:|\n| 東京 | 0 % | 4.5 ms |\n| a\\|b | \
             12.5 % | 217 ms |"
        );
    }

    #[test]
    fn wide_headings_wrap() {
        let headings = ["", "read stale_rate<10%", "read hit_ratio>50%"];
        let grid = Grid::new(
            [headings, ["a", "5 %", "60 %"]]
                .map(|row| row.map(Cell::from).to_vec())
                .to_vec(),
        );
        let narrow = [
            "             read           read",
            "   stale_rate<10%  hit_ratio>50%",
            "────────────────────────────────",
            "a             5 %           60 %",
        ];
        assert_eq!(grid.clone().into_blocks(40), narrow.join("\n"));
        assert_eq!(grid.into_blocks(42).lines().count(), 3);
    }

    /// Fits a 64-character row label and nine value columns into an 80-character terminal.
    #[test]
    fn wide_table_splits_into_blocks() {
        let row = |name: &str| {
            std::iter::once(name.into())
                .chain((0..9).map(|_| "1234567890".into()))
                .collect::<Vec<Cell>>()
        };
        let grid = Grid::new(vec![
            row(""),
            row(&format!("{}{}", "a".repeat(32), "b".repeat(32))),
        ]);
        assert!(!grid.fits(80));
        let blocks = grid.into_blocks(80);
        assert!(blocks.lines().all(|line| line.width() <= 80), "{blocks}");
        assert_eq!(blocks.matches("1234567890").count(), 18, "{blocks}");
    }
}
