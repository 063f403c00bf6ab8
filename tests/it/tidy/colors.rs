//! A color has one meaning in the charts, on the pages and in the game.

use super::{assert_none, files};

const CHARTS: &str = include_str!("../../../src/report/charts/style.rs");
const THEME: &str = include_str!("../../../src/report/page/theme.css");
const GAME: &str = include_str!("../../../src/teach/pages/catch/page.css");

/// The text between the first `start` and the next `end`.
fn between<'a>(text: &'a str, start: &str, end: char) -> &'a str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("{start}"));
    rest.split(end).next().unwrap()
}

/// The light and the dark color of a constant of the charts, as CSS writes them.
fn of_charts(name: &str) -> String {
    let light = between(CHARTS, &format!("const {name}: RGBColor = RGBColor("), ')');
    let light = light.replace("0x", "").replace(", ", "");
    let dark = between(CHARTS, &format!("({name}, \""), '"');
    format!("light-dark(#{light}, {dark})")
}

#[test]
fn pages_and_game_have_the_colors_of_the_charts() {
    let meanings = [
        (THEME, "--old", "OLD"),
        (THEME, "--new", "NEW"),
        (THEME, "--failed", "FAILED"),
        (THEME, "--neutral", "NEUTRAL"),
        (GAME, "--cat", "OLD"),
        (GAME, "--dog", "NEW"),
        (GAME, "--failed", "FAILED"),
    ];

    for (style, variable, constant) in meanings {
        let color = between(style, &format!("{variable}: "), ';');
        assert_eq!(color, of_charts(constant), "{variable}");
    }
}

/// Browsers silently paint an unknown variable black, or not at all.
#[test]
fn style_sheets_use_only_variables_that_their_page_defines() {
    let pages: [&[&str]; 3] = [
        &["src/report/page"],
        &[
            "src/report/page",
            "src/teach/pages/play",
            "src/teach/pages/playback",
        ],
        &["src/teach/pages/catch"],
    ];

    let mut wrong = Vec::new();
    for folders in pages {
        let of_folders = folders.iter().map(|folder| files(folder, &["css", "js"]));
        let sources: Vec<_> = of_folders.flatten().collect();
        let is_defined = |name: &str| {
            let forms = [format!("--{name}:"), format!("\"--{name}\"")];
            let defines = |text: &str| forms.iter().any(|form| text.contains(form));
            sources.iter().any(|(_, text)| defines(text))
        };

        for (file, text) in &sources {
            for rest in text.split("var(--").skip(1) {
                let name = rest.split(')').next().unwrap();
                // A fallback follows a comma, and scripts compute names with `$`.
                if !name.contains([',', '$']) && !is_defined(name) {
                    wrong.push(format!("{file}: --{name}"));
                }
            }
        }
    }

    assert_none(wrong);
}
