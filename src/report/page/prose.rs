//! Texts on the page.

use maud::{Markup, html};

use crate::summary::with_nbsp;

/// A text whose parts in backticks are code.
pub(super) fn with_code(text: &str) -> Markup {
    html! {
        @for (backticks_before, piece) in text.split('`').enumerate() {
            @if backticks_before % 2 == 1 { code { (piece) } } @else { (with_nbsp(piece)) }
        }
    }
}

/// The title of a section, and how to read it.
pub(super) fn heading(title: &str, subtitle: &str) -> Markup {
    html! {
        h2 dir="auto" { (with_nbsp(title)) }
        @if !subtitle.is_empty() { p .subtitle dir="auto" { (with_nbsp(subtitle)) } }
    }
}
