//! Checks that every preset records its verification date and the provenance of each system value.

use edgelag_scenario::{Preset, Provenance, preset_system_values, presets};

#[test]
fn every_preset_has_checked_date() {
    let undated = presets()
        .iter()
        .filter(|preset| !preset.text.contains("\n# Checked:     20"));
    let names: Vec<&str> = undated.map(|preset| preset.name).collect();
    assert!(names.is_empty(), "no `# Checked: DATE, …` in {names:?}");
}

#[test]
fn every_system_value_has_provenance() {
    let mut unmarked = Vec::new();
    for preset in presets() {
        let values = preset_system_values(preset);
        assert!(!values.is_empty(), "{}", preset.name);

        for value in values {
            if matches!(value.provenance, None | Some(Provenance::Unmarked)) {
                unmarked.push(format!("{}: {}", preset.name, value.path));
            }
        }
    }

    assert!(
        unmarked.is_empty(),
        "no citation, ASSUMPTION, FITTED or MEASURED in the line or directly above:\n{}",
        unmarked.join("\n")
    );
}

/// Extracts the citation markers, such as `[1]`, from the TOML comments in `text`.
fn citations(text: &str) -> Vec<String> {
    let mut markers = Vec::new();
    for (_, comment) in text.lines().filter_map(|line| line.split_once("# ")) {
        let in_brackets = comment.split('[').skip(1);
        for (number, _) in in_brackets.filter_map(|rest| rest.split_once(']')) {
            if number.parse::<u8>().is_ok() {
                markers.push(format!("[{number}]"));
            }
        }
    }
    markers
}

fn lists_source(preset: &Preset, source: &str) -> bool {
    preset
        .text
        .lines()
        .take_while(|line| line.starts_with('#'))
        .map(|line| line.trim_start_matches("# Sources:"))
        .any(|line| line.trim_start_matches(['#', ' ']).starts_with(source))
}

/// A source counts as listed if its marker starts a line in the preset's header comment.
#[test]
fn each_cited_source_is_listed() {
    let mut unlisted = Vec::new();
    for preset in presets() {
        for source in citations(preset.text) {
            if !lists_source(preset, &source) {
                unlisted.push(format!("{}: {source}", preset.name));
            }
        }
    }

    assert!(unlisted.is_empty(), "{unlisted:?}");
}
