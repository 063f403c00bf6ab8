//! The parts of a report, for another page to lay out.

use maud::html;
use serde::Serialize;

use super::{STYLE, folds, gallery, overview};
use crate::charts;
use crate::summary::RunSummary;
use crate::summary::illustration::Illustrations;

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
    pub fn new(summary: &RunSummary, illustrations: &Illustrations, notes: &[String]) -> Excerpt {
        let charts = gallery::drawn_charts(illustrations)
            .filter(|chart| !matches!(chart.plot, charts::Plot::Map(_)));
        let details = html! {
            (overview::impacts_and_paths(illustrations))
            (gallery::gallery(charts))
            (overview::setup(&summary.setup, notes))
            (folds::results(summary, illustrations))
            (folds::by_location(illustrations.by_location.as_ref()))
        };

        Excerpt {
            summary: overview::summary_lines(&summary.lines).into_string(),
            tiles: overview::tiles(&illustrations.tiles).into_string(),
            map: overview::map(illustrations).into_string(),
            details: details.into_string(),
        }
    }

    /// The style of all charts, and that of the report within elements of the class `report`.
    pub fn style_sheet() -> String {
        format!(".report {{\n{STYLE}}}\n{}", charts::style_sheet())
    }
}
