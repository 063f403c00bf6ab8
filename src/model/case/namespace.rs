//! A namespace's resolved configuration: keys, replicas, caches, and write visibility measurement.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Bytes, ClientGroupIx, Duration, LocationIx, NamespaceIx, Probability, Rate};

use super::{ChangeStream, GroupLayout, LimitedTiers, StationTable};
use crate::cache::{Lifetimes, PurgeBy, PurgeSpec, Tier, TierSpec};
use crate::conflicts::{ConflictsSpec, UpdatesSpec};
use crate::price::{CostItem, DailyLimits, Price};
use crate::quota::QuotaSpec;
use crate::replication::{CatchUp, Placement, Policy};
use crate::station::Sharding;
use crate::workload::{Keys, OpKind};

/// A set of keys that share a placement, replication policy, and cache tiers.
#[derive(Clone, Debug)]
pub struct Namespace {
    /// The `NAME` in `[namespace.NAME]`.
    pub name: String,
    /// The keyspace, including key popularity and value sizes.
    pub catalog: Keys,
    /// The replica locations.
    pub placement: Placement,
    /// The replication policy, which controls how writes propagate and reads are served.
    pub policy: Policy,
    /// How each replica's keys are split across its machines, indexed by replica.
    pub sharding: Vec<Sharding>,
    /// The replica groups that the keys are divided into.
    pub groups: GroupLayout,
    /// The in-process cache settings, if any.
    pub local: Option<TierSpec>,
    /// The edge cache settings, if any.
    pub edge: Option<TierSpec>,
    /// The optional cache tier between the edge caches and the replicas.
    pub upper: Option<UpperTier>,
    /// How long `edgelag serve` caches a key listing at each location. Zero sends every list
    /// request to the replicas.
    pub list_ttl: Duration,
    /// The change stream that feeds this namespace with another namespace's writes, if any.
    pub change_stream: Option<ChangeStream>,
    /// The namespaces that consume this namespace's change stream, in ascending order.
    pub receivers: Vec<NamespaceIx>,
    /// The stations (server pools) that serve this namespace, indexed by location. Empty if no work
    /// has a service time.
    pub stations: Vec<StationTable>,
    /// The capacity-limited edge and upper caches, indexed by location. Empty if there are none.
    pub limited_tiers: Vec<LimitedTiers>,
    /// Failover targets that host a replica but have no clients of their own, in ascending order.
    pub standby: Vec<LocationIx>,
    /// The client groups that use this namespace, in ascending order.
    pub client_groups: Vec<ClientGroupIx>,
    /// How trials measure write visibility.
    pub visibility: Visibility,
    /// The resolution strategy for conflicting writes to a key.
    pub conflicts: ConflictsSpec,
    /// How replicas catch up after an outage.
    pub catch_up: CatchUp,
    /// The request quota, or `None` if unlimited.
    pub quota: Option<QuotaSpec>,
    /// How read-modify-write updates are executed.
    pub updates: UpdatesSpec,
    /// The timeout for replica requests, if any.
    pub timeout: Option<Duration>,
    /// The timeout for replica writes, if any. Never exceeds `timeout`.
    pub write_timeout: Option<Duration>,
    /// How long a failed replica takes to restart on another machine with its data intact. `None`
    /// disables restarts.
    pub restart_after: Option<Duration>,
    pub assumed: AssumedValues,
    /// The modeled system's published limits, if known.
    pub limits: Option<SystemLimits>,
    /// The pricing model, or `None` if cost isn't calculated.
    pub price: Option<Price>,
    /// Whether any fault or replica outage affects this namespace.
    pub has_faults: bool,
    /// Whether operations can fail for any reason.
    pub may_fail: bool,
}

/// Which of a namespace's values are just a preset's assumption.
#[derive(Clone, Copy, Debug)]
pub struct AssumedValues {
    /// The replicas' concurrency limit.
    pub capacity: bool,
    /// The edge caches' `write_through`.
    pub write_through: bool,
}

