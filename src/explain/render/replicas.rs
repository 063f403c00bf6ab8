//! Sentences about the replicas: when they received the missed write, and what they answered.

use itertools::Itertools;

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::replication::Message;
use edgelag_report::text::format::capitalized;
use edgelag_sim::{Payload, ReplicaChange, StepKind};

use super::losses::{promotion_sentences, setback_sentences, wrong_clock};
use super::read_context::{ReadContext, format_duration, format_time, join_with_and};
use crate::analysis::{ReadHistory, ReadRule, ReplicaResponse, Reply, holdings};

/// The most replicas or paths that are named individually.
const MAX_NAMED: usize = 5;

/// What became of the missed write at the replicas.
pub(super) fn replica_sentences(context: &ReadContext) -> Vec<String> {
    let mut sentences = Vec::from_iter(wrong_clock(context));
    for replica in context.namespace().placement.replicas() {
        sentences.extend(outage(context, replica));
    }
    sentences.extend(dropped_messages(context));
    sentences.extend(receipts(context));
    sentences.extend(promotion_sentences(context));
    sentences.extend(setback_sentences(context));
    sentences
}

/// How the old value was read from the replicas.
pub(super) fn response_sentences(context: &ReadContext) -> Vec<String> {
    let mut sentences = Vec::from_iter(read_rule(context));

    let path = &context.facts.value_path;
    if let Some(last) = path.responses.last() {
        sentences.extend(responses_of_replicas(context, last));
    } else if let Some(reply) = path.replied {
        sentences.extend(response_of_coordinator(context, reply));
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

    Some(format!(
        "The replica in {} was down from {} to {until}.",
        context.replica_name(wanted),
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
        "A network fault dropped the write's messages from {}{others}.",
        join_with_and(&paths)
    ))
}

/// When each replica first had the missed write or a newer one; of many, how many had it.
fn receipts(context: &ReadContext) -> Option<String> {
    let facts = context.facts;
    let number = context.missed_number();
    let mut holders = facts.holders.clone();
    holders.sort_by_key(|holder| holder.since().unwrap_or(Time::NEVER));
    let [_, .., last] = holders[..] else {
        return None;
    };

    if holders.len() > MAX_NAMED {
        let received = holders
            .iter()
            .filter(|holder| holder.since().is_some_and(|time| time <= facts.read.begun))
            .count();
        let rest = match last.since() {
            Some(time) => format!("the last one did at {}", format_time(time)),
            None => "some never did".to_owned(),
        };
        return Some(format!(
            "When the read began, {received} of {} replicas had stored version {number} or newer; \
             {rest}.",
            holders.len()
        ));
    }

    let mut receipts = Vec::new();
    for holder in holders {
        let name = context.location_name(holder.at);
        receipts.push(match holder.first {
            Some(first) if context.number(first.version) == number => {
                format!("{name} at {}", format_time(first.since))
            }
            Some(newer) => format!(
                "{name} at {} (version {})",
                format_time(newer.since),
                context.number(newer.version)
            ),
            None => format!("{name} never"),
        });
    }
    Some(format!(
        "Replicas stored version {number} or newer: {}.",
        join_with_and(&receipts)
    ))
}

/// How the policy serves reads, if that matters: the replicas were read after the commit.
fn read_rule(context: &ReadContext) -> Option<String> {
    let facts = context.facts;
    if facts.snapshot.read_at < facts.missed.committed {
        return None;
    }

    Some(match facts.read_rule? {
        ReadRule::Past(age) => format!(
            "Reads ask for the state as of {} ago.",
            format_duration(age)
        ),
        ReadRule::RandomReplica => "Reads go to a random replica.".to_owned(),
        ReadRule::RandomBackup => "Reads go to a random backup.".to_owned(),
    })
}

/// For a coordinator that holds the value itself.
fn response_of_coordinator(context: &ReadContext, reply: Reply) -> Vec<String> {
    let mut sentences = vec![format!(
        "The replica in {} returned {} at {}, {}.",
        context.location_name(reply.at),
        context.format_version(context.facts.snapshot.version),
        format_time(reply.sent),
        context.relative_to_commit(reply.sent)
    )];

    if reply.sent >= context.facts.missed.committed {
        sentences.extend(late_replica(context, reply.at, reply.sent));
    }
    sentences
}

/// For a coordinator that asked other replicas, of which `last` answered last.
fn responses_of_replicas(context: &ReadContext, last: &ReplicaResponse) -> Vec<String> {
    let facts = context.facts;
    let responses = &facts.value_path.responses;
    let returned = context.format_version(facts.snapshot.version);

    let first_sentence = if responses.len() == 1 {
        format!(
            "{} was read from the replica in {} at {}, {}.",
            capitalized(&returned),
            context.location_name(last.at),
            format_time(facts.snapshot.read_at),
            context.relative_to_commit(facts.snapshot.read_at)
        )
    } else {
        let reply = facts.value_path.replied.unwrap_or(Reply {
            at: last.at,
            sent: last.read_at,
        });
        let described: Vec<String> = responses.iter().map(|one| describe(context, one)).collect();
        format!(
            "The coordinator in {} returned {returned} at {}, after responses from {}.",
            context.location_name(reply.at),
            format_time(reply.sent),
            join_with_and(&described)
        )
    };

    let mut sentences = vec![first_sentence];
    for response in responses {
        if response.read_at >= facts.missed.committed {
            sentences.extend(late_replica(context, response.at, response.read_at));
        }
    }
    sentences
}

fn describe(context: &ReadContext, response: &ReplicaResponse) -> String {
    format!(
        "{} ({} at {})",
        context.location_name(response.at),
        context.format_version(response.version),
        format_time(response.read_at)
    )
}

/// When a replica that was read too early got the missed write, or a later one; `None` if it had
/// one before.
fn late_replica(context: &ReadContext, location: LocationIx, read_at: Time) -> Option<String> {
    let facts = context.facts;
    let holder = facts.holders.iter().find(|holder| holder.at == location)?;
    let number = context.missed_number();
    let name = context.location_name(location);
    let never = format!("The replica in {name} never had version {number}.");

    if holder.since().is_some_and(|since| since < read_at) {
        return None;
    }
    if let Some(sentence) = late_replay(context, holder.replica) {
        return Some(sentence);
    }
    let Some(first) = holder.first else {
        return Some(never);
    };

    let delay = format_duration(first.since.since(read_at));
    let first_number = context.number(first.version);
    if first_number == number {
        return Some(format!("Version {number} reached {name} {delay} later."));
    }

    let newer = format!("A later write, version {first_number}, reached {name} {delay} later.");
    let mut versions = holdings(&facts.steps, holder.replica);
    if versions.any(|holding| context.number(holding.version) == number) {
        return Some(newer);
    }
    Some(format!("{never} {newer}"))
}

/// For a replica that had the missed write in its log before it applied it.
fn late_replay(context: &ReadContext, follower: ReplicaIx) -> Option<String> {
    let steps = &context.facts.steps;
    let number = context.missed_number();
    let received = steps.iter().find_map(|step| match step.what {
        StepKind::Received { replica, version }
            if replica == follower && context.number(version) == number =>
        {
            Some(step.at)
        }
        _ => None,
    })?;

    let mut versions = holdings(steps, follower);
    let end = match versions.find(|holding| context.number(holding.version) == number) {
        Some(applied) if applied.since <= received => return None,
        Some(applied) => format!("did not apply it until {}", format_time(applied.since)),
        None => "never applied it".to_owned(),
    };
    Some(format!(
        "The replica in {} received version {number} at {}, but {end}.",
        context.replica_name(follower),
        format_time(received)
    ))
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
            "The delete's tombstone had expired, so {} sent the old value back to {} at {}.",
            context.location_name(from),
            context.location_name(to),
            format_time(step.at)
        )),
        _ => None,
    })
}
