//! The scenario schema for a cache tier.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, Probability, Spanned, defaults};

use super::capacity::Capacity;
use super::ttl::{Ttl, TtlCap};
use crate::station::{CacheService, ServiceSpec};

/// Cache tier settings. Set at least one of `ttl`, `sliding_ttl`, and `refresh_every`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "they are independent keys of a scenario"
)]
pub struct TierSpec {
    /// Time to live; default `"never"`. An entry is fresh while fill ≤ t < fill + TTL, and hits do
    /// not extend it. Use a distribution to add jitter, so that entries stored together do not
    /// expire together. With `"never"`, an entry lasts until it is purged, refreshed, evicted, or
    /// idle for `sliding_ttl`.
    #[serde(default = "Ttl::omitted")]
    pub ttl: Ttl,
    /// Idle timeout, like `expireAfterAccess` or `max-idle`: removes an entry that has not been
    /// requested for this long. `ttl` still applies. Default none.
    pub sliding_ttl: Option<Duration>,
    /// Whether an entry's TTL is capped at the upstream entry's remaining TTL, as in DNS; default
    /// false.
    #[serde(default)]
    pub ttl_capped: bool,
    /// The TTL limit implied by `ttl_capped`. Set by [`TierSpec::cap_by`].
    #[serde(skip)]
    pub cap: TtlCap,
    /// When the TTL starts counting: when the entry is stored or when its value was read from a
    /// replica; default `fill`.
    #[serde(default)]
    pub ttl_from: TtlFrom,
    /// Negative caching: whether to cache "not found" results; default true.
    #[serde(default = "defaults::yes")]
    pub negative: bool,
    /// TTL for "not found" results; default `ttl`.
    pub negative_ttl: Option<Duration>,
    /// Request coalescing: whether a miss waits on an in-flight fetch for the same key; default
    /// true. If the response is uncacheable, the waiting requests go upstream one at a time.
    #[serde(default = "defaults::yes")]
    pub coalesce: bool,
    /// Refresh-ahead window: a hit this close to expiry triggers a background refresh; default 0s,
    /// no refresh.
    #[serde(default)]
    pub refresh_ahead: Duration,
    /// Polling interval: how often each cache refetches all its entries, even unread ones. Each
    /// cache polls at a random offset. Default none.
    pub refresh_every: Option<Duration>,
    /// How long after expiry an entry can be served while it is refreshed in the background;
    /// default 0s.
    #[serde(default)]
    pub stale_while_revalidate: Duration,
    /// How long after expiry an entry can be served if the fetch fails; default 0s.
    #[serde(default)]
    pub stale_if_error: Duration,
    /// Number of independent caches per location, 1 to 1,000; default 1. Each request picks one at
    /// random. For local caches, this is the process count.
    #[serde(default = "defaults::number::<u16, 1>")]
    pub sub_caches: u16,
    /// Capacity per location, split evenly across its sub-caches. For local caches, this is the
    /// capacity per process. Unlimited by default.
    pub capacity: Option<Spanned<Capacity>>,
    /// Edge and upper caches only: service time for hits and fills. Give one value, such as
    /// `"0.5ms"`, or a table with a time for each. None by default.
    pub service: Option<Spanned<ServiceSpec<CacheService>>>,
    /// Edge and upper caches only: maximum concurrent requests per location, 1 to 1,000,000.
    /// Requires `service`. Unlimited by default. Without a limit, requests never queue.
    pub concurrency: Option<Spanned<u32>>,
    /// Edge and upper caches only: maximum queue length per location. Requests are rejected when
    /// the queue is full. Requires `concurrency`. Unlimited by default.
    pub queue: Option<Spanned<u32>>,
    /// Local and edge caches only: probability that a write populates the cache it passes through;
    /// default 0.
    #[serde(default)]
    pub write_through: Probability,
    /// Invalidation: sends purge messages after each write to remove cached entries; default none.
    pub purge: Option<PurgeSpec>,
    /// Upper caches only: whether an edge cache's background refresh also refreshes the upper entry
    /// when that entry is no newer than the edge's. Default false: the upper cache serves its entry
    /// as long as it is fresh.
    #[serde(default)]
    pub refresh_with_edge: bool,
    /// Upper caches only: the locations that host this tier, or groups such as `"edges"`. Each edge
    /// cache uses the nearest one.
    pub at: Option<Spanned<Vec<Spanned<String>>>>,
}

