//! Which guarantees a history keeps: the verdicts, and the witnesses in words and as a chart.

mod witness;
mod wording;

use itertools::Itertools;
use serde_json::{Value, json};

use edgelag_core::base::words::pluralize;
use edgelag_experiment::Conformity;
use edgelag_measurements::{Finding, History, Record, Undecided};

use crate::charts::story::MAX_STEPS;
use wording::{Narrator, reason, result, title};

/// Longer witnesses help nobody; only JSON has all their operations.
const MAX_OPERATIONS: usize = MAX_STEPS;

/// Resolves the seeming contradiction of a linearizable history that violates a weaker guarantee.
const LINEARIZABLE_BUT_VIOLATED: &str = "Linearizability ignores versions, and operations that \
    touch overlap. Session guarantees use versions, and an operation follows one that ends when it \
    starts.";

/// The findings about the guarantees that a history must keep.
#[derive(Clone, Copy, Debug)]
pub struct Verification<'a> {
    /// The operations that were checked.
    pub history: &'a History,
    /// One for each guarantee, in the order in which they are reported.
    pub findings: &'a [Finding],
}

impl Verification<'_> {
    /// The worst verdict on any guarantee; a pass if none was checked.
    pub fn verdict(&self) -> Conformity {
        self.findings
            .iter()
            .map(verdict_on)
            .max()
            .unwrap_or(Conformity::Pass)
    }

    /// The answer, a line for each guarantee, and the witnesses.
    pub fn to_text(&self) -> String {
        let operations = pluralize(self.history.effective().count(), "operation");
        let mut text = format!("{}\nChecked {operations}.\n", self.answer());
        for skipped in self.history.skipped_by_verify() {
            text += &format!("Skipped {skipped}.\n");
        }

        text.push('\n');
        for finding in self.findings {
            text += &format!("  {:<21}{}\n", title(finding), result(finding));
        }

        if self.verdict() == Conformity::Fail && self.is_linearizable() {
            text += &format!("\n{LINEARIZABLE_BUT_VIOLATED}\n");
        }

        for finding in self.findings {
            if finding.violations > 0 {
                text += &format!("\nViolation of {}: {}\n", title(finding), reason(finding));
                text += &self.numbered_lines(&finding.witness);
            }
        }
        text
    }

    /// The verdicts and the witnesses, whose operations have the columns of the history.
    pub fn to_json(&self) -> String {
        let guarantees: Vec<Value> = self
            .findings
            .iter()
            .map(|finding| self.finding_json(finding))
            .collect();

        let mut skipped = Vec::new();
        for rows in self.history.skipped_by_verify() {
            skipped.push(json!({
                "reason": rows.reason.name(),
                "lines": rows.count,
                "first_line": rows.first_line,
            }));
        }

        let document = json!({
            "verdict": self.verdict(),
            "operations": self.history.effective().count(),
            "skipped": skipped,
            "guarantees": guarantees,
        });
        format!("{document:#}\n")
    }

    /// The first witness that is short enough as an SVG picture, with a lane for each client;
    /// `None` without such a witness.
    pub fn to_svg(&self) -> Option<String> {
        let finding = self
            .findings
            .iter()
            .find(|finding| (1..=MAX_OPERATIONS).contains(&finding.witness.len()))?;
        Some(witness::chart(self.history, finding)?.to_svg())
    }

    /// One sentence that names the guarantees with the worst verdict.
    fn answer(&self) -> String {
        let worst = self.verdict();
        let names = self
            .findings
            .iter()
            .filter(|finding| verdict_on(finding) == worst)
            .map(title)
            .join(", ");

        match worst {
            Conformity::Pass => format!("The history keeps: {names}."),
            Conformity::Inconclusive => format!("No violation was found, but undecided: {names}."),
            Conformity::Fail => format!("The history violates: {names}."),
        }
    }

    fn is_linearizable(&self) -> bool {
        self.findings
            .iter()
            .any(|finding| finding.guarantee.is_none() && verdict_on(finding) == Conformity::Pass)
    }

    fn numbered_lines(&self, witness: &[Record]) -> String {
        let shown = &witness[..witness.len().min(MAX_OPERATIONS)];
        let decimals = decimals_of_seconds(shown);
        let narrator = Narrator::new(self.history);

        let mut text = String::new();
        for (number, operation) in (1..).zip(shown) {
            let start = narrator.seconds(operation.start);
            let end = match operation.end {
                Record::NEVER => ", no answer".to_owned(),
                end => format!(" to {:.decimals$} s", narrator.seconds(end)),
            };
            let sentence = narrator.sentence(operation);
            text += &format!("  {number}. {start:.decimals$} s{end}: {sentence}\n");
        }
        text
    }

    fn finding_json(&self, finding: &Finding) -> Value {
        let witness: Vec<Value> = finding
            .witness
            .iter()
            .map(|operation| self.operation_json(operation))
            .collect();

        json!({
            "name": finding.name(),
            "verdict": verdict_on(finding),
            "violations": finding.violations,
            "undecided": finding.undecided.map(Undecided::reason),
            "witness": witness,
        })
    }

    fn operation_json(&self, operation: &Record) -> Value {
        let end = match operation.end {
            Record::NEVER => None,
            end => Some(end),
        };

        json!({
            "line": operation.line,
            "client": self.history.name(operation.client),
            "op": operation.kind.name(),
            "key": self.history.name(operation.key),
            "value": self.history.name(operation.value),
            "version": operation.version,
            "start_ns": operation.start,
            "end_ns": end,
        })
    }
}

fn verdict_on(finding: &Finding) -> Conformity {
    if finding.violations > 0 {
        Conformity::Fail
    } else if finding.undecided.is_some() {
        Conformity::Inconclusive
    } else {
        Conformity::Pass
    }
}

/// Times are shown in microseconds, unless two of them are closer than that.
fn decimals_of_seconds(operations: &[Record]) -> usize {
    const NANOS_PER_MICRO: u64 = 1_000;

    let needs_nanos = operations
        .iter()
        .flat_map(|operation| [operation.start, operation.end])
        .sorted()
        .tuple_windows()
        .any(|(earlier, later)| (1..NANOS_PER_MICRO).contains(&later.abs_diff(earlier)));

    if needs_nanos { 9 } else { 6 }
}
