//! The chart of one failed flow: the writes of its keys, the way of the old value to the step that
//! got it, and the steps of the user.

use edgelag_base::{Duration, Time};
use edgelag_experiment::fault_label;
use edgelag_model::case::FlowFailure;
use edgelag_model::workload::OpKind;
use edgelag_report::charts::{Chart, Plot, Tone};
use edgelag_report::text::names::city;
use edgelag_sim::Record;

use super::cache::Cache;
use super::draft::Draft;
use super::replicas;
use super::sheet::{Sheet, duration};
use crate::analysis::{DecisiveWrite, ReadHistory, StepFacts};
use crate::render::flow_context::FlowContext;
use crate::render::not_stale::failure_reason;
use crate::render::read_context::ReadContext;

/// The most attempts at a step that are drawn: the first ones, and the last.
const MAX_ATTEMPTS: usize = 5;
/// Of a longer flow, the chart shows only this many last steps, and the decisive step.
const MAX_STEPS: usize = 5;
/// The most faults that get a lane.
const MAX_FAULTS: usize = 3;

/// The lanes lead from the store through replicas and caches to the user.
pub(in crate::render) fn chart(context: &FlowContext, name: String, subtitle: String) -> Chart {
    let facts = context.facts;
    let mut sheet = Sheet::around(facts.last.operation.ended());

    if context.cause() == FlowFailure::Error {
        add_faults(&mut sheet, context);
    } else if !facts.flow().was_removed {
        add_keys(&mut sheet, context);
    }
    for step in facts.steps() {
        if let Some(stale) = &step.stale {
            add_way_of_old_value(&mut sheet, context, step, stale);
        }
    }
    add_cache_of_new_value(&mut sheet, context);
    add_user(&mut sheet, context);

    Chart {
        name,
        title: format!("Failed because {}", reason(context)),
        subtitle,
        plot: Plot::Story(sheet.finish()),
    }
}

/// Completes "Failed because".
fn reason(context: &FlowContext) -> &'static str {
    if context.facts.flow().was_removed {
        return "the value is gone";
    }

    match context.cause() {
        FlowFailure::TooNew => "the old value is no longer kept",
        FlowFailure::TooOld if context.has_two_keys() => "one key is new, one is old",
        FlowFailure::TooOld => "a read goes back to the old value",
        _ if context.is_overwrite() => "an update starts from the old value",
        FlowFailure::ReadYourWrites => "the user's write is not visible",
        FlowFailure::Error => "a step fails",
    }
}

fn add_faults(sheet: &mut Sheet, context: &FlowContext) {
    let case = context.case;
    let namespace = &case.namespaces[context.facts.last.operation.namespace];

    for active in context.facts.faults.iter().take(MAX_FAULTS) {
        let label = fault_label(case, &case.faults[active.fault], namespace);
        sheet.begin_lane(format!("Fault: {label}"));
        sheet.period(active.from..active.until, Tone::Failed, "active");
    }
}

/// A lane for each key, with the commit of its decisive write.
fn add_keys(sheet: &mut Sheet, context: &FlowContext) {
    let mut first_commit = None;
    for (step, write) in context.keys() {
        let key = context.key(step.step);
        let lane = format!("In the store: {key}");
        let Some(write) = write else {
            sheet.begin_lane(lane);
            sheet.period(Time::MIN..Time::NEVER, Tone::Old, "old value");
            continue;
        };

        let is_kept =
            context.cause() == FlowFailure::TooNew && step.step == context.facts.last.step;
        if is_kept && context.keep() > Duration::ZERO {
            // For a while the store has both values, so each gets a lane.
            sheet.begin_lane(format!("{lane} (old)"));
            add_kept_value(sheet, &key, write.committed, context.keep());
            sheet.begin_lane(format!("{lane} (new)"));
        } else {
            sheet.begin_lane(lane);
            sheet.period(Time::MIN..write.committed, Tone::Old, "old value");
        }
        sheet.period(write.committed..Time::NEVER, Tone::New, "new value");

        // The user's lane has the user's own write.
        if context.cause() != FlowFailure::ReadYourWrites {
            let text = commit_in_words(context, &key, write, first_commit);
            sheet.step(write.committed, Tone::Neutral, text);
        }
        if !write.has_overtaken {
            first_commit.get_or_insert(write.committed);
        }
    }
}

