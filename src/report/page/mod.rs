//! `report.html`: the summary of a run as one page that needs no other file, and has no script.
//!
//! It is drawn from `run.json`, which may come from somebody else. That has only texts and numbers,
//! and all of them are escaped.

mod excerpt;
mod folds;
mod gallery;
mod head;
mod impact;
mod overview;
mod prose;
mod tables;

use maud::{DOCTYPE, Markup, html};
use serde::Deserialize;
use thiserror::Error;

use crate::charts::{self, Chart, Plot};
use crate::part::Part;
use crate::summary::illustration::{Illustrations, Lead};
use crate::summary::{Fact, RunSummary, Table, unbroken};
use crate::text::grid::shorten;
pub use excerpt::Excerpt;
use folds::VariantText;
pub use head::{csp_hash, head};
use prose::{heading, with_code};

/// The file name of the page.
pub const PAGE: &str = "report.html";

/// The colors and general styles, which the playground also uses.
pub const THEME: &str = include_str!("theme.css");

const STYLE: &str = include_str!("style.css");

/// A longer title or question loses its middle, so that it cannot push the summary off the screen.
const MAX_QUESTION_CHARACTERS: usize = 300;

fn style() -> String {
    [THEME, STYLE, &charts::style_sheet()].concat()
}

/// An error in `run.json` that prevents the page from being generated.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct PageError(String);

/// What `run.json` contains for the page.
#[derive(Debug, Deserialize)]
pub struct PageContent {
    edgelag: String,
    scenario: String,
    title: String,
    question: String,
    /// About the scenario.
    #[serde(default)]
    warnings: Vec<String>,
    command: String,
    /// `None` in a folder that only `why` has written.
    summary: Option<RunSummary>,
    /// Only if there is no summary, which has its own.
    #[serde(default)]
    setup: Vec<Fact>,
    #[serde(default)]
    all_metrics: Vec<Table>,
    #[serde(default)]
    illustrations: Illustrations,
    parts: Vec<Part>,
    files: Vec<String>,
    #[serde(default)]
    resolved: String,
    #[serde(default)]
    variants: Vec<VariantText>,
}

impl PageContent {
    /// Reads `run.json`.
    ///
    /// # Errors
    /// The manifest is invalid, or comes from another version.
    pub fn read(manifest: &[u8]) -> Result<PageContent, PageError> {
        serde_json::from_slice(manifest).map_err(|error| {
            PageError(format!(
                "run.json: invalid, or written by another version of edgelag: {error}\n  = help: \
                 run the scenario again"
            ))
        })
    }

    /// The whole page in UTF-8, with its style and its charts.
    pub fn to_html(&self) -> Vec<u8> {
        let policy = format!(
            "default-src 'none'; style-src {}; img-src data:; base-uri 'none'; form-action 'none'",
            csp_hash(&style())
        );

        let document = html! {
            (DOCTYPE)
            html lang="en" {
                (head(&format!("{} · edgelag", self.name()), &policy, &style()))
                body { (self.main()) }
            }
        };
        document.into_string().into_bytes()
    }

    fn name(&self) -> String {
        let name = if self.title.is_empty() {
            &self.scenario
        } else {
            &self.title
        };
        shorten(name, MAX_QUESTION_CHARACTERS)
    }

    /// Returns the summary or, without a run, the cause and the best fix that `why` found.
    fn lines(&self) -> Vec<String> {
        if let Some(summary) = &self.summary {
            return summary.lines.clone();
        }

        let cause = self.parts.first().and_then(|story| match story.chart {
            Some(_) => Some(&story.title),
            None => story.lines.first(),
        });
        let fixes = self.parts.iter().skip(1).find(|part| part.table.is_some());
        cause
            .into_iter()
            .chain(fixes.and_then(|fixes| fixes.lines.first()))
            .cloned()
            .collect()
    }

