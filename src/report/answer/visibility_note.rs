//! Explains why the share of writes that are visible can fall with time.

use crate::Report;
use edgelag_experiment::{Curves, VisibilityPoint};

/// A note if, at any location, fewer writes were visible after a longer time.
pub(crate) fn visibility_note(report: &Report) -> Option<String> {
    let falls = |curves: &Curves| {
        ["own", "elsewhere"]
            .iter()
            .any(|from| falls(&curves.visibility, from))
    };
    report.curves.iter().any(falls).then(|| {
        "A write can become invisible again: a later read or fetch may get the value from a \
         cache or replica that is behind. So shares can fall with time."
            .to_owned()
    })
}

/// Whether the share falls between two times, for probes from the same or from other locations.
fn falls(points: &[VisibilityPoint], from: &str) -> bool {
    let probes: Vec<f64> = points
        .iter()
        .filter(|point| (point.source, point.from) == ("probe", from))
        .map(|point| point.fresh.value)
        .collect();
    probes.windows(2).any(|pair| pair[1] < pair[0])
}
