//! A namespace of a case: its keys, replicas and caches, and how its writes are observed.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{
    Bytes, ClientGroupIx, Duration, LocationIx, NamespaceIx, Probability, Rate, Time,
};

use super::{ChangeStream, LimitedTiers, StationTable};
use crate::cache::{Lifetimes, PurgeBy, PurgeSpec, Tier, TierSpec};
use crate::conflicts::{ConflictsSpec, UpdatesSpec};
use crate::price::{CostItem, Price};
use crate::quota::{ExhaustedLimits, QuotaSpec};
use crate::replication::{CatchUp, Placement, Policy};
use crate::workload::Keys;

/// Keys with the same placement, replication and caches.
#[derive(Clone, Debug)]
pub struct Namespace {
    /// The `NAME` of `[namespace.NAME]`.
    pub name: String,
    /// When its clients start: before time zero, early enough for its caches to reach their
    /// long-run state.
    pub starts_at: Time,
    /// The limits of its quota that have no burst left by then.
    pub exhausted: ExhaustedLimits,
    /// How long its clients continue after the measured time, so that the last measured operations
    /// meet the same traffic as all others.
    pub cooldown: Duration,
    /// Its keys, with their popularity and the sizes of their values.
    pub catalog: Keys,
    /// Locations of its replicas.
    pub placement: Placement,
    /// How writes reach the replicas and how reads are answered.
    pub policy: Policy,
    /// Rules of the caches in the processes of the application, if it has any.
    pub local: Option<TierSpec>,
    /// Rules of the edge caches, if it has any.
    pub edge: Option<TierSpec>,
    /// The tier of caches between the edge caches and the replicas, if it has one.
    pub upper: Option<UpperTier>,
    /// How long `serve` caches a list of keys at a location; zero if each list asks the replicas.
    pub list_ttl: Duration,
    /// The stream that brings its writes, if clients write to another namespace.
    pub change_stream: Option<ChangeStream>,
    /// The namespaces whose `change_stream` has this one as its source, ascending.
    pub receivers: Vec<NamespaceIx>,
    /// The stations that do its work at each location; empty if no work takes time.
    pub stations: Vec<StationTable>,
    /// Its edge and upper caches of limited capacity at each location; empty if there are none.
    pub limited_tiers: Vec<LimitedTiers>,
    /// The replica locations without clients to which clients can fail over, ascending.
    pub standby: Vec<LocationIx>,
    /// The populations that use it, ascending.
    pub client_groups: Vec<ClientGroupIx>,
    /// How the visibility of its writes is observed.
    pub visibility: VisibilityPlan,
    /// How conflicting writes of a key are resolved.
    pub conflicts: ConflictsSpec,
    /// How replicas that were down catch up.
    pub catch_up: CatchUp,
    /// Request quota; unlimited if `None`.
    pub quota: Option<QuotaSpec>,
    /// How read-modify-write updates are executed.
    pub updates: UpdatesSpec,
    /// Timeout of a request to the replicas, if there is one.
    pub timeout: Option<Duration>,
    /// Timeout of a write to the replicas, if there is one; not longer than `timeout`.
    pub write_timeout: Option<Duration>,
    /// The time until a failed replica restarts on another machine with all its data, if it does.
    pub restart_after: Option<Duration>,
    /// Whether its replicas' concurrency is only a preset's assumption.
    pub has_assumed_capacity: bool,
    /// Published limits of its system, if known.
    pub limits: Option<SystemLimits>,
    /// Its prices, if the cost is calculated.
    pub price: Option<Price>,
    /// Whether any fault or replica outage affects it.
    pub has_faults: bool,
    /// Whether an operation may end without a response, for any reason.
    pub may_fail: bool,
}

impl Namespace {
    /// Whether it has caches of any tier.
    pub fn has_caches(&self) -> bool {
        self.local.is_some() || self.edge.is_some() || self.upper.is_some()
    }

    /// Yields the locations of its replicas and upper caches, possibly with repeats.
    pub(super) fn hosts(&self) -> impl Iterator<Item = LocationIx> {
        let uppers = self.upper.iter().flat_map(|upper| &upper.at);
        self.placement.at.iter().chain(uppers).copied()
    }

    /// Returns true if a write also purges other keys, so that a sample has to include every key.
    pub fn purges_by_tag(&self) -> bool {
        self.tiers().filter_map(|tier| tier.purge.as_ref()).any(|purge| matches!(purge.by, PurgeBy::Tags(tags) if (tags as usize) < self.catalog.count()))
    }

    /// Whether timers ask its replicas for news. It then has the metric `polls`.
    pub fn polls(&self) -> bool {
        self.policy.poll_timer().is_some()
            || self
                .tiers()
                .any(|tier| tier.lifetimes().poll_interval.is_some())
    }

