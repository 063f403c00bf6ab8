//! Metrics over simulated time, with the warm-up and faults shaded.

use super::colours::Colours;
use super::engine::{Figure, Lines, Panel, Scale, Shade, ShadedPeriod, Shape, Unit};
use super::names::curve_name;
use super::{axis, curve, figure, lines, name_or_default, random_faults};
use crate::contents::Report;
use edgelag_experiment::{CurvePoint, Map, TimelineMetric};

pub(super) fn timeline(report: &Report, colours: &Colours) -> Option<Figure> {
    let metrics = [
        (
            TimelineMetric::StaleRate,
            "Stale reads",
            Scale::Linear,
            Unit::Share,
        ),
        (
            TimelineMetric::ReadLatencyP99,
            "Read latency, p99",
            Scale::Log,
            Unit::Seconds,
        ),
        (
            TimelineMetric::HitRatio,
            "Edge cache hit ratio",
            Scale::Linear,
            Unit::Share,
        ),
        (
            TimelineMetric::Failures,
            "Failed operations per second",
            Scale::Linear,
            Unit::Number,
        ),
        (
            TimelineMetric::OriginRequests,
            "Requests to the origin per second",
            Scale::Linear,
            Unit::Number,
        ),
    ];
    let has = |metric: TimelineMetric| {
        report
            .curves
            .iter()
            .any(|curves| curves.timeline.iter().any(|point| point.metric == metric))
    };
    let is_shown = |metric: TimelineMetric| match metric {
        // Failures are shown only in runs with incidents; only these record origin requests.
        TimelineMetric::Failures => has(TimelineMetric::OriginRequests),
        TimelineMetric::OriginRequests => has(TimelineMetric::HitRatio),
        _ => true,
    };
    let metrics = metrics.into_iter().filter(|(metric, ..)| is_shown(*metric));
    let (shaded_periods, faults_note) = shaded_periods(report);
    let panels = metrics.filter_map(|(metric, title, scale, unit)| {
        let series = report.curves.iter().map(|curves| {
            let points: Vec<CurvePoint> = curves
                .timeline
                .iter()
                .filter(|point| point.metric == metric)
                .map(|point| CurvePoint {
                    at: f64::midpoint(point.from, point.to),
                    estimate: point.estimate,
                })
                .collect();
            let name = name_or_default(curve_name(report, curves), "reads");
            curve(
                name,
                colours.of(&curves.case, &curves.namespace),
                &points,
                Shape::Line,
            )
        });
        let x = axis("Simulated time", Scale::Linear, Unit::Seconds);
        lines(x, axis(title, scale, unit), series.collect()).map(|lines| {
            Panel::Lines(Lines {
                shaded_periods: shaded_periods.clone(),
                ..lines
            })
        })
    });
    let note = format!(
        "By start time of the operations, including warm-up · band: 95 % interval over trials\
         {faults_note}"
    );
    figure(
        report,
        "Metrics over simulated time",
        &note,
        panels.collect(),
    )
}

/// The shaded periods (warm-up and faults) that all cases share, and the note on random faults.
fn shaded_periods(report: &Report) -> (Vec<ShadedPeriod>, String) {
    let Some(first) = report.maps.first() else {
        return Default::default();
    };
    let all_maps = |of: &dyn Fn(&Map) -> bool| report.maps.iter().all(of);
    let mut shaded_periods = Vec::new();
    if first.measured_from > 0.0 && all_maps(&|map| map.measured_from == first.measured_from) {
        let name = "warm-up".to_owned();
        shaded_periods.push(ShadedPeriod {
            from: 0.0,
            to: first.measured_from,
            name,
            shade: Shade::WarmUp,
        });
    }
    // Systems can have other names for the same place.
    let periods = |map: &Map| {
        map.faults
            .iter()
            .map(|it| (it.trial, it.kind, it.from, it.to))
            .collect::<Vec<_>>()
    };
    if !all_maps(&|map| periods(map) == periods(first) && map.trials == first.trials) {
        return (shaded_periods, String::new());
    }
    // With a single trial, its random faults are drawn like scheduled ones.
    let (random, common): (Vec<_>, Vec<_>) = first
        .faults
        .iter()
        .partition(|fault| fault.trial.is_some() && first.trials > 1);
    shaded_periods.extend(common.iter().map(|fault| ShadedPeriod {
        from: fault.from,
        to: fault.to,
        name: fault.label(),
        shade: Shade::Fault(1.0),
    }));
    let slices = slices(report);
    let shares = random_faults::shares(&random, &slices, first.trials);
    let max_share = shares.iter().copied().fold(0.0, f64::max);
    let affected_slices = slices
        .iter()
        .zip(&shares)
        .filter(|(_, share)| **share > 0.0);
    shaded_periods.extend(affected_slices.map(|(&(from, to), share)| ShadedPeriod {
        from,
        to,
        name: String::new(),
        shade: Shade::Fault(share / max_share),
    }));
    (
        shaded_periods,
        if max_share > 0.0 {
            random_faults::shading_note(&random, max_share)
        } else {
            String::new()
        },
    )
}

/// The time slices of the timeline.
fn slices(report: &Report) -> Vec<(f64, f64)> {
    let points = report
        .curves
        .first()
        .into_iter()
        .flat_map(|curves| &curves.timeline);
    let mut slices: Vec<(f64, f64)> = points.map(|point| (point.from, point.to)).collect();
    slices.dedup();
    slices
}
