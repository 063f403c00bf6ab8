//! Text rendering helpers for the HTML report.

use maud::{Html, html};

use crate::summary::with_nbsp;

/// Renders `text`, turning backtick-delimited spans into `<code>` elements.
pub(super) fn with_code(text: &str) -> Html {
    html! {
        @for (backticks_before, piece) in text.split('`').enumerate() {
            @if backticks_before % 2 == 1 { code { (piece) } } @else { (with_nbsp(piece)) }
        }
    }
}

/// Renders a section heading, plus its subtitle if nonempty.
pub(super) fn heading(title: &str, subtitle: &str) -> Html {
    html! {
        h2 dir="auto" { (with_nbsp(title)) }
        @if !subtitle.is_empty() { p .subtitle dir="auto" { (with_nbsp(subtitle)) } }
    }
}
