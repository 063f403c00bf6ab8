//! The story of a failed flow: the writes that matter, what each step saw, and why that fails.

use edgelag_base::Duration;
use edgelag_model::case::FlowFailure;
use edgelag_model::workload::OpKind;

use super::flow_context::FlowContext;
use super::not_stale::{failure_reason, fault_sentence};
use super::read_context::{ReadContext, format_duration, format_time, join_with_and, version_name};
use super::sentences::{cache_response_sentence, way_of_the_old_value};
use crate::analysis::{DecisiveWrite, StepFacts};

/// The most attempts whose times are listed.
const MAX_LISTED: usize = 5;

/// Identifies the flow, and says why it failed.
pub(super) fn heading(context: &FlowContext) -> String {
    let pick = &context.facts.pick;
    let client = &context.spec().name;
    let which = if pick.is_nearest {
        format!("The failed flow of {client} nearest to the requested time")
    } else if context.case.sample.is_some() {
        format!("A typical failed flow of {client}")
    } else if pick.among == 1 {
        format!("The only failed flow of {client} with this cause")
    } else {
        let count = pick.among;
        format!("A typical failed flow of {client} (1 of {count} with this cause)")
    };

    let last = &context.facts.last;
    format!("{which}: step {} {}", last.step + 1, problem(context))
}

/// What the last step does.
fn problem(context: &FlowContext) -> String {
    let key = context.key(context.facts.last.step);
    let Some(earlier) = &context.facts.earlier else {
        return "fails".to_owned();
    };
    let number = earlier.step + 1;

    match context.cause() {
        FlowFailure::TooNew => format!("needs a version of {key} that is no longer kept"),
        _ if context.is_overwrite() => format!("overwrites what step {number} wrote"),
        FlowFailure::ReadYourWrites => format!("does not find what step {number} wrote"),
        _ if context.has_two_keys() => {
            format!(
                "finds a version of {key} that is too old for {}",
                context.key(earlier.step)
            )
        }
        _ => format!("finds an older version of {key} than step {number}"),
    }
}

/// The sentences below the heading.
pub(super) fn sentences(context: &FlowContext) -> Vec<String> {
    let facts = context.facts;
    let mut sentences = write_sentences(context);

    for step in 0..facts.flow().attempts.len() {
        let of_step = facts.of_step(step);
        sentences.push(step_sentence(context, step, of_step));

        let Some(of_step) = of_step else { continue };
        if step == facts.last.step {
            sentences.extend(verdict(context));
        }
        if facts.is_behind(step) {
            sentences.extend(why_it_missed(context, of_step));
        }
    }

    let namespace = &context.case.namespaces[facts.last.operation.namespace];
    for fault in &facts.faults {
        sentences.push(fault_sentence(context.case, namespace, fault));
    }
    sentences
}

/// Who wrote the decisive versions, and when; nothing if a step of the flow did, or none matters.
fn write_sentences(context: &FlowContext) -> Vec<String> {
    let mut sentences = Vec::new();
    if matches!(
        context.cause(),
        FlowFailure::Error | FlowFailure::ReadYourWrites
    ) {
        return sentences;
    }

    let mut writer = None;
    let mut commits = Vec::new();
    let mut rest = String::new();
    for (step, write) in context.keys() {
        let key = context.key(step.step);
        let Some(write) = write else {
            rest = format!(", but never its version of {key}");
            continue;
        };

        let version = version_name(&step.numbers, write.record.version());
        let commit = format!("{version} of {key} at {}", format_time(write.committed));
        if write.has_overtaken {
            sentences.push(format!(
                "A later write overtook the change, and committed {commit}."
            ));
        } else {
            writer.get_or_insert(write.record);
            commits.push(commit);
        }
    }

    if let Some(writer) = writer {
        let sentence = format!(
            "A {} by {} in {} committed {}{rest}.",
            if context.has_two_keys() {
                "change"
            } else {
                "write"
            },
            context.client(&writer),
            context.location(&writer),
            join_with_and(&commits)
        );
        sentences.insert(0, sentence);
    }
    sentences
}

/// What a step did, where and when. With `facts`, also its version.
fn step_sentence(context: &FlowContext, step: usize, facts: Option<&StepFacts>) -> String {
    let attempts = &context.facts.flow().attempts[step];
    let last = context.facts.flow().result_of(step);
    let kind = context.spec().steps[step].kind;

    let times: Vec<String> = attempts.iter().map(|one| format_time(one.begun)).collect();
    let when = match &times[..] {
        [only] => format!("at {only}"),
        [first, .., last] if times.len() > MAX_LISTED => {
            format!("{} times, from {first} to {last}", times.len())
        }
        _ => format!("{} times, at {}", times.len(), join_with_and(&times)),
    };
    let action = format!(
        "Step {} {} {} (key {}) in {} {when}",
        step + 1,
        verb(kind, last.failure().is_some()),
        context.key(step),
        context.case.key_name(last.namespace, last.key),
        context.location(last)
    );

    let subject = if times.len() == 1 {
        "It"
    } else {
        "The last attempt"
    };
    let ended = format_time(last.ended());
    if let Some(failure) = last.failure() {
        return format!(
            "{action}. {subject} failed at {ended}: {}.",
            failure_reason(failure)
        );
    }
    let Some(facts) = facts else {
        return format!("{action}.");
    };

    let version = version_name(&facts.numbers, last.version());
    match kind {
        OpKind::Read => format!("{action}. {subject} got {version}."),
        _ if !last.writes() => format!("{action}. {subject} was based on {version}."),
        _ => format!("{action}. The store acknowledged {version} at {ended}."),
    }
}

