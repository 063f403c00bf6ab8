//! The monthly cost and its breakdown.

use itertools::Itertools;

use super::Report;
use super::format::{dollars, format_estimate, join_names, percent};
use edgelag_core::model::price::CostItem;
use edgelag_experiment::{EVERYWHERE, Row};

/// The metric of cost rows.
pub(super) const COST: &str = "cost";

/// Smaller shares of a bill are printed as "below 0.1 %".
const SMALLEST_SHARE: f64 = 0.001;

/// One line for each case and namespace with prices, the largest part first.
pub(super) fn costs(report: &Report) -> Vec<String> {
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
            format!("{} {share_text}", row.op.replace("origin_", "origin "))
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
pub(super) fn totals<'r>(report: &'r Report) -> impl Iterator<Item = &'r Row> {
    report
        .summary
        .rows
        .iter()
        .filter(|row| row.metric == COST && row.op == "*")
}

/// The rows with the parts of a bill.
pub(super) fn parts<'r>(report: &'r Report, total: &'r Row) -> impl Iterator<Item = &'r Row> {
    let is_part_of_bill = |row: &&Row| {
        row.metric == COST
            && row.op != "*"
            && (&row.case, &row.namespace) == (&total.case, &total.namespace)
    };
    report.summary.rows.iter().filter(is_part_of_bill)
}

/// Whether a bill has a price for the bytes that are read. Without one, it can be many times too
/// low.
pub(super) fn has_traffic(report: &Report, total: &Row) -> bool {
    parts(report, total).any(|part| {
        [CostItem::Egress, CostItem::OriginBytes]
            .map(CostItem::name)
            .contains(&part.op)
    })
}

/// The display name of a namespace, or of all namespaces.
pub(super) fn namespace_label(name: &str) -> &str {
    if name == EVERYWHERE {
        "all namespaces"
    } else {
        name
    }
}

/// The display name of a row: its case, if any, and its namespace.
pub(super) fn row_label(row: &Row) -> String {
    join_names(&row.case, namespace_label(&row.namespace))
}
