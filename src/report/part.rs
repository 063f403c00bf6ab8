//! Report sections other than the summary, such as a stale-read explanation or a validation
//! scorecard.

use serde::{Deserialize, Serialize};

use crate::charts::Chart;
use crate::text::grid::{Grid, escape_markdown};

/// A report section with text, an optional table, and an optional chart.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ReportPart {
    /// The section heading.
    pub title: String,
    /// The body text, one entry per line.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<String>,
    /// A table below the text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub table: Option<Grid>,
    /// A chart that illustrates the text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chart: Option<Chart>,
}

impl ReportPart {
    /// Renders the section as plain text. The title appears only if there is a table, since prose
    /// needs no heading.
    pub fn to_text(&self, width: usize) -> String {
        let mut lines = self.lines.clone();
        if let Some(table) = &self.table {
            if !self.title.is_empty() {
                lines.insert(0, self.title.clone());
            }
            lines.push(table.clone().into_blocks(width));
        }
        lines.join("\n")
    }

    /// Renders the title, text, and table as Markdown.
    pub fn to_markdown(&self) -> String {
        let mut text = format!("## {}\n\n", escape_markdown(&self.title));
        for line in &self.lines {
            text += &format!("- {}\n", escape_markdown(line));
        }
        if let Some(table) = &self.table {
            text += &format!("\n{}\n", table.to_markdown());
        }
        text
    }
}
