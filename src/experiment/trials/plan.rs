//! Enumerates the trials to run.

use edgelag_model::case::Case;
use edgelag_sim::Execution;

/// The cases to simulate and their execution strategy.
#[derive(Clone, Copy, Debug)]
pub struct ExperimentPlan<'a> {
    /// One case per sweep point or variant, or a single case if there are none.
    pub cases: &'a [Case],
    /// The execution strategy, which never affects results.
    pub execution: Execution,
}

/// Identifies a trial within a plan.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TrialId {
    /// Index into the plan's cases.
    pub case: usize,
    /// The zero-based trial number.
    pub trial: u32,
}

impl ExperimentPlan<'_> {
    /// Yields the first round's trials, ordered by case.
    pub fn first_round(&self) -> impl Iterator<Item = TrialId> {
        self.cases.iter().enumerate().flat_map(|(position, case)| {
            (0..case.plan.rounds.first()).map(move |trial| TrialId {
                case: position,
                trial,
            })
        })
    }
}
