//! The objective against each gated metric, with the Pareto front.

use super::colours::Colours;
use super::engine::{
    Axis, Figure, Lines, Panel, PointName, ReferenceLine, Scale, Series, Shape, Tint,
};
use super::sweep::{distinct_gates, metric_of, quantity, scale_of};
use super::{axis, figure};
use crate::Report;
use crate::answer::gates::by_badness;
use crate::answer::solve::with_plain_labels;
use crate::text::format::row_formatter;
use crate::text::key_metrics::title_of;
use edgelag_core::base::math::pow;
use edgelag_core::case::{MetricUnit, RowSelection};
use edgelag_core::stats::Estimate;
use edgelag_experiment::{
    GateResult, GateVerdict, Point, PointStatus, Row, SearchResult, overall_verdict,
};

/// The most panels that fit a page.
const MAX_PANELS: usize = 4;

pub(super) fn pareto(report: &Report, colours: &Colours) -> Option<Figure> {
    let solved = report.solved?;
    // The objective against itself shows nothing.
    let is_drawn =
        |result: &&GateResult| result.row.is_some() && result.gate.rows != solved.objective.rows;
    let distinct = distinct_gates(
        solved
            .points
            .iter()
            .flat_map(|point| &point.gates)
            .filter(is_drawn),
    );
    let panels: Vec<Panel> = distinct
        .into_iter()
        .take(MAX_PANELS)
        .map(|gate_result| panel(solved, gate_result, colours))
        .collect();
    let adjusted = match solved.analyses.count() {
        1 => " over trials".to_owned(),
        count => format!(", adjusted for {count} interim analyses"),
    };
    let note = format!(
        "Line: Pareto front, no other point is significantly better and in nothing worse · band: \
         95 % interval{adjusted} · dashed: gate bounds · up to {} independent trials",
        report.trials
    );
    Some(Figure {
        note,
        ..figure(
            report,
            "Objective and gated metrics of all points",
            "",
            panels,
        )?
    })
}

/// The objective and the gated metric at a point, where that is worst; `None` if either is infinite
/// (beyond the horizon).
fn coordinates(point: &Point, gate_result: &GateResult) -> Option<(f64, Estimate)> {
    let x = point.objective.as_ref()?.estimate.value;
    let of_gate = point
        .gates
        .iter()
        .filter(|other| other.gate.text == gate_result.gate.text);
    let y = of_gate
        .max_by(|a, b| by_badness(a, b))?
        .row
        .as_ref()?
        .estimate;
    (x.is_finite() && y.value.is_finite()).then_some((x, y))
}

fn has_verdict(point: &Point, verdict: GateVerdict) -> bool {
    overall_verdict(&point.gates).is_none_or(|worst| worst == verdict)
}

/// The points by verdict, and the Pareto front. Only the best one is in colour: that of its system.
fn series(solved: &SearchResult, gate_result: &GateResult, colours: &Colours) -> Vec<Series> {
    let coordinates = |point: &Point| coordinates(point, gate_result);
    let cloud = |name: &str, tint, shape, is_included: &dyn Fn(&Point) -> bool| Series {
        name: name.to_owned(),
        points: solved
            .points
            .iter()
            .filter(|point| is_included(point))
            .filter_map(|point| coordinates(point).map(|(x, y)| (x, y.value)))
            .collect(),
        band: Vec::new(),
        shape,
        tint,
    };
    let mut front: Vec<_> = solved
        .points
        .iter()
        .filter(|point| point.on_front)
        .filter_map(coordinates)
        .collect();
    front.sort_by(|a, b| a.0.total_cmp(&b.0));
    let front = Series {
        name: "Pareto front".to_owned(),
        points: front.iter().map(|(x, y)| (*x, y.value)).collect(),
        band: front
            .iter()
            .filter_map(|(x, y)| y.interval.map(|(lo, hi)| (*x, lo, hi)))
            .filter(|(_, _, hi)| hi.is_finite())
            .collect(),
        shape: Shape::Line,
        tint: Tint::Neutral,
    };
    let is_other = |point: &Point| point.status != PointStatus::Best;
    let best = solved.points.iter().find(|point| !is_other(point));
    let best = best.map_or(Tint::Neutral, |point| colours.of_case(&point.case));
    vec![
        cloud("best", best, Shape::Points, &|point| !is_other(point)),
        cloud("a gate fails", Tint::Neutral, Shape::Crosses, &|point| {
            has_verdict(point, GateVerdict::Fail)
        }),
        cloud("all gates pass", Tint::Neutral, Shape::Points, &|point| {
            is_other(point) && has_verdict(point, GateVerdict::Pass)
        }),
        front,
        cloud("inconclusive", Tint::Neutral, Shape::Rings, &|point| {
            has_verdict(point, GateVerdict::Inconclusive)
        }),
    ]
}

