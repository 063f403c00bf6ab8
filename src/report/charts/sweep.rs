//! Key figures against the swept parameter, with the limits of the goals.

use std::cmp::Reverse;

use indexmap::{IndexMap, IndexSet};
use itertools::Itertools;

use super::colours::Colours;
use super::engine::{Figure, Panel, ReferenceLine, Scale, Series, Shape, Tint, Unit};
use super::{axis, curve, figure, lines};
use crate::contents::Report;
use crate::files::sweep::{cases, positions};
use crate::text::format::capitalised;
use edgelag_core::case::{self, SweepAxis};
use edgelag_core::stats::Estimate;
use edgelag_experiment::CurvePoint;

/// The most panels that fit a page. The figures of goals come first.
const MAX_PANELS: usize = 4;
/// The figures that fill the remaining panels.
const DEFAULTS: [case::Figure; 5] = [
    case::Figure::Stale,
    case::Figure::Cost,
    case::Figure::READ_P99,
    case::Figure::WRITE_P99,
    case::Figure::Hits,
];

/// The content of a panel.
struct PanelSpec<'r> {
    title: String,
    unit: case::Unit,
    values: Vec<CaseValue<'r>>,
    reference_lines: Vec<ReferenceLine>,
}

/// A point of a curve.
struct CaseValue<'r> {
    case: &'r str,
    /// Empty for the figure of a goal, which has one value for all namespaces.
    namespace: &'r str,
    estimate: Estimate,
}

/// One panel per metric. The swept parameter with the most numeric values is the x axis; each
/// combination of the others is a curve. `None` if no parameter is numeric.
pub(super) fn sweep(report: &Report, _: &Colours) -> Option<Figure> {
    let (x_axis, swept) = report
        .axes
        .iter()
        .enumerate()
        .filter(|(_, axis)| axis.numbers.len() > 1)
        .min_by_key(|(_, axis)| Reverse(axis.numbers.len()))?;

    let panels = panel_specs(report)
        .into_iter()
        .filter_map(|spec| panel(report, x_axis, spec))
        .take(MAX_PANELS)
        .collect();

    let title = format!("Effect of {}", short_path(&swept.path));
    let mut note = "Band: 95 % interval over trials".to_owned();
    if report.checks().next().is_some() {
        note += " · dashed: limits of goals";
    }
    figure(report, &title, &note, panels)
}

/// The figures of the goals with their limits, then the default metrics.
fn panel_specs<'r>(report: &'r Report) -> Vec<PanelSpec<'r>> {
    let mut by_goal = IndexMap::new();
    for (assessment, check) in report.checks() {
        let goal = &check.goal;
        let figure = goal.selection.figure;
        let spec = by_goal
            .entry((&goal.text, figure))
            .or_insert_with(|| PanelSpec {
                title: capitalised(&figure.label()),
                unit: figure.unit(),
                values: Vec::new(),
                reference_lines: vec![ReferenceLine {
                    at: goal.limit,
                    name: goal.text.clone(),
                }],
            });
        if let Ok(value) = &check.value {
            spec.values.push(CaseValue {
                case: &assessment.case,
                namespace: "",
                estimate: value.estimate,
            });
        }
    }

    let has_goal = |subject| by_goal.keys().any(|(_, figure)| *figure == subject);
    let defaults: Vec<PanelSpec> = DEFAULTS
        .into_iter()
        .filter(|&subject| !has_goal(subject))
        .map(|subject| default_panel_spec(report, subject))
        .collect();
    by_goal.into_values().chain(defaults).collect()
}

fn default_panel_spec<'r>(report: &'r Report, subject: case::Figure) -> PanelSpec<'r> {
    let mut title = capitalised(&subject.label());
    if subject.unit() == case::Unit::Dollars {
        title.push_str(", USD");
    }

    let values = report
        .summary
        .overall(subject.main_measure())
        .map(|row| CaseValue {
            case: &row.case,
            namespace: row.scope().namespace_or_star(),
            estimate: row.estimate,
        });
    PanelSpec {
        title,
        unit: subject.unit(),
        values: values.collect(),
        reference_lines: Vec::new(),
    }
}

fn scale_of(unit: case::Unit) -> (Scale, Unit) {
    match unit {
        case::Unit::Share => (Scale::Linear, Unit::Share),
        case::Unit::Seconds => (Scale::Log, Unit::Seconds),
        _ => (Scale::Linear, Unit::Number),
    }
}

fn panel(report: &Report, x_axis: usize, spec: PanelSpec) -> Option<Panel> {
    let (scale, unit) = scale_of(spec.unit);
    let x = axis_of(&report.axes[x_axis]);
    let y = axis(&spec.title, scale, unit);

    let mut lines = lines(x, y, series(report, x_axis, &spec.values))?;
    lines.reference_lines = spec.reference_lines;
    Some(Panel::Lines(lines))
}

/// A curve for each namespace and each combination of the values of the other axes.
fn series(report: &Report, x_axis: usize, values: &[CaseValue]) -> Vec<Series> {
    let cases: IndexSet<&str> = cases(report).into_iter().collect();
    let has_one_namespace = values.iter().map(|value| value.namespace).all_equal();

    let mut by_name: IndexMap<String, Vec<CurvePoint>> = IndexMap::new();
    for value in values {
        let Some(case) = cases.get_index_of(value.case) else {
            continue;
        };
        // An infinite value means beyond the horizon; it cannot be drawn.
        let mut estimate = value.estimate;
        if estimate.value.is_infinite() {
            continue;
        }
        estimate.interval = estimate.interval.filter(|(_, high)| high.is_finite());

        let positions = positions(report.axes, case);
        let mut name = Vec::new();
        for (index, (axis, &position)) in report.axes.iter().zip(&positions).enumerate() {
            if index != x_axis {
                name.push(format!("{} {}", axis.name, axis.values[position]));
            }
        }
        if !has_one_namespace {
            name.push(value.namespace.to_owned());
        }

        let at = report.axes[x_axis].numbers[positions[x_axis]];
        let points = by_name.entry(name.join(" · ")).or_default();
        points.push(CurvePoint { at, estimate });
    }

    let mut series = Vec::new();
    for (position, (name, mut points)) in by_name.into_iter().enumerate() {
        points.sort_by(|a, b| a.at.total_cmp(&b.at));
        let tint = if position < Tint::SYSTEMS {
            Tint::System(position)
        } else {
            Tint::Other
        };
        series.push(curve(name, tint, &points, Shape::Line));
    }
    series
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