impl DailyLimits {
    /// The kinds of request that have a limit. An update is a read and a write.
    pub const KINDS: [OpKind; 3] = [OpKind::Read, OpKind::Write, OpKind::Delete];

    /// Returns the limit on the requests at `position` in [`DailyLimits::KINDS`].
    pub fn at(&self, position: usize) -> u64 {
        [self.reads, self.writes, self.deletes][position]
    }
}

impl Namespace {
    /// Returns the limits of the free plan that the namespace is on, if any.
    pub fn daily_limits(&self) -> Option<&'static DailyLimits> {
        self.price.as_ref()?.daily_limits
    }

    /// Returns true if any cache tier is configured.
    pub fn has_caches(&self) -> bool {
        self.local.is_some() || self.edge.is_some() || self.upper.is_some()
    }

    /// Returns the number of machines per replica.
    pub fn machines(&self) -> u32 {
        self.sharding[0].machines
    }

    /// Iterates over the replica and upper cache locations. May yield duplicates.
    pub fn hosts(&self) -> impl Iterator<Item = LocationIx> {
        let uppers = self.upper.iter().flat_map(|upper| &upper.at);
        self.placement.at.iter().chain(uppers).copied()
    }

    /// Returns true if keys share purge tags. A write then purges other keys too, so a sample must
    /// include every key.
    pub fn purges_by_tag(&self) -> bool {
        let keys = self.catalog.count();
        let mut purges = self.tiers().filter_map(|tier| tier.purge.as_ref());
        purges.any(|purge| matches!(purge.by, PurgeBy::Tags(tags) if (tags as usize) < keys))
    }

    /// Returns true if replicas or caches poll for updates, which enables the `polls` metric.
    pub fn polls(&self) -> bool {
        self.policy.poll_timer().is_some()
            || self
                .tiers()
                .any(|tier| tier.lifetimes().poll_interval.is_some())
    }

    /// Returns the nonzero period of each timer that sends the replicas a burst of requests.
    pub fn burst_periods(&self) -> Vec<Duration> {
        let mut periods = Vec::from_iter(self.polls().then(|| self.policy.sync_interval()));
        periods.extend(self.change_stream.as_ref().map(|stream| stream.batch));
        for tier in self.tiers() {
            periods.extend(tier.refresh_every);
            periods.extend(tier.purge.as_ref().map(|purge| purge.batch));
        }

        periods.retain(|&period| period > Duration::ZERO);
        periods
    }

    /// Returns true if the pricing model charges for replica machines.
    pub fn pays_for_machines(&self) -> bool {
        let price = self.price.as_ref();
        price.is_some_and(|price| price.charges(CostItem::Machines))
    }

    /// Returns the settings that a managed service lets customers change, or `None` if there are no
    /// restrictions.
    pub fn adjustable(&self) -> Option<&[AdjustableSetting]> {
        self.limits.as_ref()?.adjustable.as_deref()
    }

    /// Returns the minimum edge cache TTL that the system allows, or zero if it has no minimum.
    pub fn min_ttl(&self) -> Duration {
        let min_ttl = self.limits.as_ref().and_then(|limits| limits.min_ttl);
        min_ttl.unwrap_or(Duration::ZERO)
    }

    /// Returns the settings for `tier`, or `None` if it isn't configured.
    #[inline]
    pub fn tier(&self, tier: Tier) -> Option<&TierSpec> {
        match tier {
            Tier::Local => self.local.as_ref(),
            Tier::Edge => self.edge.as_ref(),
            Tier::Upper => self.upper.as_ref().map(|upper| &upper.rules),
        }
    }

    /// Iterates over the configured tiers, starting closest to the client.
    pub fn tiers(&self) -> impl DoubleEndedIterator<Item = &TierSpec> {
        Tier::ALL.into_iter().filter_map(|tier| self.tier(tier))
    }

    /// Iterates over each tier's entry lifetimes, starting closest to the client.
    pub fn lifetimes(&self) -> impl DoubleEndedIterator<Item = Lifetimes<'_>> {
        self.tiers().map(TierSpec::lifetimes)
    }

    /// Returns the local tier if one is configured. Otherwise returns the edge tier, even if the
    /// namespace has no caches.
    #[inline]
    pub fn first_tier(&self) -> Tier {
        if self.local.is_some() {
            Tier::Local
        } else {
            Tier::Edge
        }
    }

    /// Returns the local cache settings, falling back to the edge cache settings.
    #[inline]
    pub fn first_tier_spec(&self) -> Option<&TierSpec> {
        self.local.as_ref().or(self.edge.as_ref())
    }

    /// Returns the tier that `tier` fetches from on a miss, or `None` if it fetches from the
    /// replicas.
    #[inline]
    pub fn upstream_tier(&self, tier: Tier) -> Option<Tier> {
        match tier {
            Tier::Local if self.edge.is_some() => Some(Tier::Edge),
            Tier::Local | Tier::Edge if self.upper.is_some() => Some(Tier::Upper),
            _ => None,
        }
    }

    /// Returns the tier that fetches from `tier`, or `None` if `tier` serves clients directly.
    #[inline]
    pub fn downstream_tier(&self, tier: Tier) -> Option<Tier> {
        match tier {
            Tier::Upper if self.edge.is_some() => Some(Tier::Edge),
            Tier::Upper | Tier::Edge if self.local.is_some() => Some(Tier::Local),
            _ => None,
        }
    }
}

