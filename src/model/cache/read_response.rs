//! Read responses and the cache entries that store them.

use edgelag_base::{Failure, Time, Version};

use super::tier::Tier;

/// A read's result, with timestamps that trace its path from the replica through the caches.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReadResponse {
    /// The version that the read returned.
    pub version: Version,
    /// When the value was read from a replica.
    pub read_at: Time,
    /// When the value was last passed from one cache to another, or `read_at` if it never was.
    pub relayed_at: Time,
    /// Whether the upper cache served the value from an expired entry.
    pub past_ttl: bool,
    /// The kind of cache entry to blame for serving an overwritten value, if any. `None` if the
    /// replicas were also still stale when the value was served. Caches don't store this field.
    pub kept_by: Option<KeptBy>,
    /// Whether the request was for a versioned name (such as `app.3f9c.js`) that is newer than
    /// `version`. Only set on responses to clients.
    pub is_name_missing: bool,
    /// Why the read failed, if it did. When this is set, `version` is meaningless.
    pub failure: Option<Failure>,
}

/// The kind of cache entry responsible for a stale read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum KeptBy {
    /// An unexpired entry in the given tier.
    Fresh(Tier),
    /// An expired entry served during a background refresh (stale-while-revalidate).
    Revalidating,
    /// An expired entry served because the fetch failed.
    StaleIfError,
}

impl ReadResponse {
    /// Creates a response that came straight from a replica at `read_at`.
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

    /// Returns whether the client sees "not found".
    #[inline]
    pub const fn is_not_found(self) -> bool {
        self.is_name_missing || self.version.is_absent()
    }

    /// Creates a response for a read that failed at `now`.
    pub const fn failed(failure: Failure, now: Time) -> ReadResponse {
        ReadResponse {
            failure: Some(failure),
            ..ReadResponse::from_replica(Version::absent(0), now)
        }
    }
}

/// A cached response and its expiry time.
#[derive(Clone, Copy, Debug)]
pub struct TierEntry {
    /// The response stored by the last fetch or write-through.
    pub response: ReadResponse,
    /// The entry is fresh strictly before this time. After that, `stale_while_revalidate` and
    /// `stale_if_error` may still allow serving it.
    pub expires: Time,
}
