//! Rules of one cache tier, as a scenario specifies them.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, KeyId, Probability, Spanned, defaults};

use super::capacity::Capacity;
use super::ttl::{Ttl, TtlCap};
use crate::station::{CacheService, ServiceSpec};

/// The settings of a cache tier. Set at least one of `ttl`, `sliding_ttl` and `refresh_every`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "they are independent keys of a scenario"
)]
pub struct TierSpec {
    /// Time to live of an entry. An entry is fresh while fill ≤ t < fill + TTL; hits do not extend
    /// it. With a distribution (jitter), each entry draws its own, so that entries stored together
    /// do not expire together. With `"never"`, the default, only a purge, a refresh, an eviction or
    /// `sliding_ttl` ends an entry.
    #[serde(default = "Ttl::omitted")]
    pub ttl: Ttl,
    /// Sliding TTL: an entry is removed after this long without a request, as with
    /// `expireAfterAccess` or `max-idle`. `ttl` still limits its age. Default none.
    pub sliding_ttl: Option<Duration>,
    /// Whether an entry expires no later than the upstream entry it was fetched from,
    /// as in DNS; default false.
    #[serde(default)]
    pub ttl_capped: bool,
    /// What `ttl_capped` allows at most; see [`TierSpec::cap_by`].
    #[serde(skip)]
    pub cap: TtlCap,
    /// Start of the TTL: when the entry is stored (default) or when its value was read from a
    /// replica.
    #[serde(default)]
    pub ttl_from: TtlFrom,
    /// Whether "not found" results are cached; default true.
    #[serde(default = "defaults::yes")]
    pub negative: bool,
    /// TTL of cached "not found" results; default `ttl`.
    pub negative_ttl: Option<Duration>,
    /// Request coalescing: whether a miss joins an in-flight fetch of the same key; default true.
    /// If the response is uncacheable, the waiting requests are fetched one at a time.
    #[serde(default = "defaults::yes")]
    pub coalesce: bool,
    /// Refresh ahead: a hit within this time before expiry fetches the key again in the background;
    /// default 0s, no refresh.
    #[serde(default)]
    pub refresh_ahead: Duration,
    /// Polling: each cache refetches all its entries at this interval, whether or not they are
    /// read. Each cache has its own phase. Default none.
    pub refresh_every: Option<Duration>,
    /// For this long after expiry, an entry is still served while a background fetch refreshes it;
    /// default 0s.
    #[serde(default)]
    pub stale_while_revalidate: Duration,
    /// For this long after expiry, an entry is served if fetching the key fails; default 0s.
    #[serde(default)]
    pub stale_if_error: Duration,
    /// Number of independent caches at each location, 1 to 1,000; default 1. Each request uses a
    /// random one. For local caches, this is the number of processes.
    #[serde(default = "defaults::number::<u16, 1>")]
    pub sub_caches: u16,
    /// Capacity at each location, divided equally among its sub-caches; for local caches, the
    /// capacity of each process. Unlimited by default.
    pub capacity: Option<Spanned<Capacity>>,
    /// Edge and upper caches only: service time of hits and fills, such as `"0.5ms"`, or a table
    /// with a time for each. None by default.
    pub service: Option<Spanned<ServiceSpec<CacheService>>>,
    /// Edge and upper caches only: number of requests that each location serves at the same time,
    /// 1 to 1,000,000. Requires `service`. Unlimited by default, so that nothing queues.
    pub concurrency: Option<Spanned<u32>>,
    /// Edge and upper caches only: maximum number of requests that wait for a server at each
    /// location. Further requests are rejected. Requires `concurrency`. Unlimited by default.
    pub queue: Option<Spanned<u32>>,
    /// Local and edge caches only: probability that a write stores its value in the cache it passes
    /// through; default 0.
    #[serde(default)]
    pub write_through: Probability,
    /// Invalidation: purge messages after writes that remove cached entries; default none.
    pub purge: Option<PurgeSpec>,
    /// Upper caches only: whether a background refresh by an edge cache also refreshes the upper
    /// entry, if that entry is no newer than the edge's entry. Default false: the upper cache
    /// answers from its entry as long as the entry is fresh.
    #[serde(default)]
    pub refresh_with_edge: bool,
    /// Upper caches only: locations of this tier, or groups such as `"edges"`. Each edge cache uses
    /// the nearest one.
    pub at: Option<Spanned<Vec<Spanned<String>>>>,
}

