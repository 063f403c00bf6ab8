//! Generates the teacher's key, which lists each lesson's answers, common mistakes, and discussion
//! ideas.

use edgelag_teach::playground::{Lesson, Prediction, lessons};

use super::pages::page_header;

pub(super) fn page() -> String {
    let mut page = page_header(
        "Teacher's key",
        "The answers to the [lessons](../how-to/lessons.md), with common mistakes and discussion \
         ideas.",
    );
    for (number, lesson) in (1..).zip(lessons()) {
        page += &section(number, lesson);
    }
    page
}

fn section(number: usize, lesson: &Lesson) -> String {
    let moments = match &lesson.moments {
        Some(text) => format!("**On the map:**\n\n{}\n\n", text.trim()),
        None => String::new(),
    };

    format!(
        "\n## {number}. {title}\n\n\
         {minutes} minutes.\n\n\
         **Question:** {question}\n\n\
         **Answer:** {answer}\n\n\
         **Common wrong answers:**\n\n{mistakes}\n\
         {moments}\
         **Sample solution:**\n\n{solution}\n\
         **Guarantee:** {guarantee}\n\n\
         **Discussion:** {discussion}\n",
        title = lesson.title,
        minutes = lesson.minutes,
        guarantee = lesson.guarantee.trim(),
        question = lesson.question.trim(),
        answer = answer(lesson),
        mistakes = mistakes(&lesson.prediction),
        solution = solution(lesson),
        discussion = lesson.teacher.trim(),
    )
}

/// Formats the lesson's result. For a multiple-choice question, prepends the correct option unless
/// it would repeat the result.
fn answer(lesson: &Lesson) -> String {
    let result = &lesson.result;
    let sentence = format!("{} {}", result.text(), result.label);
    let Prediction::Choice(options) = &lesson.prediction else {
        return sentence;
    };

    let correct = options.iter().find(|option| option.wrong_because.is_none());
    match correct {
        Some(option) if option.text != result.text() => format!("{} {sentence}", option.text),
        _ => sentence,
    }
}

fn format_wrong_answer(answer: &str, reason: &str) -> String {
    format!("- *{answer}*: {}\n", reason.trim().replace('\n', " "))
}

fn mistakes(prediction: &Prediction) -> String {
    match prediction {
        Prediction::Number { mistakes } => mistakes
            .iter()
            .map(|mistake| format_wrong_answer(&mistake.answer, &mistake.because))
            .collect(),
        Prediction::Choice(options) => options
            .iter()
            .filter_map(|option| {
                Some(format_wrong_answer(
                    &option.text,
                    option.wrong_because.as_ref()?,
                ))
            })
            .collect(),
    }
}

/// Lists the controls that a student must change to solve the lesson.
fn solution(lesson: &Lesson) -> String {
    let mut list = String::new();
    for control in &lesson.controls {
        if control.solution != control.start {
            list += &format!("- {}: **{}**\n", control.label, control.solution);
        }
    }
    list
}
