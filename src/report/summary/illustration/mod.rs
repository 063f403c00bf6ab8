//! The charts of a run: which ones it gets, and with which words.
//!
//! Their values are written by the same functions as those of the verdict and the table, so that a
//! figure has one value on the page.

mod cities;
mod incidents;
mod one_case;
mod setting;
mod source;
mod trade_off;

use serde::{Deserialize, Serialize};

use edgelag_model::case::{Cities, Figure};

use super::DecidedRun;
use crate::charts::Chart;
use source::{Shown, Source};

/// More charts would hide the table.
const MAX_CHARTS: usize = 4;

/// The name of the chart of a typical stale read or broken flow.
pub const STORY: &str = "story";

/// The names that charts of a run can have, which are also those of their files.
pub(crate) const CHART_NAMES: [&str; 12] = [
    incidents::FAILURES,
    incidents::LOAD,
    one_case::VISIBILITY,
    STORY,
    one_case::LATENCY,
    one_case::CAUSES,
    cities::NAMES[0],
    cities::NAMES[1],
    setting::NAMES[0],
    setting::NAMES[1],
    trade_off::NAMES[0],
    trade_off::NAMES[1],
];

/// The charts of a run.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Illustrations {
    /// At most four, in the order of the page.
    pub charts: Vec<Chart>,
    /// A sentence for each chart whose values would not differ.
    pub(crate) sentences: Vec<String>,
}

impl Illustrations {
    pub(crate) fn of(run: &DecidedRun) -> Illustrations {
        let source = Source::new(run);
        let mut all = Illustrations::default();

        let mut shown = Vec::new();
        if run.incidents.are_timed() {
            shown.extend(incidents::timelines(&source));
        }
        match run.decision.candidates.len() {
            0 => {}
            1 => shown.extend(of_one_case(&source)),
            _ => shown.extend(of_cases(&source)),
        }

        for item in shown {
            match item {
                Shown::Chart(chart) => all.charts.push(chart),
                Shown::Sentence(sentence) => all.sentences.push(sentence),
            }
        }
        all.charts.truncate(MAX_CHARTS);
        all
    }

    /// Adds the story of a broken flow after the charts of incidents, if need be in place
    /// of the last chart. Returns whether it did. `explain` is only called if there is room.
    pub fn add_broken_flow(&mut self, explain: impl FnOnce() -> Option<Chart>) -> bool {
        let comes_first =
            |chart: &Chart| [incidents::FAILURES, incidents::LOAD].contains(&chart.name.as_str());
        let position = self
            .charts
            .iter()
            .take_while(|chart| comes_first(chart))
            .count();

        if position < MAX_CHARTS
            && let Some(chart) = explain()
        {
            self.charts.insert(position, chart);
            self.charts.truncate(MAX_CHARTS);
            return true;
        }
        false
    }

    /// Adds a chart that explains the one on old and new values, beside it. Explaining takes a
    /// simulation, so `explain` is only called if there is room for its chart.
    pub fn add_explanation(&mut self, explain: impl FnOnce() -> Option<Chart>) {
        let mut names = self.charts.iter().map(|chart| &chart.name);
        if let Some(position) = names.position(|name| name == one_case::VISIBILITY)
            && self.charts.len() < MAX_CHARTS
            && let Some(chart) = explain()
        {
            self.charts.insert(position + 1, chart);
        }
    }
}

fn of_one_case(source: &Source) -> Vec<Shown> {
    let mut shown = Vec::new();
    shown.extend(one_case::visibility(source));
    shown.extend(one_case::latency(source).map(Shown::Chart));
    shown.extend(one_case::causes(source).map(Shown::Chart));
    for figure in [Figure::StaleRate, Figure::READ_P99] {
        shown.extend(cities::by_city(source, 0, &figure.into()));
    }
    shown
}

fn of_cases(source: &Source) -> Vec<Shown> {
    let charts = if source.run.names.is_ordered() {
        setting::charts(source)
    } else {
        trade_off::charts(source)
    };
    let mut shown: Vec<Shown> = charts.into_iter().map(Shown::Chart).collect();

    if let Some(of_each_city) = source.tabled().find(|it| it.cities == Cities::Each)
        && let Some(&best) = source.run.decision.chosen.first().or(source.rows.first())
    {
        shown.extend(cities::by_city(source, best, &of_each_city));
    }
    shown
}
