//! The lanes of the replicas from which the old value came, and their steps.

use edgelag_base::Time;
use edgelag_report::charts::Tone;
use edgelag_sim::oracle::{Cause, Loss};
use edgelag_sim::{ReplicaChange, StepKind};

use super::draft::Draft;
use crate::analysis::{ReadRule, ReplicaReceipt, Setback, holdings};
use crate::render::read_context::ReadContext;

/// Of a larger quorum, only the first replicas get a lane.
const MAX_LANES: usize = 3;

/// A replica that was read for the old value.
#[derive(Clone, Copy)]
struct Source {
    holder: ReplicaReceipt,
    read_at: Time,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Old,
    New,
    Down,
}

/// The state that a replica has from a time on.
#[derive(Clone, Copy)]
struct Change {
    at: Time,
    state: State,
}

pub(super) fn add(draft: &mut Draft) {
    let context = draft.context;
    let facts = context.facts;
    let sources = sources(&context);
    let shown = &sources[..sources.len().min(MAX_LANES)];

    let loser = loser(&context);
    if let Some((holder, setback)) = loser
        && shown.iter().all(|source| source.holder != holder)
    {
        add_lane(draft, holder);
        add_loss(draft, holder, setback);
    }

    // With caches, one response is enough, and none if it was right when it was given.
    let is_behind = facts.snapshot.read_at >= facts.missed.committed;
    let is_cached = has_cache(&context);
    let responses_shown = if is_cached {
        usize::from(is_behind)
    } else {
        shown.len()
    };

    let arrivals = shown.iter().filter_map(|source| arrival(&context, *source));
    let mut first_arrival = if is_behind && !is_cached {
        arrivals.min()
    } else {
        None
    };

    for (position, &source) in shown.iter().enumerate() {
        add_lane(draft, source.holder);
        if let Some((holder, setback)) = loser
            && holder == source.holder
        {
            add_loss(draft, holder, setback);
        }

        if position < responses_shown {
            let mut text = response_in_words(draft, source);
            if position + 1 == responses_shown && sources.len() > responses_shown {
                text += &format!(" In all, {} replicas respond.", sources.len());
            }
            draft.sheet.step(source.read_at, Tone::Neutral, text);
        }
        if let Some(time) = first_arrival.take_if(|time| Some(*time) == arrival(&context, source)) {
            add_arrival(draft, source.holder, time);
        }
    }
}

/// Why replicas returned the old value after the commit. It completes "Stale because".
pub(super) fn reason(context: &ReadContext) -> &'static str {
    let sources = sources(context);
    let has_received =
        |source: &Source| source.holder.since().is_some_and(|at| at < source.read_at);

    match sources[..] {
        [only] if is_new_when_read(context, only) => "the replica does not serve the write yet",
        [only] if has_received(&only) => "the replica goes back to the old value",
        [] | [_] => "the replica lags behind",
        _ => "the replicas lag behind",
    }
}

fn has_cache(context: &ReadContext) -> bool {
    context.facts.value_path.entries().next().is_some()
}

/// In the order of their responses; empty if a write left the old value in a cache.
fn sources(context: &ReadContext) -> Vec<Source> {
    let facts = context.facts;
    let path = &facts.value_path;

    let mut sources: Vec<Source> = Vec::new();
    for response in &path.responses {
        let answering = facts
            .holders
            .iter()
            .find(|holder| holder.replica == response.replica);
        if let Some(&holder) = answering
            && sources.iter().all(|source| source.holder != holder)
        {
            let read_at = response.read_at;
            sources.push(Source { holder, read_at });
        }
    }

    // A coordinator that holds the value asks nobody.
    if sources.is_empty()
        && let Some(reply) = path.replied
        && let Some(&holder) = facts.holders.iter().find(|holder| holder.at == reply.at)
    {
        let read_at = reply.sent;
        sources.push(Source { holder, read_at });
    }
    sources
}

/// The last replica that went back from the missed write before the read ended, if that is the
/// cause.
fn loser(context: &ReadContext) -> Option<(ReplicaReceipt, Setback)> {
    let facts = context.facts;
    if !facts.cause.is_loss() && facts.cause != Cause::Overwritten {
        return None;
    }

    facts
        .holders
        .iter()
        .filter_map(|&holder| Some((holder, holder.setback?)))
        .filter(|(_, setback)| setback.to.since <= facts.read.ended())
        .max_by_key(|(_, setback)| setback.to.since)
}

