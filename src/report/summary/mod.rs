//! The summary of a run: a few lines, a table, and the setup.
//!
//! It does not guess the question. The scenario says what it asks, and the declarations of the
//! metrics supply the rest. All values go into a `Sheet` first. Lines and tables are both read from
//! it, so they can't disagree; the terminal, Markdown, JSON, JUnit and the page only lay them out.

mod findings;
pub(crate) mod illustration;
pub(crate) mod junit;
mod labels;
pub(crate) mod live_metrics;
mod markdown;
mod names;
mod outages;
pub(crate) mod sample;
mod setup;
mod sheet;
mod table;
mod tables;
mod terminal;
mod text;
mod verdict;

use serde::{Deserialize, Serialize};

use edgelag_experiment::{Candidate, Decision, Results};
use edgelag_model::case::{Case, Threshold};
use edgelag_scenario::Scenario;
use edgelag_scenario::text::escape;

use crate::text::numbers::with_separators;
use labels::Incidents;
use names::Names;
pub use setup::Fact;
pub(crate) use setup::facts_of_case;
use sheet::{Axis, Sheet};
pub use table::{Mark, Table, TableCell, TableColumn, TableRow};
pub(crate) use text::unbroken;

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
    pub tables: Vec<Table>,
    /// What the marks in the tables mean.
    pub legend: Vec<String>,
    /// What was simulated.
    pub setup: Vec<Fact>,
    /// How far the round trips of the model are from real ones, for the page; `None` if the
    /// scenario states them.
    pub(crate) accuracy: Option<String>,
}

/// How much the tables have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Extent {
    /// The metrics that the scenario asks for or else the main ones, and all harms.
    Usual,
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
    results: &'a Results,
    decision: &'a Decision<'a>,
    /// Whether trials are missing.
    is_partial: bool,
    /// See [`Decision::thresholds`].
    thresholds: Vec<&'a Threshold>,
    names: Names,
    incidents: Incidents,
}

impl<'a> DecidedRun<'a> {
    pub(crate) fn new(
        name: &'a str,
        scenario: &'a Scenario,
        results: &'a Results,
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
            names: Names::new(scenario, decision),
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
    fn is_single(&self) -> bool {
        self.decision.candidates.len() == 1 && self.decision.solutions.is_none()
    }

    /// Whether the scenario has no objective, no thresholds, and no `show`.
    fn asks_nothing(&self) -> bool {
        let decision = self.decision;
        decision.objective.is_none() && self.thresholds.is_empty() && decision.shown().is_empty()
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
        let fixed: Option<u64> = cases
            .map(|it| it.rounds.fixed_trials().map(u64::from))
            .sum();

        Some(match fixed {
            Some(all) => format!("Partial results: only {finished} of {all} trials have finished"),
            None => format!("Partial results: the run was interrupted after {finished} trials"),
        })
    }
}

impl RunSummary {
    pub(crate) fn new(run: &DecidedRun, extent: Extent) -> RunSummary {
        let mut sheet = Sheet::new(run, Extent::Usual);
        let breakdown = sheet.breakdown(run, Extent::Usual);
        let tables = match extent {
            Extent::Usual => tables::usual(run, &sheet, breakdown.as_ref()),
            Extent::WithTradeOffs => {
                // A fix's name already says what changes.
                let mut sheet = Sheet::new(run, extent);
                for subject in &mut sheet.subjects {
                    subject.mechanism.clear();
                }
                tables::usual(run, &sheet, None)
            }
            Extent::Everything => tables::everything(run, &Sheet::new(run, extent)),
        };

        if sheet.axis == Axis::Cases {
            sheet.merge_sides();
        }
        let lines = lines(run, sheet, breakdown);

        let title = match run.scenario.title.as_str() {
            "" => run.name,
            title => title,
        };

        RunSummary {
            title: escape(title),
            lines,
            legend: tables::legend(&tables),
            tables,
            setup: setup::facts(run),
            accuracy: setup::accuracy(&run.cases()),
        }
    }
}

fn lines<'a>(
    run: &DecidedRun,
    mut sheet: Sheet<'a>,
    mut breakdown: Option<Sheet<'a>>,
) -> Vec<String> {
    let mut lines = verdict::lines(run);
    let damage = outages::Damage::new(run);
    let after_verdict = lines.len().min(1);
    lines.splice(
        after_verdict..after_verdict,
        run.placement_notice()
            .into_iter()
            .chain(damage.headlines.clone()),
    );
    for sheet in [&mut sheet].into_iter().chain(&mut breakdown) {
        sheet.series.retain(|series| !damage.covers(series));
    }

    let harm = findings::harms(run, &sheet).first().copied();
    lines.truncate(
        (MAX_LINES - usize::from(harm.is_some())).max(after_verdict + damage.headlines.len()),
    );
    lines.extend(harm.map(|series| findings::statement(run, &sheet, series)));
    lines.extend(damage.details);
    lines.truncate(MAX_LINES);

    let room = MAX_LINES - lines.len();
    lines.extend(findings::lines(run, &sheet, breakdown.as_ref(), harm, room));
    if lines.is_empty() {
        lines.push("No results: no operation started after the warm-up".to_owned());
    }

    lines.splice(..0, run.partial_notice());
    lines
}
