//! Aggregates finished trials into a run's results. To bound memory use, each thread loads one
//! case's trials at a time.

use edgelag_base::parallel;
use edgelag_experiment::{Comparison, ExperimentResults, FailureMetrics, TrialId};
use edgelag_explain::TypicalNarrative;
use edgelag_report::{Bundle, ResultFile};
use edgelag_scenario::Scenario;

use super::{CompletedTrials, Pipeline, TrialStore};

/// The results of a run, ready to be rendered as reports and files.
#[derive(Debug)]
pub struct RunOutput {
    /// Per-case estimates, curves, and checks.
    pub results: ExperimentResults,
    /// Paired differences between variants, if the run pairs its trials.
    pub(crate) comparison: Option<Comparison>,
    /// The stale read or failed flow that the report uses as its example.
    pub(crate) narrative: TypicalNarrative,
    /// True if the run ended before all of its trials finished.
    pub(crate) is_partial: bool,
}

/// How much detail to include in the results.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResultDetail {
    /// Only the estimates aggregated across trials.
    Estimates,
    /// The estimates, plus every metric's per-trial values.
    EachTrial,
}

impl Pipeline<'_> {
    /// Aggregates the `completed` trials into results. The store may drop those trials, so don't
    /// read them again afterward.
    ///
    /// # Errors
    /// Fails if the store can't read a trial.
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

    /// Scans every trial to find which kinds of failure occurred. This takes a separate pass
    /// because all cases must report the same failure metrics.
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
    /// Bundles the results for rendering. The caller fills in the name, command, warnings, and
    /// inputs.
    pub fn bundle<'a>(&'a self, scenario: &'a Scenario) -> Bundle<'a> {
        Bundle {
            comparison: self.comparison.as_ref(),
            partial: self.is_partial,
            ..Bundle::new(scenario, &self.results)
        }
    }

    /// Renders the result files and returns them with their manifest. `bundle` must be built on top
    /// of [`RunOutput::bundle`].
    pub fn files(&self, bundle: &Bundle, with_png: bool) -> (Vec<ResultFile>, Vec<u8>) {
        let decision = bundle.decision();
        let visuals = self.narrative.visuals(bundle, &decision);
        bundle.files(&decision, &visuals, with_png)
    }
}
