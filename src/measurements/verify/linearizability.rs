//! Linearizability of each key (M. Herlihy, J. Wing, TOPLAS 12(3), 1990): some order of its
//! operations, each between its start and its end, makes every read return the last write.
//!
//! If the write of each read is known, [`zones`](super::zones) decide this in n log n steps.
//! Otherwise the problem is NP-complete, and needs a [`search`](super::search).

use std::collections::BTreeMap;

use super::search::{Budget, OutOfSteps, is_linearizable, reduced_witness};
use super::sources::{INITIAL, Sources};
use super::zones::smallest_conflict;
use super::{Finding, Undecided};
use crate::history::{Name, Record};

/// What the operations on one key show.
enum Verdict {
    Linearizable,
    /// These operations prove a violation.
    Violated(Vec<Record>),
    /// The search has found no order. A witness needs further searches.
    NoOrder,
    Undecided,
}

/// `operations` are in order of their start.
pub(super) fn check(operations: &[&Record], sources: &Sources) -> Finding {
    let mut by_key: BTreeMap<Name, Vec<&Record>> = BTreeMap::new();
    for &operation in operations {
        by_key.entry(operation.key).or_default().push(operation);
    }

    let mut finding = Finding::default();
    let mut budget = Budget::new();
    let mut first_without_order = None;
    for of_key in by_key.values() {
        budget.add_operations(of_key.len());

        match check_key(of_key, sources, &mut budget) {
            Verdict::Linearizable => {}
            Verdict::Violated(witness) => {
                finding.violations += 1;
                if finding.witness.is_empty() || witness.len() < finding.witness.len() {
                    finding.violator = last_read(&witness);
                    finding.witness = witness;
                }
            }
            Verdict::NoOrder => {
                finding.violations += 1;
                first_without_order.get_or_insert(of_key);
            }
            Verdict::Undecided => finding.undecided = Some(Undecided::SearchLimit),
        }
    }

    if finding.witness.is_empty()
        && let Some(of_key) = first_without_order
    {
        finding.witness = reduced_witness(of_key).unwrap_or_default();
    }
    finding
}

/// Tries the cheap proofs first.
fn check_key(operations: &[&Record], sources: &Sources, budget: &mut Budget) -> Verdict {
    let mut reads = operations.iter().filter(|operation| !operation.writes());

    if let Some(&&read) = reads.clone().find(|read| sources.is_unwritten(read)) {
        return Verdict::Violated(vec![read]);
    }
    if let Some(witness) = smallest_conflict(operations, |read| sources.certain(read)) {
        return Verdict::Violated(witness);
    }

    let zones_have_all_reads = reads.all(|read| sources.certain(read).is_some());
    if zones_have_all_reads || versions_give_an_order(operations) {
        return Verdict::Linearizable;
    }

    match is_linearizable(operations, budget) {
        Ok(true) => Verdict::Linearizable,
        Ok(false) => Verdict::NoOrder,
        Err(OutOfSteps) => Verdict::Undecided,
    }
}

fn last_read(operations: &[Record]) -> Option<Record> {
    let reads = operations.iter().filter(|operation| !operation.writes());
    reads.max_by_key(|read| read.start).copied()
}

/// Whether a key is linearizable if each read has its value from the write of its version. If not,
/// another write of the same value may still explain the read: clients see only values.
fn versions_give_an_order(operations: &[&Record]) -> bool {
    let mut writes = BTreeMap::new();
    for &operation in [&INITIAL].iter().chain(operations) {
        if operation.writes()
            && let Some(version) = operation.version
        {
            writes.insert((version, operation.value), operation);
        }
    }

    let source = |read: &Record| {
        let write = *writes.get(&(read.version?, read.value))?;
        (write.start <= read.end).then_some(write)
    };
    let mut reads = operations.iter().filter(|operation| !operation.writes());
    reads.all(|read| source(read).is_some()) && smallest_conflict(operations, source).is_none()
}