    /// Whether its bill has the machines of its replicas.
    pub fn pays_for_machines(&self) -> bool {
        let price = self.price.as_ref();
        price.is_some_and(|price| price.charges(CostItem::Machines))
    }

    /// What customers can change, if a vendor runs its store; `None` if everything can be changed.
    pub fn adjustable(&self) -> Option<&[AdjustableSetting]> {
        self.limits.as_ref()?.adjustable.as_deref()
    }

    /// The shortest TTL that its system allows in edge caches; zero without such a limit.
    pub fn min_ttl(&self) -> Duration {
        let min_ttl = self.limits.as_ref().and_then(|limits| limits.min_ttl);
        min_ttl.unwrap_or(Duration::ZERO)
    }

    /// The rules of a tier of its caches; `None` if it has no such tier.
    #[inline]
    pub fn tier(&self, tier: Tier) -> Option<&TierSpec> {
        match tier {
            Tier::Local => self.local.as_ref(),
            Tier::Edge => self.edge.as_ref(),
            Tier::Upper => self.upper.as_ref().map(|upper| &upper.rules),
        }
    }

    /// The rules of all its tiers, in the order in which a read passes them.
    pub fn tiers(&self) -> impl DoubleEndedIterator<Item = &TierSpec> {
        Tier::ALL.into_iter().filter_map(|tier| self.tier(tier))
    }

    /// How long entries live in each of its tiers, in the order in which a read passes them.
    pub fn lifetimes(&self) -> impl DoubleEndedIterator<Item = Lifetimes<'_>> {
        self.tiers().map(TierSpec::lifetimes)
    }

    /// The tier that reads reach first. Without caches this is the edge tier, which has no rules
    /// then.
    #[inline]
    pub fn first_tier(&self) -> Tier {
        if self.local.is_some() {
            Tier::Local
        } else {
            Tier::Edge
        }
    }

    /// The rules of the tier that reads reach first; `None` without caches.
    #[inline]
    pub fn first_tier_spec(&self) -> Option<&TierSpec> {
        self.local.as_ref().or(self.edge.as_ref())
    }

    /// The tier that a tier asks after a miss; `None` if it asks the replicas.
    #[inline]
    pub fn upstream_tier(&self, tier: Tier) -> Option<Tier> {
        match tier {
            Tier::Local if self.edge.is_some() => Some(Tier::Edge),
            Tier::Local | Tier::Edge if self.upper.is_some() => Some(Tier::Upper),
            _ => None,
        }
    }

    /// The tier whose fetches a tier answers; `None` if it answers clients.
    #[inline]
    pub fn downstream_tier(&self, tier: Tier) -> Option<Tier> {
        match tier {
            Tier::Upper if self.edge.is_some() => Some(Tier::Edge),
            Tier::Upper | Tier::Edge if self.local.is_some() => Some(Tier::Local),
            _ => None,
        }
    }
}

/// The caches that local caches or edge caches ask after a miss.
#[derive(Clone, Debug)]
pub struct UpperTier {
    /// TTLs, purges and the like, which are the same at all its locations.
    pub rules: TierSpec,
    /// The locations with an upper cache.
    pub at: Vec<LocationIx>,
    /// For each location of the case, the index in `at` of the upper cache that it uses.
    pub serving: Vec<u16>,
}

impl UpperTier {
    /// The location of the upper cache that the reads of an edge location pass.
    #[inline]
    pub fn location_for(&self, edge: LocationIx) -> LocationIx {
        self.at[usize::from(self.serving[edge])]
    }
}

/// All caches of one tier of a namespace at one location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CacheGroup {
    /// The local caches of a location.
    Local(LocationIx),
    /// The edge caches of a location.
    Edge(LocationIx),
    /// The upper caches, by the index of their location in [`UpperTier::at`].
    Upper(u16),
}

impl CacheGroup {
    /// The caches of a tier that are at a location; `None` if a namespace has none there.
    pub fn at(namespace: &Namespace, tier: Tier, location: LocationIx) -> Option<CacheGroup> {
        namespace.tier(tier)?;
        match tier {
            Tier::Local => Some(CacheGroup::Local(location)),
            Tier::Edge => Some(CacheGroup::Edge(location)),
            Tier::Upper => {
                let upper = namespace.upper.as_ref()?;
                let index = upper.at.iter().position(|&at| at == location)?;
                Some(CacheGroup::Upper(index as u16))
            }
        }
    }

    /// The caches of a tier that the reads of a location pass.
    pub fn serving(namespace: &Namespace, tier: Tier, reader: LocationIx) -> CacheGroup {
        match (tier, &namespace.upper) {
            (Tier::Upper, Some(upper)) => CacheGroup::Upper(upper.serving[reader]),
            (Tier::Local, _) => CacheGroup::Local(reader),
            _ => CacheGroup::Edge(reader),
        }
    }

