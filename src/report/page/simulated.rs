//! The section "What was simulated": the facts of the terminal, and what limits their accuracy.

use maud::{Markup, html};

use super::prose::{heading, unbroken, with_code};
use crate::summary::RunSummary;
use crate::text::format::capitalised;

/// `notes` are the warnings about the scenario.
pub(super) fn simulated(summary: &RunSummary, notes: &[String]) -> Markup {
    html! {
        (heading("What was simulated", ""))
        dl {
            @for fact in &summary.setup {
                dt { (fact.label) }
                dd { (with_code(&fact.text)) }
            }
            @if let Some(accuracy) = &summary.accuracy {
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
