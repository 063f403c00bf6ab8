//! "Catch the old value": the first page of `edgelag play`, as one HTML file.

use maud::{DOCTYPE, PreEscaped, html};
use serde_json::json;

use crate::engine::{self, Engine};
use edgelag_playground::lessons;
use edgelag_report::{COMMON_SCRIPTS, GLOBE_SCRIPT, csp_hash, head};

macro_rules! joined {
    ($($file:literal)*) => { concat!($(include_str!($file)),*) };
}

const STYLE: &str = joined!("page.css" "map.css" "charts.css" "screens.css");
const SCRIPT: &str = joined!(
    "cache.js" "trial.js" "formulas.js" "drawing.js" "stage.js" "motion.js" "map.js" "chart.js"
    "readers.js" "share.js" "simulation.js" "scenes/ask.js" "scenes/draw.js" "scenes/rain.js"
    "scenes/keep.js" "scenes/why.js" "scenes/cable.js" "scenes/mend.js" "scenes/you.js"
    "scenes/class.js" "main.js"
);

/// The page. With the address of a playground, it links to that and to the lessons there. Without
/// an engine, it has stored results and one cache rule.
pub(crate) fn page(playground: Option<&str>, engine: Option<Engine>) -> String {
    let script = [
        "\"use strict\";\n",
        COMMON_SCRIPTS,
        GLOBE_SCRIPT,
        engine::SCRIPT,
        SCRIPT,
    ]
    .concat();
    let (compiled, sources) = engine.map_or(("", ""), Engine::permissions);
    let policy = format!(
        "default-src 'none'; script-src {} {compiled}; style-src {}; img-src data:; {sources} \
         base-uri 'none'; form-action 'none'",
        csp_hash(&script),
        csp_hash(STYLE),
    );
    let lessons: Vec<_> = lessons()
        .iter()
        .map(|lesson| (lesson.name, &lesson.title))
        .collect();
    let links =
        json!({ "playground": playground, "lessons": lessons, "has_engine": engine.is_some() })
            .to_string()
            .replace('<', "\\u003c");
    let document = html! {
        (DOCTYPE)
        html lang="en" {
            (head("Catch the old value", &policy, STYLE))
            body {
                (PreEscaped(include_str!("page.html")))
                script #stored type="application/json" { (PreEscaped(include_str!("stored.json"))) }
                script #deeper-links type="application/json" { (PreEscaped(links)) }
                script { (PreEscaped(script)) }
                // After the script, so that the first scene does not wait for these megabytes.
                @if let Some(engine) = engine { (engine.elements()) }
            }
        }
    };
    document.into_string()
}
