//! Markdown output for CI job summaries and pull request comments.

use itertools::Itertools;

use super::{RunSummary, SetupLine, SummaryTable, TableCell, TableColumn};
use crate::text::format::capitalized;
use crate::text::grid::escape_markdown;

impl RunSummary {
    /// Renders the summary as Markdown, listing the scenario's `warnings` after the setup.
    pub fn to_markdown(&self, warnings: &[String]) -> String {
        let mut lines = self.lines.iter().map(|line| escape_markdown(line));
        let first = lines.next().map(|line| format!("**{line}**"));
        let headline = first.into_iter().chain(lines).join("\n\n");

        let mut setup_items = Vec::new();
        for SetupLine { label, text } in &self.setup {
            let text = escape_markdown(&capitalized(text));
            setup_items.push(format!("- **{}:** {text}", escape_markdown(label)));
        }
        for warning in warnings {
            setup_items.push(format!("- **Note:** {}", escape_markdown(warning)));
        }

        let mut paragraphs = vec![format!("## {}", escape_markdown(&self.title)), headline];
        paragraphs.extend(self.tables.iter().map(table));
        paragraphs.push(escape_markdown(&self.legend.join(" · ")));
        paragraphs.push(setup_items.join("\n"));
        paragraphs.retain(|paragraph| !paragraph.is_empty());
        paragraphs.join("\n\n") + "\n"
    }
}

fn table(table: &SummaryTable) -> String {
    let headings = table.columns.iter().map(TableColumn::full_heading);
    let mut lines = vec![
        table_line(&table.corner, headings),
        format!("|---|{}", "---:|".repeat(table.columns.len())),
    ];
    for rows in table.groups() {
        let group = &rows[0].group;
        if !group.is_empty() {
            let padding = " |".repeat(table.columns.len());
            lines.push(format!("| **{}** |{padding}", escape_markdown(group)));
        }
        for row in rows {
            let cells = row.cells.iter().map(TableCell::marked_text);
            lines.push(table_line(row.marked_name().trim_start(), cells));
        }
    }
    lines.join("\n")
}

fn table_line(name: &str, cells: impl Iterator<Item = String>) -> String {
    let cells = cells.map(|cell| escape_markdown(&cell)).join(" | ");
    format!("| {} | {cells} |", escape_markdown(name))
}
