//! Which trials a run needs.

use edgelag_model::case::{Case, Precision};
use edgelag_sim::Execution;
use edgelag_stats::InterimAnalyses;

/// How often a run with a precision analyses its trials at most. Their number doubles in between.
pub const MAX_ANALYSES: u32 = 5;

/// Cases, and how their trials are simulated.
#[derive(Clone, Copy, Debug)]
pub struct Plan<'a> {
    /// The points of a sweep or the variants, or a single case.
    pub cases: &'a [Case],
    /// How trials are simulated; results do not depend on it.
    pub execution: Execution,
    /// The precision at which the run ends; `None` runs the trials of each case once.
    pub until: Option<&'a Precision>,
}

/// One trial of one case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TrialId {
    /// The position of the case.
    pub case: usize,
    /// The number of the trial, from 0.
    pub trial: u32,
}

impl Plan<'_> {
    /// The trials of a case if the requested precision is never reached.
    pub fn max_trials(&self, case: &Case) -> u32 {
        case.trials << (self.analyses().count() - 1)
    }

    /// All trials, ordered by case. With a precision, those of the first analysis.
    pub fn jobs(&self) -> impl Iterator<Item = TrialId> {
        self.cases.iter().enumerate().flat_map(|(position, case)| {
            (0..case.trials).map(move |trial| TrialId {
                case: position,
                trial,
            })
        })
    }

    /// How often the trials are analysed at most.
    pub fn analyses(&self) -> InterimAnalyses {
        match self.until {
            Some(_) => InterimAnalyses::new(MAX_ANALYSES),
            None => InterimAnalyses::ONE,
        }
    }
}
