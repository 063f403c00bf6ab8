//! Aggregates trials one case at a time, so callers can free each case's raw data before loading
//! the next.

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
use crate::summary::{CaseSummary, FailureMetrics, Summary, Support};
use crate::trials::CaseTrials;

/// A run's aggregated results across all cases.
#[derive(Debug, Default)]
pub struct ExperimentResults {
    /// Trial metadata for each case.
    pub case_runs: Vec<CaseRun>,
    /// The metric estimates for every case.
    pub summary: Summary,
    /// The curves for each case and namespace.
    pub curves: Vec<Curves>,
    /// The faults for each case and namespace.
    pub faults: Vec<NamespaceFaults>,
    /// Each case's threshold results, in the same order as `case_runs`.
    pub assessments: Vec<Assessment>,
}

/// Metadata about a case's completed trials.
#[derive(Clone, Debug)]
pub struct CaseRun {
    /// The case label.
    pub label: String,
    /// The execution mode the trials used.
    pub execution: Execution,
    /// The number of completed trials.
    pub trials: u32,
    /// A checksum of every trial's responses and their completion times.
    pub fingerprint: u64,
}

impl CaseRun {
    /// Looks up this run's case in `cases` by label.
    ///
    /// # Panics
    /// Panics if no label matches, which means `cases` came from a different scenario.
    pub fn case<'c>(&self, cases: &'c [Case]) -> &'c Case {
        cases
            .iter()
            .find(|case| case.label == self.label)
            .expect("a run is of a case of its scenario")
    }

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
    /// Aggregates every case's trials in parallel.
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

    /// Aggregates a single case's trials. Build `failure_metrics` from all cases in the run, so
    /// that they all report the same metrics.
    pub fn from_case(trials: &CaseTrials, failure_metrics: &FailureMetrics) -> ExperimentResults {
        let case_summary = CaseSummary::new(trials, failure_metrics);
        let assessment = Assessment::new(trials, &case_summary);

        // A queue that grows without bound, or that the trials can't reproduce, invalidates every
        // curve, even though some summary rows remain valid.
        let skipped_time = &case_summary.skipped_time;
        let curves_are_invalid = case_summary.unmodeled_queue.is_some()
            || case_summary.is_invalid(MetricKey::READ_P99)
            || skipped_time.support(MetricKey::READ_P99, None) != Support::Full;
        let empty_trials = curves_are_invalid.then(|| trials.emptied());
        let reported_trials = empty_trials.as_ref().unwrap_or(trials);
        let mut curves = reported_curves(reported_trials);
        for curves in &mut curves {
            if curves_are_invalid {
                // Drop the timelines, since empty trials would report every rate as zero.
                curves.timeline.clear();
            } else if skipped_time.misses_writes() {
                curves.remove_staleness();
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

    /// Iterates over all threshold checks in case order, pairing each with its case's assessment.
    pub fn checks(&self) -> impl Iterator<Item = (&Assessment, &Check)> {
        self.assessments.iter().flat_map(|assessment| {
            assessment
                .checks
                .iter()
                .map(move |check| (assessment, check))
        })
    }

    /// Appends the cases in `other` to these results.
    pub fn append(&mut self, other: ExperimentResults) {
        self.case_runs.extend(other.case_runs);
        self.summary.append(other.summary);
        self.curves.extend(other.curves);
        self.faults.extend(other.faults);
        self.assessments.extend(other.assessments);
    }

    /// Pairs each run with its case in a single pass. `cases` must come from the scenario that
    /// produced these results.
    pub fn runs_with_cases<'c>(
        &self,
        cases: &'c [Case],
    ) -> impl Iterator<Item = (&CaseRun, &'c Case)> {
        // Runs are in case order, but partial results may skip some cases.
        let mut cases = cases.iter();
        self.case_runs.iter().map_while(move |run| {
            let case = cases.find(|case| case.label == run.label)?;
            Some((run, case))
        })
    }

    /// Compares each variant against the first, which serves as the baseline. All variants must
    /// have run the same trials.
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

    /// Computes the overall decision for `scenario`, which must be the scenario that produced these
    /// results.
    ///
    /// # Panics
    /// Panics if the results contain a case that isn't in `scenario`.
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

    /// Returns the expected number of simulated operations across all completed trials.
    pub fn operations(&self, scenario: &Scenario) -> f64 {
        let mut operations = 0.0;
        for (run, case) in self.runs_with_cases(&scenario.cases) {
            operations += case.simulated_operations() * f64::from(run.trials);
        }
        operations
    }
}
