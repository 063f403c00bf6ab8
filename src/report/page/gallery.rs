//! Chart layout for the HTML report.

use maud::{Markup, PreEscaped, html};

use super::prose::heading;
use crate::charts::{Chart, Plot};
use crate::summary::visuals::{CHART_NAMES, Visuals};

/// Returns the charts to draw on the page. Skips the comparison chart, which appears as an HTML
/// table instead.
pub(super) fn drawn_charts(visuals: &Visuals) -> impl Iterator<Item = &Chart> {
    let charts = visuals.charts.iter().take(CHART_NAMES.len());
    charts.filter(|chart| !matches!(chart.plot, Plot::Table(_)))
}

/// Lays out charts in a grid, giving each wide chart its own row.
pub(super) fn gallery<'a>(charts: impl Iterator<Item = &'a Chart>) -> Markup {
    let (wide, narrow): (Vec<&Chart>, Vec<&Chart>) = charts.partition(|chart| chart.is_wide());

    // Arrange four charts as 2×2, since three columns would orphan the last one.
    html! {
        @for chart in wide { (figure(chart)) }
        div .gallery .pairs[narrow.len() == 4] { @for chart in narrow { (figure(chart)) } }
    }
}

pub(super) fn figure(chart: &Chart) -> Markup {
    html! {
        figure {
            figcaption { (heading(&chart.title, &chart.subtitle)) }
            (inline_svg(chart))
        }
    }
}

/// Renders a chart as inline SVG.
///
/// Scaling a wide chart down to a phone screen would shrink its text, so wide charts are rendered
/// at two widths and the CSS picks the one that fits.
pub(super) fn inline_svg(chart: &Chart) -> Markup {
    let narrow = PreEscaped(chart.to_element());
    match chart.to_wide_element() {
        Some(wide) => html! { div .two-widths { (narrow) (PreEscaped(wide)) } },
        None => narrow,
    }
}
