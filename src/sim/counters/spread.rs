//! A small sample of writes that reached all locations, with the time at each location.

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, KeyId, LocationIx, Time, Version};

use super::Merge;

/// Maximum number of writes in the sample.
const MAX_WRITES: usize = 32;

/// A followed write, with its spread over the observed locations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SpreadWrite {
    /// Random number from the write's own stream, divided by its weight. The writes with the lowest
    /// numbers form the sample, so each has a chance in proportion to its weight (E. Ohlsson,
    /// Sequential Poisson sampling, Journal of Official Statistics 14, 1998).
    pub(crate) order: u64,
    /// The written key.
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
    /// For each observed location, the time from which it serves the write; [`Time::NEVER`] if it
    /// never does.
    pub since: Vec<Time>,
}

impl SpreadWrite {
    /// For each observed location, the time from the commit until it serves the write.
    fn delays(&self) -> impl Iterator<Item = Duration> {
        self.since
            .iter()
            .map(|visible_at| visible_at.since(self.committed))
    }

    /// Key and version decide between equal random numbers.
    fn sort_key(&self) -> (u64, KeyId, Version) {
        (self.order, self.key, self.version)
    }
}

/// The writes with the lowest random numbers. The sample does not depend on the order of insertion,
/// so all executions of a trial choose the same writes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SpreadSample {
    /// Sorted by [`SpreadWrite::sort_key`].
    writes: Vec<SpreadWrite>,
}

impl SpreadSample {
    /// Adds a write if its number is among the lowest.
    pub(crate) fn insert(&mut self, write: SpreadWrite) {
        let position = self
            .writes
            .partition_point(|entry| entry.sort_key() < write.sort_key());

        if position < MAX_WRITES {
            self.writes.truncate(MAX_WRITES - 1);
            self.writes.insert(position, write);
        }
    }

    /// The writes sorted by the time from the commit until all locations served them.
    pub fn by_propagation_time(&self) -> Vec<&SpreadWrite> {
        let mut writes: Vec<&SpreadWrite> = self.writes.iter().collect();
        writes.sort_by_key(|write| write.delays().max());
        writes
    }

    /// Whether the location of each write exists in a case with this many locations.
    pub(super) fn is_valid_for(&self, location_count: usize) -> bool {
        self.writes
            .iter()
            .all(|write| write.from.index() < location_count)
    }
}

impl Merge for SpreadSample {
    fn merge(&mut self, other: &SpreadSample) {
        let SpreadSample { writes } = other;
        for write in writes {
            self.insert(write.clone());
        }
    }
}
