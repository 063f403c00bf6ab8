//! Drives a `why` query from a loaded scenario to its explanation.
//!
//! The work has three stages so that the CLI can do file I/O between them: [`Explainer::record`],
//! [`Explainer::explain`], and testing the [`ExplainerOutput::fix_plan`].

use edgelag_scenario::Scenario;

use crate::analysis::{Example, LoadProblem, RecordedTrial, WhyError, WhyQuery, is_load_metric};
use crate::fixes::FixPlan;
use crate::render::{FixComparison, WhyReport, no_failed_flows_message, no_stale_reads_message};

/// Explains the stale reads or failed flows that a query selects from a recorded trial.
pub struct Explainer<'a> {
    scenario: &'a Scenario,
    /// The scenario's display name.
    name: &'a str,
    query: &'a WhyQuery,
    trial: RecordedTrial<'a>,
}

impl<'a> Explainer<'a> {
    /// Records the trial specified by `query` and selects the reads or flows to explain.
    ///
    /// # Errors
    /// Fails if the query doesn't match the scenario or the trial can't be recorded.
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

    /// Returns the recorded trial.
    pub fn trial(&self) -> &RecordedTrial<'a> {
        &self.trial
    }

    /// Reconstructs the events behind each selected read or flow.
    pub fn explain(&'a self) -> ExplainerOutput<'a> {
        ExplainerOutput {
            explainer: self,
            examples: self.trial.examples(),
            load_problem: None,
        }
    }
}

/// The explanations produced by an [`Explainer`].
pub struct ExplainerOutput<'a> {
    explainer: &'a Explainer<'a>,
    examples: Vec<Example>,
    /// Set only if there are no `examples`.
    load_problem: Option<LoadProblem>,
}

impl ExplainerOutput<'_> {
    /// Returns true if the query asks for no particular read, and a threshold on load could be what
    /// needs explaining. Only a run can tell whether it fails.
    pub fn may_have_load_problem(&self) -> bool {
        let Explainer { query, trial, .. } = self.explainer;
        let open_query = WhyQuery {
            case: query.case.clone(),
            ..WhyQuery::default()
        };
        let mut metrics = trial.case.thresholds.iter().map(|it| it.selector.metric);
        **query == open_query && metrics.any(is_load_metric)
    }

    /// Explains `problem` in place of the examples.
    pub fn focus_on(&mut self, problem: LoadProblem) {
        self.examples.clear();
        self.load_problem = Some(problem);
    }

    /// Returns candidate fixes for the load problem or the first example, or `None` if there is neither.
    pub fn fix_plan(&self) -> Option<FixPlan> {
        let trial = &self.explainer.trial;
        if let Some(problem) = &self.load_problem {
            return Some(FixPlan::for_load(&trial.context(), &trial.history, problem));
        }
        Some(FixPlan::new(
            &trial.context(),
            &trial.history,
            self.examples.first()?,
        ))
    }

    /// Builds the report used for JSON, file, and HTML output.
    pub fn report<'w>(&'w self, fixes: Option<&'w FixComparison>) -> WhyReport<'w> {
        WhyReport {
            scenario: self.explainer.name,
            trial_context: self.explainer.trial.context(),
            examples: &self.examples,
            load_problem: self.load_problem.as_ref(),
            fixes,
        }
    }

    /// Renders the explanation as human-readable text, without line wrapping.
    pub fn to_text(&self) -> String {
        let Explainer {
            scenario,
            query,
            trial,
            ..
        } = self.explainer;
        if let Some(problem) = &self.load_problem {
            return problem.to_text();
        }

        let body = if self.examples.is_empty() {
            no_stale_reads_message(scenario, query, trial)
        } else {
            self.report(None).to_text(&scenario.title, trial)
        };
        no_failed_flows_message(query, trial) + &body
    }
}
