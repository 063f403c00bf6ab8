//! Compares a student's prediction with the result of the lesson.

use serde::{Deserialize, Serialize};

use edgelag_report::Chart;
use edgelag_report::charts::NamedValue;

use super::catalog::lesson_named;
use super::lesson::{Lesson, LessonResult, Mistake, Prediction, QuizOption, Unit};
use super::outcome::Drawing;
use crate::playground::error::RequestError;

/// A prediction within this factor of the result is right: it may differ by rounding.
const RIGHT_FACTOR: f64 = 1.03;
/// A prediction within this factor of the result is close.
const CLOSE_FACTOR: f64 = 1.25;

/// What a student predicts.
#[derive(Debug, Deserialize)]
pub(crate) struct Guess {
    lesson: String,
    /// A number in the unit of the lesson's result, or the position of an option, from 0.
    prediction: f64,
}

/// The response to a prediction.
#[derive(Debug, Serialize)]
pub(crate) struct Feedback {
    grade: Grade,
    /// The grade and the prediction, in words.
    heading: String,
    /// What probably went wrong.
    remarks: Vec<String>,
    /// A predicted number beside the result.
    chart: Option<Drawing>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Grade {
    Right,
    Close,
    Wrong,
}

/// Grades a prediction.
///
/// # Errors
/// The prediction is not a valid answer to the question.
pub(crate) fn feedback(guess: &Guess) -> Result<Feedback, RequestError> {
    let lesson = lesson_named(&guess.lesson)?;
    let prediction = guess.prediction;

    let feedback = match &lesson.prediction {
        Prediction::Number { mistakes } => on_number(lesson, mistakes, prediction),
        Prediction::Choice(options) => on_option(options, prediction),
    };
    feedback.ok_or(RequestError::ImpossiblePrediction { prediction })
}

fn on_option(options: &[QuizOption], position: f64) -> Option<Feedback> {
    let (_, chosen) = (0u8..)
        .zip(options)
        .find(|(other, _)| f64::from(*other) == position)?;
    let Some(reason) = &chosen.wrong_because else {
        return Some(Feedback {
            grade: Grade::Right,
            heading: format!("Right: “{}”", chosen.text),
            remarks: Vec::new(),
            chart: None,
        });
    };

    let right = options.iter().find(|it| it.wrong_because.is_none())?;
    Some(Feedback {
        grade: Grade::Wrong,
        heading: format!("Incorrect: you predicted “{}”", chosen.text),
        remarks: vec![reason.clone(), format!("The answer: “{}”", right.text)],
        chart: None,
    })
}

fn on_number(lesson: &Lesson, mistakes: &[Mistake], number: f64) -> Option<Feedback> {
    let result = &lesson.result;
    if number < 0.0 || (result.unit == Unit::Percent && number > 100.0) {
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
        remarks.extend(mistakes.iter().find(explains).map(|it| it.because.clone()));
    }

    Some(Feedback {
        grade,
        heading: format!("{verdict}: you predicted {}.", result.unit.write(number)),
        remarks,
        chart: Some(Drawing::new(comparison(result, number))),
    })
}

/// Numbers are compared by their ratio. For a share, the rest must agree, too: 99% is not close
/// to 85%, because it leaves 1 of 100 instead of 15.
fn grade(result: &LessonResult, number: f64) -> Grade {
    let mut factor = ratio(result.value, number);
    if result.unit == Unit::Percent {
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

/// The larger of two numbers divided by the smaller; infinite if only one is zero.
fn ratio(a: f64, b: f64) -> f64 {
    if a == b { 1.0 } else { a.max(b) / a.min(b) }
}

fn comparison(result: &LessonResult, prediction: f64) -> Chart {
    let bars = [("You", prediction), ("Answer", result.value)].map(|(name, number)| NamedValue {
        name: name.to_owned(),
        number,
        text: result.unit.write(number),
    });
    Chart::for_bars("Your prediction and the answer", bars)
}
