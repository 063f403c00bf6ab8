//! Renders "Catch the old value", the game that `edgelag play` opens with, as a single HTML file.

use std::collections::BTreeMap;

use maud::{DOCTYPE, Html, html};
use serde_json::json;

use edgelag_report::charts::LAND;
use edgelag_report::{csp_hash, head};

use crate::pages::engine::{Engine, data_block};
use crate::pages::script;
use crate::playground::lessons;

/// The game's style sheet. `screens.css` overrides the other files, so it must come last.
const STYLE: &str = concat!(
    include_str!("page.css"),
    include_str!("glyphs.css"),
    include_str!("controls.css"),
    include_str!("map.css"),
    include_str!("charts.css"),
    include_str!("ending.css"),
    include_str!("screens.css"),
);

/// Renders the game page, with links to the playground and its lessons if `playground_url` is set.
///
/// Without an `engine`, the game falls back to precomputed results and a simple JavaScript cache
/// model.
pub(crate) fn render(playground_url: Option<&str>, engine: Option<Engine>) -> String {
    let script = script::bundle("game/main.js");
    let policy = content_security_policy(&script, engine);
    let links = links_as_json(playground_url, engine.is_some());

    let document = html! {
        (DOCTYPE)
        html lang="en" {
            (head("Catch the old value", &policy, STYLE))
            body {
                (Html::from_already_escaped_const(include_str!("glyphs.html")))
                (Html::from_already_escaped_const(include_str!("page.html")))
                script #stored type="application/json" { (Html::from_already_escaped_const(include_str!("stored.json"))) }
                script #links-out type="application/json" { (Html::from_already_escaped(links)) }
                (data_block("land-outline", LAND))
                script { (Html::from_already_escaped(script)) }
                // The engine is several megabytes, so it goes last to avoid delaying the first
                // scene.
                @if let Some(engine) = engine { (engine.elements()) }
            }
        }
    };
    document.into_string()
}

/// Builds a Content Security Policy that allows the page's inline script, style sheet, and `data:`
/// images, plus whatever `engine` requires.
fn content_security_policy(script: &str, engine: Option<Engine>) -> String {
    let (wasm_source, engine_directive) = engine.map_or(("", ""), Engine::csp_additions);
    let script_hash = csp_hash(script);
    let style_hash = csp_hash(STYLE);
    format!(
        "default-src 'none'; script-src {script_hash} {wasm_source}; style-src {style_hash}; img-src \
         data:; {engine_directive} base-uri 'none'; form-action 'none'"
    )
}

/// Builds the JSON that `links.js` exports as `LINKS`.
fn links_as_json(playground_url: Option<&str>, has_engine: bool) -> String {
    let titles: BTreeMap<_, _> = lessons()
        .iter()
        .map(|lesson| (lesson.name, &lesson.title))
        .collect();
    let links =
        json!({ "playground": playground_url, "lessons": titles, "has_engine": has_engine });

    // Escape `<` so that a `</script>` in the URL can't close the element.
    links.to_string().replace('<', "\\u003c")
}
