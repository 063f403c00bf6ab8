//! The command line that reproduces a run. It is stored with the results.

use std::path::{Component, Path};

use super::args::OverrideArgs;
use edgelag_report::{seed_and_trials, shell_quote};
use edgelag_scenario::text::escape;
use edgelag_scenario::{Scenario, is_scenario_file};

/// `edgelag VERB SCENARIOS …` with seed, trials and settings. Contains no details of the machine.
pub(super) fn command(
    verb: &str,
    scenarios: &[&Path],
    edits: &OverrideArgs,
    scenario: &Scenario,
) -> String {
    let mut words = vec!["edgelag".to_owned(), verb.to_owned()];
    words.extend(scenarios.iter().map(|path| quote(&scenario_argument(path))));
    words.extend(settings(edits));
    words.extend(seed_and_trials(scenario));
    words.join(" ")
}

/// Another command for the same scenario with the same changes, to suggest to the user.
pub(super) fn suggestion(verb: &str, scenario: &Path, edits: &OverrideArgs) -> String {
    let mut words = vec![
        "edgelag".to_owned(),
        verb.to_owned(),
        quote(&scenario.display().to_string()),
    ];
    words.extend(settings(edits));
    words.extend(edits.seed.map(|seed| format!("--seed {seed}")));
    words.extend(edits.trials.map(|trials| format!("--trials {trials}")));
    words.join(" ")
}

fn settings(edits: &OverrideArgs) -> impl Iterator<Item = String> {
    let set = edits
        .set
        .iter()
        .map(|setting| format!("--set {}", quote(setting)));
    set.chain(edits.skip_bad_rows.then(|| "--skip-bad-rows".to_owned()))
}

/// The options that only `edgelag compare` has, each after a space.
pub(super) fn comparison_options(on: &[String], allow_different_workloads: bool) -> String {
    let systems: Vec<String> = on
        .iter()
        .map(|system| {
            if is_scenario_file(system) {
                scenario_argument(Path::new(system))
            } else {
                system.clone()
            }
        })
        .collect();
    let on = if systems.is_empty() {
        String::new()
    } else {
        format!(" --on {}", quote(&systems.join(",")))
    };
    on + if allow_different_workloads {
        " --allow-different-workloads"
    } else {
        ""
    }
}

/// The path as given if it is below the current folder, otherwise only the file name. The result
/// cannot be read as an option, as standard input or as a preset.
fn scenario_argument(path: &Path) -> String {
    let is_below = path
        .components()
        .all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    let argument = if is_below {
        path.as_os_str()
    } else {
        path.file_name().unwrap_or_default()
    };
    let argument = argument.to_string_lossy();
    let is_misread = if is_below {
        argument.starts_with('-') && argument != "-"
    } else {
        argument.starts_with('-') || argument.starts_with("preset:")
    };
    if is_misread {
        format!("./{argument}")
    } else {
        argument.into_owned()
    }
}

/// Quotes a word for a shell.
pub(crate) fn quote(word: &str) -> String {
    shell_quote(&escape(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_name_is_not_read_as_an_option_or_a_preset() {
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
