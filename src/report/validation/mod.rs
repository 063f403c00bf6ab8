//! What a simulation predicts beside what a user measured: the verdict, what explains the
//! differences, and all values.

mod causes;
mod chart;
mod groups;

use serde_json::json;

use crate::charts::Chart;
use crate::part::Part;
use crate::text::format::{format_estimate, formatter, percentage_points};
use crate::text::grid::{Cell, Grid};
use edgelag_core::case::{MetricUnit, Stat};
use edgelag_experiment::{Conformity, Validated, overall_validation};
use groups::groups;
pub use groups::measured_name;

/// The sentences and the table of a comparison with measurements.
pub fn validation(title: &str, values: &[Validated]) -> Part {
    let headings = ["", "measured", "predicted", "difference"];
    let mut rows = vec![headings.into_iter().map(Cell::from).collect()];
    rows.extend(values.iter().map(table_row));

    Part {
        title: title.to_owned(),
        lines: sentences(values),
        table: Some(Grid::new(rows)),
        ..Part::default()
    }
}

/// The measured values against the predicted ones, with the verdict as title. Of many values it
/// shows those that fit worst, and counts the others.
pub fn validation_chart(title: &str, values: &[Validated]) -> Chart {
    chart::chart(sentences(values).swap_remove(0), title, values)
}

/// The verdict, its sentences and all values as JSON.
pub fn validation_json(values: &[Validated]) -> String {
    let document = json!({
        "verdict": overall_validation(values),
        "sentences": sentences(values),
        "values": values,
    });
    format!("{document:#}\n")
}

/// The verdict, followed by causes or advice.
fn sentences(values: &[Validated]) -> Vec<String> {
    let counts = agreement_counts(values);

    match overall_validation(values) {
        Conformity::Pass => vec![format!("The simulation fits your measurements: {counts}.")],
        Conformity::Inconclusive => vec![
            format!("Too few samples to tell whether the simulation fits: {counts}."),
            "Measure for longer; if the predicted intervals are wide, add `--trials`.".to_owned(),
        ],
        Conformity::Fail => causes::differences(&groups(values)),
    }
}

/// `5 values agree, too few samples for 2`.
fn agreement_counts(values: &[Validated]) -> String {
    let count = |verdict| {
        values
            .iter()
            .filter(|value| value.verdict == verdict)
            .count()
    };

    let mut text = match count(Conformity::Pass) {
        1 => "1 value agrees".to_owned(),
        agreeing => format!("{agreeing} values agree"),
    };
    let undecided = count(Conformity::Inconclusive);
    if undecided > 0 {
        text += &format!(", too few samples for {undecided}");
    }
    text
}

fn table_row(value: &Validated) -> Vec<Cell> {
    let format_value = formatter(value.unit, Stat::Rate);
    vec![
        measured_name(&value.measured).into(),
        format_estimate(&value.measured.estimate, format_value).into(),
        format_estimate(&value.predicted, format_value).into(),
        format!("{} {}", difference(value), value.verdict.symbol()).into(),
    ]
}

/// How far the prediction is from the measurement: `3 points`, `+12 %` or `× 40`.
fn difference(value: &Validated) -> String {
    /// Beyond this ratio, a factor is easier to read than a percentage.
    const MAX_RATIO_IN_PERCENT: f64 = 10.0;

    let measured = value.measured.estimate.value;
    let predicted = value.predicted.value;
    if value.unit == MetricUnit::Number {
        return percentage_points(predicted - measured);
    }
    if measured == 0.0 {
        return formatter(value.unit, Stat::Rate)(predicted);
    }

    let ratio = predicted / measured;
    if predicted > MAX_RATIO_IN_PERCENT * measured {
        return format!("× {ratio:.0}");
    }

    // An integer has no negative zero.
    let percent = (100.0 * (ratio - 1.0)).round() as i64;
    format!("{percent:+} %")
}