const fn verb(kind: OpKind, has_failed: bool) -> &'static str {
    match (kind, has_failed) {
        (OpKind::Read, false) => "read",
        (OpKind::Read, true) => "tried to read",
        (OpKind::Write, false) => "wrote",
        (OpKind::Write, true) => "tried to write",
        (OpKind::Update, false) => "updated",
        (OpKind::Update, true) => "tried to update",
        (OpKind::Delete, false) => "deleted",
        (OpKind::Delete, true) => "tried to delete",
    }
}

/// What the last step needed instead; nothing if it failed.
fn verdict(context: &FlowContext) -> Vec<String> {
    let last = &context.facts.last;
    let Some(earlier) = &context.facts.earlier else {
        return Vec::new();
    };
    if context.facts.flow().was_removed {
        return vec![removed(context, earlier.step)];
    }

    let seen = version_name(&earlier.numbers, earlier.operation.version());
    let key = context.key(last.step);
    let other = context.key(earlier.step);

    let needed = if context.has_two_keys() {
        match (context.cause(), last.write) {
            (FlowFailure::TooNew, _) => {
                format!("{key} as it was before the change, to match {seen} of {other}")
            }
            (_, Some(write)) => {
                let version = version_name(&last.numbers, write.record.version());
                format!("{version}, to match {seen} of {other}")
            }
            (_, None) => format!("the version of that change, to match {seen} of {other}"),
        }
    } else {
        let done = if earlier.operation.writes() {
            "written"
        } else {
            "read"
        };
        format!("{seen}, which step {} had {done}", earlier.step + 1)
    };

    let mut sentences = vec![format!("But it needed {needed}.")];
    if let Some(age) = context.facts.flow().keep_needed {
        sentences.push(no_longer_kept(context, age));
    } else if context.spec().steps[last.step]
        .requirement
        .is_some_and(|it| it.by_version)
    {
        sentences.push(
            "It asked for that version by name, so an older one means \"not found\".".to_owned(),
        );
    }
    sentences
}

/// The last step has got "not found" for the value that belongs to an `earlier` one.
fn removed(context: &FlowContext, earlier: usize) -> String {
    let age = context.facts.flow().keep_needed.unwrap_or_default();
    format!(
        "But it needed the value that belongs to step {}. That value had been deleted or had \
         expired {} before the store was asked, and {}.",
        earlier + 1,
        format_duration(age),
        what_is_kept(context)
    )
}

fn what_is_kept(context: &FlowContext) -> String {
    match context.keep() {
        Duration::ZERO => "old versions are not kept".to_owned(),
        keep => format!("old versions are kept for only {}", format_duration(keep)),
    }
}

/// `age` is the time for which the required version had been replaced when the store was read.
fn no_longer_kept(context: &FlowContext, age: Duration) -> String {
    let kept = what_is_kept(context);
    if context.facts.last.write.is_none() || age == Duration::ZERO {
        return format!("That version was just being replaced, and {kept}.");
    }

    let age = format_duration(age);
    let Some(fetched) = context.fetched_earlier() else {
        return format!("That version had been replaced {age} before, and {kept}.");
    };
    format!(
        "That version had been replaced {age} before a cache fetched the key at {}, and {kept}.",
        format_time(fetched)
    )
}

/// Why a step has an older version than the decisive write.
fn why_it_missed(context: &FlowContext, step: &StepFacts) -> Vec<String> {
    let Some(write) = step.write else {
        return Vec::new();
    };
    if step.is_new(step.operation.version()) {
        return vec![format!(
            "Two changes overlapped: the earlier one wrote {} last.",
            context.key(step.step)
        )];
    }
    if step.operation.writes() {
        return Vec::new();
    }

    let Some(stale) = &step.stale else {
        return vec![not_yet_written(context, step, write)];
    };
    let mut sentences = vec![format!(
        "The read was stale: {} had committed {} before it began.",
        version_name(&step.numbers, write.record.version()),
        format_duration(step.operation.begun.since(write.committed))
    )];
    let read = ReadContext::new(context.case, stale);
    sentences.extend(way_of_the_old_value(&read, Vec::new()));
    sentences.extend(cache_response_sentence(&read));
    sentences
}

fn not_yet_written(context: &FlowContext, step: &StepFacts, write: DecisiveWrite) -> String {
    let verdict = match context.cause() {
        FlowFailure::TooNew => "The read came before the write",
        _ => "The read came too early",
    };
    format!(
        "{verdict}: {} of {} committed {} after it began.",
        version_name(&step.numbers, write.record.version()),
        context.key(step.step),
        format_duration(write.committed.since(step.operation.begun))
    )
}
