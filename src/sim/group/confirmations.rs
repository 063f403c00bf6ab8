//! Batches leadership confirmations across reads, like etcd's `ReadIndex`.
//!
//! Each consensus group member has at most one confirmation in flight. Reads that arrive in the
//! meantime queue up and share the next one.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::replication::{Coupling, ReplicaOpKind};

use crate::event::hold::{Hold, Holds, ReplicaOpId};
use crate::group::ReplicaGroup;

/// How long until a confirmation is presumed lost and the next read retries it. Matches etcd's
/// `readIndexRetryTime`.
const RETRY_TIMEOUT: Duration = Duration::from_millis(500);

/// The consensus group member that first receives a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum EntryPoint {
    /// A follower colocated with the requester.
    Replica(LocationIx),
    /// The leader, used by requesters that have no local follower.
    Leader,
}

/// An in-flight leadership confirmation.
#[derive(Debug)]
struct Confirmation {
    entry: EntryPoint,
    /// The read that sent the original request.
    requested_by: ReplicaOpId,
    /// Reads that resent the confirmation request after a timeout. A response to any copy completes
    /// the confirmation.
    retried_by: Vec<ReplicaOpId>,
    last_requested_at: Time,
    /// Reads queued for the next confirmation.
    waiting: Vec<Hold>,
}

impl Confirmation {
    fn is_requested_by(&self, read: ReplicaOpId) -> bool {
        self.requested_by == read || self.retried_by.contains(&read)
    }
}

/// Reads queued at one entry point behind an in-flight leadership confirmation.
pub(crate) struct WaitingReads {
    pub(crate) entry: EntryPoint,
    /// In arrival order.
    pub(crate) reads: Vec<Hold>,
}

/// In-flight leadership confirmations, at most one per entry point.
#[derive(Default)]
pub(crate) struct Confirmations {
    in_flight: Vec<Confirmation>,
    /// A pool of empty wait lists, kept to reuse their allocations.
    spare_lists: Vec<Vec<Hold>>,
}

impl Confirmations {
    /// Starts a leadership confirmation at `entry`. `requested_by` is the read that triggered it.
    pub(crate) fn start(&mut self, entry: EntryPoint, requested_by: ReplicaOpId, now: Time) {
        self.in_flight.push(Confirmation {
            entry,
            requested_by,
            retried_by: Vec::new(),
            last_requested_at: now,
            waiting: self.spare_lists.pop().unwrap_or_default(),
        });
    }

    /// Queues `read` behind the in-flight confirmation at `entry` and returns `true`. If none is in
    /// flight or it has timed out, records that `read` sends its own request and returns `false`.
    pub(crate) fn join(
        &mut self,
        entry: EntryPoint,
        read: ReplicaOpId,
        holds: &mut Holds,
        now: Time,
    ) -> bool {
        let running = self.in_flight.iter_mut().find(|other| other.entry == entry);
        let Some(confirmation) = running else {
            self.start(entry, read, now);
            return false;
        };

        if now.since(confirmation.last_requested_at) >= RETRY_TIMEOUT {
            confirmation.retried_by.push(read);
            confirmation.last_requested_at = now;
            return false;
        }

        confirmation.waiting.push(holds.acquire(read));
        true
    }

    /// Completes a confirmation requested by `read` and returns the reads queued behind it. Returns
    /// `None` if `read` has no confirmation in flight.
    pub(crate) fn complete(&mut self, read: ReplicaOpId) -> Option<WaitingReads> {
        // A read can have two confirmations in flight if the follower that received it has since
        // become the leader. Complete the follower's confirmation first, so that all queued reads
        // share the leader's next one.
        let (index, _) = self
            .in_flight
            .iter()
            .enumerate()
            .filter(|(_, confirmation)| confirmation.is_requested_by(read))
            .min_by_key(|(_, confirmation)| confirmation.entry == EntryPoint::Leader)?;

        let confirmation = self.in_flight.swap_remove(index);
        Some(WaitingReads {
            entry: confirmation.entry,
            reads: confirmation.waiting,
        })
    }

    /// Returns a wait list to the pool so the next confirmation can reuse its allocation.
    pub(crate) fn recycle(&mut self, mut reads: Vec<Hold>) {
        reads.clear();
        self.spare_lists.push(reads);
    }
}

impl ReplicaGroup<'_> {
    /// Returns whether the policy batches leadership confirmations across reads.
    #[inline]
    pub(crate) fn shares_confirmations(&self) -> bool {
        self.spec.policy.coupling() == Some(Coupling::SharedConfirmations)
    }

    /// Returns where a request queues to share a leadership confirmation, or `None` if it needs
    /// none.
    pub(crate) fn confirmation_entry_point(
        &self,
        kind: ReplicaOpKind,
        from: LocationIx,
    ) -> Option<EntryPoint> {
        if !self.shares_confirmations() || kind != ReplicaOpKind::Read {
            return None;
        }

        if self.placement.at.contains(&from) && !self.hosts_leader(from) {
            Some(EntryPoint::Replica(from))
        } else {
            Some(EntryPoint::Leader)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that the follower's confirmation completes before the leader's when one read
    /// requested both. That happens if the follower becomes the leader mid-read.
    #[test]
    fn follower_confirmation_completes_first() {
        let follower = EntryPoint::Replica(LocationIx(1));
        let read = ReplicaOpId(0);
        for entries in [
            [follower, EntryPoint::Leader],
            [EntryPoint::Leader, follower],
        ] {
            let mut confirmations = Confirmations::default();
            for entry in entries {
                confirmations.start(entry, read, Time::ZERO);
            }
            assert_eq!(
                confirmations.complete(read).map(|waiting| waiting.entry),
                Some(follower)
            );
        }
    }
}