    /// The tier to which the caches belong.
    pub const fn tier(self) -> Tier {
        match self {
            CacheGroup::Local(_) => Tier::Local,
            CacheGroup::Edge(_) => Tier::Edge,
            CacheGroup::Upper(_) => Tier::Upper,
        }
    }

    /// Location and purge rules of the caches; `None` if writes do not purge them.
    pub fn purge(self, namespace: &Namespace) -> Option<(LocationIx, &PurgeSpec)> {
        let rules = namespace.tier(self.tier())?.purge.as_ref()?;
        let location = match self {
            CacheGroup::Local(location) | CacheGroup::Edge(location) => location,
            CacheGroup::Upper(index) => namespace.upper.as_ref()?.at[usize::from(index)],
        };
        Some((location, rules))
    }

    /// Whether reads at a location use these caches.
    pub fn serves(self, namespace: &Namespace, reader: LocationIx) -> bool {
        match self {
            CacheGroup::Local(location) | CacheGroup::Edge(location) => location == reader,
            CacheGroup::Upper(index) => namespace
                .upper
                .as_ref()
                .is_some_and(|upper| upper.serving[reader] == index),
        }
    }
}

/// How a trial observes when writes become visible. There are three methods, none of which changes
/// what clients see:
///
/// - *Probes* read a key at fixed delays after a commit.
/// - *Isolated writes* are additional writes, each with one read.
/// - *Followed writes* are watched until no location that reads can return an older value.
#[derive(Clone, Debug)]
pub struct VisibilityPlan {
    /// Delays between a commit and its probes.
    pub delays: Vec<Duration>,
    /// Locations that send probes.
    pub from: Vec<LocationIx>,
    /// Share of the writes that are probed.
    pub probed_fraction: Probability,
    /// Number of isolated writes per trial. If there are any, `t_visibility` is estimated from them
    /// alone.
    pub isolated_writes: u64,
    /// All locations that read, or read back. The spread of a followed write is observed there.
    pub readers: Vec<LocationIx>,
    /// Share of the writes that are followed until they have spread.
    pub tracked_fraction: Probability,
    /// Writes that begin later are not shown as examples. Only the quick ones among them spread
    /// within the trial.
    pub examples_until: Time,
}

impl VisibilityPlan {
    /// Whether clients or probes read at a location.
    pub(crate) fn reads_at(&self, location: LocationIx) -> bool {
        self.readers.contains(&location) || self.from.contains(&location)
    }
}

/// Published limits of the system that stores a namespace. They do not change the simulation:
/// edgelag warns if the scenario exceeds them, and comparisons do not rank the system. Limits that
/// reject requests belong to `quota`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SystemLimits {
    /// Maximum total size of all values, such as `"5MB"`; default unlimited.
    pub data: Option<Bytes>,
    /// Maximum size of a value; default unlimited.
    pub value: Option<Bytes>,
    /// Maximum number of keys; default unlimited.
    pub keys: Option<u64>,
    /// Minimum number of locations with replicas; default 1.
    pub min_regions: Option<usize>,
    /// Maximum number of locations with replicas; default unlimited.
    pub max_regions: Option<usize>,
    /// Maximum rate of writes, updates and deletes across all clients; default unlimited.
    pub writes: Option<Rate>,
    /// Minimum TTL of edge caches, and in the `ttl` column of traces; default none.
    pub min_ttl: Option<Duration>,
    /// Minimum time after which a written value expires (`expires` of clients and traces); default
    /// none.
    pub min_expiry: Option<Duration>,
    /// The settings that customers of a hosted service can change, such as `["ttl"]`. `edgelag why`
    /// tries no other changes to its caches and replicas. By default, everything is adjustable.
    pub(crate) adjustable: Option<Vec<AdjustableSetting>>,
    /// The preset for the vendor's more consistent product, such as `"durable-objects"`, which
    /// `edgelag why` tests as a fix; default none.
    pub alternative: Option<String>,
    /// Where the limits are published, and when.
    pub source: String,
}

/// A choice that a service gives its customers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AdjustableSetting {
    /// The TTL of edge caches, down to `min_ttl`.
    Ttl,
    /// Whether reads use the caches at all.
    Bypass,
    /// Other cache settings: the upper tier, "not found", coalescing, and expired entries.
    Caching,
    /// Whether and how writes purge the caches.
    Purge,
    /// Which replicas serve a read.
    Reads,
    /// Whether a write waits for more replicas.
    Writes,
    /// The interval at which replicas pull, gossip or receive snapshots.
    Interval,
    /// Bounds on the staleness of replicas.
    Bounds,
    /// Session tokens.
    Token,
}
