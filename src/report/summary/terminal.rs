//! The answer for a terminal.

use unicode_width::UnicodeWidthStr;

use super::Answer;
use super::simulated::Fact;
use super::statement::Statement;
use super::table::Table;
use super::text::{fill, hang, wrap};

/// The room for the label of a fact, with its colon and a space.
const LABEL_WIDTH: usize = 8;

impl Answer {
    /// The answer in lines of at most 80 columns, as far as its names allow. The `further` facts
    /// end it, and are never broken, so that they can hold paths.
    pub fn to_text(&self, further: &[Fact]) -> String {
        let mut top = verdict_lines(&self.verdict);
        for warning in &self.warnings {
            top.extend(wrap(&format!("Warning: {warning}"), "  "));
        }

        let mut legend = Vec::new();
        for remark in &self.remarks {
            legend.extend(wrap(remark, "  "));
        }
        legend.extend(fill(&self.symbols, "   ", ""));

        let mut facts = Vec::new();
        for fact in &self.simulated {
            facts.extend(wrap(&fact_line(fact), &" ".repeat(LABEL_WIDTH)));
        }
        facts.extend(further.iter().map(fact_line));

        let mut paragraphs = vec![top];
        paragraphs.extend(self.tables.iter().map(Table::to_lines));
        paragraphs.extend([legend, facts]);
        paragraphs.retain(|lines| !lines.is_empty());

        let paragraphs: Vec<String> = paragraphs.iter().map(|lines| lines.join("\n")).collect();
        paragraphs.join("\n\n") + "\n"
    }
}

fn fact_line(Fact { label, text }: &Fact) -> String {
    format!(
        "{:<width$} {text}",
        format!("{label}:"),
        width = LABEL_WIDTH - 1
    )
}

fn verdict_lines(verdict: &[Statement]) -> Vec<String> {
    let label_width = verdict
        .iter()
        .map(|statement| match statement {
            Statement::Sentence(_) => 0,
            Statement::Leaders(leaders) => leaders.label.width() + ":".len(),
        })
        .max()
        .unwrap_or(0);

    let mut lines = Vec::new();
    let mut current_period = "";
    for statement in verdict {
        match statement {
            Statement::Sentence(text) => lines.extend(wrap(text, "")),
            Statement::Leaders(leaders) => {
                if leaders.period != current_period {
                    lines.push(leaders.period.clone());
                    current_period = &leaders.period;
                }

                let indent = if current_period.is_empty() { "" } else { "  " };
                let label = format!("{}:", leaders.label);
                let start = format!("{indent}{label:<label_width$}  ");
                lines.extend(hang(&start, &leaders.clauses()));
            }
        }
    }
    lines
}
