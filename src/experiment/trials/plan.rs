//! Which trials a run needs.

use edgelag_model::case::Case;
use edgelag_sim::Execution;

/// Cases, and how their trials are simulated.
#[derive(Clone, Copy, Debug)]
pub struct TrialPlan<'a> {
    /// The points of a sweep or the variants, or a single case.
    pub cases: &'a [Case],
    /// How trials are simulated; results do not depend on it.
    pub execution: Execution,
}

/// One trial of one case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TrialId {
    /// The position of the case.
    pub case: usize,
    /// The number of the trial, from 0.
    pub trial: u32,
}

impl TrialPlan<'_> {
    /// The trials of the first round, ordered by case.
    pub fn first_round(&self) -> impl Iterator<Item = TrialId> {
        self.cases.iter().enumerate().flat_map(|(position, case)| {
            (0..case.rounds.first()).map(move |trial| TrialId {
                case: position,
                trial,
            })
        })
    }
}
