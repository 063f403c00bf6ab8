//! The heading of an explanation.

use edgelag_model::case::Case;

use super::detour::served_elsewhere;
use super::read_context::{ReadContext, format_duration, format_time, format_version_count};
use crate::analysis::{Reason, SelectedRead};

/// The heading: identifies the read and says how stale it was.
pub(super) fn heading(context: &ReadContext, pick: SelectedRead) -> String {
    let facts = context.facts;
    let namespace = context.of_namespace();
    let served_in = match served_elsewhere(context) {
        Some(location) => format!(", served in {},", context.location_name(location)),
        None => String::new(),
    };
    let newest = format!("version {}", context.number(facts.newest));

    format!(
        "{}: {}{served_in} at {}, key {}{namespace}: {} instead of {newest}, {} behind, overdue by \
         {} ({})",
        which_read(context.case, pick),
        context.client_location(),
        format_time(facts.read.begun),
        context.key_name(),
        context.format_version(facts.read.version()),
        format_version_count(facts.behind),
        format_duration(facts.overdue),
        facts.cause.description(),
    )
}

fn which_read(case: &Case, pick: SelectedRead) -> String {
    let selected = if pick.is_part { "selected " } else { "" };
    let is_sampled = case.sample.is_some();
    match (pick.reason, pick.among) {
        (Reason::Worst, _) if is_sampled => {
            format!("The most overdue {selected}stale read of the sample")
        }
        (Reason::Typical, _) if is_sampled => format!("A typical {selected}stale read"),
        (Reason::OfCause(_), _) if is_sampled => "A typical stale read with this cause".to_owned(),
        (Reason::Worst, 1) => format!("The only {selected}stale read"),
        (Reason::Worst, count) => format!("The most overdue of {count} {selected}stale reads"),
        (Reason::Typical, count) => format!("A typical {selected}stale read (1 of {count})"),
        (Reason::TypicalOfKey, 1) => "The first stale read of a key".to_owned(),
        (Reason::TypicalOfKey, count) => {
            format!("A typical stale read among a key's first {count}")
        }
        (Reason::OfCause(_), 1) => "The only stale read with this cause".to_owned(),
        (Reason::OfCause(_), count) => {
            format!("A typical stale read with this cause (1 of {count})")
        }
        (Reason::Chosen, _) => "The selected stale read".to_owned(),
        (Reason::Nearest, _) => "The stale read nearest to the requested time".to_owned(),
    }
}

/// Why the read was selected, in one word for programs.
pub(super) fn pick_name(pick: SelectedRead) -> &'static str {
    match pick.reason {
        Reason::Worst => "worst",
        Reason::Typical | Reason::TypicalOfKey => "typical",
        Reason::OfCause(cause) => cause.name(),
        Reason::Chosen => "chosen",
        Reason::Nearest => "nearest",
    }
}
