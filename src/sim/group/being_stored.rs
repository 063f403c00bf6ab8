//! Tracks the writes that are queued or in service at a replica.
//!
//! Gossip and hinted handoff retry a write until every replica has it. Behind an hour of backlog,
//! 2,000 writes that retry every 100 ms would fire 72 million timers to no effect, so their timers
//! sleep here instead.

use rustc_hash::FxHashMap;

use edgelag_model::replication::{Participant, Timer};

use crate::event::hold::Hold;
use crate::group::unapplied_writes::ReceivedWrite;

/// A timer that fires again when its write leaves the server.
#[derive(Debug)]
pub(crate) struct SleepingTimer {
    pub(crate) hold: Hold,
    pub(crate) at: Participant,
    pub(crate) timer: Timer,
}

#[derive(Debug, Default)]
pub(crate) struct BeingStored(FxHashMap<ReceivedWrite, Vec<SleepingTimer>>);

impl BeingStored {
    pub(crate) fn contains(&self, write: ReceivedWrite) -> bool {
        self.0.contains_key(&write)
    }

    pub(crate) fn insert(&mut self, write: ReceivedWrite) {
        self.0.entry(write).or_default();
    }

    /// Keeps `timer` until `write`, which must be in the set, is removed.
    pub(crate) fn sleep(&mut self, write: ReceivedWrite, timer: SleepingTimer) {
        let timers = self.0.get_mut(&write).expect("the write is being stored");
        timers.push(timer);
    }

    /// Removes `write`, and returns the timers that waited for it.
    pub(crate) fn remove(&mut self, write: ReceivedWrite) -> Vec<SleepingTimer> {
        self.0.remove(&write).unwrap_or_default()
    }
}
