//! Key figures against the swept parameter, with the gates' bounds.

use indexmap::IndexMap;
use itertools::Itertools;

use super::colours::Colours;
use super::engine::{Figure, Lines, Panel, ReferenceLine, Scale, Series, Shape, Tint, Unit};
use super::{axis, curve, figure, lines};
use crate::Report;
use crate::answer::gates::by_badness;
use crate::files::sweep::{cases, positions};
use crate::text::key_metrics::{KEY_METRICS, KeyMetric, QuantityKind, capitalised, title_of};
use edgelag_core::case::{Measure, MetricUnit, Stat, SweepAxis};
use edgelag_experiment::{GateResult, Row};

/// The most panels that fit a page. Gated metrics come first.
const MAX_PANELS: usize = 4;
/// The metrics that fill the remaining panels.
const DEFAULTS: [Measure; 5] = [
    Measure::STALE_READS,
    Measure::MONTHLY_COST,
    Measure::READ_P99,
    Measure::WRITE_P99,
    Measure::EDGE_HITS,
];

/// The content of a panel.
struct PanelSpec<'r> {
    title: String,
    quantity: QuantityKind,
    rows: Vec<&'r Row>,
    reference_lines: Vec<ReferenceLine>,
}

/// One panel per metric. The swept parameter with the most numeric values is the x axis; each
/// combination of the others is a curve. `None` if no parameter is numeric.
pub(super) fn sweep(report: &Report, _: &Colours) -> Option<Figure> {
    let x_axis = (0..report.axes.len())
        .filter(|&at| report.axes[at].numbers.len() > 1)
        .max_by_key(|&at| (report.axes[at].numbers.len(), std::cmp::Reverse(at)))?;
    let panels = panel_specs(report)
        .into_iter()
        .filter_map(|spec| panel(report, x_axis, spec));
    let panels: Vec<Panel> = panels.take(MAX_PANELS).collect();
    let bounds = if report.gates.is_empty() {
        ""
    } else {
        " · dashed: gate bounds"
    };
    let title = format!("Effect of {}", short_path(&report.axes[x_axis].path));
    figure(
        report,
        &title,
        &format!("Band: 95 % interval over trials{bounds}"),
        panels,
    )
}

/// The gated metrics with their bounds, then the default metrics.
fn panel_specs<'r>(report: &'r Report) -> Vec<PanelSpec<'r>> {
    let mut specs: Vec<PanelSpec> = Vec::new();
    let gates = distinct_gates(report.gates.iter());
    for GateResult { gate, row, .. } in &gates {
        let reference_line = ReferenceLine {
            at: gate.bound,
            name: gate.text.clone(),
        };
        let mut same_gate = report
            .gates
            .iter()
            .filter(|other| other.gate.text == gate.text);
        let is_one_metric =
            same_gate.all(|other| other.row.as_ref().map(Row::op) == row.as_ref().map(Row::op));
        let title = row
            .as_ref()
            .filter(|_| is_one_metric)
            .and_then(title_of)
            .unwrap_or_else(|| metric_of(&gate.text));
        match specs.iter_mut().find(|spec| spec.title == title) {
            Some(spec) => spec.reference_lines.push(reference_line),
            None => specs.push(PanelSpec {
                title,
                quantity: quantity(gate.rows.metric.unit, gate.rows.stat),
                rows: worst_rows(report, &gate.text),
                reference_lines: vec![reference_line],
            }),
        }
    }
    let is_gated = |key: Measure| {
        let mut rows = report.summary.overall(key);
        rows.any(|row| {
            gates
                .iter()
                .any(|gate_result| row.matches(&gate_result.gate.rows))
        })
    };
    let key_metrics = DEFAULTS.iter().filter_map(|key| {
        KEY_METRICS
            .iter()
            .find(|key_metric| key_metric.measure == *key)
    });
    let key_metrics = key_metrics.filter(|key_metric| !is_gated(key_metric.measure));
    specs.extend(key_metrics.map(|key_metric: &KeyMetric| PanelSpec {
        title: match key_metric.quantity {
            QuantityKind::Dollars => format!("{}, USD", capitalised(key_metric.name)),
            QuantityKind::Share | QuantityKind::Seconds | QuantityKind::Count => {
                capitalised(key_metric.name)
            }
        },
        quantity: key_metric.quantity,
        rows: report.summary.overall(key_metric.measure).collect(),
        reference_lines: Vec::new(),
    }));
    specs
}

/// The gated metric of each case: of several locations, the worst one.
fn worst_rows<'r>(report: &'r Report, gate: &str) -> Vec<&'r Row> {
    let key = |result: &GateResult| {
        let row = result.row.as_ref();
        (
            result.case.clone(),
            row.map(|row| (row.namespace().map(str::to_owned), row.op())),
        )
    };
    let mut worst: IndexMap<_, &GateResult> = IndexMap::new();
    for result in report
        .gates
        .iter()
        .filter(|result| result.gate.text == gate)
    {
        let known = worst.entry(key(result)).or_insert(result);
        if by_badness(result, known).is_gt() {
            *known = result;
        }
    }
    worst
        .into_values()
        .filter_map(|result| result.row.as_ref())
        .collect()
}

