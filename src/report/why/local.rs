//! Reads that a local cache answered.

use super::read_context::{ReadContext, format_time};
use edgelag_experiment::why::local_entry;

/// The sentence about the entry of the local cache that answered the read; `None` if no local cache
/// did.
pub(super) fn local_entry_sentence(context: &ReadContext) -> Option<String> {
    let entry = local_entry(context.facts.served.trace_id, &context.facts.steps)?;
    Some(format!(
        "A local cache in {} stored {} at {}, valid until {}.",
        context.location_name(entry.at),
        context.format_version(context.facts.snapshot.version),
        format_time(entry.since),
        format_time(entry.expires)
    ))
}
