//! Prevents catch-up from bypassing replication lag.
//!
//! Suppose a replica runs 60 s behind and restarts after a 1 s outage. If catch-up copied the
//! latest data, the fault would make the replica fresher. So catch-up skips writes that the sender
//! is still holding until the lag elapses or the next poll or repair runs.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use rustc_hash::FxHashMap;

use edgelag_base::{Duration, KeyId, ReplicaIx, Time, Version};
use edgelag_model::replication::CatchUp;

use crate::group::ReplicaGroup;
use crate::group::membership::MissedWrite;
use crate::group::unapplied_writes::ReceivedWrite;

/// Tracks which writes each replica is eligible to receive, regardless of message delivery.
#[derive(Debug, Default)]
pub(crate) struct LaggingWrites {
    waiting: BinaryHeap<Reverse<LaggingWrite>>,
    /// The join (merge) of all versions that the sender is no longer holding back, per replica and
    /// key.
    released: FxHashMap<(ReplicaIx, KeyId), Version>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct LaggingWrite {
    due: Time,
    sent_at: Time,
    write: ReceivedWrite,
}

impl ReplicaGroup<'_> {
    /// Records a write that is sent at `now` but held at the sender for `wait`.
    pub(crate) fn record_lagging(&mut self, write: ReceivedWrite, now: Time, wait: Duration) {
        self.lagging.waiting.push(Reverse(LaggingWrite {
            due: now + wait,
            sent_at: now,
            write,
        }));
        self.release_due_writes(now);
    }

    fn release_due_writes(&mut self, now: Time) {
        let LaggingWrites { waiting, released } = &mut self.lagging;
        while let Some(&Reverse(LaggingWrite { due, write, .. })) = waiting.peek()
            && due <= now
        {
            waiting.pop();
            if !self.commits.lost_writes.contains(write.key, write.version) {
                let newest = released
                    .entry((write.replica, write.key))
                    .or_insert(write.version);
                *newest = self.replicas.join(write.key, *newest, write.version);
            }
        }
    }

    /// Caps each `missed` write at the newest version that the replica's lag allows at `now`. Drops
    /// the write if that leaves nothing new to send.
    pub(crate) fn without_lagging(
        &mut self,
        replica: ReplicaIx,
        mut missed: Vec<MissedWrite>,
        now: Time,
    ) -> Vec<MissedWrite> {
        self.release_due_writes(now);
        let mut waiting: FxHashMap<KeyId, Vec<Version>> = FxHashMap::default();
        for LaggingWrite { write, .. } in self.lagging.for_replica(replica) {
            waiting.entry(write.key).or_default().push(write.version);
        }

        missed.retain_mut(|MissedWrite { key, version }| {
            let is_offered = |&other: &Version| {
                self.replicas.covers(*version, other)
                    && !self.commits.lost_writes.contains(*key, other)
            };
            if !waiting.get(key).into_iter().flatten().any(is_offered) {
                return true;
            }

            let released = self.lagging.released.get(&(replica, *key));
            let Some(allowed) = released.copied().filter(is_offered) else {
                return false;
            };
            *version = allowed;
            !self
                .replicas
                .covers(self.replicas.latest_version(replica, *key), allowed)
        });
        missed
    }
}

impl LaggingWrites {
    fn for_replica(&self, replica: ReplicaIx) -> impl Iterator<Item = LaggingWrite> + Clone {
        let waiting = self.waiting.iter().map(|entry| entry.0);
        waiting.filter(move |lagging| lagging.write.replica == replica)
    }

    /// Returns when the next catch-up batch for `replica` is due, counting only writes sent at or
    /// before `until`. Returns `None` if no such write is still waiting.
    pub(crate) fn next_batch(&self, replica: ReplicaIx, until: Time) -> Option<Time> {
        let writes = self
            .for_replica(replica)
            .filter(|write| write.sent_at <= until);
        let last_due = writes.clone().map(|write| write.due).max()?;
        let deadlines =
            writes.map(|write| write.due + CatchUp::batch_interval(write.due.since(write.sent_at)));
        Some(deadlines.fold(last_due, Time::min))
    }
}
