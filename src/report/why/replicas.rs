//! Sentences about the replicas: when they received the missed write, and what they answered.

use itertools::Itertools;

use super::read_context::{ReadContext, format_duration, format_time, join_with_and};
use crate::text::format::capitalised;
use edgelag_core::base::{LocationIx, ReplicaIx, Time};
use edgelag_core::model::replication::Message;
use edgelag_core::truth::Cause;
use edgelag_experiment::why::{ReadHistory, ReplicaAnswer, Reply};
use edgelag_world::{Payload, ReplicaChange, StepKind};

/// The most replicas or paths that are named individually.
const MAX_NAMED: usize = 5;

pub(super) fn replica_sentences(context: &ReadContext) -> Vec<String> {
    let mut sentences = Vec::new();
    for replica in context.namespace().placement.replicas() {
        sentences.extend(outage(context, replica));
    }
    sentences.extend(dropped_messages(context));
    sentences.extend(receipts(context));

    let path = &context.facts.value_path;
    if let Some(last) = path.answers.last() {
        sentences.extend(answers_of_replicas(context, last));
    } else if let Some(reply) = path.replied {
        sentences.extend(answer_of_coordinator(context, reply));
    }

    sentences.extend(revived_value(context));
    sentences
}

/// The last outage of a replica before the read, unless it had ended before the write.
fn outage(context: &ReadContext, wanted: ReplicaIx) -> Option<String> {
    let facts = context.facts;
    let times_of = |kind: ReplicaChange| {
        facts.steps.iter().filter_map(move |step| match step.what {
            StepKind::Changed { replica, change } if replica == wanted && change == kind => {
                Some(step.at)
            }
            _ => None,
        })
    };

    let down = times_of(ReplicaChange::Down).rfind(|&time| time <= facts.read.begun)?;
    let until = match times_of(ReplicaChange::Up).find(|&time| time > down) {
        Some(up) if up < facts.missed.record.begun => return None,
        Some(up) => format_time(up),
        None => "the end of the trial".to_owned(),
    };

    let location = context.namespace().placement.at[wanted];
    let loss = if context.loses_disk(location) {
        ", and its disk was destroyed"
    } else {
        ""
    };
    Some(format!(
        "The replica in {} was down from {} to {until}{loss}.",
        context.location_name(location),
        format_time(down)
    ))
}

/// The paths on which faults dropped messages of the write.
fn dropped_messages(context: &ReadContext) -> Option<String> {
    let ReadHistory { steps, missed, .. } = context.facts;
    let mut paths: Vec<String> = steps
        .iter()
        .filter_map(|step| match step.what {
            StepKind::Lost { trace_id, from, to } if trace_id == missed.trace_id => Some(format!(
                "{} to {}",
                context.location_name(from),
                context.location_name(to)
            )),
            _ => None,
        })
        .unique()
        .collect();
    if paths.is_empty() {
        return None;
    }

    let mut others = String::new();
    if paths.len() > MAX_NAMED {
        others = format!(", and on {} other paths", paths.split_off(MAX_NAMED).len());
    }
    Some(format!(
        "A network fault dropped messages of the write from {}{others}.",
        join_with_and(&paths)
    ))
}

/// When each replica received the missed write; of many, how many had it.
fn receipts(context: &ReadContext) -> Option<String> {
    let facts = context.facts;
    let number = context.number(facts.missed.record.version);
    let mut holders = facts.holders.clone();
    holders.sort_by_key(|holder| holder.since.unwrap_or(Time::NEVER));
    let [_, .., last] = holders[..] else {
        return None;
    };

    if holders.len() > MAX_NAMED {
        let received = holders
            .iter()
            .filter(|holder| holder.since.is_some_and(|time| time <= facts.read.begun))
            .count();
        let rest = match last.since {
            Some(time) => format!("the last replica received it at {}", format_time(time)),
            None => "some replicas never received it".to_owned(),
        };
        return Some(format!(
            "When the read began, {received} of {} replicas held version {number}; {rest}.",
            holders.len()
        ));
    }

    let mut receipts = Vec::new();
    for holder in holders {
        let name = context.location_name(holder.at);
        receipts.push(match holder.since {
            Some(time) => format!("{name} at {}", format_time(time)),
            None => format!("{name} never"),
        });
    }
    Some(format!(
        "Replicas received version {number} or newer: {}.",
        join_with_and(&receipts)
    ))
}

/// For a coordinator that holds the value itself.
fn answer_of_coordinator(context: &ReadContext, reply: Reply) -> Vec<String> {
    let mut sentences = vec![format!(
        "The replica in {} returned {} at {}, {}.",
        context.location_name(reply.at),
        context.format_version(context.facts.snapshot.version),
        format_time(reply.sent),
        context.relative_to_commit(reply.sent)
    )];

    if reply.sent >= context.facts.missed.committed {
        let late = late_replica(context, reply.at, reply.sent);
        sentences.push(late.unwrap_or_else(|| old_despite_receipt(context, reply)));
    }
    sentences
}

/// Why a replica returned an old value although it had received the missed write.
fn old_despite_receipt(context: &ReadContext, reply: Reply) -> String {
    let reason = if context.loses_disk(reply.at) {
        "a fault destroyed its disk".to_owned()
    } else if let Some(time) = context.replaced_at(reply.at, reply.sent) {
        format!("an older change replaced it at {}", format_time(time))
    } else {
        "it answers with the value of an earlier time".to_owned()
    };

    let number = context.number(context.facts.missed.record.version);
    format!("It had received version {number}, but {reason}.")
}

/// For a coordinator that asked other replicas, of which `last` answered last.
fn answers_of_replicas(context: &ReadContext, last: &ReplicaAnswer) -> Vec<String> {
    let facts = context.facts;
    let answers = &facts.value_path.answers;
    let returned = context.format_version(facts.snapshot.version);

    let first_sentence = if answers.len() == 1 {
        format!(
            "{} was read from the replica in {} at {}, {}.",
            capitalised(&returned),
            context.location_name(last.at),
            format_time(facts.snapshot.read_at),
            context.relative_to_commit(facts.snapshot.read_at)
        )
    } else {
        let reply = facts.value_path.replied.unwrap_or(Reply {
            at: last.at,
            sent: last.read_at,
        });
        let described: Vec<String> = answers.iter().map(|one| describe(context, one)).collect();
        format!(
            "The coordinator in {} returned {returned} at {}, after the answers from {}.",
            context.location_name(reply.at),
            format_time(reply.sent),
            join_with_and(&described)
        )
    };

    let mut sentences = vec![first_sentence];
    for answer in answers {
        if answer.read_at >= facts.missed.committed {
            sentences.extend(late_replica(context, answer.at, answer.read_at));
        }
    }
    sentences
}

fn describe(context: &ReadContext, answer: &ReplicaAnswer) -> String {
    format!(
        "{} ({} at {})",
        context.location_name(answer.at),
        context.format_version(answer.version),
        format_time(answer.read_at)
    )
}

/// When the missed write reached a replica that had already been read; `None` if the replica held
/// it by then.
fn late_replica(context: &ReadContext, location: LocationIx, read_at: Time) -> Option<String> {
    let facts = context.facts;
    let holder = facts.holders.iter().find(|holder| holder.at == location)?;
    let number = context.number(facts.missed.record.version);
    let name = context.location_name(location);

    if facts.cause == Cause::LostWrite {
        return Some(format!(
            "Version {number} was lost before it reached {name}."
        ));
    }
    match holder.since {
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
fn revived_value(context: &ReadContext) -> Option<String> {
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
