//! Computes the results from finished trials. Each thread holds the trials of one case at a time.

use edgelag_base::parallel;
use edgelag_experiment::{Comparison, ExperimentResults, FailureMetrics, TrialId};
use edgelag_explain::TypicalNarrative;
use edgelag_report::{Bundle, ResultFile};
use edgelag_scenario::Scenario;

use super::{CompletedTrials, Pipeline, TrialStore};

/// Everything that a run has found out.
#[derive(Debug)]
pub struct RunOutput {
    /// The estimates, curves and checks of each case.
    pub results: ExperimentResults,
    /// The differences between variants.
    pub(crate) comparison: Option<Comparison>,
    /// The stale read or failed flow that the report explains.
    pub(crate) narrative: TypicalNarrative,
    /// Whether trials are missing.
    pub(crate) is_partial: bool,
}

/// Which values the results contain.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResultDetail {
    /// The estimates over all trials.
    Estimates,
    /// Also the value of each metric in each trial.
    EachTrial,
}

impl Pipeline<'_> {
    /// Computes the results of the allotted trials. The store may forget them.
    ///
    /// # Errors
    /// The errors of the store.
    pub fn aggregate<S: TrialStore>(
        &self,
        completed: &CompletedTrials,
        store: &S,
        detail: ResultDetail,
    ) -> Result<RunOutput, S::Error> {
        let failure_metrics = self.failure_metrics(completed, store)?;
        let aggregate_case = |trials: &Vec<TrialId>| {
            let case_trials = self.collect_case(trials, |trial| store.take(trial))?;

            let mut results = ExperimentResults::from_case(&case_trials, &failure_metrics);
            if detail == ResultDetail::EachTrial {
                results.summary.add_trials(&case_trials, &failure_metrics);
            }
            Ok((results, TypicalNarrative::from_trials(&case_trials)))
        };

        let mut results = ExperimentResults::default();
        let mut narrative = TypicalNarrative::default();
        for case_output in self.in_pool(|| parallel::map(&completed.trials, aggregate_case)) {
            let (case_results, case_narrative) = case_output?;
            results.append(case_results);
            narrative = narrative.or(case_narrative);
        }

        let comparison = self.is_paired().then(|| results.compare(self.plan.cases));
        Ok(RunOutput {
            results,
            comparison,
            narrative,
            is_partial: completed.is_partial,
        })
    }

    /// All cases report the same kinds of failures, so these are collected first.
    fn failure_metrics<S: TrialStore>(
        &self,
        completed: &CompletedTrials,
        store: &S,
    ) -> Result<FailureMetrics, S::Error> {
        let mut failure_metrics = FailureMetrics::default();
        for &trial in completed.trials.iter().flatten() {
            failure_metrics.add(&self.read_case(&[trial], store)?);
        }
        Ok(failure_metrics)
    }
}

impl RunOutput {
    /// The data for files and reports, yet without a name, a command, warnings and inputs.
    pub fn bundle<'a>(&'a self, scenario: &'a Scenario) -> Bundle<'a> {
        Bundle {
            comparison: self.comparison.as_ref(),
            partial: self.is_partial,
            ..Bundle::new(scenario, &self.results)
        }
    }

    /// The result files, and separately the manifest. `bundle` must extend [`RunOutput::bundle`].
    pub fn files(&self, bundle: &Bundle, with_png: bool) -> (Vec<ResultFile>, Vec<u8>) {
        let decision = bundle.decision();
        let visuals = self.narrative.visuals(bundle, &decision);
        bundle.files(&decision, &visuals, with_png)
    }
}
