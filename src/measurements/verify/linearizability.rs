//! Linearizability of each key (M. Herlihy, J. Wing, TOPLAS 12(3), 1990): some order of its
//! operations, each between its start and its end, makes every read return the last write.
//!
//! If the write of each read is known, zones decide this in n log n steps (P. Gibbons, E. Korach,
//! Testing shared memories, SIAM J. Computing 26(4), 1997): a key is linearizable unless two writes
//! with their reads must each be before the other. Otherwise the problem is NP-complete, and needs
//! a search.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::Finding;
use super::search::{is_linearizable, reduced_witness};
use super::sources::{INITIAL, Sources};
use crate::history::{Name, Record};

/// The steps of all searches for a verdict: a fixed number, and more for each operation. A witness
/// gets as many again.
const STEPS: usize = 10_000_000;
const STEPS_PER_OPERATION: usize = 20;

/// `operations` are in order of their start.
pub(super) fn check(operations: &[&Record], sources: &Sources) -> Finding {
    let mut keys: BTreeMap<Name, Vec<&Record>> = BTreeMap::new();
    for &operation in operations {
        keys.entry(operation.key).or_default().push(operation);
    }
    let (mut finding, mut steps, mut searched) = (Finding::default(), STEPS, None);
    for of_key in keys.values() {
        steps += STEPS_PER_OPERATION * of_key.len();
        let reads = || {
            of_key
                .iter()
                .copied()
                .filter(|operation| !operation.writes())
        };
        let unwritten = reads().find(|read| sources.begun_before(read)[0].is_none());
        let witness = unwritten
            .map(|read| vec![*read])
            .or_else(|| conflict(of_key, |read| sources.only(read)));
        if let Some(witness) = witness {
            finding.violations += 1;
            if finding.witness.is_empty() || witness.len() < finding.witness.len() {
                finding.violator = witness
                    .iter()
                    .copied()
                    .filter(|it| !it.writes())
                    .max_by_key(|it| it.start);
                finding.witness = witness;
            }
        } else if reads().any(|read| sources.only(read).is_none())
            && !versions_give_an_order(of_key)
        {
            match is_linearizable(of_key, &mut steps) {
                Some(true) => {}
                Some(false) => {
                    (finding.violations, searched) =
                        (finding.violations + 1, searched.or(Some(of_key)));
                }
                None => finding.undecided = Some("values repeat, and too many writes overlap"),
            }
        }
    }
    if let (Some(of_key), []) = (searched, &finding.witness[..]) {
        finding.witness =
            reduced_witness(of_key, STEPS + STEPS_PER_OPERATION * of_key.len()).unwrap_or_default();
    }
    finding
}

/// Whether a key is linearizable if each read has its value from the write of its version. If not,
/// another write of the same value may still explain the read: clients see only values.
fn versions_give_an_order(operations: &[&Record]) -> bool {
    let writes = [&INITIAL]
        .into_iter()
        .chain(operations.iter().copied())
        .filter(|it| it.writes());
    let writes: FxHashMap<_, _> = writes
        .filter_map(|write| Some(((write.version?, write.value), write)))
        .collect();
    let source = |read: &Record| {
        writes
            .get(&(read.version?, read.value))
            .copied()
            .filter(|write| write.start <= read.end)
    };
    operations
        .iter()
        .all(|it| it.writes() || source(it).is_some())
        && conflict(operations, source).is_none()
}

/// A write with up to two of its reads. It is before all operations that begin after `end`, and
/// after all that end before `start`.
#[derive(Clone, Copy)]
struct Zone<'h> {
    write: &'h Record,
    /// The operations with the earliest end and with the latest start.
    first: &'h Record,
    last: &'h Record,
}

impl Zone<'_> {
    /// The different operations, except for the initial write.
    fn operations(&self) -> impl Iterator<Item = &Record> {
        let reads = [self.first, self.last]
            .into_iter()
            .take(1 + usize::from(self.first.line != self.last.line));
        reads
            .filter(|it| !it.writes())
            .chain([self.write])
            .filter(|it| it.line != INITIAL.line)
    }
}

/// The fewest operations of one key that form two zones, each before the other. Reads without a
/// `source` are left out.
fn conflict<'h>(
    operations: &[&'h Record],
    source: impl Fn(&Record) -> Option<&'h Record>,
) -> Option<Vec<Record>> {
    let (mut zones, mut widest) = (Vec::new(), BTreeMap::new());
    for &operation in operations {
        let Some(write) = (if operation.writes() {
            Some(operation)
        } else {
            source(operation)
        }) else {
            continue;
        };
        let widened = |Zone { write, first, last }| Zone {
            write,
            first: if operation.end < first.end {
                operation
            } else {
                first
            },
            last: if operation.start > last.start {
                operation
            } else {
                last
            },
        };
        let alone = Zone {
            write,
            first: write,
            last: write,
        };
        zones.push(widened(alone));
        let widest = widest.entry(write.line).or_insert(alone);
        *widest = widened(*widest);
    }
    zones.extend(widest.into_values());
    let mut by_end: Vec<&Zone> = zones.iter().collect();
    let mut by_start = by_end.clone();
    by_end.sort_by_key(|zone| zone.first.end);
    by_start.sort_by_key(|zone| zone.last.start);
    // For each size, the two zones of different writes that start last, among those that have
    // ended.
    let mut latest: [Vec<&Zone>; 4] = Default::default();
    let (mut ended, mut smallest) = (by_end.into_iter().peekable(), None::<Vec<Record>>);
    for zone in by_start {
        while let Some(other) = ended.next_if(|other| other.first.end < zone.last.start) {
            let two = &mut latest[other.operations().count()];
            two.insert(
                two.partition_point(|it| it.last.start >= other.last.start),
                other,
            );
            two.dedup_by_key(|it| it.write.line);
            two.truncate(2);
        }
        let conflicts = |other: &&&Zone| {
            zone.first.end < other.last.start && other.write.line != zone.write.line
        };
        if let Some(other) = latest.iter().flatten().find(conflicts) {
            let both: Vec<Record> = zone
                .operations()
                .chain(other.operations())
                .copied()
                .collect();
            smallest = smallest
                .filter(|smallest| smallest.len() <= both.len())
                .or(Some(both));
        }
    }
    smallest
}
