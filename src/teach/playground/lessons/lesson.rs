//! The `lesson.toml` file format.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, Time};
use edgelag_explain::ReadSelector;
use edgelag_model::case::{Case, MetricKey};

use super::diagram::DiagramSpec;
use crate::playground::scenario_text::ScenarioText;
use crate::recording::RecordingSelector;

/// A playground lesson: the student predicts a result, sees it, and then tunes the scenario until
/// its thresholds pass.
///
/// Text fields separate paragraphs with blank lines.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Lesson {
    /// The lesson's directory name, such as `01-what-a-ttl-costs`.
    #[serde(skip_deserializing)]
    pub name: &'static str,
    /// The scenario TOML without its header comment, which would spoil the result.
    #[serde(skip_deserializing)]
    pub scenario: &'static str,
    /// A one-line heading for lesson lists and slides.
    pub title: String,
    /// The estimated time to complete the lesson.
    pub minutes: u8,
    /// Whether the lesson is off the main path. Optional lessons come last.
    #[serde(default)]
    pub is_optional: bool,
    /// The backstory that sets up the question.
    pub story: String,
    /// The question that the student answers before seeing the result.
    pub question: String,
    /// The answer format and common wrong answers.
    pub prediction: Prediction,
    /// The simulation result that answers the question.
    pub result: LessonResult,
    /// An explanation of the result.
    pub finding: String,
    /// The name of the report chart that illustrates the finding, if any.
    pub chart: Option<String>,
    /// The start time of the read to feature on the map, in nanoseconds. Defaults to a typical
    /// stale read.
    pub explained_ns: Option<u64>,
    /// The picture that follows the controls.
    #[serde(skip_serializing)]
    pub(crate) diagram: DiagramSpec,
    /// The exercise to solve with the controls, which restates the scenario's thresholds in plain
    /// language.
    pub task: String,
    /// The settings that the student can change.
    #[serde(rename(deserialize = "control"))]
    pub controls: Vec<Control>,
    /// Student-facing threshold labels, keyed by metric name, such as `stale_rate`.
    pub thresholds: BTreeMap<String, String>,
    /// A hint for the task.
    pub hint: String,
    /// The lesson's takeaway.
    pub summary: String,
    /// Explains which guarantee the lesson's `story` violates and whether the solution restores it.
    pub guarantee: String,
    /// Text that introduces the key shown on the map and explains what map terms like "replica"
    /// mean in this lesson.
    pub map_subject: Option<String>,
    /// The map narration: three paragraphs, each starting with a timestamp. If `None`, the lesson
    /// has no map.
    pub moments: Option<String>,
    /// Teacher notes, with background and discussion ideas.
    pub teacher: String,
}

impl Lesson {
    /// Loads the lesson's scenario with its original settings.
    pub(crate) fn case(&self) -> Case {
        let scenario = ScenarioText {
            name: self.name.to_owned(),
            text: self.scenario.to_owned(),
            inputs: BTreeMap::new(),
        };
        let mut loaded = scenario.load().expect("a test loads all lessons");
        loaded.cases.swap_remove(0)
    }

    /// Selects the read that the lesson's map features.
    pub(crate) fn selector(&self) -> RecordingSelector {
        let at = self
            .explained_ns
            .map(|nanos| Time::ZERO + Duration::from_nanos(nanos));
        RecordingSelector {
            read: Some(ReadSelector {
                at,
                ..ReadSelector::default()
            }),
            ..RecordingSelector::default()
        }
    }
}

/// The answer format for a lesson's question.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Prediction {
    /// The student enters a number, in the same unit as the lesson result.
    Number {
        /// The common wrong answers.
        #[serde(rename = "mistake")]
        mistakes: Vec<Mistake>,
    },
    /// The student picks from multiple choices.
    Choice(Vec<QuizOption>),
}

