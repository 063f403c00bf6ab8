//! Confirmations of the leadership that reads share. Members of a consensus group request one
//! confirmation at a time, as in etcd: reads that arrive meanwhile wait, and share the next one.

use edgelag_base::{Duration, LocationIx, Time};
use edgelag_model::replication::{Coupling, ReplicaOpKind};

use crate::group::ReplicaGroup;
use crate::hold::{Hold, Holds, ReplicaOpId};

/// A confirmation that takes longer counts as lost, and the next read requests a new one. etcd
/// repeats its request after this time (`readIndexRetryTime`).
const RETRY_TIMEOUT: Duration = Duration::from_millis(500);

/// The member through which a read reaches the consensus group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum EntryPoint {
    /// The replica at the location of the requester, a follower.
    Replica(LocationIx),
    /// The leader, for requesters at its location and at those without a replica.
    Leader,
}

/// A confirmation in progress.
#[derive(Debug)]
struct Confirmation {
    entry: EntryPoint,
    /// The read that requested it.
    requested_by: ReplicaOpId,
    /// Further reads that requested it, because it took too long. The first response to any of them
    /// ends the confirmation.
    retried_by: Vec<ReplicaOpId>,
    /// When it was last requested.
    last_requested_at: Time,
    /// The reads that wait for the next confirmation.
    waiting: Vec<Hold>,
}

impl Confirmation {
    fn is_requested_by(&self, read: ReplicaOpId) -> bool {
        self.requested_by == read || self.retried_by.contains(&read)
    }
}

/// The reads that have waited at a member for the end of a confirmation.
pub(crate) struct WaitingReads {
    pub(crate) entry: EntryPoint,
    /// In the order of their arrival.
    pub(crate) reads: Vec<Hold>,
}

/// The confirmations in progress, at most one for each entry point.
#[derive(Default)]
pub(crate) struct Confirmations {
    in_flight: Vec<Confirmation>,
    /// Empty lists of waiting reads, whose memory is used again.
    spare_lists: Vec<Vec<Hold>>,
}

impl Confirmations {
    /// Registers the confirmation that a read requests.
    pub(crate) fn start(&mut self, entry: EntryPoint, requested_by: ReplicaOpId, now: Time) {
        self.in_flight.push(Confirmation {
            entry,
            requested_by,
            retried_by: Vec::new(),
            last_requested_at: now,
            waiting: self.spare_lists.pop().unwrap_or_default(),
        });
    }

    /// Registers a new read. It waits if a confirmation is in progress; otherwise it requests one.
    /// Returns whether it waits.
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

    /// Ends a confirmation that this read has requested; `None` if there is none.
    pub(crate) fn complete(&mut self, read: ReplicaOpId) -> Option<WaitingReads> {
        // A read has requested two if its follower has become the leader since. The reads at the
        // follower then move on first, so that all share the leader's next confirmation.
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

    /// Takes back a list of reads that have moved on, to save the next confirmation an allocation.
    pub(crate) fn recycle(&mut self, mut reads: Vec<Hold>) {
        reads.clear();
        self.spare_lists.push(reads);
    }
}

impl ReplicaGroup<'_> {
    /// Whether reads share confirmations of the leadership.
    #[inline]
    pub(crate) fn shares_confirmations(&self) -> bool {
        self.spec.policy.coupling() == Some(Coupling::SharedConfirmations)
    }

    /// The member at which a request may wait for a confirmation; `None` if it needs no shared
    /// confirmation.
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

    /// A follower has become the leader while its read was on the way.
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
