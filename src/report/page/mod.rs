//! `report.html`: the parts of a report as one page that needs no other file.

mod answer;
mod assets;
mod embedded;
mod head;
mod world;

use std::collections::BTreeMap;

use maud::{DOCTYPE, Markup, PreEscaped, html};
use serde::Deserialize;
use thiserror::Error;

use crate::TABLES;
use crate::answer::Answer;
use crate::text::format::seconds;
use crate::text::grid::Grid;
use crate::text::part::Part;
pub use assets::{COMMON_SCRIPTS, GLOBE_SCRIPT, THEME};
pub(crate) use embedded::svg_element;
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
    [STYLE, SCRIPT].map(csp_hash)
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
    parts: Vec<Part>,
    files: Vec<String>,
    /// SVG by file name.
    pictures: BTreeMap<String, String>,
}

/// A case of the run.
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

    /// The page.
    pub fn to_html(&self) -> Vec<u8> {
        let heading = if self.title.is_empty() {
            &self.scenario
        } else {
            &self.title
        };
        let [style, script] = page_sources();
        let policy = format!(
            "default-src 'none'; style-src {style}; script-src {script}; img-src data:; base-uri \
             'none'; form-action 'none'"
        );
        let (first, others) = match self.parts.split_first() {
            Some((first, others)) if self.answer.is_none() => (Some(first), others),
            _ => (None, &self.parts[..]),
        };
        let document = html! {
            (DOCTYPE)
            html lang="en" {
                (head(&format!("{heading} · edgelag"), &policy, STYLE))
                body {
                    main {
                        h1 dir="auto" { (heading) }
                        @if !self.question.is_empty() { p #question dir="auto" { (self.question) } }
                        @if let Some(stored) = &self.answer { (answer::answer(stored)) }
                        @if let Some(first) = first { section #answer {
                            @if !first.title.is_empty() { h2 dir="auto" { (first.title) } }
                            (content(first, &self.pictures))
                        } }
                        @if !self.warnings.is_empty() {
                            div .notice {
                                b { "Read this before you trust the results" }
                                ul {
                                    @for text in &self.warnings {
                                        li dir="auto" { (with_code(text)) }
                                    }
                                }
                            }
                        }
                        @for part in others {
                            details open[part.is_open] {
                                summary { (part.title) }
                                (content(part, &self.pictures))
                            }
                        }
                        (self.run())
                    }
                    template { p .tools {
                        button disabled { "Zoom out" }
                        button { "Zoom in" }
                        "Point for values. Click a colour to select it."
                    } }
                    div #pointed hidden dir="auto" {}
                    script { (PreEscaped(SCRIPT)) }
                }
            }
        };
        document.into_string().into_bytes()
    }

    /// What was run, and the files with all numbers.
    fn run(&self) -> Markup {
        let range = |of: fn(&CaseInfo) -> f64, write: fn(f64) -> String| {
            let values = || self.cases.iter().map(of);
            let [least, most] = [
                values().fold(f64::INFINITY, f64::min),
                values().fold(0.0, f64::max),
            ]
            .map(write);
            if least == most {
                most
            } else {
                format!("{least} to {most}")
            }
        };
        html! {
            footer {
                @if !self.cases.is_empty() {
                    p {
                        @if let Some(seed) = self.seed { "Seed " (seed) " · " }
                        (range(|case| case.trials as f64, |count| count.to_string())) " trials of "
                        (range(|case| case.horizon_s, seconds)) ", including "
                        (range(|case| case.warmup_s, seconds))
                        " of warm-up · "
                        (range(|case| case.locations as f64, |count| count.to_string()))
                        " locations"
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
}

/// Whether a name is that of a table. The list of files may be forged.
fn is_table(name: &str) -> bool {
    TABLES.iter().any(|table| table.name == name)
}

/// The text, table and picture of a part.
fn content(part: &Part, pictures: &BTreeMap<String, String>) -> Markup {
    html! {
        @for line in &part.lines { p dir="auto" { (with_code(line)) } }
        @if let Some(grid) = &part.table { (table(grid)) }
        @if let Some(name) = &part.picture {
            div .scroll .picture tabindex="0" role="region"
                aria-label=(part.title) data-file=(name) {
                @if let Some(svg) = pictures.get(name).and_then(|svg| svg_element(svg)) { (svg) }
                @else { p { (name) " was not drawn by edgelag, or is too large for this page." } }
            }
        }
    }
}

fn table(Grid { rows, .. }: &Grid) -> Markup {
    let (headings, rows) = rows
        .split_first()
        .map_or((&[][..], &[][..]), |(first, rows)| (&first[..], rows));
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
        @for (at, part) in text.split('`').enumerate() {
            @if at % 2 == 1 { code { (part) } } @else { (part) }
        }
    }
}