/// The cache tier that serves misses from local or edge caches (an origin shield).
#[derive(Clone, Debug)]
pub struct UpperTier {
    /// The cache settings, such as TTLs and purges, shared by every location in the tier.
    pub rules: TierSpec,
    /// The locations that host an upper cache.
    pub at: Vec<LocationIx>,
    /// Maps each location in the case to its upper cache, as an index into `at`.
    pub serving: Vec<u16>,
}

impl UpperTier {
    /// Returns the location of the upper cache that serves `edge`.
    #[inline]
    pub fn location_for(&self, edge: LocationIx) -> LocationIx {
        self.at[usize::from(self.serving[edge])]
    }
}

/// A namespace's caches for a single tier and location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CacheGroup {
    /// The local caches at a location.
    Local(LocationIx),
    /// The edge caches at a location.
    Edge(LocationIx),
    /// The upper caches at a location, given as an index into [`UpperTier::at`].
    Upper(u16),
}

impl CacheGroup {
    /// Returns the `tier` caches hosted at `location`, or `None` if the namespace has none there.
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

    /// Returns the `tier` caches that serve reads from `reader`.
    pub fn serving(namespace: &Namespace, tier: Tier, reader: LocationIx) -> CacheGroup {
        match (tier, &namespace.upper) {
            (Tier::Upper, Some(upper)) => CacheGroup::Upper(upper.serving[reader]),
            (Tier::Local, _) => CacheGroup::Local(reader),
            _ => CacheGroup::Edge(reader),
        }
    }

    /// Returns this group's tier.
    pub const fn tier(self) -> Tier {
        match self {
            CacheGroup::Local(_) => Tier::Local,
            CacheGroup::Edge(_) => Tier::Edge,
            CacheGroup::Upper(_) => Tier::Upper,
        }
    }

    /// Returns this group's location and purge settings, or `None` if writes don't purge it.
    pub fn purge(self, namespace: &Namespace) -> Option<(LocationIx, &PurgeSpec)> {
        let rules = namespace.tier(self.tier())?.purge.as_ref()?;
        let location = match self {
            CacheGroup::Local(location) | CacheGroup::Edge(location) => location,
            CacheGroup::Upper(index) => namespace.upper.as_ref()?.at[usize::from(index)],
        };
        Some((location, rules))
    }