impl TierSpec {
    /// Derives this tier's TTL cap from the `upstream` tier, if `ttl_capped` is set.
    ///
    /// A value from a write or straight from a replica has no upstream expiry to inherit. The cap
    /// is then how long a new upstream entry would stay fresh if never requested again.
    pub fn cap_by(&mut self, upstream: &TierSpec) {
        if self.ttl_capped {
            self.cap = upstream.lifetimes().downstream_cap;
        }
    }
}

/// When an entry's TTL starts counting.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TtlFrom {
    /// When the entry is stored.
    #[default]
    Fill,
    /// When the value was read from a replica, as with the HTTP `Age` header.
    Origin,
}

/// Cache invalidation settings. When a write commits, its coordinator sends a purge message to
/// every location in the tier.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PurgeSpec {
    /// Purge scope: only the written key, or every key that shares its tag; default `key`. Entries
    /// are purged regardless of their version.
    #[serde(default)]
    pub by: PurgeBy,
    /// Soft purge: whether to mark entries as expired instead of removing them; default false.
    /// `stale_while_revalidate` and `stale_if_error` still apply to those entries.
    #[serde(default)]
    pub soft: bool,
    /// Batching interval, with a random offset in each trial; default 0s, which sends each purge
    /// immediately. A batch is sent as one message per location, so its purges are delayed or lost
    /// together.
    #[serde(default)]
    pub batch: Duration,
    /// Extra delay per message, on top of network latency; default none.
    pub delay: Option<Dist<Duration>>,
    /// Probability that a message is lost; default 0. Losses are independent.
    #[serde(default)]
    pub loss: Probability,
    /// Whether a purge prevents an in-flight fetch from being cached; default false. Requests
    /// waiting on the fetch still get its result (R. Nishtala et al., Scaling Memcache at Facebook,
    /// NSDI 2013, section 3.2.1).
    #[serde(default)]
    pub lease: bool,
    /// Delayed double delete: resends each purge after this long to remove stale values cached in
    /// the meantime; default never. Delay and loss apply to each message independently.
    pub repeat_after: Option<Duration>,
}

impl PurgeSpec {
    /// Returns whether a purge message can be lost (loss probability above 0).
    pub fn may_be_lost(&self) -> bool {
        self.loss != Probability::ZERO
    }

    /// Returns whether each write's purge is lost independently: the loss probability is strictly
    /// between 0 and 1, and purges are neither batched nor repeated.
    pub fn has_independent_loss(&self) -> bool {
        self.may_be_lost()
            && self.may_arrive()
            && self.batch == Duration::ZERO
            && self.repeat_after.is_none()
    }

    /// Returns whether a purge message can be delivered (loss probability below 1).
    pub fn may_arrive(&self) -> bool {
        self.loss != Probability::ONE
    }

    /// Estimates the mean [`PurgeSpec::delay`] in nanoseconds, clamping each delay to `max`.
    pub fn mean_delay(&self, max: Duration) -> f64 {
        self.delay
            .as_ref()
            .map_or(0.0, |delay| delay.clamped_mean(max))
    }
}

/// Which entries a purge invalidates.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PurgeBy {
    /// Purges only the written key.
    #[default]
    Key,
    /// Purges every key that shares the written key's tag. The value is the number of tags, 1 or
    /// more. Tags are assigned round-robin, so the hottest keys get different tags.
    Tags(u32),
}

impl PurgeBy {
    /// Returns the number of purge tags (groups of keys that are purged together). Purging by key
    /// is equivalent to one tag per key.
    pub(super) fn tag_count(self, key_count: usize) -> usize {
        match self {
            PurgeBy::Key => key_count,
            PurgeBy::Tags(tags) => tags as usize,
        }
    }

    /// Iterates over the keys in `0..key_count` that a write to `written_key` invalidates.
    pub(super) fn purged_keys(
        self,
        written_key: KeyId,
        key_count: usize,
    ) -> impl ExactSizeIterator<Item = KeyId> {
        let tags = self.tag_count(key_count);
        let first_with_tag = written_key.index() % tags;
        (first_with_tag..key_count)
            .step_by(tags)
            .map(|key| KeyId(key as u32))
    }
}
