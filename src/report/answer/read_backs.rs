//! Whether users see what they have just written.

use crate::Report;
use crate::text::format::{format_estimate, percent};
use crate::text::names::row_label;
use edgelag_core::case::{Measure, MetricName};
use edgelag_core::model::workload::OpKind;
use edgelag_experiment::Row;

/// One line for each case and namespace in which read-backs returned old values.
pub(crate) fn read_backs(report: &Report) -> Vec<String> {
    report
        .summary
        .overall(Measure::rate(OpKind::Read, MetricName::StaleReadBacks))
        .filter(|row| row.estimate.value > 0.0)
        .map(line)
        .collect()
}

fn line(stale: &Row) -> String {
    let share = format_estimate(&stale.estimate, percent);
    format!(
        "{}: users who read back a write get the old value in {share} of cases",
        row_label(stale)
    )
}
