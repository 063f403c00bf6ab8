//! A small table for people: aligned columns for a terminal, or Markdown.

use itertools::Itertools;
use serde::{Deserialize, Serialize};
use unicode_width::UnicodeWidthStr;

use edgelag_scenario::text::escape;

/// Lengths to which names in the first column are shortened; the first length with which all
/// columns fit is used.
const NAME_LENGTHS: [usize; 4] = [40, 32, 28, 24];
const GAP: &str = "  ";

/// The codes before and after a highlighted text: bold green. Where there is no terminal, the
/// command removes them.
pub const HIGHLIGHT: [&str; 2] = ["\u{1b}[1;32m", "\u{1b}[0m"];

/// A cell of a table. Names may come from untrusted files, so hidden characters are escaped before
/// widths are measured.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(from = "StoredCell", into = "StoredCell")]
pub(crate) struct Cell {
    pub(crate) text: String,
    /// Whether it holds the best value of its metric.
    pub(crate) is_best: bool,
}

/// A cell in `run.json`.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum StoredCell {
    Plain(String),
    Best { best: String },
}

impl From<Cell> for StoredCell {
    fn from(Cell { text, is_best }: Cell) -> StoredCell {
        if is_best {
            StoredCell::Best { best: text }
        } else {
            StoredCell::Plain(text)
        }
    }
}

impl From<StoredCell> for Cell {
    fn from(cell: StoredCell) -> Cell {
        match cell {
            StoredCell::Plain(text) => Cell {
                text,
                is_best: false,
            },
            StoredCell::Best { best: text } => Cell {
                text,
                is_best: true,
            },
        }
    }
}

impl From<String> for Cell {
    fn from(text: String) -> Cell {
        Cell {
            text: escape(&text),
            is_best: false,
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

    /// A table of texts below a header; `None` without rows.
    pub(crate) fn of<const N: usize>(
        header: [&str; N],
        rows: impl Iterator<Item = [String; N]>,
    ) -> Option<Grid> {
        let rows = std::iter::once(header.map(str::to_owned)).chain(rows);
        Some(Grid::new(
            rows.map(|row| row.map(Cell::from).to_vec()).collect(),
        ))
        .filter(|grid| grid.rows.len() > 1)
    }

    /// The table with rows as columns.
    pub(crate) fn transposed(&self) -> Grid {
        let columns = 0..self.rows.first().map_or(0, Vec::len);
        let column = |at: usize| self.rows.iter().map(|row| row[at].clone()).collect();
        Grid::new(columns.map(column).collect())
    }

    /// Adds a column on the right, with its header first.
    pub(crate) fn with_column(mut self, cells: impl IntoIterator<Item = Cell>) -> Grid {
        self.rows
            .iter_mut()
            .zip(cells)
            .for_each(|(row, cell)| row.push(cell));
        self
    }

    /// Whether the table fits a terminal of this width.
    pub(crate) fn fits(&self, width: usize) -> bool {
        total_width(&self.widths()) <= width
    }

    /// The table with shortened names, and without as many of the last columns as necessary to fit
    /// a terminal.
    pub(crate) fn fitted(mut self, width: usize) -> Grid {
        for length in NAME_LENGTHS {
            let names = self.rows.iter_mut().filter_map(|row| row.first_mut());
            names.for_each(|name| name.text = shorten(&name.text, length));
            if self.fits(width) {
                return self;
            }
        }
        while !self.fits(width) && self.widths().len() > 2 {
            self.rows
                .iter_mut()
                .for_each(|row| row.truncate(row.len() - 1));
        }
        self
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

    /// Aligned columns, with a line below the header. The best values are highlighted.
    pub(crate) fn to_text(&self) -> String {
        let widths = self.widths();
        let format_row =
            |row: &Vec<Cell>| {
                let mut cells = row.iter().zip(&widths).enumerate().map(
                    |(at, (Cell { text, is_best }, width))| {
                        let padding = " ".repeat(width - text.width());
                        let [on, off] = if *is_best { HIGHLIGHT } else { ["", ""] };
                        if at == 0 {
                            format!("{on}{text}{off}{padding}")
                        } else {
                            format!("{padding}{on}{text}{off}")
                        }
                    },
                );
                cells.join(GAP).trim_end().to_owned()
            };
        let mut lines: Vec<String> = self.rows.iter().map(format_row).collect();
        lines.insert(
            self.heading_rows.min(lines.len()),
            "─".repeat(total_width(&widths)),
        );
        lines.join("\n")
    }

    /// A Markdown table. The best values are bold.
    pub(crate) fn to_markdown(&self) -> String {
        let format_row = |row: &Vec<Cell>| {
            let cells = row.iter().map(|Cell { text, is_best }| {
                let text = escape_markdown(text);
                if *is_best {
                    format!(" **{text}** |")
                } else {
                    format!(" {text} |")
                }
            });
            format!("|{}", cells.collect::<String>())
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
        let best = Cell {
            text: "0 %".to_owned(),
            is_best: true,
        };
        Grid::new(vec![
            vec!["".into(), "stale reads".into(), "read p50".into()],
            vec!["東京".into(), best, "4.5 ms".into()],
            vec!["a|b".into(), "12.5 %".into(), "217 ms".into()],
        ])
    }

    #[test]
    fn columns_are_aligned_by_their_width_on_the_screen() {
        let [on, off] = HIGHLIGHT;
        let expected = format!(
            "      stale reads  read p50\n───────────────────────────\n東京          {on}0 %{off}    \
             4.5 ms\n\
             a|b        12.5 %    217 ms"
        );
        assert_eq!(grid().to_text(), expected);
        assert_eq!(grid().transposed().transposed(), grid());
    }

    #[test]
    fn markdown_escapes_names_and_marks_the_best_value() {
        assert_eq!(
            grid().to_markdown(),
            "|  | stale reads | read p50 |\n|---|---:|---:|\n| 東京 | **0 %** | 4.5 ms |\n| a\\|b | \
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
    fn wide_tables_are_cut_to_the_terminal() {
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
        let blocks = grid.clone().into_blocks(80);
        assert!(blocks.lines().all(|line| line.width() <= 80), "{blocks}");
        assert_eq!(blocks.matches("1234567890").count(), 18, "{blocks}");
        let text = grid.fitted(80).to_text();
        assert!(text.lines().all(|line| line.width() <= 80), "{text}");
        assert!(
            text.contains(&format!("{}…{}", "a".repeat(12), "b".repeat(11))),
            "{text}"
        );
        assert_eq!(
            text.lines()
                .last()
                .map(|line| line.matches("1234567890").count()),
            Some(4)
        );
    }
}
