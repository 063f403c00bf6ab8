//! The load of servers, one line for each case.

use crate::Report;
use crate::text::format::{percent, seconds, short};
use edgelag_core::case::{Measure, MetricName, Stat};

/// Servers that are busy for a larger share of the time usually have long queues.
pub(crate) const SATURATED: f64 = 0.95;

/// The location with the highest utilisation in each case, if it is at least `from`.
pub(crate) fn server_load(report: &Report, from: f64) -> Vec<String> {
    let lines = report.summary.cases().iter().filter_map(|summary| {
        let case = &summary.label;
        let busiest = summary
            .of_measure(Measure::UTILISATION)
            .filter(|row| row.estimate.value >= from)
            .max_by(|a, b| a.estimate.value.total_cmp(&b.estimate.value))?;
        let value_of = |metric, stat| {
            summary
                .get(busiest.scope(), Measure::of_all_ops(metric, stat))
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
            busiest.scope().location_or_star(),
            percent(busiest.estimate.value),
            seconds(value_of(MetricName::QueueWait, Stat::P99).unwrap_or(0.0)),
            short(value_of(MetricName::QueueLength, Stat::Mean).unwrap_or(0.0)),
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
