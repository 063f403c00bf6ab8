//! Chart layout for the HTML report.

use maud::{Html, html};

use super::prose::heading;
use crate::charts::{Chart, Plot, Size};
use crate::summary::visuals::{CHART_NAMES, Visuals};

/// Returns the charts to draw on the page. Skips the comparison chart, which appears as an HTML
/// table instead.
pub(super) fn drawn_charts(visuals: &Visuals) -> impl Iterator<Item = &Chart> {
    let charts = visuals.charts.iter().take(CHART_NAMES.len());
    charts.filter(|chart| !matches!(chart.plot, Plot::Table(_)))
}

/// Lays out charts in two columns.
pub(super) fn gallery<'a>(charts: impl Iterator<Item = &'a Chart>) -> Html {
    html! { div .gallery { @for chart in charts { (figure(chart, Size::Half)) } } }
}

pub(super) fn figure(chart: &Chart, size: Size) -> Html {
    html! {
        figure {
            figcaption { (heading(&chart.title, &chart.subtitle)) }
            (inline_svg(chart, size))
        }
    }
}

/// Renders a chart as inline SVG.
///
/// Scaling a chart down to a phone screen would shrink its text, so it is rendered at two widths and
/// the CSS picks the one that fits.
pub(super) fn inline_svg(chart: &Chart, size: Size) -> Html {
    html! {
        div .two-widths .wide[size == Size::Wide] {
            (Html::from_already_escaped(chart.to_element()))
            (Html::from_already_escaped(chart.to_desktop_element(size)))
        }
    }
}
