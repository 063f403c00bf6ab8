//! Builds `thresholds.csv`, which reports each case's threshold verdicts and objective value.

use edgelag_experiment::{Assessment, Check, MetricValue};
use edgelag_model::case::{MetricSelector, Objective};

use super::csv_table::CsvTable;
use super::line::CsvRow;
use super::sweep::any_of_by_case;
use crate::contents::Report;
use crate::text::format::csv_number;

/// The row data specific to one threshold or objective. `to_csv_row` adds the per-case columns.
struct ThresholdRow<'r> {
    text: &'r str,
    kind: &'static str,
    selector: &'r MetricSelector,
    value: Option<&'r MetricValue>,
    check: Option<&'r Check>,
    status: &'static str,
    reason: Option<&'static str>,
}

pub(super) fn table(report: &Report) -> CsvTable {
    let mut table = CsvTable::new("thresholds.csv");
    let any_of = any_of_by_case(report);
    for assessment in &report.assessments {
        let checks = assessment.checks.iter();
        let objective = assessment.objective_definition.iter();
        let rows = checks
            .map(|check| ThresholdRow::for_check(assessment, check))
            .chain(objective.map(|objective| ThresholdRow::for_objective(assessment, objective)));

        let location = any_of.get(assessment.case.as_str()).unwrap_or(&"");
        for row in rows {
            table.push_row(row.to_csv_row(report, assessment).name(location));
        }
    }
    table
}

impl<'r> ThresholdRow<'r> {
    fn for_check(assessment: &'r Assessment, check: &'r Check) -> ThresholdRow<'r> {
        let threshold = &check.threshold;
        ThresholdRow {
            text: &threshold.text,
            kind: "require",
            selector: &threshold.selector,
            value: check.value.as_ref().ok(),
            check: Some(check),
            status: assessment.status_for(check).name(),
            reason: assessment.reason_for(check),
        }
    }

    fn for_objective(assessment: &'r Assessment, objective: &'r Objective) -> ThresholdRow<'r> {
        let reason = match assessment.objective {
            Some(Err(missing)) => Some(missing.name()),
            _ => None,
        };
        ThresholdRow {
            text: &objective.text,
            kind: objective.sense(),
            selector: &objective.selector,
            value: assessment.objective_value(),
            check: None,
            status: assessment.status().name(),
            reason,
        }
    }

    fn to_csv_row(&self, report: &Report, assessment: &Assessment) -> CsvRow {
        let metric = self.selector.metric;
        let threshold = self.check.map(|check| &check.threshold);
        let interval = self.value.and_then(MetricValue::confidence_interval);

        let key = CsvRow::for_case(report.scenario, &assessment.case)
            .name(self.text)
            .plain(self.kind)
            .plain(metric.to_string());

        with_scope(key, self.value)
            .optional_number(self.value.map(MetricValue::value))
            .plain(metric.unit().name())
            .interval(interval, csv_number)
            .name(threshold.map_or("", |threshold| threshold.operator.symbol()))
            .optional_number(threshold.map(|threshold| threshold.limit))
            .plain(self.status)
            .optional(self.reason)
            .plain(assessment.trials)
    }
}

/// Appends the value's namespace, location, and phase, or three empty cells for `None`.
fn with_scope(row: CsvRow, value: Option<&MetricValue>) -> CsvRow {
    let Some(value) = value else {
        return row.name("").name("").name("");
    };

    let phase = value.phase.as_ref().map(ToString::to_string);
    row.name(value.namespace_label().as_deref().unwrap_or("*"))
        .name(value.location.as_deref().unwrap_or("*"))
        .name(phase.as_deref().unwrap_or("*"))
}
