//! The lessons of the playground: texts, scenarios and questions.

use std::sync::OnceLock;

use serde::{Deserialize, Serialize};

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