    /// Returns true if reads from `reader` go through these caches.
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

/// Configures how a trial measures time to visibility. None of the three methods affects what
/// clients see:
///
/// - *Probes* read a key at fixed delays after a commit.
/// - *Isolated writes* are extra writes, each paired with a single read.
/// - *Tracked writes* are monitored until no reader location can return an older value.
#[derive(Clone, Debug)]
pub struct Visibility {
    /// The probe delays, measured from the commit, if the scenario lists them.
    pub delays: Option<Vec<Duration>>,
    /// Whether the scenario asks for probes by setting their delays or locations.
    pub wants_probes: bool,
    /// The fraction of writes to probe and to track, if the scenario sets it.
    pub observed_fraction: Option<Probability>,
    /// The locations that send probes.
    pub from: Vec<LocationIx>,
    /// The number of isolated writes per trial. If nonzero, the `t_visibility` estimate uses only
    /// these writes.
    pub isolated_writes: u64,
    /// Every location that issues reads or read-backs. Tracked writes are monitored at these
    /// locations.
    pub readers: Vec<LocationIx>,
}

impl Visibility {
    /// Returns true if clients or probes read at `location`.
    pub(crate) fn reads_at(&self, location: LocationIx) -> bool {
        self.readers.contains(&location) || self.from.contains(&location)
    }
}

/// The published limits of the system behind a namespace. These limits don't affect the simulation.
/// If the scenario exceeds one, edgelag prints a warning and leaves the system unranked in
/// comparisons. Use `quota` for limits that reject requests.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SystemLimits {
    /// Maximum total size of all values, such as `"5MB"`; default unlimited.
    pub data: Option<Bytes>,
    /// Maximum size of a single value; default unlimited.
    pub value: Option<Bytes>,
    /// Maximum number of keys; default unlimited.
    pub keys: Option<u64>,
    /// Minimum number of replica locations; default 1.
    pub min_regions: Option<usize>,
    /// Maximum number of replica locations; default unlimited.
    pub max_regions: Option<usize>,
    /// Maximum number of replicas that vote in elections; default unlimited.
    pub max_voters: Option<u16>,
    /// Maximum combined rate of writes, updates, and deletes across all clients; default unlimited.
    pub writes: Option<Rate>,
    /// Maximum rate of writes to one key; default unlimited. A write counts once per billed `unit`.
    pub writes_per_key: Option<Rate>,
    /// Maximum rate of reads of one key in one region, if there's no cache; default unlimited. A
    /// read counts once per billed `unit`.
    pub reads_per_key: Option<Rate>,
    /// Minimum TTL for edge caches and for the `ttl` column in traces; default none.
    pub min_ttl: Option<Duration>,
    /// Minimum expiration time for a written value (`expires` in clients and traces); default none.
    pub min_expiry: Option<Duration>,
    /// Whether the primary stops waiting for backups when too few respond, as MySQL does after
    /// 10 s; default false. edgelag doesn't model that, so it rejects faults that can trigger it.
    #[serde(default)]
    pub async_fallback: bool,
    /// The settings that a managed service lets customers change, such as `["ttl"]`. `edgelag why`
    /// limits its cache and replica fixes to these settings. By default, everything is adjustable.
    pub(crate) adjustable: Option<Vec<AdjustableSetting>>,
    /// The preset for the same vendor's product with stronger consistency, such as
    /// `"durable-objects"`, which `edgelag why` tries as a fix; default none.
    pub alternative: Option<String>,
    /// Where and when the limits were published.
    pub source: String,
}

/// A setting that a managed service lets customers change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AdjustableSetting {
    /// The edge cache TTL, down to `min_ttl`.
    Ttl,
    /// Other cache settings: the upper tier, negative caching, request coalescing, and serving
    /// expired entries.
    Caching,
    /// Whether and how writes purge the caches.
    Purge,
    /// Which replicas serve a read.
    Reads,
    /// Whether writes wait for additional replicas.
    Writes,
    /// How often replicas pull, gossip, or receive snapshots.
    Interval,
    /// Replica staleness bounds.
    Bounds,
    /// Session tokens.
    Token,
}
