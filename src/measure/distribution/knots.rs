//! Chooses the few points of a curve between which straight lines are accurate, as Douglas and
//! Peucker do for maps (Cartographica 10, 1973).

use std::collections::{BTreeSet, BinaryHeap};

use super::{Quantile, lerp};

const MAX_KNOTS: usize = 60;
/// A line is accurate if its values have at most this relative error,
const VALUE_TOLERANCE: f64 = 0.005;
/// or if its shares are wrong by at most this many standard deviations of the sample.
const LEVEL_TOLERANCE: f64 = 0.5;
/// Shares in a scenario are multiples of one over this.
const LEVEL_STEPS: f64 = 1e7;

/// A line between two knots that is not accurate. The worst one is the greatest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SplitCandidate {
    /// The bits of the error, which have the order of positive numbers.
    error_bits: u64,
    /// Indices in the curve.
    worst: usize,
    from: usize,
    to: usize,
}

/// The knots of a curve of `count` samples, with increasing shares. Each next one is where the
/// error is greatest. So extreme samples are knots themselves, and no line invents a tail.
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

/// `None` if the line between two points of the curve is accurate.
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

/// How far a point is from a line; up to 1 is accurate.
fn normalized_error(from: Quantile, to: Quantile, point: Quantile, count: f64) -> f64 {
    let value_error = (lerp(from, to, point.q) - point.value).abs();
    if value_error == 0.0 {
        return 0.0;
    }

    let progress = (point.value - from.value) / (to.value - from.value);
    let level_error = (from.q + progress * (to.q - from.q) - point.q).abs();
    // The share of another sample would differ by this.
    let standard_error = (point.q * (1.0 - point.q) / count).sqrt();

    f64::min(
        value_error / point.value / VALUE_TOLERANCE,
        level_error / standard_error / LEVEL_TOLERANCE,
    )
}

/// Rounds the shares, and keeps them increasing.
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
