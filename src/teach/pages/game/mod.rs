//! "Catch the old value": the first page of `edgelag play`, as one HTML file.

use std::collections::BTreeMap;

use maud::{DOCTYPE, PreEscaped, html};
use serde_json::json;

use edgelag_report::charts::LAND;
use edgelag_report::{csp_hash, head};

use crate::pages::engine::{Engine, data_block};
use crate::pages::script;
use crate::playground::lessons;

/// `screens.css` is last, because it overrides the others.
const STYLE: &str = concat!(
    include_str!("page.css"),
    include_str!("glyphs.css"),
    include_str!("controls.css"),
    include_str!("map.css"),
    include_str!("charts.css"),
    include_str!("ending.css"),
    include_str!("screens.css"),
);

/// The page. With the address of a playground, it links to that and to the lessons there. Without
/// an engine, it has stored results and one cache rule.
pub(crate) fn render(playground_url: Option<&str>, engine: Option<Engine>) -> String {
    let script = script::bundle("game/main.js");
    let policy = content_security_policy(&script, engine);
    let links = links_as_json(playground_url, engine.is_some());

    let document = html! {
        (DOCTYPE)
        html lang="en" {
            (head("Catch the old value", &policy, STYLE))
            body {
                (PreEscaped(include_str!("glyphs.html")))
                (PreEscaped(include_str!("page.html")))
                script #stored type="application/json" { (PreEscaped(include_str!("stored.json"))) }
                script #links-out type="application/json" { (PreEscaped(links)) }
                (data_block("land-outline", LAND))
                script { (PreEscaped(script)) }
                // After the script, so that the first scene does not wait for these megabytes.
                @if let Some(engine) = engine { (engine.elements()) }
            }
        }
    };
    document.into_string()
}

/// Allows the page's own script and style, and what its engine needs.
fn content_security_policy(script: &str, engine: Option<Engine>) -> String {
    let (wasm_source, engine_directive) = engine.map_or(("", ""), Engine::csp_additions);
    let script_hash = csp_hash(script);
    let style_hash = csp_hash(STYLE);
    format!(
        "default-src 'none'; script-src {script_hash} {wasm_source}; style-src {style_hash}; img-src \
         data:; {engine_directive} base-uri 'none'; form-action 'none'"
    )
}

/// `LINKS` of `links.js`.
fn links_as_json(playground_url: Option<&str>, has_engine: bool) -> String {
    let titles: BTreeMap<_, _> = lessons()
        .iter()
        .map(|lesson| (lesson.name, &lesson.title))
        .collect();
    let links =
        json!({ "playground": playground_url, "lessons": titles, "has_engine": has_engine });

    // A `</script>` in the address would end the element.
    links.to_string().replace('<', "\\u003c")
}
