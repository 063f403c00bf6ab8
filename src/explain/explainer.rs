//! The way from a loaded scenario to the reasons for its stale reads or failed flows.
//!
//! The command looks after its files and folders between the steps: [`Explainer::record`],
//! [`Explainer::explain`], and the test of [`ExplainerOutput::fix_plan`].

use edgelag_scenario::Scenario;

use crate::analysis::{Example, RecordedTrial, WhyError, WhyQuery};
use crate::fixes::FixPlan;
use crate::render::{FixComparison, WhyReport, no_failed_flows_message, no_stale_reads_message};

/// A question about stale reads or failed flows, with the trial that answers it.
pub struct Explainer<'a> {
    scenario: &'a Scenario,
    /// What the output calls the scenario.
    name: &'a str,
    query: &'a WhyQuery,
    trial: RecordedTrial<'a>,
}

impl<'a> Explainer<'a> {
    /// Runs the trial that the query selects, and picks its reads or flows.
    ///
    /// # Errors
    /// The query selects something that the scenario lacks, or the trial cannot be recorded.
    pub fn record(
        scenario: &'a Scenario,
        name: &'a str,
        query: &'a WhyQuery,
    ) -> Result<Explainer<'a>, WhyError> {
        if scenario.pending_placements().is_some() {
            return Err(WhyError::OpenPlacement);
        }
        Ok(Explainer {
            scenario,
            name,
            query,
            trial: RecordedTrial::find(scenario, query)?,
        })
    }

    /// The trial, and the case to which it belongs.
    pub fn trial(&self) -> &RecordedTrial<'a> {
        &self.trial
    }

    /// Finds out what happened to each read or flow that was picked.
    pub fn explain(&'a self) -> ExplainerOutput<'a> {
        ExplainerOutput {
            explainer: self,
            examples: self.trial.examples(),
        }
    }
}

/// The answer to an [`Explainer`].
pub struct ExplainerOutput<'a> {
    explainer: &'a Explainer<'a>,
    examples: Vec<Example>,
}

impl ExplainerOutput<'_> {
    /// Returns the fixes for the first example, or `None` if nothing went wrong.
    pub fn fix_plan(&self) -> Option<FixPlan> {
        let trial = &self.explainer.trial;
        Some(FixPlan::new(
            &trial.context(),
            &trial.history,
            self.examples.first()?,
        ))
    }

    /// The data for JSON, files and the page.
    pub fn report<'w>(&'w self, fixes: Option<&'w FixComparison>) -> WhyReport<'w> {
        WhyReport {
            scenario: self.explainer.name,
            trial_context: self.explainer.trial.context(),
            examples: &self.examples,
            fixes,
        }
    }

    /// What happened, for people. The sentences are not broken into lines.
    pub fn to_text(&self) -> String {
        let Explainer {
            scenario,
            query,
            trial,
            ..
        } = self.explainer;
        let body = if self.examples.is_empty() {
            no_stale_reads_message(scenario, query, trial)
        } else {
            self.report(None).to_text(&scenario.title, trial)
        };
        no_failed_flows_message(query, trial) + &body
    }
}
