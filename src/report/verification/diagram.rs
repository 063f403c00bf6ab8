//! A witness as a space-time diagram: a line for each client, and a bar for each operation.

use indexmap::IndexSet;

use super::wording::{Narrator, reason, title};
use crate::charts::engine::{
    Bar, Event, EventShape, Freshness, LocationLine, SpaceTime, space_time_svg,
};
use edgelag_measurements::{Finding, History, Record};

/// `None` if the finding has no witness.
pub(super) fn witness_svg(history: &History, finding: &Finding) -> Option<String> {
    let narrator = Narrator::new(history);
    let last_time = last_time(&finding.witness)?;

    let mut clients = IndexSet::new();
    let mut bars = Vec::new();
    let mut events = Vec::new();
    let mut durations = Vec::new();
    for operation in &finding.witness {
        let (row, _) = clients.insert_full(operation.client);
        let from = narrator.seconds(operation.start);
        // The bar of an operation without an answer reaches the edge of the picture.
        let to = narrator.seconds(operation.end.min(last_time));

        bars.push(Bar {
            row,
            lane: free_lane(&bars, row, from),
            from,
            to,
            label: narrator.action(operation),
            age: colour(finding, operation),
        });

        let mut text = narrator.sentence(operation);
        if operation.end == Record::NEVER {
            text += ", and gets no answer";
        } else {
            durations.push(to - from);
        }
        events.push(Event {
            row,
            at: from,
            text,
            shape: EventShape::Dot,
        });
    }

    let rows = clients.into_iter().map(|client| LocationLine {
        name: history.name(client).to_owned(),
        role: String::new(),
    });
    Some(space_time_svg(&SpaceTime {
        title: format!("Violation of {}", title(finding)),
        subtitle: reason(finding).to_owned(),
        rows: rows.collect(),
        durations,
        bars,
        arrows: Vec::new(),
        events,
        values: [
            "shows the violation".to_owned(),
            "other operation, from start to end".to_owned(),
        ],
    }))
}

/// The last start or answer, in nanoseconds.
fn last_time(operations: &[Record]) -> Option<i64> {
    operations
        .iter()
        .flat_map(|operation| [operation.start, operation.end])
        .filter(|&time| time != Record::NEVER)
        .max()
}

/// The lane below all bars of a row that have not ended at this time.
fn free_lane(bars: &[Bar], row: usize, time: f64) -> usize {
    let unfinished = bars.iter().filter(|bar| bar.row == row && bar.to > time);
    unfinished.map(|bar| bar.lane + 1).max().unwrap_or(0)
}

/// Operations that show the violation have the colour of old values. If no single one shows it, all
/// reads do.
fn colour(finding: &Finding, operation: &Record) -> Freshness {
    let shows_violation = match finding.violator {
        Some(violator) => violator == *operation,
        None => !operation.writes(),
    };

    if shows_violation {
        Freshness::Old
    } else {
        Freshness::New
    }
}