fn panel(solved: &SearchResult, gate_result: &GateResult, colours: &Colours) -> Panel {
    let rows = &gate_result.gate.rows;
    let axis_of = |text: &str, rows: &RowSelection| {
        let (scale, unit) = scale_of(quantity(rows.metric.unit, rows.stat));
        let suffix = match rows.metric.unit {
            MetricUnit::Dollars => ", USD per month".to_owned(),
            unit @ (MetricUnit::PerSecond | MetricUnit::Bytes | MetricUnit::BytesPerSecond) => {
                format!(", {unit}")
            }
            _ => String::new(),
        };
        axis(&format!("{text}{suffix}"), scale, unit)
    };
    let title =
        |row: Option<&Row>, text: &str| row.and_then(title_of).unwrap_or_else(|| text.to_owned());
    let objective = solved
        .points
        .iter()
        .find_map(|point| point.objective.as_ref());
    let x = axis_of(
        &title(objective, &solved.objective.text),
        &solved.objective.rows,
    );
    let y = title(
        gate_result.row.as_ref(),
        &with_plain_labels(&metric_of(&gate_result.gate.text)),
    );
    let range = objective_range(solved, x.scale);
    Panel::Lines(Lines {
        x: Axis { range, ..x },
        y: axis_of(&y, rows),
        series: series(solved, gate_result, colours),
        shaded_periods: Vec::new(),
        reference_lines: vec![ReferenceLine {
            at: gate_result.gate.bound,
            name: gate_result.gate.text.clone(),
        }],
        names: names(solved, gate_result),
    })
}

/// The names of all points with their values. Only those that a reader may choose are written: on
/// the Pareto front and meeting all gates. Of several points with nearly the same objective, only
/// the best or the first one is.
fn names(solved: &SearchResult, gate_result: &GateResult) -> Vec<PointName> {
    let value = |row: &Row| row_formatter(row)(row.estimate.value);
    let best = solved
        .points
        .iter()
        .filter(|point| point.status == PointStatus::Best);
    let mut written: Vec<f64> = best
        .filter_map(|point| Some(coordinates(point, gate_result)?.0))
        .collect();
    let named = solved.points.iter().filter_map(|point| {
        let (x, y) = coordinates(point, gate_result)?;
        let objective = point.objective.as_ref()?;
        let is_apart = written
            .iter()
            .all(|other| (other - x).abs() > 0.01 * x.abs());
        let is_written = point.status == PointStatus::Best
            || is_apart && point.on_front && has_verdict(point, GateVerdict::Pass);
        written.extend(is_written.then_some(x));
        let name = if is_written {
            point.case.clone()
        } else {
            format!("{}: {}", point.case, value(objective))
        };
        Some(PointName {
            at: (x, y.value),
            name,
            is_written,
        })
    });
    named.collect()
}

/// The margin on both sides of the axis, as a share of its length, so that no point is cut off.
const MARGIN: f64 = 0.03;

/// The range of the objective's axis; `None` lets the chart choose.
fn objective_range(solved: &SearchResult, scale: Scale) -> Option<(f64, f64)> {
    let values = || {
        solved
            .points
            .iter()
            .filter_map(|point| point.objective.as_ref())
            .map(|row| row.estimate.value)
            .filter(|value| value.is_finite())
    };
    let (low, high) = (
        values().fold(f64::INFINITY, f64::min),
        values().fold(f64::NEG_INFINITY, f64::max),
    );
    match scale {
        _ if low >= high => None,
        Scale::Log if low <= 0.0 => None,
        Scale::Log => {
            let margin = pow(high / low, MARGIN);
            Some((low / margin, high * margin))
        }
        Scale::Linear | Scale::Nines => {
            let margin = MARGIN * (high - low);
            Some((low - margin, high + margin))
        }
    }
}
