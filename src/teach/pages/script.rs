//! Links ES modules into the one script of a page.
//!
//! A page must work as a single file under a strict Content Security Policy, and building edgelag
//! must not need Node.js. So this hoists all modules into one scope, as bundlers do. It supports
//! named imports without `as`, and `export` in front of a declaration.

use std::collections::BTreeSet;

macro_rules! modules {
    ($($path:literal,)*) => { &[$(($path, include_str!($path)),)*] };
}

/// The path and the source of each module.
const MODULES: &[(&str, &str)] = modules![
    "catch/cache.js",
    "catch/chart.js",
    "catch/drawing.js",
    "catch/formulas.js",
    "catch/geometry.js",
    "catch/links.js",
    "catch/main.js",
    "catch/map.js",
    "catch/motion.js",
    "catch/projection.js",
    "catch/readers.js",
    "catch/scenes/ask.js",
    "catch/scenes/cable.js",
    "catch/scenes/choice.js",
    "catch/scenes/class.js",
    "catch/scenes/draw.js",
    "catch/scenes/end.js",
    "catch/scenes/keep.js",
    "catch/scenes/heal.js",
    "catch/scenes/rain.js",
    "catch/scenes/why.js",
    "catch/share.js",
    "catch/simulation.js",
    "catch/slider.js",
    "catch/sprites.js",
    "catch/stage.js",
    "catch/trial.js",
    "common/dom.js",
    "common/format.js",
    "common/globe.js",
    "engine/engine.js",
    "play/address.js",
    "play/completion.js",
    "play/controls.js",
    "play/editor.js",
    "play/embedded.js",
    "play/lesson_parts.js",
    "play/lesson_task.js",
    "play/lessons.js",
    "play/library.js",
    "play/main.js",
    "play/map_tool.js",
    "play/panels.js",
    "play/playback.js",
    "play/playground.js",
    "play/presentation.js",
    "play/results.js",
    "play/sharing.js",
    "play/theme.js",
    "playback/drawing.js",
    "playback/flights.js",
    "playback/live_map.js",
    "playback/map.js",
    "playback/moments.js",
    "playback/notes.js",
    "playback/player.js",
    "playback/present.js",
    "playback/replay.js",
    "playback/strip.js",
    "playback/tempo.js",
    "playback/world.js",
];

/// The module at a path and all that it imports, in the order in which a browser would run them.
pub(super) fn link(entry: &str) -> String {
    let mut script = "\"use strict\";\n".to_owned();
    append(entry, &mut BTreeSet::new(), &mut script);
    script
}

fn append(path: &str, visited: &mut BTreeSet<String>, script: &mut String) {
    if !visited.insert(path.to_owned()) {
        return;
    }
    let found = MODULES.iter().find(|(known, _)| *known == path);
    let (_, source) = found.expect("`MODULES` lists each imported module");

    let mut body = String::new();
    let mut is_in_import = false;
    for line in source.split_inclusive('\n') {
        is_in_import |= line.starts_with("import ");
        if !is_in_import {
            body += line.strip_prefix("export ").unwrap_or(line);
        } else if let Some(specifier) = line.split('"').nth(1) {
            append(&resolve(path, specifier), visited, script);
            is_in_import = false;
        }
    }
    script.push_str(&body);
}

/// The path that a relative specifier, such as `../common/dom.js`, has in a module.
fn resolve(importer: &str, specifier: &str) -> String {
    let mut parts: Vec<&str> = importer.split('/').collect();
    parts.pop();
    for part in specifier.split('/') {
        match part {
            "." => {}
            ".." => _ = parts.pop(),
            name => parts.push(name),
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::link;

    /// In one scope, a second function would silently replace the first. Browsers reject all other
    /// duplicate names.
    #[test]
    fn the_functions_of_a_page_have_distinct_names() {
        for entry in ["catch/main.js", "play/main.js"] {
            let script = link(entry);
            let names = script.lines().filter_map(|line| {
                let rest = line
                    .trim_start_matches("async ")
                    .strip_prefix("function ")?;
                rest.split('(').next()
            });
            assert_eq!(names.duplicates().collect_vec(), [""; 0], "{entry}");
        }
    }
}
