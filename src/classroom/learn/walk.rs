//! The way through a lesson: story, prediction, result, one explained read, a task, and a summary.

use std::path::Path;

use super::answers::{Answers, FOLDER, write};
use super::task;
use super::text::{ask, figures, formula, print_paragraphs};
use edgelag_api::{self as api, Options};
use edgelag_command::failure::CliError;
use edgelag_command::output::{display_path, print, print_message, print_results};
use edgelag_report::{LessonFigure, lesson_figures};
use edgelag_scenario::{Lesson, Prediction, lessons};

/// The lesson's scenario as it was, for explanations.
const ORIGINAL: &str = "lesson.toml";
/// Length of the longer bar of prediction and answer, in characters.
const BAR: f64 = 30.0;

/// Goes through a lesson. Ends early at the end of the input.
pub(super) fn walk(number: usize) -> Result<(), CliError> {
    let lesson = &lessons()[number - 1];
    let mut answers = Answers::read()?;
    let heading = format!("Lesson {number} of {}: {}", lessons().len(), lesson.title);
    print(&format!(
        "{heading}\n{}\n\n",
        "─".repeat(heading.chars().count())
    ))?;
    print_paragraphs(&lesson.story)?;
    let folder = Path::new(FOLDER).join(lesson.name);
    if !(predict(lesson, &mut answers)?
        && explain(lesson, &folder)?
        && task::solve(lesson, &folder, &mut answers)?)
    {
        print_message(&format!(
            "stopped; to start this lesson again: edgelag learn {number}"
        ));
        return Ok(());
    }
    print_paragraphs(&format!(
        "{}\nGuarantee at stake: {}.",
        lesson.summary, lesson.guarantee
    ))?;
    print(&if number < lessons().len() {
        format!("Next: edgelag learn {}\n", number + 1)
    } else {
        "This was the last lesson. To describe your own system: edgelag new my.toml\n".to_owned()
    })
}

/// Asks for the prediction, runs the scenario and compares. Returns whether to continue, as all
/// steps do.
fn predict(lesson: &Lesson, answers: &mut Answers) -> Result<bool, CliError> {
    print_paragraphs(&lesson.question)?;
    let question = match &lesson.prediction {
        Prediction::Choice { options, .. } => {
            let options = options
                .iter()
                .enumerate()
                .map(|(at, option)| format!("{}. {option}\n", at + 1));
            print(&format!("{}\n", options.collect::<String>()))?;
            "Your prediction (a number):".to_owned()
        }
        Prediction::Number { unit, .. } if unit.is_empty() => "Your prediction:".to_owned(),
        Prediction::Number { unit, .. } => format!("Your prediction (in {unit}):"),
    };
    let (text, answer) = loop {
        let Some(text) = ask(&question)? else {
            return Ok(false);
        };
        match lesson.prediction.read(&text) {
            Ok(answer) => break (text, answer),
            Err(problem) => print(&format!("Please {problem}.\n"))?,
        }
    };
    answers.update(lesson.name, |known| known.prediction = Some(text))?;
    let results = run(lesson, Options::new())?;
    if let (Some(key), Prediction::Number { unit, .. }) =
        (&lesson.predicted_setting, &lesson.prediction)
    {
        let own = run(lesson, Options::new().set(format!("{key}={answer}{unit}")));
        let own = own.map_or_else(
            |_| "The scenario does not allow it.\n\n".to_owned(),
            |own| figures(&own),
        );
        print_results(&format!(
            "With your answer, {answer} {unit}:\n{own}As in the story:\n"
        ))?;
    }
    print_results(&figures(&results))?;
    print_results(&comparison(&lesson.prediction, answer))?;
    print_paragraphs(&match lesson.prediction.is_right(answer) {
        true if answer == lesson.prediction.right() => "That is right.".to_owned(),
        true => "That is close enough.".to_owned(),
        false => format!(
            "That is not right. {}",
            lesson.misunderstanding(answer).unwrap_or_default()
        ),
    })?;
    print_paragraphs(&lesson.finding)?;
    print_results(&formula(&results))?;
    Ok(true)
}

/// The learner's answer above the right one; numbers also as bars.
fn comparison(prediction: &Prediction, answer: f64) -> String {
    let line = |name: &str, value: f64| {
        let bar =
            "█".repeat((BAR * (value / answer.max(prediction.right()))).ceil() as usize) + " ";
        let is_number = matches!(prediction, Prediction::Number { .. });
        format!(
            "{name:14} {}{}\n",
            if is_number { &bar } else { "" },
            prediction.describe(value)
        )
    };
    line("You predicted:", answer) + &line("The answer:", prediction.right()) + "\n"
}

/// Runs the scenario of a lesson.
fn run(lesson: &Lesson, options: Options) -> Result<Vec<LessonFigure>, CliError> {
    let results = api::run(lesson.scenario, &options.name(lesson.name)).map_err(CliError::user)?;
    Ok(lesson_figures(lesson, results.summary(), results.theory()))
}

/// Shows the three moments of one read, and the command for all its events.
fn explain(lesson: &Lesson, folder: &Path) -> Result<bool, CliError> {
    if ask("Press Enter to look inside one simulation. It starts at 0 s.")?.is_none() {
        return Ok(false);
    }
    write(folder, ORIGINAL, lesson.scenario.as_bytes())?;
    print_paragraphs(&lesson.why)?;
    let at = lesson
        .explained_ns
        .map_or_else(String::new, |nanos| format!(" --at {nanos}ns"));
    let [scenario, out] = [ORIGINAL, "why"].map(|name| display_path(&folder.join(name)));
    print(&format!(
        "For the details:\nedgelag why {scenario}{at} -o {out}\n\n"
    ))?;
    Ok(true)
}
