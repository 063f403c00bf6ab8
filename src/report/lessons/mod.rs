//! The results of a lesson, for the terminal and for slides.

mod slides;

use serde::Serialize;

use super::format::{format_estimate, formatter};
use super::theory::deviation;
use edgelag_experiment::{Row, Summary, TheoryRow};
use edgelag_scenario::{Figure, Lesson};

pub use slides::lesson_slides;

/// An estimate that answers the question of a lesson.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct LessonFigure {
    /// What it means in the lesson's story.
    pub label: String,
    /// The value with its confidence interval.
    pub value: String,
    /// The value of the formula, if one is known.
    pub theory: Option<LessonTheory>,
}

/// The value that a formula gives.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct LessonTheory {
    /// The value.
    pub value: String,
    /// The estimate minus this value, in standard errors.
    pub deviation: String,
    /// The formula.
    pub formula: &'static str,
    /// The meaning of its symbols.
    pub symbols: &'static str,
}

/// The figures of a lesson. Those without an estimate are omitted.
pub fn lesson_figures(
    lesson: &Lesson,
    summary: &Summary,
    theory: &[TheoryRow],
) -> Vec<LessonFigure> {
    lesson
        .figures
        .iter()
        .filter_map(|figure| lesson_figure(figure, summary, theory))
        .collect()
}

fn lesson_figure(figure: &Figure, summary: &Summary, theory: &[TheoryRow]) -> Option<LessonFigure> {
    let row = summary.rows.iter().find(|row| is_of(figure, row))?;
    let format_value = formatter(row.unit, row.stat);
    let is_same = |known: &&TheoryRow| {
        let known = &known.simulated;
        (&known.namespace, &known.location) == (&row.namespace, &row.location)
            && [known.op, known.metric, known.stat] == [row.op, row.metric, row.stat]
    };
    let theory = theory.iter().find(is_same).map(|known| LessonTheory {
        value: format_value(known.theory),
        deviation: deviation(known.deviation),
        formula: known.formula.expression,
        symbols: known.formula.symbols,
    });
    Some(LessonFigure {
        label: figure.label.clone(),
        value: format_estimate(&row.estimate, format_value),
        theory,
    })
}

fn is_of(figure: &Figure, row: &Row) -> bool {
    [row.op, row.metric, row.stat] == [&figure.op, &figure.metric, &figure.stat]
        && row.location == figure.location
        && figure
            .namespace
            .as_ref()
            .is_none_or(|namespace| *namespace == row.namespace)
}
