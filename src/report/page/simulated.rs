//! The section "What was simulated": the facts of the terminal, and what limits their accuracy.

use maud::{Markup, html};

use super::prose::{heading, unbroken, with_code};
use crate::answer::Answer;
use crate::answer::details::Details;
use crate::text::format::capitalised;

/// `notes` are the warnings about the scenario.
pub(super) fn simulated(answer: &Answer, details: &Details, notes: &[String]) -> Markup {
    html! {
        section #simulated {
            (heading("What was simulated", ""))
            dl {
                @for fact in &answer.simulated {
                    dt { (fact.label) }
                    dd { (unbroken(&capitalised(&fact.text))) }
                }
                @if !details.stores.is_empty() {
                    dt { "Regions" }
                    dd { ul {
                        @for store in &details.stores {
                            li { bdi { (store.label) } ": " span .soft { (unbroken(&store.text)) } }
                        }
                    } }
                }
                @if !details.assumptions.is_empty() {
                    dt { "Assumed" }
                    dd {
                        "Where no figure is published, presets assume one. "
                        code { "edgelag list presets NAME" } " shows each assumption and source."
                        ul .soft { @for line in &details.assumptions { li { (line) } } }
                    }
                }
                @if let Some(accuracy) = &answer.accuracy {
                    dt { "Network" }
                    dd { (unbroken(accuracy)) }
                }
                @for note in notes {
                    dt { "Note" }
                    dd { (with_code(note)) }
                }
            }
        }
    }
}
