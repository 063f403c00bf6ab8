//! Computes the results case by case, so that the trials of a case can be dropped before the next
//! case is loaded.

use rustc_hash::FxHashMap;

use edgelag_base::parallel;
use edgelag_model::case::{Case, MetricKey};
use edgelag_scenario::Scenario;
use edgelag_sim::Execution;

use crate::curves::{Curves, reported_curves};
use crate::decision::assessment::Assessment;
use crate::decision::candidate::CaseResults;
use crate::decision::checks::Check;
use crate::decision::compare::{Comparison, ComparisonSide, compare_sides};
use crate::decision::conclusion::Decision;
use crate::faults::NamespaceFaults;
use crate::summary::{CaseSummary, FailureMetrics, Summary};
use crate::trials::CaseTrials;

/// The results of a run.
#[derive(Debug, Default)]
pub struct ExperimentResults {
    /// The finished trials of each case.
    pub case_runs: Vec<CaseRun>,
    /// The estimates.
    pub summary: Summary,
    /// The curves, by case and namespace.
    pub curves: Vec<Curves>,
    /// The faults, by case and namespace.
    pub faults: Vec<NamespaceFaults>,
    /// How each case does against its thresholds, in the order of `case_runs`.
    pub assessments: Vec<Assessment>,
}

/// The finished trials of a case, without their data.
#[derive(Clone, Debug)]
pub struct CaseRun {
    /// The label of the case.
    pub label: String,
    /// How the trials were simulated.
    pub execution: Execution,
    /// The number of finished trials.
    pub trials: u32,
    /// The combined fingerprint of the trials.
    pub fingerprint: u64,
}

impl CaseRun {
    /// Its case among those of the scenario that was run.
    ///
    /// # Panics
    /// If no case has its label, so that `cases` are those of another scenario.
    pub fn case<'c>(&self, cases: &'c [Case]) -> &'c Case {
        cases
            .iter()
            .find(|case| case.label == self.label)
            .expect("a run is of a case of its scenario")
    }

    /// Summarizes the trials of a case.
    pub(crate) fn new(trials: &CaseTrials) -> CaseRun {
        CaseRun {
            label: trials.case.label.clone(),
            execution: trials.execution,
            trials: trials.trials.len() as u32,
            fingerprint: trials.fingerprint(),
        }
    }
}

impl ExperimentResults {
    /// Computes the results of all cases.
    pub fn new(case_trials: &[CaseTrials]) -> ExperimentResults {
        let failure_metrics = FailureMetrics::new(case_trials);
        let cases = parallel::map(case_trials, |trials| {
            ExperimentResults::from_case(trials, &failure_metrics)
        });

        let mut results = ExperimentResults::default();
        for case in cases {
            results.append(case);
        }
        results
    }

    /// Computes the results of one case. `failure_metrics` must cover all cases, so that all report
    /// the same metrics.
    pub fn from_case(trials: &CaseTrials, failure_metrics: &FailureMetrics) -> ExperimentResults {
        let case_summary = CaseSummary::new(trials, failure_metrics);
        let assessment = Assessment::new(trials, &case_summary);

        // The summary omits single rows for an unknown or ever-growing queue, but no curve is
        // valid.
        let curves_are_invalid =
            trials.unmodeled_queue().is_some() || case_summary.is_invalid(MetricKey::READ_P99);
        let empty_trials = curves_are_invalid.then(|| trials.emptied());
        let reported_trials = empty_trials.as_ref().unwrap_or(trials);
        let mut curves = reported_curves(reported_trials);
        if empty_trials.is_some() {
            // Rates over time would be zeros.
            for curves in &mut curves {
                curves.timeline.clear();
            }
        }

        let mut summary = Summary::default();
        summary.push(case_summary);

        ExperimentResults {
            case_runs: vec![CaseRun::new(trials)],
            summary,
            curves,
            faults: NamespaceFaults::new(reported_trials),
            assessments: vec![assessment],
        }
    }

    /// The checks of all thresholds, case by case, each with the assessment of its case.
    pub fn checks(&self) -> impl Iterator<Item = (&Assessment, &Check)> {
        self.assessments.iter().flat_map(|assessment| {
            assessment
                .checks
                .iter()
                .map(move |check| (assessment, check))
        })
    }

    /// Adds the results of further cases.
    pub fn append(&mut self, other: ExperimentResults) {
        self.case_runs.extend(other.case_runs);
        self.summary.append(other.summary);
        self.curves.extend(other.curves);
        self.faults.extend(other.faults);
        self.assessments.extend(other.assessments);
    }

    /// Each run with its case, in one pass over the cases of the scenario that was run.
    pub fn runs_with_cases<'c>(
        &self,
        cases: &'c [Case],
    ) -> impl Iterator<Item = (&CaseRun, &'c Case)> {
        // Runs are in the order of the cases, but partial results lack some.
        let mut cases = cases.iter();
        self.case_runs.iter().map_while(move |run| {
            let case = cases.find(|case| case.label == run.label)?;
            Some((run, case))
        })
    }

    /// Compares each variant with the first one. All must have the same trials.
    pub fn compare(&self, cases: &[Case]) -> Comparison {
        let mut sides = Vec::new();
        for (run, case) in self.runs_with_cases(cases) {
            sides.push(ComparisonSide {
                case,
                fingerprint: run.fingerprint,
            });
        }
        compare_sides(&sides, &self.summary)
    }

    /// Draws a conclusion from the results. They must be those of `scenario`.
    ///
    /// # Panics
    /// If a case of the results is not one of the scenario.
    pub fn decide<'a>(&'a self, scenario: &'a Scenario) -> Decision<'a> {
        let labels = scenario.cases.iter().map(|case| case.label.as_str());
        let position_by_label: FxHashMap<&str, usize> = labels.zip(0..).collect();
        let mut curves = self.curves.chunk_by(|a, b| a.case == b.case);

        let mut cases = Vec::new();
        for (summary, assessment) in self.summary.cases().iter().zip(&self.assessments) {
            let position = position_by_label[summary.label.as_str()];
            cases.push(CaseResults {
                position,
                case: &scenario.cases[position],
                summary,
                assessment,
                curves: curves.next().unwrap_or_default(),
            });
        }
        Decision::new(scenario, &cases)
    }

    /// The expected number of simulated operations in all finished trials.
    pub fn operations(&self, scenario: &Scenario) -> f64 {
        let mut operations = 0.0;
        for (run, case) in self.runs_with_cases(&scenario.cases) {
            operations += case.simulated_operations() * f64::from(run.trials);
        }
        operations
    }
}
