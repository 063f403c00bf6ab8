//! The events that made a read stale, in chronological order.

use itertools::Itertools;

use super::detour::{cache_location, detours};
use super::evicted::eviction_sentence;
use super::local::local_entry_sentence;
use super::read_context::{
    ReadContext, format_duration, format_time, format_version_count, join_with_and,
};
use crate::text::format::capitalised;
use edgelag_core::base::{Failure, LocationIx, ReplicaIx, Time, Version};
use edgelag_core::model::replication::Message;
use edgelag_core::model::workload::OpKind;
use edgelag_core::truth::{AnswerSource, Cause};
use edgelag_experiment::why::{MissedWrite, ReadHistory, ReplicaAnswer};
use edgelag_world::{Payload, ReplicaChange, StepKind};

/// The sentences below the heading.
pub(super) fn sentences(context: &ReadContext) -> Vec<String> {
    let facts = context.facts;
    let missed = context.missed_value();
    let mut sentences = vec![write_sentence(context)];
    sentences.push(if facts.missed.is_expiry {
        format!(
            "Its value expired at {}.",
            format_time(facts.missed.committed)
        )
    } else {
        commit_sentence(context)
    });
    sentences.extend(outages(context));
    sentences.extend(dropped_messages(context));
    sentences.extend(replica_times(context));
    sentences.extend(replica_answers(context));
    sentences.extend(returned_value(context));
    sentences.extend(cache_entries(context));
    sentences.extend(local_entry_sentence(context));
    sentences.extend(purges(context));
    sentences.extend(eviction_sentence(context));
    sentences.extend(detours(context));
    sentences.push(read_sentence(context));
    sentences.push(result_sentence(context));
    sentences.push(match &facts.later_read {
        Some(later_read) => format!(
            "The first later read of the key in {} that returned {missed} or newer began at {}, {} \
             after this one.",
            context.client_location(),
            format_time(later_read.begun),
            format_duration(later_read.begun.since(facts.read.begun)),
        ),
        None => format!(
            "No later read of the key in {} returned {missed} or newer before the trial ended.",
            context.client_location(),
        ),
    });
    sentences
}

fn write_sentence(context: &ReadContext) -> String {
    let MissedWrite { record, .. } = &context.facts.missed;
    let deleted = if record.kind == OpKind::Delete {
        " (a delete)"
    } else {
        ""
    };
    let location = context.location_name(record.location);
    let number = context.number(record.version);
    format!(
        "{} wrote version {number} of key {}{deleted} in {location} at {}.",
        context.client_name(record),
        context.key_name(),
        format_time(record.begun)
    )
}

fn commit_sentence(context: &ReadContext) -> String {
    let MissedWrite {
        record,
        coordinator,
        committed,
        acknowledged,
        ..
    } = &context.facts.missed;
    let locations: Vec<_> = acknowledged
        .iter()
        .map(|&(location, _)| context.location_name(location).to_owned())
        .unique()
        .collect();
    let coordinator = context.location_name(*coordinator);
    let when = match &locations[..] {
        [] => format!("when the coordinator in {coordinator} applied it"),
        [only] if only == coordinator => {
            format!("when the coordinator in {coordinator} had stored it")
        }
        [only] => format!(
            "when the coordinator in {coordinator} received the acknowledgement from {only}"
        ),
        several => {
            format!(
                "when the coordinator in {coordinator} received the acknowledgements from {}",
                join_with_and(several)
            )
        }
    };
    let answer = match (record.failure, record.ended) {
        (Some(Failure::TimedOut | Failure::Unavailable), _) => {
            "; the client received no answer in time".to_owned()
        }
        (Some(_), _) | (None, Time::NEVER) => String::new(),
        (None, ended) => format!("; the client received the answer at {}", format_time(ended)),
    };
    format!(
        "It committed at {}, {when}{answer}.",
        format_time(*committed)
    )
}

