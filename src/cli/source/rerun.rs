//! The command line that reproduces a run. It is stored with the results.

use std::path::{Component, Path};

use edgelag_api::Edits;
pub(crate) use edgelag_api::quote;
use edgelag_scenario::{Scenario, is_scenario_file};

/// `edgelag VERB SCENARIOS …` with the edits, the seed and the trials. Contains no details of the
/// machine.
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

/// The path as given if it is below the current folder, otherwise only the file name. The result
/// cannot be read as an option, and a file name not as standard input or as a preset.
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
