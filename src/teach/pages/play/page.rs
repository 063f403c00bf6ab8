//! Renders the playground as one HTML page, which works offline if the engine is embedded.

use maud::{DOCTYPE, Html, html};
use serde::Serialize;

use edgelag_report::charts::LAND;
use edgelag_report::{Excerpt, THEME, csp_hash, head};
use edgelag_scenario::SCHEMA;

use super::embedded::embed_file;
use crate::pages::engine::{Engine, data_block};
use crate::pages::script;
use crate::playground::{ScenarioText, library};

const STYLE: &str = concat!(
    include_str!("play.css"),
    include_str!("controls.css"),
    include_str!("library.css"),
    include_str!("editor.css"),
    include_str!("lessons.css"),
    include_str!("lesson_pictures.css"),
    include_str!("presentation.css"),
    include_str!("../playback/world.css"),
);

/// Renders the playground page. The page starts with `initial_scenario` if given, or with the
/// scenario builder's default otherwise.
pub(super) fn render(
    initial_scenario: Option<&ScenarioText>,
    game_url: Option<&str>,
    engine: Engine,
) -> String {
    let script = script::bundle("play/main.js");
    let style = [THEME, &Excerpt::style_sheet(), STYLE].concat();

    let (wasm_source, engine_directive) = engine.csp_additions();
    let policy = format!(
        "default-src 'none'; script-src {} {wasm_source}; style-src {}; img-src data: blob:; \
         {engine_directive} base-uri 'none'; form-action 'none'",
        csp_hash(&script),
        csp_hash(&style),
    );

    let document = html! {
        (DOCTYPE)
        html lang="en" {
            (head("edgelag playground", &policy, &style))
            body {
                (body(game_url))
                // Escape `<` so that scenario text can't close the element.
                (data_block("start", &json(&initial_scenario).replace('<', "\\u003c")))
                (embed_file("library.json", json(&library()).as_bytes()))
                (embed_file("schema.json", SCHEMA.as_bytes()))
                (engine.elements())
                (data_block("land-outline", LAND))
                script type="module" { (Html::from_already_escaped(script)) }
            }
        }
    };
    document.into_string()
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("all keys are strings")
}

fn body(game_url: Option<&str>) -> Html {
    html! {
        a .skip href="#results" { "Skip to the results" }
        (header(game_url))
        noscript { p .notice { "The playground needs JavaScript." } }
        p #bad-link .notice role="alert" {}
        div #app { (setup()) (results()) }
        main #lesson hidden {}
        (library_dialog())
        nav #steps aria-label="Presentation" hidden {
            button #leave type="button" title="Escape" { "End" }
            span #position role="status" {}
            button #back type="button" aria-label="Previous step" { "←" }
            button #forward type="button" aria-label="Next step" { "→" }
        }
    }
}

fn header(game_url: Option<&str>) -> Html {
    html! {
        header #top {
            p .brand { b { "edgelag" } " playground" }
            nav .buttons aria-label="Scenarios" {
                button #restart type="button" { "New system" }
                button #browse type="button" aria-haspopup="dialog" { "Lessons and examples" }
                @if let Some(url) = game_url { a #game href=(url) { "Game" } }
            }
            div .buttons {
                button #present type="button"
                    title="For a projector; arrow keys turn the pages" hidden { "Present" }
                button #share type="button" { "Copy link" }
                button #theme type="button" hidden { "Dark" }
            }
            p #shared .fine role="status" {}
        }
    }
}

/// Renders the section that holds the scenario controls.
fn setup() -> Html {
    html! {
        section #setup aria-label="Scenario" {
            h1 #title dir="auto" { "edgelag" }
            p #question dir="auto" {}
            div #controls {}
            p #no-controls .fine {
                "The controls work on a single system with one namespace. "
                "To change this scenario, edit its file."
            }
        }
    }
}

/// Renders the results summary and the tabbed panels below it.
fn results() -> Html {
    html! {
        main #results tabindex="-1" {
            div #outcome {
                p #state tabindex="-1" { "Starting…" }
                p #solution role="status" {}
                div #summary .report aria-live="polite" aria-atomic="true" {}
                ul #errors role="status" {}
                div #fixes {}
                p #rejection .notice role="alert" {}
            }
            div #panels {
                div .tabs role="tablist" aria-label="Details" {
                    (tab("charts", "Map and charts"))
                    (tab("world", "Replay a write"))
                    (tab("text", "Scenario file"))
                }
                (panel("charts", &charts()))
                (panel("world", &html! {}))
                (panel("text", &editor()))
            }
        }
    }
}

fn tab(id: &str, title: &str) -> Html {
    html! { button id={ (id) "-tab" } type="button" role="tab" aria-controls=(id) { (title) } }
}

fn panel(id: &str, content: &Html) -> Html {
    html! { div id=(id) .panel role="tabpanel" aria-labelledby={ (id) "-tab" } hidden { (content) } }
}

fn charts() -> Html {
    html! {
        div #tiles .report {}
        div #map-tool {}
        div #map .report {}
        div #details .report {}
        p #downloads .fine {
            "Download the "
            button #html .as-link type="button" { "report" }
            " or the "
            button #csv .as-link type="button" { "table of all estimates" }
            "."
        }
    }
}

fn editor() -> Html {
    html! {
        p .fine {
            "Results update as you type. Ctrl + Space lists the possible keys and values. "
            button #toml .as-link type="button" { "Download the file" }
            " for " code { "edgelag run" } "."
        }
        div #code {}
    }
}

fn library_dialog() -> Html {
    html! {
        dialog #library aria-label="Lessons and examples" {
            div .search {
                input #search type="search" aria-label="Search" autocomplete="off" autofocus
                    placeholder="Search: quorum, cache…";
                button #close type="button" { "Close" }
            }
            p #found .fine role="status" {}
            div #groups {}
        }
    }
}
