//! Parks replica ops until a replica reaches the log position they need.

use std::collections::BTreeMap;

use edgelag_base::ReplicaIx;
use edgelag_model::replication::{Log, LogPosition, LogTarget};

use crate::event::hold::Hold;

/// A namespace's log wait queues, one per replica.
#[derive(Default)]
pub(crate) struct LogWaiters {
    /// Each queue is created on first use.
    queues: BTreeMap<ReplicaIx, Queue>,
}

/// The ops blocked on one replica.
struct Queue {
    by_position: BTreeMap<LogPosition, Vec<(LogTarget, Hold)>>,
    /// Ops that are only waiting for the replica to hear from the leader. Its log has already
    /// caught up.
    awaiting_contact: Vec<Hold>,
}

impl LogWaiters {
    pub(crate) fn insert(&mut self, replica: ReplicaIx, target: LogTarget, waiter: Hold) {
        let queue = self.queues.entry(replica).or_insert_with(|| Queue {
            by_position: BTreeMap::new(),
            awaiting_contact: Vec::new(),
        });

        let waiters = queue.by_position.entry(target.position).or_default();
        waiters.push((target, waiter));
    }

    /// Removes and returns the waiters that `replica` has caught up enough to serve, ordered by log
    /// position and then by arrival.
    pub(crate) fn take_ready(&mut self, replica: ReplicaIx, log: &Log) -> Vec<Hold> {
        let mut ready = Vec::new();
        let Some(queue) = self.queues.get_mut(&replica) else {
            return ready;
        };

        if log.has_contact(replica) {
            ready.append(&mut queue.awaiting_contact);
        }

        while let Some(first) = queue.by_position.first_entry()
            && *first.key() <= log.position(replica)
        {
            for (target, waiter) in first.remove() {
                if log.has_reached(replica, target) {
                    ready.push(waiter);
                } else {
                    queue.awaiting_contact.push(waiter);
                }
            }
        }
        ready
    }
}