/// Replicas that were down between the write and the read.
fn outages(context: &ReadContext) -> Vec<String> {
    let ReadHistory {
        steps,
        read,
        missed,
        ..
    } = context.facts;
    let placement = &context.namespace().placement;
    let name = |replica: ReplicaIx| context.location_name(placement.at[replica]);
    let mut sentences = Vec::new();
    for replica in placement.replicas() {
        let changes = || {
            steps.iter().filter_map(|step| match step.what {
                StepKind::Changed {
                    replica: replica_index,
                    change,
                } if replica_index == replica => Some((step.at, change)),
                _ => None,
            })
        };
        let Some((down, _)) =
            changes().rfind(|&(at, change)| change == ReplicaChange::Down && at <= read.begun)
        else {
            continue;
        };
        let up = changes()
            .find(|&(at, change)| change == ReplicaChange::Up && at > down)
            .map(|(at, _)| at);
        if up.is_none_or(|up| up >= missed.record.begun) {
            let until = up.map_or_else(|| "the end of the trial".to_owned(), format_time);
            let loss = if context.loses_disk(placement.at[replica]) {
                ", and its disk was destroyed"
            } else {
                ""
            };
            sentences.push(format!(
                "The replica in {} was down from {} to {until}{loss}.",
                name(replica),
                format_time(down)
            ));
        }
    }
    sentences
}

/// The paths on which faults dropped messages of the write.
fn dropped_messages(context: &ReadContext) -> Option<String> {
    let ReadHistory { steps, missed, .. } = context.facts;
    let name = |location| context.location_name(location);
    let paths: Vec<_> = steps
        .iter()
        .filter_map(|step| match step.what {
            StepKind::Lost { trace_id, from, to } if trace_id == missed.trace_id => {
                Some(format!("{} to {}", name(from), name(to)))
            }
            _ => None,
        })
        .unique()
        .collect();
    let paths = (!paths.is_empty()).then_some(paths)?;
    let more = paths.len().saturating_sub(MAX_NAMED);
    let listed = join_with_and(&paths[..paths.len() - more]);
    let others = if more > 0 {
        format!(", and on {more} other paths")
    } else {
        String::new()
    };
    Some(format!(
        "A network fault dropped messages of the write from {listed}{others}."
    ))
}

/// The most replicas or paths that are named individually.
const MAX_NAMED: usize = 5;

/// When each replica received the missed write.
fn replica_times(context: &ReadContext) -> Option<String> {
    let ReadHistory {
        holders,
        missed,
        read,
        ..
    } = context.facts;
    let number = context.number(missed.record.version);
    if holders.len() < 2 {
        return None;
    }
    if holders.len() > MAX_NAMED {
        let received = holders
            .iter()
            .filter(|holder| holder.since.is_some_and(|at| at <= read.begun))
            .count();
        let last = holders
            .iter()
            .map(|holder| holder.since.unwrap_or(Time::NEVER))
            .max()
            .unwrap_or(Time::NEVER);
        let all = match last {
            Time::NEVER => "some replicas never received it".to_owned(),
            last => format!("the last replica received it at {}", format_time(last)),
        };
        return Some(format!(
            "When the read began, {received} of {} replicas held version {number}; {all}.",
            holders.len()
        ));
    }
    let mut ordered = holders.clone();
    ordered.sort_by_key(|holder| holder.since.unwrap_or(Time::NEVER));
    let receipts = ordered.iter().map(|holder| match holder.since {
        Some(since) => format!(
            "{} at {}",
            context.location_name(holder.at),
            format_time(since)
        ),
        None => format!("{} never", context.location_name(holder.at)),
    });
    Some(format!(
        "Replicas received version {number} or newer: {}.",
        join_with_and(&receipts.collect::<Vec<_>>())
    ))
}

