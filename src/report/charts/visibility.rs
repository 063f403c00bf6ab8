//! The chart of t-visibility: how likely a read is fresh, by the time since the commit.

use super::colours::Colours;
use super::engine::{Figure, Panel, Scale, Series, Shape, Tint, Unit};
use super::names::{name_or_default, named_curves};
use super::{axis, curve, figure, lines};
use crate::contents::Report;
use crate::text::format::join_names;
use edgelag_experiment::{CurvePoint, Curves};

/// Points with fewer reads appear only in the table.
const MIN_READS: u64 = 1_000;

/// Which points of a system make one curve, and how it is drawn.
#[derive(Clone, Copy)]
struct CurveSpec {
    source: &'static str,
    from: &'static str,
    /// Follows the name of the system.
    label: &'static str,
    shape: Shape,
}

const THRESHOLDS: CurveSpec = CurveSpec {
    source: "threshold",
    from: "*",
    label: "",
    shape: Shape::Line,
};
const PROBES_AT_WRITER: CurveSpec = CurveSpec {
    source: "probe",
    from: "own",
    label: "at the writer's location",
    shape: Shape::Line,
};
const PROBES_ELSEWHERE: CurveSpec = CurveSpec {
    source: "probe",
    from: "elsewhere",
    label: "at other locations",
    shape: Shape::Line,
};
const READS: CurveSpec = CurveSpec {
    source: "reads",
    from: "*",
    label: "",
    shape: Shape::Line,
};
const READS_BESIDE_PROBES: CurveSpec = CurveSpec {
    label: "reads by clients",
    shape: Shape::Points,
    ..READS
};

impl CurveSpec {
    fn has_source_in(self, curves: &Curves) -> bool {
        let mut points = curves.visibility.iter();
        points.any(|point| point.source == self.source)
    }

    fn points(self, curves: &Curves) -> Vec<CurvePoint> {
        curves
            .visibility
            .iter()
            .filter(|point| point.source == self.source && point.from == self.from)
            .filter(|point| self.source != READS.source || point.fresh.n >= MIN_READS)
            .map(|point| CurvePoint {
                at: point.at,
                estimate: point.fresh,
            })
            .collect()
    }
}

/// Uses threshold probes if there are any, otherwise probes at fixed delays, otherwise the clients'
/// own reads. Of several systems, probes from other locations than the writer's.
pub(super) fn visibility(report: &Report, colours: &Colours) -> Option<Figure> {
    let any_has = |spec: CurveSpec| {
        report
            .curves
            .iter()
            .any(|curves| spec.has_source_in(curves))
    };
    let has_thresholds = any_has(THRESHOLDS);
    let has_one_system = report.curves.len() == 1;
    let axis_names_place = !has_one_system && !has_thresholds && any_has(PROBES_ELSEWHERE);

    let mut series = Vec::new();
    for (system, curves) in named_curves(report) {
        let specs = if THRESHOLDS.has_source_in(curves) {
            vec![THRESHOLDS]
        } else if !PROBES_ELSEWHERE.has_source_in(curves) {
            vec![READS]
        } else if has_one_system {
            vec![PROBES_AT_WRITER, PROBES_ELSEWHERE, READS_BESIDE_PROBES]
        } else if axis_names_place {
            vec![CurveSpec {
                label: "",
                ..PROBES_ELSEWHERE
            }]
        } else {
            vec![PROBES_ELSEWHERE]
        };

        for (position, spec) in specs.iter().enumerate() {
            let name = name_or_default(join_names(&system, spec.label), "reads");
            let tint = match specs.len() {
                1 => colours.of_curves(curves),
                _ => Tint::System(position),
            };
            series.push(curve(name, tint, &spec.points(curves), spec.shape));
        }
    }
    if has_thresholds {
        extend_to_common_end(&mut series);
    }

    let mut label = "Probability that the write is visible".to_owned();
    if axis_names_place {
        label += " at other locations than the writer's";
    }
    let x = axis(
        "Time from the commit to the start of the read",
        Scale::Log,
        Unit::Seconds,
    );
    let y = axis(&label, Scale::Linear, Unit::Share);

    figure(
        report,
        "Write visibility over time (t-visibility)",
        "Visible: a read returns this write or a newer one · band: 95 % interval over trials",
        vec![Panel::Lines(lines(x, y, series)?)],
    )
}

/// Once all writes are visible, they stay so: continues such curves to the end of the longest one.
fn extend_to_common_end(series: &mut [Series]) {
    let points = series.iter().flat_map(|curve| &curve.points);
    let end = points.map(|&(time, _)| time).fold(0.0, f64::max);

    for curve in series {
        if let Some(&(time, share)) = curve.points.last()
            && share == 1.0
            && time < end
        {
            curve.points.push((end, 1.0));
        }
    }
}