    fn main(&self) -> Markup {
        let question = shorten(&self.question, MAX_QUESTION_CHARACTERS);
        let accuracy = self.summary.as_ref().and_then(|it| it.accuracy.as_ref());
        let of_parts = self.parts.iter().filter_map(|part| part.chart.as_ref());
        let charts: Vec<&Chart> = self.illustrations.charts.iter().chain(of_parts).collect();

        html! {
            main {
                header {
                    p .brand { "Simulated by " b { "edgelag" } }
                    h1 dir="auto" { (self.name()) }
                    @if !question.is_empty() { p .question dir="auto" { (unbroken(&question)) } }
                    (overview::summary_lines(&self.lines()))
                }
                (self.evidence())
                div .folds {
                    @for chart in self.other_charts(true) { (folds::chart(chart)) }
                    (folds::by_location(self.illustrations.by_location.as_ref()))
                    (folds::all_metrics(&self.all_metrics))
                    (folds::scenario(&self.resolved, &self.variants))
                    (folds::downloads(&self.files, &charts))
                }
                footer {
                    p {
                        "Bands and whiskers are 95% confidence intervals, and ~ marks a value that "
                        "is uncertain by more than half. "
                        @if let Some(accuracy) = accuracy { (unbroken(accuracy)) }
                    }
                    p { "Simulated with edgelag " (self.edgelag) ". Map data: Natural Earth." }
                    p { "To reproduce: " code { (self.command) } }
                }
            }
        }
    }

    /// Returns the charts that don't open the report, and that are folded away or not.
    fn other_charts(&self, is_folded: bool) -> impl Iterator<Item = &Chart> {
        let lead = self.illustrations.lead_charts();
        gallery::drawn_charts(&self.illustrations).filter(move |chart| {
            !lead.contains(chart) && self.illustrations.is_folded(chart) == is_folded
        })
    }

    /// Lays out everything between the summary and the folds, starting with the answer.
    fn evidence(&self) -> Markup {
        let illustrations = &self.illustrations;
        let facts = self
            .summary
            .as_ref()
            .map_or(&self.setup, |summary| &summary.setup);

        let setup = overview::setup(facts, &self.warnings);
        let lead = gallery::gallery(illustrations.lead_charts().into_iter());
        let parts = html! { @for section in &self.parts { (part(section)) } };
        let results = html! {
            @if let Some(summary) = &self.summary { (folds::results(summary, illustrations)) }
        };
        let details = html! {
            (overview::tiles(&illustrations.tiles))
            (overview::impacts_and_paths(illustrations))
        };
        let others = gallery::gallery(self.other_charts(false));

        html! {
            @match illustrations.lead {
                // Without a run, the explanation is the answer.
                _ if self.summary.is_none() => { (parts) div .overview { div .answer { (lead) } (setup) } }
                Lead::Map => {
                    div .overview { div .answer { (overview::map(illustrations)) } (setup) }
                    (details) (parts) (others) (results)
                }
                Lead::Story | Lead::Timeline | Lead::Capacity => {
                    div .overview { div .answer { (lead) } (setup) }
                    (parts)
                    @if illustrations.lead == Lead::Capacity { (results) (others) (details) }
                    @else { (details) (others) (results) }
                }
                Lead::Sweep => { div .answer { (lead) } (results) (setup) (details) (parts) (others) }
                Lead::Table => { div .answer { (results) } (setup) (details) (parts) (others) }
            }
        }
    }
}

/// The words of a part beside its chart, and its table below them.
fn part(part: &Part) -> Markup {
    // A story's chart already has its title and all of its lines.
    if let Some(chart) = &part.chart
        && chart.title == part.title
    {
        return gallery::figure(chart);
    }

    if let Some(chart) = &part.chart
        && matches!(chart.plot, Plot::Table(_))
    {
        return html! {
            section .fixes {
                (heading(&part.title, &chart.subtitle))
                (gallery::drawing(chart))
                @for line in &part.lines { p dir="auto" { (with_code(line)) } }
            }
        };
    }

    html! {
        div .part {
            @if let Some(chart) = &part.chart { (gallery::figure(chart)) }
            section {
                (heading(&part.title, ""))
                @for line in &part.lines { p dir="auto" { (with_code(line)) } }
            }
        }
        @if let Some(grid) = &part.table { (tables::plain_table(grid)) }
    }
}
