//! The chart of the trade-off between the latency and the staleness of reads.

use edgelag_core::case::Measure;
use edgelag_experiment::Curves;

use super::colours::Colours;
use super::engine::{Figure, Panel, PointRole, Scale, Scatter, ScatterPoint, Unit};
use super::names::named_curves;
use super::{axis, figure};
use crate::contents::Report;
use crate::text::format::seconds;

/// One point for each case and namespace with reads; `None` for a single case.
pub(super) fn tradeoff(report: &Report, colours: &Colours) -> Option<Figure> {
    let points: Vec<ScatterPoint> = named_curves(report)
        .into_iter()
        .filter_map(|(name, curves)| point(report, colours, name, curves))
        .collect();
    if points.len() < 2 || report.case_runs.len() < 2 {
        return None;
    }

    let scatter = Scatter {
        x: axis(
            "Read latency, p99 (left is faster)",
            Scale::Log,
            Unit::Seconds,
        ),
        y: axis(
            "Stale reads (lower is fresher)",
            stale_scale(&points),
            Unit::Share,
        ),
        points,
        zero_label: "0 % stale".to_owned(),
    };
    let note = "Answered reads of the whole run · bars: 95 % intervals unless they cross other \
                dots, at 0 % only the upper bound";
    figure(
        report,
        "Latency and staleness of reads",
        note,
        vec![Panel::Scatter(scatter)],
    )
}

fn point(
    report: &Report,
    colours: &Colours,
    name: String,
    curves: &Curves,
) -> Option<ScatterPoint> {
    let estimate = |measure| {
        let row = report.summary.get(&curves.case, &curves.scope(), measure)?;
        Some(row.estimate)
    };
    // A low median can hide slow reads.
    let latency = estimate(Measure::READ_P99)?;
    let stale = estimate(Measure::STALE_READS)?;

    Some(ScatterPoint {
        name_in_list: format!("{name} {}", seconds(latency.value)),
        name,
        at: (latency.value, stale.value),
        intervals: [latency.interval, stale.interval],
        role: PointRole::Other,
        tint: colours.of_curves(curves),
    })
}

/// Logarithmic if the shares span more than a decade.
fn stale_scale(points: &[ScatterPoint]) -> Scale {
    let shares = || {
        points
            .iter()
            .map(|point| point.at.1)
            .filter(|&share| share > 0.0)
    };
    if shares().fold(0.0, f64::max) > 10.0 * shares().fold(1.0, f64::min) {
        Scale::Log
    } else {
        Scale::Linear
    }
}
