//! The write that a stale read missed, or the expiry of the value that it returned.

use std::collections::BTreeSet;

use edgelag_core::base::{LocationIx, ReplicaIx, Time};
use edgelag_core::model::replication::{Ack, Message, ReplicationSpec, Scope};
use edgelag_world::{History, Outcome, Payload, Record, RequestTrace, Step, StepKind, Tier};

/// The first write that a read missed.
#[derive(Clone, Debug)]
pub struct MissedWrite {
    /// The write. If its value had expired, its version reads as "not found".
    pub record: Record,
    /// Whether the read did not miss the write itself, but the expiry of its value.
    pub is_expiry: bool,
    /// The trace id of the write.
    pub trace_id: RequestTrace,
    /// The location of the coordinator.
    pub coordinator: LocationIx,
    /// The time of commit, or of the expiry.
    pub committed: Time,
    /// The purges to the caches that answered the read: destination and time of arrival; `None` if
    /// dropped.
    pub purges: Vec<(LocationIx, Option<Time>)>,
    /// The acknowledgements that the coordinator had received at the commit, with their times, in
    /// order.
    pub acknowledged: Vec<(LocationIx, Time)>,
}

/// The number of replies that an operation waits for, if fixed. Further replies at the same instant
/// do not count.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RequiredReplies {
    pub(super) answers: Option<u16>,
    acknowledgements: Option<u16>,
}

impl RequiredReplies {
    pub(super) fn of(policy: &ReplicationSpec) -> RequiredReplies {
        match policy {
            ReplicationSpec::Quorum(quorum) if quorum.scope == Scope::All => RequiredReplies {
                answers: Some(quorum.r),
                acknowledgements: Some(quorum.w),
            },
            ReplicationSpec::Stores(stores) => {
                let acknowledgements = match stores.ack {
                    Ack::First => Some(1),
                    Ack::K(some) => Some(some),
                    Ack::All => None,
                };
                RequiredReplies {
                    answers: None,
                    acknowledgements,
                }
            }
            _ => RequiredReplies::default(),
        }
    }
}

/// Keeps the first item of each replica, up to `needed` replicas. Simultaneous items are in the
/// order of sending.
pub(super) fn keep_first<T>(
    items: &mut Vec<T>,
    replica: impl Fn(&T) -> ReplicaIx,
    needed: Option<u16>,
) {
    let Some(needed) = needed else { return };
    let mut seen = BTreeSet::new();
    items.retain(|item| seen.insert(replica(item)));
    items.truncate(usize::from(needed));
}

/// When a write committed, if it did.
pub(super) fn committed(record: &Record) -> Option<Time> {
    match record.outcome {
        Outcome::Write { committed } if committed != Time::NEVER => Some(committed),
        _ => None,
    }
}

/// Finds the write whose commit, or the value whose expiry, was the first that a read missed.
/// `caches` are the locations of the caches that answered the read.
pub(super) fn find_missed_write(
    history: &History,
    read: &Record,
    first_missed: Time,
    (steps, caches): (&[Step], [(Tier, Option<LocationIx>); 2]),
    needed: RequiredReplies,
) -> MissedWrite {
    let is_missed = |record: &&Record| {
        (record.namespace, record.key) == (read.namespace, read.key)
            && committed(record) == Some(first_missed)
            && record.version.number() > read.version.number()
    };
    let first = history
        .records
        .iter()
        .filter(is_missed)
        .min_by_key(|record| record.version.number());
    // Without such a write, the value that the read returned had expired.
    let is_expiry = first.is_none();
    let is_returned = |record: &&Record| {
        (record.namespace, record.key, record.version) == (read.namespace, read.key, read.version)
            && record.writes()
    };
    let expired = || {
        let write = history.records.iter().find(is_returned)?;
        Some(Record {
            version: write.version.expired(),
            ..*write
        })
    };
    let record = first
        .copied()
        .or_else(expired)
        .expect("the missed write is in the history");
    let number = record.version.number();
    let issued = steps.iter().find_map(|step| match step.what {
        StepKind::Issued {
            trace_id,
            at,
            version,
        } if version.number() == number => Some((trace_id, at)),
        _ => None,
    });
    let (trace_id, coordinator) = issued.expect("a committed write was issued");
    let acknowledged = steps.iter().filter_map(|step| match step.what {
        StepKind::Sent {
            trace_id: id,
            from,
            arrives: Some(arrived),
            payload: Payload::Member(Message::Stored { by }),
            ..
        } if id == trace_id && arrived <= first_missed => Some((by, from, arrived)),
        _ => None,
    });
    let mut acknowledged: Vec<(ReplicaIx, LocationIx, Time)> = acknowledged.collect();
    acknowledged.sort_by_key(|&(_, _, arrived)| arrived);
    keep_first(&mut acknowledged, |&(by, ..)| by, needed.acknowledgements);
    let acknowledged = acknowledged
        .into_iter()
        .map(|(_, from, arrived)| (from, arrived))
        .collect();
    let purges = steps.iter().filter_map(|step| match step.what {
        StepKind::Sent {
            trace_id: id,
            to,
            arrives,
            payload: Payload::Purge(tier),
            ..
        } if id == trace_id && caches.contains(&(tier, Some(to))) => Some((to, arrives)),
        _ => None,
    });
    MissedWrite {
        record,
        is_expiry,
        trace_id,
        coordinator,
        committed: first_missed,
        purges: purges.collect(),
        acknowledged,
    }
}
