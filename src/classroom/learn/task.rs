//! The task of a lesson: a change of its scenario with which all gates pass.

use std::path::Path;

use super::answers::{Answers, write};
use super::settings::{named_keys, read, short};
use super::text::{ask, print_paragraphs};
use edgelag_api::{self as api, Gate, Options, Results, Verdict};
use edgelag_command::failure::CliError;
use edgelag_command::input;
use edgelag_command::output::{display_path, print, print_results};
use edgelag_core::stats::Estimate;
use edgelag_report::with_unit;
use edgelag_scenario::Lesson;

/// The learner's copy of the scenario.
const COPY: &str = "my.toml";
/// Its size limit in bytes.
const MAX_BYTES: u64 = 1 << 20;
/// What to do about an inconclusive gate.
const INCONCLUSIVE: &str = "Inconclusive: the value is too close to the limit for this number of trials, which are \
     repetitions of the simulation. Change your setting further, or set `trials` to a larger number.";

/// Lets the learner change the scenario until all gates pass. Returns `false` at the end of the
/// input.
pub(super) fn solve(
    lesson: &Lesson,
    folder: &Path,
    answers: &mut Answers,
) -> Result<bool, CliError> {
    let path = folder.join(COPY);
    if !path.exists() {
        write(folder, COPY, lesson.scenario.as_bytes())?;
    }
    print_paragraphs(&lesson.change)?;
    let named = named_keys(&lesson.change);
    let short: Vec<String> = named
        .iter()
        .map(|key| format!("`{}=`", short(key)))
        .collect();
    print_paragraphs(&format!(
        "Type {} and the new value. {}Times need a unit: `30s`.\n\n\
         Or edit {} and press Enter. You can also type `hint`, `solution` or `skip`.\n\n\
         The conditions of the task are called gates. All must pass.",
        short.join(" or "),
        if named.len() > 1 {
            "Earlier changes stay. "
        } else {
            ""
        },
        display_path(&path)
    ))?;
    answers.update(lesson.name, |answer| _ = answer.solved.get_or_insert(false))?;
    let mut settings: Vec<String> = Vec::new();
    loop {
        let Some(input) = ask("Your change:")? else {
            return Ok(false);
        };
        match input.as_str() {
            "skip" => return Ok(true),
            "hint" => print_paragraphs(&lesson.hint)?,
            "solution" => print_paragraphs(&format!("`{}`", lesson.solution.join("` and `")))?,
            typed => {
                let tried = with(&settings, &read(typed, &named));
                match run(&path, &tried)? {
                    // An invalid setting is not kept.
                    None => {}
                    Some(Verdict::Pass) => {
                        answers.update(lesson.name, |answer| {
                            answer.solved = Some(true);
                            answer.settings = tried;
                        })?;
                        print_paragraphs("All gates pass. Well done.")?;
                        return Ok(true);
                    }
                    Some(_) => settings = tried,
                }
            }
        }
    }
}

/// The settings with further ones, which replace earlier ones of the same keys.
fn with(settings: &[String], further: &[String]) -> Vec<String> {
    let key = |setting: &String| {
        setting
            .split('=')
            .next()
            .unwrap_or_default()
            .trim()
            .to_owned()
    };
    let replaced: Vec<String> = further.iter().map(key).collect();
    let kept = settings
        .iter()
        .filter(|setting| !replaced.contains(&key(setting)));
    kept.chain(further).cloned().collect()
}

/// Runs the copy with the settings, prints the verdicts and returns that on all gates together.
/// Returns `None` after printing the errors if the scenario or a setting is invalid.
fn run(path: &Path, settings: &[String]) -> Result<Option<Verdict>, CliError> {
    let read = input::read(path, MAX_BYTES);
    let bytes =
        read.map_err(|error| CliError::io(format!("reading {}", display_path(path)), &error))?;
    let text = String::from_utf8_lossy(&bytes);
    let options = settings
        .iter()
        .fold(Options::new(), edgelag_api::Options::set);
    match api::run(&text, &options) {
        Err(error) => {
            print_results(&format!("{}\n\n", error.to_string().trim_end()))?;
            Ok(None)
        }
        Ok(results) => {
            let with = if settings.is_empty() {
                String::new()
            } else {
                format!("With {}:\n", settings.join(" and "))
            };
            print(&format!("{with}{}\n", verdicts(&results)))?;
            if results.verdict() == Some(Verdict::Inconclusive) {
                print_paragraphs(INCONCLUSIVE)?;
            }
            Ok(results.verdict())
        }
    }
}

/// One line for each gate.
fn verdicts(results: &Results) -> String {
    let line = |gate: Gate| {
        let estimate = gate.value.map(|value| {
            let estimate = Estimate {
                value,
                interval: gate.ci_lo.zip(gate.ci_hi),
                trials: gate.trials,
                n: 0,
            };
            format!(": {}", with_unit(&estimate, gate.unit, gate.stat))
        });
        let more = gate
            .trials_needed
            .filter(|_| gate.verdict == Verdict::Inconclusive);
        let more = more.map_or_else(String::new, |more| {
            format!("; about {more} more trials needed")
        });
        format!(
            "{:12}  {}{}{more}\n",
            gate.verdict.name(),
            gate.gate,
            estimate.unwrap_or_default()
        )
    };
    results.gates().map(line).collect()
}
