//! Which trials a run needs.

use std::ops::Range;

use edgelag_core::case::{Case, Precision};
use edgelag_core::stats::InterimAnalyses;
use edgelag_world::Execution;

/// How often a run with a precision analyses its trials at most. Their number doubles in between.
pub const MAX_ANALYSES: u32 = 5;

/// Cases, and how their trials are simulated.
#[derive(Clone, Copy, Debug)]
pub struct Plan<'a> {
    /// The cases.
    pub cases: &'a [Case],
    /// The execution.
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
        trials_at(case, self.analyses().count() - 1)
    }

    /// All trials, ordered by case. With a precision, those of the first analysis.
    pub fn jobs(&self) -> impl Iterator<Item = TrialId> {
        self.jobs_for(0).into_iter()
    }

    /// How often the trials are analysed at most.
    pub fn analyses(&self) -> InterimAnalyses {
        match self.until {
            Some(_) => InterimAnalyses::new(MAX_ANALYSES),
            None => InterimAnalyses::ONE,
        }
    }

    /// The trials that an analysis, from 0, has in addition to earlier ones, ordered by case.
    pub fn jobs_for(&self, analysis: u32) -> Vec<TrialId> {
        let mut jobs = Vec::new();
        for (position, case) in self.cases.iter().enumerate() {
            for trial in trials_added_for(case, analysis) {
                jobs.push(TrialId {
                    case: position,
                    trial,
                });
            }
        }
        jobs
    }
}

/// The number of trials that a case has at an analysis, from 0.
fn trials_at(case: &Case, analysis: u32) -> u32 {
    case.trials << analysis
}

fn trials_added_for(case: &Case, analysis: u32) -> Range<u32> {
    let finished = match analysis.checked_sub(1) {
        Some(previous) => trials_at(case, previous),
        None => 0,
    };
    finished..trials_at(case, analysis)
}
