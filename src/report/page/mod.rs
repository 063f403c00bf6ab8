//! `report.html`: the parts of a report as one page that needs no other file.

mod answer;
mod assets;
mod embedded;
mod head;
mod world;

use maud::{DOCTYPE, Markup, PreEscaped, html};
use serde::Deserialize;
use thiserror::Error;

use crate::TABLES;
use crate::answer::Answer;
use crate::answer::illustration::Illustrations;
use crate::part::Part;
use crate::text::format::{NumberFormat, seconds};
use crate::text::grid::Grid;
pub use assets::{COMMON_SCRIPTS, GLOBE_SCRIPT, THEME};
pub use embedded::{csp_hash, embedded};
pub use head::head;
pub use world::{WORLD_STYLE, world_script};

/// The file name of the page.
pub const PAGE: &str = "report.html";

const STYLE: &str = concat!(include_str!("theme.css"), include_str!("style.css"));
const SCRIPT: &str = include_str!("charts.js");

/// The source expressions that the Content Security Policy of the page permits for its style and
/// its script. A page that shows it in a frame must permit them, too.
pub fn page_sources() -> [String; 2] {
    [csp_hash(STYLE), csp_hash(SCRIPT)]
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
    #[serde(default)]
    warnings: Vec<String>,
    command: String,
    seed: Option<u64>,
    cases: Vec<CaseInfo>,
    /// `None` in a folder that only `why` has written, whose first part takes its place.
    answer: Option<Answer>,
    #[serde(default)]
    illustrations: Illustrations,
    parts: Vec<Part>,
    files: Vec<String>,
}

/// How much of a case was simulated.
#[derive(Debug, Deserialize)]
struct CaseInfo {
    trials: u64,
    warmup_s: f64,
    horizon_s: f64,
    locations: u64,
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

    /// The whole page in UTF-8, with its style, its script and its pictures.
    pub fn to_html(&self) -> Vec<u8> {
        let [style, script] = page_sources();
        let policy = format!(
            "default-src 'none'; style-src {style}; script-src {script}; img-src data:; base-uri \
             'none'; form-action 'none'"
        );

        let document = html! {
            (DOCTYPE)
            html lang="en" {
                (head(&format!("{} · edgelag", self.heading()), &policy, STYLE))
                body {
                    (self.main())
                    (chart_controls())
                    script { (PreEscaped(SCRIPT)) }
                }
            }
        };
        document.into_string().into_bytes()
    }

    fn heading(&self) -> &str {
        if self.title.is_empty() {
            &self.scenario
        } else {
            &self.title
        }
    }

    fn main(&self) -> Markup {
        let mut parts = self.parts.iter();
        let answer = match &self.answer {
            Some(stored) => Some(answer::answer(stored)),
            None => parts.next().map(|first| self.part_as_answer(first)),
        };

        html! {
            main {
                h1 dir="auto" { (self.heading()) }
                @if !self.question.is_empty() { p #question dir="auto" { (self.question) } }
                @if let Some(answer) = answer { (answer) }
                @if !self.warnings.is_empty() { (notice(&self.warnings)) }
                @for chart in &self.illustrations.charts {
                    figure {
                        figcaption { h2 { (chart.title) } p { (chart.subtitle) } }
                        (PreEscaped(chart.to_element()))
                    }
                }
                @for part in parts {
                    details open[part.is_open] {
                        summary { (part.title) }
                        (content(part))
                    }
                }
                (self.footer())
            }
        }
    }

    fn part_as_answer(&self, part: &Part) -> Markup {
        html! {
            section #answer {
                @if !part.title.is_empty() { h2 dir="auto" { (part.title) } }
                (content(part))
            }
        }
    }

    /// What was run, and the files with all numbers.
    fn footer(&self) -> Markup {
        html! {
            footer {
                @if !self.cases.is_empty() {
                    p {
                        @if let Some(seed) = self.seed { "Seed " (seed) " · " }
                        (self.extent_of_run())
                    }
                }
                p { "Repeat it: " code { (self.command) } }
                p {
                    "All numbers, beside this page: "
                    @for name in self.files.iter().filter(|name| is_table(name)) {
                        a href=(name) { (name) } " "
                    }
                }
                p {
                    "Simulated with edgelag " (self.edgelag)
                    ". Intervals cover 95 % over independent trials."
                }
            }
        }
    }

    /// `10 trials of 10 min, including 60 s of warm-up · 3 to 12 locations`.
    fn extent_of_run(&self) -> String {
        let count: NumberFormat = |count| count.to_string();
        let trials = self.range_over_cases(|case| case.trials as f64, count);
        let horizon = self.range_over_cases(|case| case.horizon_s, seconds);
        let warmup = self.range_over_cases(|case| case.warmup_s, seconds);
        let locations = self.range_over_cases(|case| case.locations as f64, count);

        format!(
            "{trials} trials of {horizon}, including {warmup} of warm-up · {locations} locations"
        )
    }

    /// `3 to 12`, or a single value if the cases agree.
    fn range_over_cases(&self, value: fn(&CaseInfo) -> f64, format: NumberFormat) -> String {
        let values = self.cases.iter().map(value);
        let least = format(values.clone().fold(f64::INFINITY, f64::min));
        let most = format(values.fold(0.0, f64::max));

        if least == most {
            most
        } else {
            format!("{least} to {most}")
        }
    }
}

fn notice(warnings: &[String]) -> Markup {
    html! {
        div .notice {
            b { "Read this before you trust the results" }
            ul {
                @for warning in warnings { li dir="auto" { (with_code(warning)) } }
            }
        }
    }
}

/// What the script needs for charts: the buttons that it copies to each, and the tooltip.
fn chart_controls() -> Markup {
    html! {
        template {
            p .tools {
                button disabled { "Zoom out" }
                button { "Zoom in" }
                "Point for values. Click a colour to select it."
            }
        }
        div #pointed hidden dir="auto" {}
    }
}

/// Whether a name is that of a table. The list of files may be forged.
fn is_table(name: &str) -> bool {
    TABLES.iter().any(|table| table.name == name)
}

/// The text, table and chart of a part.
fn content(part: &Part) -> Markup {
    html! {
        @for line in &part.lines { p dir="auto" { (with_code(line)) } }
        @if let Some(grid) = &part.table { (table(grid)) }
        @if let Some(chart) = &part.chart {
            figure {
                figcaption { h2 { (chart.title) } p { (chart.subtitle) } }
                (PreEscaped(chart.to_element()))
            }
        }
    }
}

fn table(grid: &Grid) -> Markup {
    let mut rows = grid.rows.iter();
    let headings = rows.next().map(Vec::as_slice).unwrap_or_default();

    html! {
        div .scroll tabindex="0" role="region" aria-label="Table" {
            table {
                thead { tr { @for heading in headings { th scope="col" { (heading.text) } } } }
                tbody {
                    @for row in rows {
                        tr {
                            @if let Some(name) = row.first() {
                                th scope="row" dir="auto" { (name.text) }
                            }
                            @for value in row.iter().skip(1) { td dir="auto" { (value.text) } }
                        }
                    }
                }
            }
        }
    }
}

/// A text whose parts in backticks are code.
pub(crate) fn with_code(text: &str) -> Markup {
    html! {
        @for (backticks_before, piece) in text.split('`').enumerate() {
            @if backticks_before % 2 == 1 { code { (piece) } } @else { (piece) }
        }
    }
}
