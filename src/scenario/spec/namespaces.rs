//! Schema for namespaces (`[namespace.NAME]`).

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Probability, Spanned};
use edgelag_model::cache::{Tier, TierSpec};
use edgelag_model::case::{SystemLimits, Token};
use edgelag_model::conflicts::{ConflictsSpec, UpdatesSpec};
use edgelag_model::price::PriceSpec;
use edgelag_model::quota::QuotaSpec;
use edgelag_model::replication::{CatchUp, KeyLayout, ReplicationSpec};
use edgelag_model::station::{ServiceKind, ServiceSpec, ServiceTable, ServiceTimes};
use edgelag_model::workload::Keys;

use crate::spec::locations::{LocationNames, ReplicasSpec};
use crate::spec::{NO_SPAN, OptionalValue};

/// A set of keys that share placement, replication, and cache settings.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NamespaceSpec {
    /// The system to model: a preset such as `"workers-kv"` (see `edgelag list presets`), or your
    /// own `.toml` preset file. The preset provides replicas, replication, caches, service times,
    /// limits, and prices. Any other setting in the namespace takes precedence.
    pub(crate) system: Option<Spanned<String>>,
    /// The keyspace; `keys = 40` is short for `keys.count = 40`. Optional if clients replay traces,
    /// because the traces define the keys.
    #[serde(default = "default_keys")]
    #[schemars(with = "Option<Keys>")]
    pub(crate) keys: Spanned<Keys>,
    /// Replica placement: a list of locations, or counts such as
    /// `{ Frankfurt = 3, Amsterdam = 2 }`. Colocated replicas become separate nodes (`Frankfurt.1`
    /// and so on), with a cross-zone round trip of 1.55 ms. `"edges"` places a replica at every
    /// edge. `{ choose = 3, from = […] }` creates one case per combination. If you set `system`, a
    /// list relocates the preset's nodes and roles, like `--regions`.
    pub(crate) replicas: Spanned<ReplicasSpec>,
    /// Replication policy, which determines how writes propagate and which replicas serve reads.
    /// Required for multiple replicas; otherwise `single` by default.
    pub(crate) replication: Option<Spanned<ReplicationSpec>>,
    /// Replica service time: one value for both reads and writes, such as `"4ms"`, or a table that
    /// sets them separately. None by default.
    pub(crate) service: Option<Spanned<ServiceSpec<ReplicaService>>>,
    /// Machines per replica, 1 to 4,000; default 1. Keys are hash-partitioned across the machines,
    /// each with its own queue. Model a 12-node cluster with replication factor 3 as 3 replicas of
    /// 4 machines. Requires `concurrency`, or a fault that takes down some of them.
    pub(crate) machines: Option<Spanned<u32>>,
    /// Where the other copies of a machine's keys are; default `shards`.
    pub(crate) layout: Option<KeyLayout>,
    /// Whether the system can shard keys across `machines`; default true. Presets such as
    /// PostgreSQL and etcd set it to false.
    pub(crate) shardable: Option<bool>,
    /// Maximum concurrent requests per machine (threads, cores, or connections), 1 to 1,000,000.
    /// Requires `service`. Unlimited by default. Without a limit, requests never queue.
    pub(crate) concurrency: Option<Spanned<u32>>,
    /// Maximum queue length per machine. A full queue rejects new requests. Requires `concurrency`.
    /// Unlimited by default.
    pub(crate) queue: Option<Spanned<u32>>,
    /// An upstream namespace that feeds this one through a change stream. Setting it makes this
    /// namespace read-only for clients.
    pub(crate) source: Option<Spanned<SourceSpec>>,
    /// Caches in front of the replicas; none by default.
    #[serde(default)]
    pub(crate) cache: CacheSpec,
    /// How write visibility is measured.
    #[serde(default)]
    pub(crate) visibility: VisibilitySpec,
    /// Timeout for requests to replicas, the upper tier, or another location. The default is 5s if
    /// a request might never get a response, and none otherwise. Responses can go missing with
    /// bounded queues, tokens with `tombstones`, and faults that drop messages or take down
    /// locations or replicas.
    pub(crate) timeout: Option<Spanned<Duration>>,
    /// A separate timeout for replica writes, as in Cassandra; default `timeout`. Writes use
    /// whichever is shorter.
    pub(crate) write_timeout: Option<Spanned<Duration>>,
    /// Session token, which keeps users from reading anything older than what they have already
    /// read or written. All clients with `sessions` or `steps` carry it. None by default.
    pub(crate) token: Option<Spanned<Token>>,
    /// Time until a managed service restarts a failed replica on another machine, with all its
    /// data; default never. This cuts `replica-down` faults short, but not the loss of a location.
    pub(crate) restart_after: Option<Duration>,
    /// Default `access` delay for clients, such as the hop to a Redis server; none by default.
    /// Ignored if the namespace has a cache.
    pub(crate) access: Option<Dist<Duration>>,
    /// How replicas catch up after an outage.
    pub(crate) catch_up: Option<Spanned<CatchUp>>,
    /// Request quota; none by default.
    pub(crate) quota: Option<Spanned<QuotaSpec>>,
    /// The system's documented limits; none by default. edgelag warns if the scenario exceeds them.
    pub(crate) limits: Option<SystemLimits>,
    /// Conflict resolution for writes to the same key; the last write to arrive wins by default.
    pub(crate) conflicts: Option<Spanned<ConflictsSpec>>,
    /// How read-modify-write updates are executed.
    pub(crate) updates: Option<Spanned<UpdatesSpec>>,
    /// Pricing, which enables the monthly `cost` metric.
    pub(crate) price: Option<Spanned<PriceSpec>>,
}

