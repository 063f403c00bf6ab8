//! How the swept keys move the gates and the objective of `edgelag solve`.

use std::cmp::Ordering;

use super::gates::GateResult;
use super::paired::{over_first, significant_order};
use super::solve::{Point, SearchResult, Solution, same_metric, violation};
use crate::summary::Row;
use edgelag_core::case::SweepAxis;

/// The swept key that moves a failed gate most, seen from the point that is closest to meeting all
/// gates.
#[derive(Clone, PartialEq, Debug)]
pub struct Lever<'s> {
    /// The gate that this point fails most clearly.
    pub gate: &'s GateResult,
    /// The position of the key among the axes.
    pub axis: usize,
    /// The point that improves the gate's metric most, with all other keys unchanged, and its value
    /// there. `None` if the closest point is the best one.
    pub best: Option<(usize, &'s Row)>,
    /// The value of the key, in its base unit, at which a straight line through the closest point
    /// and its neighbour meets the bound. `None` if the key is not a number, if the closest point
    /// is not at an end of its values, or if this is farther away than the swept values are apart.
    pub needed: Option<f64>,
    /// If neither is known: whether values below (`Less`) or above the swept ones would improve the
    /// metric.
    pub beyond: Option<Ordering>,
}

/// Finds the lever; `None` if a point meets all gates, or if no key significantly improves the
/// failed gate.
pub fn nearest_lever<'s>(solved: &'s SearchResult, axes: &[SweepAxis]) -> Option<Lever<'s>> {
    let Solution::Infeasible(closest) = solved.answer else {
        return None;
    };
    let failed = solved.points[closest]
        .gates
        .iter()
        .filter_map(|gate| Some((violation(gate)?, gate)));
    let (_, gate) = failed.max_by(|a, b| a.0.total_cmp(&b.0))?;
    let own_row = gate.row.as_ref()?;
    let row_at = |point: usize| same_metric(&solved.points[point], gate);
    let levers = (0..axes.len()).filter_map(|axis| {
        let wanted = gate.gate.bound - own_row.estimate.value;
        let improves = |row: &Row| (row.estimate.value - own_row.estimate.value) * wanted > 0.0;
        let others = line(axes, axis, closest)
            .into_iter()
            .filter(|point| *point != closest);
        let changes = others.filter_map(|point| {
            let row = row_at(point).filter(|row| differ(own_row, row))?;
            Some((
                (row.estimate.value - own_row.estimate.value).abs(),
                point,
                row,
            ))
        });
        let (change, farthest, row) =
            changes.max_by(|a, b| improves(a.2).cmp(&improves(b.2)).then(a.0.total_cmp(&b.0)))?;
        let line = line(axes, axis, closest);
        let needed = needed(&axes[axis], &line, closest, gate.gate.bound, |point| {
            row_at(point).filter(|row| point == closest || differ(own_row, row))
        });
        let best = improves(row).then_some((farthest, row));
        let beyond = if best.is_none() && needed.is_none() {
            end(&axes[axis], &line, closest)
        } else {
            None
        };
        let is_known = best.is_some() || needed.is_some() || beyond.is_some();
        let reaches_bound = needed.is_some()
            || improves(row) && (row.estimate.value - gate.gate.bound) * wanted >= 0.0;
        is_known.then_some((
            (reaches_bound, change),
            Lever {
                gate,
                axis,
                best,
                needed,
                beyond,
            },
        ))
    });
    levers
        .max_by(|(a, _), (b, _)| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)))
        .map(|(_, lever)| lever)
}

/// The points that differ from `point` only on one axis, in the order of its values, including
/// `point`.
fn line(axes: &[SweepAxis], axis: usize, point: usize) -> Vec<usize> {
    let stride: usize = axes[axis + 1..]
        .iter()
        .map(|axis| axis.values.len())
        .product();
    let first = point - axes[axis].position(point, stride) * stride;
    (0..axes[axis].values.len())
        .map(|at| first + at * stride)
        .collect()
}

