//! The events that made a read stale, in chronological order.

use itertools::Itertools;

use edgelag_base::{Failure, Time, Version};
use edgelag_model::workload::OpKind;
use edgelag_sim::oracle::ResponseSource;
use edgelag_sim::{HypotheticalRead, Payload, RecordState, StepKind, Tier};

use super::caches::{entry_sentences, eviction_sentence, purge_sentences};
use super::detour::{cache_location, detours};
use super::read_context::{
    ReadContext, format_duration, format_time, format_version_count, join_with_and,
};
use super::replicas::{replica_sentences, response_sentences};
use crate::analysis::{CacheEntry, MissedWrite, ReadHistory};

/// The most locations that are named for each result of the probes.
const MAX_NAMED: usize = 12;

/// The sentences below the heading.
pub(super) fn sentences(context: &ReadContext, elsewhere: &[HypotheticalRead]) -> Vec<String> {
    let of_write = vec![write_sentence(context), commit_sentence(context)];
    let mut sentences = way_of_the_old_value(context, of_write);

    sentences.push(read_sentence(context));
    sentences.push(result_sentence(context));
    sentences.push(later_read_sentence(context));
    sentences.extend(other_locations_sentence(context, elsewhere));
    sentences
}

/// How the old value came from the replicas through the caches to the read.
/// The sentences `of_write`, about the missed write, stand where it began.
pub(super) fn way_of_the_old_value(context: &ReadContext, of_write: Vec<String>) -> Vec<String> {
    let ReadHistory {
        missed, snapshot, ..
    } = context.facts;
    let of_write = of_write.into_iter().chain(replica_sentences(context));
    let responses = response_sentences(context).into_iter();

    let mut events = of_write.map(|it| (missed.record.begun, it)).collect_vec();
    events.extend(responses.map(|it| (snapshot.read_at, it)));
    events.extend(entry_sentences(context));
    events.sort_by_key(|&(time, _)| time);

    let mut sentences = events.into_iter().map(|(_, it)| it).collect_vec();
    sentences.extend(purge_sentences(context));
    sentences.extend(eviction_sentence(context));
    sentences.extend(detours(context));
    sentences
}

/// How a cache answered the read; `None` if the replicas did.
pub(super) fn cache_response_sentence(context: &ReadContext) -> Option<String> {
    let facts = context.facts;
    let has_entry = facts.value_path.entries().next().is_some();
    if has_entry || facts.source != ResponseSource::Fetched {
        Some(format!("The read {}.", how_it_was_answered(context)))
    } else {
        None
    }
}

fn write_sentence(context: &ReadContext) -> String {
    let MissedWrite { record, .. } = &context.facts.missed;
    let deleted = if record.kind == OpKind::Delete {
        " (a delete)"
    } else {
        ""
    };
    let location = context.location_name(record.location);
    let number = context.number(record.version());
    format!(
        "{} wrote version {number} of key {}{deleted} in {location} at {}.",
        context.client_name(record),
        context.key_name(),
        format_time(record.begun)
    )
}

fn commit_sentence(context: &ReadContext) -> String {
    let missed = &context.facts.missed;
    let committed = format_time(missed.committed);

    let coordinator = context.location_name(missed.coordinator);
    let acknowledged: Vec<String> = missed
        .acknowledged
        .iter()
        .map(|&location| context.location_name(location).to_owned())
        .unique()
        .collect();
    let event = match &acknowledged[..] {
        [] => "accepted it".to_owned(),
        [only] if only == coordinator => "had stored it".to_owned(),
        [only] => format!("received the acknowledgment from {only}"),
        several => format!(
            "received the acknowledgments from {}",
            join_with_and(several)
        ),
    };

    let response = match missed.record.state {
        RecordState::Failed {
            failure: Failure::TimedOut | Failure::Unavailable,
            ..
        } => "; the client received no response in time".to_owned(),
        RecordState::Failed { .. } | RecordState::Pending { .. } | RecordState::Read { .. } => {
            String::new()
        }
        RecordState::Written { at: ended, .. } => {
            format!(
                "; the client received the response at {}",
                format_time(ended)
            )
        }
    };
    format!("It committed at {committed}, when the coordinator in {coordinator} {event}{response}.")
}

fn read_sentence(context: &ReadContext) -> String {
    let read = &context.facts.read;
    format!(
        "The read in {} began at {} and {}; the response arrived at {}.",
        context.client_location(),
        format_time(read.begun),
        how_it_was_answered(context),
        format_time(read.ended())
    )
}

