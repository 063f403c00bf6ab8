//! The section "What was simulated": the facts of the terminal, and what limits their accuracy.

use maud::{Markup, html};

use super::prose::{heading, unbroken, with_code};
use crate::summary::details::Details;
use crate::summary::{Answer, Fact};
use crate::text::format::capitalised;

/// `notes` are the warnings about the scenario.
pub(super) fn simulated(answer: &Answer, details: &Details, notes: &[String]) -> Markup {
    html! {
        (heading("What was simulated", ""))
        dl {
            @for fact in &answer.simulated {
                dt { (fact.label) }
                dd { (unbroken(&capitalised(&fact.text))) }
            }
            @if !details.stores.is_empty() {
                dt { "Regions" }
                dd { (named_lines(&details.stores)) }
            }
            @if !details.assumptions.is_empty() {
                dt { "Assumed" }
                dd {
                    "Presets assume the values that are not published. "
                    code { "edgelag list presets NAME" } " marks each one."
                    (named_lines(&details.assumptions))
                }
            }
            @if let Some(accuracy) = &answer.accuracy {
                dt { "Network" }
                dd { (unbroken(accuracy)) }
            }
            @for note in notes {
                dt { "Note" }
                dd { (with_code(&capitalised(note))) }
            }
        }
    }
}

fn named_lines(facts: &[Fact]) -> Markup {
    html! {
        ul {
            @for fact in facts {
                li { bdi { (fact.label) } ": " span .soft { (unbroken(&fact.text)) } }
            }
        }
    }
}
