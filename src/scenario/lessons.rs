//! The lessons of `edgelag learn`: texts, scenarios and questions.

use std::sync::OnceLock;

use serde::{Deserialize, Serialize};

use edgelag_core::base::words::trimmed;

/// A lesson. Texts consist of paragraphs, separated by empty lines; code is in backticks.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Lesson {
    /// Its folder, such as `05-what-a-ttl-costs`.
    #[serde(skip_deserializing)]
    pub name: &'static str,
    /// The scenario, without the comments that give the result away.
    #[serde(skip_deserializing)]
    pub scenario: &'static str,
    /// The title.
    pub title: String,
    /// Duration in minutes.
    pub minutes: u8,
    /// The guarantee that the story breaks or claims, from the map of consistency models.
    pub guarantee: String,
    /// The situation.
    pub story: String,
    /// The question; the learner predicts the answer.
    pub question: String,
    /// Why the result is as it is.
    pub finding: String,
    /// The three moments that explain one read, each a paragraph that starts with its time in the
    /// first trial.
    pub why: String,
    /// When this read begins, in nanoseconds; by default, the most overdue one is explained.
    pub explained_ns: Option<u64>,
    /// The setting whose value the learner predicts, if the question asks for one. The prediction
    /// is simulated, too.
    pub predicted_setting: Option<String>,
    /// The chart for the slides, by its name among the result files.
    pub chart: Option<String>,
    /// The task: a change with which all gates of the scenario pass.
    pub change: String,
    /// A hint for the task.
    pub hint: String,
    /// Settings that solve the task.
    pub solution: Vec<String>,
    /// What has been learnt.
    pub summary: String,
    /// For the teacher: background, and ideas for the discussion.
    pub teacher: String,
    /// The expected answer.
    pub prediction: Prediction,
    /// The estimates that answer the question. The first is compared with the prediction.
    #[serde(rename = "figure")]
    pub figures: Vec<Figure>,
    /// Common wrong answers.
    #[serde(rename = "wrong")]
    pub wrong_answers: Vec<WrongAnswer>,
}

/// What the learner predicts.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Prediction {
    /// A number.
    Number {
        /// Its unit: `%`, `s`, `ms`, or empty for a plain number.
        unit: String,
        /// The right answer.
        right: f64,
        /// The range of answers that count as right.
        accept: [f64; 2],
    },
    /// One of several answers.
    Choice {
        /// The answers.
        options: Vec<String>,
        /// The number of the right one, from 1.
        right: usize,
    },
}

/// An estimate, by its row in `summary.csv`.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Figure {
    /// What it means in the story.
    pub label: String,
    /// The metric.
    pub metric: String,
    /// The operation.
    pub op: String,
    /// The statistic.
    pub stat: String,
    /// The namespace; the only one by default.
    pub namespace: Option<String>,
    /// The location; all together by default.
    #[serde(default = "everywhere")]
    pub location: String,
}

fn everywhere() -> String {
    "*".to_owned()
}

/// A common wrong answer.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct WrongAnswer {
    /// The answer, as learners type it.
    pub answer: String,
    /// The misunderstanding behind it.
    pub because: String,
}

macro_rules! lessons {
    ($($name:literal,)*) => {
        /// Name, text and scenario of each lesson.
        const LESSONS: &[[&str; 3]] = &[
            $([
                $name,
                include_str!(concat!("../../scenarios/lessons/", $name, "/lesson.toml")),
                include_str!(concat!("../../scenarios/lessons/", $name, "/scenario.toml")),
            ],)*
        ];
    };
}

lessons! {
    "01-how-eventual",
    "02-one-more-reply",
    "03-seconds-or-versions",
    "04-strict-quorum",
    "05-what-a-ttl-costs",
    "06-which-ttl",
    "07-do-tiers-add",
    "08-my-own-write",
    "09-vanishing-likes",
    "10-ttl-purge-or-both",
    "11-partition",
    "12-how-sure",
}

/// All lessons, in order.
pub fn lessons() -> &'static [Lesson] {
    static PARSED: OnceLock<Vec<Lesson>> = OnceLock::new();
    PARSED.get_or_init(|| {
        let parse = |&[name, text, scenario]: &[&'static str; 3]| {
            let lesson: Lesson = toml::from_str(text).expect("a test parses all lessons");
            Lesson {
                name,
                scenario: without_head(scenario),
                ..lesson
            }
        };
        LESSONS.iter().map(parse).collect()
    })
}

