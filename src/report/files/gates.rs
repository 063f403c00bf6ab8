//! `gates.csv`: the verdict of each gate on each estimate.

use super::csv_table::csv;
use crate::text::format::{csv_interval, csv_number, csv_text};
use crate::{Report, ResultFile};
use edgelag_core::case::OpLabel;
use edgelag_experiment::GateResult;

pub(super) fn table(report: &Report) -> ResultFile {
    csv(
        "gates.csv",
        report.gates.iter().map(|result| line(report, result)),
    )
}

fn line(report: &Report, result: &GateResult) -> Vec<String> {
    let selection = &result.gate.rows;
    let estimate = result.row.as_ref().map(|row| row.estimate);

    // Without an estimate, the cells say what the gate asked for.
    let [namespace, location, op] = match &result.row {
        Some(row) => [
            row.scope().namespace_or_star(),
            row.scope().location_or_star(),
            row.op().name(),
        ],
        None => [
            selection.namespace.as_deref().unwrap_or_default(),
            selection.location.as_deref().unwrap_or_default(),
            selection.op.map_or("", OpLabel::name),
        ],
    };
    let [low, high] = csv_interval(estimate.and_then(|estimate| estimate.interval), csv_number);

    vec![
        csv_text(report.scenario),
        csv_text(&result.case),
        csv_text(&result.gate.text),
        csv_text(namespace),
        csv_text(location),
        op.to_owned(),
        selection.metric.name.to_owned(),
        selection.stat.to_string(),
        estimate.map_or_else(String::new, |estimate| csv_number(estimate.value)),
        selection.metric.unit.to_string(),
        low,
        high,
        csv_number(result.gate.bound),
        result.verdict.name().to_owned(),
        result.trials.to_string(),
        result
            .more_trials
            .map_or_else(String::new, |more| more.to_string()),
    ]
}
