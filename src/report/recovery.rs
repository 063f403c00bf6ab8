//! Recovery from faults, one line for each case and namespace.

use super::Report;
use super::cost::row_label;
use super::format::{format_estimate, percent, seconds, short};
use edgelag_experiment::Row;

/// The recovery time and the surge of requests to the origin.
pub(super) fn recovery_lines(report: &Report) -> Vec<String> {
    let recoveries = report
        .summary
        .rows
        .iter()
        .filter(|row| (row.metric, row.stat) == ("recovery", "p50"));
    recoveries.map(|row| line(report, row)).collect()
}

fn line(report: &Report, recovery: &Row) -> String {
    let estimate_of = |metric: &str| {
        let is_match = |row: &&Row| {
            row.metric == metric
                && (&row.case, &row.namespace) == (&recovery.case, &recovery.namespace)
        };
        report
            .summary
            .rows
            .iter()
            .find(is_match)
            .map(|row| row.estimate)
    };
    let label = row_label(recovery);
    let mut line = format!(
        "recovery from faults in {label}: median {}",
        format_estimate(&recovery.estimate, seconds)
    );
    if let Some(recovered) = estimate_of("recovered").filter(|recovered| recovered.value < 1.0) {
        line.push_str(&format!(
            "; complete after {} of the faults",
            percent(recovered.value)
        ));
    }
    if let Some(peak_load) = estimate_of("origin_surge") {
        line.push_str(&format!(
            "; peak load on the origin {} times that before the fault",
            format_estimate(&peak_load, short)
        ));
    }
    line
}
