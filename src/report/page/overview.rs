//! The report's overview: summary, map, setup, metric tiles, and request paths.

use maud::{Html, html};

use super::gallery::inline_svg;
use super::impact::impact;
use super::prose::with_code;
use super::tables::mark_class;
use crate::charts::Plot;
use crate::charts::Size;
use crate::charts::values::LabeledValue;
use crate::summary::visuals::Visuals;
use crate::summary::visuals::interactive::{Tile, Trend};
use crate::summary::visuals::single_run::{PathNode, RequestPath};
use crate::summary::{SetupLine, with_nbsp};
use crate::text::format::capitalized;

/// Renders the summary lines, worded exactly as in the terminal.
pub(super) fn summary_lines(lines: &[String]) -> Html {
    html! { @for line in lines { p .lead dir="auto" { (with_nbsp(line)) } } }
}

pub(super) fn map(visuals: &Visuals) -> Html {
    let map = visuals
        .charts
        .iter()
        .find(|chart| matches!(chart.plot, Plot::Map(_)));
    html! {
        @if let Some(map) = map {
            figure {
                figcaption .subtitle dir="auto" { (with_nbsp(&map.subtitle)) }
                (inline_svg(map, Size::Wide))
            }
        }
    }
}

/// Renders the setup section, followed by the scenario's `warnings`.
pub(super) fn setup<'a>(lines: impl Iterator<Item = &'a SetupLine>, warnings: &[String]) -> Html {
    html! {
        section .setup {
            h2 { "Setup" }
            dl {
                @for line in lines {
                    dt { (line.label) }
                    dd {
                        @for phrase in line.text.split(SetupLine::SEPARATOR) {
                            span { (with_code(phrase)) } " "
                        }
                    }
                }
                @for warning in warnings {
                    dt { "Note" }
                    dd { (with_code(&capitalized(warning))) }
                }
            }
        }
    }
}

pub(super) fn tiles(tiles: &[Tile]) -> Html {
    html! { @if !tiles.is_empty() { ul .tiles { @for tile in tiles { (render_tile(tile)) } } } }
}

fn render_tile(tile: &Tile) -> Html {
    let LabeledValue { text, interval, .. } = &tile.value;
    html! {
        li class=[tile.mark.map(mark_class)] {
            span { (tile.label) }
            b { (with_nbsp(text)) @if let Some(mark) = tile.mark { " " (mark.symbol()) } }
            div {
                @if let Some(change) = &tile.change {
                    @match tile.trend {
                        Some(Trend::Better) => small .better { (with_nbsp(change)) " · better" },
                        Some(Trend::Worse) => small .worse { (with_nbsp(change)) " · worse" },
                        None => small { (with_nbsp(change)) },
                    }
                }
                @if let Some(threshold) = &tile.threshold { small { "must be " (with_nbsp(threshold)) } }
                @if !interval.is_empty() { small { "95% CI " (with_nbsp(interval)) } }
            }
        }
    }
}

pub(super) fn impacts_and_paths(visuals: &Visuals) -> Html {
    html! {
        @if !visuals.impacts.is_empty() {
            div .impacts {
                @for fault in &visuals.impacts { (impact(fault)) }
                p .legend {
                    "Requests count by their start, so some succeed after the fault ends. "
                    "Times are the mean latencies of successful ones, before → during."
                }
            }
        }
        @for path in &visuals.request_paths { (request_path(path)) }
    }
}

/// Renders a request path as boxes joined by bands. Band thickness is proportional to request rate,
/// with a 1 px minimum.
fn request_path(path: &RequestPath) -> Html {
    const MAX_THICKNESS_PX: f64 = 18.0;

    let max_rate = path
        .hops
        .iter()
        .map(|hop| hop.per_second)
        .fold(0.0, f64::max);
    html! {
        ol .request-path aria-label="Read path" {
            (node(&path.clients))
            @for hop in &path.hops {
                @let pixels = (MAX_THICKNESS_PX * hop.per_second / max_rate).max(1.0);
                li .hop {
                    span { (hop.text) }
                    svg aria-hidden="true" height=(format!("{pixels:.1}")) {}
                }
                (node(&hop.to))
            }
        }
    }
}

fn node(node: &PathNode) -> Html {
    html! { li .stop { b dir="auto" { (node.name) } small { (with_nbsp(&node.details)) } } }
}
