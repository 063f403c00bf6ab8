//! The way through a lesson: story, prediction, result, one explained read, a task, and a summary.

use std::path::{Path, PathBuf};

use super::answers::{Answers, FOLDER, write};
use super::task;
use super::text::{ask, figures, formula, print_paragraphs};
use edgelag_api::{self as api, Options};
use edgelag_command::args::{Format, OverrideArgs, WhyArgs};
use edgelag_command::failure::CliError;
use edgelag_command::output::{display_path, print, print_message, print_results};
use edgelag_command::why;
use edgelag_report::{LessonFigure, PAGE, lesson_figures};
use edgelag_scenario::{Lesson, Prediction, lessons};

/// The lesson's scenario as it was, for explanations.
const ORIGINAL: &str = "lesson.toml";

/// Goes through a lesson. Ends early at the end of the input.
pub(super) fn walk(number: usize) -> Result<(), CliError> {
    let lesson = &lessons()[number - 1];
    let mut answers = Answers::read()?;
    let heading = format!("Lesson {number} of {}: {}", lessons().len(), lesson.title);
    print(&format!("{heading}\n{}\n\n", "─".repeat(heading.chars().count())))?;
    print_paragraphs(&lesson.story)?;
    let finished = predict(lesson, &mut answers)?
        && explain(lesson)?
        && task::solve(lesson, &folder(lesson), &mut answers)?
        && summarise(number, lesson)?;
    if !finished {
        print_message(&format!("stopped; to start this lesson again: edgelag learn {number}"));
    }
    Ok(())
}

/// The folder with the learner's files of a lesson.
fn folder(lesson: &Lesson) -> PathBuf {
    Path::new(FOLDER).join(lesson.name)
}

/// Asks for the prediction, runs the scenario and compares. Returns whether to continue, as all steps do.
fn predict(lesson: &Lesson, answers: &mut Answers) -> Result<bool, CliError> {
    print_paragraphs(&lesson.question)?;
    let question = match &lesson.prediction {
        Prediction::Choice { options, .. } => {
            let options = options.iter().enumerate().map(|(at, option)| format!("{}. {option}\n", at + 1));
            print(&format!("{}\n", options.collect::<String>()))?;
            "Your prediction (a number):".to_owned()
        }
        Prediction::Number { unit, .. } if unit.is_empty() => "Your prediction:".to_owned(),
        Prediction::Number { unit, .. } => format!("Your prediction (in {unit}):"),
    };
    let (text, answer) = loop {
        let Some(text) = ask(&question)? else { return Ok(false) };
        match lesson.prediction.read(&text) {
            Ok(answer) => break (text, answer),
            Err(problem) => print(&format!("Please {problem}.\n"))?,
        }
    };
    answers.update(lesson.name, |known| known.prediction = Some(text.clone()))?;
    let results = run(lesson, Options::new())?;
    if let (Some(key), Prediction::Number { unit, .. }) = (&lesson.predicted_setting, &lesson.prediction) {
        let own = run(lesson, Options::new().set(format!("{key}={answer}{unit}")));
        let own = own.map_or_else(|_| "The scenario does not allow it.\n\n".to_owned(), |own| figures(&own));
        print_results(&format!("With your answer, {answer} {unit}:\n{own}As in the story:\n"))?;
    }
    print_results(&figures(&results))?;
    print_paragraphs(&format!("You predicted {text}. {}", verdict(lesson, answer)))?;
    print_paragraphs(&lesson.finding)?;
    print_results(&formula(&results))?;
    Ok(true)
}

/// Compares a prediction with the answer.
fn verdict(lesson: &Lesson, answer: f64) -> String {
    let right = lesson.prediction.right_answer();
    match lesson.misunderstanding(answer) {
        _ if lesson.prediction.is_exact(answer) => "That is right.".to_owned(),
        _ if lesson.prediction.is_right(answer) => format!("That is close enough. The answer: {right}"),
        Some(because) => format!("The answer: {right}\n\n{because}"),
        None => format!("The answer: {right}"),
    }
}

/// Runs the scenario of a lesson.
pub(super) fn run(lesson: &Lesson, options: Options) -> Result<Vec<LessonFigure>, CliError> {
    let results = api::run(lesson.scenario, &options.name(lesson.name)).map_err(CliError::user)?;
    Ok(lesson_figures(lesson, results.summary(), results.theory()))
}

/// Explains one read with `edgelag why`.
fn explain(lesson: &Lesson) -> Result<bool, CliError> {
    print_paragraphs(&lesson.why)?;
    if ask("Press Enter for the explanation.")?.is_none() {
        return Ok(false);
    }
    let folder = folder(lesson);
    write(&folder, ORIGINAL, lesson.scenario.as_bytes())?;
    why::why(&WhyArgs {
        source: folder.join(ORIGINAL),
        edits: OverrideArgs { set: Vec::new(), skip_bad_rows: false, seed: None, trials: None },
        case: None,
        trial: 0,
        namespace: None,
        location: None,
        key: None,
        at: lesson.explained_ns.map(|nanos| format!("{nanos}ns")),
        each_cause: false,
        count: None,
        all_changes: false,
        out: Some(folder.join("why")),
        force: true,
        format: Format::Human,
        no_progress: false,
        quiet: false,
    })?;
    print("\n")?;
    let page = folder.join("why").join(PAGE);
    if page.exists() {
        print_paragraphs(&format!(
            "{} shows this read as a drawing, with a glossary. Open it in a browser.",
            display_path(&page)
        ))?;
    }
    Ok(true)
}

fn summarise(number: usize, lesson: &Lesson) -> Result<bool, CliError> {
    print_paragraphs(&lesson.summary)?;
    print_paragraphs(&format!("Broken guarantee: {}.", lesson.guarantee))?;
    let next = match number < lessons().len() {
        true => format!("Next: edgelag learn {}\n", number + 1),
        false => "This was the last lesson. To describe your own system: edgelag new my.toml\n".to_owned(),
    };
    print(&next)?;
    Ok(true)
}
