//! The way from a loaded scenario to its results, which the library and the command share.
//!
//! ```text
//! Scenario ──► Pipeline::allot ──► Allotment ──► Pipeline::findings ──► Findings ──► Bundle
//!                    │ ▲                                ▲
//!            "run these" "read this"               "read this"
//!                    ▼ │                                │
//!                          TrialStore ──────────────────┘
//! ```
//!
//! The pipeline decides which trials count. Where they run and where they are kept is up to the
//! [`TrialStore`]: in memory for the library; in a journal, shards or other machines for the
//! command. Decisions are made between rounds and only from the trials that were asked for, so
//! neither threads nor trials that a store happens to have influence the results.

mod allotment;
mod findings;
mod search;
mod store;

use std::sync::Arc;

use edgelag_base::parallel::Pool;
use edgelag_experiment::{Plan, RunError};
use edgelag_model::case::{LocationFilter, MetricSelector};
use edgelag_scenario::{Scenario, why_no_value};
use edgelag_sim::Execution;

use crate::error::Error;

pub use allotment::Allotment;
pub use findings::{Detail, Findings};
pub use search::SearchOutcome;
pub use store::TrialStore;
pub(crate) use store::{MemoryStore, MemoryTrials};

/// A scenario that is ready to run.
pub struct Pipeline<'a> {
    scenario: &'a Scenario,
    plan: Plan<'a>,
    pool: Arc<Pool>,
    /// Whether only the verdicts matter, and not the precision of other values.
    is_step: bool,
}

impl<'a> Pipeline<'a> {
    /// Plans the trials of a scenario. They are analyzed on `threads` threads.
    ///
    /// # Errors
    /// Fails if no case has a value for the objective or for a threshold, or if the
    /// threads can't be started.
    pub fn new(
        scenario: &'a Scenario,
        execution: Execution,
        threads: usize,
    ) -> Result<Pipeline<'a>, Error> {
        check_objective(scenario)?;
        check_thresholds(scenario)?;
        Pipeline::unchecked(scenario, execution, threads)
    }

    /// Like [`Pipeline::new`], for a scenario that edgelag has changed. Such a change can remove what
    /// a threshold measures, which is no error of the user's.
    pub(crate) fn unchecked(
        scenario: &'a Scenario,
        execution: Execution,
        threads: usize,
    ) -> Result<Pipeline<'a>, Error> {
        Ok(Pipeline {
            scenario,
            plan: Plan {
                cases: &scenario.cases,
                execution,
            },
            pool: Arc::new(Pool::new(threads).map_err(RunError::from)?),
            is_step: scenario.search.is_some(),
        })
    }

    /// The same for a step of the scenario's search.
    pub fn for_step<'s>(&self, step: &'s Scenario) -> Pipeline<'s> {
        Pipeline {
            scenario: step,
            plan: Plan {
                cases: &step.cases,
                execution: self.plan.execution,
            },
            pool: Arc::clone(&self.pool),
            is_step: self.is_step,
        }
    }

    /// The same for a step of a search that the scenario does not know of.
    pub(crate) fn for_verdicts_only(self) -> Pipeline<'a> {
        Pipeline {
            is_step: true,
            ..self
        }
    }

    /// The scenario that it runs.
    pub fn scenario(&self) -> &'a Scenario {
        self.scenario
    }

    /// The cases and their trials.
    pub fn plan(&self) -> Plan<'a> {
        self.plan
    }

    /// Does work on the threads of the pipeline, such as drawing the charts.
    pub fn on_threads<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
        self.pool.install(work)
    }

    /// Whether the cases are compared trial by trial.
    fn pairs_trials(&self) -> bool {
        !self.scenario.variants.is_empty() && self.scenario.search.is_none()
    }
}

/// Checks that the objective, if there is one, has a value in some case.
fn check_objective(scenario: &Scenario) -> Result<(), Error> {
    let Some(objective) = &scenario.cases[0].objective else {
        return Ok(());
    };

    match why_no_case_has(scenario, &objective.selection) {
        Some(reason) => Err(Error::Objective {
            objective: objective.text.clone(),
            reason,
        }),
        None => Ok(()),
    }
}

/// Rejects a threshold that no number of trials could decide.
fn check_thresholds(scenario: &Scenario) -> Result<(), Error> {
    // Whether a location has a value can depend on the placement.
    let thresholds = scenario.cases[0].thresholds.iter().filter(|threshold| {
        scenario.placements.is_none() || threshold.selection.locations == LocationFilter::Together
    });
    for threshold in thresholds {
        if let Some(reason) = why_no_case_has(scenario, &threshold.selection) {
            return Err(Error::Threshold {
                threshold: threshold.text.clone(),
                reason,
            });
        }
    }
    Ok(())
}

/// Returns why the first case has no value for a metric, unless some case may have one.
fn why_no_case_has(scenario: &Scenario, selector: &MetricSelector) -> Option<String> {
    let reasons: Option<Vec<String>> = scenario
        .cases
        .iter()
        .map(|case| why_no_value(case, selector))
        .collect();
    reasons?.into_iter().next()
}
