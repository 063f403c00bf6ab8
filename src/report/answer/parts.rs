//! What a report says: parts of text, tables and pictures, from the answer to the details. The
//! terminal, Markdown and the page show the same parts.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use super::comparison;
use super::cost::costs;
use super::details::{sessions, write_visibility};
use super::goals;
use super::overview::{MAX_ROWS, causes, key_metrics_table};
use super::read_backs::read_backs;
use super::recovery::recovery_lines;
use super::server_load::{SATURATED, server_load};
use super::uncertainty::{regret_table, sensitivity_table};
use super::verdict::verdict;
use super::visibility_note::visibility_note;
use crate::Report;
use crate::text::grid::{Grid, escape_markdown};

/// A part of a report.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Part {
    /// Its heading; empty for the answer.
    pub(crate) title: String,
    /// Sentences and other lines of text.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) lines: Vec<String>,
    /// A table below the text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) table: Option<Grid>,
    /// The file name of an SVG picture.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) picture: Option<String>,
    /// Whether the page shows it at once. Other parts open on request.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_open: bool,
}

impl Part {
    /// `None` without any text.
    fn text(title: &str, texts: impl IntoIterator<Item = String>) -> Option<Part> {
        let mut lines = Vec::new();
        texts
            .into_iter()
            .for_each(|text| lines.extend(text.lines().map(str::to_owned)));
        (!lines.is_empty()).then(|| Part {
            title: title.to_owned(),
            lines,
            ..Part::default()
        })
    }

    fn table(title: &str, table: Option<Grid>) -> Option<Part> {
        Some(Part {
            title: title.to_owned(),
            table: Some(table?),
            ..Part::default()
        })
    }

    /// The part with the chart that belongs to it.
    fn with(self, picture: &str) -> Part {
        Part {
            picture: Some(picture.to_owned()),
            ..self
        }
    }

    /// The part as text: its table has a heading, sentences speak for themselves.
    pub fn to_text(&self, width: usize) -> String {
        let table = self.table.clone().map(|table| table.into_blocks(width));
        let title = Some(self.title.clone()).filter(|title| table.is_some() && !title.is_empty());
        let parts = [
            title,
            Some(self.lines.join("\n")).filter(|text| !text.is_empty()),
            table,
        ];
        parts.into_iter().flatten().join("\n")
    }

    /// The part as Markdown, with its title.
    pub fn to_markdown(&self) -> String {
        let mut text = format!("## {}\n\n", escape_markdown(&self.title));
        self.lines
            .iter()
            .for_each(|line| text += &format!("- {}\n", escape_markdown(line)));
        text.extend(
            self.table
                .as_ref()
                .map(|table| format!("\n{}\n", table.to_markdown())),
        );
        text
    }
}

/// The sentences of the answer: the same everywhere.
pub fn sentences(report: &Report) -> Vec<String> {
    let answer = if report.summary.is_empty() {
        vec!["No results: no operation started between warm-up and horizon.".to_owned()]
    } else {
        verdict(report)
    };
    partial_notice(report).into_iter().chain(answer).collect()
}

/// Says that trials are missing. `--until` asks for more trials than the scenario.
pub(crate) fn partial_notice(report: &Report) -> Option<String> {
    report.partial.map(|(finished, asked)| {
        if finished < asked {
            format!("Partial results: only {finished} of {asked} trials have finished.")
        } else {
            format!("Partial results: the run was interrupted after {finished} trials.")
        }
    })
}

/// The answer: its sentences, and the table of the key metrics, or of the points of `solve`. Wider
/// tables have no intervals.
pub(crate) fn answer(report: &Report, width: usize) -> Part {
    let table = (!report.summary.is_empty()).then(|| key_metrics_table(report, width));
    let (mut lines, cases) = (sentences(report), report.curves.len());
    if cases > MAX_ROWS {
        lines.push(format!(
            "The table has the first {MAX_ROWS} of {cases} cases; summary.csv has all."
        ));
    }
    Part {
        lines,
        table,
        ..Part::default()
    }
}

/// What everybody has to know besides the answer: old values that users notice, saturated servers
/// and goals.
pub fn reasons(report: &Report) -> Vec<Part> {
    let parts = [
        Part::text("Users who read back a write", read_backs(report)),
        Part::text("Saturated servers", server_load(report, SATURATED)),
        Part::text("Goals", goals::goals(report)),
        Part::table("Uncertain inputs", sensitivity_table(report)),
        Part::table("If the forecast is wrong", regret_table(report)),
    ];
    parts
        .into_iter()
        .flatten()
        .map(|part| Part {
            is_open: true,
            ..part
        })
        .collect()
}

/// Everything else that was measured.
pub fn details(report: &Report) -> Vec<Part> {
    let is_busy = !server_load(report, SATURATED).is_empty();
    let parts = [
        Part::text("Differences between variants", comparison::verdicts(report))
            .map(|part| part.with("comparison.svg")),
        Part::text("Servers", server_load(report, 0.0)).filter(|_| !is_busy),
        Part::text("Recovery from faults", recovery_lines(report)),
        Part::text("Monthly cost", costs(report)).map(|part| part.with("cost.svg")),
        Part::text("Causes of stale reads", causes(report)).map(|part| part.with("causes.svg")),
        Part::table(
            "Writes that are visible after a time",
            write_visibility(report),
        )
        .map(|part| Part {
            lines: visibility_note(report).into_iter().collect(),
            ..part
        }),
        Part::table("Violations of session guarantees", sessions(report)),
    ];
    parts.into_iter().flatten().collect()
}

/// With this width, tables of few cases have intervals.
const PAGE_WIDTH: usize = 120;

/// All parts of the page: the answer, the reasons, the `charts`, the first of which is open, and
/// the details. Those with a chart stand above it.
pub(crate) fn page_parts(report: &Report, mut charts: Vec<Part>) -> Vec<Part> {
    charts
        .iter_mut()
        .take(1)
        .for_each(|first| first.is_open = true);
    let mut details = details(report);
    for chart in &mut charts {
        if let Some(at) = details
            .iter()
            .position(|detail| detail.picture == chart.picture)
        {
            let Part { lines, table, .. } = details.remove(at);
            (chart.lines, chart.table) = (lines, table);
        }
    }
    for detail in &mut details {
        detail.picture = None;
    }
    let parts = [
        vec![answer(report, PAGE_WIDTH)],
        reasons(report),
        charts,
        details,
    ];
    parts.into_iter().flatten().collect()
}
