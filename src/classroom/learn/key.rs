//! The teacher's key.

use std::ops::RangeInclusive;

use super::text::print_paragraphs;
use edgelag_command::failure::CliError;
use edgelag_command::output::print;
use edgelag_scenario::{Prediction, lessons};

/// Prints the right answers, common mistakes and ideas for the discussion.
pub(super) fn print_key(numbers: RangeInclusive<usize>) -> Result<(), CliError> {
    for number in numbers {
        let lesson = &lessons()[number - 1];
        print(&format!(
            "{number}. {} ({} minutes)\n\n",
            lesson.title, lesson.minutes
        ))?;
        print_paragraphs(&format!("Question: {}", lesson.question))?;
        let right = lesson.prediction.describe(lesson.prediction.right());
        print_paragraphs(&format!("Answer: {right}{}", accepted(&lesson.prediction)))?;
        print_paragraphs(&format!(
            "Solution of the task: `{}`",
            lesson.solution.join("` and `")
        ))?;
        print_paragraphs(&format!("Guarantee at stake: {}.", lesson.guarantee))?;
        let wrong = lesson
            .wrong_answers
            .iter()
            .map(|wrong| format!("- {}: {}\n", wrong.answer, wrong.because));
        print(&format!(
            "Common wrong answers:\n{}\n",
            wrong.collect::<String>()
        ))?;
        print_paragraphs(&lesson.teacher)?;
    }
    Ok(())
}

/// The range that counts as right.
fn accepted(prediction: &Prediction) -> String {
    let Prediction::Number {
        accept: [from, to], ..
    } = prediction
    else {
        return String::new();
    };
    format!(
        " (from {from} to {} counts as right)",
        prediction.describe(*to)
    )
}
