//! The session guarantees of a history, by the rules that judge a trial.
//!
//! They need the order of each key's writes. Without versions, one write is certainly older than
//! another if it ended before the other began. So each operation becomes two steps. One has the
//! rank of its write's start, which gives a possible order. The other has the rank of its write's
//! end, and never completes: it cannot cause a violation, and its own are certain.

use std::collections::{BTreeMap, BTreeSet};

use edgelag_core::base::{KeyId, LocationIx, PopulationIx, Time};
use edgelag_core::truth::{ClientId, Guarantee, SessionOp, Violations, find_violations_within};

use super::sources::{INITIAL, Sources};
use super::{Finding, Undecided, reduce};
use crate::history::{Name, Record};

/// The comparisons of reads with the operations of other clients: about a second.
const COMPARISONS: usize = 500_000_000;

/// The comparisons of one attempt to reduce a witness: a fixed number, and more for each step. There
/// are a few hundred attempts.
const WITNESS_COMPARISONS: usize = COMPARISONS / 100;
const WITNESS_COMPARISONS_PER_STEP: usize = 20;

/// The place of a write in the order of its key. A history has only one of the two kinds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Position {
    Version(u64),
    Time {
        nanos: i64,
        /// At the same time, starts come before ends: such writes overlap.
        is_end: bool,
        line: u64,
    },
}

/// An operation, with the position of the write that it is or returns.
#[derive(Clone, Copy, Debug)]
struct Step<'h> {
    operation: &'h Record,
    /// The write whose times give the position; `None` if a version gives it.
    write: Option<&'h Record>,
    position: Position,
    end: i64,
    /// Whether its violations are certain.
    is_certain: bool,
}

/// The steps of a history, and the guarantees that each violates.
struct JudgedSteps<'h> {
    steps: Vec<Step<'h>>,
    /// The same steps, as the rules of a trial need them.
    ranked: Vec<SessionOp>,
    violations: Violations,
    /// Whether a guarantee can be violated although no step certainly violates it.
    order_matters: bool,
    /// Whether reads have no steps, because their write is unknown.
    omits_reads: bool,
}

/// A linearizable history has an order of writes in which all guarantees hold.
pub(super) fn check(
    operations: &[&Record],
    sources: &Sources,
    is_linearizable: bool,
) -> [Finding; 4] {
    let inferred = inferred_versions(operations);
    let steps = match &inferred {
        Some(inferred) => steps_by_version(operations, inferred),
        None => steps_by_time(operations, sources),
    };

    let ranked = ranked(&steps);
    let judged = JudgedSteps {
        violations: find_violations_within(&ranked, COMPARISONS),
        order_matters: inferred.is_none() && !is_linearizable,
        omits_reads: inferred.is_none() && steps.len() < 2 * operations.len(),
        steps,
        ranked,
    };
    Guarantee::ALL.map(|guarantee| judged.finding(guarantee))
}

impl JudgedSteps<'_> {
    fn finding(&self, guarantee: Guarantee) -> Finding {
        let (certain, possible): (Vec<usize>, Vec<usize>) = (0..self.steps.len())
            .filter(|&at| self.violations.violated[at].contains(guarantee))
            .partition(|&at| self.steps[at].is_certain);

        let may_have_more = possible.len() > certain.len() || self.omits_reads;
        let undecided = if self.order_matters && may_have_more {
            Some(Undecided::UnknownOrder)
        } else if spans_clients(guarantee) && !self.violations.is_complete {
            Some(Undecided::ComparisonLimit)
        } else {
            None
        };

        // A write needs only one other operation as a witness; a read may need three.
        let first_write = certain
            .iter()
            .find(|&&at| self.steps[at].operation.writes());
        let violator = first_write.or(certain.first()).copied();

        Finding {
            guarantee: Some(guarantee),
            violations: certain.len(),
            undecided,
            witness: violator
                .and_then(|at| self.witness(at, guarantee))
                .unwrap_or_default(),
            violator: violator.map(|at| *self.steps[at].operation),
        }
    }

    /// The operations without which the step `violator` would not violate the guarantee, its own,
    /// and the writes that give their order. `None` if they are not found within the limits.
    fn witness(&self, violator: usize, guarantee: Guarantee) -> Option<Vec<Record>> {
        let candidates = self.possible_causes(violator, guarantee);
        let causes = reduce(candidates, |causes| {
            self.violates_with(causes, violator, guarantee)
        })?;

        let mut witness = Vec::new();
        for at in causes.into_iter().chain([violator]) {
            let step = &self.steps[at];
            witness.push(*step.operation);
            witness.extend(step.write.filter(|&&write| write != INITIAL));
        }
        Some(witness)
    }

    /// The other steps that can have a part in a violation, in their order.
    fn possible_causes(&self, violator: usize, guarantee: Guarantee) -> Vec<usize> {
        let last = self.ranked[violator];
        let involves_others = spans_clients(guarantee) && !last.writes;

        let mut causes = Vec::new();
        for (at, step) in self.ranked.iter().enumerate() {
            let can_cause = if involves_others {
                step.writes || step.ended <= last.begun
            } else {
                step.client == last.client && step.key == last.key
            };
            if can_cause && at != violator {
                causes.push(at);
            }
        }
        causes
    }

    /// Whether a step violates the guarantee if there are only these others; `None` if that is
    /// undecided.
    fn violates_with(&self, others: &[usize], step: usize, guarantee: Guarantee) -> Option<bool> {
        // The order of rows decides between simultaneous steps.
        let index = others.partition_point(|&at| at < step);
        let mut part: Vec<SessionOp> = others.iter().map(|&at| self.ranked[at]).collect();
        part.insert(index, self.ranked[step]);

        let comparisons = WITNESS_COMPARISONS + WITNESS_COMPARISONS_PER_STEP * part.len();
        let found = find_violations_within(&part, comparisons);
        let violates = found.violated[index].contains(guarantee);
        if violates || found.is_complete {
            Some(violates)
        } else {
            None
        }
    }
}

