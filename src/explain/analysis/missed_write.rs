//! Traces the write that a stale read missed, including its acknowledgments and cache purges.

use std::collections::BTreeSet;

use edgelag_base::{LocationIx, ReplicaIx, Time};
use edgelag_model::case::Namespace;
use edgelag_model::replication::{Ack, Message, PolicyKind, ReplicationSpec};
use edgelag_scenario::{SingleCase, quoted};
use edgelag_sim::{Payload, Record, StepKind, Tier, TraceId, TraceStep};

use super::numbers::VersionNumbers;
use super::value_path::ValuePath;

/// A committed write that a stale read failed to see.
#[derive(Clone, Debug)]
pub struct MissedWrite {
    /// The write's history record.
    pub record: Record,
    pub(crate) trace_id: TraceId,
    pub(crate) coordinator: LocationIx,
    /// The write's commit time.
    pub committed_at: Time,
    /// Tier and arrival time for each purge sent to a cache that served the read. The time is
    /// `None` if the purge was dropped.
    pub(crate) purges: Vec<(Tier, Option<Time>)>,
    /// Locations whose acknowledgments reached the coordinator by commit time, in arrival order.
    pub(crate) acknowledged_by: Vec<LocationIx>,
    /// Locations that missed one of this write's messages because of a network fault.
    pub(crate) unreachable: BTreeSet<LocationIx>,
}

/// Read and write quorum sizes, if the policy uses fixed quorums. Used to discard extra replies
/// that arrive at the same instant as the reply that completes the quorum.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RequiredReplies {
    pub(super) responses: Option<u16>,
    acknowledgments: Option<u16>,
}

impl RequiredReplies {
    pub(super) fn new(namespace: &Namespace, single_case: &SingleCase) -> RequiredReplies {
        if let PolicyKind::Quorum(quorum) = namespace.policy.kind()
            && let Some(sizes) = quorum.sizes()
        {
            return RequiredReplies {
                responses: Some(sizes.r),
                acknowledgments: Some(sizes.w),
            };
        }

        let path = format!("namespace.{}.replication", quoted(&namespace.name));
        match single_case.read(&path) {
            Some(ReplicationSpec::Stores(stores)) => RequiredReplies {
                responses: None,
                acknowledgments: match stores.ack {
                    Ack::First => Some(1),
                    Ack::K(count) => Some(count),
                    Ack::All => None,
                },
            },
            Some(
                ReplicationSpec::Quorum(_)
                | ReplicationSpec::PrimaryBackup(_)
                | ReplicationSpec::MultiPrimary(_)
                | ReplicationSpec::Consensus(_)
                | ReplicationSpec::Gossip(_)
                | ReplicationSpec::Single(_)
                | ReplicationSpec::Custom(_),
            )
            | None => RequiredReplies::default(),
        }
    }
}

/// Deduplicates `items` by replica and keeps the first `quorum` items. Does nothing if `quorum` is
/// `None`. Items that arrived at the same time must be in send order.
pub(super) fn truncate_to_quorum<T>(
    items: &mut Vec<T>,
    replica: impl Fn(&T) -> ReplicaIx,
    quorum: Option<u16>,
) {
    let Some(quorum) = quorum else { return };
    let mut seen = BTreeSet::new();
    items.retain(|item| seen.insert(replica(item)));
    items.truncate(usize::from(quorum));
}

impl MissedWrite {
    /// Finds the missed write that committed at `committed_at` among `key_ops`, the operations on
    /// the read's key. Leaves the acknowledgments and purges empty.
    pub(super) fn find(
        key_ops: &[&Record],
        read: &Record,
        committed_at: Time,
        numbers: &VersionNumbers,
        steps: &[TraceStep],
    ) -> MissedWrite {
        let record = **key_ops
            .iter()
            .filter(|record| record.committed_at() == Some(committed_at))
            .filter(|record| numbers.get(record.version()) > numbers.get(read.version()))
            .min_by_key(|record| numbers.get(record.version()))
            .expect("the missed write is in the history");

        let issued = steps.iter().find_map(|step| match step.kind {
            StepKind::Issued {
                trace_id,
                at,
                version,
            } if version.number() == record.version().number() => Some((trace_id, at)),
            _ => None,
        });
        let (trace_id, coordinator) = issued.expect("a committed write was issued");

        let dropped = steps.iter().filter_map(|step| match step.kind {
            StepKind::Lost {
                trace_id: request,
                to,
                ..
            } if request == trace_id => Some(to),
            _ => None,
        });

        MissedWrite {
            unreachable: dropped.collect(),
            record,
            trace_id,
            coordinator,
            committed_at,
            purges: Vec::new(),
            acknowledged_by: Vec::new(),
        }
    }

    pub(super) fn find_acknowledgments(&mut self, steps: &[TraceStep], required: RequiredReplies) {
        let mut acks = Vec::new();
        for step in steps {
            if let StepKind::Sent {
                trace_id,
                from,
                arrives: Some(arrived_at),
                payload: Payload::Member(Message::Stored { by }),
                ..
            } = step.kind
                && trace_id == self.trace_id
                && arrived_at <= self.committed_at
            {
                acks.push((by, from, arrived_at));
            }
        }

        acks.sort_by_key(|&(_, _, arrived_at)| arrived_at);
        truncate_to_quorum(&mut acks, |&(by, ..)| by, required.acknowledgments);
        self.acknowledged_by = acks.into_iter().map(|(_, from, _)| from).collect();
    }

    /// Records the purges that this write sent to caches along the stale value's `path`.
    pub(super) fn find_purges(&mut self, steps: &[TraceStep], path: &ValuePath) {
        for step in steps {
            let StepKind::Sent {
                trace_id,
                to,
                arrives,
                payload: Payload::Purge(tier),
                ..
            } = step.kind
            else {
                continue;
            };

            let entry = path.entry(tier);
            if trace_id == self.trace_id && entry.is_some_and(|entry| entry.cache.location == to) {
                self.purges.push((tier, arrives));
            }
        }
    }
}
