//! `edgelag learn`: lessons in the terminal, the teacher's key, the answers of a class, and slides.

mod answers;
mod args;
mod class;
mod key;
mod settings;
mod slides;
mod task;
mod text;
mod walk;

use std::fmt::Write;

use answers::{Answers, FILE, FOLDER};
pub use args::LearnArgs;
use edgelag_command::failure::CliError;
use edgelag_command::output::print;
use edgelag_scenario::{Lesson, lessons};

/// Runs the part of the command that the arguments select.
pub fn learn(args: &LearnArgs) -> Result<(), CliError> {
    let count = lessons().len();
    if let Some(number) = args.lesson.filter(|number| !(1..=count).contains(number)) {
        let help = format!("lessons have numbers from 1 to {count}");
        return Err(CliError::user(format!(
            "there is no lesson {number}\n  = help: {help}"
        )));
    }
    let numbers = args.lesson.map_or(1..=count, |number| number..=number);
    match (&args.class, &args.slides, args.lesson) {
        (Some(folder), ..) => class::compare(folder),
        (_, Some(folder), _) => slides::write_all(folder, numbers),
        _ if args.key => key::print_key(numbers),
        (.., Some(number)) => walk::walk(number),
        (.., None) => list(),
    }
}

/// Lists the lessons with the learner's progress.
fn list() -> Result<(), CliError> {
    let answers = Answers::read()?;
    let width = lessons()
        .iter()
        .map(|lesson| lesson.title.chars().count())
        .max()
        .unwrap_or(0);
    let mut text = format!(
        "{:>2}  {:width$}  {:>7}  {:10}  task\n",
        "", "lesson", "minutes", "prediction"
    );
    for (
        at,
        lesson @ Lesson {
            name,
            title,
            minutes,
            ..
        },
    ) in lessons().iter().enumerate()
    {
        let answer = answers.get(name);
        let [prediction, task] =
            [answer.is_right(lesson), answer.solved].map(|it| mark(it).unwrap_or_default());
        let line = format!(
            "{:>2}  {title:width$}  {minutes:>7}  {prediction:10}  {task}",
            at + 1
        );
        let _ = writeln!(text, "{}", line.trim_end());
    }
    let first = |solved| {
        lessons()
            .iter()
            .position(|lesson| answers.get(lesson.name).solved == solved)
    };
    let next = match (first(None), first(Some(false))) {
        (Some(next), _) => format!("Start the next one: edgelag learn {}", next + 1),
        (None, Some(open)) => format!("Solve the open task: edgelag learn {}", open + 1),
        (None, None) => "You have finished all lessons.".to_owned(),
    };
    print(&format!(
        "{text}\n{next}\nYour answers are kept in {FOLDER}/{FILE}.\n"
    ))
}

/// A symbol for a right or wrong answer; `None` without an answer.
fn mark(is_right: Option<bool>) -> Option<&'static str> {
    is_right.map(|is_right| if is_right { "✓" } else { "✗" })
}
