//! The recorded history of the replicas: which version each replica stored at each time.
//!
//! If reads cannot affect writes or wait for them, the direct execution runs all writes first and
//! records this history. The reads then look their versions up in it.

use std::sync::Arc;

use edgelag_base::{InitialVersions, KeyId, KeySet, ReplicaIx, Time, Version};

use super::expirations::Expirations;

/// A record that a replica has received a version. Afterward the replica stores that version, or
/// another version that covers it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AppliedVersion {
    /// The key that was written.
    pub key: KeyId,
    /// The replica that received the version.
    pub replica: ReplicaIx,
    /// The version that the replica stores afterward.
    pub held: Version,
    /// From when reads at the replica find `held`.
    pub at: Time,
}

/// A version, and the time from which it was stored.
#[derive(Clone, Copy, Debug)]
struct HeldVersion {
    since: Time,
    version: Version,
}

/// The version that was stored at a time, given all versions of a key in order of time. `None`
/// before the first one.
#[inline]
fn held_at(versions: &[HeldVersion], at: Time) -> Option<Version> {
    let end = versions.partition_point(|entry| entry.since <= at);
    let latest = versions[..end].last()?;
    Some(latest.version)
}

/// The recorded history of all replicas.
#[derive(Debug)]
pub struct VersionHistory {
    initial: InitialVersions,
    /// The keys that were written. Only these keys have entries in `replicas`, where the index of a
    /// key is its rank in this set.
    written_keys: Arc<KeySet>,
    replicas: Vec<ReplicaHistory>,
    expirations: Expirations,
}

impl VersionHistory {
    /// Builds the history of `count` replicas from the initial version of each key and the versions
    /// applied to the `written` keys, in order of time.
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

    /// The version that a replica stored at a time, expired or not.
    #[inline]
    pub(super) fn version_at(&self, replica: ReplicaIx, key: KeyId, at: Time) -> Version {
        if let Some(rank) = self.written_keys.rank(key)
            && let Some(version) = held_at(self.replicas[replica].versions_for_rank(rank), at)
        {
            return version;
        }

        self.initial.get(key)
    }

    /// See [`Replicas::prefetch`](super::Replicas::prefetch).
    #[inline]
    pub(super) fn prefetch(&self, replica: ReplicaIx, key: KeyId) -> u64 {
        let history = &self.replicas[replica];
        let start = history.starts[self.written_keys.rank_or_zero(key)] as usize;
        let first = history.versions.get(start);
        first.map_or(0, |entry| entry.since.ordinal())
    }
}

/// The recorded history of one replica, in two flat lists instead of one list for each key.
#[derive(Debug)]
struct ReplicaHistory {
    /// The versions of the key with rank `r` are `versions[starts[r]..starts[r + 1]]`.
    starts: Vec<u32>,
    /// Grouped by key, and within a key in order of time.
    versions: Vec<HeldVersion>,
}

impl ReplicaHistory {
    /// Groups the versions that one replica has applied by key. The counting sort is stable, so the
    /// versions of each key stay in order of time.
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

    /// The versions of the written key with this rank.
    #[inline]
    fn versions_for_rank(&self, rank: usize) -> &[HeldVersion] {
        let start = self.starts[rank] as usize;
        let end = self.starts[rank + 1] as usize;
        &self.versions[start..end]
    }
}
