//! The answers of a class: who predicted and solved what, and which mistakes are worth a
//! discussion.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

use super::answers::Answers;
use super::mark;
use edgelag_command::failure::CliError;
use edgelag_command::folder::Directory;
use edgelag_command::output::{display_path, pluralize, print_message, print_results};
use edgelag_scenario::{Lesson, lessons};

/// A student's name and answers.
type Student = (String, Answers);

/// Prints a table of all students, and the most common wrong prediction of each lesson.
pub(super) fn compare(folder: &Path) -> Result<(), CliError> {
    let students = read(folder)?;
    let width = students
        .iter()
        .map(|(name, _)| name.chars().count())
        .max()
        .unwrap_or(0)
        .max(7);
    let numbers: String = (1..=lessons().len())
        .map(|number| format!("{number:>4}"))
        .collect();
    let mut text = format!("{:width$}{numbers}\n", "student");
    for (name, answers) in &students {
        let cell = |lesson: &Lesson| {
            let answer = answers.get(lesson.name);
            let marks = [answer.is_right(lesson), answer.solved].map(|it| mark(it).unwrap_or("·"));
            format!("  {}", marks.concat())
        };
        let cells: String = lessons().iter().map(cell).collect();
        let _ = writeln!(text, "{name:width$}{cells}");
    }
    text += "\nFirst mark: prediction; second mark: task; ·: no answer.\n\n";
    for (at, lesson) in lessons().iter().enumerate() {
        text += &summary(at + 1, lesson, &students);
    }
    print_results(&text)
}

/// One student for each file in the folder.
fn read(folder: &Path) -> Result<Vec<Student>, CliError> {
    let opened = Directory::open(folder);
    let directory = opened
        .map_err(|error| CliError::io(format!("opening {}", display_path(folder)), &error))?;
    let names = directory
        .names()
        .map_err(|error| CliError::io(format!("listing {}", display_path(folder)), &error))?;
    let files = names
        .iter()
        .filter_map(|file| Some((file.strip_suffix(".toml")?.to_owned(), file)));
    let mut students = Vec::new();
    for (name, file) in files {
        match Answers::read_from(&directory, file) {
            Ok(answers) => students.push((name, answers)),
            Err(CliError::User(error) | CliError::Io(error)) => {
                print_message(&format!(
                    "warning: {}; it is left out",
                    error.trim().trim_start_matches("error: ")
                ));
            }
        }
    }
    if students.is_empty() {
        let help = "copy each student's learn/answers.toml to this folder, as NAME.toml";
        return Err(CliError::user(format!(
            "{} contains no answers\n  = help: {help}",
            display_path(folder)
        )));
    }
    Ok(students)
}

/// The number of right predictions, and the most common wrong one; empty if nobody predicted
/// anything.
fn summary(number: usize, lesson: &Lesson, students: &[Student]) -> String {
    let answers: Vec<_> = students
        .iter()
        .map(|(_, answers)| answers.get(lesson.name))
        .collect();
    let is_right = answers.iter().filter_map(|answer| answer.is_right(lesson));
    let predictions: Vec<bool> = is_right.collect();
    if predictions.is_empty() {
        return String::new();
    }
    let right = predictions.iter().filter(|is_right| **is_right).count();
    let mut wrong: BTreeMap<&str, usize> = BTreeMap::new();
    for answer in answers
        .iter()
        .filter(|answer| answer.is_right(lesson) == Some(false))
    {
        *wrong
            .entry(answer.prediction.as_deref().unwrap_or_default())
            .or_default() += 1;
    }
    let mut line = format!(
        "{number}. {}: {right} of {} right",
        lesson.title,
        pluralize(predictions.len(), "prediction")
    );
    if let Some((answer, count)) = wrong.into_iter().max_by_key(|(_, count)| *count) {
        let _ = write!(
            line,
            "; most common mistake: {answer} ({})",
            pluralize(count, "time")
        );
        let value = lesson.prediction.read(answer).ok();
        if let Some(because) = value.and_then(|value| lesson.misunderstanding(value)) {
            let _ = write!(line, ". {because}");
        }
    }
    line + "\n"
}
