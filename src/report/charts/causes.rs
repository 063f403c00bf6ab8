//! The chart of the causes of stale reads.

use itertools::Itertools;

use super::colours::Colours;
use super::engine::{Dot, DotGroup, Figure, Heat, HeatCell, HeatRow, Order, Panel, Scale, Unit};
use super::names::{name_or_default, named_curves};
use super::{axis, dots, figure};
use crate::contents::Report;
use crate::text::format::percent;
use edgelag_core::truth::Cause;
use edgelag_experiment::{CausePoint, Curves};

const TITLE: &str = "Causes of stale reads";
/// Of more systems, a table is easier to read.
const MAX_GROUPS: usize = 4;

/// `None` if no read was stale.
pub(super) fn causes(report: &Report, colours: &Colours) -> Option<Figure> {
    if report.curves.len() > MAX_GROUPS {
        return figure(report, TITLE, "Share of all reads", vec![table(report)?]);
    }

    let mut groups = Vec::new();
    for (name, curves) in named_curves(report) {
        let rows = occurring(curves).map(|point| Dot {
            label: point.cause.description().to_owned(),
            value: point.of_reads.value,
            interval: point.of_reads.interval,
            tint: colours.of_curves(curves),
        });
        groups.push(DotGroup {
            name: name_or_default(name, "reads"),
            rows: rows.collect(),
        });
    }

    let value = axis("Share of all reads", Scale::Linear, Unit::Share);
    let panels = dots(value, Order::HighestFirst, groups);
    figure(report, TITLE, "Line: 95 % interval over trials", panels)
}

/// A row for each system, and a column for each cause that occurs; `None` if none does.
fn table(report: &Report) -> Option<Panel> {
    let points: Vec<&CausePoint> = report.curves.iter().flat_map(occurring).collect();
    let highest = points
        .iter()
        .map(|point| point.of_reads.value)
        .reduce(f64::max)?;
    let causes: Vec<Cause> = points.iter().map(|point| point.cause).unique().collect();

    let mut rows = Vec::new();
    for (label, curves) in named_curves(report) {
        let cells = causes
            .iter()
            .map(|&cause| cell(curves, cause, highest))
            .collect();
        rows.push(HeatRow { label, cells });
    }

    Some(Panel::Heat(Heat {
        scale: ["0 %".to_owned(), percent(highest)],
        columns: causes
            .iter()
            .map(|cause| cause.description().to_owned())
            .collect(),
        rows,
    }))
}

/// `highest` is the share that gets the strongest colour.
fn cell(curves: &Curves, cause: Cause, highest: f64) -> HeatCell {
    match occurring(curves).find(|point| point.cause == cause) {
        Some(point) => HeatCell {
            text: percent(point.of_reads.value),
            shade: Some(point.of_reads.value / highest),
        },
        None => HeatCell {
            text: "–".to_owned(),
            shade: None,
        },
    }
}

fn occurring(curves: &Curves) -> impl Iterator<Item = &CausePoint> {
    curves.causes.iter().filter(|point| point.count > 0)
}
