//! Renders the `edgelag validate` report: the verdict, likely causes of any mismatch, and a table
//! of measured and predicted values.

mod causes;
mod chart;
mod groups;

use itertools::Itertools;
use serde_json::json;

use edgelag_model::case::Unit;
use edgelag_report::ReportPart;
use edgelag_report::charts::Chart;
use edgelag_report::text::grid::{Cell, Grid};
use edgelag_report::text::numbers::{format_estimate, precise};

use crate::observation::Observation;
use crate::validation::{ValidatedMetric, Validation, ValidationStatus};
use groups::{display_name, groups};

/// Builds the report's summary text and comparison table.
pub(crate) fn validation_report(title: &str, validation: &Validation) -> ReportPart {
    let headings = ["", "measured", "predicted", "difference"];
    let mut rows = vec![headings.into_iter().map(Cell::from).collect()];
    rows.extend(validation.values.iter().map(table_row));
    rows.extend(validation.unpredicted.iter().map(row_without_prediction));

    ReportPart {
        title: title.to_owned(),
        lines: summary_lines(validation),
        table: Some(Grid::new(rows)),
        ..ReportPart::default()
    }
}

/// Builds a chart of measured versus predicted values, titled with the verdict. If there are too
/// many values, the chart shows those with the worst verdicts and counts the rest in a footnote.
pub(crate) fn validation_chart(title: &str, validation: &Validation) -> Chart {
    let verdict = summary_lines(validation).swap_remove(0);
    chart::chart(verdict, title, &validation.values)
}

/// Serializes the verdict, the summary text, and all values as JSON.
pub(crate) fn validation_json(validation: &Validation) -> String {
    let document = json!({
        "verdict": validation.verdict(),
        "sentences": summary_lines(validation),
        "values": validation.values,
        "unpredicted": validation.unpredicted,
        "omissions": validation.omissions,
    });
    format!("{document:#}\n")
}

/// Returns the summary text: the verdict first, then any likely causes or advice.
fn summary_lines(validation: &Validation) -> Vec<String> {
    let counts = format_counts(&validation.values);

    match validation.verdict() {
        ValidationStatus::Pass => vec![format!("The simulation fits your measurements: {counts}.")],
        ValidationStatus::Inconclusive if !validation.unpredicted.is_empty() => vec![
            format!(
                "It is unknown whether the simulation fits: it does not predict {}. Of the rest, \
                 {counts}.",
                format_names(&validation.unpredicted)
            ),
            "Add clients that run these operations there, and use more than one trial.".to_owned(),
        ],
        ValidationStatus::Inconclusive if !validation.omissions.is_empty() => vec![
            format!(
                "It is unknown whether the simulation fits: not all measurements were compared. Of \
                 the rest, {counts}."
            ),
            validation.omissions.join("; "),
        ],
        ValidationStatus::Inconclusive => vec![
            format!("Too few samples to tell whether the simulation fits: {counts}."),
            "Measure for longer; if the predicted intervals are wide, add `--trials`.".to_owned(),
        ],
        ValidationStatus::Fail => causes::diagnose(&groups(&validation.values)),
    }
}

/// Formats a truncated name list, such as `SIN write p50, SIN write p90 and 4 more`.
fn format_names(values: &[Observation]) -> String {
    const MAX_NAMES: usize = 2;

    let names = values.iter().take(MAX_NAMES).map(display_name).join(", ");
    if values.len() <= MAX_NAMES {
        return names;
    }
    format!("{names} and {} more", values.len() - MAX_NAMES)
}

/// Formats the pass and inconclusive counts, such as `5 values agree, too few samples for 2`.
fn format_counts(values: &[ValidatedMetric]) -> String {
    let count = |verdict| {
        values
            .iter()
            .filter(|value| value.verdict == verdict)
            .count()
    };

    let mut text = match count(ValidationStatus::Pass) {
        1 => "1 value agrees".to_owned(),
        passes => format!("{passes} values agree"),
    };
    let inconclusive = count(ValidationStatus::Inconclusive);
    if inconclusive > 0 {
        text += &format!(", too few samples for {inconclusive}");
    }
    text
}

fn table_row(value: &ValidatedMetric) -> Vec<Cell> {
    vec![
        display_name(&value.measured).into(),
        format_estimate(&value.measured.estimate, value.unit).into(),
        format_estimate(&value.predicted, value.unit).into(),
        format!("{} {}", format_difference(value), value.verdict.symbol()).into(),
    ]
}

fn row_without_prediction(measured: &Observation) -> Vec<Cell> {
    vec![
        display_name(measured).into(),
        format_estimate(&measured.estimate, measured.unit()).into(),
        "none".into(),
        ValidationStatus::Inconclusive.symbol().into(),
    ]
}

/// Formats the prediction error, such as `3 points`, `+12%`, or `× 40`.
fn format_difference(value: &ValidatedMetric) -> String {
    /// The largest predicted-to-measured ratio shown as a percentage. Above it, a multiplier is
    /// easier to read.
    const MAX_RATIO_IN_PERCENT: f64 = 10.0;

    let measured = value.measured.estimate.value;
    let predicted = value.predicted.value;
    if value.unit == Unit::Fraction {
        return format!(
            "{} points",
            precise(Unit::Count, 100.0 * (predicted - measured))
        );
    }
    if measured == 0.0 {
        return precise(value.unit, predicted);
    }

    let ratio = predicted / measured;
    if predicted > MAX_RATIO_IN_PERCENT * measured {
        return format!("× {ratio:.0}");
    }

    // Cast to an integer to avoid printing `-0%`.
    let percent = (100.0 * (ratio - 1.0)).round() as i64;
    format!("{percent:+}%")
}
