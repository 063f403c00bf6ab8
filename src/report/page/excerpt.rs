//! The parts of a report, for another page to lay out.

use maud::html;
use serde::Serialize;

use super::{STYLE, details, gallery, overview};
use crate::charts;
use crate::summary::RunSummary;
use crate::summary::visuals::Visuals;

/// HTML for a page that has the [`THEME`](super::THEME) and [`Excerpt::style_sheet`]. Each part
/// belongs in an element of the class `report`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Excerpt {
    summary: String,
    tiles: String,
    map: String,
    /// The impact of faults, the request path, the charts, the setup, and the tables.
    details: String,
}

impl Excerpt {
    /// `notes` are the warnings about the scenario.
    pub fn new(summary: &RunSummary, visuals: &Visuals, warnings: &[String]) -> Excerpt {
        let charts = gallery::drawn_charts(visuals)
            .filter(|chart| !matches!(chart.plot, charts::Plot::Map(_)));
        let details = html! {
            (overview::impacts_and_paths(visuals))
            (gallery::gallery(charts))
            (overview::setup(&summary.setup, warnings))
            (details::results(summary, visuals))
            (details::by_location(visuals.by_location.as_ref()))
        };

        Excerpt {
            summary: overview::summary_lines(&summary.lines).into_string(),
            tiles: overview::tiles(&visuals.tiles).into_string(),
            map: overview::map(visuals).into_string(),
            details: details.into_string(),
        }
    }

    /// The style of all charts, and that of the report within elements of the class `report`.
    pub fn style_sheet() -> String {
        format!(".report {{\n{STYLE}}}\n{}", charts::style_sheet())
    }
}
