//! Which replica has a key, if each key lives near its users.

use edgelag_base::{KeyId, LocationIx, ReplicaIx};

use super::placement::Placement;

/// 2^32 divided by the golden ratio. Its multiples cover the range of `u32` evenly, even the first
/// few (Fibonacci hashing: D. Knuth, The Art of Computer Programming, volume 3, section 6.4).
const FIBONACCI_MULTIPLIER: u32 = 0x9E37_79B9;

/// Where the keys of a namespace are created.
#[derive(Clone, Debug)]
pub enum KeyOrigins {
    /// Each location has a block of consecutive keys. Lists the locations with their numbers of
    /// keys, in the order of the keys; at least one key in all.
    Blocks(Vec<(LocationIx, u32)>),
    /// Any location can create a key. Lists the locations with their finite rates of operations,
    /// and they create keys in proportion to these.
    Anywhere(Vec<(LocationIx, f64)>),
}

/// The replica of each key: the nearest to where the key was created.
#[derive(Clone, Debug)]
pub(super) struct KeyHomes {
    /// Divide the range of `u32`, in ascending order; at least one.
    ranges: Vec<HomeRange>,
    /// A key times this step, modulo 2^32, is its position in the ranges.
    multiplier: u32,
}

/// The positions whose keys one replica has.
#[derive(Clone, Copy, Debug)]
struct HomeRange {
    /// The first position after the range; at most 2^32.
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

        // Without any operations, it does not matter where the keys are.
        if ranges.is_empty() {
            let replica = ReplicaIx(0);
            ranges.push(HomeRange { end: 1, replica });
        }
        KeyHomes { ranges, multiplier }
    }

    /// The replica that has a key.
    #[inline]
    pub(super) fn replica_for(&self, key: KeyId) -> ReplicaIx {
        let hash = u64::from(key.0.wrapping_mul(self.multiplier));
        let index = self.ranges.partition_point(|range| range.end <= hash);

        // Rounding can leave a few positions after the last range.
        self.ranges[index.min(self.ranges.len() - 1)].replica
    }

    /// The share of the keys that each replica has, 0 to 1.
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