/// A common wrong answer to a numeric question.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Mistake {
    /// A representative wrong answer, shown to the teacher.
    pub answer: String,
    /// Predictions within `[min, max]` are attributed to this mistake.
    pub range: [f64; 2],
    /// The misconception that leads to this answer.
    pub because: String,
}

/// One option in a multiple-choice question.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct QuizOption {
    /// The text shown to the student.
    pub text: String,
    /// The reason this option is wrong, or `None` if it's correct.
    pub wrong_because: Option<String>,
}

/// A lesson's headline result.
///
/// The value is hard-coded so that the lesson text can quote it. A test checks it against the
/// report, at the report's precision.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LessonResult {
    /// The answer to a yes-or-no question, shown before `value`. `None` for other questions.
    pub(crate) yes_or_no: Option<String>,
    /// The expected value, expressed in `unit`.
    pub value: f64,
    /// The unit for both `value` and numeric predictions.
    pub unit: LessonUnit,
    /// The text displayed after the value, such as "of the readers see a stale rating."
    pub label: String,
    /// Identifies the source row in `summary.csv` by its `op`, `metric`, and `stat` columns.
    pub row: [String; 3],
    /// Whether `value` is the summary row's point estimate or its upper confidence bound.
    #[serde(default)]
    pub reading: ResultTransform,
}

impl LessonResult {
    /// Formats the value with its unit, such as `66%`.
    pub fn text(&self) -> String {
        self.unit.format(self.value)
    }

    /// Returns whether `metric` identifies this result's summary row.
    pub fn measures(&self, metric: MetricKey) -> bool {
        self.row == metric.names()
    }
}

/// The part of an estimate that a lesson reports as its result.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ResultTransform {
    /// The point estimate.
    #[default]
    Value,
    /// The upper bound of the 95% confidence interval.
    UpperBound,
}

/// The unit of a lesson's result.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, Serialize)]
pub enum LessonUnit {
    /// A percentage, from 0 to 100.
    #[serde(rename = "%")]
    Percent,
    /// A duration in seconds.
    #[serde(rename = "s")]
    Seconds,
    /// A duration in milliseconds.
    #[serde(rename = "ms")]
    Milliseconds,
    /// A unitless count.
    #[serde(rename = "")]
    None,
}

impl LessonUnit {
    /// Returns the unit symbol, such as `ms`, or an empty string for a count.
    pub fn symbol(self) -> &'static str {
        match self {
            LessonUnit::Percent => "%",
            LessonUnit::Seconds => "s",
            LessonUnit::Milliseconds => "ms",
            LessonUnit::None => "",
        }
    }

    /// Formats `number` at full precision, followed by the unit symbol.
    pub fn format(self, number: f64) -> String {
        let digits = edgelag_report::with_separators(number);
        match self {
            LessonUnit::None => digits,
            LessonUnit::Percent => format!("{digits}%"),
            _ => format!("{digits} {}", self.symbol()),
        }
    }
}

/// Lets the student change one scenario setting. The page shows a slider if every label starts with a
/// digit, and a row of buttons otherwise.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Control {
    /// The setting's student-facing name, worded to match the lesson text.
    pub label: String,
    /// The setting's dotted key, in `--set` syntax.
    pub(crate) key: String,
    /// The choices, in display order.
    pub choices: Vec<Choice>,
    /// The label of the initially selected choice, which matches the lesson's unmodified scenario.
    pub start: String,
    /// The label of this control's choice in the task's reference solution. Selecting `solution` on
    /// every control solves the task.
    pub solution: String,
}

/// One position of a `Control`.
#[derive(Clone, PartialEq, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    /// The text that the student sees.
    pub label: String,
    /// The value to assign, in `--set` syntax.
    pub(crate) value: String,
}

impl Control {
    /// Returns the `KEY=VALUE` override for the choice labeled `label`, or `None` if there is no
    /// such choice.
    pub fn setting(&self, label: &str) -> Option<String> {
        let choice = self.choices.iter().find(|choice| choice.label == label)?;
        Some(format!("{}={}", self.key, choice.value))
    }
}
