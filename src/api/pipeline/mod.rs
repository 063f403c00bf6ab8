//! Turns a loaded scenario into results. The library and the CLI share this code path.
//!
//! ```text
//! Scenario ──► Pipeline::search ──► Pipeline::run_rounds ──► CompletedTrials ──► RunOutput ──► Bundle
//! ```
//!
//! The pipeline decides which trials to include, asks a [`TrialStore`] to run them, and reads them
//! back for analysis. The store decides where to run and keep them: the library uses memory, while
//! the CLI uses a journal, shards, or remote machines.
//!
//! For determinism, the pipeline makes decisions only between rounds, using only the trials it
//! requested. Neither thread scheduling nor extra trials in the store can affect the results.

mod output;
mod rounds;
mod search;
mod store;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use edgelag_base::parallel::Pool;
use edgelag_experiment::{CaseId, ExperimentPlan, InterimResult, RunError};
use edgelag_model::case::{LocationFilter, MetricSelector};
use edgelag_scenario::{Scenario, why_no_value};
use edgelag_sim::Execution;

use crate::error::Error;

pub use output::{ResultDetail, RunOutput};
pub use rounds::CompletedTrials;
pub use search::SearchOutcome;
pub use store::TrialStore;
pub(crate) use store::{MemoryStore, MemoryTrials};

/// Schedules and analyzes the trials for one scenario.
pub struct Pipeline<'a> {
    scenario: &'a Scenario,
    plan: ExperimentPlan<'a>,
    pool: Arc<Pool>,
    /// Set for search steps, which need verdicts but not precise estimates.
    verdicts_only: bool,
    /// Set if the caller can reload the scenario, so that the rounds should stop as soon as a case
    /// gets an extension.
    stops_for_extensions: bool,
    /// The analyses so far, by case and trial count. The steps of a search share them.
    analyses: Arc<Mutex<BTreeMap<(CaseId, usize), InterimResult>>>,
}

impl<'a> Pipeline<'a> {
    /// Creates a pipeline for `scenario` with a pool of `threads` analysis threads.
    ///
    /// # Errors
    /// Fails if the objective or a threshold uses a metric that no case can produce, or if the
    /// threads can't be spawned.
    pub fn new(
        scenario: &'a Scenario,
        execution: Execution,
        threads: usize,
    ) -> Result<Pipeline<'a>, Error> {
        check_objective(scenario)?;
        check_thresholds(scenario)?;
        Pipeline::new_unchecked(scenario, execution, threads)
    }

    /// Creates a pipeline without the validation in [`Pipeline::new`]. Use this for scenarios that
    /// edgelag modified itself: a modification may remove a threshold's metric, and that isn't a
    /// user error.
    pub(crate) fn new_unchecked(
        scenario: &'a Scenario,
        execution: Execution,
        threads: usize,
    ) -> Result<Pipeline<'a>, Error> {
        Ok(Pipeline {
            scenario,
            plan: ExperimentPlan {
                cases: &scenario.cases,
                execution,
            },
            pool: Arc::new(Pool::new(threads).map_err(RunError::from)?),
            verdicts_only: scenario.search.is_some(),
            stops_for_extensions: false,
            analyses: Arc::default(),
        })
    }

    /// Creates a pipeline for one search step, reusing this pipeline's thread pool and execution
    /// mode.
    pub fn for_step<'s>(&self, step: &'s Scenario) -> Pipeline<'s> {
        Pipeline {
            scenario: step,
            plan: ExperimentPlan {
                cases: &step.cases,
                execution: self.plan.execution,
            },
            pool: Arc::clone(&self.pool),
            verdicts_only: self.verdicts_only,
            stops_for_extensions: false,
            analyses: Arc::clone(&self.analyses),
        }
    }

    /// Makes the pipeline ignore the precision target and run only enough trials for a verdict. Use
    /// this for searches that the scenario doesn't declare, such as tuning a fix.
    pub(crate) fn for_verdicts_only(self) -> Pipeline<'a> {
        Pipeline {
            verdicts_only: true,
            ..self
        }
    }

    /// Returns the scenario being run.
    pub fn scenario(&self) -> &'a Scenario {
        self.scenario
    }

    /// Returns the trial plan, which holds the cases and the execution mode.
    pub fn plan(&self) -> ExperimentPlan<'a> {
        self.plan
    }

    /// Runs `work`, such as chart rendering, in the pipeline's thread pool.
    pub fn in_pool<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
        self.pool.install(work)
    }

    /// Returns `true` if the cases use a paired comparison, which matches trials by index.
    fn is_paired(&self) -> bool {
        !self.scenario.variants.is_empty() && self.scenario.search.is_none()
    }
}

/// Rejects an objective whose metric no case can produce.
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

/// Rejects a threshold whose metric no case can produce, since no number of trials could decide it.
fn check_thresholds(scenario: &Scenario) -> Result<(), Error> {
    // Skip per-location thresholds in a placement search, because whether a location reports a
    // metric can depend on the placement.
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

/// Explains why no case can produce the selected metric, using the first case's reason. Returns
/// `None` if any case might produce it.
fn missing_metric_reason(scenario: &Scenario, selector: &MetricSelector) -> Option<String> {
    let reasons: Option<Vec<String>> = scenario
        .cases
        .iter()
        .map(|case| why_no_value(case, selector))
        .collect();
    reasons?.into_iter().next()
}
