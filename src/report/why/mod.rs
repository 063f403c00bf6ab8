//! Explanations of stale reads: a verdict, sentences, a table of them, and a space-time diagram for
//! each read.

mod advice;
mod counterfactuals;
mod detour;
mod diagram;
mod evicted;
mod heading;
mod json;
mod local;
mod read_context;
mod sentences;
mod table;
mod verdict;

use crate::charts::engine;
use crate::contents::ResultFile;
use crate::text::part::Part;
use edgelag_experiment::why::{Explanation, TrialContext, TypicalRead};
use edgelag_scenario::Scenario;

/// Explanations of some reads of one trial.
#[derive(Clone, Copy)]
pub struct Why<'a> {
    /// The scenario's name, as in its file name.
    pub scenario: &'a str,
    /// The trial.
    pub trial_context: TrialContext<'a>,
    /// The reads.
    pub reads: &'a [Explanation],
}

edgelag_core::named! {
    /// The purpose of a line.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum LineKind {
        /// Says which changes would have made the read fresh.
        Verdict = "verdict",
        /// Identifies the read.
        Heading = "heading",
        /// Describes an event.
        Sentence = "sentence",
        /// Reports the outcome of a changed setting.
        Counterfactual = "counterfactual",
        /// Says what a customer of the service can do.
        Advice = "advice",
    }
}

/// One line of the explanation of a read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Line {
    /// Its purpose.
    pub kind: LineKind,
    /// The text. Names are as in the scenario.
    pub text: String,
    /// The outcome of a counterfactual.
    pub outcome: Option<CounterfactualOutcome>,
    /// The `--set` options that reproduce the counterfactual. `text` ends with them, in
    /// parentheses.
    pub settings: String,
}

edgelag_core::named! {
    /// The outcome of a counterfactual.
    #[derive(Clone, Copy, PartialEq, Eq, Debug)]
    pub enum CounterfactualOutcome {
        /// The read returned the missed version or a newer one.
        Fresh = "fresh",
        /// The read was still stale.
        Stale = "stale",
        /// Undecided: the outcome varies, the read failed or did not occur, or the missed write had
        /// not committed.
        Open = "open",
    }
}

/// The name of the table.
pub const TABLE: &str = "why.csv";

/// The name of the diagram of a read.
fn picture(at: usize) -> String {
    format!("why-{}.svg", at + 1)
}

/// Whether `why` writes a file of this name.
pub fn is_ours(name: &str) -> bool {
    let number = name
        .strip_prefix("why-")
        .and_then(|rest| rest.strip_suffix(".svg"));
    name == TABLE || number.is_some_and(|number| number.parse::<u32>().is_ok())
}

impl Why<'_> {
    /// All lines about one read: verdict, heading, events, counterfactuals.
    pub fn lines(&self, read: &Explanation) -> Vec<Line> {
        let line = |kind| {
            move |text| Line {
                kind,
                text,
                outcome: None,
                settings: String::new(),
            }
        };
        let context = read_context::ReadContext::of(self.trial_context.case, &read.facts);
        let verdict = verdict::verdict(&context, read).map(line(LineKind::Verdict));
        let heading =
            std::iter::once(heading::heading(&context, read)).map(line(LineKind::Heading));
        let events = sentences::sentences(&context)
            .into_iter()
            .map(line(LineKind::Sentence));
        let tested_changes = read.tried.iter().map(|tested_change| Line {
            kind: LineKind::Counterfactual,
            text: counterfactuals::sentence(&context, tested_change),
            outcome: counterfactuals::counterfactual_outcome(&context, tested_change),
            settings: counterfactuals::settings(&context, tested_change),
        });
        let advice = advice::advice(self.trial_context.case, read)
            .into_iter()
            .map(line(LineKind::Advice));
        verdict
            .into_iter()
            .chain(heading)
            .chain(events)
            .chain(tested_changes)
            .chain(advice)
            .collect()
    }

    /// The table and one diagram per read.
    pub fn files(&self) -> Vec<ResultFile> {
        let mut files = vec![table::table(self)];
        for (at, read) in self.reads.iter().enumerate() {
            let context = read_context::ReadContext::of(self.trial_context.case, &read.facts);
            let diagram = diagram::diagram(&context, &heading::heading(&context, read));
            files.push((picture(at), engine::space_time_svg(&diagram).into_bytes()));
        }
        files
    }

    /// A part of the report for each read.
    pub fn parts(&self) -> Vec<Part> {
        let part = |(at, read): (usize, &Explanation)| {
            let mut lines = self.lines(read);
            let heading = lines.iter().position(|line| line.kind == LineKind::Heading);
            let title = heading.map_or_else(String::new, |heading| lines.remove(heading).text);
            let text = |Line { text, outcome, .. }: Line| match outcome {
                Some(CounterfactualOutcome::Fresh) => format!("✓ {text}"),
                Some(CounterfactualOutcome::Stale) => format!("✗ {text}"),
                _ => text,
            };
            let lines = lines.into_iter().map(text).collect();
            Part {
                title,
                lines,
                picture: Some(picture(at)),
                ..Part::default()
            }
        };
        self.reads.iter().enumerate().map(part).collect()
    }

    /// The explanations as JSON.
    pub fn to_json(&self) -> String {
        json::json(self)
    }
}

/// The table and the diagram of a typical stale read of a run, and its part of the report.
pub(super) fn typical_read(
    name: &str,
    scenario: &Scenario,
    read: &TypicalRead,
) -> (Vec<ResultFile>, Vec<Part>) {
    let trial_context = TrialContext {
        case: scenario.cases[read.case].in_trial(read.trial),
        single_case: &scenario.single_case(read.case, read.trial),
        trial: read.trial,
        files: &|_: &str| Err("no changes are tested".to_owned()),
    };
    let why = Why {
        scenario: name,
        trial_context,
        reads: std::slice::from_ref(&read.explanation),
    };
    let mut parts = why.parts();
    let more = "To test which settings would have made this read fresh, run `edgelag why` on this \
                results folder.";
    let label = &scenario.cases[read.case].label;
    for part in &mut parts {
        part.lines.splice(
            ..0,
            (!label.is_empty()).then(|| format!("This read is from the case {label}.")),
        );
        part.lines.push(more.to_owned());
    }
    (why.files(), parts)
}
