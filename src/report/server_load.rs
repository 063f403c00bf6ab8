//! The load of servers, one line for each case.

use super::Report;
use super::format::{percent, seconds, short};
use edgelag_experiment::{EVERY_NAMESPACE, Row};

/// Servers that are busy for a larger share of the time usually have long queues.
pub(super) const SATURATED: f64 = 0.95;

/// The location with the highest utilisation in each case, if it is at least `from`.
pub(super) fn server_load(report: &Report, from: f64) -> Vec<String> {
    let server_rows = || {
        report
            .summary
            .rows
            .iter()
            .filter(|row| row.namespace == EVERY_NAMESPACE)
    };
    let mut cases: Vec<&str> = server_rows().map(|row| &*row.case).collect();
    cases.dedup();
    let lines = cases.into_iter().filter_map(|case| {
        let case_rows = || server_rows().filter(|row| row.case == case);
        let busiest = case_rows()
            .filter(|row| row.metric == "utilisation" && row.estimate.value >= from)
            .max_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value))?;
        let value_of = |metric: &str, stat: &str| {
            let is_match = |row: &&Row| row.location == busiest.location && row.metric == metric;
            case_rows()
                .filter(is_match)
                .find(|row| row.stat == stat)
                .map(|row| row.estimate.value)
        };
        let case_prefix = if case.is_empty() {
            String::new()
        } else {
            format!("{case} · ")
        };
        Some(format!(
            "{case_prefix}busiest servers: {}, utilisation {}; queueing time p99 {}; mean queue \
             length {}",
            busiest.location,
            percent(busiest.estimate.value),
            seconds(value_of("queue_wait", "p99").unwrap_or(0.0)),
            short(value_of("queue_length", "mean").unwrap_or(0.0)),
        ))
    });
    let mut lines: Vec<String> = lines.collect();
    if !report.saturated().is_empty() {
        let warning = "Some servers are always busy. If nothing limits their queues, latencies \
                       grow with the horizon.";
        lines.push(warning.to_owned());
    }
    lines
}
