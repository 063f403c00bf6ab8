//! Renders report fragments for embedding in another page.

use maud::html;
use serde::Serialize;

use super::{STYLE, details, gallery, overview};
use crate::charts;
use crate::summary::RunSummary;
use crate::summary::visuals::Visuals;

/// A report split into embeddable HTML fragments.
///
/// The host page must include [`THEME`](super::THEME) and [`Excerpt::style_sheet`], and wrap each
/// fragment in an element with class `report`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Excerpt {
    summary: String,
    tiles: String,
    map: String,
    /// The fault impacts, request paths, charts, setup, and tables.
    details: String,
}

impl Excerpt {
    /// Renders the fragments for a run, listing the scenario's `warnings` in the setup section.
    pub fn new(summary: &RunSummary, visuals: &Visuals, warnings: &[String]) -> Excerpt {
        let charts = gallery::drawn_charts(visuals)
            .filter(|chart| !matches!(chart.plot, charts::Plot::Map(_)));
        let details = html! {
            (overview::impacts_and_paths(visuals))
            (gallery::gallery(charts))
            (overview::setup(summary.setup.iter().chain([&summary.trials]), warnings))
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

    /// Returns the CSS for the fragments: the report styles, scoped to `.report`, plus the chart
    /// styles.
    pub fn style_sheet() -> String {
        format!(".report {{\n{STYLE}}}\n{}", charts::style_sheet())
    }
}
