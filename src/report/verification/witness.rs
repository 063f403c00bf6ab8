//! A witness as a chart: a lane for each client, with a period and a step for each operation.

use edgelag_measurements::{Finding, History, Record};

use super::wording::{Narrator, reason, title};
use crate::charts::story::{Lane, MAX_PINS, Period, Step, Story};
use crate::charts::{Chart, Plot, Tone};
use crate::text::format::seconds;

/// `None` if the finding has no witness.
pub(super) fn chart(history: &History, finding: &Finding) -> Option<Chart> {
    let narrator = Narrator::new(history);
    let times = finding
        .witness
        .iter()
        .flat_map(|operation| [operation.start, operation.end])
        .filter(|&time| time != Record::NEVER);
    let first = times.clone().min()?;
    let since_first = |time: i64| time.abs_diff(first) as f64 / 1e9;
    let length = since_first(times.max()?);

    let mut lanes = Vec::new();
    let mut steps = Vec::new();
    for operation in &finding.witness {
        let mut text = narrator.sentence(operation);
        let mut to = since_first(operation.end);
        if operation.end == Record::NEVER {
            text += ", and gets no answer";
            to = f64::MAX;
        }

        let from = since_first(operation.start);
        let tone = tone(finding, operation);
        let lane = free_lane(&mut lanes, history.name(operation.client), from);
        lanes[lane].periods.push(Period {
            from,
            to,
            tone,
            label: narrator.action(operation),
        });
        steps.push(Step {
            at: from,
            lane,
            tone,
            text,
        });
    }

    Some(Chart {
        name: "witness".to_owned(),
        title: format!("Violation of {}", title(finding)),
        subtitle: format!("{} Each bar is an operation, to scale.", reason(finding)),
        plot: Plot::Story(Story {
            length,
            length_text: seconds(length),
            lanes,
            steps,
        }),
    })
}

/// The position of a lane of a client that has room for an operation from this time on. It is added
/// if there is none.
fn free_lane(lanes: &mut Vec<Lane>, client: &str, from: f64) -> usize {
    let name = format!("Client {client}");
    let is_free = |lane: &Lane| {
        lane.periods.len() < MAX_PINS && lane.periods.iter().all(|period| period.to <= from)
    };
    if let Some(position) = lanes
        .iter()
        .position(|lane| lane.name == name && is_free(lane))
    {
        return position;
    }

    let periods = Vec::new();
    lanes.push(Lane { name, periods });
    lanes.len() - 1
}

/// Operations that show the violation have the colour of old values. If no single one shows it, all
/// reads do.
fn tone(finding: &Finding, operation: &Record) -> Tone {
    let shows_violation = match finding.violator {
        Some(violator) => violator == *operation,
        None => !operation.writes(),
    };

    if shows_violation {
        Tone::Old
    } else {
        Tone::Neutral
    }
}
