//! The cache state machine's interface: lookup decisions, input events, and the resulting state
//! changes.

use edgelag_base::{Duration, RngStream, Time, Version};

use super::read_response::ReadResponse;

/// Specifies which cached values can satisfy a lookup.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LookupMode {
    /// Accepts any servable value.
    Any,
    /// Requests a replacement for an entry that a downstream cache (one closer to the client) is
    /// refreshing in the background.
    Refresh {
        /// The time the downstream entry's value was read from a replica.
        read_at: Time,
    },
}

/// The version requested through a cache-busting name such as `app.3f9c.js`.
#[derive(Clone, Copy, Debug)]
pub struct VersionName {
    /// The minimum acceptable version, or [`Version::MAX`] if it hasn't been written yet.
    pub version: Version,
    /// The ID of the multi-key update that writes this version. Set if the client got the versioned
    /// name from another key in that update, as when a page links to an asset.
    pub change: Option<u64>,
}

impl VersionName {
    pub(super) fn matches(self, other: VersionName) -> bool {
        (self.version == other.version && self.version != Version::MAX)
            || (self.change == other.change && self.change.is_some())
    }
}

/// The result of a cache lookup. `F` identifies an in-flight fetch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CacheDecision<F> {
    /// How the cache handles the request.
    pub action: CacheAction<F>,
    /// The response to fall back on if a fetch fails at lookup time (stale-if-error).
    pub on_error: Option<ReadResponse>,
    /// True if the request leaves the cache unchanged, so skipping it can't affect later requests.
    pub is_passive: bool,
    /// The decision is valid until this time (exclusive) or the next [`CacheInput`], whichever
    /// comes first.
    pub holds_until: Time,
}

impl<F> CacheDecision<F> {
    /// Returns the response the cache can still serve, either as a hit or as an error fallback.
    #[inline]
    pub fn servable_response(&self) -> Option<ReadResponse> {
        self.action.hit().map(|hit| hit.response).or(self.on_error)
    }
}

/// The action a cache takes for a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CacheAction<F> {
    /// Serves the cached entry.
    Serve(Hit),
    /// Serves the cached entry and refreshes it in the background.
    ServeAndRefresh(Hit),
    /// Waits for an in-flight fetch (request coalescing).
    Join(F),
    /// Starts a new fetch and waits for it.
    Fetch {
        /// Whether later requests may coalesce onto this fetch.
        is_joinable: bool,
    },
}

impl<F> CacheAction<F> {
    /// Returns the entry being served, or `None` on a miss.
    #[inline]
    pub fn hit(&self) -> Option<Hit> {
        match *self {
            CacheAction::Serve(hit) | CacheAction::ServeAndRefresh(hit) => Some(hit),
            CacheAction::Join(_) | CacheAction::Fetch { .. } => None,
        }
    }
}

/// The entry served on a cache hit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Hit {
    /// The cached response.
    pub response: ReadResponse,
    /// How close the entry is to expiry.
    pub freshness: ExpiryState,
}

/// How close an entry is to TTL expiry. This is independent of staleness: a fresh entry can hold an
/// outdated value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ExpiryState {
    /// The remaining TTL exceeds `refresh_ahead`.
    Fresh,
    /// The entry hasn't expired but is due for a refresh.
    Expiring,
    /// The entry is served past its TTL (stale-while-revalidate).
    Expired,
}

/// An event that updates a cache's state for one key.
#[derive(Clone, Copy, Debug)]
pub enum CacheInput<F> {
    /// A request for the key arrives.
    Request,
    /// The cache starts a fetch.
    FetchStarted {
        /// The fetch ID, if other requests may coalesce onto it.
        joinable: Option<F>,
    },
    /// A fetch completes or fails.
    Fetched(Fill<F>),
    /// An acknowledged write updates the cache (write-through).
    Written {
        /// The written version and its write time.
        response: ReadResponse,
        /// Overrides the tier's TTL.
        ttl: Option<Duration>,
    },
    /// A timer requested through [`CacheChange::timer`] fires.
    Timer {
        /// Whether to keep refreshing. False once traffic has ended and the cache holds no stale
        /// entry for this key.
        keep_running: bool,
    },
    /// A purge arrives. While the cache is warming up, this describes the key's initial entry.
    Purged(Option<WarmStart>),
    /// The entry is evicted to free capacity.
    Evicted,
}

/// A completed fetch, as delivered to the cache that started it.
#[derive(Clone, Copy, Debug)]
pub struct Fill<F> {
    /// The fetch ID. May be `None` if the fetch wasn't joinable.
    pub fetch: Option<F>,
    /// The upstream response, which may be a failure.
    pub response: ReadResponse,
    /// The requested versioned name (like `app.3f9c.js`), set if the fetch returned an older
    /// version. The cache treats that as "not found".
    pub missing_name: Option<VersionName>,
    /// Whether any request is waiting on the fetch.
    pub has_waiters: bool,
    /// Overrides the tier's TTL.
    pub ttl: Option<Duration>,
    /// The upstream cache's [`Cache::expiry`](super::Cache::expiry) at response time, if a cache
    /// served the fetch.
    pub upstream_expiry: Option<Time>,
    /// Prewarming parameters, or `None` if the caches aren't warming up.
    pub warm_start: Option<WarmStart>,
}

/// Parameters for initializing an entry in steady state, as if the cache had been running for a
/// long time.
#[derive(Clone, Copy, Debug)]
pub struct WarmStart {
    /// The time the cache started filling.
    pub since: Time,
    /// The key's request rate at this cache, per second.
    pub request_rate: f64,
    /// The polling interval, if the key is requested on a fixed schedule.
    pub poll_interval: Option<Duration>,
    /// The random stream for sampling the remaining TTL.
    pub rng_stream: RngStream,
}

/// The result of applying a [`CacheInput`], including any follow-up work for the caller.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CacheChange {
    /// The change to the key's entry, if any.
    pub entry: Option<EntryChange>,
    /// When the caller must apply [`CacheInput::Timer`].
    pub timer: Option<Time>,
    /// The background refresh that the caller must start after [`CacheInput::Timer`].
    pub refresh: Option<LookupMode>,
    /// If true, the [`CacheInput::Fetched`] response can't be shared and may go to only one waiting
    /// request.
    pub is_private: bool,
}

/// A state transition for a key's cache entry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EntryChange {
    /// A value was stored for a key that would otherwise have missed.
    Inserted,
    /// A new value overwrote an entry that could still be served as a hit.
    Replaced,
    /// The entry was expired early but still occupies capacity.
    Expired,
    /// The entry was deleted.
    Removed,
}