/// The text after the comments at its start.
fn without_head(text: &'static str) -> &'static str {
    let head = text
        .lines()
        .take_while(|line| line.starts_with('#'))
        .map(|line| line.len() + 1);
    &text[head.sum::<usize>()..]
}

impl Prediction {
    /// Reads an answer: the number of a choice, or a number in the unit of the question or in a
    /// related one.
    ///
    /// # Errors
    /// The answer cannot be read; the message says what to type.
    pub fn read(&self, answer: &str) -> Result<f64, String> {
        let answer = answer.trim();
        match self {
            Prediction::Choice { options, .. } => match answer.parse::<usize>() {
                Ok(number) if (1..=options.len()).contains(&number) => Ok(number as f64),
                _ => Err(format!("type a number from 1 to {}", options.len())),
            },
            Prediction::Number { unit, .. } => {
                let end = answer.find(|c: char| !matches!(c, '0'..='9' | '.' | ',' | '+' | '-'));
                let (number, typed_unit) = answer.split_at(end.unwrap_or(answer.len()));
                let number = decimal(number)
                    .parse::<f64>()
                    .ok()
                    .filter(|number| *number >= 0.0);
                let factor = match typed_unit.trim() {
                    "" => Some(1.0),
                    typed => factor(typed)
                        .zip(factor(unit))
                        .map(|(typed, own)| typed / own),
                };
                let is_same_kind =
                    typed_unit.trim().is_empty() || is_time(typed_unit.trim()) == is_time(unit);
                let value = number
                    .zip(factor.filter(|_| is_same_kind))
                    .map(|(number, factor)| number * factor);
                value.ok_or_else(|| match unit.as_str() {
                    "" => "type a number, such as 20".to_owned(),
                    unit => format!("type a number with its unit, such as 20 {unit}"),
                })
            }
        }
    }

    /// Whether an answer from [`Prediction::read`] is right.
    pub fn is_right(&self, answer: f64) -> bool {
        match self {
            Prediction::Choice { right, .. } => answer == *right as f64,
            Prediction::Number {
                accept: [from, to], ..
            } => (*from..=*to).contains(&answer),
        }
    }

    /// The right answer, as [`Prediction::read`] returns it.
    pub fn right(&self) -> f64 {
        match self {
            Prediction::Choice { right, .. } => *right as f64,
            Prediction::Number { right, .. } => *right,
        }
    }

    /// An answer from [`Prediction::read`] for people: the option, or the number with its unit.
    pub fn describe(&self, answer: f64) -> String {
        match self {
            Prediction::Choice { options, .. } => {
                format!("{answer}. {}", options[answer as usize - 1])
            }
            Prediction::Number { unit, .. } => format!("{} {unit}", trimmed(answer, 6))
                .trim_end()
                .to_owned(),
        }
    }
}

/// A number with a decimal point, from one with a decimal comma or with commas between thousands.
fn decimal(number: &str) -> String {
    match number.split_once(',') {
        Some((whole, thousands)) if thousands.len() == 3 && whole != "0" => {
            format!("{whole}{thousands}")
        }
        _ => number.replace(',', "."),
    }
}

/// The size of a unit: of times in seconds, of shares in percent.
fn factor(unit: &str) -> Option<f64> {
    let known = [
        ("", 1.0),
        ("%", 1.0),
        ("µs", 1e-6),
        ("us", 1e-6),
        ("ms", 1e-3),
        ("s", 1.0),
        ("min", 60.0),
        ("h", 3_600.0),
    ];
    known
        .into_iter()
        .find(|(name, _)| *name == unit)
        .map(|(_, factor)| factor)
}

fn is_time(unit: &str) -> bool {
    !matches!(unit, "" | "%")
}

impl Lesson {
    /// The misunderstanding behind a wrong answer, if it is a common one.
    pub fn misunderstanding(&self, answer: f64) -> Option<&str> {
        let is_same = |wrong: &&WrongAnswer| {
            self.prediction
                .read(&wrong.answer)
                .is_ok_and(|known| (answer - known).abs() <= known * NEAR)
        };
        self.wrong_answers
            .iter()
            .find(is_same)
            .map(|wrong| wrong.because.as_str())
    }
}

/// Answers that differ by less than this share count as the same.
const NEAR: f64 = 0.1;
