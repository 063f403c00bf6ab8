//! Which guarantees a history keeps: the verdicts, and the witnesses in words and as a space-time
//! diagram.

use edgelag_core::base::words::pluralize;
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::Guarantee;
use edgelag_experiment::Conformity;
use edgelag_measurements::{Finding, History, Name, Record};
use indexmap::IndexSet;
use itertools::Itertools;
use serde_json::json;

use crate::charts::engine::{
    Bar, Event, EventShape, Freshness, LocationLine, SpaceTime, space_time_svg,
};

/// Longer witnesses help nobody; only JSON has all their operations.
const MAX_OPERATIONS: usize = 30;

/// The findings about the guarantees that a history must keep.
#[derive(Clone, Copy, Debug)]
pub struct Verification<'a> {
    /// The history.
    pub history: &'a History,
    /// The findings.
    pub findings: &'a [Finding],
}

impl Verification<'_> {
    /// The worst verdict.
    pub fn verdict(&self) -> Conformity {
        self.findings
            .iter()
            .map(verdict)
            .max()
            .unwrap_or(Conformity::Pass)
    }

    /// The answer, a line for each guarantee, and the witnesses.
    pub fn to_text(&self) -> String {
        let names = self
            .findings
            .iter()
            .filter(|it| verdict(it) == self.verdict())
            .map(title)
            .join(", ");
        let mut text = match self.verdict() {
            Conformity::Pass => format!("The history keeps: {names}.\n"),
            Conformity::Inconclusive => {
                format!("No violation was found, but undecided: {names}.\n")
            }
            Conformity::Fail => format!("The history violates: {names}.\n"),
        };
        text += &format!(
            "Checked {}.\n\n",
            pluralize(self.history.effective().count(), "operation")
        );
        for finding in self.findings {
            let unit = if finding.guarantee.is_some() {
                "operation"
            } else {
                "key"
            };
            let least = if finding.undecided.is_some() {
                "at least "
            } else {
                ""
            };
            let result = match (finding.violations, finding.undecided) {
                (0, None) => "holds".to_owned(),
                (0, Some(reason)) => format!("undecided: {reason}"),
                (count, _) => format!("violated by {least}{}", pluralize(count, unit)),
            };
            text += &format!("  {:<21}{result}\n", title(finding));
        }
        let is_linearizable =
            |it: &Finding| it.guarantee.is_none() && verdict(it) == Conformity::Pass;
        if self.verdict() == Conformity::Fail && self.findings.iter().any(is_linearizable) {
            text += "\nLinearizability ignores versions, and operations that touch overlap. \
                     Session guarantees use versions, and an operation follows one that ends when \
                     it starts.\n";
        }
        for finding in self
            .findings
            .iter()
            .filter(|finding| finding.violations > 0)
        {
            let times = || {
                finding
                    .witness
                    .iter()
                    .take(MAX_OPERATIONS)
                    .flat_map(|it| [it.start, it.end])
            };
            let needs_nanos = times().any(|a| times().any(|b| (1..1_000).contains(&a.abs_diff(b))));
            let digits = if needs_nanos { 9 } else { 6 };
            text += &format!("\nViolation of {}: {}\n", title(finding), reason(finding));
            for (number, operation) in (1..).zip(finding.witness.iter().take(MAX_OPERATIONS)) {
                let end = match operation.end {
                    Record::NEVER => ", no answer".to_owned(),
                    end => format!(" to {:.digits$} s", self.seconds(end)),
                };
                let (start, sentence) = (self.seconds(operation.start), self.sentence(operation));
                text += &format!("  {number}. {start:.digits$} s{end}: {sentence}\n");
            }
        }
        text
    }

    /// The verdicts and the witnesses, whose operations have the columns of the history.
    pub fn to_json(&self) -> String {
        let name = |name| self.history.name(name);
        let operation = |it: &Record| {
            json!({
                "line": it.line, "client": name(it.client),
                "op": it.kind.name(), "key": name(it.key),
                "value": name(it.value), "version": it.version, "start_ns": it.start,
                "end_ns": (it.end != Record::NEVER).then_some(it.end),
            })
        };
        let finding = |it: &Finding| {
            json!({
                "name": it.name(), "verdict": verdict(it),
                "violations": it.violations, "undecided": it.undecided,
                "witness": it.witness.iter().map(operation).collect::<Vec<_>>(),
            })
        };
        let guarantees: Vec<_> = self.findings.iter().map(finding).collect();
        let (verdict, operations) = (self.verdict(), self.history.effective().count());
        format!(
            "{:#}\n",
            json!({ "verdict": verdict, "operations": operations, "guarantees": guarantees })
        )
    }

    /// The first witness as an SVG picture, with a line for each client; `None` without a witness.
    pub fn to_svg(&self) -> Option<String> {
        let finding = self
            .findings
            .iter()
            .find(|it| (1..=MAX_OPERATIONS).contains(&it.witness.len()))?;
        let times = finding
            .witness
            .iter()
            .flat_map(|operation| [operation.start, operation.end]);
        let last_time = times.filter(|&time| time != Record::NEVER).max()?;
        let is_shown = |it: &Record| {
            finding
                .violator
                .map_or(!it.writes(), |violator| violator == *it)
        };
        let (mut clients, mut bars, mut events) = (IndexSet::new(), Vec::<Bar>::new(), Vec::new());
        for operation in &finding.witness {
            let row = clients.insert_full(operation.client).0;
            let (from, to) = (
                self.seconds(operation.start),
                self.seconds(operation.end.min(last_time)),
            );
            let overlapping = bars.iter().filter(|bar| bar.row == row && bar.to > from);
            let lane = overlapping.map(|bar| bar.lane + 1).max().unwrap_or(0);
            let age = if is_shown(operation) {
                Freshness::Old
            } else {
                Freshness::New
            };
            bars.push(Bar {
                row,
                lane,
                from,
                to,
                label: self.action(operation),
                age,
            });
            let open = if operation.end == Record::NEVER {
                ", and gets no answer"
            } else {
                ""
            };
            events.push(Event {
                row,
                at: from,
                text: self.sentence(operation) + open,
                shape: EventShape::Dot,
            });
        }
        let row = |client| LocationLine {
            name: self.history.name(client).to_owned(),
            role: String::new(),
        };
        let answered = finding.witness.iter().filter(|it| it.end != Record::NEVER);
        Some(space_time_svg(&SpaceTime {
            title: format!("Violation of {}", title(finding)),
            subtitle: reason(finding).to_owned(),
            rows: clients.into_iter().map(row).collect(),
            durations: answered
                .map(|it| self.seconds(it.end) - self.seconds(it.start))
                .collect(),
            bars,
            arrows: Vec::new(),
            events,
            values: ["shows the violation", "other operation, from start to end"]
                .map(str::to_owned),
        }))
    }

    /// Times that count from 1970 or from the boot of a machine are shown from the first operation.
    fn seconds(&self, nanos: i64) -> f64 {
        let first = self
            .history
            .operations
            .first()
            .map_or(0, |first| first.start);
        let origin = if first.unsigned_abs() > 86_400_000_000_000 {
            first
        } else {
            0
        };
        (i128::from(nanos) - i128::from(origin)) as f64 / 1e9
    }

    fn sentence(&self, operation: &Record) -> String {
        let (client, key) = (self.short(operation.client), self.short(operation.key));
        let version = operation
            .version
            .map(|number| format!(", version {number}"))
            .unwrap_or_default();
        format!(
            "{client} {} (key {key}{version}, line {})",
            self.action(operation),
            operation.line
        )
    }

    fn action(&self, operation: &Record) -> String {
        match (operation.kind, operation.value, operation.version) {
            (OpKind::Read, Name::EMPTY, Some(0)) => "reads the initial value".to_owned(),
            (OpKind::Read, Name::EMPTY, _) => "finds no value".to_owned(),
            (OpKind::Delete, ..) => "deletes".to_owned(),
            (kind, value, _) => format!("{}s \"{}\"", kind.name(), self.short(value)),
        }
    }

    /// Names can be long, and contain control characters.
    fn short(&self, name: Name) -> String {
        let mut letters = self
            .history
            .name(name)
            .chars()
            .map(|c| if c.is_control() { '\u{fffd}' } else { c });
        letters.by_ref().take(60).collect::<String>() + letters.next().map_or("", |_| "…")
    }
}

