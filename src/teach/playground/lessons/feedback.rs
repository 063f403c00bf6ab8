//! Grades a student's prediction against the lesson's result.

use serde::{Deserialize, Serialize};

use edgelag_report::Chart;
use edgelag_report::charts::NamedValue;

use super::catalog::find_lesson;
use super::lesson::{Lesson, LessonResult, LessonUnit, Mistake, Prediction, QuizOption};
use super::outcome::RenderedChart;
use crate::playground::error::RequestError;

/// A prediction within this factor of the result counts as correct, to allow for rounding.
const RIGHT_FACTOR: f64 = 1.03;
/// A prediction within this factor of the result counts as close.
const CLOSE_FACTOR: f64 = 1.25;

/// A student's prediction, submitted for grading.
#[derive(Debug, Deserialize)]
pub(crate) struct Guess {
    lesson: String,
    /// A value in the lesson's unit, or a zero-based option index for a multiple-choice question.
    prediction: f64,
}

/// The grade and explanation shown to the student.
#[derive(Debug, Serialize)]
pub(crate) struct Feedback {
    grade: Grade,
    /// A headline such as "Too low: you predicted 5%."
    heading: String,
    /// Explanations of the student's likely mistake.
    remarks: Vec<String>,
    /// A bar chart comparing the prediction with the result. `None` for multiple-choice questions.
    chart: Option<RenderedChart>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Grade {
    Right,
    Close,
    Wrong,
}

/// Grades a prediction and explains the likely mistake, if any.
///
/// # Errors
/// Fails if the lesson is unknown or the prediction isn't a valid answer to its question.
pub(crate) fn feedback(guess: &Guess) -> Result<Feedback, RequestError> {
    let lesson = find_lesson(&guess.lesson)?;
    let prediction = guess.prediction;

    let feedback = match &lesson.prediction {
        Prediction::Number { mistakes } => numeric_feedback(lesson, mistakes, prediction),
        Prediction::Choice(options) => choice_feedback(options, prediction),
    };
    feedback.ok_or(RequestError::ImpossiblePrediction { prediction })
}

fn choice_feedback(options: &[QuizOption], position: f64) -> Option<Feedback> {
    let (_, selection) = (0u8..)
        .zip(options)
        .find(|(index, _)| f64::from(*index) == position)?;
    let Some(reason) = &selection.wrong_because else {
        return Some(Feedback {
            grade: Grade::Right,
            heading: format!("Right: “{}”", selection.text),
            remarks: Vec::new(),
            chart: None,
        });
    };

    let correct_option = options
        .iter()
        .find(|option| option.wrong_because.is_none())?;
    Some(Feedback {
        grade: Grade::Wrong,
        heading: format!("Incorrect: you predicted “{}”", selection.text),
        remarks: vec![
            reason.clone(),
            format!("The answer: “{}”", correct_option.text),
        ],
        chart: None,
    })
}

fn numeric_feedback(lesson: &Lesson, mistakes: &[Mistake], number: f64) -> Option<Feedback> {
    let result = &lesson.result;
    if number < 0.0 || (result.unit == LessonUnit::Percent && number > 100.0) {
        return None;
    }

    let grade = grade(result, number);
    let verdict = match grade {
        Grade::Right => "Right",
        Grade::Close => "Close",
        Grade::Wrong if number < result.value => "Too low",
        Grade::Wrong => "Too high",
    };

    let mut remarks = Vec::new();
    if grade == Grade::Wrong {
        let explains = |mistake: &&Mistake| (mistake.range[0]..=mistake.range[1]).contains(&number);
        remarks.extend(
            mistakes
                .iter()
                .find(explains)
                .map(|mistake| mistake.because.clone()),
        );
    }

    Some(Feedback {
        grade,
        heading: format!("{verdict}: you predicted {}.", result.unit.format(number)),
        remarks,
        chart: Some(RenderedChart::new(comparison_chart(result, number))),
    })
}

/// Grades `number` by its ratio to the result. For percentages, the complements must also agree:
/// 99% isn't close to 85%, because 1% is far from 15%.
fn grade(result: &LessonResult, number: f64) -> Grade {
    let mut factor = ratio(result.value, number);
    if result.unit == LessonUnit::Percent {
        factor = factor.max(ratio(100.0 - result.value, 100.0 - number));
    }

    if factor <= RIGHT_FACTOR {
        Grade::Right
    } else if factor <= CLOSE_FACTOR {
        Grade::Close
    } else {
        Grade::Wrong
    }
}

/// Divides the larger number by the smaller. Returns 1 if they're equal, and infinity if exactly
/// one is zero.
fn ratio(a: f64, b: f64) -> f64 {
    if a == b { 1.0 } else { a.max(b) / a.min(b) }
}

fn comparison_chart(result: &LessonResult, prediction: f64) -> Chart {
    let bars = [("You", prediction), ("Answer", result.value)].map(|(name, number)| NamedValue {
        name: name.to_owned(),
        number,
        text: result.unit.format(number),
    });
    Chart::for_bars("Your prediction and the answer", bars)
}
