//! What a report shows besides its summary: the map, tiles, the impact of faults, and charts.
//!
//! The shape of the question decides which of them a run gets. Their values are formatted by the
//! same functions as those of the summary, so that a metric has one value on the page.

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

use super::{DecidedRun, Table};
use crate::charts::Chart;
use impact::Impact;
use single_run::{RequestPath, Tile};
use source::Source;

/// The name of the chart of a typical stale read or failed flow.
pub const STORY: &str = "story";

/// The name of the chart in which `why` compares its fixes.
pub(crate) const FIXES: &str = "why-fixes";

/// The names that charts of a run can have, which are also those of their files.
pub(crate) const CHART_NAMES: [&str; 11] = [
    map::NAME,
    timelines::FAILURES,
    timelines::LOAD,
    comparison::NAMES[0],
    comparison::NAMES[1],
    comparison::NAMES[2],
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
    /// In the order of the page, which starts with the map.
    pub charts: Vec<Chart>,
    pub(crate) impacts: Vec<Impact>,
    pub(crate) tiles: Vec<Tile>,
    pub(crate) request_paths: Vec<RequestPath>,
    /// The main metrics at each location of a single case.
    pub(crate) by_location: Option<Table>,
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
        all
    }

    /// Only the map, for a case without results.
    pub(crate) fn from_case(case: &Case) -> Illustrations {
        Illustrations {
            charts: vec![map::without_results(case)],
            ..Illustrations::default()
        }
    }
}

/// The objective of a comparison of fixes, as bars.
pub(crate) fn fixes(run: &DecidedRun) -> Option<Chart> {
    let source = Source::new(run);
    let objective = source.sheet.series.first()?;
    Some(comparison::bars(&source, FIXES, objective, |_| ""))
}
