//! The interface of a cache: what it would do with a request, and what can happen to it.

use edgelag_base::{Duration, RngStream, Time, Version};

use super::read_response::ReadResponse;

/// What a request asks of a cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LookupMode {
    /// Any value that the cache may serve.
    Any,
    /// A replacement for an entry that the cache in front is refreshing in the background.
    Refresh {
        /// When that entry's value was read from a replica.
        read_at: Time,
    },
}

/// A version in the name that a request asks for, as in `app.3f9c.js`.
#[derive(Clone, Copy, Debug)]
pub struct VersionName {
    /// The oldest version that will do; [`Version::MAX`] if none has been written yet.
    pub version: Version,
    /// The number of the change that writes it, if the name comes from another key of that change.
    pub change: Option<u64>,
}

impl VersionName {
    pub(super) fn matches(self, other: VersionName) -> bool {
        (self.version == other.version && self.version != Version::MAX)
            || (self.change == other.change && self.change.is_some())
    }
}

/// How a cache handles a request. `F` identifies a fetch in progress.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CacheDecision<F> {
    /// What happens to the request.
    pub action: CacheAction<F>,
    /// What the cache serves if a fetch fails now.
    pub on_error: Option<ReadResponse>,
    /// Whether the request changes nothing, so that later requests fare the same without it.
    pub is_passive: bool,
    /// The decision stays the same until just before this time, unless an [`CacheInput`] comes first.
    pub holds_until: Time,
}

impl<F> CacheDecision<F> {
    /// The value that the cache can still serve, on a hit or after an error.
    #[inline]
    pub fn servable_response(&self) -> Option<ReadResponse> {
        self.action.hit().map(|hit| hit.response).or(self.on_error)
    }
}

/// What happens to a request at a cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CacheAction<F> {
    /// The cache responds from its entry.
    Serve(Hit),
    /// The cache responds from its entry, and fetches the key in the background.
    ServeAndRefresh(Hit),
    /// The request waits for a fetch in progress.
    Join(F),
    /// The request waits for a new fetch.
    Fetch {
        /// Whether later requests may wait for it, too.
        is_joinable: bool,
    },
}

impl<F> CacheAction<F> {
    /// The entry that the cache serves, or `None` on a miss.
    #[inline]
    pub fn hit(&self) -> Option<Hit> {
        match *self {
            CacheAction::Serve(hit) | CacheAction::ServeAndRefresh(hit) => Some(hit),
            CacheAction::Join(_) | CacheAction::Fetch { .. } => None,
        }
    }
}

/// An entry that a cache serves.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Hit {
    /// The stored value.
    pub response: ReadResponse,
    /// How much of its TTL is left.
    pub freshness: Freshness,
}

/// How much of an entry's TTL is left. This says nothing about whether its value is stale.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Freshness {
    /// More than `refresh_ahead`.
    Fresh,
    /// Some, but the entry is due for a refresh.
    Expiring,
    /// None. The entry is served while it is revalidated.
    Expired,
}

/// Something that happens to a key in a cache.
#[derive(Clone, Copy, Debug)]
pub enum CacheInput<F> {
    /// A request asks for the key.
    Request,
    /// The cache starts a fetch.
    FetchStarted {
        /// The fetch, if other requests may join it.
        joinable: Option<F>,
    },
    /// A fetch ends.
    Fetched(Fill<F>),
    /// An acknowledged write stores its value on its way through the cache.
    Written {
        /// The written version and the time of the write.
        response: ReadResponse,
        /// Replaces the TTL of the tier.
        ttl: Option<Duration>,
    },
    /// The time of a [`CacheChange::timer`] has come.
    Timer {
        /// False if the trial is over for this key.
        keep_running: bool,
    },
    /// A purge arrives.
    Purged,
    /// The entry has to make room for another.
    Evicted,
}

/// The end of a fetch.
#[derive(Clone, Copy, Debug)]
pub struct Fill<F> {
    /// The fetch. May be `None` if it was not joinable.
    pub fetch: Option<F>,
    /// Its result, which may be a failure.
    pub response: ReadResponse,
    /// The name that it asked for, if the result is too old for it. That is a "not found".
    pub missing_name: Option<VersionName>,
    /// Whether any request is waiting for it.
    pub has_waiters: bool,
    /// Replaces the TTL of the tier.
    pub ttl: Option<Duration>,
    /// If another cache responded: its [`Cache::expiry`](super::Cache::expiry) at that time.
    pub upstream_expiry: Option<Time>,
    /// `None` once the trial has filled its caches.
    pub warm_start: Option<WarmStart>,
}

/// What determines the entry that a cache would start with if it had been running for a long time.
#[derive(Clone, Copy, Debug)]
pub struct WarmStart {
    /// When the cache began to fill.
    pub since: Time,
    /// Requests for the key at this cache, per second.
    pub request_rate: f64,
    /// The interval between those requests, if they follow a schedule.
    pub poll_interval: Option<Duration>,
    /// Draws the remaining TTL.
    pub rng_stream: RngStream,
}

/// The consequences of an [`CacheInput`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CacheChange {
    /// What happened to the entry, if anything.
    pub entry: Option<EntryChange>,
    /// When the caller must apply [`CacheInput::Timer`].
    pub timer: Option<Time>,
    /// The background refresh that the caller must start after [`CacheInput::Timer`].
    pub refresh: Option<LookupMode>,
    /// Whether the result of [`CacheInput::Fetched`] may go to only one of the waiting requests.
    pub is_private: bool,
}

/// What happened to the entry of a key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EntryChange {
    /// A value was stored where requests had been missing.
    Inserted,
    /// A value replaced one that was still being served.
    Replaced,
    /// The entry expired early, but still takes up space.
    Expired,
    /// The key has no entry anymore.
    Removed,
}
