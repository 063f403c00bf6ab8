//! Texts on the page.

use maud::{Markup, html};

use crate::summary::unbreakable_pieces;

const NO_BREAK: &str = "\u{a0}";

/// A text in which no line ends within a figure, such as between a number and its unit.
pub(super) fn unbroken(text: &str) -> String {
    let mut result = String::new();
    for (position, piece) in unbreakable_pieces(text).iter().enumerate() {
        if position > 0 {
            // A terminal has too little room to keep a unit such as `operations/s` at its number.
            let is_rate = result.ends_with(|c: char| c.is_ascii_digit()) && piece.contains('/');
            result.push_str(if is_rate { NO_BREAK } else { " " });
        }
        result.push_str(&piece.replace(' ', NO_BREAK));
    }
    result
}

/// A text whose parts in backticks are code.
pub(super) fn with_code(text: &str) -> Markup {
    html! {
        @for (backticks_before, piece) in text.split('`').enumerate() {
            @if backticks_before % 2 == 1 { code { (piece) } } @else { (unbroken(piece)) }
        }
    }
}

/// The title of a section, and how to read it.
pub(super) fn heading(title: &str, subtitle: &str) -> Markup {
    html! {
        h2 dir="auto" { (unbroken(title)) }
        @if !subtitle.is_empty() { p .subtitle dir="auto" { (unbroken(subtitle)) } }
    }
}
