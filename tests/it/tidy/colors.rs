//! Checks that each color means the same thing in the charts, the HTML pages, and the game.

use super::{assert_no_violations, files};

const CHARTS: &str = include_str!("../../../src/report/charts/style.rs");
const THEME: &str = include_str!("../../../src/report/page/theme.css");
const GAME: &str = include_str!("../../../src/teach/pages/game/page.css");

/// Returns the text between the first `start` and the next `end`.
fn between<'a>(text: &'a str, start: &str, end: char) -> &'a str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("{start}"));
    rest.split(end).next().unwrap()
}

/// Formats the chart color constant `name` and its dark mode counterpart as a CSS `light-dark()`
/// value.
fn chart_color(name: &str) -> String {
    let light = between(CHARTS, &format!("const {name}: RGBColor = RGBColor("), ')');
    let light = light.replace("0x", "").replace(", ", "");
    let dark = between(CHARTS, &format!("({name}, \""), '"');
    format!("light-dark(#{light}, {dark})")
}

#[test]
fn page_and_game_colors_match_charts() {
    let mappings = [
        (THEME, "--old", "OLD"),
        (THEME, "--new", "NEW"),
        (THEME, "--failed", "FAILED"),
        (THEME, "--neutral", "NEUTRAL"),
        (GAME, "--cat", "OLD"),
        (GAME, "--dog", "NEW"),
        (GAME, "--failed", "FAILED"),
    ];

    for (style, variable, constant) in mappings {
        let color = between(style, &format!("{variable}: "), ';');
        assert_eq!(color, chart_color(constant), "{variable}");
    }
}

/// Browsers don't report an undefined CSS variable. They just render the element black or
/// invisible.
#[test]
fn stylesheets_use_only_defined_variables() {
    let pages: [&[&str]; 3] = [
        &["src/report/page"],
        &[
            "src/report/page",
            "src/teach/pages/play",
            "src/teach/pages/playback",
        ],
        &["src/teach/pages/game"],
    ];

    let mut violations = Vec::new();
    for dirs in pages {
        let files_per_dir = dirs.iter().map(|dir| files(dir, &["css", "js"]));
        let sources: Vec<_> = files_per_dir.flatten().collect();
        let is_defined = |name: &str| {
            let forms = [format!("--{name}:"), format!("\"--{name}\"")];
            let defines = |text: &str| forms.iter().any(|form| text.contains(form));
            sources.iter().any(|(_, text)| defines(text))
        };

        for (file, text) in &sources {
            for rest in text.split("var(--").skip(1) {
                let name = rest.split(')').next().unwrap();
                // Skip variables that have a fallback (`,`) and names that a script interpolates
                // (`$`).
                if !name.contains([',', '$']) && !is_defined(name) {
                    violations.push(format!("{file}: --{name}"));
                }
            }
        }
    }

    assert_no_violations(violations);
}
