//! The playground as one HTML file, which needs no network.

use maud::{DOCTYPE, Markup, PreEscaped, html};
use serde::Serialize;
use serde_json::Value;

use crate::engine::{self, Engine, data};
use edgelag_playground::library;
use edgelag_report::charts;
use edgelag_report::{
    COMMON_SCRIPTS, THEME, WORLD_STYLE, csp_hash, embedded, head, page_sources, world_script,
};
use edgelag_scenario::SCHEMA;

const STYLE: &str = concat!(include_str!("play.css"), include_str!("presentation.css"));

/// The script files of this page.
const SCRIPTS: [&str; 13] = [
    engine::SCRIPT,
    include_str!("runs.js"),
    include_str!("address.js"),
    include_str!("editor.js"),
    include_str!("completion.js"),
    include_str!("controls.js"),
    include_str!("figures.js"),
    include_str!("curves.js"),
    include_str!("panels.js"),
    include_str!("lessons.js"),
    include_str!("presentation.js"),
    include_str!("picture.js"),
    include_str!("main.js"),
];

/// The page. It starts with the given scenario, `{"name": …, "text": …, "inputs": …}`, or with an
/// example if it is null. `inputs` are the texts of the files that the scenario names.
pub(super) fn page(start: &Value, engine: Engine) -> String {
    let scripts = [&world_script(), COMMON_SCRIPTS, &SCRIPTS.concat()].concat();
    let script = format!("\"use strict\";\n(() => {{\n{scripts}}})();\n");
    let style = [THEME, STYLE, WORLD_STYLE, &charts::style_sheet()].concat();
    // The report is shown in a frame, which inherits this policy.
    let report_style = page_sources();
    let (compiled, sources) = engine.permissions();
    let policy = format!(
        "default-src 'none'; script-src {} {compiled}; style-src {} \
         {report_style}; img-src data: blob:; {sources} frame-src blob:; base-uri 'none'; \
         form-action 'none'",
        csp_hash(&script),
        csp_hash(&style),
    );
    let document = html! {
        (DOCTYPE)
        html lang="en" {
            (head("edgelag playground", &policy, &style))
            body {
                (body())
                (data("start", &start.to_string().replace('<', "\\u003c")))
                (embedded("library.json", &json(&library())))
                (embedded("schema.json", SCHEMA.as_bytes()))
                (engine.elements())
                script { (PreEscaped(script)) }
            }
        }
    };
    document.into_string()
}

fn json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("all keys are strings")
}

fn body() -> Markup {
    html! {
        a .skip href="#results" { "Skip to the results" }
        header #top {
            p .brand { b { "edgelag" } " playground" }
            label .unseen for="scenario" { "Scenario" }
            select #scenario {}
            div .buttons {
                button #present type="button"
                    title="For a projector; arrow keys turn the pages" hidden { "Present" }
                button #share type="button" { "Copy link" }
                button #csv type="button" title="Download the table of all estimates" { "CSV" }
                button #svg type="button" title="Download a picture of the figures" { "SVG" }
                button #png type="button" title="Download a picture of the figures" { "PNG" }
                button #theme type="button" hidden { "Dark" }
            }
        }
        noscript { p .notice { "The playground needs JavaScript." } }
        div #app {
            section #setup aria-label="Scenario" {
                h1 #title dir="auto" { "edgelag" }
                p #question dir="auto" {}
                div #lesson hidden {}
                div #controls {}
                div #solved role="status" {}
                details #text open {
                    summary { "Scenario text" }
                    div #code {}
                    ul #errors role="status" {}
                    p .fine {
                        "Ctrl + Space completes. "
                        button #toml .as-link type="button" { "Download" }
                    }
                }
            }
            main #results tabindex="-1" {
                div #status {
                    p #state role="status" { "Starting" }
                    p #groups hidden { label for="group" { "Show " } select #group {} }
                }
                p #veil { "Your prediction comes first. Then the results appear here." }
                div #figures {}
                p #effect .unseen role="status" {}
                ul #goals {}
                ul #warnings {}
                div #curves hidden {}
                div #panels {}
            }
        }
        nav #steps aria-label="Presentation" hidden {
            button #leave type="button" title="Escape" { "End" }
            span #position role="status" {}
            button #back type="button" aria-label="Previous step" { "←" }
            button #forward type="button" aria-label="Next step" { "→" }
        }
    }
}
