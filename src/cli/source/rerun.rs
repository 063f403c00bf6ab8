//! Builds the command line that is saved with a run's results so users can reproduce them.

use std::path::{Component, Path};

use edgelag_api::Edits;
pub(crate) use edgelag_api::quote;
use edgelag_scenario::{Scenario, is_scenario_file};

/// Formats an `edgelag SUBCOMMAND SCENARIOS …` command line with the run's edits, seed, and trial
/// count. Omits machine-specific details.
pub(crate) fn command(
    subcommand: &str,
    scenarios: &[impl AsRef<Path>],
    edits: &Edits,
    scenario: &Scenario,
) -> String {
    let mut edits = edits.clone();
    for system in &mut edits.on {
        if is_scenario_file(system) {
            *system = scenario_argument(Path::new(system));
        }
    }

    let paths = scenarios.iter().map(AsRef::as_ref);
    let arguments: Vec<String> = paths.map(scenario_argument).collect();
    edits.command(subcommand, &arguments, scenario)
}

/// Formats `path` as a portable command-line argument, keeping only the file name if the path is
/// absolute or contains `..`.
///
/// Prepends `./` if a file would otherwise be mistaken for an option, stdin, or a preset.
fn scenario_argument(path: &Path) -> String {
    let is_under_cwd = path
        .components()
        .all(|part| matches!(part, Component::Normal(_) | Component::CurDir));

    if is_under_cwd {
        let path = path.to_string_lossy();
        if path.starts_with('-') && path != "-" {
            return format!("./{path}");
        }
        return path.into_owned();
    }

    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if name.starts_with('-') || name.starts_with("preset:") {
        return format!("./{name}");
    }
    name.into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disambiguates_file_names_from_options_and_presets() {
        for (path, argument) in [
            ("a/b.toml", "a/b.toml"),
            ("../a/b.toml", "b.toml"),
            ("-", "-"),
            ("preset:kv", "preset:kv"),
            ("-o", "./-o"),
            ("--help.toml", "./--help.toml"),
            ("./-o", "./-o"),
            ("/a/-o", "./-o"),
            ("/a/-", "./-"),
            ("../preset:kv", "./preset:kv"),
        ] {
            assert_eq!(scenario_argument(Path::new(path)), argument);
        }
    }
}