fn how_it_was_answered(context: &ReadContext) -> String {
    let facts = context.facts;
    let path = &facts.value_path;
    let location = cache_location(context);
    let first = context.namespace().first_tier();
    let cache = match first {
        Tier::Local => "a local cache",
        Tier::Edge | Tier::Upper => "the edge cache",
    };
    let entry = format!(
        "an entry in {cache}{location}{}",
        how_it_expired(path.entry(first), facts.read.begun)
    );

    match facts.source {
        ResponseSource::Hit => format!("was served by {cache}{location}"),
        ResponseSource::Revalidating => {
            format!("was served from {entry}, while the cache refreshed it")
        }
        ResponseSource::StaleIfError if asks_replicas(context) => {
            format!("was served from {entry}, because the refresh failed")
        }
        ResponseSource::StaleIfError => {
            format!("was served from {entry}, because the replicas were known to be unavailable")
        }
        ResponseSource::Coalesced => {
            format!("was coalesced{location} with a fetch that another read had started")
        }
        ResponseSource::Fetched if path.edge.is_some() => {
            format!("was served by the edge cache{location}")
        }
        ResponseSource::Fetched if path.upper.is_none() => "returned this value".to_owned(),
        ResponseSource::Fetched if facts.snapshot.past_ttl => format!(
            "was served from an entry in the upper cache{}, while the cache refreshed it",
            how_it_expired(path.upper, facts.read.begun)
        ),
        ResponseSource::Fetched => "was served by the upper cache".to_owned(),
    }
}

/// A relative clause for an entry that a read found expired when it began.
fn how_it_expired(entry: Option<CacheEntry>, begun: Time) -> String {
    match entry {
        None => String::new(),
        Some(entry) if entry.expires > begun => " that a purge had marked as expired".to_owned(),
        Some(entry) => format!(" that had expired at {}", format_time(entry.expires)),
    }
}

/// Whether a read, or its fetch, sent a request to a coordinator, or waited for another fetch.
/// Within one location, the trace has no message, but only the reply.
fn asks_replicas(context: &ReadContext) -> bool {
    let ReadHistory {
        steps,
        trace_id: read,
        ..
    } = context.facts;
    steps.iter().any(|step| match step.what {
        StepKind::Sent {
            trace_id,
            payload: Payload::ToCoordinator,
            ..
        }
        | StepKind::Lost { trace_id, .. }
        | StepKind::Replied { trace_id, .. }
        | StepKind::Joined { trace_id, .. } => trace_id == *read,
        _ => false,
    })
}

fn result_sentence(context: &ReadContext) -> String {
    let ReadHistory {
        read,
        behind,
        newest,
        missed,
        overdue,
        ..
    } = context.facts;

    let newest = if context.number(*newest) > context.number(missed.record.version()) {
        format!(
            " (version {} had committed by then)",
            context.number(*newest)
        )
    } else {
        String::new()
    };
    let initial_note = if read.version() == Version::present(0) {
        " Version 0 is the initial value."
    } else {
        ""
    };

    format!(
        "It returned {}: {} behind{newest}, overdue by {}.{initial_note}",
        context.format_version(read.version()),
        format_version_count(*behind),
        format_duration(*overdue)
    )
}

fn later_read_sentence(context: &ReadContext) -> String {
    let location = context.client_location();
    let missed = context.missed_value();
    let Some(later) = &context.facts.later_read else {
        return format!(
            "No later read of the key in {location} returned {missed} or newer before the trial \
             ended."
        );
    };

    format!(
        "The first later read of the key in {location} that returned {missed} or newer began at \
         {}, {} after this one.",
        format_time(later.begun),
        format_duration(later.begun.since(context.facts.read.begun)),
    )
}

fn other_locations_sentence(context: &ReadContext, probes: &[HypotheticalRead]) -> Option<String> {
    if probes.is_empty() {
        return None;
    }

    let mut fresh = Vec::new();
    let mut stale = Vec::new();
    let mut unanswered = Vec::new();
    for probe in probes {
        let name = context.location_name(probe.location).to_owned();
        match probe.result {
            Some(response) if response.verdict.behind == 0 => fresh.push(name),
            Some(_) => stale.push(name),
            None => unanswered.push(name),
        }
    }

    let mut groups = Vec::new();
    for (result, mut names) in [
        ("fresh", fresh),
        ("stale", stale),
        ("no response", unanswered),
    ] {
        if names.len() > MAX_NAMED {
            let more = names.split_off(MAX_NAMED).len();
            names.push(format!("{more} more"));
        }
        if !names.is_empty() {
            groups.push(format!("{result} in {}", join_with_and(&names)));
        }
    }
    Some(format!(
        "Probes at other locations at the same moment: {}.",
        groups.join("; ")
    ))
}
