//! A small table for people: aligned columns for a terminal, or Markdown.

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

    /// Whether the table fits a terminal of this width.
    pub(crate) fn fits(&self, width: usize) -> bool {
        total_width(&self.widths()) <= width
    }

    /// All columns as text. Those that do not fit side by side follow below, again with the names
    /// of the rows.
    pub(crate) fn into_blocks(mut self, width: usize) -> String {
        let longest = (width - GAP.len()) / 2;
        let headings = self.rows.first_mut().into_iter().flatten();
        headings.for_each(|heading| heading.text = shorten(&heading.text, longest));
        let names = self.rows.iter_mut().filter_map(|row| row.first_mut());
        names.for_each(|name| name.text = shorten(&name.text, longest));
        if !self.fits(width) {
            self = self.with_narrow_headings();
        }
        let widths = self.widths();
        let (mut blocks, mut first) = (Vec::new(), 1);
        while first < widths.len() {
            let fits =
                |last: &usize| total_width(&widths[first..=*last]) + widths[0] + GAP.len() <= width;
            let count = (first..widths.len()).take_while(fits).count().max(1);
            let part = |row: &Vec<Cell>| [&row[..1], &row[first..first + count]].concat();
            blocks.push(
                Grid {
                    rows: self.rows.iter().map(part).collect(),
                    ..self
                }
                .to_text(),
            );
            first += count;
        }
        blocks.join("\n\n")
    }

    /// Writes headings that are wider than their column on two lines, except that of the names.
    pub(crate) fn with_narrow_headings(mut self) -> Grid {
        let Some((headings, rows)) = self.rows.split_first() else {
            return self;
        };
        let split = |(at, heading): (usize, &Cell)| {
            let widest = rows
                .iter()
                .map(|row| row[at].text.width())
                .max()
                .unwrap_or(0);
            let is_wide = at > 0 && heading.text.width() > widest;
            let (upper, lower) = heading.text.rsplit_once(' ').filter(|_| is_wide)?;
            Some([upper, lower].map(Cell::from))
        };
        let split_headings = headings.iter().enumerate().map(|(at, heading)| {
            split((at, heading)).unwrap_or_else(|| [Cell::default(), heading.clone()])
        });
        let (upper, lower): (Vec<Cell>, Vec<Cell>) =
            split_headings.map(|[upper, lower]| (upper, lower)).unzip();
        if upper.iter().all(|cell| cell.text.is_empty()) {
            return self;
        }
        self.rows.splice(..1, [upper, lower]);
        Grid {
            heading_rows: 2,
            ..self
        }
    }

    /// The width of each column.
    fn widths(&self) -> Vec<usize> {
        let columns = 0..self.rows.first().map_or(0, Vec::len);
        columns
            .map(|at| {
                self.rows
                    .iter()
                    .map(|row| row[at].text.width())
                    .max()
                    .unwrap_or(0)
            })
            .collect()
    }

    /// Aligned columns, with a line below the header.
    fn to_text(&self) -> String {
        let widths = self.widths();
        let format_row = |row: &Vec<Cell>| {
            let mut cells = Vec::new();
            for (Cell { text }, width) in row.iter().zip(&widths) {
                let padding = " ".repeat(width - text.width());
                if cells.is_empty() {
                    cells.push(format!("{text}{padding}"));
                } else {
                    cells.push(format!("{padding}{text}"));
                }
            }
            cells.join(GAP).trim_end().to_owned()
        };
        let mut lines: Vec<String> = self.rows.iter().map(format_row).collect();
        lines.insert(
            self.heading_rows.min(lines.len()),
            "─".repeat(total_width(&widths)),
        );
        lines.join("\n")
    }

    /// A Markdown table.
    pub(crate) fn to_markdown(&self) -> String {
        let format_row = |row: &Vec<Cell>| {
            let mut cells = row.iter().map(|cell| escape_markdown(&cell.text));
            format!("| {} |", cells.join(" | "))
        };
        let mut lines: Vec<String> = self.rows.iter().map(format_row).collect();
        let columns = self.rows.first().map_or(0, Vec::len);
        lines.insert(
            1.min(lines.len()),
            format!("|---|{}", "---:|".repeat(columns.saturating_sub(1))),
        );
        lines.join("\n")
    }
}

/// The width of columns with gaps between them.
fn total_width(columns: &[usize]) -> usize {
    columns.iter().sum::<usize>() + GAP.len() * columns.len().saturating_sub(1)
}

/// The beginning and the end of a longer name.
pub(crate) fn shorten(name: &str, max_length: usize) -> String {
    let length = name.chars().count();
    if length <= max_length {
        return name.to_owned();
    }
    let half = max_length / 2;
    let beginning = name.chars().take(half);
    beginning
        .chain(['…'])
        .chain(name.chars().skip(length - half + 1))
        .collect()
}

/// Escapes the characters that Markdown and HTML interpret.
pub(crate) fn escape_markdown(text: &str) -> String {
    let is_special = |c: char| "\\`*_[]<>|#~&".contains(c);
    text.chars()
        .flat_map(|c| is_special(c).then_some('\\').into_iter().chain([c]))
        .collect()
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