impl TierSpec {
    /// Derives the cap from the tier `behind` this one, if the TTL is capped. Not all values come
    /// from an entry of that tier: some from a write, or straight from the replicas. They last at
    /// most as long as a new entry there would without further requests.
    pub fn cap_by(&mut self, upstream: &TierSpec) {
        if self.ttl_capped {
            self.cap = upstream.lifetimes().downstream_cap;
        }
    }
}

/// Start of an entry's time to live.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TtlFrom {
    /// When the entry is stored.
    #[default]
    Fill,
    /// When the value was read from a replica, as an HTTP `Age` header reports.
    Origin,
}

/// Invalidation messages. When a write commits, its coordinator sends one to each location of the
/// tier.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PurgeSpec {
    /// Which entries a message removes: the entry of the written key (default), or the entries of
    /// all keys with the same tag. The version of an entry does not matter.
    #[serde(default)]
    pub by: PurgeBy,
    /// Soft purge: whether a message marks entries as expired instead of removing them; default
    /// false. They can then be served as `stale_while_revalidate` and `stale_if_error` allow.
    #[serde(default)]
    pub soft: bool,
    /// Batching interval for purges, with a random phase in each trial; default 0s, which sends
    /// each purge immediately. A batch is one message per location, so it is delayed or lost as a
    /// whole.
    #[serde(default)]
    pub batch: Duration,
    /// Delay added to the network delay of each message; default none.
    pub delay: Option<Dist<Duration>>,
    /// Probability that a message is lost, independently of others; default 0.
    #[serde(default)]
    pub loss: Probability,
    /// Whether a message that arrives during a fetch prevents the cache from storing the result;
    /// default false. Requests that wait for the fetch still receive the result (R. Nishtala et
    /// al., Scaling Memcache at Facebook, NSDI 2013, section 3.2.1).
    #[serde(default)]
    pub lease: bool,
    /// Delay before each purge is sent a second time, to remove old values that were fetched in
    /// between; default never. The second message is delayed and lost independently.
    pub repeat_after: Option<Duration>,
}

impl PurgeSpec {
    /// Whether messages can be lost.
    pub fn may_be_lost(&self) -> bool {
        self.loss != Probability::ZERO
    }

    /// Whether some messages are lost and others not, and each is the only one for one write.
    pub fn has_independent_loss(&self) -> bool {
        self.may_be_lost()
            && self.may_arrive()
            && self.batch == Duration::ZERO
            && self.repeat_after.is_none()
    }

    /// Whether any message can reach a cache.
    pub fn may_arrive(&self) -> bool {
        self.loss != Probability::ONE
    }

    /// The mean of [`PurgeSpec::delay`] in nanoseconds, with delays clamped to `max`.
    pub fn mean_delay(&self, max: Duration) -> f64 {
        self.delay
            .as_ref()
            .map_or(0.0, |delay| delay.clamped_mean(max))
    }
}

/// Which entries a message removes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PurgeBy {
    /// The entry of the written key.
    #[default]
    Key,
    /// The entries of all keys that have the same tag as the written key. The value is the number
    /// of tags, 1 or more. Keys are assigned to tags round-robin, so the most popular keys have
    /// different tags.
    Tags(u32),
}

impl PurgeBy {
    /// The number of tags among `key_count` keys. A purge by key behaves as if each key had its own
    /// tag.
    pub(super) fn tag_count(self, key_count: usize) -> usize {
        match self {
            PurgeBy::Key => key_count,
            PurgeBy::Tags(tags) => tags as usize,
        }
    }

    /// The keys, out of `key_count`, that a purge after a write of `written` removes.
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
