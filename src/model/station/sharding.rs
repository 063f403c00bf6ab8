//! Shards a replica's keys across machines. Each machine has its own queue, so the hottest shard is
//! the bottleneck.
//!
//! Keys are hashed, which is less even than dealing them out: 1,000 keys on 50 machines put about 31
//! on the fullest. Machines are numbered by their load, so machine 0 is the busiest.

use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use itertools::Itertools;

use edgelag_base::{KeyId, RngStream};

/// How a station's keys are split across machines.
#[derive(Clone, Debug)]
pub struct Sharding {
    /// Number of machines (at least 1).
    pub machines: u32,
    pub balance: Balance,
    /// `None` if there is one machine.
    assignment: Option<Arc<Assignment>>,
}

/// The load skew across machines, as predicted from the configuration.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Balance {
    /// Load is uniform to within about 1%.
    Even,
    /// Machine 0 is the busiest, and load decreases from there.
    Ranked,
    /// Hot keys can land on any machine, so finding the busiest one takes a full simulation.
    Scattered,
}

impl Sharding {
    pub const ONE_MACHINE: Sharding = Sharding {
        machines: 1,
        balance: Balance::Even,
        assignment: None,
    };

    /// Shards the keys in `buckets` across `machines` machines once per hash in `hashes`, with the luck of a bad day:
    /// of many salts, the one whose busiest machine is at the 90th percentile.
    pub(crate) fn unlucky(
        buckets: &[Bucket],
        machines: u32,
        hashes: &[RngStream],
    ) -> Vec<Sharding> {
        /// The percentile of too few salts jumps around from one machine count to the next, which
        /// misleads a search. That is worst where few keys decide the load, and those are quick to hash.
        const SALTS: RangeInclusive<usize> = 100..=1_000;
        /// The keys and counters to go through, if that allows more than the fewest salts.
        const WORK: usize = 1 << 22;

        let deciding = Bucket::head(buckets, machines, Accuracy::CHOICE);
        let work_per_hash: usize = deciding
            .iter()
            .map(|bucket| bucket.keys.len() + machines as usize)
            .sum();
        // Without any deciding keys, all salts tie.
        let affordable = WORK.checked_div(work_per_hash * hashes.len()).unwrap_or(0);
        let salt_count = affordable.clamp(*SALTS.start(), *SALTS.end());

        let highest_load = |salt: u64| {
            let counts = hashes
                .iter()
                .map(|hash| count_keys(hash.substream(salt), machines, deciding));
            counts
                .flat_map(|counts| loads(deciding, &counts, machines))
                .fold(0.0, f64::max)
        };
        let mut salts = (0..salt_count as u64)
            .map(|salt| (highest_load(salt), salt))
            .collect_vec();
        salts.sort_by(|(a, _), (b, _)| a.total_cmp(b));
        let (_, salt) = salts[salt_count * 9 / 10 - 1];

        let counted = Bucket::head(buckets, machines, Accuracy::LOAD);
        let shard = |hash: &RngStream| Sharding {
            machines,
            balance: Balance::Ranked,
            assignment: Some(Arc::new(Assignment::new(
                hash.substream(salt),
                machines,
                counted,
            ))),
        };
        hashes.iter().map(shard).collect()
    }

    /// Returns the zero-based index of the machine that owns `key`.
    #[inline]
    pub fn machine_for(&self, key: KeyId) -> u32 {
        match &self.assignment {
            Some(assignment) => {
                assignment.machine_by_slot[slot_for(assignment.hash, key.0, self.machines)]
            }
            None => 0,
        }
    }

    /// Returns the fraction of `keys` owned by `machines`, normalized so that an even split is 1.
    ///
    /// Both ranges must be nonempty. Always returns 1 unless the balance is [`Balance::Ranked`].
    #[inline]
    pub fn relative_load(&self, keys: &Range<u32>, machines: &Range<u32>) -> f64 {
        let (Some(assignment), Balance::Ranked) = (&self.assignment, self.balance) else {
            return 1.0;
        };

        let even_fraction = machines.len() as f64 / f64::from(self.machines);
        let owned_keys = if keys.len() == 1 {
            f64::from(machines.contains(&self.machine_for(KeyId(keys.start))))
        } else {
            assignment.keys_below(keys.end, machines) - assignment.keys_below(keys.start, machines)
        };
        owned_keys / keys.len() as f64 / even_fraction
    }

    /// Like [`Sharding::relative_load`], but only for those of the `keys` that are on the machines
    /// `among`, and relative to an even split over these. There must be such a key.
    #[inline]
    pub fn relative_load_among(
        &self,
        keys: &Range<u32>,
        machines: &Range<u32>,
        among: &Range<u32>,
    ) -> f64 {
        let load = self.relative_load(keys, machines);
        if among.len() == self.machines as usize {
            return load;
        }
        load / self.relative_load(keys, among)
    }
}

