//! The writes that followers have received and not applied yet, because of their `replay_lag`.
//! They are on the follower's disk. This file only keeps the record; `replica/replay.rs` acts on
//! it.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, ReplicaIx, Time, Version};

use crate::hold::Hold;

/// A write that a follower has received.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct ReceivedWrite {
    pub(crate) replica: ReplicaIx,
    pub(crate) key: KeyId,
    pub(crate) version: Version,
}

/// A write that waits for its replay.
#[derive(Debug)]
pub(crate) struct UnappliedWrite {
    /// `None` if the follower has dropped it.
    pub(crate) write: Option<ReceivedWrite>,
    /// The exchange that waits for the replay; `None` for a write from a catch-up.
    pub(crate) replica_op: Option<Hold>,
    due: Time,
}

/// The unapplied writes of all followers of a namespace.
#[derive(Debug, Default)]
pub(crate) struct UnappliedWrites {
    /// For each follower with a `replay_lag`, in the order in which it applies them.
    queues: FxHashMap<ReplicaIx, VecDeque<UnappliedWrite>>,
    /// When the replays end that have begun before the follower knew of the commit.
    early_replays: FxHashMap<ReceivedWrite, Time>,
}

impl UnappliedWrites {
    /// Records when the replay of a write ends that may not be applied yet.
    pub(crate) fn start_early_replay(&mut self, write: ReceivedWrite, ends_at: Time) {
        self.early_replays.insert(write, ends_at);
    }

    /// Forgets and returns the time that [`UnappliedWrites::start_early_replay`] has recorded.
    pub(crate) fn take_early_replay(&mut self, write: ReceivedWrite) -> Option<Time> {
        self.early_replays.remove(&write)
    }

    /// Queues a write. Returns when it is due: at `earliest`, but not before an earlier write.
    pub(crate) fn push(
        &mut self,
        write: ReceivedWrite,
        replica_op: Option<Hold>,
        earliest: Time,
    ) -> Time {
        let queue = self.queues.entry(write.replica).or_default();
        let due = queue.back().map_or(earliest, |last| last.due.max(earliest));
        queue.push_back(UnappliedWrite {
            write: Some(write),
            replica_op,
            due,
        });
        due
    }

    /// Removes the next write of a follower, if it is due.
    pub(crate) fn pop_due(&mut self, replica: ReplicaIx, now: Time) -> Option<UnappliedWrite> {
        let queue = self.queues.get_mut(&replica)?;
        if queue.front()?.due > now {
            return None;
        }
        queue.pop_front()
    }

    /// The newest version of each key that any of these replicas has yet to apply.
    pub(crate) fn newest(&self, replicas: &[ReplicaIx]) -> FxHashMap<KeyId, Version> {
        let mut newest = FxHashMap::default();
        for queue in replicas
            .iter()
            .filter_map(|replica| self.queues.get(replica))
        {
            for write in queue.iter().filter_map(|unapplied| unapplied.write) {
                let version = newest.entry(write.key).or_insert(write.version);
                *version = write.version.max(*version);
            }
        }
        newest
    }

    /// Lets a follower drop some of its unapplied writes. Their exchanges keep waiting until they
    /// are due, and then end without a message.
    pub(crate) fn drop_if(
        &mut self,
        replica: ReplicaIx,
        predicate: impl Fn(ReceivedWrite) -> bool,
    ) {
        for unapplied in self.queues.get_mut(&replica).into_iter().flatten() {
            unapplied.write.take_if(|write| predicate(*write));
        }
    }
}
