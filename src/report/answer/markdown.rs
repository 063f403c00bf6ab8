//! The results as Markdown, for the summary of a CI job or a comment on a pull request.

use std::fmt::Write;

use super::goals::goals;
use super::parts::answer;
use crate::Report;
use crate::text::grid::escape_markdown;

/// Wider tables of few cases have no intervals: pages that show Markdown are hardly wider.
const WIDTH: usize = 80;

/// The title, the answer with its table, warnings and the goals.
pub fn markdown(report: &Report) -> String {
    let title = if report.title.is_empty() {
        report.scenario
    } else {
        report.title
    };
    let answer = answer(report, WIDTH);
    let mut text = format!("## {}\n\n", escape_markdown(title));
    for sentence in &answer.lines {
        let _ = writeln!(text, "- {}", escape_markdown(sentence));
    }
    for warning in report.warnings {
        let _ = writeln!(text, "- **Warning:** {}", escape_markdown(warning));
    }
    if let Some(table) = answer.table {
        let _ = writeln!(text, "\n{}", table.to_markdown());
    }
    let goals = goals(report);
    if !goals.is_empty() {
        let verdicts = goals
            .iter()
            .map(|verdict| format!("\n- {}", escape_markdown(verdict)));
        text += &verdicts.chain(["\n".to_owned()]).collect::<String>();
    }
    text
}
