//! The top of the page: the question, and the summary in the words of the terminal.

use maud::{Markup, html};

use super::prose::unbroken;
use crate::summary::RunSummary;
use crate::text::grid::shorten;

/// A longer title or question loses its middle, so that it cannot push the answer off the screen.
pub(super) const MAX_QUESTION_CHARACTERS: usize = 300;

/// The words of a headline that take the colour of old values, with the share before them.
const STALE: &str = "% of reads are stale";

pub(super) fn verdict(summary: &RunSummary, question: &str) -> Markup {
    let question = shorten(question, MAX_QUESTION_CHARACTERS);
    html! {
        @if !question.is_empty() { p .question dir="auto" { (unbroken(&question)) } }
        @if let Some((first, others)) = summary.lines.split_first() {
            (headline(first))
            @for line in others { p .lead dir="auto" { (unbroken(line)) } }
        }
    }
}

/// The longer it is, the smaller are its letters.
pub(super) fn headline(text: &str) -> Markup {
    let size = match text.chars().count() {
        ..=56 => "short",
        57..=110 => "medium",
        _ => "long",
    };

    let text = unbroken(text);
    html! {
        h1 class=(size) dir="auto" {
            @if let Some((before, after)) = text.split_once(STALE) {
                @let share_start = before.rfind(' ').map_or(0, |space| space + 1);
                (before[..share_start]) span .old { (before[share_start..]) (STALE) } (after)
            } @else {
                (text)
            }
        }
    }
}
