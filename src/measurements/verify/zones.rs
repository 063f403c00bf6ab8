//! Decides linearizability if the write of each read is known (P. Gibbons, E. Korach, Testing shared
//! memories, SIAM J. Computing 26(4), 1997).
//!
//! In a linearization, a write and its reads follow one another without another write in between.
//! So a key is linearizable unless two such groups must each be before the other.

use std::collections::BTreeMap;

use super::sources::INITIAL;
use crate::history::Record;

/// A zone has a write and two reads at most.
const MAX_ZONE_SIZE: usize = 3;

/// A write with those of its reads that limit its place in a linearization.
#[derive(Clone, Copy, Debug)]
struct Zone<'h> {
    write: &'h Record,
    first_to_end: &'h Record,
    last_to_start: &'h Record,
}

impl<'h> Zone<'h> {
    fn of_write(write: &'h Record) -> Zone<'h> {
        Zone {
            write,
            first_to_end: write,
            last_to_start: write,
        }
    }

    fn add(&mut self, operation: &'h Record) {
        if operation.end < self.first_to_end.end {
            self.first_to_end = operation;
        }
        if operation.start > self.last_to_start.start {
            self.last_to_start = operation;
        }
    }

    /// Whether one of its operations ends before one of the other zone begins.
    fn must_precede(&self, other: &Zone) -> bool {
        self.first_to_end.end < other.last_to_start.start
    }

    /// Its operations, each once. The initial write is in no history, and so in no witness.
    fn operations(&self) -> impl Iterator<Item = &'h Record> {
        let first = self.first_to_end;
        let last = self.last_to_start;
        [
            if first.writes() { None } else { Some(first) },
            if last.writes() || last.line == first.line {
                None
            } else {
                Some(last)
            },
            (self.write.line != INITIAL.line).then_some(self.write),
        ]
        .into_iter()
        .flatten()
    }
}

/// Of the zones that must precede some zone, those that it most likely must precede, too: for each
/// size, the two that start last. They have different writes, so one differs from that of any zone.
#[derive(Default)]
struct Predecessors<'h> {
    by_size: [Vec<Zone<'h>>; MAX_ZONE_SIZE + 1],
}

impl<'h> Predecessors<'h> {
    fn add(&mut self, zone: Zone<'h>) {
        let latest = &mut self.by_size[zone.operations().count()];
        let start = zone.last_to_start.start;

        let position = latest.partition_point(|other| other.last_to_start.start >= start);
        latest.insert(position, zone);
        latest.dedup_by_key(|other| other.write.line);
        latest.truncate(2);
    }

    /// The smallest one of another write that must also follow `zone`.
    fn smallest_after(&self, zone: &Zone) -> Option<&Zone<'h>> {
        self.by_size
            .iter()
            .flatten()
            .find(|other| other.write.line != zone.write.line && zone.must_precede(other))
    }
}

/// The fewest operations of one key that form two zones, each before the other. `source` gives the
/// write of a read; reads without one are left out.
pub(super) fn smallest_conflict<'h>(
    operations: &[&'h Record],
    source: impl Fn(&Record) -> Option<&'h Record>,
) -> Option<Vec<Record>> {
    let zones = zones(operations, source);
    let mut by_end: Vec<&Zone> = zones.iter().collect();
    by_end.sort_by_key(|zone| zone.first_to_end.end);
    let mut by_start: Vec<&Zone> = zones.iter().collect();
    by_start.sort_by_key(|zone| zone.last_to_start.start);

    // A zone that must precede one zone must also precede all that start later.
    let mut unended = by_end.into_iter().peekable();
    let mut predecessors = Predecessors::default();
    let mut smallest: Option<Vec<Record>> = None;

    for zone in by_start {
        while let Some(ended) = unended.next_if(|other| other.must_precede(zone)) {
            predecessors.add(*ended);
        }
        let Some(other) = predecessors.smallest_after(zone) else {
            continue;
        };

        let witness: Vec<Record> = zone
            .operations()
            .chain(other.operations())
            .copied()
            .collect();
        if smallest.as_ref().is_none_or(|it| witness.len() < it.len()) {
            smallest = Some(witness);
        }
    }
    smallest
}

/// The zone of each write with all its reads, which decides. Also its zones with no read and with
/// one read, which can give smaller witnesses.
fn zones<'h>(
    operations: &[&'h Record],
    source: impl Fn(&Record) -> Option<&'h Record>,
) -> Vec<Zone<'h>> {
    let mut zones = Vec::new();
    let mut with_all_reads = BTreeMap::new();

    for &operation in operations {
        let write = if operation.writes() {
            operation
        } else if let Some(write) = source(operation) {
            write
        } else {
            continue;
        };

        let mut zone = Zone::of_write(write);
        with_all_reads
            .entry(write.line)
            .or_insert(zone)
            .add(operation);
        zone.add(operation);
        zones.push(zone);
    }

    zones.extend(with_all_reads.into_values());
    zones
}
