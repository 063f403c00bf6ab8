//! Samples a few fully propagated writes to show when each location started serving them.

use serde::{Deserialize, Serialize};

use edgelag_base::{Duration, KeyId, LocationIx, Time, Version};

use super::Merge;

/// Maximum number of writes in the sample.
const MAX_WRITES: usize = 32;

/// A tracked write and its propagation times across the observed locations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SpreadWrite {
    /// Sampling rank: a draw from the write's RNG stream, divided by the write's weight. Keeping
    /// the lowest ranks selects writes with probability roughly proportional to weight (E. Ohlsson,
    /// Sequential Poisson sampling, Journal of Official Statistics 14, 1998).
    pub(crate) order: u64,
    /// The key that was written.
    pub key: KeyId,
    /// The version the write created.
    pub version: Version,
    /// The writing client's location.
    pub from: LocationIx,
    /// When the operation started, including an update's get. Falls back to the coordinator's start
    /// time if the client had already timed out.
    pub began: Time,
    /// Commit time.
    pub committed: Time,
    /// When each observed location started serving the write, or [`Time::NEVER`] if it never did.
    pub since: Vec<Time>,
}

impl SpreadWrite {
    /// Returns the commit-to-visibility delay for each observed location.
    fn delays(&self) -> impl Iterator<Item = Duration> {
        self.since
            .iter()
            .map(|visible_at| visible_at.since(self.committed))
    }

    /// Returns the sampling rank, with key and version as tiebreakers.
    fn sort_key(&self) -> (u64, KeyId, Version) {
        (self.order, self.key, self.version)
    }
}

/// A bottom-k sample of tracked writes. Insertion order doesn't affect the sample, so sequential
/// and partitioned execution pick the same writes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SpreadSample {
    /// Sorted by [`SpreadWrite::sort_key`].
    writes: Vec<SpreadWrite>,
}

impl SpreadSample {
    /// Adds `write` to the sample, keeping only the `MAX_WRITES` writes with the smallest sort
    /// keys.
    pub(crate) fn insert(&mut self, write: SpreadWrite) {
        let position = self
            .writes
            .partition_point(|entry| entry.sort_key() < write.sort_key());

        if position < MAX_WRITES {
            self.writes.truncate(MAX_WRITES - 1);
            self.writes.insert(position, write);
        }
    }

    /// Returns the writes sorted by time from commit to visibility at all locations, fastest first.
    pub fn by_propagation_time(&self) -> Vec<&SpreadWrite> {
        let mut writes: Vec<&SpreadWrite> = self.writes.iter().collect();
        writes.sort_by_key(|write| write.delays().max());
        writes
    }

    /// Returns true if every writer's location index is below `location_count`.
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
