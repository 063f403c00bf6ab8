//! Runs a lesson with the student's settings. Values, verdict and chart are those of the report.

use serde::{Deserialize, Serialize};

use edgelag_api::{Options, Results};
use edgelag_experiment::{Check, InconclusiveReason, Status, digits_to_distinguish};
use edgelag_model::case::Operator;
use edgelag_report::{Chart, Verbosity, amount, format_metric_value, interval, limit};

use super::catalog::find_lesson;
use super::lesson::{Lesson, ResultTransform};
use super::sequence;
use crate::playground::error::RequestError;
use crate::theory::{TheoryRow, compare_with_theory};

/// The buttons that a student has chosen.
#[derive(Debug, Deserialize)]
pub(crate) struct Attempt {
    lesson: String,
    /// The label of a choice for each control.
    choices: Vec<String>,
}

/// What the page shows of a run.
#[derive(Debug, Serialize)]
pub(crate) struct Outcome {
    is_solved: bool,
    /// The scenario with the chosen settings.
    text: String,
    thresholds: Vec<ThresholdLine>,
    /// The chart that the lesson names, if the report of these settings has it.
    chart: Option<RenderedChart>,
    /// The first lines of `edgelag run`.
    verdict: Vec<String>,
    /// The closed form of the lesson's metric, if one is known.
    formula: Option<FormulaText>,
}

#[derive(Debug, Serialize)]
struct FormulaText {
    expression: &'static str,
    /// What the expression and its symbols mean, in lines.
    legend: Vec<&'static str>,
}

/// A threshold in the words of the story.
#[derive(Debug, Serialize)]
struct ThresholdLine {
    label: String,
    value: String,
    /// Such as `< 10%`.
    limit: String,
    status: Status,
    /// The 95% CI if the threshold is inconclusive; otherwise empty.
    interval: String,
}

/// A chart of the report.
#[derive(Debug, Serialize)]
pub(super) struct RenderedChart {
    title: String,
    subtitle: String,
    /// An `svg` element, without the title.
    svg: String,
}

impl RenderedChart {
    pub(super) fn new(chart: Chart) -> RenderedChart {
        RenderedChart {
            svg: chart.to_element(),
            title: chart.title,
            subtitle: chart.subtitle,
        }
    }
}

/// Runs a lesson with the chosen buttons.
///
/// # Errors
/// The lesson does not have these buttons.
pub(crate) fn run_attempt(attempt: &Attempt) -> Result<Outcome, RequestError> {
    let lesson = find_lesson(&attempt.lesson)?;

    let mut settings = Vec::new();
    for (index, control) in lesson.controls.iter().enumerate() {
        let label = attempt.choices.get(index);
        let Some(setting) = label.and_then(|label| control.setting(label)) else {
            return Err(RequestError::UnknownChoice {
                control: control.label.clone(),
            });
        };
        settings.push(setting);
    }
    let results = run(lesson, settings)?;

    // It shows what goes wrong in the story, so other settings don't have it.
    let has_initial_settings = lesson
        .controls
        .iter()
        .map(|control| &control.start)
        .eq(&attempt.choices);
    let diagram = match lesson.chart.as_deref() {
        Some(sequence::NAME) if has_initial_settings => sequence::chart(&lesson.record()?.1),
        _ => None,
    };

    Ok(results.with_bundle(|bundle| {
        let decision = bundle.decision();
        let checks = decision
            .candidates
            .iter()
            .flat_map(|candidate| &candidate.assessment.checks);
        let mut charts = results.charts(&decision).into_iter();
        let chart = charts.find(|chart| Some(&chart.name) == lesson.chart.as_ref());

        Outcome {
            is_solved: checks
                .clone()
                .all(|check| lesson_status(check) == Status::Pass),
            thresholds: checks
                .map(|check| ThresholdLine::new(lesson, check))
                .collect(),
            text: bundle.scenario.merged_toml.clone(),
            chart: chart.or(diagram).map(RenderedChart::new),
            verdict: bundle.summary(&decision, Verbosity::Normal).lines,
            formula: formula(lesson, &results),
        }
    }))
}

/// A lesson asks students to make something vanish from its own experiment, not to prove it
/// impossible.
fn lesson_status(check: &Check) -> Status {
    let is_exact = check.threshold.operator == Operator::Equal;
    match check.inconclusive_reason {
        Some(InconclusiveReason::NotGuaranteed) if is_exact => Status::Pass,
        _ => check.status,
    }
}

/// Runs the scenario of a lesson with settings of the form `KEY=VALUE`.
///
/// # Errors
/// The scenario does not allow a setting.
fn run(lesson: &Lesson, settings: Vec<String>) -> Result<Results, edgelag_api::Error> {
    let mut options = Options::new().name(lesson.name);
    for setting in settings {
        options = options.set(setting);
    }
    edgelag_api::run(lesson.scenario, &options)
}

/// The estimates of a run for which a closed form is known, case by case.
pub fn theory_rows(results: &Results) -> Vec<TheoryRow> {
    results.with_bundle(|bundle| {
        let runs = bundle.results.runs_with_cases(&bundle.scenario.cases);
        runs.zip(bundle.results.summary.cases())
            .flat_map(|((_, case), summary)| compare_with_theory(case, summary))
            .collect()
    })
}

fn formula(lesson: &Lesson, results: &Results) -> Option<FormulaText> {
    let mut rows = theory_rows(results).into_iter();
    let theory_row = rows.find(|row| lesson.result.measures(row.simulated.metric_key()))?;
    let formula = theory_row.formula;
    Some(FormulaText {
        expression: formula.expression,
        legend: formula.symbols.split("; ").collect(),
    })
}

impl ThresholdLine {
    fn new(lesson: &Lesson, check: &Check) -> ThresholdLine {
        let threshold = &check.threshold;
        let metric = threshold.selector.metric;
        let label = lesson.thresholds.get(&metric.to_string()).cloned();
        let mut line = ThresholdLine {
            label: label.unwrap_or_else(|| metric.label()),
            value: "unknown".to_owned(),
            limit: limit(threshold),
            status: lesson_status(check),
            interval: String::new(),
        };
        let Ok(value) = &check.value else {
            return line;
        };

        let extra_digits = digits_to_distinguish(metric, value.value(), threshold.limit);
        line.value = format_metric_value(metric, value, extra_digits);
        if lesson_status(check) == Status::Inconclusive {
            line.interval = interval(metric, value);
        }

        // A threshold for the lesson's own metric must not show it in a second form.
        if lesson.result.measures(metric)
            && lesson.result.reading == ResultTransform::UpperBound
            && let Some((_, high)) = value.estimate.interval
        {
            line.value = amount(metric, high);
        }
        line
    }
}
