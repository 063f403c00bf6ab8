//! The chart of monthly costs by case.

use itertools::Itertools;

use super::colours::Colours;
use super::engine::{DotGroup, Figure, Order, Scale, Unit};
use super::{axis, dot, dots, figure};
use crate::contents::Report;
use crate::text::names::namespace_label;
use edgelag_core::case::Measure;
use edgelag_experiment::Row;

/// The total cost of each case. `None` for a single case or without prices.
pub(super) fn cost(report: &Report, colours: &Colours) -> Option<Figure> {
    let totals: Vec<&Row> = report.summary.overall(Measure::MONTHLY_COST).collect();
    let first = totals.first()?;
    if totals.iter().all(|total| total.case == first.case) {
        return None;
    }
    let group = |namespace: Option<&str>| {
        let own = totals.iter().filter(|total| total.namespace() == namespace);
        let rows = own.map(|total| dot(colours, &total.case, total)).collect();
        DotGroup {
            name: namespace_label(namespace).to_owned(),
            rows,
        }
    };
    let groups = totals
        .iter()
        .map(|total| total.namespace())
        .unique()
        .map(group)
        .collect();
    let panels = dots(
        axis("USD per month", Scale::Linear, Unit::Number),
        Order::AsGiven,
        groups,
    );
    figure(
        report,
        "Monthly cost",
        "A month has 30 days · line: 95 % interval over trials",
        panels,
    )
}
