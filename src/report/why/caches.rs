//! Sentences about the caches through which a stale value reached a read.

use super::read_context::{ReadContext, format_duration, format_time};
use edgelag_core::truth::AnswerSource;
use edgelag_experiment::why::{ReadHistory, local_entry};
use edgelag_world::{StepKind, Tier};

/// The entries from the upper tier down to the local cache, then purges and evictions.
pub(super) fn cache_sentences(context: &ReadContext) -> Vec<String> {
    let mut sentences = Vec::new();
    sentences.extend(upper_entry_sentence(context));
    sentences.extend(edge_entry_sentence(context));
    sentences.extend(local_entry_sentence(context));
    sentences.extend(purge_sentences(context));
    sentences.extend(eviction_sentence(context));
    sentences
}

fn upper_entry_sentence(context: &ReadContext) -> Option<String> {
    let path = &context.facts.value_path;
    let entry = path.upper?;
    let failure = if path.upper_failed {
        "; it served the expired entry because the refresh failed"
    } else {
        ""
    };

    Some(format!(
        "The upper cache in {} stored {} at {}, valid until {}{failure}.",
        context.location_name(entry.at),
        context.format_version(context.facts.snapshot.version),
        format_time(entry.since),
        format_time(entry.expires)
    ))
}

fn edge_entry_sentence(context: &ReadContext) -> Option<String> {
    let path = &context.facts.value_path;
    let entry = path.edge?;
    let origin = if entry.by.is_none() {
        ", when the write passed through it"
    } else if path.upper.is_some() {
        ", from the upper cache"
    } else {
        ""
    };

    Some(format!(
        "The edge cache in {} stored {} at {}{origin}, valid until {}.",
        context.location_name(entry.at),
        context.format_version(context.facts.snapshot.version),
        format_time(entry.since),
        format_time(entry.expires)
    ))
}

/// The sentence about the entry of the local cache that answered the read; `None` if no local cache
/// did.
fn local_entry_sentence(context: &ReadContext) -> Option<String> {
    let entry = local_entry(context.facts.served.trace_id, &context.facts.steps)?;
    Some(format!(
        "A local cache in {} stored {} at {}, valid until {}.",
        context.location_name(entry.at),
        context.format_version(context.facts.snapshot.version),
        format_time(entry.since),
        format_time(entry.expires)
    ))
}

/// When the purges of the missed write reached the caches, if they did.
fn purge_sentences(context: &ReadContext) -> Vec<String> {
    let ReadHistory { missed, read, .. } = context.facts;

    let mut sentences = Vec::new();
    for &(location, arrives) in &missed.purges {
        let name = context.location_name(location);
        sentences.push(match arrives {
            None => format!("The write's purge to {name} was dropped."),
            Some(arrives) if arrives > read.begun => format!(
                "The write's purge reached {name} at {}, {} after the read began.",
                format_time(arrives),
                format_duration(arrives.since(read.begun))
            ),
            Some(arrives) => format!(
                "The write's purge reached {name} at {}, before the read began.",
                format_time(arrives)
            ),
        });
    }
    sentences
}

/// The sentence about the edge cache that served the read; `None` unless an eviction caused the
/// miss.
fn eviction_sentence(context: &ReadContext) -> Option<String> {
    let ReadHistory { steps, served, .. } = context.facts;
    if matches!(context.facts.source, AnswerSource::Local(_)) {
        return None;
    }
    let own_sub = steps.iter().find_map(|step| match step.what {
        StepKind::Answered { trace_id, sub, .. } if trace_id == context.facts.trace_id => Some(sub),
        _ => None,
    })?;
    let this_cache = (Tier::Edge, served.at, own_sub);

    // Follows the entry of the key in this cache until the read arrives.
    let mut stored = None;
    let mut evicted_at = None;
    for step in steps.iter().filter(|step| step.at <= served.arrived) {
        match step.what {
            StepKind::Filled {
                tier,
                at,
                sub,
                snapshot,
                expires,
                ..
            } if (tier, at, sub) == this_cache => {
                evicted_at = None;
                if let Some(expires) = expires {
                    stored = Some((snapshot.version, step.at, expires));
                }
            }
            StepKind::Evicted { tier, at, sub } if (tier, at, sub) == this_cache => {
                evicted_at = Some(step.at);
            }
            StepKind::Dropped {
                tier: Tier::Edge,
                at,
            } if at == served.at => evicted_at = None,
            _ => {}
        }
    }

    let evicted_at = evicted_at?;
    let (version, since, expires) = stored?;
    if expires <= served.arrived {
        return None;
    }
    Some(format!(
        "The edge cache in {} stored {} at {}, but evicted it at {} for lack of space.",
        context.location_name(served.at),
        context.format_version(version),
        format_time(since),
        format_time(evicted_at)
    ))
}