/// How the returned value was read from the replicas.
fn replica_answers(context: &ReadContext) -> Vec<String> {
    let ReadHistory {
        value_path,
        snapshot,
        missed,
        ..
    } = context.facts;
    let returned = context.format_version(snapshot.version);
    let Some((coordinator, replied)) = value_path.replied.or(value_path
        .answers
        .last()
        .map(|last| (last.at, last.read_at)))
    else {
        return Vec::new();
    };
    let late_sentence = |at| late_replica(context, at);
    if value_path.answers.is_empty() {
        let location = context.location_name(coordinator);
        let when = context.relative_to_commit(replied);
        let mut sentences = vec![format!(
            "The replica in {location} returned {returned} at {}, {when}.",
            format_time(replied)
        )];
        if replied >= missed.committed {
            sentences.push(late_sentence((coordinator, replied)).unwrap_or_else(|| {
                let reason = match (
                    context.loses_disk(coordinator),
                    context.replaced_at(coordinator, replied),
                ) {
                    (true, _) => "but a fault destroyed its disk".to_owned(),
                    (_, Some(at)) => {
                        format!("but an older change replaced it at {}", format_time(at))
                    }
                    _ => "but it answers with the value of an earlier time".to_owned(),
                };
                format!(
                    "It had received version {}, {reason}.",
                    context.number(missed.record.version)
                )
            }));
        }
        return sentences;
    }
    let describe = |answer: &ReplicaAnswer| {
        format!(
            "{} ({} at {})",
            context.location_name(answer.at),
            context.format_version(answer.version),
            format_time(answer.read_at)
        )
    };
    let answers: Vec<String> = value_path.answers.iter().map(describe).collect();
    let mut sentences = vec![match &answers[..] {
        [_] => format!(
            "{returned} was read from the replica in {} at {}, {}.",
            context.location_name(value_path.answers[0].at),
            format_time(snapshot.read_at),
            context.relative_to_commit(snapshot.read_at)
        ),
        several => format!(
            "The coordinator in {} returned {returned} at {}, after the answers from {}.",
            context.location_name(coordinator),
            format_time(replied),
            join_with_and(several)
        ),
    }];
    sentences[0] = capitalised(&sentences[0]);
    let late = value_path
        .answers
        .iter()
        .filter(|answer| answer.read_at >= missed.committed);
    sentences.extend(late.filter_map(|answer| late_sentence((answer.at, answer.read_at))));
    sentences
}

/// When the missed write reached a replica that had already been read; `None` if the replica held
/// it by then.
fn late_replica(context: &ReadContext, (location, read_at): (LocationIx, Time)) -> Option<String> {
    let holder = context
        .facts
        .holders
        .iter()
        .find(|holder| holder.at == location)?;
    let number = context.number(context.facts.missed.record.version);
    let name = context.location_name(location);
    match holder.since {
        _ if context.facts.cause == Cause::LostWrite => Some(format!(
            "Version {number} was lost before it reached {name}."
        )),
        Some(since) if since <= read_at => None,
        Some(since) => Some(format!(
            "Version {number} reached {name} {} later.",
            format_duration(since.since(read_at))
        )),
        None => Some(format!("Version {number} never reached {name}.")),
    }
}

/// The last message that brought a deleted value back before the read, because the tombstone had
/// expired.
fn returned_value(context: &ReadContext) -> Option<String> {
    let ReadHistory {
        steps,
        missed,
        read,
        ..
    } = context.facts;
    steps.iter().rev().find_map(|step| match step.what {
        StepKind::Sent {
            trace_id,
            from,
            to,
            arrives: Some(arrives),
            payload: Payload::Member(Message::Revive(_)),
        } if trace_id == missed.trace_id && arrives <= read.begun => Some(format!(
            "The tombstone of the delete had expired, so {} sent the old value back to {} at {}.",
            context.location_name(from),
            context.location_name(to),
            format_time(step.at)
        )),
        _ => None,
    })
}