/// One hash of keys to machines, with a count of where it puts the keys that matter for the load.
#[derive(Debug)]
struct Assignment {
    hash: RngStream,
    /// Renumbers the hash's slots by their load.
    machine_by_slot: Vec<u32>,
    /// Ascending key IDs, starting with 0.
    boundaries: Vec<u32>,
    /// `totals[b][m]` is how many keys below `boundaries[b]` are on machines below `m`.
    totals: Vec<Vec<u32>>,
}

impl Assignment {
    fn new(hash: RngStream, machines: u32, buckets: &[Bucket]) -> Assignment {
        let counts = count_keys(hash, machines, buckets);
        let loads = loads(buckets, &counts, machines);
        let mut slots = (0..machines as usize).collect_vec();
        slots.sort_by(|&a, &b| loads[b].total_cmp(&loads[a]));

        let mut machine_by_slot = vec![0; slots.len()];
        for (machine, &slot) in (0..).zip(&slots) {
            machine_by_slot[slot] = machine;
        }

        let mut row = vec![0; slots.len() + 1];
        let mut totals = vec![row.clone()];
        for counts in &counts {
            let mut keys = 0;
            for (total, &slot) in row[1..].iter_mut().zip(&slots) {
                keys += counts[slot];
                *total += keys;
            }
            totals.push(row.clone());
        }

        let ends = buckets.iter().map(|bucket| bucket.keys.end);
        Assignment {
            hash,
            machine_by_slot,
            boundaries: [0].into_iter().chain(ends).collect(),
            totals,
        }
    }

    /// Returns how many keys below `key` are on `machines`. Interpolates between the boundaries, and
    /// assumes an even split past the last one.
    fn keys_below(&self, key: u32, machines: &Range<u32>) -> f64 {
        let total_at = |boundary: usize| {
            let totals = &self.totals[boundary];
            f64::from(totals[machines.end as usize] - totals[machines.start as usize])
        };

        let below = self.boundaries.partition_point(|&start| start <= key) - 1;
        let start = self.boundaries[below];
        let fraction = match self.boundaries.get(below + 1) {
            Some(end) => (total_at(below + 1) - total_at(below)) / f64::from(end - start),
            None => machines.len() as f64 / self.machine_by_slot.len() as f64,
        };
        total_at(below) + fraction * f64::from(key - start)
    }
}

/// Consecutive keys that cause about the same work.
pub(crate) struct Bucket {
    pub(crate) keys: Range<u32>,
    /// The fraction of the work that each key causes.
    pub(crate) per_key: f64,
}

/// Limits how many keys are hashed for a purpose.
#[derive(Clone, Copy)]
struct Accuracy {
    /// The standard deviation that the other keys may add to a machine's load, relative to the mean.
    tolerance: f64,
    max_keys: u32,
}

impl Accuracy {
    /// For comparing salts, which hashes the keys many times.
    const CHOICE: Accuracy = Accuracy {
        tolerance: 0.02,
        max_keys: 1 << 18,
    };
    /// For the load under the chosen salt.
    const LOAD: Accuracy = Accuracy {
        tolerance: 0.003,
        max_keys: 1 << 24,
    };
}

impl Bucket {
    /// Drops the last `buckets`, as far as any hash spreads their requests evenly enough.
    fn head(buckets: &[Bucket], machines: u32, accuracy: Accuracy) -> &[Bucket] {
        let mut variance = 0.0;
        let last_needed = buckets.iter().rposition(|Bucket { keys, per_key }| {
            variance += f64::from(machines) * keys.len() as f64 * per_key * per_key;
            variance > accuracy.tolerance * accuracy.tolerance
        });

        let affordable = buckets.partition_point(|bucket| bucket.keys.end <= accuracy.max_keys);
        &buckets[..last_needed.map_or(0, |last| last + 1).min(affordable)]
    }
}

#[inline]
fn slot_for(hash: RngStream, key: u32, machines: u32) -> usize {
    let bits = hash.substream(key.into()).bits() >> 32;
    ((bits * u64::from(machines)) >> 32) as usize
}

/// Counts the keys in each slot, indexed by bucket and then by slot.
fn count_keys(hash: RngStream, machines: u32, buckets: &[Bucket]) -> Vec<Vec<u32>> {
    let count = |bucket: &Bucket| {
        let mut counts = vec![0; machines as usize];
        for key in bucket.keys.clone() {
            counts[slot_for(hash, key, machines)] += 1;
        }
        counts
    };
    buckets.iter().map(count).collect()
}

/// Returns the fraction of the work that each slot gets from `buckets`.
fn loads(buckets: &[Bucket], counts: &[Vec<u32>], machines: u32) -> Vec<f64> {
    let mut loads = vec![0.0; machines as usize];
    for (bucket, counts) in buckets.iter().zip(counts) {
        for (load, &keys) in loads.iter_mut().zip(counts) {
            *load += bucket.per_key * f64::from(keys);
        }
    }
    loads
}
