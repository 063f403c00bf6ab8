//! `why.csv`: the sentences as a table.

use super::{CounterfactualOutcome, Why};
use crate::contents::ResultFile;
use crate::files::csv_table::csv;
use crate::text::format::csv_text;
use edgelag_experiment::why::{Explanation, Reason};

/// The table, with one sentence per row.
pub(super) fn table(why: &Why) -> ResultFile {
    let case = why.trial_context.case;
    let rows = why.reads.iter().enumerate().flat_map(|(at, read)| {
        let namespace = &case.namespaces[read.facts.read.namespace].name;
        why.lines(read).into_iter().map(move |line| {
            vec![
                csv_text(&case.label),
                csv_text(namespace),
                pick_name(read).to_owned(),
                (at + 1).to_string(),
                line.kind.name().to_owned(),
                csv_text(&line.text),
                line.outcome
                    .map_or("", CounterfactualOutcome::name)
                    .to_owned(),
                csv_text(&line.settings),
            ]
        })
    });
    csv(super::TABLE, rows)
}

/// The value of the `pick` column: why this read was selected.
pub(super) fn pick_name(read: &Explanation) -> &'static str {
    match read.pick.reason {
        Reason::Worst => "worst",
        Reason::Typical | Reason::TypicalOfKey => "typical",
        Reason::OfCause(cause) => cause.name(),
        Reason::Chosen => "chosen",
        Reason::Nearest => "nearest",
    }
}
