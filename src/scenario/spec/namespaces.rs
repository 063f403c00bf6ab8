//! Namespaces as written in a scenario: `[namespace.NAME]`.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, Probability, Spanned};
use edgelag_model::cache::{Tier, TierSpec};
use edgelag_model::case::{SystemLimits, Token};
use edgelag_model::conflicts::{ConflictsSpec, UpdatesSpec};
use edgelag_model::price::PriceSpec;
use edgelag_model::quota::QuotaSpec;
use edgelag_model::replication::{CatchUp, ReplicationSpec};
use edgelag_model::station::{ServiceKind, ServiceSpec, ServiceTable, ServiceTimes};
use edgelag_model::workload::Keys;

use crate::spec::locations::{LocationNames, ReplicasSpec};
use crate::spec::{NO_SPAN, OptionalValue};

/// A set of keys with the same placement, replication and caching.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NamespaceSpec {
    /// The store that holds the keys: a preset such as `"workers-kv"` (see `edgelag list presets`),
    /// or a `.toml` file in the format of a preset. It supplies replicas, replication, caches,
    /// service times, limits and prices. The other keys of the namespace override it.
    pub(crate) system: Option<Spanned<String>>,
    /// The keys; `keys = 40` is short for `keys.count = 40`. Can be omitted if clients replay
    /// traces, which name the keys.
    #[serde(default = "keys_of_traces")]
    #[schemars(with = "Option<Keys>")]
    pub(crate) keys: Spanned<Keys>,
    /// Locations of the replicas: a list, or counts such as `{ Frankfurt = 3, Amsterdam = 2 }`.
    /// Several replicas in one location are its nodes, `Frankfurt.1` and so on, which are a
    /// zone-to-zone round trip (1.55 ms) apart. `"edges"` places a replica at each edge. With
    /// `{ choose = 3, from = […] }`, each combination is a case. With a `system`, a list moves its
    /// nodes and roles as `--regions` does.
    pub(crate) replicas: Spanned<ReplicasSpec>,
    /// Replication policy: how writes reach the replicas, and which replicas serve reads. Required
    /// with several replicas; `single` by default with one.
    pub(crate) replication: Option<Spanned<ReplicationSpec>>,
    /// Service time of reads and writes at a replica, such as `"4ms"`, or a table with a time for
    /// each. None by default.
    pub(crate) service: Option<Spanned<ServiceSpec<ReplicaService>>>,
    /// Machines per replica, 1 to 4,000; default 1. Keys are hashed over them, and each machine has
    /// its own queue. A 12-node cluster with three copies is 3 replicas of 4 machines. Requires
    /// `concurrency`.
    pub(crate) machines: Option<Spanned<u32>>,
    /// Whether the system can split its keys over `machines`; default true. Presets such as
    /// PostgreSQL and etcd set it to false.
    pub(crate) shardable: Option<bool>,
    /// Requests that one machine serves at once (threads, cores, or connections), 1 to 1,000,000.
    /// Requires `service`. Unlimited by default, so that nothing queues.
    pub(crate) concurrency: Option<Spanned<u32>>,
    /// Maximum number of queued requests at each machine. Further requests are rejected. Requires
    /// `concurrency`. Unlimited by default.
    pub(crate) queue: Option<Spanned<u32>>,
    /// Another namespace that feeds this one through a change stream. This namespace is then
    /// read-only for clients.
    pub(crate) source: Option<Spanned<SourceSpec>>,
    /// Caches in front of the replicas; none by default.
    #[serde(default)]
    pub(crate) cache: CacheSpec,
    /// How write visibility is measured.
    #[serde(default)]
    pub(crate) visibility: VisibilitySpec,
    /// Timeout for requests to the replicas, the upper tier, or another location. The default is 5s
    /// if a request can go unanswered (bounded queues, faults that drop messages or stop locations
    /// or replicas, or tokens with `tombstones`), and none otherwise.
    pub(crate) timeout: Option<Spanned<Duration>>,
    /// A shorter timeout for writes to the replicas, as in Cassandra; default `timeout`. The
    /// shorter of the two applies.
    pub(crate) write_timeout: Option<Spanned<Duration>>,
    /// Session token, which keeps users from reading anything older than what they have already
    /// read or written. All clients with `sessions` or `steps` carry it. None by default.
    pub(crate) token: Option<Spanned<Token>>,
    /// Time until a managed service restarts a failed replica on another machine, with all its
    /// data; default never. This cuts `replica-down` faults short, but not the loss of a location.
    pub(crate) restart_after: Option<Duration>,
    /// Default `access` time of clients, such as the hop to a Redis server; none by default. It
    /// doesn't apply behind a cache.
    pub(crate) access: Option<Dist<Duration>>,
    /// How replicas that were down catch up.
    pub(crate) catch_up: Option<Spanned<CatchUp>>,
    /// Limit on accepted requests; none by default.
    pub(crate) quota: Option<Spanned<QuotaSpec>>,
    /// Published limits of the system; none by default. edgelag warns if the scenario exceeds them.
    pub(crate) limits: Option<SystemLimits>,
    /// How conflicting writes of a key are resolved; the last one to arrive wins by default.
    pub(crate) conflicts: Option<Spanned<ConflictsSpec>>,
    /// How read-modify-write updates are executed.
    pub(crate) updates: Option<Spanned<UpdatesSpec>>,
    /// Prices. If they are set, the metric `cost` reports the monthly cost.
    pub(crate) price: Option<Spanned<PriceSpec>>,
}

