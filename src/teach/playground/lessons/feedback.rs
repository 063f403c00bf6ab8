//! Compares a student's prediction with the figure of the lesson.

use serde::{Deserialize, Serialize};

use edgelag_model::case::Figure;
use edgelag_report::charts::NamedValue;
use edgelag_report::{Chart, amount};

use super::catalog::lesson_named;
use super::lesson::{Lesson, LessonFigure, Mistake, Prediction, QuizOption, Reading, Unit};
use super::outcome::{Drawing, run};
use crate::playground::error::RequestError;

/// A prediction within this factor of the figure is right: it may differ by rounding.
const RIGHT_FACTOR: f64 = 1.03;
/// A prediction within this factor of the figure is close.
const CLOSE_FACTOR: f64 = 1.25;

/// What a student predicts.
#[derive(Debug, Deserialize)]
pub(crate) struct Guess {
    lesson: String,
    /// A number in the unit of the lesson's figure, or the position of an option, from 0.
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
    /// A predicted number beside the figure.
    chart: Option<Drawing>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Grade {
    Right,
    Close,
    Wrong,
}

/// Judges a prediction.
///
/// # Errors
/// The prediction is no possible answer to the question.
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
        heading: format!("Not right: you predicted “{}”", chosen.text),
        remarks: vec![reason.clone(), format!("The answer: “{}”", right.text)],
        chart: None,
    })
}

fn on_number(lesson: &Lesson, mistakes: &[Mistake], number: f64) -> Option<Feedback> {
    let figure = &lesson.figure;
    if number < 0.0 || (figure.unit == Unit::Percent && number > 100.0) {
        return None;
    }

    let grade = grade(figure, number);
    let judgment = match grade {
        Grade::Right => "Right",
        Grade::Close => "Close",
        Grade::Wrong if number < figure.value => "Too low",
        Grade::Wrong => "Too high",
    };

    let mut remarks = Vec::new();
    if grade == Grade::Wrong {
        let explains = |mistake: &&Mistake| (mistake.range[0]..=mistake.range[1]).contains(&number);
        remarks.extend(mistakes.iter().find(explains).map(|it| it.because.clone()));
        if figure.reading == Reading::Setting {
            remarks.extend(consequence(lesson, number));
        }
    }

    Some(Feedback {
        grade,
        heading: format!("{judgment}: you predicted {}.", figure.unit.write(number)),
        remarks,
        chart: Some(Drawing::new(comparison(figure, number))),
    })
}

/// Numbers are compared by their ratio. For a share, the rest must agree, too: 99% is not close
/// to 85%, because it leaves 1 of 100 instead of 15.
fn grade(figure: &LessonFigure, number: f64) -> Grade {
    let mut factor = ratio(figure.value, number);
    if figure.unit == Unit::Percent {
        factor = factor.max(ratio(100.0 - figure.value, 100.0 - number));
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

/// What a predicted setting leads to; `None` if the scenario does not allow it.
fn consequence(lesson: &Lesson, number: f64) -> Option<String> {
    let unit = lesson.figure.unit;
    let key = &lesson.controls.first()?.key;
    let results = run(lesson, vec![format!("{key}={number}{}", unit.symbol())]).ok()?;

    let mut rows = results.summary().rows();
    let row = rows.find(|row| row.is_overall() && lesson.figure.measures(row.measure()))?;
    let figure = Figure::all().find(|figure| figure.main_measure() == row.measure())?;
    Some(format!(
        "{} with {}: {}.",
        lesson.thresholds.get(&figure.name())?,
        unit.write(number),
        amount(figure, row.estimate.value)
    ))
}

fn comparison(figure: &LessonFigure, prediction: f64) -> Chart {
    let bars = [("You", prediction), ("Answer", figure.value)].map(|(name, number)| NamedValue {
        name: name.to_owned(),
        number,
        text: figure.unit.write(number),
    });
    Chart::for_bars("Your prediction and the answer", bars)
}
