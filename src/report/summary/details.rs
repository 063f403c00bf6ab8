//! What the page has room for besides the answer: every figure, each store, the grid of settings.

use std::collections::BTreeSet;

use indexmap::IndexMap;
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use edgelag_model::case::{Better, Case};
use edgelag_scenario::{Scenario, SystemValue};

use super::DecidedRun;
use super::flow_tables::by_step_and_cause;
use super::legend::symbols;
use super::names::{CaseKind, place, replica_locations};
use super::setting_grid::SettingGrid;
use super::simulated::{Fact, store};
use super::table::Table;
use super::tables::{Extent, Tables, tables};
use super::text::list;
use super::wording::{Wording, label};

/// Further cases are only in `summary.csv`, so that a page stays small enough to send.
const MAX_CASES: usize = 100;

/// The additions of the page to the answer. `run.json` stores them.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Details {
    /// The heading of the table, such as `The 4 variants`.
    pub(crate) title: String,
    /// How to read its bars; may be empty.
    pub(crate) subtitle: String,
    /// In place of the remarks of the answer, which speak to the user of a terminal.
    pub(crate) remarks: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) grid: Option<SettingGrid>,
    /// The regions of each system or variant, if they differ.
    pub(crate) stores: Vec<Fact>,
    /// What presets assume, and the scenario has not replaced.
    pub(crate) assumptions: Vec<Fact>,
    /// For a single case, a table for each client with steps.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) flows: Vec<Table>,
    pub(crate) all_figures: AllFigures,
}

/// The table with every figure.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct AllFigures {
    pub(crate) tables: Vec<Table>,
    pub(crate) remarks: Vec<String>,
    pub(crate) symbols: Vec<String>,
}

impl Details {
    pub(crate) fn of(run: DecidedRun) -> Details {
        let wording = run.wording();
        let usual = tables(&wording, Extent::Usual, usize::MAX);
        let all = tables(&wording, Extent::Everything, MAX_CASES);
        let all_remarks = remarks(&wording, &all, "see summary.csv");

        Details {
            title: title(&wording, usual.hidden),
            subtitle: direction(&wording, &usual.blocks),
            remarks: remarks(&wording, &usual, "see \"All figures\" below"),
            grid: SettingGrid::of(&wording),
            stores: stores(&wording, &run.cases()),
            assumptions: assumptions(&wording, run.scenario),
            flows: by_step_and_cause(&wording),
            all_figures: AllFigures {
                symbols: symbols(&all.blocks, &all_remarks),
                tables: all.blocks,
                remarks: all_remarks,
            },
        }
    }
}

fn title(wording: &Wording, hidden: usize) -> String {
    let count = wording.decision.profiles.len();
    match (count, hidden) {
        (..=1, _) => "The figures".to_owned(),
        (_, 0) => format!("The {}", wording.names.count(count)),
        _ => format!("A selection from the {}", wording.names.count(count)),
    }
}

/// Whether low values are good. It names no bars, because narrow screens have none.
fn direction(wording: &Wording, blocks: &[Table]) -> String {
    if !blocks.iter().any(|block| block.has_cases_as_rows) {
        return String::new();
    }

    let shown = &wording.decision.shown;
    let columns = || blocks.iter().flat_map(|block| &block.columns);
    let exceptions: Vec<String> = (shown.required.iter().chain(&shown.optional))
        .filter(|selection| selection.figure.better() != Better::Lower)
        .map(label)
        .filter(|label| columns().any(|column| column.heading == *label))
        .unique()
        .collect();

    if exceptions.is_empty() {
        "Lower is better.".to_owned()
    } else {
        format!("Lower is better, except for {}.", list(&exceptions))
    }
}

/// `advice` says where the hidden cases are.
fn remarks(wording: &Wording, tables: &Tables, advice: &str) -> Vec<String> {
    let mut remarks = Vec::new();
    if tables.hidden > 0 {
        let hidden = wording.names.count(tables.hidden);
        remarks.push(format!("Not shown: {hidden}; {advice}."));
    }
    remarks.extend(tables.remarks.clone());
    remarks
}

/// The places of the replicas, if they differ. The names of placements already have them.
fn stores(wording: &Wording, cases: &[&Case]) -> Vec<Fact> {
    let has_names = matches!(wording.names.kind(), CaseKind::System | CaseKind::Variant);
    let places = |case: &&Case| replica_locations(case).map(place).collect::<BTreeSet<_>>();
    if !has_names || cases.iter().map(places).all_equal() {
        return Vec::new();
    }

    let shown = &wording.decision.shown.cases;
    let stores = shown
        .iter()
        .map(|&case| (wording.names.plain(case), store(cases[case]).remove(0)));
    merged(stores)
}

fn assumptions(wording: &Wording, scenario: &Scenario) -> Vec<Fact> {
    let values = |case: usize| &scenario.system_values[wording.decision.profiles[case].position];

    if scenario.variants.is_empty() {
        let topics = assumed_topics(scenario.system_values.iter().flatten());
        return Vec::from_iter(topics.map(|topics| Fact::new("Store", topics)));
    }

    let shown = &wording.decision.shown.cases;
    let topics = shown
        .iter()
        .filter_map(|&case| Some((wording.names.plain(case), assumed_topics(values(case))?)));
    merged(topics)
}

/// Such as `TTL and service times`; `None` if no value is assumed.
fn assumed_topics<'a>(values: impl IntoIterator<Item = &'a SystemValue>) -> Option<String> {
    let assumed = values.into_iter().filter(|value| value.is_assumed());
    let topics = assumed.map(|value| value.topic).sorted();
    let labels: Vec<String> = topics
        .map(|topic| topic.label().to_owned())
        .unique()
        .collect();
    if labels.is_empty() {
        return None;
    }
    Some(list(&labels))
}

/// One line for each text, with all the names that have it.
fn merged<'a>(lines: impl Iterator<Item = (&'a str, String)>) -> Vec<Fact> {
    let mut by_text: IndexMap<String, Vec<&str>> = IndexMap::new();
    for (name, text) in lines {
        by_text.entry(text).or_default().push(name);
    }

    by_text
        .into_iter()
        .map(|(text, names)| Fact::new(&names.join(", "), text))
        .collect()
}
