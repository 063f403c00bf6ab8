//! A small sample of writes that reached all locations, with the time at each location.

use serde::{Deserialize, Serialize};

use crate::base::{KeyId, LocationIx, Time, Version};

/// A sampled write that all observed locations serve.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SpreadWrite {
    /// Random number from the write's own stream. The writes with the lowest numbers form the
    /// sample.
    pub order: u64,
    /// The key.
    pub key: KeyId,
    /// The written version.
    pub version: Version,
    /// Location of the client.
    pub from: LocationIx,
    /// Start of the operation, including the get of an update. If the client had already timed out,
    /// the time at which the coordinator started it.
    pub began: Time,
    /// Commit time.
    pub committed: Time,
    /// Time from which each observed location serves it, in their order.
    pub since: Vec<Time>,
}

/// The writes with the lowest random numbers. The sample does not depend on the order of insertion.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SpreadSample {
    writes: Vec<SpreadWrite>,
}

/// Maximum number of writes in the sample.
const MAX_WRITES: usize = 32;

impl SpreadSample {
    /// Adds a write if its number is among the lowest.
    pub(super) fn insert(&mut self, write: SpreadWrite) {
        let order_key = |write: &SpreadWrite| (write.order, write.key, write.version);
        let index = self
            .writes
            .partition_point(|other| order_key(other) < order_key(&write));
        if index < MAX_WRITES {
            self.writes.truncate(MAX_WRITES - 1);
            self.writes.insert(index, write);
        }
    }

    /// Whether all locations are valid for this number of locations.
    pub(super) fn fits(&self, locations: usize) -> bool {
        self.writes
            .iter()
            .all(|write| write.from.index() < locations)
    }

    /// The writes sorted by the time from the commit until all locations served them.
    pub fn by_time_taken(&self) -> Vec<&SpreadWrite> {
        let mut writes: Vec<&SpreadWrite> = self.writes.iter().collect();
        writes.sort_by_key(|write| {
            write
                .since
                .iter()
                .max()
                .map(|last| last.since(write.committed))
        });
        writes
    }
}

impl super::Merge for SpreadSample {
    fn merge(&mut self, other: &SpreadSample) {
        other
            .writes
            .iter()
            .for_each(|write| self.insert(write.clone()));
    }
}
