//! A section of a page besides the summary: an explanation, or the card of a validation.

use serde::{Deserialize, Serialize};

use crate::charts::Chart;
use crate::text::grid::{Grid, escape_markdown};

/// A part of a report.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ReportPart {
    /// Its heading.
    pub title: String,
    /// Sentences and other lines of text.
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
    /// The part as text: its table has a heading, sentences speak for themselves.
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

    /// The part as Markdown, with its title.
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
