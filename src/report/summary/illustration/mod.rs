//! What a report shows besides its summary: the map, tiles, the impact of faults, and charts.
//!
//! The shape of the question decides which of them a run gets. Their values are formatted by the
//! same functions as those of the summary, so that a metric has one value on the page.

mod bar_table;
mod comparison;
mod distributions;
pub(crate) mod impact;
mod interactive;
mod map;
pub(crate) mod single_run;
mod source;
mod timelines;
mod trade_off;

use serde::{Deserialize, Serialize};

use edgelag_model::case::Case;

use super::sheet::Sheet;
use super::{DecidedRun, Table};
use super::{Extent, RunSummary, tables};
use crate::charts::Chart;
use impact::Impact;
use single_run::{RequestPath, Tile};
use source::Source;

/// The name of the chart of a typical stale read or failed flow.
pub const STORY: &str = "story";

/// The name of the chart in which `why` compares its fixes.
pub(crate) const FIXES: &str = "why-fixes";

/// The names that charts of a run can have, which are also those of their files.
pub(crate) const CHART_NAMES: [&str; 12] = [
    map::NAME,
    timelines::FAILURES,
    timelines::LOAD,
    comparison::NAMES[0],
    comparison::NAMES[1],
    comparison::NAMES[2],
    bar_table::NAME,
    trade_off::NAME,
    distributions::STALENESS,
    distributions::LATENCY,
    distributions::CAUSES,
    STORY,
];

/// The pictures of a run, as data. `run.json` stores them for the page.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Illustrations {
    pub(crate) lead: Lead,
    /// The map comes first.
    pub charts: Vec<Chart>,
    pub(crate) impacts: Vec<Impact>,
    pub(crate) tiles: Vec<Tile>,
    pub(crate) request_paths: Vec<RequestPath>,
    /// The main metrics at each location of a single case.
    pub(crate) by_location: Option<Table>,
}

/// The picture that answers the scenario's question, which the report shows first.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Lead {
    #[default]
    Map,
    /// A typical failure of a flow.
    Story,
    /// An incident over time.
    Timeline,
    /// Demand against capacity over time.
    Capacity,
    /// The curves or grids of a sweep or search.
    Sweep,
    /// The table that compares systems or variants.
    Table,
}

impl Lead {
    fn new(source: &Source, charts: &[Chart]) -> Lead {
        let run = source.run;
        let has = |name: &str| charts.iter().any(|chart| chart.name == name);
        let has_timeline = has(timelines::FAILURES) || has(timelines::LOAD);

        if timelines::is_capacity_plan(source) && has(timelines::LOAD) {
            Lead::Capacity
        } else if has(comparison::NAMES[0]) {
            Lead::Sweep
        } else if has_timeline && (run.is_single() || run.decision.objective.is_none()) {
            Lead::Timeline
        } else if !run.is_single() {
            Lead::Table
        } else if source.case(0).flows.is_empty() {
            Lead::Map
        } else {
            Lead::Story
        }
    }
}

impl Illustrations {
    pub(crate) fn new(run: &DecidedRun) -> Illustrations {
        let mut all = Illustrations::default();
        if run.decision.candidates.is_empty() {
            return all;
        }

        let source = Source::new(run);
        all.charts.push(map::with_results(&source));
        all.impacts = impact::impacts(&source);
        if run.incidents.are_timed() {
            all.charts.extend(timelines::charts(&source));
        }

        if !run.is_single() {
            all.charts.extend(comparison::charts(&source));
            let tables = tables::usual(run, &Sheet::new(run, Extent::Usual), None);
            all.charts.extend(
                tables
                    .first()
                    .and_then(|table| bar_table::chart(bar_table::NAME, table)),
            );
        }
        // Two metrics would flatter a case that copes with a fault by failing in a third.
        if all.impacts.is_empty() {
            all.charts.extend(trade_off::chart(&source));
        }
        all.charts.extend(distributions::staleness(&source));
        all.charts.extend(distributions::latency(&source));

        if run.is_single() {
            all.charts.extend(distributions::causes(&source));
            all.tiles = single_run::tiles(&source);
            all.request_paths = single_run::request_paths(&source);
            all.by_location = single_run::by_location(&source);
        }

        all.lead = Lead::new(&source, &all.charts);
        all
    }

    /// Returns the charts that open the report, which is none if a table does.
    pub(crate) fn lead_charts(&self) -> Vec<&Chart> {
        let named = |names: &[&str], count| -> Vec<&Chart> {
            self.charts
                .iter()
                .filter(|chart| names.contains(&chart.name.as_str()))
                .take(count)
                .collect()
        };
        match self.lead {
            Lead::Story if !named(&[STORY], 1).is_empty() => named(&[STORY], 1),
            Lead::Map | Lead::Story => named(&[map::NAME], 1),
            Lead::Timeline | Lead::Capacity => named(&[timelines::FAILURES, timelines::LOAD], 1),
            Lead::Sweep => named(&comparison::NAMES, comparison::NAMES.len()),
            Lead::Table => Vec::new(),
        }
    }

    /// Returns true if a chart is only background for the scenario's question.
    pub(crate) fn is_folded(&self, chart: &Chart) -> bool {
        match chart.name.as_str() {
            map::NAME => self.tiles.is_empty(),
            distributions::LATENCY => !matches!(self.lead, Lead::Map | Lead::Table),
            _ => false,
        }
    }

    /// Only the map, for a case without results.
    pub(crate) fn from_case(case: &Case) -> Illustrations {
        Illustrations {
            charts: vec![map::without_results(case)],
            ..Illustrations::default()
        }
    }
}

/// Charts the table in which `why` compares its fixes.
pub(crate) fn fixes(run: &DecidedRun) -> Option<Chart> {
    bar_table::chart(
        FIXES,
        RunSummary::new(run, Extent::WithTradeOffs).tables.first()?,
    )
}
