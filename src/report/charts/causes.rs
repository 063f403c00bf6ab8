//! The chart of the causes of stale reads.

use itertools::Itertools;

use super::colours::Colours;
use super::engine::{Dot, DotGroup, Figure, Heat, HeatCell, HeatRow, Order, Panel, Scale, Unit};
use super::names::curve_name;
use super::{axis, dots, figure, name_or_default};
use crate::contents::Report;
use crate::text::format::percent;
use edgelag_core::truth::Cause;
use edgelag_experiment::Curves;

/// Of more systems, a table is easier to read.
const MAX_GROUPS: usize = 4;

pub(super) fn causes(report: &Report, colours: &Colours) -> Option<Figure> {
    let title = "Causes of stale reads";
    if report.curves.len() > MAX_GROUPS {
        return figure(
            report,
            title,
            "Share of all reads",
            causes_by_case(report).into_iter().collect(),
        );
    }
    let groups: Vec<DotGroup> = report
        .curves
        .iter()
        .map(|curves| DotGroup {
            name: name_or_default(curve_name(report, curves), "reads"),
            rows: curves
                .causes
                .iter()
                .filter(|point| point.count > 0)
                .map(|point| Dot {
                    label: point.cause.description().to_owned(),
                    value: point.of_reads.value,
                    interval: point.of_reads.interval,
                    tint: colours.of(&curves.case, &curves.namespace),
                })
                .collect(),
        })
        .collect();
    let value = axis("Share of all reads", Scale::Linear, Unit::Share);
    let panels = dots(value, Order::HighestFirst, groups);
    figure(report, title, "Line: 95 % interval over trials", panels)
}

/// A table of many cases and the causes that occur. `None` if no read was stale.
fn causes_by_case(report: &Report) -> Option<Panel> {
    let all = || {
        report
            .curves
            .iter()
            .flat_map(|curves| &curves.causes)
            .filter(|point| point.count > 0)
    };
    let highest = all().map(|point| point.of_reads.value).fold(0.0, f64::max);
    let causes: Vec<_> = all().map(|point| point.cause).unique().collect();
    let cell = |curves: &Curves, cause: Cause| {
        let point = curves
            .causes
            .iter()
            .find(|point| point.cause == cause && point.count > 0);
        HeatCell {
            text: point.map_or_else(|| "–".to_owned(), |point| percent(point.of_reads.value)),
            shade: point.map(|point| point.of_reads.value / highest),
        }
    };
    let rows = report.curves.iter().map(|curves| HeatRow {
        label: curve_name(report, curves),
        cells: causes.iter().map(|&cause| cell(curves, cause)).collect(),
    });
    (!causes.is_empty()).then(|| {
        Panel::Heat(Heat {
            scale: ["0 %".to_owned(), percent(highest)],
            columns: causes
                .iter()
                .map(|cause| cause.description().to_owned())
                .collect(),
            rows: rows.collect(),
        })
    })
}
