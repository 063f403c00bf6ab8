//! Sentences about what undoes a write: wrong clocks, promotions, and replicas that go back to an
//! older version.

use edgelag_base::{ReplicaIx, Time};
use edgelag_sim::oracle::{Cause, Loss};
use edgelag_sim::{ReplicaChange, StepKind};

use super::read_context::{ReadContext, format_time};
use crate::analysis::{ReplicaReceipt, Setback};

/// The most replicas whose setbacks are described.
const MAX_SETBACKS: usize = 3;

/// A backup becomes the primary.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Promotion {
    pub(super) at: Time,
    pub(super) new_primary: ReplicaIx,
    pub(super) old_primary: ReplicaIx,
}

/// For a missed write that replicas discard.
pub(super) fn wrong_clock(context: &ReadContext) -> Option<String> {
    let facts = context.facts;
    let older = facts.numbers.superseding(facts.missed.record.version())?;
    Some(format!(
        "Version {older} had committed before this write began, but a wrong clock had given it \
         the later timestamp. So replicas discard version {}.",
        context.missed_number()
    ))
}

/// The promotions that matter to the read, in order of time: the last one before the write if the
/// old primary still took part, the first one between write and read, and those that undid the
/// write.
pub(super) fn promotions(context: &ReadContext) -> Vec<Promotion> {
    let facts = context.facts;
    let mut all = Vec::new();
    for step in &facts.steps {
        if let StepKind::Promoted {
            replica,
            instead_of,
        } = step.what
        {
            all.push(Promotion {
                at: step.at,
                new_primary: replica,
                old_primary: instead_of,
            });
        }
    }
    let last_until = |time: Time| all.iter().rfind(|one| one.at <= time).copied();

    let begun = facts.missed.record.begun;
    let mut chosen = Vec::new();
    chosen
        .extend(last_until(begun).filter(|&one| {
            wrote_at_old_primary(context, one) || read_at_old_primary(context, one)
        }));
    chosen.extend(
        all.iter()
            .find(|one| begun < one.at && one.at <= facts.read.ended()),
    );
    for setback in facts.holders.iter().filter_map(|holder| holder.setback) {
        if setback.to.loss == Some(Loss::Promotion) {
            chosen.extend(last_until(setback.to.since));
        }
    }

    all.retain(|one| chosen.contains(one));
    all
}

pub(super) fn promotion_sentences(context: &ReadContext) -> Vec<String> {
    let mut sentences = Vec::new();
    for promotion in promotions(context) {
        let old_primary = context.replica_name(promotion.old_primary);
        sentences.push(format!(
            "The backup in {} was promoted at {}, replacing the primary in {old_primary}.",
            context.replica_name(promotion.new_primary),
            format_time(promotion.at)
        ));

        if wrote_at_old_primary(context, promotion) {
            sentences.push(format!(
                "The write was sent to the old primary in {old_primary}, which still accepted it."
            ));
        }
        if read_at_old_primary(context, promotion) {
            sentences.push(format!(
                "The read was sent to the old primary in {old_primary}."
            ));
        }
    }
    sentences
}

fn wrote_at_old_primary(context: &ReadContext, promotion: Promotion) -> bool {
    let missed = &context.facts.missed;
    let old_primary = context.namespace().placement.at[promotion.old_primary];

    // A change has committed elsewhere.
    context.namespace().change_stream.is_none()
        && missed.coordinator == old_primary
        && is_deposed(context, promotion, missed.record.begun, missed.committed)
}

fn read_at_old_primary(context: &ReadContext, promotion: Promotion) -> bool {
    let facts = context.facts;
    let old_primary = context.namespace().placement.at[promotion.old_primary];

    facts.value_path.replied.is_some_and(|reply| {
        reply.at == old_primary
            && reply.sent >= facts.missed.committed
            && is_deposed(context, promotion, reply.sent, reply.sent)
    })
}

