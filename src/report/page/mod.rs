//! Renders a run as `report.html`, a self-contained page with no JavaScript.
//!
//! The input, `run.json`, may come from someone else and is untrusted. It holds only plain text and
//! numbers, all of which the renderer escapes.

mod details;
mod excerpt;
mod gallery;
mod head;
mod impact;
mod overview;
mod prose;
mod tables;

use maud::{DOCTYPE, Html, html};
use serde::Deserialize;
use thiserror::Error;

use crate::charts::{self, Chart, Plot, Size};
use crate::contents::ResultFile;
use crate::part::ReportPart;
use crate::summary::visuals::{CHART_NAMES, Visuals};
use crate::summary::{RunSummary, SetupLine, SummaryTable, with_nbsp};
use crate::text::grid::shorten;
use details::VariantText;
pub use excerpt::Excerpt;
pub use head::{csp_hash, head};
use prose::{heading, with_code};

/// The HTML report's file name.
pub const PAGE: &str = "report.html";

/// The color palette and base CSS, shared with the playground.
pub const THEME: &str = include_str!("theme.css");

const STYLE: &str = include_str!("style.css");

/// The length limit for the title and question. Longer text is truncated in the middle so that it
/// can't push the summary off screen.
const MAX_HEADER_CHARS: usize = 300;

fn style() -> String {
    [THEME, STYLE, &charts::style_sheet()].concat()
}

/// The error returned when `run.json` can't be parsed into a report page.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct PageError(String);

/// The subset of `run.json` needed to render the HTML report.
#[derive(Debug, Deserialize)]
pub struct PageContent {
    edgelag: String,
    scenario: String,
    title: String,
    question: String,
    /// Warnings about the scenario.
    #[serde(default)]
    warnings: Vec<String>,
    command: String,
    /// The run summary, or `None` if the results directory holds only `why` output.
    summary: Option<RunSummary>,
    /// Fallback setup lines, used only when there is no `summary` to supply them.
    #[serde(default)]
    setup: Vec<SetupLine>,
    #[serde(default)]
    all_metrics: Vec<SummaryTable>,
    #[serde(default)]
    illustrations: Visuals,
    parts: Vec<ReportPart>,
    files: Vec<String>,
    #[serde(default)]
    resolved: String,
    #[serde(default)]
    variants: Vec<VariantText>,
}

impl PageContent {
    /// Parses the contents of `run.json`.
    ///
    /// # Errors
    /// Fails if the manifest is malformed or was written by an incompatible edgelag version.
    pub fn parse(manifest: &[u8]) -> Result<PageContent, PageError> {
        serde_json::from_slice(manifest).map_err(|error| {
            PageError(format!(
                "run.json: invalid, or written by another version of edgelag: {error}\n  = help: \
                 run the scenario again"
            ))
        })
    }

    /// Renders the page as UTF-8 HTML, with styles and charts inlined.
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

    /// Draws the run's charts as PNG files. Empty if the `png` feature is disabled.
    pub fn png_files(&self) -> Vec<ResultFile> {
        // Only known names become file names, since `run.json` is untrusted.
        let charts = CHART_NAMES.into_iter().filter_map(|name| {
            let chart = self
                .illustrations
                .charts
                .iter()
                .find(|chart| chart.name == name)?;
            Some((format!("{name}.png"), chart.to_png()?))
        });
        charts.collect()
    }

    fn name(&self) -> String {
        let name = if self.title.is_empty() {
            &self.scenario
        } else {
            &self.title
        };
        shorten(name, MAX_HEADER_CHARS)
    }

    fn main(&self) -> Html {
        let question = shorten(&self.question, MAX_HEADER_CHARS);
        let accuracy = self
            .summary
            .as_ref()
            .and_then(|summary| summary.accuracy.as_ref());
        let part_charts = self.parts.iter().filter_map(|part| part.chart.as_ref());
        let charts: Vec<&Chart> = self
            .illustrations
            .charts
            .iter()
            .chain(part_charts)
            .collect();

        html! {
            main {
                header {
                    p .brand { "Simulated by " b { "edgelag" } }
                    h1 dir="auto" { (self.name()) }
                    @if !question.is_empty() { p .question dir="auto" { (with_nbsp(&question)) } }
                    @if let Some(summary) = &self.summary { (overview::summary_lines(&summary.lines)) }
                }
                (self.evidence())
                div .folds {
                    @for chart in self.secondary_charts(true) { (details::chart(chart)) }
                    (details::by_location(self.illustrations.by_location.as_ref()))
                    (details::all_metrics(&self.all_metrics))
                    (details::scenario(&self.resolved, &self.variants))
                    (details::downloads(&self.files, &charts))
                }
                footer {
                    p {
                        "Bands and whiskers are 95% confidence intervals, and ~ marks a value that "
                        "is uncertain by more than half. "
                        @if let Some(accuracy) = accuracy { (with_nbsp(accuracy)) }
                    }
                    p { "Simulated with edgelag " (self.edgelag) ". Map data: Natural Earth." }
                    p { "To reproduce: " code { (self.command) } }
                }
            }
        }
    }

    /// Returns the initially collapsed or expanded charts, per `is_collapsed`. Excludes the lead chart
    /// at the top of the report.
    fn secondary_charts(&self, is_collapsed: bool) -> impl Iterator<Item = &Chart> {
        let lead = self.illustrations.lead_chart();
        gallery::drawn_charts(&self.illustrations).filter(move |&chart| {
            lead != Some(chart) && self.illustrations.is_collapsed(chart) == is_collapsed
        })
    }

    /// Renders the content between the headline and the collapsible sections. It opens with the chart
    /// that answers the scenario's question, and the table.
    fn evidence(&self) -> Html {
        let visuals = &self.illustrations;
        let parts = html! { @for section in &self.parts { (part(section)) } };
        let lead = html! {
            @if let Some(chart) = visuals.lead_chart() { (gallery::figure(chart, Size::Half)) }
        };

        let Some(summary) = &self.summary else {
            // A `why`-only report has no run results, so it leads with the explanation.
            let setup = overview::setup(self.setup.iter(), &self.warnings);
            return html! { (parts) div .overview { (lead) (setup) } };
        };
        html! {
            div .overview {
                (lead)
                (details::results(summary, visuals))
                (overview::setup(summary.setup.iter().chain([&summary.trials]), &self.warnings))
            }
            (parts)
            (overview::impacts_and_paths(visuals))
            (gallery::gallery(self.secondary_charts(false)))
        }
    }
}

/// Renders a report section. The default layout puts the text beside the chart and the table
/// underneath.
fn part(part: &ReportPart) -> Html {
    // A chart with the same title as its section already includes the section's text, so render
    // only the chart.
    if let Some(chart) = &part.chart
        && chart.title == part.title
    {
        return gallery::figure(chart, Size::Wide);
    }

    if let Some(chart) = &part.chart
        && matches!(chart.plot, Plot::Table(_))
    {
        return html! {
            section .fixes {
                (heading(&part.title, &chart.subtitle))
                (gallery::inline_svg(chart, Size::Wide))
                @for line in &part.lines { p dir="auto" { (with_code(line)) } }
            }
        };
    }

    html! {
        div .part {
            @if let Some(chart) = &part.chart { (gallery::figure(chart, Size::Half)) }
            section {
                (heading(&part.title, ""))
                @for line in &part.lines { p dir="auto" { (with_code(line)) } }
            }
        }
        @if let Some(grid) = &part.table { (tables::plain_table(grid)) }
    }
}
