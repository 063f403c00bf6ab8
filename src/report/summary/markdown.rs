//! The answer as Markdown, for the summary of a CI job or a comment on a pull request.

use itertools::Itertools;

use super::Answer;
use super::simulated::Fact;
use super::table::{Table, TableCell, TableColumn};
use crate::text::format::capitalised;
use crate::text::grid::escape_markdown;

impl Answer {
    /// The answer below a title. `notes` are the warnings about the scenario.
    pub fn to_markdown(&self, title: &str, notes: &[String]) -> String {
        let mut top = Vec::new();
        for statement in &self.verdict {
            top.push(format!("- {}", escape_markdown(&statement.to_sentence())));
        }
        for warning in &self.warnings {
            top.push(format!("- **Warning:** {}", escape_markdown(warning)));
        }

        let mut facts = Vec::new();
        for Fact { label, text } in &self.simulated {
            let text = escape_markdown(&capitalised(text));
            facts.push(format!("- **{}:** {text}", escape_markdown(label)));
        }
        for note in notes {
            facts.push(format!("- **Note:** {}", escape_markdown(note)));
        }

        let mut paragraphs = vec![format!("## {}", escape_markdown(title)), top.join("\n")];
        paragraphs.extend(self.tables.iter().map(table));
        paragraphs.extend(self.remarks.iter().map(|remark| escape_markdown(remark)));
        paragraphs.push(escape_markdown(&self.symbols.join(" · ")));
        paragraphs.push(facts.join("\n"));
        paragraphs.retain(|paragraph| !paragraph.is_empty());
        paragraphs.join("\n\n") + "\n"
    }
}

fn table(table: &Table) -> String {
    let headings = table.columns.iter().map(TableColumn::full_heading);
    let mut lines = vec![
        table_line("", headings),
        format!("|---|{}", "---:|".repeat(table.columns.len())),
    ];
    for row in &table.rows {
        let cells = row.cells.iter().map(TableCell::marked_text);
        lines.push(table_line(row.marked_name().trim_start(), cells));
    }
    lines.join("\n")
}

fn table_line(name: &str, cells: impl Iterator<Item = String>) -> String {
    let cells = cells.map(|cell| escape_markdown(&cell)).join(" | ");
    format!("| {} | {cells} |", escape_markdown(name))
}
