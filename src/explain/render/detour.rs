//! Why a read was served at another location than its client's.

use edgelag_base::LocationIx;
use edgelag_model::faults::FaultEffect;

use super::read_context::{ReadContext, format_time};
use crate::analysis::{Redirection, RedirectionReason};

/// One sentence for each step of the read on its way to the location that served it.
pub(super) fn detours(context: &ReadContext) -> Vec<String> {
    let mut sentences = Vec::new();
    let mut request = "read";
    for detour in &context.facts.served.detours {
        sentences.push(detour_sentence(context, detour, request));
        if detour.why == RedirectionReason::Hedged {
            request = "hedged read";
        }
    }
    sentences
}

/// `request` is what is redirected: the read, or its hedged copy.
fn detour_sentence(context: &ReadContext, detour: &Redirection, request: &str) -> String {
    let from = context.location_name(detour.from);
    let to = context.location_name(detour.to);
    let sent = format_time(detour.sent);
    let arrived = format_time(detour.arrived);

    match detour.why {
        RedirectionReason::Hedged => {
            format!(
                "The read had no response by {sent}, so the client in {from} sent a hedged read \
                 to {to}. It arrived at {arrived} and returned first."
            )
        }
        RedirectionReason::Down { fault, since } => {
            let fault = &context.case.faults[usize::from(fault)];
            let down = match fault.effect {
                FaultEffect::Site {
                    caches_only: true, ..
                } => format!("The caches in {from} had been down"),
                _ => format!("{from} had been down"),
            };
            format!(
                "{down} since {} (fault `{}`), so the {request} was routed to {to}, where it \
                 arrived at {arrived}.",
                format_time(since),
                fault.name
            )
        }
    }
}

/// ` in LOCATION` to append to a cache's name; empty if the read was served at the client's
/// location.
pub(super) fn cache_location(context: &ReadContext) -> String {
    match served_elsewhere(context) {
        Some(location) => {
            format!(" in {}", context.location_name(location))
        }
        None => String::new(),
    }
}

/// The location that served the read, if it is not the client's.
pub(super) fn served_elsewhere(context: &ReadContext) -> Option<LocationIx> {
    let served = context.facts.served.at;
    if served == context.facts.read.location {
        return None;
    }
    Some(served)
}
