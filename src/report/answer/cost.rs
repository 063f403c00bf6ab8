//! The monthly cost and its breakdown.

use itertools::Itertools;

use crate::Report;
use crate::text::format::{dollars, format_estimate, percent};
use crate::text::names::row_label;
use edgelag_core::case::{Measure, MetricName, OpLabel};
use edgelag_core::model::price::CostItem;
use edgelag_experiment::Row;

/// Smaller shares of a bill are printed as "below 0.1 %".
const SMALLEST_SHARE: f64 = 0.001;

/// One line for each case and namespace with prices, the largest part first.
pub(crate) fn costs(report: &Report) -> Vec<String> {
    let mut lines = Vec::new();
    for total in totals(report) {
        let mut parts: Vec<&Row> = parts(report, total)
            .filter(|row| row.estimate.value > 0.0)
            .collect();
        parts.sort_by(|a, b| b.estimate.value.total_cmp(&a.estimate.value));
        let describe_part = |row: &&Row| {
            let share = row.estimate.value / total.estimate.value;
            let share_text = if share < SMALLEST_SHARE {
                format!("below {}", percent(SMALLEST_SHARE))
            } else {
                percent(share)
            };
            format!(
                "{} {share_text}",
                row.op().name().replace("origin_", "origin ")
            )
        };
        let breakdown = parts.iter().map(describe_part).join(", ");
        let amount = format_estimate(&total.estimate, dollars);
        let separator = if breakdown.is_empty() { "" } else { "; " };
        lines.push(format!(
            "monthly cost of {}: {amount}{separator}{breakdown}",
            row_label(total)
        ));
    }
    lines
}

/// The rows with the total of each bill.
pub(crate) fn totals<'r>(report: &'r Report) -> impl Iterator<Item = &'r Row> {
    report.summary.overall(Measure::MONTHLY_COST)
}

/// The rows with the parts of a bill.
pub(crate) fn parts<'r>(report: &'r Report, total: &'r Row) -> impl Iterator<Item = &'r Row> {
    let case = report.summary.case(&total.case).into_iter();
    case.flat_map(|case| case.of_metric(MetricName::Cost))
        .filter(|row| row.op() != OpLabel::All && row.scope() == total.scope())
}

/// Whether a bill has a price for the bytes that are read. Without one, it can be many times too
/// low.
pub(crate) fn has_traffic(report: &Report, total: &Row) -> bool {
    parts(report, total).any(|part| {
        matches!(
            part.op(),
            OpLabel::Cost(CostItem::Egress | CostItem::OriginBytes)
        )
    })
}
