//! What tables say about flows beyond their figures: the times that each of several cases needs,
//! and the breaks of a single case by step and cause.

use itertools::Itertools;

use edgelag_experiment::{FlowAdvice, Profile, StepTime, TimeSetting, TimeToChoose};
use edgelag_model::case::{Break, Figure, Selection};

use super::names::quoted;
use super::table::{Table, TableCell, TableColumn, TableRow};
use super::wording::Wording;
use crate::text::numbers::{
    AT_LEAST, NOT_SIMULATED, UNKNOWN, exact_time, interval, percent, range,
};

/// Further times are only in `flow_times.csv`.
const MAX_COLUMNS: usize = 4;

/// A time with which no flow breaks, as a column of a table of cases.
#[derive(PartialEq, Eq)]
pub(super) struct TimeColumn<'a> {
    client: &'a str,
    step: usize,
    time: StepTime,
}

impl<'a> TimeColumn<'a> {
    /// The times that flows need in any of the cases.
    pub(super) fn all(profiles: &'a [Profile]) -> Vec<TimeColumn<'a>> {
        let mut columns = Vec::new();
        for advice in profiles.iter().flat_map(|profile| &profile.flows) {
            let is_waiting = |it: &&TimeToChoose| it.setting != TimeSetting::Keep && it.is_at_least;
            let needed = advice
                .times
                .iter()
                .filter(|time| time.for_all.is_some() || is_waiting(time));
            for time in needed {
                let column = TimeColumn {
                    client: &advice.client,
                    step: time.step,
                    time: time.setting.step_time(),
                };
                if !columns.contains(&column) && columns.len() < MAX_COLUMNS {
                    columns.push(column);
                }
            }
        }
        columns
    }

    /// It names the client and the step only if the `others` have different ones.
    pub(super) fn heading(&self, others: &[TimeColumn]) -> String {
        let mut heading = match self.time {
            StepTime::Keep => "keep needed".to_owned(),
            StepTime::FurtherWait => "wait needed".to_owned(),
        };
        if others.iter().any(|other| other.client != self.client) {
            heading += &format!(" for {}", quoted(self.client));
        }
        if others
            .iter()
            .any(|it| it.client == self.client && it.step != self.step)
        {
            heading += &format!(" at step {}", self.step + 1);
        }
        heading
    }

    pub(super) fn text(&self, profile: &Profile) -> String {
        let found = profile
            .flows
            .iter()
            .find(|it| it.client == self.client)
            .and_then(|advice| {
                let time = advice
                    .times
                    .iter()
                    .find(|it| it.step == self.step && it.setting.step_time() == self.time);
                Some((advice, time?))
            });
        let Some((advice, time)) = found else {
            return NOT_SIMULATED.to_owned();
        };

        let Some(seconds) = time.for_all else {
            let text = if !advice.is_tested() {
                "untested"
            } else if time.is_at_least {
                UNKNOWN
            } else if time.setting == TimeSetting::Keep {
                "none"
            } else {
                "no more"
            };
            return text.to_owned();
        };
        let at_least = if time.is_at_least { AT_LEAST } else { "" };
        let remark = match (time.setting, time.present) {
            (TimeSetting::ReversedWrites { .. }, _) => ", reversed",
            (_, None) => " more",
            _ => "",
        };
        format!("{at_least}{}{remark}", exact_time(seconds))
    }
}

/// One table for each client with steps, if the run has a single case.
pub(super) fn by_step_and_cause(wording: &Wording) -> Vec<Table> {
    let [profile] = &wording.decision.profiles[..] else {
        return Vec::new();
    };
    let tables = profile
        .flows
        .iter()
        .map(|advice| table_of_flow(wording, profile, advice));
    tables.filter(|table| !table.rows.is_empty()).collect()
}

fn table_of_flow(wording: &Wording, profile: &Profile, advice: &FlowAdvice) -> Table {
    let row = |name: String, texts: [String; 2]| TableRow {
        mark: None,
        name,
        cells: texts.map(TableCell::plain).to_vec(),
    };

    let mut rows = Vec::new();
    for selection in advice.selections() {
        let Selection { figure, .. } = selection;
        let Some(value) = profile.value(&selection) else {
            continue;
        };
        let texts = [wording.value(&selection, value), interval(figure, value)];
        rows.push(row(figure.label(), texts));

        if figure != Figure::FlowFailures {
            continue;
        }
        let by_step = advice
            .breaks
            .iter()
            .sorted_by_key(|breaks| (breaks.step, breaks.cause));
        for breaks in by_step {
            let name = format!("  at step {}: {}", breaks.step + 1, words(breaks.cause));
            let ends = breaks.share.interval;
            let ends = ends.map(|(low, high)| range(&percent(low), &percent(high)));
            let share = percent(breaks.share.value);
            let ends = ends.filter(|ends| *ends != share).unwrap_or_default();
            rows.push(row(name, [share, ends]));
        }
    }

    let intervals = TableColumn {
        has_intervals: true,
        ..TableColumn::titled("95 % interval")
    };
    Table {
        has_cases_as_rows: false,
        columns: vec![TableColumn::titled(quoted(&advice.client)), intervals],
        rows,
    }
}

const fn words(cause: Break) -> &'static str {
    match cause {
        Break::TooNew => "version is gone",
        Break::TooOld => "version has not arrived",
        Break::ReadYourWrites => "own write not found",
        Break::Error => "no answer",
    }
}
