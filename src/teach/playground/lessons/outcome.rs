//! Runs and grades a student's attempt at a lesson, reusing the report's values, verdict, and
//! charts.

use serde::{Deserialize, Serialize};

use edgelag_api::{Options, Results};
use edgelag_experiment::{Check, InconclusiveReason, Status, digits_to_distinguish};
use edgelag_model::case::Operator;
use edgelag_report::{Chart, Verbosity, amount, format_metric_value, interval, limit};

use super::catalog::find_lesson;
use super::diagram::{Diagram, PlotSpec, draw_interval, draw_timeline};
use super::lesson::{Lesson, ResultTransform};
use crate::playground::error::RequestError;
use crate::theory::{TheoryRow, compare_with_theory};

/// A request to run a lesson with the student's choices.
#[derive(Debug, Deserialize)]
pub(crate) struct Attempt {
    lesson: String,
    /// The selected label for each control, in control order.
    choices: Vec<String>,
}

/// The result of an attempt, ready for display on the lesson page.
#[derive(Debug, Serialize)]
pub(crate) struct Outcome {
    is_solved: bool,
    thresholds: Vec<ThresholdLine>,
    diagram: Option<Diagram>,
    /// The chart that illustrates the finding. `None` unless the settings are the original ones.
    chart: Option<RenderedChart>,
    /// The summary lines that `edgelag run` prints first.
    verdict: Vec<String>,
    /// The closed-form expression for the lesson's metric, if there is one.
    formula: Option<FormulaText>,
}

#[derive(Debug, Serialize)]
struct FormulaText {
    expression: &'static str,
    /// Lines that explain the expression and define its symbols.
    legend: Vec<&'static str>,
}

/// A threshold check, labeled and formatted for the student.
#[derive(Debug, Serialize)]
struct ThresholdLine {
    label: String,
    value: String,
    /// The comparison operator and limit, such as `< 10%`.
    limit: String,
    status: Status,
    /// The 95% confidence interval. Empty unless the threshold is inconclusive.
    interval: String,
}

/// A report chart rendered as SVG.
#[derive(Debug, Serialize)]
pub(super) struct RenderedChart {
    title: String,
    subtitle: String,
    /// The `<svg>` element, which omits the title.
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

/// Runs a lesson with the student's choices and checks whether they solve the task.
///
/// # Errors
/// Fails if the lesson is unknown, a choice is missing or unknown, or the simulation fails.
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

    let starts = lesson.controls.iter().map(|control| &control.start);
    let has_original_settings = starts.eq(&attempt.choices);

    results.with_bundle(|bundle| {
        let decision = bundle.decision();
        let checks = &decision.candidates[0].assessment.checks;

        let spec = &lesson.diagram;
        let diagram = match &spec.plot {
            PlotSpec::Timeline(timeline) => {
                let case = &bundle.scenario.cases[0];
                Some(draw_timeline(spec, timeline, case, &lesson.case())?)
            }
            PlotSpec::Interval { role, max } => draw_interval(spec, role, *max, &checks[0]),
        };
        let chart_name = lesson.chart.as_ref().filter(|_| has_original_settings);
        let chart = chart_name.and_then(|name| {
            let mut charts = results.charts(&decision).into_iter();
            charts.find(|chart| chart.name == *name)
        });

        Ok(Outcome {
            is_solved: checks
                .iter()
                .all(|check| lesson_status(check) == Status::Pass),
            thresholds: checks
                .iter()
                .map(|check| ThresholdLine::new(lesson, check))
                .collect(),
            diagram,
            chart: chart.map(RenderedChart::new),
            verdict: bundle.summary(&decision, Verbosity::Normal).lines,
            formula: formula(lesson, &results),
        })
    })
}

/// Returns the status to show the student. An equality threshold passes if it held in this run,
/// even if the simulated system doesn't guarantee it. Students need to make the anomaly disappear,
/// not prove it impossible.
fn lesson_status(check: &Check) -> Status {
    let is_exact = check.threshold.operator == Operator::Equal;
    match check.inconclusive_reason {
        Some(InconclusiveReason::NotGuaranteed) if is_exact => Status::Pass,
        _ => check.status,
    }
}

/// Runs the lesson's scenario with `KEY=VALUE` overrides.
///
/// # Errors
/// Fails if an override is invalid for the scenario or the simulation fails.
fn run(lesson: &Lesson, settings: Vec<String>) -> Result<Results, edgelag_api::Error> {
    let mut options = Options::new().name(lesson.name);
    for setting in settings {
        options = options.set(setting);
    }
    edgelag_api::run(lesson.scenario, &options)
}

/// Returns every estimate that has a closed-form prediction, paired with that prediction, in case
/// order.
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

        // If the lesson reports this metric as an upper bound, do the same here, so that the
        // student doesn't see two different numbers for it.
        if lesson.result.measures(metric)
            && lesson.result.reading == ResultTransform::UpperBound
            && let Some((_, high)) = value.estimate.interval
        {
            line.value = amount(metric, high);
        }
        line
    }
}
