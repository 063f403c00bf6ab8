//! Searches for a linearization of one key whose values repeat (J. Wing, C. Gong, Testing and
//! verifying concurrent objects, JPDC 17, 1993; with the set of visited states of G. Lowe, Testing
//! for linearizability, CCPE 29(4), 2017).

use rustc_hash::FxHashSet;

use super::reduce;
use super::sources::possible_sources;
use crate::history::{Name, Record};

/// The steps of all searches for a verdict: a fixed number, and more for each operation. A witness
/// gets as many again.
const STEPS: usize = 10_000_000;
const STEPS_PER_OPERATION: usize = 20;

/// The steps that searches may still take. A step begins an operation or stores its position, so
/// steps limit both time and memory.
#[derive(Debug)]
pub(super) struct Budget {
    steps: usize,
}

/// A search has used up its [`Budget`].
#[derive(Clone, Copy, Debug)]
pub(super) struct OutOfSteps;

impl Budget {
    pub(super) fn new() -> Budget {
        Budget { steps: STEPS }
    }

    pub(super) fn add_operations(&mut self, count: usize) {
        self.steps += STEPS_PER_OPERATION * count;
    }

    fn spend(&mut self, steps: usize) -> Result<(), OutOfSteps> {
        self.steps = self.steps.checked_sub(steps).ok_or(OutOfSteps)?;
        Ok(())
    }
}

/// The beginning of a linearization.
struct State {
    /// How many operations have begun.
    begun: usize,
    /// The positions of those that have not taken effect.
    pending: Vec<usize>,
    /// The value of the key.
    value: Name,
}

impl State {
    /// Begins all operations that start before a pending one must take effect. Returns whether one
    /// must; if not, the linearization is complete.
    fn advance(&mut self, operations: &[&Record], budget: &mut Budget) -> Result<bool, OutOfSteps> {
        // A read of the current value takes effect at once: it changes nothing for others.
        let value = self.value;
        let must_wait = |operation: &Record| operation.writes() || operation.value != value;
        self.pending.retain(|&at| must_wait(operations[at]));

        let mut deadline = self
            .pending
            .iter()
            .map(|&at| operations[at].end)
            .min()
            .unwrap_or(Record::NEVER);
        while let Some(next) = operations.get(self.begun)
            && next.start <= deadline
        {
            budget.spend(1)?;
            if must_wait(next) {
                self.pending.push(self.begun);
                deadline = deadline.min(next.end);
            }
            self.begun += 1;
        }

        self.pending.sort_by_key(|&at| (operations[at].end, at));
        Ok(deadline != Record::NEVER)
    }

    /// The positions of the writes that are worth trying next, the most urgent first.
    fn next_writes(&self, operations: &[&Record]) -> Vec<usize> {
        let mut awaited_values = FxHashSet::default();
        for &at in &self.pending {
            if !operations[at].writes() {
                awaited_values.insert(operations[at].value);
            }
        }

        let mut writes = Vec::new();
        let mut tried_values = FxHashSet::default();
        for &at in &self.pending {
            let operation = operations[at];
            // A write without an answer only matters for a read.
            let matters = operation.has_succeeded() || awaited_values.contains(&operation.value);
            // Of equal writes, the first to end can go first.
            if operation.writes() && matters && tried_values.insert(operation.value) {
                writes.push(at);
            }
        }
        writes
    }

    /// The state after the pending write at this position has taken effect.
    fn after_write(&self, write: usize, operations: &[&Record]) -> State {
        let mut pending = self.pending.clone();
        pending.retain(|&at| at != write);
        State {
            begun: self.begun,
            pending,
            value: operations[write].value,
        }
    }
}

/// Whether operations, in order of their start, are linearizable.
pub(super) fn is_linearizable(
    operations: &[&Record],
    budget: &mut Budget,
) -> Result<bool, OutOfSteps> {
    let mut stack = vec![State {
        begun: 0,
        pending: Vec::new(),
        value: Name::EMPTY,
    }];
    let mut visited = FxHashSet::default();

    while let Some(mut state) = stack.pop() {
        let has_deadline = state.advance(operations, budget)?;
        if !has_deadline {
            return Ok(true);
        }
        // A write comes next, so the value makes no difference.
        if !visited.insert((state.begun, state.pending.clone())) {
            continue;
        }

        for write in state.next_writes(operations).into_iter().rev() {
            budget.spend(state.pending.len())?;
            stack.push(state.after_write(write, operations));
        }
    }
    Ok(false)
}

/// Reduces operations that are not linearizable until none can be removed. The possible writes of
/// each remaining read stay, so the result proves the violation. `None` if that takes too many
/// steps.
pub(super) fn reduced_witness(operations: &[&Record]) -> Option<Vec<Record>> {
    let mut budget = Budget::new();
    budget.add_operations(operations.len());

    let (mut writes, reads): (Vec<&Record>, Vec<&Record>) =
        operations.iter().partition(|operation| operation.writes());
    let reads = reduce(reads, |reads| violate(&writes, reads, &mut budget))?;

    let mut needed = Vec::new();
    let mut lines_of_sources = FxHashSet::default();
    for read in &reads {
        for source in possible_sources(read, &writes) {
            if lines_of_sources.insert(source.line) {
                needed.push(source);
            }
        }
    }
    needed.extend(reads);

    writes.retain(|write| !lines_of_sources.contains(&write.line));
    let writes = reduce(writes, |writes| violate(&needed, writes, &mut budget))?;
    Some(needed.into_iter().chain(writes).copied().collect())
}

/// Whether two sets of operations together are not linearizable; `None` if that is undecided.
fn violate(some: &[&Record], others: &[&Record], budget: &mut Budget) -> Option<bool> {
    let mut operations = [some, others].concat();
    operations.sort_by_key(|operation| operation.start);
    Some(!is_linearizable(&operations, budget).ok()?)
}