/// An old value that the store keeps for some time after it is replaced.
fn add_kept_value(sheet: &mut Sheet, key: &str, replaced: Time, keep: Duration) {
    let gone = replaced + keep;
    sheet.period(Time::MIN..gone, Tone::Old, "old value");

    let after = duration(keep);
    let text = format!("After {after}, the store drops the old value of {key}.");
    sheet.step(gone, Tone::Neutral, text);
}

/// `first_commit` is that of the other key of the change, if that came first.
fn commit_in_words(
    context: &FlowContext,
    key: &str,
    write: DecisiveWrite,
    first_commit: Option<Time>,
) -> String {
    if write.has_overtaken {
        return format!("A later write overtakes the change, and gives {key} a new value.");
    }
    if let Some(first) = first_commit {
        return match write.committed.since(first) {
            Duration::ZERO => format!("Right after that, it gives {key} a new value."),
            later => format!(
                "The same change gives {key} a new value {} later.",
                duration(later)
            ),
        };
    }

    let writer = city(&context.case.locations[write.record.location]);
    if context.has_two_keys() {
        format!("A change from {writer} gives {key} a new value.")
    } else {
        format!("A write from {writer} commits.")
    }
}

/// The lanes of the replicas and caches that made a read stale.
fn add_way_of_old_value(
    sheet: &mut Sheet,
    context: &FlowContext,
    step: &StepFacts,
    stale: &ReadHistory,
) {
    let read = ReadContext::new(context.case, stale);
    let caches = Cache::on_the_way(&read);
    let key = context.has_two_keys().then(|| context.key(step.step));
    let mut draft = Draft::new(read, key, sheet);

    // A replica that was right when it filled a cache would only repeat the lane of its key.
    if caches.is_empty() || stale.snapshot.read_at >= stale.missed.committed {
        replicas::add(&mut draft);
    }
    Cache::add_all(&caches, &mut draft);
}

/// The lane of the cache from which the last step got too new a version, if any.
fn add_cache_of_new_value(sheet: &mut Sheet, context: &FlowContext) {
    let Some(fetched) = context.fetched_earlier() else {
        return;
    };
    let key = context.key(context.facts.last.step);

    sheet.begin_lane(format!("Cache: {key}"));
    sheet.period(fetched..Time::NEVER, Tone::New, "new value");
    let text = format!("A cache fetches {key}. The store has only the new value.");
    sheet.step(fetched, Tone::Neutral, text);
}

/// A lane for each step, because steps often follow each other too closely to be distinguished.
fn add_user(sheet: &mut Sheet, context: &FlowContext) {
    let facts = context.facts;
    for step in 0..=facts.last.step {
        if facts.last.step - step < MAX_STEPS || facts.of_step(step).is_some() {
            add_step(sheet, context, step);
        }
    }
}

/// Draws the attempts at a step, and describes the first and the last.
fn add_step(sheet: &mut Sheet, context: &FlowContext, step: usize) {
    let attempts = &context.facts.flow().attempts[step];
    let repeated = &attempts[..attempts.len() - 1];
    let last = context.facts.flow().result_of(step);

    let verb = if last.writes() { "writes" } else { "gets" };
    sheet.begin_lane(format!("What the user {verb}: {}", context.key(step)));
    let drawn = repeated.iter().take(MAX_ATTEMPTS - 1).chain([last]);
    let next_begins = drawn.clone().skip(1).map(|next| next.begun);
    for (attempt, next) in drawn.zip(next_begins.chain([Time::NEVER])) {
        if finds_version_gone(context, step, attempt) {
            sheet.period(attempt.begun..next, Tone::Failed, "nothing");
        } else {
            add_attempt(sheet, attempt, tone_of(context, step, attempt), next);
        }
    }

    let mut text = first_attempt_in_words(context, step, &attempts[0]);
    if let Some(first) = repeated.first() {
        sheet.step(first.begun, Tone::Neutral, text + ".");

        let retry = match repeated.len() {
            1 => "The retry".to_owned(),
            retries => format!("The last of {retries} retries"),
        };
        let after = duration(last.begun.since(first.begun));
        text = format!(
            "{retry}, {after} after the first attempt, {}",
            result(context, step, last)
        );
    }

    if step == context.facts.last.step {
        sheet.step(
            last.begun,
            Tone::Failed,
            format!("{text}{}.", ending(context)),
        );
    } else {
        sheet.step(last.begun, Tone::Neutral, text + ".");
    }
}

