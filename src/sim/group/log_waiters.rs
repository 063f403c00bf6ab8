//! Exchanges that wait until a replica has followed the log far enough.

use std::collections::BTreeMap;

use edgelag_base::ReplicaIx;
use edgelag_model::replication::{Log, LogPosition, LogTarget};

use crate::hold::Hold;

/// All that wait at the replicas of a namespace.
#[derive(Default)]
pub(crate) struct LogWaiters {
    /// Only for the replicas at which anything has waited.
    queues: BTreeMap<ReplicaIx, Queue>,
}

/// All that wait at one replica.
struct Queue {
    by_position: BTreeMap<LogPosition, Vec<(LogTarget, Hold)>>,
    /// Those whose position the replica has reached, but without contact with the leader.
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

    /// Removes and returns those at a replica that need not wait any longer, whatever it has.
    pub(crate) fn take_if(
        &mut self,
        replica: ReplicaIx,
        predicate: impl Fn(&Hold) -> bool,
    ) -> Vec<Hold> {
        let Some(queue) = self.queues.get_mut(&replica) else {
            return Vec::new();
        };

        let mut released: Vec<Hold> = queue
            .awaiting_contact
            .extract_if(.., |waiter| predicate(waiter))
            .collect();
        queue.by_position.retain(|_, waiters| {
            let taken = waiters.extract_if(.., |(_, waiter)| predicate(waiter));
            released.extend(taken.map(|(_, waiter)| waiter));
            !waiters.is_empty()
        });
        released
    }

    /// Removes and returns those whose target a replica has reached: by position, then in the order
    /// in which they began to wait.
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
