//! `report.html`: the answer of a run as one page that needs no other file, and has no script.
//!
//! It is drawn from `run.json`, which may come from somebody else. That has only texts and numbers,
//! and all of them are escaped.

mod figures;
mod folds;
mod head;
mod impact;
mod overview;
mod prose;
mod tables;

use maud::{DOCTYPE, Markup, html};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::charts::{self, Chart, Plot};
use crate::part::Part;
use crate::summary::illustration::{CHART_NAMES, Illustrations};
use crate::summary::{Fact, RunSummary, Table, unbroken};
use crate::text::grid::shorten;
use folds::VariantText;
pub use head::{csp_hash, head};
use prose::{heading, with_code};
use tables::Intervals;

/// The file name of the page.
pub const PAGE: &str = "report.html";

/// The colours and general styles, which the playground also uses.
pub const THEME: &str = include_str!("theme.css");

const STYLE: &str = include_str!("style.css");

/// A longer title or question loses its middle, so that it cannot push the summary off the screen.
const MAX_QUESTION_CHARACTERS: usize = 300;

fn style() -> String {
    [THEME, STYLE, &charts::style_sheet()].concat()
}

/// Parts of the page as HTML, for another page that has the [`THEME`] and [`Excerpt::style_sheet`].
/// Each belongs into an element of the class `report`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Excerpt {
    /// The lines of the summary, in the words of the terminal.
    pub(crate) verdict: String,
    /// The charts, the tables, and what was simulated.
    pub(crate) evidence: String,
    /// The warnings about the scenario, which neither of the two has. These are plain text.
    pub(crate) notes: Vec<String>,
}

impl Excerpt {
    /// The style of all charts, and that of the page within elements of the class `report`.
    pub fn style_sheet() -> String {
        format!(".report {{\n{STYLE}}}\n{}", charts::style_sheet())
    }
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

    /// The answer and its evidence. It is empty for a folder that only `why` has written.
    pub fn excerpt(&self) -> Excerpt {
        let Some(summary) = &self.summary else {
            return Excerpt::default();
        };

        let charts: Vec<&Chart> = self.illustrations.charts.iter().collect();
        let evidence = html! {
            (self.evidence(&[]))
            div .folds {
                (folds::by_location(self.illustrations.by_location.as_ref()))
                (folds::all_metrics(&self.all_metrics))
                (folds::chart_downloads(&charts))
            }
        };
        let verdict = html! {
            @if let Some((first, others)) = summary.lines.split_first() {
                h1 dir="auto" { (unbroken(first)) }
                (overview::summary_lines(others))
            }
        };

        Excerpt {
            verdict: verdict.into_string(),
            evidence: evidence.into_string(),
            notes: self.warnings.clone(),
        }
    }

    fn name(&self) -> String {
        let name = if self.title.is_empty() {
            &self.scenario
        } else {
            &self.title
        };
        shorten(name, MAX_QUESTION_CHARACTERS)
    }

    /// The summary or, without a run, the first finding of `why`.
    fn lines(&self) -> &[String] {
        match &self.summary {
            Some(summary) => &summary.lines,
            None => self
                .parts
                .first()
                .and_then(|it| it.lines.get(..1))
                .unwrap_or_default(),
        }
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
                    (overview::summary_lines(self.lines()))
                }
                (self.evidence(&self.warnings))
                div .folds {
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

    /// Everything between the summary and the folds. `notes` are added to the setup.
    fn evidence(&self, notes: &[String]) -> Markup {
        let Illustrations {
            charts,
            impacts,
            tiles,
            request_paths,
            ..
        } = &self.illustrations;
        let (maps, charts): (Vec<_>, Vec<_>) = charts
            .iter()
            .take(CHART_NAMES.len())
            .partition(|it| matches!(it.plot, Plot::Map(_)));
        let setup = self.summary.as_ref().map_or(&self.setup, |it| &it.setup);
        let has_grids = charts.iter().any(|it| matches!(it.plot, Plot::Heatmap(_)));

        html! {
            (overview::map_and_setup(maps.first().copied(), setup, notes))
            @if !tiles.is_empty() { (overview::tiles(tiles)) }
            @for fault in impacts { (impact::impact(fault)) }
            @for path in request_paths { (overview::request_path(path)) }
            @for section in &self.parts { (part(section)) }
            (figures::gallery(&charts))

            // Grids already show each value.
            @if let Some(summary) = self.summary.as_ref().filter(|it| !it.tables.is_empty()) {
                details #table open[!has_grids] {
                    summary { "Results" }
                    div .blocks {
                        @for block in &tables::blocks(&summary.tables) {
                            (tables::table(block, Intervals::InTooltips))
                        }
                    }
                    p .legend { (summary.legend.join(" · ")) }
                }
            }
        }
    }
}

/// The words of a part beside its chart, and its table below them.
fn part(part: &Part) -> Markup {
    // The title of a read continues with its details, which would fill four bold lines.
    let (title, subtitle) = part.title.split_once(": ").unwrap_or((&part.title, ""));

    html! {
        div .part {
            @if let Some(chart) = &part.chart { (figures::figure(chart)) }
            section {
                (heading(title, subtitle))
                @for line in &part.lines { p dir="auto" { (with_code(line)) } }
            }
        }
        @if let Some(grid) = &part.table { (tables::plain_table(grid)) }
    }
}
