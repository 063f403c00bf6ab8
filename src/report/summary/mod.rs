//! Condenses a run into one headline, one table, and a setup description.
//!
//! The summary doesn't guess what the user wants to know. Every metric that the scenario can affect
//! gets a row (`rows`), the rows' values form a `MetricMatrix`, and both the table (`tables`) and the
//! headline (`headline`) are derived from that matrix, so they can't disagree. The terminal, Markdown,
//! JSON, JUnit, and HTML outputs only handle layout.

mod claims;
mod derived;
mod headline;
pub(crate) mod junit;
mod labels;
pub(crate) mod live_metrics;
mod markdown;
mod matrix;
mod names;
mod outages;
mod rows;
pub(crate) mod sample;
pub(crate) mod setup;
mod table;
mod tables;
mod terminal;
mod text;
mod topics;
mod verdict;
pub(crate) mod visuals;

use serde::{Deserialize, Serialize};

use edgelag_experiment::{Candidate, CaseResults, Decision, ExperimentResults};
use edgelag_model::case::{Case, Threshold};
use edgelag_scenario::Scenario;
use edgelag_scenario::text::escape;

use headline::Writer;
use labels::Incidents;
use matrix::{Axis, MetricMatrix};
use names::CandidateNames;
pub use setup::SetupLine;
pub(crate) use setup::setup_lines_for_case;
pub use table::{SummaryTable, TableCell, TableColumn, TableRow, VerdictMark};
pub(crate) use text::with_nbsp;

/// A run's user-facing summary. It is stored in `run.json` for the HTML report.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RunSummary {
    /// The scenario's title, or its name if it has no title.
    pub title: String,
    /// The headline, and at most one more line that explains it or gives the next metric. A notice
    /// precedes them if the results are partial.
    pub lines: Vec<String>,
    /// The table that backs up the headline. A single case's percentiles get a second table, and a
    /// sweep of two settings may get one grid per metric.
    pub tables: Vec<SummaryTable>,
    /// Explanations for the symbols in the tables.
    pub legend: Vec<String>,
    /// A description of the simulated system and workload.
    pub setup: Vec<SetupLine>,
    /// The number and length of the trials, which only verbose output and the report show.
    pub trials: SetupLine,
    /// A caveat about the error in modeled round-trip times, shown in the HTML report. `None` if
    /// the scenario specifies its own round-trip times.
    pub(crate) accuracy: Option<String>,
}

/// Controls which metrics the summary tables include.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verbosity {
    /// The scenario's requested metrics, and all others that it can affect.
    Normal,
    /// The requested metrics, and those that a fix might make worse, with one row per case.
    WithTradeOffs,
    /// Every metric for every case.
    Everything,
}

/// The input to a summary: a run's results, its decision, and display names for its cases.
///
/// Cases are identified by their index in `decision.candidates`.
pub(crate) struct DecidedRun<'a> {
    name: &'a str,
    scenario: &'a Scenario,
    results: &'a ExperimentResults,
    decision: &'a Decision<'a>,
    /// Whether some trials haven't finished.
    is_partial: bool,
    /// The cached result of [`Decision::thresholds`].
    thresholds: Vec<&'a Threshold>,
    names: CandidateNames,
    incidents: Incidents,
    /// The cached result of `outages::worst_outage` for each case.
    worst_outages: Vec<CaseResults<'a>>,
}

impl<'a> DecidedRun<'a> {
    pub(crate) fn new(
        name: &'a str,
        scenario: &'a Scenario,
        results: &'a ExperimentResults,
        decision: &'a Decision<'a>,
        is_partial: bool,
    ) -> DecidedRun<'a> {
        DecidedRun {
            name,
            scenario,
            results,
            decision,
            is_partial,
            thresholds: decision.thresholds(),
            names: CandidateNames::new(scenario, decision),
            incidents: Incidents::new(decision),
            worst_outages: decision
                .candidates
                .iter()
                .map(outages::worst_outage)
                .collect(),
        }
    }

    fn candidate(&self, case: usize) -> &'a Candidate<'a> {
        &self.decision.candidates[case]
    }

    fn cases(&self) -> Vec<&'a Case> {
        let candidates = self.decision.candidates.iter();
        candidates.map(Candidate::case).collect()
    }

    /// Returns `true` if the run has exactly one case and is not a search.
    fn is_single_case(&self) -> bool {
        self.decision.candidates.len() == 1 && self.decision.solutions.is_none()
    }

    /// Returns `true` if a fault was tried at several locations or start times.
    fn has_alternatives(&self) -> bool {
        let mut candidates = self.decision.candidates.iter();
        candidates.any(|candidate| candidate.cases.len() > 1)
    }

    fn worst_outage(&self, case: usize) -> CaseResults<'a> {
        self.worst_outages[case]
    }

    fn partial_notice(&self) -> Option<String> {
        if !self.is_partial {
            return None;
        }
        let runs = self.results.case_runs.iter();
        let finished: u64 = runs.map(|run| u64::from(run.trials)).sum();
        let cases = self.scenario.cases.iter();
        let planned_trials: Option<u64> = cases
            .map(|case| case.plan.rounds.fixed_trials().map(u64::from))
            .sum();

        Some(match planned_trials {
            Some(total) => {
                format!("Partial results: only {finished} of {total} trials have finished")
            }
            None => format!("Partial results: the run was interrupted after {finished} trials"),
        })
    }
}

impl RunSummary {
    pub(crate) fn new(run: &DecidedRun, verbosity: Verbosity) -> RunSummary {
        let mut matrix = MetricMatrix::new(run, Verbosity::Normal);
        let (mut headline, mut standard) = headline_and_tables(run, &matrix);
        if !standard.iter().all(SummaryTable::fits) {
            matrix.merge_sides();
            (headline, standard) = headline_and_tables(run, &matrix);
        }
        let lines = run.partial_notice().into_iter().chain(headline).collect();

        let trials = setup::trials_line(run);
        let mut setup = setup::setup_lines(run);
        let tables = match verbosity {
            Verbosity::Normal => standard,
            Verbosity::WithTradeOffs => {
                vec![tables::by_case(run, &MetricMatrix::by_case(run, verbosity))]
            }
            Verbosity::Everything => {
                setup.push(trials.clone());
                let mut matrices = vec![MetricMatrix::by_case(run, verbosity)];
                if matrix.axis == Axis::Phases {
                    matrices.push(MetricMatrix::new(run, verbosity));
                }
                let matrices = matrices.iter();
                matrices
                    .map(|matrix| tables::verbose(run, matrix))
                    .collect()
            }
        };

        let title = match run.scenario.title.as_str() {
            "" => run.name,
            title => title,
        };
        RunSummary {
            title: escape(title),
            lines,
            legend: tables::legend(&tables),
            tables,
            setup,
            trials,
            accuracy: setup::accuracy_caveat(&run.cases()),
        }
    }
}

fn headline_and_tables(
    run: &DecidedRun,
    matrix: &MetricMatrix,
) -> (Vec<String>, Vec<SummaryTable>) {
    let mut writer = Writer::new(run, matrix);
    let headline = writer.headline();
    (headline, tables::standard(run, matrix, &writer.quoted))
}