/// Keys without a count, which the traces of the namespace then determine.
fn keys_of_traces() -> Spanned<Keys> {
    Spanned::new(NO_SPAN, Keys::default())
}

impl NamespaceSpec {
    /// Returns the access time for clients that don't set their own.
    pub(crate) fn default_access(&self) -> Option<&Dist<Duration>> {
        match self.cache.tiers().next() {
            Some(_) => None,
            None => self.access.as_ref(),
        }
    }

    /// `conflicts`, or its default.
    pub(crate) fn conflict_rule(&self) -> ConflictsSpec {
        self.conflicts.value().copied().unwrap_or_default()
    }

    /// Whether replicas merge concurrent writes, so that writes have no single order.
    pub(crate) fn merges_writes(&self) -> bool {
        self.conflict_rule().merges()
    }
}

/// Service times of a replica. Work without a service time takes no time and does not queue.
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

/// Service times of the primary.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PrimaryService {
    /// Time to read a value; by default as at the other replicas.
    read: Option<Dist<Duration>>,
    /// Time to store a write; by default as at the other replicas.
    write: Option<Dist<Duration>>,
}

impl ReplicaService {
    /// The times that differ at the primary.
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

/// A change stream, which copies each write that commits in a source namespace to this one. By
/// default, changes to a key stay in order. A read here is stale if it misses a write that has
/// committed in the source.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SourceSpec {
    /// The name of the source namespace. It must have as many keys as this namespace.
    pub(crate) namespace: Spanned<String>,
    /// Delay from a commit in the source until the change is sent to this namespace; 0s by default.
    /// The distribution is independent of the write rate.
    pub(crate) lag: Option<Dist<Duration>>,
    /// Batching interval for changes. By default, each change is sent immediately.
    #[serde(default)]
    pub(crate) batch: Duration,
    /// Whether changes to a key can arrive out of order. By default, they can't.
    #[serde(default)]
    pub(crate) unordered: bool,
    /// A change that arrives late replaces a newer value. By default, the receiving store compares
    /// versions and ignores it.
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
    /// Edge caches, at each location where clients read.
    pub(crate) edge: Option<Spanned<TierSpec>>,
    /// Upper tier: caches at a few locations, behind the local or edge caches.
    pub(crate) upper: Option<Spanned<TierSpec>>,
    /// How long a location caches the result of a list in `edgelag serve`; by default for the `ttl`
    /// of its edge cache, as in Workers KV, or for its `refresh_every` if that is shorter. With
    /// `0s`, each list queries the replicas; that is the default if there is neither.
    pub(crate) lists: Option<Duration>,
}

impl CacheSpec {
    /// The tiers that exist, in the order in which a read passes them.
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
    /// Delays after a commit at which probes read the write; by default from 0 to twice the TTLs.
    /// Probes are sent if `delays`, `from` or `writes` is set, or if writes cannot be tracked.
    pub(crate) delays: Option<Spanned<Vec<Duration>>>,
    /// Locations that send probes; by default up to 12 of the locations where clients read.
    pub(crate) from: Option<Spanned<LocationNames>>,
    /// Fraction of writes that are probed and tracked. The default keeps the overhead low.
    pub(crate) writes: Option<Probability>,
    /// Number of isolated writes per trial; 0 by default. An isolated write is simulated without
    /// other traffic, with one read from a probing location. If set, `t_visibility` is estimated
    /// from the isolated writes alone.
    pub(crate) isolated_writes: Option<Spanned<u64>>,
}