/// The first result of each gate.
pub(super) fn distinct_gates<'r>(
    results: impl Iterator<Item = &'r GateResult>,
) -> Vec<&'r GateResult> {
    results.unique_by(|result| &result.gate.text).collect()
}

/// A gate's text without the comparison, such as `stale_rate` for `stale_rate < 1%`.
pub(super) fn metric_of(gate: &str) -> String {
    let quoted = gate.rfind(['"', '}']).unwrap_or(0);
    let end = gate[quoted..]
        .find(['<', '>', '='])
        .map_or(gate.len(), |at| quoted + at);
    gate[..end].trim().to_owned()
}

pub(super) fn quantity(unit: MetricUnit, stat: Stat) -> QuantityKind {
    match (unit, stat) {
        (MetricUnit::Seconds, _) => QuantityKind::Seconds,
        (MetricUnit::Number, Stat::Rate) => QuantityKind::Share,
        _ => QuantityKind::Count,
    }
}

pub(super) fn scale_of(quantity: QuantityKind) -> (Scale, Unit) {
    match quantity {
        QuantityKind::Share => (Scale::Linear, Unit::Share),
        QuantityKind::Seconds => (Scale::Log, Unit::Seconds),
        QuantityKind::Count | QuantityKind::Dollars => (Scale::Linear, Unit::Number),
    }
}

fn panel(report: &Report, x_axis: usize, spec: PanelSpec) -> Option<Panel> {
    let swept_axis = &report.axes[x_axis];
    let mut series: Vec<Series> = Vec::new();
    let cases = cases(report);
    let is_uniform = |field: fn(&Row) -> &str| {
        let mut rows = spec.rows.iter().map(|row| field(row));
        let first = rows.next();
        rows.all(|other| Some(other) == first)
    };
    let (has_one_namespace, has_one_op) = (
        is_uniform(|row| row.scope().namespace_or_star()),
        is_uniform(|row| row.op().name()),
    );
    for row in &spec.rows {
        let Some(case) = cases.iter().position(|case| *case == row.case) else {
            continue;
        };
        let at = positions(report.axes, case);
        let x = swept_axis.numbers[at[x_axis]];
        let mut parts: Vec<String> = report
            .axes
            .iter()
            .zip(&at)
            .enumerate()
            .filter(|(other, _)| *other != x_axis)
            .map(|(_, (axis, &at))| format!("{} {}", axis.name, axis.values[at]))
            .collect();
        parts.extend((!has_one_namespace).then(|| row.scope().namespace_or_star().to_owned()));
        parts.extend((!has_one_op).then(|| row.op().to_string()));
        let name = parts.join(" · ");
        // An infinite value means beyond the horizon; it cannot be drawn.
        if row.estimate.value.is_infinite() {
            continue;
        }
        let band = row
            .estimate
            .interval
            .filter(|(_, hi)| hi.is_finite())
            .map(|(lo, hi)| (x, lo, hi));
        let at = series
            .iter()
            .position(|series| series.name == name)
            .unwrap_or(series.len());
        if at == series.len() {
            let tint = if at < Tint::SYSTEMS {
                Tint::System(at)
            } else {
                Tint::Other
            };
            series.push(curve(name, tint, &[], Shape::Line));
        }
        series[at].points.push((x, row.estimate.value));
        series[at].band.extend(band);
    }
    for series in &mut series {
        series.points.sort_by(|a, b| a.0.total_cmp(&b.0));
        series.band.sort_by(|a, b| a.0.total_cmp(&b.0));
    }
    let (scale, unit) = scale_of(spec.quantity);
    let lines = lines(axis_of(swept_axis), axis(&spec.title, scale, unit), series)?;
    Some(Panel::Lines(Lines {
        reference_lines: spec.reference_lines,
        ..lines
    }))
}

fn axis_of(swept: &SweepAxis) -> super::Axis {
    let scale = if swept.suits_log_scale() {
        Scale::Log
    } else {
        Scale::Linear
    };
    let (unit, suffix) = match swept.unit {
        "s" => (Unit::Seconds, ""),
        "1/s" => (Unit::Number, ", 1/s"),
        "B" => (Unit::Number, ", bytes"),
        _ => (Unit::Number, ""),
    };
    axis(&format!("{}{suffix}", swept.path), scale, unit)
}

/// The last two parts of a dotted key, such as `edge.ttl`.
fn short_path(path: &str) -> &str {
    let from = path.rmatch_indices('.').nth(1).map_or(0, |(at, _)| at + 1);
    &path[from..]
}
