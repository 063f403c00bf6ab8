//! A minimal ES module bundler.
//!
//! Each page has to work as a single file under a strict Content Security Policy, and the edgelag
//! build can't depend on Node.js. The bundler therefore concatenates all modules into one scope
//! (scope hoisting). It only supports named imports without `as`, and `export` on declarations.

use std::collections::BTreeSet;

macro_rules! modules {
    ($($path:literal,)*) => { &[$(($path, include_str!($path)),)*] };
}

/// Every JavaScript module, as `(path, source)`.
const MODULES: &[(&str, &str)] = modules![
    "game/cache.js",
    "game/chart.js",
    "game/drawing.js",
    "game/formulas.js",
    "game/geometry.js",
    "game/links.js",
    "game/main.js",
    "game/map.js",
    "game/motion.js",
    "game/projection.js",
    "game/readers.js",
    "game/scenes/ask.js",
    "game/scenes/cable.js",
    "game/scenes/choice.js",
    "game/scenes/class.js",
    "game/scenes/draw.js",
    "game/scenes/end.js",
    "game/scenes/keep.js",
    "game/scenes/heal.js",
    "game/scenes/rain.js",
    "game/scenes/why.js",
    "game/share.js",
    "game/simulation.js",
    "game/slider.js",
    "game/sprites.js",
    "game/stage.js",
    "game/trial.js",
    "common/dom.js",
    "common/format.js",
    "common/globe.js",
    "engine/engine.js",
    "play/address.js",
    "play/completion.js",
    "play/controls.js",
    "play/editor.js",
    "play/embedded.js",
    "play/fixes.js",
    "play/lesson_diagram.js",
    "play/lesson_parts.js",
    "play/lesson_system.js",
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

/// Bundles `entry` and its transitive imports into one script, in ES module evaluation order.
pub(super) fn bundle(entry: &str) -> String {
    let mut script = "\"use strict\";\n".to_owned();
    append_module(entry, &mut BTreeSet::new(), &mut script);
    script
}

fn append_module(path: &str, visited: &mut BTreeSet<String>, script: &mut String) {
    if !visited.insert(path.to_owned()) {
        return;
    }
    let module = MODULES.iter().find(|(module_path, _)| *module_path == path);
    let (_, source) = module.expect("`MODULES` lists each imported module");

    let mut body = String::new();
    let mut is_in_import = false;
    for line in source.split_inclusive('\n') {
        is_in_import |= line.starts_with("import ");
        if !is_in_import {
            body += line.strip_prefix("export ").unwrap_or(line);
        } else if let Some(specifier) = line.split('"').nth(1) {
            append_module(&resolve(path, specifier), visited, script);
            is_in_import = false;
        }
    }
    script.push_str(&body);
}

/// Resolves a relative import specifier, such as `../common/dom.js`, against the importing module's
/// path.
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

    use super::bundle;

    /// Top-level function names must be unique within a bundle, or scope hoisting lets one function
    /// silently override another. Browsers already reject duplicate `let`, `const`, and `class`
    /// names.
    #[test]
    fn bundled_function_names_are_unique() {
        for entry in ["game/main.js", "play/main.js"] {
            let script = bundle(entry);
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
