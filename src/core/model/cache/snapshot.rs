//! The results of reads and cache lookups, and the entries that caches store.

use crate::base::{Failure, Time, Version};

/// The result of a read, with the times of its path through the caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Snapshot {
    /// The version.
    pub version: Version,
    /// When it was read from a replica.
    pub read_at: Time,
    /// When it left the upper cache; equal to `read_at` if it was not cached there.
    pub relayed_at: Time,
    /// Whether the upper cache served it past its TTL while refreshing it.
    pub past_ttl: bool,
    /// Whether the edge cache still holds it after a purge has removed it from the upper cache.
    pub outlives_upper: bool,
    /// Why the read failed, if it did; `version` is then meaningless.
    pub failure: Option<Failure>,
}

impl Snapshot {
    /// The result of reading a replica.
    pub const fn of_replica(version: Version, read_at: Time) -> Snapshot {
        let (past_ttl, outlives_upper) = (false, false);
        Snapshot {
            version,
            read_at,
            relayed_at: read_at,
            past_ttl,
            outlives_upper,
            failure: None,
        }
    }

    /// A failed read at `now`.
    pub const fn failed(failure: Failure, now: Time) -> Snapshot {
        Snapshot {
            failure: Some(failure),
            ..Snapshot::of_replica(Version::new(0, true), now)
        }
    }
}

/// The result of a cache lookup.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lookup {
    /// A fresh entry.
    Hit(Snapshot),
    /// A fresh entry that is close to expiry: use it and refresh it in the background.
    HitRefresh(Snapshot),
    /// An expired entry that may still be served: use it and refresh it in the background.
    Revalidate(Snapshot),
    /// No usable entry.
    Miss,
}

impl Lookup {
    /// Whether the lookup found this version or a newer one.
    pub fn has_version(self, version: Version) -> bool {
        match self {
            Lookup::Hit(snapshot) | Lookup::HitRefresh(snapshot) | Lookup::Revalidate(snapshot) => {
                snapshot.version >= version
            }
            Lookup::Miss => false,
        }
    }

    /// Whether the result, if any, was read from a replica after `time`.
    pub fn is_newer_than(self, time: Option<Time>) -> bool {
        match (self, time) {
            (
                Lookup::Hit(snapshot) | Lookup::HitRefresh(snapshot) | Lookup::Revalidate(snapshot),
                Some(time),
            ) => snapshot.read_at > time,
            _ => true,
        }
    }
}

/// A cached value.
#[derive(Clone, Copy, Debug)]
pub struct CacheEntry {
    /// The value.
    pub snapshot: Snapshot,
    /// When the entry expires.
    pub expires: Time,
}
