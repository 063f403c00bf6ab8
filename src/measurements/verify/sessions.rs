//! The session guarantees of a history, by the rules that judge a trial.
//!
//! They need the order of each key's writes. Without versions, one write is certainly older than
//! another if it ended before the other began. So each operation becomes two steps. One has the
//! rank of its write's start, which gives a possible order. The other has the rank of its write's
//! end, and never completes: it cannot cause a violation, and its own are certain.

use edgelag_core::base::{KeyId, LocationIx, PopulationIx, Time};
use edgelag_core::truth::{ClientId, Guarantee, SessionOp, Violations, find_violations_within};
use rustc_hash::{FxHashMap, FxHashSet};

use super::sources::{INITIAL, Sources};
use super::{Finding, reduce};
use crate::history::Record;

/// The comparisons of reads with the operations of other clients: about a second.
const COMPARISONS: usize = 500_000_000;

/// An operation, with a rank that is still to be numbered.
#[derive(Clone, Copy)]
struct Step<'h> {
    operation: &'h Record,
    /// The write whose times give the rank.
    write: Option<&'h Record>,
    order: (i128, bool, u64),
    end: i64,
    /// Whether its violations are certain.
    is_certain: bool,
}

/// A linearizable history has an order of writes in which all guarantees hold.
pub(super) fn check(
    operations: &[&Record],
    sources: &Sources,
    is_linearizable: bool,
) -> [Finding; 4] {
    let versions = missing_versions(operations);
    let steps: Vec<Step> = match &versions {
        Some(versions) => operations
            .iter()
            .filter_map(|operation| by_version(operation, versions))
            .collect(),
        None => operations
            .iter()
            .filter_map(|operation| by_time(operation, sources))
            .flatten()
            .collect(),
    };
    let ranked = ranked(&steps);
    let Violations {
        violated,
        is_complete,
    } = find_violations_within(&ranked, COMPARISONS);
    Guarantee::ALL.map(|guarantee| {
        let violators = (0..steps.len()).filter(|&at| violated[at].contains(guarantee));
        let (certain, possible): (Vec<usize>, Vec<usize>) =
            violators.partition(|&at| steps[at].is_certain);
        let is_of_writes = matches!(
            guarantee,
            Guarantee::MonotonicWrites | Guarantee::WritesFollowReads
        );
        let is_open = possible.len() > certain.len() || steps.len() < 2 * operations.len();
        let undecided = if versions.is_none() && is_open && !is_linearizable {
            Some("without versions, the order of overlapping or equal writes is unknown")
        } else {
            (is_of_writes && !is_complete).then_some("too many reads are too far behind")
        };
        // A write needs only one other operation as a witness; a read may need three.
        let violator = certain
            .iter()
            .copied()
            .min_by_key(|&at| !steps[at].operation.writes());
        let witness = violator
            .and_then(|at| witness(&ranked, at, guarantee))
            .unwrap_or_default();
        let witness = witness
            .iter()
            .flat_map(|&at| [Some(steps[at].operation), steps[at].write])
            .flatten();
        Finding {
            guarantee: Some(guarantee),
            violations: certain.len(),
            undecided,
            witness: witness
                .copied()
                .filter(|operation| *operation != INITIAL)
                .collect(),
            violator: violator.map(|at| *steps[at].operation),
        }
    })
}

/// The versions that reads show of writes without an answer, by line. `None` if an answered
/// operation has no version, or if it is not clear which write a read returns.
fn missing_versions(operations: &[&Record]) -> Option<FxHashMap<u64, u64>> {
    let (mut known, mut unknown) = (FxHashSet::default(), FxHashMap::<_, Vec<u64>>::default());
    for it in operations {
        match it.version {
            Some(version) => known.extend(it.writes().then_some((it.key, version))),
            None if it.end == Record::NEVER => {
                unknown.entry((it.key, it.value)).or_default().push(it.line);
            }
            None => return None,
        }
    }
    let mut versions = FxHashMap::default();
    for it in operations {
        if let Some(version) = it
            .version
            .filter(|&version| version > 0 && !known.contains(&(it.key, version)))
            && let Some(lines) = unknown.get(&(it.key, it.value))
            && (lines.len() > 1 || *versions.entry(lines[0]).or_insert(version) != version)
        {
            return None;
        }
    }
    Some(versions)
}

fn by_version<'h>(operation: &'h Record, missing: &FxHashMap<u64, u64>) -> Option<Step<'h>> {
    let order = (
        operation
            .version
            .or_else(|| missing.get(&operation.line).copied())?
            .into(),
        false,
        0,
    );
    Some(Step {
        operation,
        write: None,
        order,
        end: operation.end,
        is_certain: true,
    })
}

/// `None` for a read that can have its value from several writes, or from none.
fn by_time<'h>(operation: &'h Record, sources: &Sources<'h>) -> Option<[Step<'h>; 2]> {
    let write = match sources.begun_before(operation) {
        _ if operation.writes() => operation,
        [Some(only), None] => only,
        _ => return None,
    };
    let step = |time: i64, is_certain, end| Step {
        operation,
        write: Some(write),
        order: (time.into(), is_certain, write.line),
        end,
        is_certain,
    };
    // An operation that takes no time must not precede the second step of a simultaneous one.
    Some([
        step(write.start, false, operation.end.max(operation.start + 1)),
        step(write.end, true, Record::NEVER),
    ])
}

fn ranked(steps: &[Step]) -> Vec<SessionOp> {
    let mut orders: Vec<_> = steps.iter().map(|step| step.order).collect();
    orders.sort_unstable();
    orders.dedup();
    let time = |nanos: i64| Time::from_ordinal(nanos.abs_diff(i64::MIN));
    let ranked = |&Step {
                      operation,
                      order,
                      end,
                      ..
                  }: &Step| SessionOp {
        client: ClientId {
            population: PopulationIx(0),
            home: LocationIx(0),
            number: operation.client.0,
        },
        writes: operation.writes(),
        key: KeyId(operation.key.0),
        rank: orders.partition_point(|other| *other < order) as u32,
        begun: time(operation.start),
        ended: time(end),
    };
    steps.iter().map(ranked).collect()
}

/// The positions of the steps without which the step `violator` would not violate the guarantee,
/// and its own.
fn witness(steps: &[SessionOp], violator: usize, guarantee: Guarantee) -> Option<Vec<usize>> {
    let last = steps[violator];
    let is_own = last.writes
        || matches!(
            guarantee,
            Guarantee::ReadYourWrites | Guarantee::MonotonicReads
        );
    let matters = |step: &SessionOp| {
        if is_own {
            step.client == last.client && step.key == last.key
        } else {
            step.writes || step.ended <= last.begun
        }
    };
    let others = (0..steps.len()).filter(|&at| at != violator && matters(&steps[at]));
    let others = reduce(others.collect(), |others| {
        // The order of rows decides between simultaneous steps.
        let position = others.partition_point(|&at| at < violator);
        let mut part: Vec<SessionOp> = others.iter().map(|&at| steps[at]).collect();
        part.insert(position, last);
        let Violations {
            violated,
            is_complete,
        } = find_violations_within(&part, COMPARISONS);
        Some(violated[position].contains(guarantee)).filter(|&violates| violates || is_complete)
    })?;
    Some([others, vec![violator]].concat())
}
