//! Computes the results from finished trials. Each thread holds the trials of one case at a time.

use edgelag_base::parallel;
use edgelag_experiment::{Comparison, FailureMetrics, Results, TrialId};
use edgelag_explain::TypicalStory;
use edgelag_report::{Bundle, ResultFile};
use edgelag_scenario::Scenario;

use super::{Allotment, Pipeline, TrialStore};

/// Everything that a run has found out.
#[derive(Debug)]
pub struct Findings {
    /// The estimates, curves and checks of each case.
    pub results: Results,
    /// The differences between variants.
    pub(crate) comparison: Option<Comparison>,
    /// The stale read or failed flow that the report explains.
    pub(crate) story: TypicalStory,
    /// Whether trials are missing.
    pub(crate) is_partial: bool,
}

/// Which values the results contain.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Detail {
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
    pub fn findings<S: TrialStore>(
        &self,
        allotment: &Allotment,
        store: &S,
        detail: Detail,
    ) -> Result<Findings, S::Error> {
        let failure_metrics = self.failure_metrics(allotment, store)?;
        let results_of_case = |trials: &Vec<TrialId>| {
            let case_trials = self.collect_case(trials, |trial| store.take(trial))?;

            let mut results = Results::from_case(&case_trials, &failure_metrics);
            if detail == Detail::EachTrial {
                results.summary.add_trials(&case_trials, &failure_metrics);
            }
            Ok((results, TypicalStory::from_trials(&case_trials)))
        };

        let mut results = Results::default();
        let mut story = TypicalStory::default();
        for of_case in self.on_threads(|| parallel::map(&allotment.trials, results_of_case)) {
            let (case_results, case_story) = of_case?;
            results.append(case_results);
            story = story.or(case_story);
        }

        let comparison = self
            .pairs_trials()
            .then(|| results.compare(self.plan.cases));
        Ok(Findings {
            results,
            comparison,
            story,
            is_partial: allotment.is_partial,
        })
    }

    /// All cases report the same kinds of failures, so these are collected first.
    fn failure_metrics<S: TrialStore>(
        &self,
        allotment: &Allotment,
        store: &S,
    ) -> Result<FailureMetrics, S::Error> {
        let mut failure_metrics = FailureMetrics::default();
        for &trial in allotment.trials.iter().flatten() {
            failure_metrics.add(&self.read_case(&[trial], store)?);
        }
        Ok(failure_metrics)
    }
}

impl Findings {
    /// The data for files and reports, yet without a name, a command, warnings and inputs.
    pub fn bundle<'a>(&'a self, scenario: &'a Scenario) -> Bundle<'a> {
        Bundle {
            comparison: self.comparison.as_ref(),
            partial: self.is_partial,
            ..Bundle::new(scenario, &self.results)
        }
    }

    /// The result files, and separately the manifest. `bundle` must extend [`Findings::bundle`].
    pub fn files(&self, bundle: &Bundle, with_png: bool) -> (Vec<ResultFile>, Vec<u8>) {
        let decision = bundle.decision();
        let illustrations = self.story.illustrate(bundle, &decision);
        bundle.files(&decision, &illustrations, with_png)
    }
}
