//! Key figures against the swept parameter, with the limits of the goals.

use indexmap::IndexMap;

use super::colours::Colours;
use super::engine::{Figure, Lines, Panel, ReferenceLine, Scale, Series, Shape, Tint, Unit};
use super::{axis, curve, figure, lines};
use crate::contents::Report;
use crate::files::sweep::{cases, positions};
use crate::text::format::capitalised;
use edgelag_core::case::{self, SweepAxis};
use edgelag_core::stats::Estimate;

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
    let x_axis = (0..report.axes.len())
        .filter(|&at| report.axes[at].numbers.len() > 1)
        .max_by_key(|&at| (report.axes[at].numbers.len(), std::cmp::Reverse(at)))?;
    let panels = panel_specs(report)
        .into_iter()
        .filter_map(|spec| panel(report, x_axis, spec));
    let panels: Vec<Panel> = panels.take(MAX_PANELS).collect();
    let bounds = if report.checks().next().is_none() {
        ""
    } else {
        " · dashed: limits of goals"
    };
    let title = format!("Effect of {}", short_path(&report.axes[x_axis].path));
    figure(
        report,
        &title,
        &format!("Band: 95 % interval over trials{bounds}"),
        panels,
    )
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
    let swept_axis = &report.axes[x_axis];
    let mut series: Vec<Series> = Vec::new();
    let cases = cases(report);
    let has_one_namespace = spec
        .values
        .windows(2)
        .all(|pair| pair[0].namespace == pair[1].namespace);
    for row in &spec.values {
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
        parts.extend((!has_one_namespace).then(|| row.namespace.to_owned()));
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
    let (scale, unit) = scale_of(spec.unit);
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
