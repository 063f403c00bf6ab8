//! `report.html`: the answer of a run as one page that needs no other file, and has no script.
//!
//! It is drawn from `run.json`, which may come from somebody else. That has only texts and numbers,
//! and all of them are escaped.

mod assets;
mod embedded;
mod folds;
mod head;
mod prose;
mod simulated;
mod tables;
mod verdict;
mod world;

use maud::{DOCTYPE, Markup, PreEscaped, html};
use serde::Deserialize;
use thiserror::Error;

use crate::answer::Answer;
use crate::answer::details::Details;
use crate::answer::illustration::Illustrations;
use crate::charts::{self, Chart};
use crate::part::Part;
use crate::text::grid::shorten;
pub use assets::{COMMON_SCRIPTS, GLOBE_SCRIPT, THEME};
pub use embedded::{csp_hash, embedded};
use folds::VariantText;
pub use head::head;
use prose::{heading, unbroken, with_code};
use tables::Intervals;
use verdict::MAX_QUESTION_CHARACTERS;
pub use world::{WORLD_STYLE, world_script};

/// The file name of the page.
pub const PAGE: &str = "report.html";

fn style() -> String {
    [THEME, include_str!("style.css"), &charts::style_sheet()].concat()
}

/// The source expression that the Content Security Policy of the page permits for its style. A page
/// that shows it in a frame must permit it, too.
pub fn page_sources() -> String {
    csp_hash(&style())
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
    answer: Option<Answer>,
    #[serde(default)]
    details: Details,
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
            page_sources()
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

    fn main(&self) -> Markup {
        let name = self.name();
        let of_parts = self.parts.iter().filter_map(|part| part.chart.as_ref());
        let charts: Vec<&Chart> = self.illustrations.charts.iter().chain(of_parts).collect();

        html! {
            main {
                header {
                    p .brand { b { "edgelag" } " · " bdi { (name) } }
                    @if let Some(answer) = &self.answer {
                        (verdict::verdict(answer, &name, &self.question))
                    } @else {
                        (verdict::headline(&name))
                        @for note in &self.warnings { p .warning { (with_code(note)) } }
                    }
                }
                @if let Some(answer) = &self.answer { (self.evidence(answer)) }
                @for section in &self.parts { (part(section)) }
                div .folds {
                    (folds::all_figures(&self.details.all_figures))
                    (folds::scenario(&self.resolved, &self.variants))
                    (folds::downloads(&self.files, &charts))
                }
                footer {
                    "Simulated with edgelag " (self.edgelag) ". Ranges and bands are 95\u{a0}% \
                     confidence intervals. Repeat: " code { (self.command) }
                }
            }
        }
    }

    /// The charts, the table, and what was simulated.
    fn evidence(&self, answer: &Answer) -> Markup {
        let details = &self.details;
        let Illustrations { charts, sentences } = &self.illustrations;
        let has_figures = !answer.tables.is_empty() || !details.remarks.is_empty();
        let mut tables = answer.tables.iter();
        let is_narrow = tables.all(|table| !table.has_cases_as_rows && table.columns.len() <= 3);

        html! {
            @if let Some(grid) = &details.grid { (tables::setting_grid(grid)) }
            @if !charts.is_empty() {
                div .columns .charts { @for chart in charts { (figure(chart)) } }
            }
            @if !sentences.is_empty() {
                div .sentences { @for sentence in sentences { p { (unbroken(sentence)) } } }
            }
            div .columns[has_figures && is_narrow] {
                @if has_figures {
                    section #table {
                        (heading(&details.title, &details.subtitle))
                        @for block in &answer.tables {
                            (tables::table(block, Intervals::InTooltips))
                        }
                        (tables::legend(&details.remarks, &answer.symbols))
                    }
                }
                (simulated::simulated(answer, details, &self.warnings))
            }
        }
    }
}

fn figure(chart: &Chart) -> Markup {
    html! {
        figure {
            figcaption { (heading(&chart.title, &chart.subtitle)) }
            (PreEscaped(chart.to_element()))
        }
    }
}

/// The words of a part, beside its chart.
fn part(part: &Part) -> Markup {
    html! {
        div .part .columns[part.chart.is_some()] {
            section {
                (heading(&part.title, ""))
                @for line in &part.lines { p dir="auto" { (with_code(line)) } }
                @if let Some(grid) = &part.table { (tables::plain_table(grid)) }
            }
            @if let Some(chart) = &part.chart { (figure(chart)) }
        }
    }
}
