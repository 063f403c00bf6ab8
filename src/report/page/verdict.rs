//! The top of the page: the question, and the verdict in the words of the terminal.

use maud::{Markup, html};
use unicode_width::UnicodeWidthStr;

use super::prose::unbroken;
use crate::summary::{Answer, Leaders, Statement, sentence_and_rest};
use crate::text::grid::shorten;

/// A longer title or question loses its middle, so that it cannot push the answer off the screen.
pub(super) const MAX_QUESTION_CHARACTERS: usize = 300;

/// If the names in a tile have more characters, all tiles have smaller letters.
const MAX_LARGE_NAMES: usize = 20;

/// The words of a headline that take the colour of old values, with the share before them.
const STALE: &str = "\u{a0}% of reads are stale";

/// `title` is the headline of a comparison that has no question.
pub(super) fn verdict(answer: &Answer, title: &str, question: &str) -> Markup {
    let question = shorten(question, MAX_QUESTION_CHARACTERS);
    let mut sentences = Vec::new();
    let mut leaders = Vec::new();
    for statement in &answer.verdict {
        match statement {
            Statement::Sentence(text) => sentences.push(text.as_str()),
            Statement::Leaders(line) => leaders.push(line),
        }
    }

    let Heading {
        above,
        first,
        below,
    } = match sentences.first() {
        Some(text) => {
            let (first, below) = sentence_and_rest(text);
            Heading {
                above: &question,
                first,
                below,
            }
        }
        None if question.is_empty() => Heading::only(title),
        None => around_question(&question),
    };

    html! {
        @if !above.is_empty() { p .question dir="auto" { (unbroken(above)) } }
        (headline(first.trim_end_matches('.')))
        @if !below.is_empty() { p .lead dir="auto" { (unbroken(below)) } }
        @for text in sentences.iter().skip(1) { p .lead dir="auto" { (unbroken(text)) } }
        @if !leaders.is_empty() {
            div .tiles .long[leaders.iter().any(|line| line.names.width() > MAX_LARGE_NAMES)] {
                @for line in leaders { (tile(line)) }
            }
        }
        @for warning in &answer.warnings {
            p .warning dir="auto" { b { "Warning:" } " " (unbroken(warning)) }
        }
    }
}

/// The sentence in large letters, with the smaller texts around it, which may be empty.
struct Heading<'t> {
    above: &'t str,
    first: &'t str,
    below: &'t str,
}

impl<'t> Heading<'t> {
    fn only(first: &'t str) -> Heading<'t> {
        Heading {
            above: "",
            first,
            below: "",
        }
    }
}

/// The first sentence that asks something, between the text before and after it. Without one, the
/// whole text is in the middle.
fn around_question(text: &str) -> Heading<'_> {
    let mut rest = text;
    while !rest.is_empty() {
        let (sentence, after) = sentence_and_rest(rest);
        if sentence.ends_with('?') {
            return Heading {
                above: text[..text.len() - rest.len()].trim_end(),
                first: sentence,
                below: after,
            };
        }
        rest = after;
    }
    Heading::only(text)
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

fn tile(leaders: &Leaders) -> Markup {
    html! {
        div .tile {
            p .label {
                (unbroken(&leaders.label))
                @if !leaders.period.is_empty() { " " small { (leaders.period.to_lowercase()) } }
            }
            p .names { (unbroken(&leaders.names)) }
            p .value {
                b { (unbroken(&leaders.value)) }
                @if let Some(drawback) = &leaders.drawback { ", but " (unbroken(drawback)) }
            }
            @if let Some(worst) = &leaders.worst { p .worst { "Worst: " (unbroken(worst)) } }
        }
    }
}
