//! Chooses and builds the visuals that accompany a summary: the map, fault impacts, and charts.
//!
//! The choice depends on the kind of run. For example, a sweep gets curves and a fault gets a
//! timeline. Visuals share the summary's formatting functions, so a metric reads the same
//! everywhere on the page.

mod bar_table;
mod chart_data;
mod comparison;
mod distributions;
pub(crate) mod impact;
pub(crate) mod interactive;
mod map;
pub(crate) mod single_run;
mod timelines;
mod trade_off;

use serde::{Deserialize, Serialize};

use edgelag_model::case::Case;

use super::matrix::MetricMatrix;
use super::{DecidedRun, SummaryTable};
use super::{Verbosity, tables};
use crate::charts::Chart;
use chart_data::ChartData;
use impact::Impact;
use interactive::Tile;
use single_run::RequestPath;

/// The name of the narrative chart, which traces a typical stale read or failed flow.
pub const NARRATIVE: &str = "story";

/// The name of the chart that compares the fixes suggested by `why`.
pub(crate) const FIXES: &str = "why-fixes";

/// Every chart name that a run can produce. Chart names double as file names.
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
    NARRATIVE,
];

/// The data behind a run's visuals, stored in `run.json` for rendering the HTML report.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Visuals {
    pub(crate) lead: LeadVisual,
    /// All charts, starting with the map.
    pub charts: Vec<Chart>,
    pub(crate) impacts: Vec<Impact>,
    /// Set only for interactive pages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) tiles: Vec<Tile>,
    pub(crate) request_paths: Vec<RequestPath>,
    /// The main metrics per location. Set only for single-case runs.
    pub(crate) by_location: Option<SummaryTable>,
}

/// The visual that opens the report because it best answers the scenario's question.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LeadVisual {
    #[default]
    Map,
    /// The narrative of a typical failed flow.
    Story,
    /// Errors or load over time.
    Timeline,
    /// Curves or heatmaps for a sweep or search.
    Sweep,
    /// The trade-off between systems or variants, or else their distributions.
    Table,
}

impl LeadVisual {
    fn new(data: &ChartData, charts: &[Chart]) -> LeadVisual {
        let run = data.run;
        let has = |name: &str| charts.iter().any(|chart| chart.name == name);
        let has_timeline = has(timelines::FAILURES) || has(timelines::LOAD);

        if timelines::is_capacity_plan(data) && has(timelines::LOAD) {
            LeadVisual::Timeline
        } else if has(comparison::NAMES[0]) {
            LeadVisual::Sweep
        } else if has_timeline && (run.is_single_case() || run.decision.objective.is_none()) {
            LeadVisual::Timeline
        } else if !run.is_single_case() {
            LeadVisual::Table
        } else if data.case(0).flows.is_empty() {
            LeadVisual::Map
        } else {
            LeadVisual::Story
        }
    }
}

impl Visuals {
    pub(crate) fn new(run: &DecidedRun) -> Visuals {
        let mut visuals = Visuals::default();
        if run.decision.candidates.is_empty() {
            return visuals;
        }

        let data = ChartData::new(run);
        visuals.charts.push(map::with_results(&data));
        visuals.impacts = impact::impacts(&data);
        if run.incidents.has_phases() {
            visuals.charts.extend(timelines::charts(&data));
        }

        if !run.is_single_case() {
            visuals.charts.extend(comparison::charts(&data));
            let table = tables::comparison(run, &MetricMatrix::by_case(run, Verbosity::Normal));
            visuals
                .charts
                .extend(bar_table::chart(bar_table::NAME, &table));
        }
        // Skip the trade-off chart if the run has faults. It plots only two metrics, so a case that
        // does badly on a third would look better than it is.
        if run.cases().iter().all(|case| case.faults.is_empty()) {
            visuals.charts.extend(trade_off::chart(&data));
        }
        visuals.charts.extend(distributions::staleness(&data));
        visuals.charts.extend(distributions::latency(&data));

        if run.is_single_case() {
            visuals.charts.extend(distributions::causes(&data));
            visuals.request_paths = single_run::request_paths(&data);
            visuals.by_location = single_run::by_location(&data);
        }

        visuals.lead = LeadVisual::new(&data, &visuals.charts);
        visuals
    }

    /// Returns the chart that opens the report, next to the table.
    pub(crate) fn lead_chart(&self) -> Option<&Chart> {
        let first = |names: &[&str]| {
            let mut charts = self.charts.iter();
            charts.find(|chart| names.contains(&chart.name.as_str()))
        };
        match self.lead {
            LeadVisual::Map => first(&[map::NAME]),
            LeadVisual::Story => first(&[NARRATIVE]).or_else(|| first(&[map::NAME])),
            LeadVisual::Timeline => first(&[timelines::FAILURES, timelines::LOAD]),
            LeadVisual::Sweep => first(&comparison::NAMES),
            LeadVisual::Table => first(&[
                trade_off::NAME,
                distributions::STALENESS,
                distributions::LATENCY,
            ]),
        }
    }

    /// Returns true if `chart` is background material that the report should collapse by default.
    pub(crate) fn is_collapsed(&self, chart: &Chart) -> bool {
        match chart.name.as_str() {
            map::NAME => self.request_paths.is_empty(),
            distributions::LATENCY => !matches!(self.lead, LeadVisual::Map | LeadVisual::Table),
            _ => false,
        }
    }

    /// Builds only the topology map, for a case that has no results.
    pub(crate) fn from_case(case: &Case) -> Visuals {
        Visuals {
            charts: vec![map::without_results(case)],
            ..Visuals::default()
        }
    }
}

/// Builds the bar table that compares the fixes suggested by `why`.
pub(crate) fn fixes(run: &DecidedRun) -> Option<Chart> {
    let matrix = MetricMatrix::by_case(run, Verbosity::WithTradeOffs);
    bar_table::chart(FIXES, &tables::by_case(run, &matrix))
}
