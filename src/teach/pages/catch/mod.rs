//! "Catch the old value": the first page of `edgelag play`, as one HTML file.

use std::collections::BTreeMap;

use maud::{DOCTYPE, PreEscaped, html};
use serde_json::json;

use edgelag_report::{csp_hash, head};

use crate::pages::common;
use crate::pages::engine::{self, Engine};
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

/// The files share one scope. A constant can use only the constants of earlier files.
const SCRIPT: &str = concat!(
    // What is true.
    include_str!("cache.js"),
    include_str!("trial.js"),
    include_str!("formulas.js"),
    include_str!("simulation.js"),
    include_str!("systems.js"),
    // How it is shown.
    include_str!("geometry.js"),
    include_str!("drawing.js"),
    include_str!("stage.js"),
    include_str!("slider.js"),
    include_str!("motion.js"),
    include_str!("projection.js"),
    include_str!("map.js"),
    include_str!("sprites.js"),
    include_str!("chart.js"),
    include_str!("readers.js"),
    include_str!("systems-chart.js"),
    include_str!("share.js"),
    include_str!("links.js"),
    // The story.
    include_str!("scenes/ask.js"),
    include_str!("scenes/draw.js"),
    include_str!("scenes/class.js"),
    include_str!("scenes/rain.js"),
    include_str!("scenes/keep.js"),
    include_str!("scenes/why.js"),
    include_str!("scenes/cable.js"),
    include_str!("scenes/choice.js"),
    include_str!("scenes/mend.js"),
    include_str!("scenes/you.js"),
    include_str!("scenes/end.js"),
    include_str!("main.js"),
);

/// The page. With the address of a playground, it links to that and to the lessons there. Without
/// an engine, it has stored results and one cache rule.
pub(crate) fn page(playground: Option<&str>, engine: Option<Engine>) -> String {
    let script = [
        "\"use strict\";\n",
        common::SCRIPT,
        &common::globe_script(),
        engine::SCRIPT,
        SCRIPT,
    ]
    .concat();
    let policy = content_security_policy(&script, engine);
    let links = links_as_json(playground, engine.is_some());

    let document = html! {
        (DOCTYPE)
        html lang="en" {
            (head("Catch the old value", &policy, STYLE))
            body {
                (PreEscaped(include_str!("glyphs.html")))
                (PreEscaped(include_str!("page.html")))
                script #stored type="application/json" { (PreEscaped(include_str!("stored.json"))) }
                script #links-out type="application/json" { (PreEscaped(links)) }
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
    let (compiled, sources) = engine.map_or(("", ""), Engine::permissions);
    let script_hash = csp_hash(script);
    let style_hash = csp_hash(STYLE);
    format!(
        "default-src 'none'; script-src {script_hash} {compiled}; style-src {style_hash}; img-src \
         data:; {sources} base-uri 'none'; form-action 'none'"
    )
}

/// `LINKS` of `links.js`.
fn links_as_json(playground: Option<&str>, has_engine: bool) -> String {
    let titles: BTreeMap<_, _> = lessons()
        .iter()
        .map(|lesson| (lesson.name, &lesson.title))
        .collect();
    let links = json!({ "playground": playground, "lessons": titles, "has_engine": has_engine });

    // A `</script>` in the address would end the element.
    links.to_string().replace('<', "\\u003c")
}
