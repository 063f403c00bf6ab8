//! A small table for people: aligned columns for a terminal, or Markdown.

use std::ops::Range;

use itertools::Itertools;
use serde::{Deserialize, Serialize};
use unicode_width::UnicodeWidthStr;

use edgelag_scenario::text::escape;

const GAP: &str = "  ";

/// A cell of a table. Names may come from untrusted files, so hidden characters are escaped before
/// widths are measured.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Cell {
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

/// A table. The first row is the header; the first column names the rows.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Grid {
    pub(crate) rows: Vec<Vec<Cell>>,
    /// The number of rows above the line.
    #[serde(skip, default = "edgelag_core::base::defaults::number::<_, 1>")]
    heading_rows: usize,
}

impl Grid {
    /// A table with rows of equal length.
    pub(crate) fn new(rows: Vec<Vec<Cell>>) -> Grid {
        Grid {
            rows,
            heading_rows: 1,
        }
    }

    /// All columns as text. Those that do not fit side by side follow below, again with the names
    /// of the rows.
    pub(crate) fn into_blocks(mut self, width: usize) -> String {
        self.shorten_labels((width - GAP.len()) / 2);
        if !self.fits(width) {
            self.wrap_headings();
        }

        let widths = self.column_widths();
        let mut blocks = Vec::new();
        let mut start = 1;
        while start < widths.len() {
            let end = end_of_block(&widths, start, width);
            blocks.push(self.names_and_columns(start..end).to_text());
            start = end;
        }
        blocks.join("\n\n")
    }

    /// A Markdown table, with the names on the left and all other columns aligned to the right.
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

    /// Aligned columns, with a line below the header.
    fn to_text(&self) -> String {
        let widths = self.column_widths();
        let mut lines: Vec<String> = self.rows.iter().map(|row| aligned(row, &widths)).collect();

        let rule = "─".repeat(total_width(&widths));
        lines.insert(lines.len().min(self.heading_rows), rule);
        lines.join("\n")
    }

    fn fits(&self, width: usize) -> bool {
        total_width(&self.column_widths()) <= width
    }

    fn column_count(&self) -> usize {
        self.rows.first().map_or(0, Vec::len)
    }

    fn column_widths(&self) -> Vec<usize> {
        (0..self.column_count())
            .map(|column| column_width(&self.rows, column))
            .collect()
    }

    /// Shortens the headings and the names of the rows, but never a value.
    fn shorten_labels(&mut self, max_length: usize) {
        for heading in self.rows.first_mut().into_iter().flatten() {
            heading.text = shorten(&heading.text, max_length);
        }
        for name in self.rows.iter_mut().filter_map(|row| row.first_mut()) {
            name.text = shorten(&name.text, max_length);
        }
    }

    /// Writes headings that are wider than their column on two lines, except that of the names.
    fn wrap_headings(&mut self) {
        let Some((headings, body)) = self.rows.split_first() else {
            return;
        };

        let mut upper = vec![Cell::default(); headings.len()];
        let mut lower = headings.clone();
        for (column, heading) in headings.iter().enumerate().skip(1) {
            if heading.text.width() > column_width(body, column)
                && let Some((beginning, last_word)) = heading.text.rsplit_once(' ')
            {
                upper[column] = beginning.into();
                lower[column] = last_word.into();
            }
        }

        if upper.iter().any(|cell| !cell.text.is_empty()) {
            self.rows[0] = lower;
            self.rows.insert(0, upper);
            self.heading_rows = 2;
        }
    }

    /// A table with only the names of the rows and these columns.
    fn names_and_columns(&self, columns: Range<usize>) -> Grid {
        Grid {
            rows: self
                .rows
                .iter()
                .map(|row| [&row[..1], &row[columns.clone()]].concat())
                .collect(),
            heading_rows: self.heading_rows,
        }
    }
}

/// The first column after `start` that no longer fits beside the names of the rows. A block has at
/// least one column, however wide.
fn end_of_block(widths: &[usize], start: usize, max_width: usize) -> usize {
    let names = widths[0] + GAP.len();

    let mut end = start + 1;
    while end < widths.len() && names + total_width(&widths[start..=end]) <= max_width {
        end += 1;
    }
    end
}

/// A row with its name on the left, and its values aligned to the right.
fn aligned(row: &[Cell], widths: &[usize]) -> String {
    let mut line = String::new();
    for (column, (Cell { text }, width)) in row.iter().zip(widths).enumerate() {
        // The padding of `format!` counts characters, not their width on the screen.
        let padding = " ".repeat(width - text.width());
        if column == 0 {
            line += &format!("{text}{padding}");
        } else {
            line += &format!("{GAP}{padding}{text}");
        }
    }
    line.trim_end().to_owned()
}

fn column_width(rows: &[Vec<Cell>], column: usize) -> usize {
    rows.iter()
        .map(|row| row[column].text.width())
        .max()
        .unwrap_or(0)
}

/// The width of columns with gaps between them.
fn total_width(columns: &[usize]) -> usize {
    columns.iter().sum::<usize>() + GAP.len() * columns.len().saturating_sub(1)
}

/// Replaces the middle of a name with `…` if it has more than `max_length` characters.
pub(crate) fn shorten(name: &str, max_length: usize) -> String {
    let length = name.chars().count();
    if length <= max_length {
        return name.to_owned();
    }

    let half = max_length / 2;
    let beginning: String = name.chars().take(half).collect();
    let end: String = name.chars().skip(length - half + 1).collect();
    format!("{beginning}…{end}")
}

/// Escapes the characters that Markdown and HTML interpret.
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
    fn columns_are_aligned_by_their_width_on_the_screen() {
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
    fn wide_headings_take_two_lines() {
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

    /// Names of 64 characters, and more columns than fit.
    #[test]
    fn wide_tables_continue_in_further_blocks() {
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
