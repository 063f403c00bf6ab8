//! The teacher's key: for each lesson its answers, common mistakes and ideas for the discussion.

use edgelag_playground::{Lesson, Prediction, lessons};

use super::pages::head;

pub(super) fn page() -> String {
    let mut page = head(
        "Teacher's key",
        "The answers to the [lessons](../how-to/lessons.md), with common mistakes and ideas for \
         the discussion.",
    );
    for (number, lesson) in (1..).zip(lessons()) {
        page += &section(number, lesson);
    }
    page
}

fn section(number: usize, lesson: &Lesson) -> String {
    let mut mistakes = String::new();
    for wrong in &lesson.wrong_answers {
        let answer = wrong_answer(&lesson.prediction, &wrong.answer);
        mistakes += &format!("- *{answer}*: {}\n", wrong.because);
    }

    format!(
        "\n## {number}. {title}\n\n\
         {minutes} minutes. Guarantee at stake: {guarantee}.\n\n\
         **Question:** {question}\n\n\
         **Answer:** {answer}\n\n\
         **Common wrong answers:**\n\n{mistakes}\n\
         **An example from the first trial:**\n\n{example}\n\n\
         **Solution of the task:** `{solution}`\n\n\
         **For the discussion:** {discussion}\n",
        title = lesson.title,
        minutes = lesson.minutes,
        guarantee = lesson.guarantee,
        question = lesson.question.trim(),
        answer = right_answer(&lesson.prediction),
        example = lesson.why.trim(),
        solution = lesson.solution.join("` and `"),
        discussion = lesson.teacher.trim(),
    )
}

fn right_answer(prediction: &Prediction) -> String {
    match prediction {
        Prediction::Choice { options, right } => options[right - 1].clone(),
        Prediction::Number {
            unit,
            right,
            accept: [from, to],
        } => {
            let with_unit = |number: &f64| format!("{number} {unit}").trim_end().to_owned();
            format!(
                "{} (from {from} to {} counts as right)",
                with_unit(right),
                with_unit(to)
            )
        }
    }
}

/// A lesson names a wrong option by its number.
fn wrong_answer<'a>(prediction: &'a Prediction, answer: &'a str) -> &'a str {
    match (prediction, answer.parse::<usize>()) {
        (Prediction::Choice { options, .. }, Ok(number)) => &options[number - 1],
        _ => answer,
    }
}
