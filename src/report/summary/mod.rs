//! The summary of a run: a few lines, a table, and the setup.
//!
//! It does not guess the question. The scenario says what it asks, and the declarations of the
//! metrics supply the rest. All values go into a `MetricMatrix` first. Lines and tables are both read from
//! it, so they can't disagree; the terminal, Markdown, JSON, JUnit and the page only lay them out.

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

/// The summary has at most this many lines, apart from a notice that trials are missing.
const MAX_LINES: usize = 3;

/// What a run says to its reader. `run.json` stores it for the page.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RunSummary {
    /// The title of the scenario, or else its name.
    pub title: String,
    /// The verdict, downtime and data loss, the worst harm, and the main findings, in this order.
    pub lines: Vec<String>,
    /// The values behind the lines.
    pub tables: Vec<SummaryTable>,
    /// What the marks in the tables mean.
    pub legend: Vec<String>,
    /// What was simulated.
    pub setup: Vec<SetupLine>,
    /// How far the round trips of the model are from real ones, for the page; `None` if the
    /// scenario states them.
    pub(crate) accuracy: Option<String>,
}

/// How much the tables have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Verbosity {
    /// The metrics that the scenario asks for or else the main ones, and all harms.
    Normal,
    /// Also the main metrics that differ between the cases, whatever the scenario asks for.
    WithTradeOffs,
    /// All metrics of all cases.
    Everything,
}

/// A run with its decision and the names of its cases. Cases are positions among the candidates of
/// the decision.
pub(crate) struct DecidedRun<'a> {
    name: &'a str,
    scenario: &'a Scenario,
    results: &'a ExperimentResults,
    decision: &'a Decision<'a>,
    /// Whether trials are missing.
    is_partial: bool,
    /// See [`Decision::thresholds`].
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

    /// Whether it has one case, and nothing to compare it with.
    fn is_single_case(&self) -> bool {
        self.decision.candidates.len() == 1 && self.decision.solutions.is_none()
    }

    /// Whether the scenario has no objective, no thresholds, and no `show`.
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
            .map(|case| case.rounds.fixed_trials().map(u64::from))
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
                // A fix's name already says what changes.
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
