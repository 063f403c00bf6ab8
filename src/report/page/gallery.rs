//! Charts on the page.

use maud::{Markup, PreEscaped, html};

use super::prose::heading;
use crate::charts::{Chart, Plot};
use crate::summary::visuals::{CHART_NAMES, Visuals};

/// Returns the charts that a page draws. It shows the comparison as an HTML table instead.
pub(super) fn drawn_charts(visuals: &Visuals) -> impl Iterator<Item = &Chart> {
    let charts = visuals.charts.iter().take(CHART_NAMES.len());
    charts.filter(|chart| !matches!(chart.plot, Plot::Table(_)))
}

/// Lays out charts. Wide ones each take a row, and the others share rows.
pub(super) fn gallery<'a>(charts: impl Iterator<Item = &'a Chart>) -> Markup {
    let (wide, narrow): (Vec<&Chart>, Vec<&Chart>) = charts.partition(|chart| chart.is_wide());

    // In rows of three, the fourth would be left alone.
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

/// A wide chart is drawn at two widths, because scaling it to a phone would shrink its text. The
/// style sheet shows the one that fits.
pub(super) fn inline_svg(chart: &Chart) -> Markup {
    let narrow = PreEscaped(chart.to_element());
    match chart.to_wide_element() {
        Some(wide) => html! { div .two-widths { (narrow) (PreEscaped(wide)) } },
        None => narrow,
    }
}
