//! Condenses a run into a few headline findings, result tables, and a setup description.
//!
//! The summary doesn't guess what the user wants to know. The scenario's objective, thresholds, and
//! `show` list drive the content, and the metric definitions supply the rest.
//!
//! Findings and tables both read their values from a `MetricMatrix`, so they can't disagree. The
//! terminal, Markdown, JSON, JUnit, and HTML outputs only handle layout.

mod findings;
pub(crate) mod junit;
mod labels;
pub(crate) mod live_metrics;
mod markdown;
mod matrix;
mod names;
mod outages;
pub(crate) mod sample;
mod setup;
mod table;
mod tables;
mod terminal;
mod text;
mod verdict;
pub(crate) mod visuals;

use serde::{Deserialize, Serialize};

use edgelag_experiment::{Candidate, Decision, ExperimentResults};
use edgelag_model::case::{Case, Threshold};
use edgelag_scenario::Scenario;
use edgelag_scenario::text::escape;

use crate::text::numbers::with_separators;
use labels::Incidents;
use matrix::{Axis, MetricMatrix};
use names::CandidateNames;
pub use setup::SetupLine;
pub(crate) use setup::setup_lines_for_case;
pub use table::{SummaryTable, TableCell, TableColumn, TableRow, VerdictMark};
pub(crate) use text::with_nbsp;

/// The maximum number of summary lines, excluding the partial-results notice.
const MAX_LINES: usize = 3;

/// A run's user-facing summary. It is stored in `run.json` for the HTML report.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RunSummary {
    /// The scenario's title, or its name if it has no title.
    pub title: String,
    /// The headlines, in order: verdict, downtime and data loss, most severe alert, and main
    /// findings.
    pub lines: Vec<String>,
    /// The metric tables that back up the headlines.
    pub tables: Vec<SummaryTable>,
    /// Explanations for the symbols in the tables.
    pub legend: Vec<String>,
    /// A description of the simulated system and workload.
    pub setup: Vec<SetupLine>,
    /// A caveat about the error in modeled round-trip times, shown in the HTML report. `None` if
    /// the scenario specifies its own round-trip times.
    pub(crate) accuracy: Option<String>,
}

/// Controls which metrics the summary tables include.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verbosity {
    /// The scenario's requested metrics (or the defaults if it requests none), plus any that raise
    /// an alert.
    Normal,
    /// Like `Normal`, plus key metrics that differ between cases, even if the scenario doesn't
    /// request them.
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

    /// Returns `true` if the scenario has no objective, thresholds, or `show` list.
    fn is_exploratory(&self) -> bool {
        let decision = self.decision;
        decision.objective.is_none()
            && self.thresholds.is_empty()
            && decision.shown_metrics().is_empty()
    }

    fn placement_notice(&self) -> Option<String> {
        let placements = self.scenario.placements.as_ref()?;
        let count = with_separators(placements.count as f64);
        Some(if placements.tried as u64 == placements.count {
            format!("The cases are the best of all {count} placements in a first trial")
        } else {
            format!(
                "Not exhaustive: the cases are the best of {} tried placements, out of {count}",
                placements.tried
            )
        })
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
        let breakdown = matrix.breakdown(run, Verbosity::Normal);
        let tables = match verbosity {
            Verbosity::Normal => tables::standard(run, &matrix, breakdown.as_ref()),
            Verbosity::WithTradeOffs => {
                // The cases here are candidate fixes whose names already describe the change, so
                // omit mechanism labels such as "strict quorum".
                let mut matrix = MetricMatrix::new(run, verbosity);
                for subject in &mut matrix.entries {
                    subject.mechanism.clear();
                }
                tables::standard(run, &matrix, None)
            }
            Verbosity::Everything => tables::verbose(run, &MetricMatrix::new(run, verbosity)),
        };

        if matrix.axis == Axis::Cases {
            matrix.merge_sides();
        }
        let lines = lines(run, matrix, breakdown);

        let title = match run.scenario.title.as_str() {
            "" => run.name,
            title => title,
        };

        RunSummary {
            title: escape(title),
            lines,
            legend: tables::legend(&tables),
            tables,
            setup: setup::setup_lines(run),
            accuracy: setup::accuracy_caveat(&run.cases()),
        }
    }
}

fn lines<'a>(
    run: &DecidedRun,
    mut matrix: MetricMatrix<'a>,
    mut breakdown: Option<MetricMatrix<'a>>,
) -> Vec<String> {
    let mut lines = verdict::lines(run);
    let incidents = outages::IncidentSummary::new(run);
    let after_verdict = lines.len().min(1);
    lines.splice(
        after_verdict..after_verdict,
        run.placement_notice()
            .into_iter()
            .chain(incidents.headlines.clone()),
    );
    for matrix in [&mut matrix].into_iter().chain(&mut breakdown) {
        matrix.series.retain(|series| !incidents.covers(series));
    }

    let alert = findings::alerts(run, &matrix).first().copied();
    lines.truncate(
        (MAX_LINES - usize::from(alert.is_some())).max(after_verdict + incidents.headlines.len()),
    );
    lines.extend(alert.map(|series| findings::describe_series(run, &matrix, series)));
    lines.extend(incidents.details);
    lines.truncate(MAX_LINES);

    let lines_left = MAX_LINES - lines.len();
    lines.extend(findings::lines(
        run,
        &matrix,
        breakdown.as_ref(),
        alert,
        lines_left,
    ));
    if lines.is_empty() {
        lines.push("No results: no operation started after the warm-up".to_owned());
    }

    lines.splice(..0, run.partial_notice());
    lines
}
