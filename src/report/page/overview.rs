//! The first screen: the summary, the map next to the setup, tiles, and the request path.

use maud::{Markup, html};

use super::gallery::drawing;
use super::impact::impact;
use super::prose::with_code;
use super::tables::class_of_mark;
use crate::charts::Plot;
use crate::charts::values::Value;
use crate::summary::illustration::Illustrations;
use crate::summary::illustration::single_run::{RequestPath, Stop, Tile, Trend};
use crate::summary::{Fact, unbroken};
use crate::text::format::capitalized;

/// The lines of the summary, in the words of the terminal.
pub(super) fn summary_lines(lines: &[String]) -> Markup {
    html! { @for line in lines { p .lead dir="auto" { (unbroken(line)) } } }
}

pub(super) fn map(illustrations: &Illustrations) -> Markup {
    let map = illustrations
        .charts
        .iter()
        .find(|it| matches!(it.plot, Plot::Map(_)));
    html! {
        @if let Some(map) = map {
            figure {
                figcaption .subtitle dir="auto" { (unbroken(&map.subtitle)) }
                (drawing(map))
            }
        }
    }
}

/// `notes` are the warnings about the scenario.
pub(super) fn setup(facts: &[Fact], notes: &[String]) -> Markup {
    html! {
        section .setup {
            h2 { "Setup" }
            dl {
                @for fact in facts {
                    dt { (fact.label) }
                    dd {
                        @for phrase in fact.text.split(Fact::SEPARATOR) {
                            span { (with_code(phrase)) } " "
                        }
                    }
                }
                @for note in notes {
                    dt { "Note" }
                    dd { (with_code(&capitalized(note))) }
                }
            }
        }
    }
}

pub(super) fn tiles(tiles: &[Tile]) -> Markup {
    html! { @if !tiles.is_empty() { ul .tiles { @for it in tiles { (tile(it)) } } } }
}

fn tile(tile: &Tile) -> Markup {
    let Value { text, interval, .. } = &tile.value;
    html! {
        li class=[tile.mark.map(class_of_mark)] {
            span { (tile.label) }
            b { (unbroken(text)) @if let Some(mark) = tile.mark { " " (mark.symbol()) } }
            div {
                @if let Some(change) = &tile.change {
                    @match tile.trend {
                        Some(Trend::Better) => small .better { (unbroken(change)) " · better" },
                        Some(Trend::Worse) => small .worse { (unbroken(change)) " · worse" },
                        None => small { (unbroken(change)) },
                    }
                }
                @if let Some(it) = &tile.threshold { small { "must be " (unbroken(it)) } }
                @if !interval.is_empty() { small { "95% CI " (unbroken(interval)) } }
            }
        }
    }
}

pub(super) fn impacts_and_paths(illustrations: &Illustrations) -> Markup {
    html! {
        @if !illustrations.impacts.is_empty() {
            div .impacts {
                @for fault in &illustrations.impacts { (impact(fault)) }
                p .legend {
                    "Requests count by their start, so some succeed after the fault ends. "
                    "Times are the mean latencies of successful ones, before → during."
                }
            }
        }
        @for path in &illustrations.request_paths { (request_path(path)) }
    }
}

/// Boxes connected by bands, whose thickness is proportional to their rate.
fn request_path(path: &RequestPath) -> Markup {
    const THICKEST_PIXELS: f64 = 18.0;

    let highest = path.hops.iter().map(|it| it.per_second).fold(0.0, f64::max);
    html! {
        ol .request-path aria-label="Read path" {
            (stop(&path.clients))
            @for hop in &path.hops {
                @let pixels = (THICKEST_PIXELS * hop.per_second / highest).max(1.0);
                li .hop {
                    span { (hop.text) }
                    svg aria-hidden="true" height=(format!("{pixels:.1}")) {}
                }
                (stop(&hop.to))
            }
        }
    }
}

fn stop(stop: &Stop) -> Markup {
    html! { li .stop { b dir="auto" { (stop.name) } small { (unbroken(&stop.details)) } } }
}