/// Whether the old primary was replaced before `from`, and has no new role until `to`: it has not
/// been promoted again, nor caught up as a backup.
fn is_deposed(context: &ReadContext, promotion: Promotion, from: Time, to: Time) -> bool {
    let has_new_role = context
        .facts
        .steps
        .iter()
        .filter(|step| promotion.at <= step.at && step.at <= to)
        .any(|step| match step.what {
            StepKind::Promoted { replica, .. }
            | StepKind::Changed {
                replica,
                change: ReplicaChange::CaughtUp,
            } => replica == promotion.old_primary,
            _ => false,
        });
    promotion.at < from && !has_new_role
}

/// The replicas that went back from the missed version, the earliest first.
pub(super) fn setback_sentences(context: &ReadContext) -> Vec<String> {
    let facts = context.facts;
    let path = &facts.value_path;
    let was_read = |holder: &ReplicaReceipt| {
        path.replied.is_some_and(|reply| reply.at == holder.at)
            || path
                .responses
                .iter()
                .any(|one| one.replica == holder.replica)
    };

    // Later overwrites have nothing to do with the read. Later losses end the story of the write.
    let mut setbacks = Vec::new();
    for holder in &facts.holders {
        if let Some(setback) = holder.setback
            && (setback.to.since <= facts.snapshot.read_at || setback.to.loss.is_some())
        {
            setbacks.push((holder, setback));
        }
    }
    // A replica also goes back to an earlier write that has the later time stamp.
    let is_overwrite = |(_, setback): &(_, Setback)| {
        setback.to.loss.is_none() && setback.to.version.number() <= setback.from.number()
    };
    if facts.cause == Cause::Overwritten && !setbacks.iter().any(is_overwrite) {
        return Vec::from_iter(overwritten_change(context));
    }

    setbacks.sort_by_key(|(holder, _)| !was_read(holder));
    setbacks.truncate(MAX_SETBACKS);
    setbacks.sort_by_key(|(_, setback)| setback.to.since);

    setbacks
        .into_iter()
        .map(|(holder, setback)| describe_setback(context, holder, setback))
        .collect()
}

fn describe_setback(context: &ReadContext, holder: &ReplicaReceipt, setback: Setback) -> String {
    format!(
        "The replica in {} had version {}, but went back to {} at {}{}.",
        context.location_name(holder.at),
        context.number(setback.from),
        context.format_version(setback.to.version),
        format_time(setback.to.since),
        reason(context, holder.replica, setback)
    )
}

/// For a change that an older one replaced before any replica had stored it.
fn overwritten_change(context: &ReadContext) -> Option<String> {
    let facts = context.facts;
    let mut commits = Vec::new();
    for step in &facts.steps {
        if let StepKind::Committed { version } = step.what
            && step.at <= facts.snapshot.read_at
        {
            commits.push((context.number(version), step.at));
        }
    }

    let &(older, at) = commits.last()?;
    let &(newer, _) = commits.iter().max()?;
    if newer > older {
        Some(format!(
            "Version {newer} had arrived from the source, but an older change, version {older}, \
             replaced it at {}.",
            format_time(at)
        ))
    } else {
        None
    }
}

fn reason(context: &ReadContext, replica: ReplicaIx, setback: Setback) -> &'static str {
    match setback.to.loss {
        Some(Loss::Disk) if context.fails_at(replica, setback.to.since) => {
            ", because a fault destroyed its disk"
        }
        // It follows a leader that was rebuilt, or it was down already.
        Some(Loss::Disk) => ", because a fault had destroyed a disk",
        Some(Loss::Promotion) if context.namespace().policy.promotes() => {
            ", because of the promotion"
        }
        Some(Loss::Promotion) => ", because a new leader was elected",
        Some(Loss::Wipe) => ", because it copied a primary that had restarted empty",
        None if setback.to.version.number() > setback.from.number() => {
            ", because that version has the later timestamp"
        }
        None if context.namespace().change_stream.is_some() => {
            ", because that older change arrived later"
        }
        // The tombstone of a delete has expired, which has a sentence of its own.
        None => "",
    }
}
