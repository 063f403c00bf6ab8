//! Searches for a linearization of one key whose values repeat (J. Wing, C. Gong, Testing and
//! verifying concurrent objects, JPDC 17, 1993; with the set of visited states of G. Lowe, Testing
//! for linearizability, CCPE 29(4), 2017).

use rustc_hash::FxHashSet;

use super::reduce;
use super::sources::possible;
use crate::history::{Name, Record};

/// Whether operations, in order of their start, are linearizable. Uses up `steps`; `None` if they
/// are not enough.
pub(super) fn is_linearizable(operations: &[&Record], steps: &mut usize) -> Option<bool> {
    // A state: how many operations have begun, those of them that have not taken effect, and the
    // key's value.
    let mut states = vec![(0, Vec::<usize>::new(), Name::EMPTY)];
    let mut visited = FxHashSet::default();
    while let Some((mut begun, mut waiting, value)) = states.pop() {
        // A read of the current value takes effect at once: it changes nothing for others.
        let waits = |&at: &usize| operations[at].writes() || operations[at].value != value;
        waiting.retain(waits);
        let mut deadline = waiting
            .iter()
            .map(|&at| operations[at].end)
            .min()
            .unwrap_or(Record::NEVER);
        while operations
            .get(begun)
            .is_some_and(|next| next.start <= deadline)
        {
            *steps = steps.checked_sub(1)?;
            if waits(&begun) {
                waiting.push(begun);
                deadline = deadline.min(operations[begun].end);
            }
            begun += 1;
        }
        if deadline == Record::NEVER {
            return Some(true);
        }
        waiting.sort_by_key(|&at| (operations[at].end, at));
        if !visited.insert((begun, waiting.clone())) {
            continue;
        }
        let (mut writes, reads): (Vec<usize>, Vec<usize>) =
            waiting.iter().partition(|&&at| operations[at].writes());
        // A write without an answer only matters for a read. Of equal writes, the first to end can
        // go first.
        let wanted: FxHashSet<Name> = reads.iter().map(|&at| operations[at].value).collect();
        writes.retain(|&at| {
            operations[at].end != Record::NEVER || wanted.contains(&operations[at].value)
        });
        let mut tried = FxHashSet::default();
        writes.retain(|&at| tried.insert(operations[at].value));
        for write in writes.into_iter().rev() {
            *steps = steps.checked_sub(waiting.len())?;
            let others = waiting.iter().copied().filter(|&at| at != write);
            states.push((begun, others.collect(), operations[write].value));
        }
    }
    Some(false)
}

/// Reduces operations that are not linearizable until none can be removed. The possible writes of
/// each remaining read stay, so the result proves the violation. `None` if the `steps` are not
/// enough.
pub(super) fn reduced_witness(operations: &[&Record], mut steps: usize) -> Option<Vec<Record>> {
    let mut violates = |kept: &[&Record], others: &[&Record]| {
        let mut both = [kept, others].concat();
        both.sort_by_key(|operation| operation.start);
        is_linearizable(&both, &mut steps).map(|is_linearizable| !is_linearizable)
    };
    let (mut writes, reads): (Vec<&Record>, Vec<&Record>) =
        operations.iter().partition(|it| it.writes());
    let reads = reduce(reads, |reads| violates(&writes, reads))?;
    let mut kept: Vec<&Record> = reads
        .iter()
        .flat_map(|read| possible(read, &writes))
        .collect();
    let mut lines = FxHashSet::default();
    kept.retain(|write| lines.insert(write.line));
    writes.retain(|write| !lines.contains(&write.line));
    kept.extend(reads);
    let writes = reduce(writes, |writes| violates(&kept, writes))?;
    Some(kept.into_iter().chain(writes).copied().collect())
}
