//! The observers' reads in progress. Ids are not reused, so a late message for a completed read
//! finds nothing.

use std::ops::Index;

use slab::Slab;

use edgelag_base::{KeyId, LocationIx, NamespaceIx, RngStream, Time};
use edgelag_model::cache::Tier;
use edgelag_model::replication::{Exchange, ReadJoins};

use crate::event::ProbedWriteId;
use crate::message::Subject;

/// The purpose of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReadKind {
    /// Probes a write. `delay` is an index into the delays after a commit.
    Probe { write: ProbedWriteId, delay: u16 },
    /// Answers a [`Question`](super::Question).
    Question,
}

/// A read in progress.
pub(super) struct ObserverRead {
    pub(super) kind: ReadKind,
    pub(super) namespace: NamespaceIx,
    pub(super) key: KeyId,
    /// Where the read began, and where it ends.
    pub(super) location: LocationIx,
    pub(super) stream: RngStream,
    pub(super) begun: Time,
    /// The tier that handles the read now.
    pub(super) tier: Tier,
    /// The exchange with the replicas, until they answer or the timeout expires.
    pub(super) exchange: Option<Exchange>,
    /// The states that the read has merged from several answers. A client's read would store them
    /// with the replicas, which observers cannot change.
    pub(super) joins: ReadJoins,
}

impl ObserverRead {
    /// A read that enters at a location `now`.
    pub(super) fn new(
        kind: ReadKind,
        subject: Subject,
        location: LocationIx,
        now: Time,
    ) -> ObserverRead {
        ObserverRead {
            kind,
            namespace: subject.namespace,
            key: subject.key,
            location,
            stream: subject.rng_stream,
            begun: now,
            tier: Tier::Edge,
            exchange: None,
            joins: ReadJoins::default(),
        }
    }
}

/// Identifies a read, also after its slot has been used again.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct ReadId {
    slot: u32,
    /// How many reads began before it.
    number: u32,
}

#[derive(Default)]
pub(super) struct ReadsInProgress {
    slots: Slab<NumberedRead>,
    next_number: u32,
}

struct NumberedRead {
    number: u32,
    read: ObserverRead,
}

impl ReadsInProgress {
    pub(super) fn insert(&mut self, read: ObserverRead) -> ReadId {
        let number = self.next_number;
        self.next_number = number.wrapping_add(1);

        let slot = self.slots.insert(NumberedRead { number, read }) as u32;
        ReadId { slot, number }
    }

    /// `None` if the read has ended.
    #[inline]
    pub(super) fn get(&self, id: ReadId) -> Option<&ObserverRead> {
        match self.slots.get(id.slot as usize) {
            Some(entry) if entry.number == id.number => Some(&entry.read),
            _ => None,
        }
    }

    /// `None` if the read has ended.
    #[inline]
    pub(super) fn get_mut(&mut self, id: ReadId) -> Option<&mut ObserverRead> {
        match self.slots.get_mut(id.slot as usize) {
            Some(entry) if entry.number == id.number => Some(&mut entry.read),
            _ => None,
        }
    }

    /// `None` if the read has already ended.
    pub(super) fn remove(&mut self, id: ReadId) -> Option<ObserverRead> {
        self.get(id)?;
        Some(self.slots.remove(id.slot as usize).read)
    }

    /// The reads that satisfy a condition, in the order of their start.
    pub(super) fn ids_where(&self, condition: impl Fn(&ObserverRead) -> bool) -> Vec<ReadId> {
        let mut ids = Vec::new();
        for (slot, entry) in &self.slots {
            if condition(&entry.read) {
                ids.push(ReadId {
                    slot: slot as u32,
                    number: entry.number,
                });
            }
        }

        ids.sort_unstable_by_key(|id| id.number);
        ids
    }
}

impl Index<ReadId> for ReadsInProgress {
    type Output = ObserverRead;

    fn index(&self, id: ReadId) -> &ObserverRead {
        self.get(id).expect("the read has not ended")
    }
}
