//! The chart of monthly costs by case.

use indexmap::IndexMap;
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
    if totals.iter().map(|total| &total.case).all_equal() {
        return None;
    }

    let mut groups = IndexMap::new();
    for total in totals {
        let group = groups.entry(total.namespace()).or_insert_with(|| DotGroup {
            name: namespace_label(total.namespace()).to_owned(),
            rows: Vec::new(),
        });
        group.rows.push(dot(colours, &total.case, total));
    }

    let value = axis("USD per month", Scale::Linear, Unit::Number);
    let panels = dots(value, Order::AsGiven, groups.into_values().collect());
    let note = "A month has 30 days · line: 95 % interval over trials";
    figure(report, "Monthly cost", note, panels)
}
