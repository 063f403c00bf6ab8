//! Shards a replica's keys across machines. Each machine has its own queue, so the hottest shard is
//! the bottleneck.
//!
//! Keys are spread evenly, approximating consistent hashing with many virtual nodes. With 4
//! machines, keys 0–3 each land on a different machine, as do keys 4–7. That would always keep the
//! hottest keys apart, which a hash doesn't do, so one key may then move to the hottest key's
//! machine (see [`Sharding::collision`]).

use std::ops::Range;

use edgelag_base::KeyId;

/// How a station's keys are split across machines.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Sharding {
    /// Number of machines (at least 1).
    pub machines: u32,
    pub balance: Balance,
    /// A key that moves to machine 0, so that the hottest key's machine gets its expected load
    /// under random hashing.
    pub collision: Option<KeyId>,
}

/// The load skew across machines, as predicted from the configuration.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Balance {
    /// Load is uniform to within about 1%.
    Even,
    /// Key IDs follow popularity rank, so machine 0 is the busiest and load tends to decrease from
    /// there.
    Ranked,
    /// Hot keys can land on any machine, so finding the busiest one takes a full simulation.
    Scattered,
}

impl Sharding {
    pub const ONE_MACHINE: Sharding = Sharding {
        machines: 1,
        balance: Balance::Even,
        collision: None,
    };

    /// Returns the zero-based index of the machine that owns `key`.
    #[inline]
    pub fn machine_for(self, key: KeyId) -> u32 {
        /// Fibonacci hashing multiplier.
        const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;

        if self.machines == 1 || self.collision == Some(key) {
            return 0;
        }
        if self.balance == Balance::Ranked {
            return key.0 % self.machines;
        }

        // Rotate each block of keys to avoid stride aliasing. Otherwise, a replica that holds only
        // even keys could leave half its machines idle.
        let machines = u64::from(self.machines);
        let hash = u64::from(key.0 / self.machines).wrapping_mul(GOLDEN_RATIO) >> 32;
        let rotation = (hash * machines) >> 32;
        ((u64::from(key.0) + rotation) % machines) as u32
    }

    /// Returns the fraction of `keys` owned by `machines`, normalized so that an even split is 1.
    ///
    /// Both ranges must be nonempty. Always returns 1 unless the balance is [`Balance::Ranked`].
    #[inline]
    pub fn relative_load(self, keys: &Range<u32>, machines: &Range<u32>) -> f64 {
        if self.balance != Balance::Ranked {
            return 1.0;
        }

        let count = machines.end - machines.start;
        let owned_keys_below = |key: u32| {
            key / self.machines * count
                + (key % self.machines)
                    .saturating_sub(machines.start)
                    .min(count)
        };
        let mut owned_keys = owned_keys_below(keys.end) - owned_keys_below(keys.start);
        if let Some(KeyId(moved)) = self.collision
            && keys.contains(&moved)
        {
            owned_keys += u32::from(machines.contains(&0));
            owned_keys -= u32::from(machines.contains(&(moved % self.machines)));
        }

        let fraction = f64::from(owned_keys) / f64::from(keys.end - keys.start);
        fraction * f64::from(self.machines) / f64::from(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relative_load_matches_brute_force_count() {
        let sharding = Sharding {
            machines: 7,
            balance: Balance::Ranked,
            collision: Some(KeyId(3)),
        };
        for keys in [0..1, 3..5, 5..30, 13..100] {
            for machines in [0..1, 2..4, 4..7] {
                let owned_keys = keys
                    .clone()
                    .filter(|&key| machines.contains(&sharding.machine_for(KeyId(key))));
                let expected =
                    7.0 * owned_keys.count() as f64 / (keys.len() * machines.len()) as f64;
                assert!((sharding.relative_load(&keys, &machines) - expected).abs() < 1e-12);
            }
        }
    }

    #[test]
    fn strided_keys_spread_evenly() {
        let sharding = Sharding {
            machines: 6,
            balance: Balance::Even,
            collision: None,
        };
        for stride in 1..=12 {
            let mut counts = [0; 6];
            for nth in 0..6_000 {
                counts[sharding.machine_for(KeyId(nth * stride)) as usize] += 1;
            }
            assert!(
                counts.iter().all(|count| (950..1_050).contains(count)),
                "{stride}: {counts:?}"
            );
        }
    }
}
