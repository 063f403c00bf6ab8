//! Whether users see what they have just written.

use super::Report;
use super::cost::row_label;
use super::format::{format_estimate, percent, seconds};
use edgelag_experiment::{EVERYWHERE, Row};

/// One line for each case and namespace in which read-backs returned old values.
pub(super) fn read_backs(report: &Report) -> Vec<String> {
    let is_stale = |row: &&Row| {
        row.metric == "stale_read_backs" && row.location == EVERYWHERE && row.estimate.value > 0.0
    };
    report
        .summary
        .rows
        .iter()
        .filter(is_stale)
        .map(|row| line(report, row))
        .collect()
}

fn line(report: &Report, stale: &Row) -> String {
    let share = format_estimate(&stale.estimate, percent);
    let lag = |stat| {
        report
            .summary
            .find(&stale.case, &stale.namespace, "read", "read_back_lag", stat)
    };
    let duration = match (lag("p50"), lag("max")) {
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
