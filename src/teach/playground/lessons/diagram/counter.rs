//! Follows a key as a counter to which each update adds one.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::{successors, zip};

use edgelag_base::Version;
use edgelag_sim::TracedKey;

/// The count that each version holds, and the updates that are part of the final count.
#[derive(Default)]
pub(super) struct Counter {
    counts: BTreeMap<Version, u32>,
    kept: BTreeSet<Version>,
}

impl Counter {
    pub(super) fn new(traced: &TracedKey) -> Counter {
        if traced.version_vectors.is_empty() {
            Counter::overwritten(traced)
        } else {
            Counter::merged(&traced.version_vectors)
        }
    }

    /// Each write replaces the count with one more than it read, and the last write wins.
    fn overwritten(traced: &TracedKey) -> Counter {
        let mut last_reads = BTreeMap::new();
        let mut bases = BTreeMap::new();
        for record in &traced.history.records {
            let Some(version) = record.known_version() else {
                continue;
            };
            if !record.is_write() {
                last_reads.insert(record.client, version);
            } else if record.committed_at().is_some() {
                // An update that runs at the key's owner starts from the version before its own.
                let previous = Version::present(version.number() - 1);
                bases.insert(
                    version,
                    *last_reads.get(&record.client).unwrap_or(&previous),
                );
            }
        }

        let mut counter = Counter::default();
        for (&version, &base) in &bases {
            counter.counts.insert(version, counter.count(base) + 1);
        }
        let last = bases.keys().next_back();
        counter.kept = successors(last, |version| bases.get(version))
            .copied()
            .collect();
        counter
    }

    /// A version counts every write in its version vector.
    fn merged(vectors: &BTreeMap<Version, Vec<u32>>) -> Counter {
        let total = |vector: &[u32]| vector.iter().sum::<u32>();
        let last = vectors.values().max_by_key(|vector| total(vector));

        let mut counter = Counter::default();
        for (&version, vector) in vectors {
            counter.counts.insert(version, total(vector));
            if last.is_some_and(|last| zip(vector, last).all(|(own, last)| own <= last)) {
                counter.kept.insert(version);
            }
        }
        counter
    }

    pub(super) fn count(&self, version: Version) -> u32 {
        self.counts.get(&version).copied().unwrap_or(0)
    }

    /// Returns true if the update that wrote `version` is part of the final count.
    pub(super) fn keeps(&self, version: Version) -> bool {
        self.kept.contains(&version)
    }
}
