//! Matrices of round trips, as clouds publish them.

use edgelag_core::model::network::{MeasuredPair, parse_measured_pairs};

use crate::{Distribution, Input, Measured, table};

pub(crate) fn read(input: &Input) -> Option<Measured> {
    // Tables of requests have no second place.
    let (columns, _) = table(input.text)?;
    let is_pairs = columns
        .with_word(&["to", "target", "destination", "dst", "dest"])
        .is_some();
    let words = "operation op method requests p50 p95 p99 median mean hit hits stale".split(' ');
    (is_pairs || columns.with_word(&words.collect::<Vec<_>>()).is_none()).then_some(())?;
    let mut measured = Measured::default();
    let pairs = parse_measured_pairs(input.text.as_bytes()).ok()?;
    // A matrix has the same names in its first row and column; a dashboard has times there.
    let is_matrix = |pair: &MeasuredPair| {
        columns.find(&pair.to).is_none() || columns.find(&pair.from).is_some()
    };
    pairs.iter().any(is_matrix).then_some(())?;
    for pair in pairs {
        measured.add_round_trips(
            (pair.from, pair.to),
            Distribution::of_percentiles(pair.percentiles, None),
        );
    }
    let header = input.text.lines().next()?.to_lowercase();
    if header.contains("owd") || header.contains("one way") || header.contains("one-way") {
        measured.note("the file has times of one way; they are doubled");
    }
    let units = ["us", "µs", "_s", "(s)", "(us)", "(µs)"];
    if !input.text.contains("ms") && !units.iter().any(|unit| header.ends_with(unit)) {
        measured.note("the file has no unit; edgelag assumes round trips in ms");
    }
    Some(measured)
}
