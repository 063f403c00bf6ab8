//! The words for findings, and for the operations of their witnesses.

use edgelag_core::base::words::pluralize;
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::Guarantee;
use edgelag_measurements::{Finding, History, Name, Record};

/// The guarantee of a finding: `read your writes`.
pub(super) fn title(finding: &Finding) -> String {
    finding.name().replace('_', " ")
}

/// `holds`, `violated by 3 keys`, or why it is undecided.
pub(super) fn result(finding: &Finding) -> String {
    if finding.violations == 0 {
        return match finding.undecided {
            Some(undecided) => format!("undecided: {}", undecided.reason()),
            None => "holds".to_owned(),
        };
    }

    let violators = match finding.guarantee {
        Some(_) => pluralize(finding.violations, "operation"),
        None => pluralize(finding.violations, "key"),
    };
    match finding.undecided {
        Some(_) => format!("violated by at least {violators}"),
        None => format!("violated by {violators}"),
    }
}

/// Why the witness violates the guarantee.
pub(super) fn reason(finding: &Finding) -> &'static str {
    if finding.witness.is_empty() {
        return "No small witness was found.";
    }
    let Some(guarantee) = finding.guarantee else {
        return why_not_linearizable(finding);
    };

    let shown_by_write = finding.violator.is_some_and(|violator| violator.writes());
    match guarantee {
        Guarantee::ReadYourWrites => "A client writes a key, and then reads an older version.",
        Guarantee::MonotonicReads => "A client reads a key, and then reads an older version.",
        Guarantee::MonotonicWrites if shown_by_write => {
            "A client writes twice, and its second write gets the older version."
        }
        Guarantee::MonotonicWrites => {
            "A client sees a write, and then misses an earlier write of the same writer."
        }
        Guarantee::WritesFollowReads if shown_by_write => {
            "A client reads a key, and its later write gets an older version."
        }
        Guarantee::WritesFollowReads => {
            "A client sees a write, and then misses what the writer had read before."
        }
    }
}

fn why_not_linearizable(finding: &Finding) -> &'static str {
    if finding.witness.len() == 1 {
        "A read returns a value that nobody had begun to write."
    } else if finding.violator.is_some() {
        "The last read returns a value that had been replaced before the read began."
    } else {
        "No order of the operations fits their times and makes each read return the last write."
    }
}

/// Describes the operations of one history.
pub(super) struct Narrator<'a> {
    history: &'a History,
    /// The time that is shown as 0, in nanoseconds.
    origin: i64,
}

impl<'a> Narrator<'a> {
    /// Times that count from 1970 or from the boot of a machine are shown from the first operation.
    pub(super) fn new(history: &'a History) -> Narrator<'a> {
        const NANOS_PER_DAY: u64 = 86_400_000_000_000;

        let origin = match history.operations.first() {
            Some(first) if first.start.unsigned_abs() > NANOS_PER_DAY => first.start,
            _ => 0,
        };
        Narrator { history, origin }
    }

    /// A time of the history as it is shown.
    pub(super) fn seconds(&self, nanos: i64) -> f64 {
        (i128::from(nanos) - i128::from(self.origin)) as f64 / 1e9
    }

    /// `alice reads "x" (key k, version 2, line 7)`.
    pub(super) fn sentence(&self, operation: &Record) -> String {
        let client = self.printable(operation.client);
        let action = self.action(operation);
        let key = self.printable(operation.key);
        let line = operation.line;

        match operation.version {
            Some(version) => {
                format!("{client} {action} (key {key}, version {version}, line {line})")
            }
            None => format!("{client} {action} (key {key}, line {line})"),
        }
    }

    /// `reads "x"`, `finds no value`.
    pub(super) fn action(&self, operation: &Record) -> String {
        let has_value = operation.value != Name::EMPTY;

        match operation.kind {
            OpKind::Read if !has_value && operation.version == Some(0) => {
                "reads the initial value".to_owned()
            }
            OpKind::Read if !has_value => "finds no value".to_owned(),
            OpKind::Delete => "deletes".to_owned(),
            kind => format!("{}s \"{}\"", kind.name(), self.printable(operation.value)),
        }
    }

    /// Names come from a file, so they can be long and contain control characters.
    fn printable(&self, name: Name) -> String {
        const MAX_CHARACTERS: usize = 60;

        let mut text = String::new();
        for (count, character) in self.history.name(name).chars().enumerate() {
            if count == MAX_CHARACTERS {
                text.push('…');
                break;
            }

            if character.is_control() {
                text.push(char::REPLACEMENT_CHARACTER);
            } else {
                text.push(character);
            }
        }
        text
    }
}
