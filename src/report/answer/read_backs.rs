//! Whether users see what they have just written.

use crate::Report;
use crate::text::format::{format_estimate, percent, seconds};
use crate::text::names::row_label;
use edgelag_core::case::{Measure, MetricName, Stat};
use edgelag_core::model::workload::OpKind;
use edgelag_experiment::Row;

/// One line for each case and namespace in which read-backs returned old values.
pub(crate) fn read_backs(report: &Report) -> Vec<String> {
    report
        .summary
        .overall(Measure::rate(OpKind::Read, MetricName::StaleReadBacks))
        .filter(|row| row.estimate.value > 0.0)
        .map(|row| line(report, row))
        .collect()
}

fn line(report: &Report, stale: &Row) -> String {
    let share = format_estimate(&stale.estimate, percent);
    let lag = |stat| {
        let measure = Measure::new(OpKind::Read, MetricName::ReadBackLag, stat);
        report
            .summary
            .get(&stale.case, stale.scope(), measure)
            .map(|row| row.estimate)
    };
    let duration = match (lag(Stat::P50), lag(Stat::Max)) {
        (Some(median), Some(longest)) => {
            format!(
                ", for {} after the write (median; at most {})",
                seconds(median.value),
                seconds(longest.value)
            )
        }
        _ => String::new(),
    };
    format!(
        "{}: users who read back a write get the old value in {share} of cases{duration}",
        row_label(stale)
    )
}
