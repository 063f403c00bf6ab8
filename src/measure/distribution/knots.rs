//! Simplifies a quantile curve, which can have thousands of points, to a few knots (interpolation
//! points) that fit in a scenario file.
//!
//! This is the Douglas-Peucker line simplification algorithm (Cartographica 10, 1973). A point can
//! be dropped if it is within either `VALUE_TOLERANCE` or `LEVEL_TOLERANCE` of the simplified
//! curve.

use std::collections::{BTreeSet, BinaryHeap};

use super::{Quantile, lerp};

const MAX_KNOTS: usize = 60;
/// Allowed relative error in a point's value.
const VALUE_TOLERANCE: f64 = 0.005;
/// Allowed error in a point's quantile level, in standard errors.
const LEVEL_TOLERANCE: f64 = 0.5;
/// Output quantile levels are rounded to multiples of `1 / LEVEL_STEPS`.
const LEVEL_STEPS: f64 = 1e7;

/// An out-of-tolerance segment between two knots. Candidates sort by error, so a max-heap pops the
/// worst one first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SplitCandidate {
    /// The error as `f64` bits. Positive floats sort the same way as their bit patterns.
    error_bits: u64,
    /// Curve index of the point with the largest error. `from` and `to` index the endpoints.
    worst: usize,
    from: usize,
    to: usize,
}

/// Selects up to `MAX_KNOTS` knots, with strictly increasing levels, to approximate a curve of
/// `count` samples.
///
/// Each iteration adds the point with the largest error. Outliers therefore become knots, which
/// keeps interpolation from inventing a heavy tail.
pub(super) fn knots(curve: &[Quantile], count: f64) -> Vec<Quantile> {
    let last = curve.len() - 1;
    let mut knot_indices = BTreeSet::from([0, last]);
    let mut candidates: BinaryHeap<SplitCandidate> = BinaryHeap::new();
    candidates.extend(find_split(curve, count, 0, last));

    while knot_indices.len() < MAX_KNOTS
        && let Some(segment) = candidates.pop()
    {
        knot_indices.insert(segment.worst);
        candidates.extend(find_split(curve, count, segment.from, segment.worst));
        candidates.extend(find_split(curve, count, segment.worst, segment.to));
    }

    round_levels(knot_indices.into_iter().map(|index| curve[index]))
}

/// Finds the worst-fitting point between indices `from` and `to`. Returns `None` if the whole
/// segment is within tolerance.
fn find_split(curve: &[Quantile], count: f64, from: usize, to: usize) -> Option<SplitCandidate> {
    let mut worst = None;
    let mut max_error = 1.0;
    for index in from + 1..to {
        let error = normalized_error(curve[from], curve[to], curve[index], count);
        if error >= max_error {
            max_error = error;
            worst = Some(index);
        }
    }

    Some(SplitCandidate {
        error_bits: f64::to_bits(max_error),
        worst: worst?,
        from,
        to,
    })
}

/// Returns the distance from `point` to the segment as a multiple of the tolerance. A result below
/// 1 is acceptable.
fn normalized_error(from: Quantile, to: Quantile, point: Quantile, count: f64) -> f64 {
    let value_error = (lerp(from, to, point.q) - point.value).abs();
    if value_error == 0.0 {
        return 0.0;
    }

    let progress = (point.value - from.value) / (to.value - from.value);
    let level_error = (from.q + progress * (to.q - from.q) - point.q).abs();
    // The empirical CDF has binomial sampling noise, so there's no point in fitting it exactly.
    let standard_error = (point.q * (1.0 - point.q) / count).sqrt();

    f64::min(
        value_error / point.value / VALUE_TOLERANCE,
        level_error / standard_error / LEVEL_TOLERANCE,
    )
}

/// Rounds quantile levels while keeping them strictly increasing.
fn round_levels(points: impl Iterator<Item = Quantile>) -> Vec<Quantile> {
    let mut knots: Vec<Quantile> = Vec::new();
    let mut next_step = 0.0;
    for point in points {
        let step = (point.q * LEVEL_STEPS).round().max(next_step);
        if step > LEVEL_STEPS {
            break;
        }
        knots.push(Quantile::new(step / LEVEL_STEPS, point.value));
        next_step = step + 1.0;
    }
    knots
}
