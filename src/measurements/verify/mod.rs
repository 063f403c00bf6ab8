//! Decides whether a history is linearizable and keeps the session guarantees, and finds few
//! operations that prove a violation.

mod linearizability;
mod search;
mod sessions;
mod sources;
mod zones;

use edgelag_core::truth::Guarantee;

use crate::history::{History, Record};
use sources::Sources;

/// What a history shows about one guarantee.
#[derive(Clone, Debug, Default)]
pub struct Finding {
    /// The session guarantee; `None` for linearizability.
    pub guarantee: Option<Guarantee>,
    /// The number of keys (linearizability) or of operations (session guarantees) that certainly
    /// violate it.
    pub violations: usize,
    /// Why there may be more violations; `None` if there are no more.
    pub undecided: Option<Undecided>,
    /// Operations that violate it by themselves, in order of their start; empty if they were not
    /// found within the limits.
    pub witness: Vec<Record>,
    /// The operation of the witness that shows the violation, if a single one does.
    pub violator: Option<Record>,
}

/// Why a history may have more violations than were found.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Undecided {
    /// The search for a linearization has used up its steps.
    SearchLimit,
    /// The verdict depends on the order of writes, and the history does not give it.
    UnknownOrder,
    /// Reads were not compared with all operations of other clients.
    ComparisonLimit,
}

impl Undecided {
    /// The cause in terms of the history.
    pub fn reason(self) -> &'static str {
        match self {
            Undecided::SearchLimit => "values repeat, and too many writes overlap",
            Undecided::UnknownOrder => {
                "without versions, the order of overlapping or equal writes is unknown"
            }
            Undecided::ComparisonLimit => "too many reads are too far behind",
        }
    }
}

impl Finding {
    /// The name in arguments and JSON.
    pub fn name(&self) -> &'static str {
        self.guarantee.map_or("linearizability", Guarantee::name)
    }
}

/// The findings about linearizability and the four session guarantees. The work has limits that
/// depend only on the history.
pub fn verify(history: &History) -> Vec<Finding> {
    let operations: Vec<&Record> = history.effective().collect();
    let sources = Sources::new(&operations);

    let linearizability = linearizability::check(&operations, &sources);
    let is_linearizable = linearizability.violations == 0 && linearizability.undecided.is_none();
    let mut findings = vec![linearizability];
    findings.extend(sessions::check(&operations, &sources, is_linearizable));

    for finding in &mut findings {
        finding
            .witness
            .sort_by_key(|operation| (operation.start, operation.line));
        finding.witness.dedup();
    }
    findings
}

/// Removes halves, quarters and so on of the items while the rest still `violates` (A. Zeller, R.
/// Hildebrandt, Simplifying and isolating failure-inducing input, TSE 28(2), 2002). `None` if too
/// many parts must stay, or `violates` is undecided. It is called at most 32 times for each size.
fn reduce<T: Copy>(
    mut items: Vec<T>,
    mut violates: impl FnMut(&[T]) -> Option<bool>,
) -> Option<Vec<T>> {
    const MAX_PARTS: usize = 32;

    let mut size = items.len();
    while size > 0 && items.len() <= MAX_PARTS * size {
        // Later parts go first, so that early violations remain.
        for from in (0..items.len()).step_by(size).rev() {
            let to = items.len().min(from + size);
            let rest = [&items[..from], &items[to..]].concat();
            if violates(&rest)? {
                items = rest;
            }
        }
        size /= 2;
    }
    (size == 0).then_some(items)
}