/// Whether a point has the smallest (`Less`) or the greatest number on its axis; `None` if neither.
fn end(axis: &SweepAxis, line: &[usize], point: usize) -> Option<Ordering> {
    let own = *axis
        .numbers
        .get(line.iter().position(|&other| other == point)?)?;
    let is_end = |order: &Ordering| {
        axis.numbers
            .iter()
            .all(|number| own.total_cmp(number) != order.reverse())
    };
    // Most settings cannot be negative.
    let possible = if own > 0.0 {
        &[Ordering::Less, Ordering::Greater][..]
    } else {
        &[Ordering::Greater]
    };
    possible.iter().copied().find(is_end)
}

fn differ(a: &Row, b: &Row) -> bool {
    significant_order(a, b) != Ordering::Equal
}

/// Extrapolates from the closest point, which must have the smallest or the largest number on its
/// axis.
fn needed<'s>(
    axis: &SweepAxis,
    line: &[usize],
    closest: usize,
    bound: f64,
    row_at: impl Fn(usize) -> Option<&'s Row>,
) -> Option<f64> {
    let mut points: Vec<(f64, usize)> = axis
        .numbers
        .iter()
        .copied()
        .zip(line.iter().copied())
        .collect();
    points.sort_by(|a, b| a.0.total_cmp(&b.0));
    if points.last()?.1 == closest {
        points.reverse();
    }
    let [(x, end), (next_x, next), ..] = points[..] else {
        return None;
    };
    if end != closest {
        return None;
    }
    let [y, next_y] = [row_at(end)?.estimate.value, row_at(next)?.estimate.value];
    let needed = x + (bound - y) * (x - next_x) / (y - next_y);
    let range = (points.last()?.0 - x).abs();
    let is_beyond_end = (needed - x) * (x - next_x) > 0.0;
    (is_beyond_end && (needed - x).abs() <= range && needed * x > 0.0).then_some(needed)
}

/// Relative differences below this count as none.
const TOLERANCE: f64 = 1e-3;

/// The swept keys that change the objective, or a gate that some point fails, by less than 0.1 %:
/// the position of each key with the text of the objective or the gate.
pub fn axes_without_effect<'s>(
    solved: &'s SearchResult,
    axes: &[SweepAxis],
) -> Vec<(usize, &'s str)> {
    let Some(first) = solved.points.first() else {
        return Vec::new();
    };
    let fails = |gate: &GateResult| {
        let results = solved.points.iter().flat_map(|point| &point.gates);
        results
            .filter(|result| result.gate.text == gate.gate.text)
            .any(|result| violation(result).is_some())
    };
    let mut found = Vec::new();
    for axis in 0..axes.len() {
        if is_unchanged(solved, axes, axis, |point| point.objective.as_ref()) {
            found.push((axis, solved.objective.text.as_str()));
        }
        // A gate has a result for each operation or location that it names, and each of them can
        // fail.
        for results in first
            .gates
            .chunk_by(|a, b| a.gate.text == b.gate.text)
            .filter(|all| fails(&all[0]))
        {
            if results
                .iter()
                .all(|gate| is_unchanged(solved, axes, axis, |point| same_metric(point, gate)))
            {
                found.push((axis, results[0].gate.text.as_str()));
            }
        }
    }
    found.dedup();
    found
}

/// Whether neighbours on an axis have the same value, over their common trials, at all points.
fn is_unchanged<'s>(
    solved: &'s SearchResult,
    axes: &[SweepAxis],
    axis: usize,
    row_of: impl Fn(&'s Point) -> Option<&'s Row>,
) -> bool {
    let stride: usize = axes[axis + 1..]
        .iter()
        .map(|axis| axis.values.len())
        .product();
    let mut points = solved
        .points
        .iter()
        .enumerate()
        .filter(|(at, _)| axes[axis].position(*at, stride) > 0);
    let is_same = |(at, point): (usize, &'s Point)| {
        let neighbour = &solved.points[at - stride];
        let trials = point.trials.min(neighbour.trials);
        let value = |point| row_of(point).map(|row| over_first(row, trials).estimate.value);
        let (Some(a), Some(b)) = (value(point), value(neighbour)) else {
            return false;
        };
        (a - b).abs() <= TOLERANCE * a.abs().max(b.abs())
    };
    axes[axis].values.len() > 1 && points.all(is_same)
}
