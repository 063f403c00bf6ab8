//! `report.html`: the answer of a run as one page that needs no other file, and has no script.
//!
//! It is drawn from `run.json`, which may come from somebody else. That has only texts and numbers,
//! and all of them are escaped.

mod folds;
mod head;
mod prose;
mod simulated;
mod tables;
mod verdict;

use maud::{DOCTYPE, Markup, PreEscaped, html};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::charts::{self, Chart};
use crate::part::Part;
use crate::summary::illustration::Illustrations;
use crate::summary::{RunSummary, Table};
use crate::text::grid::shorten;
use folds::VariantText;
pub use head::{csp_hash, head};
use prose::{heading, unbroken, with_code};
use tables::Intervals;
use verdict::MAX_QUESTION_CHARACTERS;

/// The file name of the page.
pub const PAGE: &str = "report.html";

/// The colours and general styles, which the playground also uses.
pub const THEME: &str = include_str!("theme.css");

const STYLE: &str = include_str!("style.css");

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
            (self.evidence(summary, &[]))
            div .folds {
                (folds::all_metrics(&self.all_metrics))
                (folds::chart_downloads(&charts))
            }
        };

        Excerpt {
            verdict: verdict::verdict(summary, "").into_string(),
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

    fn main(&self) -> Markup {
        let name = self.name();
        let of_parts = self.parts.iter().filter_map(|part| part.chart.as_ref());
        let charts: Vec<&Chart> = self.illustrations.charts.iter().chain(of_parts).collect();

        html! {
            main {
                header {
                    p .brand {
                        "Simulated by " b { "edgelag" }
                        " · " bdi { (name) }
                    }
                    @if let Some(summary) = &self.summary {
                        (verdict::verdict(summary, &self.question))
                    } @else {
                        (verdict::headline(&name))
                        @for note in &self.warnings { p .warning { (with_code(note)) } }
                    }
                }
                @if let Some(summary) = &self.summary { (self.evidence(summary, &self.warnings)) }
                @for section in &self.parts { (part(section)) }
                div .folds {
                    (folds::all_metrics(&self.all_metrics))
                    (folds::scenario(&self.resolved, &self.variants))
                    (folds::downloads(&self.files, &charts))
                }
                footer {
                    p {
                        "Simulated with edgelag " (self.edgelag) ". "
                        "Bands in charts are 95% confidence intervals."
                    }
                    p { "Repeat: " code { (self.command) } }
                }
            }
        }
    }

    /// The charts, the table, and what was simulated, in two columns. `notes` end the last of these.
    fn evidence(&self, summary: &RunSummary, notes: &[String]) -> Markup {
        let Illustrations { charts, sentences } = &self.illustrations;
        let blocks = tables::blocks(&summary.tables);
        let has_table = !blocks.is_empty();
        let is_narrow = has_table && blocks.iter().all(tables::is_narrow);

        // A narrow table stands beside the last chart if that has no neighbour, or else beside what
        // was simulated.
        let has_gap = charts.len() % 2 == 1;
        let fills_gap = is_narrow && has_gap;
        let sentences =
            html! { @for sentence in sentences { p .sentence { (unbroken(sentence)) } } };

        html! {
            div .columns {
                @for (position, chart) in charts.iter().enumerate() {
                    @let is_last = position + 1 == charts.len();
                    @let is_alone = is_last && has_gap && !fills_gap;
                    figure .alone[is_alone] .paired[!is_last || !has_gap] {
                        (captioned(chart))
                        @if is_last && has_gap { (sentences) }
                    }
                }
                @if !has_gap { div .wide { (sentences) } }
                @if has_table {
                    section #table .wide[!is_narrow] {
                        (heading("Results", ""))
                        @for block in &blocks {
                            (tables::table(block, Intervals::InTooltips))
                        }
                        p .legend { (summary.legend.join(" · ")) }
                    }
                }
                section .wide[!is_narrow || fills_gap] {
                    (simulated::simulated(summary, notes))
                }
            }
        }
    }
}

fn captioned(chart: &Chart) -> Markup {
    html! {
        figcaption { (heading(&chart.title, &chart.subtitle)) }
        (PreEscaped(chart.to_element()))
    }
}

/// The words of a part, beside its chart.
fn part(part: &Part) -> Markup {
    // The title of a read continues with its details, which would fill four bold lines.
    let (title, subtitle) = part.title.split_once(": ").unwrap_or((&part.title, ""));

    html! {
        div .part .columns[part.chart.is_some()] {
            section {
                (heading(title, subtitle))
                @for line in &part.lines { p dir="auto" { (with_code(line)) } }
                @if let Some(grid) = &part.table { (tables::plain_table(grid)) }
            }
            @if let Some(chart) = &part.chart { figure { (captioned(chart)) } }
        }
    }
}