/// Whether a read can violate a guarantee because of the operations of another client.
fn spans_clients(guarantee: Guarantee) -> bool {
    matches!(
        guarantee,
        Guarantee::MonotonicWrites | Guarantee::WritesFollowReads
    )
}

/// The versions that reads show of writes without an answer, by line. `None` if an answered
/// operation has no version, or if it is not clear which write a read returns.
fn inferred_versions(operations: &[&Record]) -> Option<BTreeMap<u64, u64>> {
    let mut written_versions = BTreeSet::new();
    let mut lines_without_version: BTreeMap<(Name, Name), Vec<u64>> = BTreeMap::new();
    for operation in operations {
        match operation.version {
            Some(version) if operation.writes() => {
                written_versions.insert((operation.key, version));
            }
            Some(_) => {}
            None if operation.has_succeeded() => return None,
            None => lines_without_version
                .entry((operation.key, operation.value))
                .or_default()
                .push(operation.line),
        }
    }

    let mut inferred = BTreeMap::new();
    for operation in operations {
        let Some(version @ 1..) = operation.version else {
            continue;
        };
        if written_versions.contains(&(operation.key, version)) {
            continue;
        }
        let Some(lines) = lines_without_version.get(&(operation.key, operation.value)) else {
            continue;
        };

        let [line] = lines[..] else {
            return None;
        };
        if *inferred.entry(line).or_insert(version) != version {
            return None;
        }
    }
    Some(inferred)
}

/// One step for each operation. A write with neither an answer nor a reader has none: it may never
/// have taken effect.
fn steps_by_version<'h>(operations: &[&'h Record], inferred: &BTreeMap<u64, u64>) -> Vec<Step<'h>> {
    let mut steps = Vec::new();
    for &operation in operations {
        let Some(version) = operation.version.or(inferred.get(&operation.line).copied()) else {
            continue;
        };
        steps.push(Step {
            operation,
            write: None,
            position: Position::Version(version),
            end: operation.end,
            is_certain: true,
        });
    }
    steps
}

/// Two steps for each operation. A read that can have its value from several writes, or from none,
/// has none.
fn steps_by_time<'h>(operations: &[&'h Record], sources: &Sources<'h>) -> Vec<Step<'h>> {
    let mut steps = Vec::new();
    for &operation in operations {
        let write = if operation.writes() {
            operation
        } else if let Some(write) = sources.unique(operation) {
            write
        } else {
            continue;
        };

        steps.push(Step {
            operation,
            write: Some(write),
            position: Position::Time {
                nanos: write.start,
                is_end: false,
                line: write.line,
            },
            // An operation that takes no time must not precede the second step of a simultaneous one.
            end: operation.end.max(operation.start + 1),
            is_certain: false,
        });
        steps.push(Step {
            operation,
            write: Some(write),
            position: Position::Time {
                nanos: write.end,
                is_end: true,
                line: write.line,
            },
            end: Record::NEVER,
            is_certain: true,
        });
    }
    steps
}

/// Numbers the positions of the steps.
fn ranked(steps: &[Step]) -> Vec<SessionOp> {
    let mut positions: Vec<Position> = steps.iter().map(|step| step.position).collect();
    positions.sort_unstable();
    positions.dedup();

    let mut ranked = Vec::with_capacity(steps.len());
    for step in steps {
        let operation = step.operation;
        ranked.push(SessionOp {
            client: ClientId {
                population: PopulationIx(0),
                home: LocationIx(0),
                number: operation.client.0,
            },
            writes: operation.writes(),
            key: KeyId(operation.key.0),
            rank: positions.partition_point(|other| *other < step.position) as u32,
            begun: to_time(operation.start),
            ended: to_time(step.end),
        });
    }
    ranked
}

/// Keeps the order of times, which is all that the rules need.
fn to_time(nanos: i64) -> Time {
    Time::from_ordinal(nanos.abs_diff(i64::MIN))
}