/// Whether an attempt asks for an old version that the store has kept for a while, and then
/// dropped. Such a version has a name of its own, like a script with a hash, so the user gets no
/// other one.
fn finds_version_gone(context: &FlowContext, step: usize, attempt: &Record) -> bool {
    context.cause() == FlowFailure::TooNew
        && context.keep() > Duration::ZERO
        && step == context.facts.last.step
        && tone_of(context, step, attempt) == Tone::New
}

/// The user has the value that a read returns until the `next` attempt begins.
fn add_attempt(sheet: &mut Sheet, attempt: &Record, tone: Tone, next: Time) {
    let (label, end) = match tone {
        Tone::Failed => ("fails", attempt.ended()),
        _ if attempt.writes() => ("write", attempt.ended()),
        Tone::Neutral => ("read", attempt.ended()),
        _ if attempt.version().is_absent() => ("\"not found\"", next),
        Tone::Old => ("old value", next),
        Tone::New => ("new value", next),
    };
    // A response can take no time.
    let end = end.max(attempt.begun + Duration::from_nanos(1));
    sheet.period(attempt.begun..end, tone, label);
}

/// Neutral if the version of the attempt does not matter.
fn tone_of(context: &FlowContext, step: usize, attempt: &Record) -> Tone {
    if attempt.failure().is_some() {
        return Tone::Failed;
    }
    if context.cause() == FlowFailure::Error {
        return Tone::Neutral;
    }
    if context.facts.flow().was_removed && step != context.facts.last.step {
        return Tone::Neutral;
    }

    match context.facts.of_step(step) {
        Some(facts) if facts.is_new(attempt.version()) => Tone::New,
        // A read can return a write that never commits.
        Some(facts) if facts.write.is_none() && !context.facts.is_behind(step) => Tone::New,
        Some(_) => Tone::Old,
        None => Tone::Neutral,
    }
}

/// A sentence without its full stop.
fn first_attempt_in_words(context: &FlowContext, step: usize, attempt: &Record) -> String {
    let verb = match context.spec().steps[step].kind {
        OpKind::Read => "reads",
        OpKind::Write => "writes",
        OpKind::Update => "updates",
        OpKind::Delete => "deletes",
    };
    let location = city(&context.case.locations[attempt.location]);
    let mut text = format!("In {location}, the user {verb} {}", context.key(step));

    if let Some(previous) = step.checked_sub(1)
        && context.spec().steps[step].after.is_some()
    {
        let wait = attempt
            .begun
            .since(context.facts.flow().result_of(previous).ended());
        text += &format!(" {} later", duration(wait));
    }

    let has_result = match tone_of(context, step, attempt) {
        Tone::Failed => true,
        Tone::Neutral => false,
        Tone::Old | Tone::New => !attempt.writes(),
    };
    if has_result {
        text += &format!(", and {}", result(context, step, attempt));
    }
    text
}

/// What an attempt gets, as a predicate.
fn result(context: &FlowContext, step: usize, attempt: &Record) -> String {
    if let Some(failure) = attempt.failure() {
        let after = duration(attempt.ended().since(attempt.begun));
        return format!("fails after {after}: {}", failure_reason(failure));
    }

    if finds_version_gone(context, step, attempt) {
        return "finds that the old value is gone".to_owned();
    }

    let words = match tone_of(context, step, attempt) {
        tone if tone == Tone::Neutral || attempt.writes() => "succeeds",
        _ if attempt.version().is_absent() => "gets \"not\u{a0}found\"",
        Tone::New => "gets the new value",
        _ => "gets the old value",
    };
    words.to_owned()
}

/// Continues the sentence about the last attempt.
fn ending(context: &FlowContext) -> String {
    let Some(earlier) = &context.facts.earlier else {
        return String::new();
    };
    if context.facts.flow().was_removed {
        return ". The value that it needs was deleted, or has expired".to_owned();
    }

    if context.is_overwrite() {
        return ". Writing it back erases the earlier change".to_owned();
    }

    let needed = match context.cause() {
        FlowFailure::TooNew => "old",
        _ => "new",
    };

    if context.has_two_keys() {
        let other = context.key(earlier.step);
        let key = context.key(context.facts.last.step);
        format!(". Only the {needed} {key} would match the user's {other}")
    } else {
        format!(". It needs the {needed} value")
    }
}
