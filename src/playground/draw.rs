//! Draws a chart whose data the page has collected, such as a figure over the settings it has tried.

use serde::{Deserialize, Serialize};

use edgelag_report::Chart;

/// What to draw.
#[derive(Debug, Deserialize)]
pub(super) struct Order {
    chart: Chart,
}

/// The drawing.
#[derive(Debug, Serialize)]
pub(super) struct Answer {
    /// An `svg` element, without the title.
    svg: String,
}

pub(super) fn draw(order: &Order) -> Answer {
    Answer {
        svg: order.chart.to_element(),
    }
}
