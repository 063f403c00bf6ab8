//! The first screen: the summary, the map next to the setup, tiles, and the request path.

use maud::{Markup, html};

use super::figures::drawing;
use super::prose::with_code;
use super::tables::class_of_mark;
use crate::charts::Chart;
use crate::summary::illustration::single_run::{RequestPath, Stop, Tile};
use crate::summary::{Fact, unbroken};
use crate::text::format::capitalised;

/// The lines of the summary, in the words of the terminal.
pub(super) fn summary_lines(lines: &[String]) -> Markup {
    html! { @for line in lines { p .lead dir="auto" { (unbroken(line)) } } }
}

/// `notes` are the warnings about the scenario.
pub(super) fn map_and_setup(map: Option<&Chart>, setup: &[Fact], notes: &[String]) -> Markup {
    html! {
        div .overview {
            @if let Some(map) = map {
                figure {
                    figcaption .subtitle dir="auto" { (unbroken(&map.subtitle)) }
                    (drawing(map))
                }
            }
            section {
                h2 { "Setup" }
                dl {
                    @for fact in setup {
                        dt { (fact.label) }
                        dd {
                            @for phrase in fact.text.split(Fact::SEPARATOR) {
                                span { (with_code(phrase)) } " "
                            }
                        }
                    }
                    @for note in notes {
                        dt { "Note" }
                        dd { (with_code(&capitalised(note))) }
                    }
                }
            }
        }
    }
}

pub(super) fn tiles(tiles: &[Tile]) -> Markup {
    html! {
        ul .tiles {
            @for Tile { label, value, threshold } in tiles {
                li class=[value.mark.map(class_of_mark)] {
                    span { (label) }
                    b { (unbroken(&value.marked_text())) }
                    div {
                        @if let Some(it) = threshold { small { "must be " (unbroken(it)) } }
                        @if !value.interval.is_empty() {
                            small { "95% CI " (unbroken(&value.interval)) }
                        }
                    }
                }
            }
        }
    }
}

/// Boxes connected by bands, whose thickness is proportional to their rate.
pub(super) fn request_path(path: &RequestPath) -> Markup {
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