fn verdict(finding: &Finding) -> Conformity {
    match (finding.violations, finding.undecided) {
        (0, None) => Conformity::Pass,
        (0, Some(_)) => Conformity::Inconclusive,
        _ => Conformity::Fail,
    }
}

fn title(finding: &Finding) -> String {
    finding.name().replace('_', " ")
}

/// Why the witness violates the guarantee.
fn reason(finding: &Finding) -> &'static str {
    use Guarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
    match (
        finding.guarantee,
        finding.violator.map(|violator| violator.writes()),
    ) {
        _ if finding.witness.is_empty() => "No small witness was found.",
        (None, _) if finding.witness.len() == 1 => {
            "A read returns a value that nobody had begun to write."
        }
        (None, Some(_)) => {
            "The last read returns a value that had been replaced before the read began."
        }
        (None, None) => {
            "No order of the operations fits their times and makes each read return the last write."
        }
        (Some(ReadYourWrites), _) => "A client writes a key, and then reads an older version.",
        (Some(MonotonicReads), _) => "A client reads a key, and then reads an older version.",
        (Some(MonotonicWrites), Some(true)) => {
            "A client writes twice, and its second write gets the older version."
        }
        (Some(MonotonicWrites), _) => {
            "A client sees a write, and then misses an earlier write of the same writer."
        }
        (Some(WritesFollowReads), Some(true)) => {
            "A client reads a key, and its later write gets an older version."
        }
        (Some(WritesFollowReads), _) => {
            "A client sees a write, and then misses what the writer had read before."
        }
    }
}