/// The cache entries through which the value reached the read.
fn cache_entries(context: &ReadContext) -> Vec<String> {
    let ReadHistory {
        value_path,
        snapshot,
        ..
    } = context.facts;
    let returned = context.format_version(snapshot.version);
    let mut sentences = Vec::new();
    if let Some(entry) = &value_path.upper {
        let (location, since, until) = (
            context.location_name(entry.at),
            format_time(entry.since),
            format_time(entry.expires),
        );
        let failed = if value_path.upper_failed {
            "; it served the expired entry because the refresh failed"
        } else {
            ""
        };
        sentences.push(format!(
            "The upper cache in {location} stored {returned} at {since}, valid until \
             {until}{failed}."
        ));
    }
    if let Some(entry) = &value_path.edge {
        let (location, since, until) = (
            context.location_name(entry.at),
            format_time(entry.since),
            format_time(entry.expires),
        );
        let origin = match (&value_path.upper, entry.by) {
            (_, None) => ", when the write passed through it",
            (Some(_), _) => ", from the upper cache",
            (None, _) => "",
        };
        sentences.push(format!(
            "The edge cache in {location} stored {returned} at {since}{origin}, valid until \
             {until}."
        ));
    }
    sentences
}

/// The purges of the missed write: when they reached the caches, if they did.
fn purges(context: &ReadContext) -> Vec<String> {
    let ReadHistory { missed, read, .. } = context.facts;
    let sentences = missed.purges.iter().map(|&(location, arrives)| {
        let name = context.location_name(location);
        match arrives {
            None => format!("The write's purge to {name} was dropped."),
            Some(arrives) if arrives > read.begun => format!(
                "The write's purge reached {name} at {}, {} after the read began.",
                format_time(arrives),
                format_duration(arrives.since(read.begun))
            ),
            Some(arrives) => {
                format!(
                    "The write's purge reached {name} at {}, before the read began.",
                    format_time(arrives)
                )
            }
        }
    });
    sentences.collect()
}

fn read_sentence(context: &ReadContext) -> String {
    let ReadHistory {
        read,
        source,
        value_path,
        snapshot,
        ..
    } = context.facts;
    let beginning = format!(
        "The read in {} began at {}",
        context.client_location(),
        format_time(read.begun)
    );
    let expired = |entry: Option<Time>| match entry {
        None => String::new(),
        Some(expiry) if expiry > read.begun => " that a purge had marked as expired".to_owned(),
        Some(expiry) => format!(" that had expired at {}", format_time(expiry)),
    };
    let edge = expired(value_path.edge.map(|entry| entry.expires));
    let cache_location = cache_location(context);
    let answer = match source {
        AnswerSource::Local(_) => format!("was answered by a local cache{cache_location}"),
        AnswerSource::Hit => format!("was answered by the edge cache{cache_location}"),
        AnswerSource::Revalidating => {
            format!(
                "was answered from an entry of the edge cache{cache_location}{edge}, while the \
                 cache refreshed it"
            )
        }
        AnswerSource::StaleIfError => {
            let reason = if asks_replicas(context) {
                "the refresh failed"
            } else {
                "the replicas were known to be unavailable"
            };
            format!(
                "was answered from an entry of the edge cache{cache_location}{edge}, because \
                 {reason}"
            )
        }
        AnswerSource::Coalesced => {
            format!("was coalesced{cache_location} with a fetch that another read had started")
        }
        AnswerSource::Fetched if value_path.upper.is_some() && snapshot.past_ttl => {
            let upper = expired(value_path.upper.map(|entry| entry.expires));
            format!(
                "was answered from an entry of the upper cache{upper}, while the cache refreshed it"
            )
        }
        AnswerSource::Fetched if value_path.upper.is_some() => {
            "was answered by the upper cache".to_owned()
        }
        AnswerSource::Fetched => "returned this value".to_owned(),
    };
    format!(
        "{beginning} and {answer}; the answer arrived at {}.",
        format_time(read.ended)
    )
}

/// Whether a read, or its fetch, sent a request to a coordinator.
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
        | StepKind::Lost { trace_id, .. } => trace_id == *read,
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
    let newest = if context.number(*newest) > context.number(missed.record.version) {
        format!(
            " (version {} had committed by then)",
            context.number(*newest)
        )
    } else {
        String::new()
    };
    let initial_note = if read.version == Version::new(0, false) {
        " Version 0 is the initial value."
    } else {
        ""
    };
    format!(
        "It returned {}: {} behind{newest}, overdue by {}.{initial_note}",
        context.format_version(read.version),
        format_version_count(*behind),
        format_duration(*overdue)
    )
}
