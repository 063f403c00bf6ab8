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

mod output;
mod rounds;
mod search;
mod store;

use std::sync::Arc;

use edgelag_base::parallel::Pool;
use edgelag_experiment::{RunError, TrialPlan};
use edgelag_model::case::{LocationFilter, MetricSelector};
use edgelag_scenario::{Scenario, why_no_value};
use edgelag_sim::Execution;

use crate::error::Error;

pub use output::{ResultDetail, RunOutput};
pub use rounds::CompletedTrials;
pub use search::SearchOutcome;
pub use store::TrialStore;
pub(crate) use store::{MemoryStore, MemoryTrials};

/// A scenario that is ready to run.
pub struct Pipeline<'a> {
    scenario: &'a Scenario,
    plan: TrialPlan<'a>,
    pool: Arc<Pool>,
    /// Whether only the verdicts matter, and not the precision of other values.
    verdicts_only: bool,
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
        Pipeline::new_unchecked(scenario, execution, threads)
    }

    /// Like [`Pipeline::new`], for a scenario that edgelag has changed. Such a change can remove what
    /// a threshold measures, which is no error of the user's.
    pub(crate) fn new_unchecked(
        scenario: &'a Scenario,
        execution: Execution,
        threads: usize,
    ) -> Result<Pipeline<'a>, Error> {
        Ok(Pipeline {
            scenario,
            plan: TrialPlan {
                cases: &scenario.cases,
                execution,
            },
            pool: Arc::new(Pool::new(threads).map_err(RunError::from)?),
            verdicts_only: scenario.search.is_some(),
        })
    }

    /// The same for a step of the scenario's search.
    pub fn for_step<'s>(&self, step: &'s Scenario) -> Pipeline<'s> {
        Pipeline {
            scenario: step,
            plan: TrialPlan {
                cases: &step.cases,
                execution: self.plan.execution,
            },
            pool: Arc::clone(&self.pool),
            verdicts_only: self.verdicts_only,
        }
    }

    /// The same for a step of a search that the scenario does not know of.
    pub(crate) fn for_verdicts_only(self) -> Pipeline<'a> {
        Pipeline {
            verdicts_only: true,
            ..self
        }
    }

    /// The scenario that it runs.
    pub fn scenario(&self) -> &'a Scenario {
        self.scenario
    }

    /// The cases and their trials.
    pub fn plan(&self) -> TrialPlan<'a> {
        self.plan
    }

    /// Does work on the threads of the pipeline, such as drawing the charts.
    pub fn in_pool<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
        self.pool.install(work)
    }

    /// Whether the cases are compared trial by trial.
    fn is_paired(&self) -> bool {
        !self.scenario.variants.is_empty() && self.scenario.search.is_none()
    }
}

/// Checks that the objective, if there is one, has a value in some case.
fn check_objective(scenario: &Scenario) -> Result<(), Error> {
    let Some(objective) = &scenario.cases[0].objective else {
        return Ok(());
    };

    match missing_metric_reason(scenario, &objective.selector) {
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
        scenario.placements.is_none() || threshold.selector.locations == LocationFilter::Together
    });
    for threshold in thresholds {
        if let Some(reason) = missing_metric_reason(scenario, &threshold.selector) {
            return Err(Error::Threshold {
                threshold: threshold.text.clone(),
                reason,
            });
        }
    }
    Ok(())
}

/// Returns why the first case has no value for a metric, unless some case may have one.
fn missing_metric_reason(scenario: &Scenario, selector: &MetricSelector) -> Option<String> {
    let reasons: Option<Vec<String>> = scenario
        .cases
        .iter()
        .map(|case| why_no_value(case, selector))
        .collect();
    reasons?.into_iter().next()
}
