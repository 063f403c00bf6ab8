//! Point-in-time lookups of the version stored at each replica.
//!
//! When reads can neither affect nor block on writes, partitioned execution simulates all writes
//! first and records this history. Each read then becomes a lookup.

use std::sync::Arc;

use edgelag_base::{InitialVersions, KeyId, KeySet, ReplicaIx, Time, Version};

use super::expirations::Expirations;

/// A record of a replica receiving a version. The replica ends up with that version or one that
/// supersedes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AppliedVersion {
    /// The key that was written.
    pub key: KeyId,
    /// The replica that received the version.
    pub replica: ReplicaIx,
    /// The replica's resulting version.
    pub held: Version,
    /// The time at which `held` becomes visible to reads at this replica.
    pub at: Time,
}

/// A version and the time at which a replica stored it.
#[derive(Clone, Copy, Debug)]
struct HeldVersion {
    since: Time,
    version: Version,
}

/// Binary-searches a key's chronologically sorted `versions` for the version stored at time `at`.
/// Returns `None` if `at` precedes them all.
#[inline]
fn held_at(versions: &[HeldVersion], at: Time) -> Option<Version> {
    let end = versions.partition_point(|entry| entry.since <= at);
    let latest = versions[..end].last()?;
    Some(latest.version)
}

/// A timeline of stored versions per replica and key.
#[derive(Debug)]
pub struct VersionHistory {
    initial: InitialVersions,
    /// The keys with at least one write. The histories in `replicas` cover only these keys and are
    /// indexed by each key's rank (its position in this set).
    written_keys: Arc<KeySet>,
    replicas: Vec<ReplicaHistory>,
    expirations: Expirations,
}

impl VersionHistory {
    /// Builds the history from each key's initial version and the `applied` records, which must be
    /// in chronological order and refer only to `written_keys`.
    pub fn new(
        replica_count: u16,
        initial: InitialVersions,
        written_keys: Arc<KeySet>,
        applied: &[AppliedVersion],
        expirations: Expirations,
    ) -> VersionHistory {
        let replicas = (0..replica_count)
            .map(|replica| ReplicaHistory::new(ReplicaIx(replica), &written_keys, applied))
            .collect();

        VersionHistory {
            initial,
            written_keys,
            replicas,
            expirations,
        }
    }

    pub(super) fn replica_count(&self) -> u16 {
        self.replicas.len() as u16
    }

    #[inline]
    pub(super) fn expirations(&self) -> &Expirations {
        &self.expirations
    }

    /// Returns the version that `replica` stored at time `at`, ignoring expiration.
    #[inline]
    pub(super) fn version_at(&self, replica: ReplicaIx, key: KeyId, at: Time) -> Version {
        if let Some(rank) = self.written_keys.rank(key)
            && let Some(version) = held_at(self.replicas[replica].versions_for_rank(rank), at)
        {
            return version;
        }

        self.initial.get(key)
    }

    /// Loads the start of the key's history into the CPU cache. See
    /// [`Replicas::prefetch`](super::Replicas::prefetch).
    #[inline]
    pub(super) fn prefetch(&self, replica: ReplicaIx, key: KeyId) -> u64 {
        let history = &self.replicas[replica];
        let start = history.starts[self.written_keys.rank_or_zero(key)] as usize;
        let first = history.versions.get(start);
        first.map_or(0, |entry| entry.since.ordinal())
    }
}

/// One replica's history, in compressed sparse row (CSR) layout to avoid a `Vec` per key.
#[derive(Debug)]
struct ReplicaHistory {
    /// Offsets by key rank: rank `r` maps to `versions[starts[r]..starts[r + 1]]`.
    starts: Vec<u32>,
    /// All versions, sorted by key and then by time.
    versions: Vec<HeldVersion>,
}

impl ReplicaHistory {
    /// Groups `replica`'s records by key with a stable counting sort, which preserves each key's
    /// chronological order.
    fn new(
        replica: ReplicaIx,
        written_keys: &KeySet,
        applied: &[AppliedVersion],
    ) -> ReplicaHistory {
        let records = applied.iter().filter(|record| record.replica == replica);

        let mut starts: Vec<u32> = vec![0; written_keys.count() + 1];
        for record in records.clone() {
            starts[written_keys.rank_below(record.key) + 1] += 1;
        }
        for rank in 1..starts.len() {
            starts[rank] += starts[rank - 1];
        }

        let placeholder = HeldVersion {
            since: Time::ZERO,
            version: Version::absent(0),
        };
        let mut versions = vec![placeholder; starts[written_keys.count()] as usize];
        let mut next_free = starts.clone();
        for record in records {
            let position = &mut next_free[written_keys.rank_below(record.key)];
            versions[*position as usize] = HeldVersion {
                since: record.at,
                version: record.held,
            };
            *position += 1;
        }

        ReplicaHistory { starts, versions }
    }

    #[inline]
    fn versions_for_rank(&self, rank: usize) -> &[HeldVersion] {
        let start = self.starts[rank] as usize;
        let end = self.starts[rank + 1] as usize;
        &self.versions[start..end]
    }
}
