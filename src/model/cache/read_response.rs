//! The results of reads, and the entries that caches store.

use edgelag_base::{Failure, Time, Version};

use super::tier::Tier;

/// The result of a read, and the times at which it left the replica and the caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadResponse {
    /// The version of the key that the read found.
    pub version: Version,
    /// When it was read from a replica.
    pub read_at: Time,
    /// When one cache last answered another with an entry; equal to `read_at` if none did.
    pub relayed_at: Time,
    /// Whether the upper cache served it past its TTL while refreshing it.
    pub past_ttl: bool,
    /// The entry that is to blame, if a cache has answered with the value although it was
    /// overwritten. `None` if the replicas still had it then, too. Caches do not store this.
    pub kept_by: Option<KeptBy>,
    /// Whether the read named a newer version than this one. Set only in the response to a client.
    pub is_name_missing: bool,
    /// Why the read failed, if it did; `version` is then meaningless.
    pub failure: Option<Failure>,
}

/// The kind of cache entry that has kept an overwritten value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum KeptBy {
    /// An entry of this tier within its TTL.
    Fresh(Tier),
    /// An expired entry that is served while it is refreshed.
    Revalidating,
    /// An expired entry that is served because the fetch has failed.
    StaleIfError,
}

impl ReadResponse {
    /// The result of reading a replica at `read_at`, before any cache has seen it.
    pub const fn from_replica(version: Version, read_at: Time) -> ReadResponse {
        ReadResponse {
            version,
            read_at,
            relayed_at: read_at,
            past_ttl: false,
            kept_by: None,
            is_name_missing: false,
            failure: None,
        }
    }

    /// Whether the client gets "not found".
    #[inline]
    pub const fn is_not_found(self) -> bool {
        self.is_name_missing || self.version.is_absent()
    }

    /// A failed read at `now`.
    pub const fn failed(failure: Failure, now: Time) -> ReadResponse {
        ReadResponse {
            failure: Some(failure),
            ..ReadResponse::from_replica(Version::absent(0), now)
        }
    }
}

/// What a cache holds for a key.
#[derive(Clone, Copy, Debug)]
pub struct TierEntry {
    /// The result of the fetch or the write that filled the entry.
    pub response: ReadResponse,
    /// The first instant at which the entry is no longer fresh. It may still be served afterward,
    /// as `stale_while_revalidate` and `stale_if_error` allow.
    pub expires: Time,
}
