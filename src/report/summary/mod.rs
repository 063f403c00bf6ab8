//! The answer of a run in words: verdict, warnings, one table, and what was simulated.
//!
//! Nothing is decided here. [`Answer::new`] words a [`Decision`]; terminal, Markdown, JUnit and the
//! page only lay the answer out, so they cannot differ.

pub(crate) mod assumptions;
mod choice;
pub(crate) mod details;
mod flow_tables;
mod flows;
pub(crate) mod illustration;
pub(crate) mod junit;
mod legend;
pub(crate) mod live_figures;
mod markdown;
mod names;
mod one_case;
pub(crate) mod sample;
pub(crate) mod setting_grid;
mod several_cases;
mod simulated;
mod solutions;
mod statement;
mod table;
mod tables;
mod terminal;
mod text;
mod warnings;
mod wording;

use serde::{Deserialize, Serialize};

use edgelag_experiment::{Decision, Profile, Results, Verdict};
use edgelag_model::case::{Case, Figure};
use edgelag_scenario::Scenario;

use legend::symbols;
use names::Names;
pub use simulated::Fact;
pub use statement::{Leaders, Statement};
pub use table::{Mark, Table, TableCell, TableColumn, TableRow};
pub use tables::Extent;
pub(crate) use text::{sentence_and_rest, unbreakable_pieces};
use wording::Wording;

/// What a run says to its reader. `run.json` stores it for the page.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Answer {
    /// The conclusion, in a few lines. If trials are missing, the first line says so.
    pub verdict: Vec<Statement>,
    /// What else could change the reader's decision; each text follows the word "Warning:".
    pub warnings: Vec<String>,
    /// The table, in several blocks if one is too wide or if its figures cover different times.
    pub tables: Vec<Table>,
    /// Sentences about what the table leaves out.
    pub(crate) remarks: Vec<String>,
    /// Each symbol that occurs in the table, with its meaning.
    pub symbols: Vec<String>,
    /// Users, store, faults and trials.
    pub simulated: Vec<Fact>,
    /// How far the round trips of the model are from real ones, for the page; `None` if the
    /// scenario states them.
    pub(crate) accuracy: Option<String>,
    /// Whether the run is a single case with stale reads or broken flows, which `edgelag why` can
    /// explain.
    pub suggests_why: bool,
}

/// What an answer is about.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DecidedRun<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) results: &'a Results,
    pub(crate) decision: &'a Decision,
    /// Whether trials are missing.
    pub(crate) is_partial: bool,
}

impl<'a> DecidedRun<'a> {
    fn wording(&self) -> Wording<'a> {
        Wording {
            decision: self.decision,
            names: Names::of(self.scenario, self.decision),
        }
    }

    /// The cases of the decision, in its order.
    fn cases(&self) -> Vec<&'a Case> {
        self.decision
            .profiles
            .iter()
            .map(|profile| &self.scenario.cases[profile.position])
            .collect()
    }

    fn partial_notice(&self) -> Option<String> {
        if !self.is_partial {
            return None;
        }
        let finished: u64 = self
            .results
            .case_runs
            .iter()
            .map(|run| u64::from(run.trials))
            .sum();
        let cases = self.scenario.cases.iter();
        let fixed: Option<u64> = cases
            .map(|it| it.rounds.fixed_trials().map(u64::from))
            .sum();

        Some(match fixed {
            Some(all) => format!("Partial results: only {finished} of {all} trials have finished."),
            None => format!("Partial results: the run was interrupted after {finished} trials."),
        })
    }
}

impl Answer {
    pub(crate) fn new(run: DecidedRun, extent: Extent) -> Answer {
        let decision = run.decision;
        let wording = run.wording();
        let cases = run.cases();

        let mut verdict = Vec::from_iter(run.partial_notice().map(Statement::Sentence));
        verdict.extend(verdict_in_words(&wording, &cases));

        // What limits the verdict itself comes before what is wrong with single cases.
        let mut warnings = simulated::unequal_terms(&wording, &cases);
        for caveat in &decision.caveats {
            warnings.push(warnings::warning(&wording, caveat));
        }

        let tables = tables::tables(&wording, extent, usize::MAX);

        let mut remarks = Vec::new();
        if tables.hidden > 0 {
            let hidden = wording.names.count(tables.hidden);
            remarks.push(format!("Not shown: {hidden}; -v prints all."));
        }
        remarks.extend(tables.remarks);

        Answer {
            verdict,
            warnings,
            symbols: symbols(&tables.blocks, &remarks),
            tables: tables.blocks,
            remarks,
            simulated: simulated::facts(&wording, run.scenario, &cases, extent),
            accuracy: simulated::accuracy(&cases),
            suggests_why: matches!(&decision.profiles[..], [only] if is_explainable(only)),
        }
    }

    /// The part of the traffic that the trials have simulated; `None` if they had all of it.
    pub fn sample(&self) -> Option<&str> {
        let fact = self
            .simulated
            .iter()
            .find(|fact| fact.label == simulated::SAMPLE)?;
        Some(&fact.text)
    }
}

fn is_explainable(profile: &Profile) -> bool {
    profile.number(Figure::StaleRate) > 0.0
        || profile.flows.iter().any(|advice| !advice.breaks.is_empty())
}

fn verdict_in_words(wording: &Wording, cases: &[&Case]) -> Vec<Statement> {
    match &wording.decision.verdict {
        Verdict::NoResults => {
            let text = "No results: no operation started after the warm-up.";
            vec![Statement::Sentence(text.to_owned())]
        }
        Verdict::OneCase(findings) => one_case::verdict(wording, findings, cases[0]),
        Verdict::Trends(all) => several_cases::trends(wording, all),
        Verdict::Differences(all) => several_cases::differences(wording, all),
        Verdict::Choice(choice) => choice::verdict(wording, choice),
    }
}
