//! Recovery from faults, one line for each case and namespace.

use crate::Report;
use crate::text::format::{format_estimate, percent, seconds, short};
use crate::text::names::row_label;
use edgelag_core::case::{Measure, MetricName, Stat};
use edgelag_experiment::Row;

/// The recovery time and the surge of requests to the origin.
pub(crate) fn recovery_lines(report: &Report) -> Vec<String> {
    let recoveries = report
        .summary
        .overall(Measure::of_all_ops(MetricName::Recovery, Stat::P50));
    recoveries.map(|row| line(report, row)).collect()
}

fn line(report: &Report, recovery: &Row) -> String {
    let estimate_of = |metric, stat| {
        report
            .summary
            .get(
                &recovery.case,
                recovery.scope(),
                Measure::of_all_ops(metric, stat),
            )
            .map(|row| row.estimate)
    };
    let label = row_label(recovery);
    let mut line = format!(
        "recovery from faults in {label}: median {}",
        format_estimate(&recovery.estimate, seconds)
    );
    if let Some(recovered) =
        estimate_of(MetricName::Recovered, Stat::Rate).filter(|recovered| recovered.value < 1.0)
    {
        line.push_str(&format!(
            "; complete after {} of the faults",
            percent(recovered.value)
        ));
    }
    if let Some(peak_load) = estimate_of(MetricName::OriginSurge, Stat::Mean) {
        line.push_str(&format!(
            "; peak load on the origin {} times that before the fault",
            format_estimate(&peak_load, short)
        ));
    }
    line
}
