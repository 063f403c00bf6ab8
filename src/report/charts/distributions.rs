//! Cumulative distributions: of latency, of staleness, and of the time until a write has spread.

use super::colours::Colours;
use super::engine::{Figure, Lines, Panel, Scale, Series, Shape, Tint, Unit};
use super::names::{name_or_default, named_curves};
use super::{axis, curve, figure, lines};
use crate::contents::Report;
use crate::text::format::join_names;
use edgelag_core::model::workload::OpKind;
use edgelag_experiment::CurvePoint;

/// A single system has all its operations in one panel. Several have a panel for each operation.
pub(super) fn latency_cdf(report: &Report, colours: &Colours) -> Option<Figure> {
    let mut panels = Vec::new();
    if report.curves.len() <= 1 {
        panels.extend(latency_panel("operations", latency_by_operation(report)));
    } else {
        for op in [OpKind::Read, OpKind::Write, OpKind::Update] {
            let series = latency_by_system(report, colours, op);
            panels.extend(latency_panel(&format!("{}s", op.name()), series));
        }
    }

    let note = "Latency: from the intended start to the answer, without failed operations · all \
                trials pooled";
    figure(report, "Latency distribution", note, panels)
}

fn latency_by_operation(report: &Report) -> Vec<Series> {
    let mut series = Vec::new();
    for (name, curves) in named_curves(report) {
        for (position, (op, points)) in curves.latency.iter().enumerate() {
            let name = join_names(&name, op.name());
            series.push(latency_series(name, Tint::System(position), points));
        }
    }
    series
}

fn latency_by_system(report: &Report, colours: &Colours, op: OpKind) -> Vec<Series> {
    let mut series = Vec::new();
    for (name, curves) in named_curves(report) {
        if let Some((_, points)) = curves.latency.iter().find(|(kind, _)| *kind == op) {
            series.push(latency_series(name, colours.of_curves(curves), points));
        }
    }
    series
}

/// The points are quantiles, so their estimates belong on the horizontal axis.
fn latency_series(name: String, tint: Tint, quantiles: &[CurvePoint]) -> Series {
    let points = quantiles
        .iter()
        .map(|point| (point.estimate.value, point.at));
    Series {
        name,
        points: points.collect(),
        band: Vec::new(),
        shape: Shape::Line,
        tint,
    }
}

fn latency_panel(operations: &str, series: Vec<Series>) -> Option<Panel> {
    let x = axis("Latency", Scale::Log, Unit::Seconds);
    let label = format!("Share of {operations} answered within this latency");
    let y = axis(&label, Scale::Nines, Unit::Share);
    lines(x, y, series).map(Panel::Lines)
}

/// `None` if no read was stale.
pub(super) fn staleness_cdf(report: &Report, colours: &Colours) -> Option<Figure> {
    // The first point is that of the fresh reads.
    if report.curves.iter().all(|curves| curves.overdue.len() <= 1) {
        return None;
    }

    let mut by_age = Vec::new();
    let mut by_versions = Vec::new();
    for (name, curves) in named_curves(report) {
        let name = name_or_default(name, "reads");
        let tint = colours.of_curves(curves);
        by_age.push(curve(name.clone(), tint, &curves.overdue, Shape::Line));
        by_versions.push(curve(name, tint, &curves.behind, Shape::Step));
    }

    let age = lines(
        axis("Age of staleness", Scale::Log, Unit::Seconds),
        axis(
            "Share of reads at most this stale",
            Scale::Linear,
            Unit::Share,
        ),
        by_age,
    );
    let versions = lines(
        axis("Versions behind", Scale::Linear, Unit::Count),
        axis(
            "Share of reads at most this many versions behind",
            Scale::Linear,
            Unit::Share,
        ),
        by_versions,
    );

    let note = "Age: time since the first missed write committed · at 0: fresh reads · band: 95 % \
                interval over trials";
    figure(
        report,
        "Staleness distribution",
        note,
        panels([age, versions]),
    )
}

pub(super) fn propagation(report: &Report, colours: &Colours) -> Option<Figure> {
    let mut series = Vec::new();
    for (name, curves) in named_curves(report) {
        let name = name_or_default(name, "writes");
        let tint = colours.of_curves(curves);
        series.push(curve(name, tint, &curves.propagation, Shape::Line));
    }

    let x = axis("Time since the commit", Scale::Log, Unit::Seconds);
    let y = axis(
        "Share of locations at which the write is visible",
        Scale::Linear,
        Unit::Share,
    );
    let note =
        "Mean over tracked writes and all locations with reads · band: 95 % interval over trials";
    figure(
        report,
        "Write propagation",
        note,
        panels([lines(x, y, series)]),
    )
}

/// The panels that have curves.
fn panels(candidates: impl IntoIterator<Item = Option<Lines>>) -> Vec<Panel> {
    candidates.into_iter().flatten().map(Panel::Lines).collect()
}
