//! Computes the results case by case, so that the trials of a case can be dropped before the next
//! case is loaded.

use super::summary::{FailureMetrics, rows_for_gates, summarise_case, timelines};
use super::system_limits::beyond_limits;
use super::why::{StaleKey, TypicalRead};
use super::{
    CaseTrials, Curves, GateResult, Map, Summary, TheoryRow, beside_theory, curves, evaluate_gates,
    maps, sensitivities,
};
use edgelag_core::base::parallel;
use edgelag_core::case::Case;
use edgelag_scenario::Scenario;
use edgelag_world::Execution;

/// The results of a run.
#[derive(Debug, Default)]
pub struct Results {
    /// The finished trials of each case.
    pub case_runs: Vec<CaseRun>,
    /// The estimates.
    pub summary: Summary,
    /// The curves, by case and namespace.
    pub curves: Vec<Curves>,
    /// The maps, by case and namespace.
    pub maps: Vec<Map>,
    /// The verdicts of the gates.
    pub gates: Vec<GateResult>,
    /// The estimates for which a formula is known.
    pub theory: Vec<TheoryRow>,
    /// The key with the stale read that the report page explains, from the first case that has any.
    pub stale_key: Option<StaleKey>,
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

/// The estimates of all outcomes.
pub fn summarise(outcomes: &[CaseTrials]) -> Summary {
    let failure_metrics = FailureMetrics::of(outcomes);
    let mut summary = Summary::default();
    for outcome in outcomes {
        summary.append(Summary::of_case(outcome, &failure_metrics));
    }
    summary
}

impl Summary {
    fn of_case(outcome: &CaseTrials, failure_metrics: &FailureMetrics) -> Summary {
        let rows = summarise_case(outcome, failure_metrics);
        let (sites, beyond_limits) = (timelines(outcome), beyond_limits(outcome.case));
        Summary {
            sensitivities: sensitivities(outcome, &rows),
            rows,
            sites,
            beyond_limits,
            trials: Vec::new(),
        }
    }

    /// Adds the values of each trial alone, with the same `failure_metrics` as the estimates.
    pub fn add_trials(&mut self, outcome: &CaseTrials, failure_metrics: &FailureMetrics) {
        for trial in outcome.one_by_one() {
            let rows = summarise_case(&trial, failure_metrics);
            self.trials
                .extend(rows.into_iter().map(|row| (trial.numbers[0], row)));
        }
    }

    fn append(&mut self, more: Summary) {
        self.rows.extend(more.rows);
        self.sites.extend(more.sites);
        self.beyond_limits.extend(more.beyond_limits);
        self.sensitivities.extend(more.sensitivities);
    }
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

    /// Summarises the trials of a case.
    pub fn of(outcome: &CaseTrials) -> CaseRun {
        let trials = &outcome.trials;
        CaseRun {
            label: outcome.case.label.clone(),
            execution: outcome.execution,
            trials: trials.len() as u32,
            fingerprint: trials
                .iter()
                .fold(0, |sum: u64, trial| sum.rotate_left(1) ^ trial.fingerprint),
        }
    }
}

impl Results {
    /// Computes the results of all cases.
    pub fn of(outcomes: &[CaseTrials]) -> Results {
        let failure_metrics = FailureMetrics::of(outcomes);
        let mut results = Results::default();
        let cases = parallel::map(outcomes, |outcome| {
            Results::of_case(outcome, &failure_metrics)
        });
        for case in cases {
            results.append(case);
        }
        results
    }

    /// Computes the results of one case. `failure_metrics` must cover all cases, so that all report
    /// the same metrics.
    pub fn of_case(outcome: &CaseTrials, failure_metrics: &FailureMetrics) -> Results {
        let (summary, curves) = parallel::join(
            || Summary::of_case(outcome, failure_metrics),
            || curves(outcome),
        );
        let gates = if outcome.case.gates.is_empty() {
            Vec::new()
        } else {
            evaluate_gates(
                outcome.case,
                outcome.trials.len() as u32,
                &rows_for_gates(outcome),
            )
        };
        Results {
            theory: beside_theory(outcome.case, &summary.rows),
            summary,
            gates,
            curves,
            maps: maps(outcome),
            case_runs: vec![CaseRun::of(outcome)],
            stale_key: StaleKey::of(outcome),
        }
    }

    /// Adds the results of further cases.
    pub fn append(&mut self, more: Results) {
        self.theory.extend(more.theory);
        self.summary.append(more.summary);
        self.gates.extend(more.gates);
        self.curves.extend(more.curves);
        self.maps.extend(more.maps);
        self.case_runs.extend(more.case_runs);
        self.stale_key = self.stale_key.take().or(more.stale_key);
    }

    /// Explains a typical stale read; `None` if there is none, or if this would take too long.
    pub fn typical_read(&self, scenario: &Scenario) -> Option<TypicalRead> {
        let operations = self
            .case_runs
            .iter()
            .map(|run| run.case(&scenario.cases).operations() * f64::from(run.trials));
        self.stale_key.as_ref()?.explain(scenario, operations.sum())
    }
}