/// The states of a replica in order of time, from the start of the trial.
fn changes(context: &ReadContext, holder: ReplicaReceipt) -> Vec<Change> {
    let mut changes = vec![Change {
        at: Time::MIN,
        state: State::Old,
    }];

    let mut on_disk = State::Old;
    let mut is_down = false;
    for step in &context.facts.steps {
        match step.what {
            StepKind::Applied { replica, held } | StepKind::RolledBack { replica, held, .. }
                if replica == holder.replica =>
            {
                let is_new = context.is_new(held);
                on_disk = if is_new { State::New } else { State::Old };
            }
            StepKind::Changed { replica, change } if replica == holder.replica => match change {
                ReplicaChange::Down => is_down = true,
                ReplicaChange::Up => is_down = false,
                ReplicaChange::CaughtUp | ReplicaChange::Leads => {}
            },
            _ => continue,
        }

        let state = if is_down { State::Down } else { on_disk };
        if changes.last().is_some_and(|last| last.state != state) {
            changes.push(Change { at: step.at, state });
        }
    }
    changes
}

/// When a replica next received the missed write after it was read.
fn arrival(context: &ReadContext, source: Source) -> Option<Time> {
    let changes = changes(context, source.holder);
    let mut later = changes.iter().filter(|change| change.at >= source.read_at);
    Some(later.find(|change| change.state == State::New)?.at)
}

fn is_new_when_read(context: &ReadContext, source: Source) -> bool {
    let changes = changes(context, source.holder);
    let last = changes.iter().rfind(|change| change.at < source.read_at);
    last.is_some_and(|change| change.state == State::New)
}

fn add_lane(draft: &mut Draft, holder: ReplicaReceipt) {
    draft.begin_lane(format!("Replica in {}", draft.city(holder.at)));

    let changes = changes(&draft.context, holder);
    for (position, change) in changes.iter().enumerate() {
        let end = changes
            .get(position + 1)
            .map_or(Time::NEVER, |next| next.at);
        match change.state {
            State::Old => draft.old_value(change.at..end),
            State::New => draft.new_value(change.at..end),
            State::Down => draft.sheet.period(change.at..end, Tone::Failed, "down"),
        }
    }
}

fn add_loss(draft: &mut Draft, holder: ReplicaReceipt, setback: Setback) {
    let time = setback.to.since;
    let event = match setback.to.loss {
        Some(Loss::Disk) if draft.context.fails_at(holder.replica, time) => {
            "fails and loses the write"
        }
        Some(Loss::Disk) => "drops the write after a disk is lost",
        Some(Loss::Promotion) => "drops the write after a failover",
        Some(Loss::Wipe) => "copies an empty primary",
        None => "replaces the write with an older one",
    };
    let replica = draft.city(holder.at);
    let text = format!("The replica in {replica} {event}, {}.", draft.when(time));
    draft.sheet.step(time, Tone::Failed, text);
}

fn add_arrival(draft: &mut Draft, holder: ReplicaReceipt, time: Time) {
    let context = draft.context;
    let is_later_write = holdings(&context.facts.steps, holder.replica)
        .find(|holding| holding.since >= time && context.is_new(holding.version))
        .is_some_and(|holding| context.number(holding.version) > context.missed_number());

    let event = if is_later_write {
        "receives a later write"
    } else {
        "catches up"
    };
    let replica = draft.city(holder.at);
    let text = format!("The replica in {replica} {event}, {}.", draft.when(time));
    draft.sheet.step(time, Tone::Neutral, text);
}

fn response_in_words(draft: &Draft, source: Source) -> String {
    let context = &draft.context;
    let response = format!(
        "The replica in {} returns {}, {}.",
        draft.city(source.holder.at),
        draft.the_old_value(),
        draft.when(source.read_at)
    );

    if is_new_when_read(context, source) {
        return match context.facts.read_rule {
            Some(ReadRule::Past(_)) => {
                format!("{response} It has the new one, but reads at an earlier time.")
            }
            _ => response,
        };
    }
    if arrival(context, source).is_none() {
        return format!("{response} It does not catch up before the trial ends.");
    }
    response
}
