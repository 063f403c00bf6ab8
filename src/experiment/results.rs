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
use crate::decision::compare::{Comparison, Side, compare_sides};
use crate::decision::conclusion::Decision;
use crate::faults::Faults;
use crate::summary::{CaseSummary, FailureMetrics, Summary};
use crate::trials::CaseTrials;

/// The results of a run.
#[derive(Debug, Default)]
pub struct Results {
    /// The finished trials of each case.
    pub case_runs: Vec<CaseRun>,
    /// The estimates.
    pub summary: Summary,
    /// The curves, by case and namespace.
    pub curves: Vec<Curves>,
    /// The faults, by case and namespace.
    pub faults: Vec<Faults>,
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
    pub(crate) fn new(outcome: &CaseTrials) -> CaseRun {
        CaseRun {
            label: outcome.case.label.clone(),
            execution: outcome.execution,
            trials: outcome.trials.len() as u32,
            fingerprint: outcome.fingerprint(),
        }
    }
}

impl Results {
    /// Computes the results of all cases.
    pub fn new(outcomes: &[CaseTrials]) -> Results {
        let failure_metrics = FailureMetrics::new(outcomes);
        let cases = parallel::map(outcomes, |outcome| {
            Results::from_case(outcome, &failure_metrics)
        });

        let mut results = Results::default();
        for case in cases {
            results.append(case);
        }
        results
    }

    /// Computes the results of one case. `failure_metrics` must cover all cases, so that all report
    /// the same metrics.
    pub fn from_case(outcome: &CaseTrials, failure_metrics: &FailureMetrics) -> Results {
        let case_summary = CaseSummary::new(outcome, failure_metrics);
        let assessment = Assessment::new(outcome, &case_summary);

        // The summary omits single rows for an unknown or ever-growing queue, but no curve is
        // valid.
        let has_no_curves =
            outcome.unknown_queue().is_some() || case_summary.is_invalid(MetricKey::READ_P99);
        let emptied = has_no_curves.then(|| outcome.emptied());
        let known = emptied.as_ref().unwrap_or(outcome);
        let mut curves = reported_curves(known);
        if emptied.is_some() {
            // Rates over time would be zeros.
            for curves in &mut curves {
                curves.timeline.clear();
            }
        }

        let mut summary = Summary::default();
        summary.push(case_summary);

        Results {
            case_runs: vec![CaseRun::new(outcome)],
            summary,
            curves,
            faults: Faults::new(known),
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
    pub fn append(&mut self, more: Results) {
        self.case_runs.extend(more.case_runs);
        self.summary.append(more.summary);
        self.curves.extend(more.curves);
        self.faults.extend(more.faults);
        self.assessments.extend(more.assessments);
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
            sides.push(Side {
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
