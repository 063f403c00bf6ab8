//! The objective of a point: one estimate, or the worst of those of all locations.

use super::Point;
use crate::decision::gates::silent_locations;
use crate::summary::{CaseSummary, Row};
use edgelag_core::case::Objective;
use edgelag_core::stats::{InterimAnalyses, SampledEstimate, interim_difference};

/// A value of the objective, negated if it is maximised: lower is better.
pub(super) fn minimised(value: f64, objective: &Objective) -> f64 {
    if objective.minimise { value } else { -value }
}

/// The rows of the objective. Empty if a location has clients but no value: it may be the worst
/// one.
pub(super) fn worst_first<'r>(objective: &Objective, summary: &'r CaseSummary) -> Vec<&'r Row> {
    let mut found = summary.selected(&objective.rows);
    let cost = |row: &Row| minimised(row.estimate.value, objective);
    found.sort_by(|a, b| cost(b).total_cmp(&cost(a)));
    if silent_locations(&objective.rows, summary).is_empty() {
        found
    } else {
        Vec::new()
    }
}

/// Whether the worst estimate of a point is significantly worse than all estimates of another
/// point, each of which may in truth be the worst there. That needs no correction (Berger,
/// Technometrics 24, 1982: intersection-union test). But the data chose the point's own location,
/// so the allowed error is divided by the number of its locations (Bonferroni).
pub(super) fn is_worse(point: &Point, other: &[SampledEstimate], objective: &Objective) -> bool {
    let Some(worst) = point.objective.as_ref().map(Row::sampled) else {
        return false;
    };
    let choices = InterimAnalyses::new(point.objective_rows().count() as u32);
    let is_positive = |(lo, hi)| {
        if objective.minimise {
            lo > 0.0
        } else {
            hi < 0.0
        }
    };
    other
        .iter()
        .all(|other| interim_difference(choices, other, &worst).is_some_and(is_positive))
}
