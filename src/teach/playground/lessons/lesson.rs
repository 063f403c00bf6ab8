//! What a `lesson.toml` contains.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use edgelag_model::case::MetricKey;

/// A lesson. Its texts consist of paragraphs, separated by empty lines.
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
    /// About how long a student needs for it.
    pub minutes: u8,
    /// The situation that leads to the question.
    pub story: String,
    /// The student predicts the answer to this question.
    pub question: String,
    /// How the student answers, and the common mistakes.
    pub prediction: Prediction,
    /// The result that answers the question.
    pub result: LessonResult,
    /// Why the result is as it is.
    pub finding: String,
    /// The name of the report's chart that supports the finding, if one does.
    pub chart: Option<String>,
    /// The start of the read that the map shows, in nanoseconds. By default, the map shows a
    /// typical stale read.
    pub explained_ns: Option<u64>,
    /// What the student must achieve with the controls: the thresholds of the scenario, in words.
    pub task: String,
    /// The settings that the student can change.
    #[serde(rename(deserialize = "control"))]
    pub controls: Vec<Control>,
    /// What the results of the thresholds mean in the story, by their names, such as `stale_rate`.
    pub thresholds: BTreeMap<String, String>,
    /// A hint for the task.
    pub hint: String,
    /// What the student has learned.
    pub summary: String,
    /// Which guarantee the story breaks, and whether the solution restores it.
    pub guarantee: String,
    /// The one key that the map follows, and what the map's terms mean in the story.
    pub map_subject: Option<String>,
    /// The narration of the map, in three moments. Each begins with its time. A lesson
    /// without them has no map.
    pub moments: Option<String>,
    /// For the teacher: background, and ideas for the discussion.
    pub teacher: String,
}

/// How the student answers the question.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Prediction {
    /// With a number in the unit of the lesson's result.
    Number {
        /// The common wrong answers.
        #[serde(rename = "mistake")]
        mistakes: Vec<Mistake>,
    },
    /// With one of these options.
    Choice(Vec<QuizOption>),
}

/// A common wrong number.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Mistake {
    /// The typical answer, for the teacher.
    pub answer: String,
    /// The lowest and the highest prediction that this mistake explains.
    pub range: [f64; 2],
    /// The misunderstanding behind it.
    pub because: String,
}

/// An answer to choose.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct QuizOption {
    /// The answer.
    pub text: String,
    /// Why it is wrong; `None` for the right answer.
    pub wrong_because: Option<String>,
}

/// The one result of a lesson. Its value is written down, so that texts can quote it; a test holds
/// it to the digits that the report gives.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LessonResult {
    /// The answer to a yes-or-no question. The result then follows as its evidence.
    pub(crate) yes_or_no: Option<String>,
    /// The value, in the `unit`.
    pub value: f64,
    /// The unit of the value, and of a predicted number.
    pub unit: LessonUnit,
    /// Continues the sentence that begins with the value.
    pub label: String,
    /// The columns `op`, `metric` and `stat` of its row in `summary.csv`.
    pub row: [String; 3],
    /// How the value follows from the row.
    #[serde(default)]
    pub reading: ResultTransform,
}

impl LessonResult {
    /// The value with its unit, such as `66%`.
    pub fn text(&self) -> String {
        self.unit.format(self.value)
    }

    /// Whether its row has this operation, metric and statistic.
    pub fn measures(&self, metric: MetricKey) -> bool {
        self.row == metric.names()
    }
}

/// How the result of a lesson follows from an estimate.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ResultTransform {
    /// It is the estimate itself.
    #[default]
    Value,
    /// It is the upper end of the 95% interval.
    UpperBound,
}

/// The unit of a lesson's result.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, Serialize)]
pub enum LessonUnit {
    /// A share from 0 to 100.
    #[serde(rename = "%")]
    Percent,
    /// A time in seconds.
    #[serde(rename = "s")]
    Seconds,
    /// A time in milliseconds.
    #[serde(rename = "ms")]
    Milliseconds,
    /// A number of things.
    #[serde(rename = "")]
    None,
}

impl LessonUnit {
    /// Such as `ms`; empty for a number of things.
    pub fn symbol(self) -> &'static str {
        match self {
            LessonUnit::Percent => "%",
            LessonUnit::Seconds => "s",
            LessonUnit::Milliseconds => "ms",
            LessonUnit::None => "",
        }
    }

    /// A number with all its digits and this unit.
    pub fn format(self, number: f64) -> String {
        let digits = edgelag_report::with_separators(number);
        match self {
            LessonUnit::None => digits,
            LessonUnit::Percent => format!("{digits}%"),
            _ => format!("{digits} {}", self.symbol()),
        }
    }
}

/// A setting of the scenario that the student changes with a row of buttons.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Control {
    /// What the setting means in the story.
    pub label: String,
    /// Its dotted key, as for `--set`.
    pub(crate) key: String,
    /// The buttons, in their order.
    pub choices: Vec<Choice>,
    /// The label of the choice that the story has.
    pub start: String,
    /// The label of a choice that solves the task, together with those of the other controls.
    pub solution: String,
}

/// A button of a control.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    /// The text on the button.
    pub label: String,
    /// The value, as for `--set`.
    pub(crate) value: String,
}

impl Control {
    /// The setting behind the button with this label, as `KEY=VALUE`; `None` if there is none.
    pub fn setting(&self, label: &str) -> Option<String> {
        let choice = self.choices.iter().find(|choice| choice.label == label)?;
        Some(format!("{}={}", self.key, choice.value))
    }
}
