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
    /// The heading in lists and slides, in one line.
    pub title: String,
    /// Duration in minutes.
    pub minutes: u8,
    /// The guarantee that the story breaks or claims, from the map of consistency models.
    pub guarantee: String,
    /// The situation that leads to the question.
    pub story: String,
    /// The question; the learner predicts the answer.
    pub question: String,
    /// Why the result is as it is.
    pub finding: String,
    /// The explanation of one read in three paragraphs. Each paragraph describes one moment of the
    /// first trial, and starts with the time of that moment.
    pub why: String,
    /// The start time, in nanoseconds, of the read that `why` explains. Without a time, the most
    /// overdue read is explained.
    pub explained_ns: Option<u64>,
    /// The setting whose value the learner predicts, if the question asks for one. The prediction
    /// is simulated, too.
    pub predicted_setting: Option<String>,
    /// The task: a change with which all goals of the scenario pass.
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
    pub figures: Vec<LessonFigure>,
    /// Common wrong answers.
    #[serde(rename = "wrong")]
    pub wrong_answers: Vec<WrongAnswer>,
}

/// What the learner predicts.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Prediction {
    /// A number that the learner types.
    Number {
        /// Its unit: `%`, `s`, `ms`, or empty for a plain number.
        unit: String,
        /// The right answer.
        right: f64,
        /// The range of answers that count as right, including both ends.
        accept: [f64; 2],
    },
    /// One of several answers.
    Choice {
        /// The answers, in the order in which they are shown.
        options: Vec<String>,
        /// The position of the right answer in `options`. The first option is 1.
        right: usize,
    },
}

/// An estimate that a lesson shows. The fields select its row in `summary.csv`.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LessonFigure {
    /// What it means in the story.
    pub label: String,
    /// The column `metric`, such as `stale_rate`.
    pub metric: String,
    /// The column `op`, such as `read`.
    pub op: String,
    /// The column `stat`, such as `p99`.
    pub stat: String,
    /// The namespace. It may be omitted if the scenario has only one.
    pub namespace: Option<String>,
    /// The location. The default, `*`, stands for all locations together.
    #[serde(default = "all_locations")]
    pub location: String,
}

fn all_locations() -> String {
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

/// The files of a lesson, as they are built into the program.
struct LessonFiles {
    folder: &'static str,
    lesson: &'static str,
    scenario: &'static str,
}

impl LessonFiles {
    fn parse(&self) -> Lesson {
        let lesson: Lesson = toml::from_str(self.lesson).expect("a test parses all lessons");
        Lesson {
            name: self.folder,
            scenario: without_top_comment(self.scenario),
            ..lesson
        }
    }
}

/// Defines `LESSON_FILES` from the names of the folders in `scenarios/lessons`.
macro_rules! lessons {
    ($($name:literal,)*) => {
        const LESSON_FILES: &[LessonFiles] = &[
            $(LessonFiles {
                folder: $name,
                lesson: include_str!(concat!("../../../scenarios/lessons/", $name, "/lesson.toml")),
                scenario: include_str!(
                    concat!("../../../scenarios/lessons/", $name, "/scenario.toml")
                ),
            },)*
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
    static LESSONS: OnceLock<Vec<Lesson>> = OnceLock::new();
    LESSONS.get_or_init(|| LESSON_FILES.iter().map(LessonFiles::parse).collect())
}

/// The text from its first line that is not a comment.
fn without_top_comment(text: &str) -> &str {
    let mut rest = text;
    while rest.starts_with('#') {
        rest = rest.split_once('\n').map_or("", |(_, after)| after);
    }
    rest
}
