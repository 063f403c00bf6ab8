//! The chart of one stale read: what each node on its path held, and the steps that made it stale.

mod cache;
mod draft;
pub(super) mod flow;
mod replicas;
mod sheet;

use edgelag_base::Time;
use edgelag_model::workload::OpKind;
use edgelag_report::charts::{Chart, Plot, Tone};
use edgelag_sim::oracle::{Cause, ResponseSource};

use super::detour::served_elsewhere;
use super::read_context::ReadContext;
use crate::analysis::RedirectionReason;
use cache::{Cache, PurgeFault};
use draft::Draft;
use sheet::Sheet;

/// The lanes follow the old value: from the replicas through the caches to the reader.
pub(super) fn chart(context: &ReadContext, name: String, subtitle: String) -> Chart {
    let caches = Cache::on_the_way(context);
    let mut sheet = Sheet::around(context.facts.missed.committed);
    let mut draft = Draft::new(*context, None, &mut sheet);

    add_write(&mut draft, &caches);
    replicas::add(&mut draft);
    Cache::add_all(&caches, &mut draft);
    add_read(&mut draft);

    Chart {
        name,
        title: format!("Stale because {}", reason(context, &caches)),
        subtitle,
        plot: Plot::Story(sheet.finish()),
    }
}

/// Completes "Stale because".
fn reason(context: &ReadContext, caches: &[Cache]) -> &'static str {
    let cause = context.facts.cause;
    let blamed = caches.iter().find(|cache| cache.cause() == cause);
    if let Some(fault) = blamed.and_then(|cache| cache.purge_fault(context)) {
        return match fault {
            PurgeFault::Lost => "a purge is lost",
            PurgeFault::Early => "the old value arrives after the purge",
            PurgeFault::Late => "the purge is still on its way",
        };
    }

    match cause {
        Cause::EdgeCache => "the cache keeps the old value",
        Cause::UpperCache => "the upper cache keeps the old value",
        Cause::LocalCache => "the local cache keeps the old value",
        Cause::NegativeEntry => "a cache keeps \"not found\"",
        Cause::Revalidating => "the cache responds first and refreshes later",
        Cause::StaleIfError => "the cache cannot refresh its expired entry",
        Cause::Coalesced => "the read shares an older fetch",
        Cause::ReplicaBehind => replicas::reason(context),
        Cause::LostWrite => "a failure destroys the write",
        Cause::ChangeStream => "the change feed lags behind",
        Cause::Promotion => "a failover loses the write",
        Cause::WrongClock => "a wrong clock discards the write",
        Cause::Overwritten => "an older change replaces the new value",
        Cause::PastRead => "the read uses an old snapshot",
    }
}

/// The lane against which all others are stale.
fn add_write(draft: &mut Draft, caches: &[Cache]) {
    let context = draft.context;
    let missed = &context.facts.missed;

    draft.begin_lane("What a read should return".to_owned());
    draft.old_value(Time::MIN..missed.committed);
    draft.new_value(missed.committed..Time::NEVER);

    let writer = draft.city(missed.record.location);
    let mut text = if missed.record.kind == OpKind::Delete {
        format!("A delete from {writer} commits.")
    } else {
        format!("A write from {writer} commits.")
    };
    let mut faults = caches.iter().map(|cache| cache.purge_fault(&context));
    if faults.any(|fault| fault == Some(PurgeFault::Lost)) {
        text += " Its purge is lost on the way.";
    }
    if context.facts.cause == Cause::WrongClock {
        text += " But the old value has a later timestamp.";
    }
    draft.sheet.step(missed.committed, Tone::Neutral, text);
}

/// The stale read: in the lane of the cache beside the reader, or else in a lane of its own.
fn add_read(draft: &mut Draft) {
    let context = draft.context;
    let facts = context.facts;
    let read = &facts.read;
    let reader = draft.city(read.location);

    let is_hit = facts.value_path.edge.is_some() || facts.value_path.local.is_some();
    let (at, action) = if is_hit {
        (facts.served.arrived, "gets")
    } else {
        draft.begin_lane(format!("Reader in {reader}"));
        draft
            .sheet
            .period(read.begun..read.ended(), Tone::Neutral, "waits");
        draft.old_value(read.ended()..Time::NEVER);
        draft.sheet.include(read.ended());
        (read.begun, "starts a read that returns")
    };

    let mut text = format!(
        "{}, a reader in {reader} {action} {}.",
        draft.when_capitalized(read.begun),
        draft.the_old_value()
    );
    if let Some(location) = served_elsewhere(&context) {
        let server = draft.city(location);
        let was_hedged = facts
            .served
            .detours
            .iter()
            .any(|detour| detour.why == RedirectionReason::Hedged);
        if was_hedged {
            text += &format!(" Its hedged read to {server} returns first.");
        } else {
            text += &format!(" An outage redirects the read to {server}.");
        }
    }
    if facts.source == ResponseSource::Coalesced || facts.cause == Cause::Coalesced {
        text += " It shares the response to an earlier read.";
    }
    draft.sheet.step(at, Tone::Old, text);
}
