//! Geo-partitioning: places each key on a replica near its users.

use edgelag_base::{KeyId, LocationIx, ReplicaIx};

use super::placement::Placement;

/// The Fibonacci hashing multiplier, 2^32 divided by the golden ratio. Even its first few multiples
/// spread evenly across the `u32` range (Knuth, The Art of Computer Programming, volume 3, section
/// 6.4).
const FIBONACCI_MULTIPLIER: u32 = 0x9E37_79B9;

/// The locations that create a namespace's keys.
#[derive(Clone, Debug)]
pub enum KeyOrigins {
    /// Each location owns a contiguous key range. Entries are `(location, key count)` pairs in key
    /// order, and must total at least one key.
    Blocks(Vec<(LocationIx, u32)>),
    /// Locations create keys in proportion to their traffic. Entries are
    /// `(location, operation rate)` pairs, and rates must be finite.
    Anywhere(Vec<(LocationIx, f64)>),
}

/// Maps each key to the replica nearest the location that created it.
#[derive(Clone, Debug)]
pub(super) struct KeyHomes {
    /// Consecutive hash ranges, in ascending order. There is always at least one.
    ranges: Vec<HomeRange>,
    /// A key's hash is its ID times this multiplier, modulo 2^32.
    multiplier: u32,
}

/// A hash range owned by one replica.
#[derive(Clone, Copy, Debug)]
struct HomeRange {
    /// The exclusive upper bound, at most 2^32.
    end: u64,
    replica: ReplicaIx,
}

impl KeyHomes {
    pub(super) fn new(origins: &KeyOrigins, placement: &Placement) -> KeyHomes {
        let mut ranges = Vec::new();
        let mut end = 0;
        let mut add_range = |location: LocationIx, length: u64| {
            end += length;
            let replica = placement.nearest[location][0];
            ranges.push(HomeRange { end, replica });
        };

        let multiplier = match origins {
            KeyOrigins::Blocks(blocks) => {
                for &(location, keys) in blocks {
                    add_range(location, u64::from(keys));
                }
                1
            }
            KeyOrigins::Anywhere(rates) => {
                let total: f64 = rates.iter().map(|(_, rate)| rate).sum();
                for &(location, rate) in rates.iter().filter(|(_, rate)| *rate > 0.0) {
                    add_range(location, (rate / total * f64::from(u32::MAX)) as u64);
                }
                FIBONACCI_MULTIPLIER
            }
        };

        // Placement is irrelevant without traffic, so any replica will do.
        if ranges.is_empty() {
            let replica = ReplicaIx(0);
            ranges.push(HomeRange { end: 1, replica });
        }
        KeyHomes { ranges, multiplier }
    }

    #[inline]
    pub(super) fn replica_for(&self, key: KeyId) -> ReplicaIx {
        let hash = u64::from(key.0.wrapping_mul(self.multiplier));
        let index = self.ranges.partition_point(|range| range.end <= hash);

        // Clamp the index, since rounding can leave a small gap after the last range.
        self.ranges[index.min(self.ranges.len() - 1)].replica
    }

    /// Returns the fraction of keys on each replica, from 0 to 1.
    pub(super) fn key_fractions(&self, replica_count: u16) -> Vec<f64> {
        let total = self.ranges[self.ranges.len() - 1].end as f64;

        let mut fractions = vec![0.0; usize::from(replica_count)];
        let mut start = 0;
        for range in &self.ranges {
            fractions[range.replica] += (range.end - start) as f64 / total;
            start = range.end;
        }
        fractions
    }
}
