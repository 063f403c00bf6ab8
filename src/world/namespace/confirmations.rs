//! Confirmations of the leadership that reads share. Members of a consensus group request one
//! confirmation at a time, as in etcd: reads that arrive meanwhile wait, and share the next one.

use crate::event::ExchangeId;
use crate::namespace::NamespaceState;
use edgelag_core::base::{LocationIx, Span, Time};
use edgelag_core::model::replication::{Coupling, ExchangeKind};

/// A confirmation that takes longer counts as lost, and the next read requests a new one. etcd
/// repeats its request after this time (`readIndexRetryTime`).
const RETRY: Span = Span::from_nanos(500_000_000);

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
    /// The read that requested it.
    requested_by: ExchangeId,
    /// Further reads that requested it, because it took too long. The first answer to any of them
    /// ends the confirmation.
    repeated_by: Vec<ExchangeId>,
    begun: Time,
    /// The reads that wait for the next confirmation.
    waiting: Vec<ExchangeId>,
}

/// The confirmations in progress, at most one for each entry.
#[derive(Default)]
pub(crate) struct Confirmations {
    running: Vec<(EntryPoint, Confirmation)>,
    /// Empty lists of waiting reads, whose memory is used again.
    pub(crate) spare: Vec<Vec<ExchangeId>>,
}

impl Confirmations {
    /// Registers the confirmation that a read requests.
    pub(crate) fn begin(&mut self, entry: EntryPoint, requested_by: ExchangeId, now: Time) {
        let (repeated_by, waiting) = (Vec::new(), self.spare.pop().unwrap_or_default());
        self.running.push((
            entry,
            Confirmation {
                requested_by,
                repeated_by,
                begun: now,
                waiting,
            },
        ));
    }

    /// Registers a new read. It waits if a confirmation is in progress; otherwise it requests one.
    /// Returns whether it waits.
    pub(crate) fn join(&mut self, entry: EntryPoint, read: ExchangeId, now: Time) -> bool {
        let Some((_, confirmation)) = self.running.iter_mut().find(|(at, _)| *at == entry) else {
            self.begin(entry, read, now);
            return false;
        };
        if now.since(confirmation.begun) >= RETRY {
            confirmation.repeated_by.push(read);
            confirmation.begun = now;
            return false;
        }
        confirmation.waiting.push(read);
        true
    }

    /// Ends the confirmation that this read has requested, if any. Returns its entry and the reads
    /// that wait there for the next one.
    pub(crate) fn end(&mut self, read: ExchangeId) -> Option<(EntryPoint, Vec<ExchangeId>)> {
        // The entry of the requester may have changed: another replica may lead now.
        let is_requested = |(_, confirmation): &(EntryPoint, Confirmation)| {
            confirmation.requested_by == read || confirmation.repeated_by.contains(&read)
        };
        // If it has requested two, the reads at the follower move on first, so that all share the
        // leader's next confirmation.
        let requested = self
            .running
            .iter()
            .enumerate()
            .filter(|(_, it)| is_requested(it));
        let (index, _) = requested.min_by_key(|(_, (entry, _))| *entry == EntryPoint::Leader)?;
        let (entry, confirmation) = self.running.swap_remove(index);
        Some((entry, confirmation.waiting))
    }
}

impl NamespaceState<'_> {
    /// The member at which a request may wait for a confirmation; `None` if it needs no shared
    /// confirmation.
    pub(crate) fn confirming_entry(
        &self,
        kind: ExchangeKind,
        from: LocationIx,
    ) -> Option<EntryPoint> {
        let shares = self.spec.capabilities.coupled == Some(Coupling::SharedConfirmations);
        (shares && kind == ExchangeKind::Read).then(|| {
            if self.placement.at.contains(&from) && !self.leads(from) {
                EntryPoint::Replica(from)
            } else {
                EntryPoint::Leader
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A follower has become the leader while its read was on the way.
    #[test]
    fn the_confirmation_of_the_follower_ends_first() {
        let (follower, read) = (EntryPoint::Replica(LocationIx(1)), ExchangeId(0));
        for entries in [
            [follower, EntryPoint::Leader],
            [EntryPoint::Leader, follower],
        ] {
            let mut confirmations = Confirmations::default();
            for entry in entries {
                confirmations.begin(entry, read, Time::ZERO);
            }
            assert_eq!(
                confirmations.end(read).map(|(entry, _)| entry),
                Some(follower)
            );
        }
    }
}
