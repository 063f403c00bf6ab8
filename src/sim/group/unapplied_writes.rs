//! Tracks writes that are on a follower's disk but, because of `replay_lag`, not yet applied.
//!
//! This module only holds state. The logic lives in `replica/replay.rs`.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use edgelag_base::{KeyId, ReplicaIx, Time, Version};

use crate::event::hold::Hold;

/// Identifies one follower's copy of a write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct ReceivedWrite {
    pub(crate) replica: ReplicaIx,
    pub(crate) key: KeyId,
    pub(crate) version: Version,
}

/// An entry in a follower's replay queue.
#[derive(Debug)]
pub(crate) struct UnappliedWrite {
    /// `None` if the follower dropped the write.
    pub(crate) write: Option<ReceivedWrite>,
    /// The replica op blocked on this replay, or `None` for a catch-up write.
    pub(crate) replica_op: Option<Hold>,
    due: Time,
}

/// The replay backlog for a namespace's followers.
#[derive(Debug, Default)]
pub(crate) struct UnappliedWrites {
    /// One FIFO queue per follower that has a `replay_lag`.
    queues: FxHashMap<ReplicaIx, VecDeque<UnappliedWrite>>,
    /// End times for replays that started before the follower learned of the commit.
    early_replays: FxHashMap<ReceivedWrite, Time>,
}

impl UnappliedWrites {
    /// Records the replay end time for a write that the follower isn't allowed to apply yet.
    pub(crate) fn start_early_replay(&mut self, write: ReceivedWrite, ends_at: Time) {
        self.early_replays.insert(write, ends_at);
    }

    /// Removes and returns the end time recorded by [`UnappliedWrites::start_early_replay`].
    pub(crate) fn take_early_replay(&mut self, write: ReceivedWrite) -> Option<Time> {
        self.early_replays.remove(&write)
    }

    /// Enqueues a write and returns when it's due. Replay is in order, so head-of-line blocking can
    /// delay the write past `earliest`.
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

    /// Pops the follower's next write if it's due.
    pub(crate) fn pop_due(&mut self, replica: ReplicaIx, now: Time) -> Option<UnappliedWrite> {
        let queue = self.queues.get_mut(&replica)?;
        if queue.front()?.due > now {
            return None;
        }
        queue.pop_front()
    }

    /// Returns the newest unapplied version of each key across `replicas`.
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

    /// Drops the follower's unapplied writes that match `predicate`. Their replica ops still wait
    /// until the due time, and then finish without sending a message.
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
