//! The way from a loaded scenario to the reasons for its stale reads or failed flows.
//!
//! The command looks after its files and folders between the steps: [`Inquiry::record`],
//! [`Inquiry::explain`], and the test of [`Explained::fix_plan`].

use edgelag_scenario::Scenario;

use crate::analysis::{Example, RecordedTrial, WhyError, WhyQuery};
use crate::fixes::FixPlan;
use crate::render::{FixComparison, Why, without_failed_flows, without_stale_reads};

/// A question about stale reads or failed flows, with the trial that answers it.
pub struct Inquiry<'a> {
    scenario: &'a Scenario,
    /// What the output calls the scenario.
    name: &'a str,
    query: &'a WhyQuery,
    trial: RecordedTrial<'a>,
}

impl<'a> Inquiry<'a> {
    /// Runs the trial that the query selects, and picks its reads or flows.
    ///
    /// # Errors
    /// The query selects something that the scenario lacks, or the trial cannot be recorded.
    pub fn record(
        scenario: &'a Scenario,
        name: &'a str,
        query: &'a WhyQuery,
    ) -> Result<Inquiry<'a>, WhyError> {
        if scenario.open_placements().is_some() {
            return Err(WhyError::OpenPlacement);
        }
        Ok(Inquiry {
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
    pub fn explain(&'a self) -> Explained<'a> {
        Explained {
            inquiry: self,
            examples: self.trial.examples(),
        }
    }
}

/// The answer to an [`Inquiry`].
pub struct Explained<'a> {
    inquiry: &'a Inquiry<'a>,
    examples: Vec<Example>,
}

impl Explained<'_> {
    /// Returns the fixes for the first example, or `None` if nothing went wrong.
    pub fn fix_plan(&self) -> Option<FixPlan> {
        let trial = &self.inquiry.trial;
        Some(FixPlan::new(
            &trial.context(),
            &trial.history,
            self.examples.first()?,
        ))
    }

    /// The data for JSON, files and the page.
    pub fn why<'w>(&'w self, fixes: Option<&'w FixComparison>) -> Why<'w> {
        Why {
            scenario: self.inquiry.name,
            trial_context: self.inquiry.trial.context(),
            examples: &self.examples,
            fixes,
        }
    }

    /// What happened, for people. The sentences are not broken into lines.
    pub fn to_text(&self) -> String {
        let Inquiry {
            scenario,
            query,
            trial,
            ..
        } = self.inquiry;
        let answer = if self.examples.is_empty() {
            without_stale_reads(scenario, query, trial)
        } else {
            self.why(None).to_text(&scenario.title, trial)
        };
        without_failed_flows(query, trial) + &answer
    }
}
