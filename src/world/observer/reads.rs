//! The observers' reads in progress. Ids are not reused, so a late message for a completed read
//! finds nothing.

use std::ops::Index;

use slab::Slab;

use crate::event::ProbedWriteId;
use crate::trace::Tier;
use edgelag_core::base::{KeyId, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_core::model::replication::{Exchange, ReadJoins};

/// The purpose of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReadKind {
    /// Probes a write. The number is the index of the delay after the commit.
    Probe(ProbedWriteId, u16),
    /// Answers a [`Question`](super::Question).
    Question,
}

/// A read in progress.
pub(super) struct ObserverRead {
    pub(super) kind: ReadKind,
    pub(super) namespace: NamespaceIx,
    pub(super) location: LocationIx,
    pub(super) key: KeyId,
    pub(super) stream: RngStream,
    pub(super) begun: Time,
    /// The tier that handles the read now.
    pub(super) tier: Tier,
    /// The exchange with the replicas, until they answer or the timeout expires.
    pub(super) exchange: Option<Exchange>,
    pub(super) joins: ReadJoins,
}

/// The id of a read: its slot in the slab, and its sequence number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ReadId {
    slot: u32,
    number: u32,
}

/// Reads in progress, each with its sequence number.
#[derive(Default)]
pub(super) struct ObserverReads {
    slots: Slab<(u32, ObserverRead)>,
    next_number: u32,
}

impl ObserverReads {
    pub(super) fn insert(&mut self, read: ObserverRead) -> ReadId {
        let number = self.next_number;
        self.next_number = self.next_number.wrapping_add(1);
        ReadId {
            slot: self.slots.insert((number, read)) as u32,
            number,
        }
    }

    #[inline]
    pub(super) fn get(&self, id: ReadId) -> Option<&ObserverRead> {
        self.slots
            .get(id.slot as usize)
            .filter(|(number, _)| *number == id.number)
            .map(|(_, read)| read)
    }

    #[inline]
    pub(super) fn get_mut(&mut self, id: ReadId) -> Option<&mut ObserverRead> {
        self.slots
            .get_mut(id.slot as usize)
            .filter(|(number, _)| *number == id.number)
            .map(|(_, read)| read)
    }

    pub(super) fn remove(&mut self, id: ReadId) -> Option<ObserverRead> {
        self.get(id)?;
        Some(self.slots.remove(id.slot as usize).1)
    }

    /// The reads that satisfy a condition, in the order of their start.
    pub(super) fn ids_where(&self, condition: impl Fn(&ObserverRead) -> bool) -> Vec<ReadId> {
        let matching = self.slots.iter().filter(|(_, (_, read))| condition(read));
        let mut ids: Vec<ReadId> = matching
            .map(|(slot, &(number, _))| ReadId {
                slot: slot as u32,
                number,
            })
            .collect();
        ids.sort_unstable_by_key(|id| id.number);
        ids
    }
}

impl Index<ReadId> for ObserverReads {
    type Output = ObserverRead;

    fn index(&self, id: ReadId) -> &ObserverRead {
        self.get(id).expect("it is under way")
    }
}
