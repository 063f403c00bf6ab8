//! The trade-off between the latency and the staleness of reads: one point for each case.

use super::engine::{Axis, PointRole, Scale, Scatter, ScatterPoint, Tint, Unit};
use crate::Report;
use crate::answer::overview::{curve_name, find_row};
use crate::text::format::seconds;
use edgelag_core::case::Measure;
use edgelag_experiment::{Row, beats};

/// The reads of one system.
#[derive(Clone, Debug)]
pub(super) struct CaseReads<'r> {
    /// Its case and its namespace.
    pub(super) system: (&'r str, &'r str),
    name: String,
    /// The 99th percentile of the latency, in seconds: a low median can hide slow reads.
    latency: &'r Row,
    /// The share of stale reads.
    stale: &'r Row,
    /// Whether the answer ranks the system by both.
    is_comparable: bool,
}

/// The reads of all systems that have any.
pub(super) fn reads<'r>(report: &'r Report) -> Vec<CaseReads<'r>> {
    let ranked = [Measure::READ_P99, Measure::STALE_READS]
        .map(|key| report.comparable(key))
        .concat();
    let is_ranked = |row: &Row| ranked.iter().any(|other| std::ptr::eq(*other, row));
    let cases = report.curves.iter().filter_map(|curves| {
        let (latency, stale) = (
            find_row(report, curves, Measure::READ_P99)?,
            find_row(report, curves, Measure::STALE_READS)?,
        );
        Some(CaseReads {
            system: (&curves.case, &curves.namespace),
            name: curve_name(report, curves),
            latency,
            stale,
            is_comparable: is_ranked(latency) && is_ranked(stale),
        })
    });
    cases.collect()
}

/// The explanation of the marks.
pub(super) const NOTE: &str = "Large dots: unbeaten; no other system is significantly better in \
                               one metric and as good in the other · bars: 95 % intervals unless \
                               they cross other dots, at 0 % only the upper bound";
/// The explanation of rings.
pub(super) const RINGS: &str = " · rings: not compared, because of failures, overload or a goal";

/// One point for each case. Unbeaten cases come first.
pub(super) fn scatter(cases: &[CaseReads], tint: impl Fn(&CaseReads) -> Tint) -> Scatter {
    let mut points: Vec<ScatterPoint> = cases
        .iter()
        .map(|case| point(case, cases, tint(case)))
        .collect();
    points.sort_by_key(|point| point.role != PointRole::Front);
    let axis = |label: String, scale, unit| Axis {
        label,
        scale,
        unit,
        range: None,
    };
    Scatter {
        x: axis(
            "Read latency, p99 (left is faster)".to_owned(),
            Scale::Log,
            Unit::Seconds,
        ),
        y: axis(
            "Stale reads (lower is fresher)".to_owned(),
            stale_scale(cases),
            Unit::Share,
        ),
        points,
        zero_label: "0 % stale".to_owned(),
    }
}

/// The comparable cases that no other one beats.
pub(super) fn unbeaten<'c, 'r>(
    cases: &'c [CaseReads<'r>],
) -> impl Iterator<Item = &'c CaseReads<'r>> {
    cases
        .iter()
        .filter(|case| role(case, cases) == PointRole::Front)
}

/// Whether any point is drawn as a ring.
pub(super) fn has_rings(cases: &[CaseReads]) -> bool {
    !cases.iter().all(|case| case.is_comparable)
}

fn role(case: &CaseReads, cases: &[CaseReads]) -> PointRole {
    let is_better = |other: &CaseReads| {
        other.is_comparable
            && beats([
                (other.latency, case.latency, true),
                (other.stale, case.stale, true),
            ])
    };
    match case.is_comparable {
        false => PointRole::Incomparable,
        true if cases.iter().any(is_better) => PointRole::Other,
        true => PointRole::Front,
    }
}

fn point(case: &CaseReads, cases: &[CaseReads], tint: Tint) -> ScatterPoint {
    let (latency, stale) = (case.latency.estimate, case.stale.estimate);
    ScatterPoint {
        name: case.name.clone(),
        name_in_list: format!("{} {}", case.name, seconds(latency.value)),
        at: (latency.value, stale.value),
        intervals: [latency.interval, stale.interval],
        role: role(case, cases),
        tint,
    }
}

/// Logarithmic if the shares span more than a decade.
fn stale_scale(cases: &[CaseReads]) -> Scale {
    let positive = || {
        cases
            .iter()
            .map(|case| case.stale.estimate.value)
            .filter(|share| *share > 0.0)
    };
    let (least, most) = (
        positive().fold(1.0, f64::min),
        positive().fold(0.0, f64::max),
    );
    if most > 10.0 * least {
        Scale::Log
    } else {
        Scale::Linear
    }
}