/// Returns the default keyspace, leaving the key count to be inferred from traces.
fn default_keys() -> Spanned<Keys> {
    Spanned::new(NO_SPAN, Keys::default())
}

impl NamespaceSpec {
    /// Returns the `access` delay for clients that don't set their own, or `None` if it is unset or
    /// the namespace has a cache.
    pub(crate) fn default_access(&self) -> Option<&Dist<Duration>> {
        match self.cache.tiers().next() {
            Some(_) => None,
            None => self.access.as_ref(),
        }
    }

    /// Returns the configured conflict resolution rule, or the default rule.
    pub(crate) fn conflict_rule(&self) -> ConflictsSpec {
        self.conflicts.value().copied().unwrap_or_default()
    }

    /// Returns whether replicas merge concurrent writes, in which case writes have no total order.
    pub(crate) fn merges_writes(&self) -> bool {
        self.conflict_rule().merges()
    }
}

/// Replica service times. An operation with no service time completes instantly and never queues.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReplicaService {
    /// Time to read a value; none by default.
    read: Option<Dist<Duration>>,
    /// Time to store a write; none by default.
    write: Option<Dist<Duration>>,
    /// Service time overrides for one replica: the initial primary or leader, or the first replica
    /// if the policy has neither.
    #[serde(default)]
    primary: PrimaryService,
}

/// Service time overrides for the primary.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PrimaryService {
    /// Time to read a value; by default the same as on other replicas.
    read: Option<Dist<Duration>>,
    /// Time to store a write; by default the same as on other replicas.
    write: Option<Dist<Duration>>,
}

impl ReplicaService {
    /// Returns the primary's service time overrides.
    pub(crate) fn primary_times(&self) -> ServiceTimes {
        ServiceTimes::from_fn(|kind| match kind {
            ServiceKind::ReplicaRead => self.primary.read.as_ref(),
            ServiceKind::ReplicaWrite => self.primary.write.as_ref(),
            ServiceKind::Hit | ServiceKind::Fill => None,
        })
    }
}

impl ServiceTable for ReplicaService {
    const KINDS: &[ServiceKind] = &[ServiceKind::ReplicaRead, ServiceKind::ReplicaWrite];

    fn get(&self, kind: ServiceKind) -> Option<&Dist<Duration>> {
        match kind {
            ServiceKind::ReplicaRead => self.read.as_ref(),
            ServiceKind::ReplicaWrite => self.write.as_ref(),
            ServiceKind::Hit | ServiceKind::Fill => None,
        }
    }
}

/// A change stream (change data capture), which copies committed writes from a source namespace
/// into this one. By default, it preserves per-key order. Reads count as stale if they miss a write
/// that the source has committed.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SourceSpec {
    /// The source namespace's name. Both namespaces must have the same key count.
    pub(crate) namespace: Spanned<String>,
    /// Delay between committing a change at the source and sending it to this namespace; 0s by
    /// default. The lag doesn't depend on the write rate.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Batching interval for changes. By default, each change is sent immediately.
    #[serde(default)]
    pub(crate) batch: Duration,
    /// Whether changes to a key can arrive out of order. By default, they can't.
    #[serde(default)]
    pub(crate) unordered: bool,
    /// Whether a late change overwrites a newer value. By default, the destination compares
    /// versions and discards the late change.
    #[serde(default)]
    pub(crate) overwrites: bool,
}

/// Cache tiers; none by default. A read tries the local cache, then the edge cache, then the upper
/// tier.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CacheSpec {
    /// In-process caches, such as Caffeine or a near cache. Hits are instant, use no server, and
    /// are not billed.
    pub(crate) local: Option<Spanned<TierSpec>>,
    /// Edge caches, placed at every location where clients read.
    pub(crate) edge: Option<Spanned<TierSpec>>,
    /// Upper tier: caches at a few locations, behind the local or edge caches.
    pub(crate) upper: Option<Spanned<TierSpec>>,
    /// How long each location caches list results in `edgelag serve`. `0s` sends every list request
    /// to the replicas. The default is the edge cache's `ttl` (as in Workers KV) or
    /// `refresh_every`, whichever is shorter, or `0s` if neither is set.
    pub(crate) lists: Option<Duration>,
}

impl CacheSpec {
    /// Yields the configured tiers in lookup order.
    pub(crate) fn tiers(&self) -> impl Iterator<Item = (Tier, &Spanned<TierSpec>)> {
        let tables = Tier::ALL
            .into_iter()
            .zip([&self.local, &self.edge, &self.upper]);
        tables.filter_map(|(tier, table)| Some((tier, table.as_ref()?)))
    }
}

/// How write visibility is measured.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct VisibilitySpec {
    /// How long after a commit to send each probe read; by default from 0 to twice the TTLs.
    /// edgelag sends probes only if you set `delays`, `from`, or `writes`, or if it cannot track
    /// writes.
    pub(crate) delays: Option<Spanned<Vec<Duration>>>,
    /// Locations that send probes; by default up to 12 of the locations where clients read.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// Fraction of writes to probe and track; by default, few enough to keep the overhead low.
    pub(crate) writes: Option<Probability>,
    /// Number of isolated writes per trial; 0 by default. Each is simulated with no other traffic
    /// and paired with one read from a probe location. If you set this, `t_visibility` is estimated
    /// from isolated writes only.
    pub(crate) isolated_writes: Option<Spanned<u64>>,
}
