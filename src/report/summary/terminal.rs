//! Renders the summary as plain text for a terminal.

use comfy_table::{CellAlignment, LineStyle, TableStyle};
use itertools::Itertools;
use unicode_width::UnicodeWidthStr;

use super::text::{WIDTH, fill, unbreakable_pieces};
use super::{RunSummary, SetupLine, SummaryTable, TableColumn};
use crate::text::grid::shorten;

/// Terminal columns reserved for a setup line's label.
const LABEL_WIDTH: usize = 9;
/// Wider row names are elided in the middle to leave room for the values.
const MAX_NAME_WIDTH: usize = 56;
/// Headings wrap at these widths or at the column's widest value, whichever is greater.
const METRIC_HEADING_WIDTH: usize = 12;
const CASE_HEADING_WIDTH: usize = 14;

const STYLE: TableStyle = TableStyle::new().header_separator(LineStyle::none().fill('─'));

impl RunSummary {
    /// Renders the summary, wrapped to 100 columns. Appends `extra_lines` without wrapping, so file
    /// paths in them stay intact.
    pub fn to_text(&self, extra_lines: &[SetupLine]) -> String {
        let mut setup = Vec::new();
        let indent = " ".repeat(LABEL_WIDTH);
        for SetupLine { label, text } in &self.setup {
            let label = format!("{label:LABEL_WIDTH$}");
            let phrases = text
                .split(SetupLine::SEPARATOR)
                .map(str::to_owned)
                .collect_vec();
            setup.extend(fill(&phrases, SetupLine::SEPARATOR, &label, &indent));
        }
        for SetupLine { label, text } in extra_lines {
            setup.push(format!("{label:LABEL_WIDTH$}{text}"));
        }

        let title = fill(&unbreakable_pieces(&self.title), " ", "", "");
        let mut text = title.join("\n") + "\n\n" + &self.results_to_text();
        if !setup.is_empty() {
            text += &format!("\n{}\n", setup.join("\n"));
        }
        text.trim_start_matches('\n').to_owned()
    }

    /// Renders the headline, tables, and legend, omitting the title and setup.
    pub fn results_to_text(&self) -> String {
        let lines = self.lines.iter();
        let mut lines = lines.flat_map(|line| fill(&unbreakable_pieces(line), " ", "", "  "));

        let mut paragraphs = vec![lines.join("\n")];
        paragraphs.extend(self.tables.iter().map(SummaryTable::to_text));
        paragraphs.push(fill(&self.legend, "   ", "", "").join("\n"));

        paragraphs.retain(|paragraph| !paragraph.is_empty());
        paragraphs.join("\n\n") + "\n"
    }
}

impl SummaryTable {
    /// Renders the table with aligned columns. Columns that don't fit continue in a new block
    /// below, which repeats the row names.
    pub fn to_text(&self) -> String {
        let mut blocks = Vec::new();
        let mut start = 0;
        while start < self.columns.len() {
            let fitting_ends =
                (start + 2..=self.columns.len()).take_while(|&end| self.select(start..end).fits());
            let end = fitting_ends.last().unwrap_or(start + 1);

            blocks.push(self.select(start..end).to_block());
            start = end;
        }
        blocks.join("\n\n")
    }

    /// Returns true if all columns fit side by side.
    pub fn fits(&self) -> bool {
        self.to_block().lines().all(|line| line.width() <= WIDTH)
    }

    fn to_block(&self) -> String {
        let has_marks = self.rows.iter().any(|row| row.mark.is_some());
        let margin = if has_marks { "  " } else { "" };
        let corner = format!("{margin}{}", elide_name(&self.corner));

        let mut columns = vec![(vec![corner], Vec::new())];
        for (position, column) in self.columns.iter().enumerate() {
            columns.push(self.render_column(position, column));
        }

        // Bottom-align the headings.
        let height = columns
            .iter()
            .map(|(lines, _)| lines.len())
            .max()
            .unwrap_or(0);
        let heading = |lines: &[String]| "\n".repeat(height - lines.len()) + &lines.join("\n");

        let mut table = comfy_table::Table::new();
        table.load_style(STYLE);
        table.set_header(columns.iter().map(|(lines, _)| heading(lines)));

        let mut position = 0;
        for rows in self.groups() {
            let group = &rows[0].group;
            if position > 0 {
                table.add_row([""]);
            }
            if !group.is_empty() {
                table.add_row([elide_name(group)]);
            }

            let indent = if group.is_empty() { margin } else { "  " };
            for row in rows {
                let prefix = row
                    .mark
                    .map_or(indent.to_owned(), |mark| format!("{} ", mark.symbol()));
                let name = prefix + &elide_name(&row.name);
                let cells = columns.iter().filter_map(|(_, cells)| cells.get(position));
                table.add_row(std::iter::once(&name).chain(cells));
                position += 1;
            }
        }

        for output_column in table.column_iter_mut() {
            let column = output_column
                .index
                .checked_sub(1)
                .map(|index| &self.columns[index]);
            output_column.set_padding((if column.is_some() { 2 } else { 0 }, 0));
            if column.is_some_and(|column| !column.is_text) {
                output_column.set_cell_alignment(CellAlignment::Right);
            }
        }
        table.trim_fmt()
    }

    /// Returns a column's wrapped header lines and its cell strings.
    fn render_column(&self, position: usize, column: &TableColumn) -> (Vec<String>, Vec<String>) {
        // Pad values that have no verdict mark, so the digits in the column line up.
        let has_marks = self.cells(position).any(|cell| cell.mark.is_some());
        let padding = if has_marks { "  " } else { "" };
        let cells = self.cells(position).map(|cell| match cell.mark {
            Some(_) => cell.marked_text(),
            None => format!("{}{padding}", cell.text),
        });

        let widest = self.cells(position).map(|cell| cell.text.width()).max();
        let min_width = if self.has_cases_as_rows {
            METRIC_HEADING_WIDTH
        } else {
            CASE_HEADING_WIDTH
        };
        let options = textwrap::Options::new(widest.unwrap_or(0).max(min_width))
            .break_words(false)
            .word_splitter(textwrap::WordSplitter::NoHyphenation);
        let parts = [column.marked_heading(), column.note.clone()];
        let lines = parts
            .iter()
            .filter(|part| !part.is_empty())
            .flat_map(|part| textwrap::wrap(part, &options))
            .map(|line| format!("{line}{padding}"));

        let mut lines = lines.collect_vec();
        if lines.is_empty() {
            lines.push(String::new());
        }
        (lines, cells.collect())
    }
}

/// Shortens `name` to at most [`MAX_NAME_WIDTH`] columns, allowing for double-width characters.
fn elide_name(name: &str) -> String {
    let shortened = shorten(name, MAX_NAME_WIDTH);
    if shortened.width() <= MAX_NAME_WIDTH {
        return shortened;
    }
    shorten(name, MAX_NAME_WIDTH / 2)
}
