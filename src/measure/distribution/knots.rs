//! Chooses the few points of a curve between which straight lines are accurate, as Douglas and
//! Peucker do for maps (Cartographica 10, 1973).

use std::collections::{BTreeSet, BinaryHeap};

use super::{Quantile, value_on_line};

const MAX_KNOTS: usize = 60;
/// A line is accurate if its values have at most this relative error,
const VALUE_TOLERANCE: f64 = 0.005;
/// or if its shares are wrong by at most this many standard deviations of the sample.
const SHARE_TOLERANCE: f64 = 0.5;
/// Shares in a scenario are multiples of one over this.
const SHARE_STEPS: f64 = 1e7;

/// A line between two knots that is not accurate. The worst one is the greatest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct BadLine {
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
    let mut chosen = BTreeSet::from([0, last]);
    let mut bad_lines: BinaryHeap<BadLine> = BinaryHeap::new();
    bad_lines.extend(check_line(curve, count, 0, last));

    while chosen.len() < MAX_KNOTS
        && let Some(line) = bad_lines.pop()
    {
        chosen.insert(line.worst);
        bad_lines.extend(check_line(curve, count, line.from, line.worst));
        bad_lines.extend(check_line(curve, count, line.worst, line.to));
    }

    with_short_shares(chosen.into_iter().map(|at| curve[at]))
}

/// `None` if the line between two points of the curve is accurate.
fn check_line(curve: &[Quantile], count: f64, from: usize, to: usize) -> Option<BadLine> {
    let mut worst = None;
    let mut greatest_error = 1.0;
    for at in from + 1..to {
        let error = error_in_tolerances(curve[from], curve[to], curve[at], count);
        if error >= greatest_error {
            greatest_error = error;
            worst = Some(at);
        }
    }

    Some(BadLine {
        error_bits: f64::to_bits(greatest_error),
        worst: worst?,
        from,
        to,
    })
}

/// How far a point is from a line; up to 1 is accurate.
fn error_in_tolerances(from: Quantile, to: Quantile, point: Quantile, count: f64) -> f64 {
    let value_error = (value_on_line(from, to, point.share) - point.value).abs();
    if value_error == 0.0 {
        return 0.0;
    }

    let progress = (point.value - from.value) / (to.value - from.value);
    let share_error = (from.share + progress * (to.share - from.share) - point.share).abs();
    // The share of another sample would differ by this.
    let standard_deviation = (point.share * (1.0 - point.share) / count).sqrt();

    f64::min(
        value_error / point.value / VALUE_TOLERANCE,
        share_error / standard_deviation / SHARE_TOLERANCE,
    )
}

/// Rounds the shares, and keeps them increasing.
fn with_short_shares(points: impl Iterator<Item = Quantile>) -> Vec<Quantile> {
    let mut knots: Vec<Quantile> = Vec::new();
    let mut next_step = 0.0;
    for point in points {
        let step = (point.share * SHARE_STEPS).round().max(next_step);
        if step > SHARE_STEPS {
            break;
        }
        knots.push(Quantile::new(step / SHARE_STEPS, point.value));
        next_step = step + 1.0;
    }
    knots
}
