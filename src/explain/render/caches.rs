//! Sentences about the caches through which a stale value reached a read.

use edgelag_base::Time;
use edgelag_sim::{StepKind, Tier};

use super::read_context::{ReadContext, format_duration, format_time};
use crate::analysis::{CacheEntry, ReadHistory};

/// The entries from the upper tier down to the local cache, each with the time when it was stored.
pub(super) fn entry_sentences(context: &ReadContext) -> Vec<(Time, String)> {
    let mut sentences = Vec::new();
    let mut behind = None;
    for (tier, entry) in context.facts.value_path.entries() {
        sentences.push((entry.since, entry_sentence(context, tier, &entry, behind)));
        behind = Some(tier);
    }
    sentences
}

/// The subject of a sentence about a cache of a tier.
const fn the_cache(tier: Tier) -> &'static str {
    match tier {
        Tier::Local => "A local cache",
        Tier::Edge => "The edge cache",
        Tier::Upper => "The upper cache",
    }
}

/// `behind` is the tier from whose entry this one was filled, if any.
fn entry_sentence(
    context: &ReadContext,
    tier: Tier,
    entry: &CacheEntry,
    behind: Option<Tier>,
) -> String {
    let origin = match (entry.by, behind) {
        (None, _) => ", when the write passed through it".to_owned(),
        (Some(_), Some(behind)) => format!(", from the {} cache", behind.name()),
        (Some(_), None) => String::new(),
    };
    let validity = if entry.expires == Time::NEVER {
        "without a TTL".to_owned()
    } else {
        format!("valid until {}", format_time(entry.expires))
    };

    let rules = context.namespace().tier(tier);
    let remark = if tier == Tier::Upper && context.facts.value_path.upper_failed {
        "; it served the expired entry because the refresh failed".to_owned()
    } else if let Some(interval) = rules.and_then(|rules| rules.refresh_every) {
        format!("; a timer refreshes it every {}", format_duration(interval))
    } else if let Some(ttl) = rules.and_then(|rules| rules.sliding_ttl) {
        format!("; each read keeps it for another {}", format_duration(ttl))
    } else {
        String::new()
    };

    format!(
        "{} in {} stored {} at {}{origin}, {validity}{remark}.",
        the_cache(tier),
        context.location_name(entry.at),
        context.format_version(context.facts.snapshot.version),
        format_time(entry.since),
    )
}

/// When the purges of the missed write reached the caches, if they did.
pub(super) fn purge_sentences(context: &ReadContext) -> Vec<String> {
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

/// The sentence about the first cache of the read; `None` unless an eviction caused the
/// miss.
pub(super) fn eviction_sentence(context: &ReadContext) -> Option<String> {
    let ReadHistory { steps, served, .. } = context.facts;
    let first = context.namespace().first_tier();
    let own_sub = steps.iter().find_map(|step| match step.what {
        StepKind::Answered { trace_id, sub, .. } if trace_id == context.facts.trace_id => Some(sub),
        _ => None,
    })?;
    let this_cache = (first, served.at, own_sub);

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
            StepKind::Dropped { tier, at } if (tier, at) == (first, served.at) => evicted_at = None,
            _ => {}
        }
    }

    let evicted_at = evicted_at?;
    let (version, since, expires) = stored?;
    if expires <= served.arrived {
        return None;
    }
    Some(format!(
        "{} in {} stored {} at {}, but evicted it at {} for lack of space.",
        the_cache(first),
        context.location_name(served.at),
        context.format_version(version),
        format_time(since),
        format_time(evicted_at)
    ))
}
