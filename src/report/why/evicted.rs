//! Reads that missed in the cache because the entry had been evicted before it expired.

use super::read_context::{ReadContext, format_time};
use edgelag_core::base::Time;
use edgelag_core::truth::AnswerSource;
use edgelag_experiment::why::ReadHistory;
use edgelag_world::{Step, StepKind, Tier};

/// The sentence about the edge cache that served the read; `None` unless an eviction caused the
/// miss.
pub(super) fn eviction_sentence(context: &ReadContext) -> Option<String> {
    let ReadHistory {
        steps,
        served,
        trace_id,
        source,
        ..
    } = context.facts;
    if matches!(source, AnswerSource::Local(_)) {
        return None;
    }
    let sub = steps.iter().find_map(|step| match step.what {
        StepKind::Answered {
            trace_id: id, sub, ..
        } if id == *trace_id => Some(sub),
        _ => None,
    })?;
    let is_this_cache =
        |tier, location, cache| (tier, location, cache) == (Tier::Edge, served.at, sub);
    let earlier_steps = || steps.iter().rev().filter(|step| step.at <= served.arrived);
    // The last event of the key's entries in this cache before the read arrived.
    let end = earlier_steps().find_map(|step| match step.what {
        StepKind::Evicted { tier, at, sub } if is_this_cache(tier, at, sub) => Some(Some(step.at)),
        StepKind::Filled { tier, at, sub, .. } if is_this_cache(tier, at, sub) => Some(None),
        StepKind::Dropped {
            tier: Tier::Edge,
            at,
        } if at == served.at => Some(None),
        _ => None,
    });
    let evicted_at = end.flatten()?;
    let stored_entry = |step: &Step| match step.what {
        StepKind::Filled {
            tier,
            at,
            sub,
            snapshot,
            expires: Some(expires),
            ..
        } if is_this_cache(tier, at, sub) => Some((snapshot.version, step.at, expires)),
        _ => None,
    };
    let (stored, since, expires): (_, Time, Time) = earlier_steps()
        .filter(|step| step.at <= evicted_at)
        .find_map(stored_entry)?;
    (expires > served.arrived).then(|| {
        format!(
            "The edge cache in {} stored {} at {}, but evicted it at {} for lack of space.",
            context.location_name(served.at),
            context.format_version(stored),
            format_time(since),
            format_time(evicted_at)
        )
    })
}
