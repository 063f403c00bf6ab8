//! One case of a scenario with all names resolved. A `Case` is always valid.

mod change_stream;
mod client_keys;
mod coupling;
mod gates;
mod location_groups;
mod metrics;
mod population;
mod sessions;
mod sites;
mod sweep_axis;
mod system_limits;
mod token;
mod trace;
mod traffic;
mod uncertainty;

use std::sync::Arc;

use crate::base::{LocationIx, NamespaceIx, Probability, Span, Time};
use crate::model::cache::{Capacity, LocalSpec, PurgeSpec, TierSpec};
use crate::model::conflicts::{ConflictsSpec, UpdatesSpec};
use crate::model::faults::Fault;
use crate::model::network::Network;
use crate::model::price::Price;
use crate::model::quota::QuotaSpec;
use crate::model::replication::{Capabilities, CatchUp, Placement, Policy};
use crate::model::topology::Location;
use crate::model::workload::{ArrivalProcess, Keys, OpKind};

pub use change_stream::ChangeStream;
pub use client_keys::{KeyMix, PopulationKeys};
pub use gates::{EACH_LOCATION, GateCondition, GateOperator, Objective, Precision, RowSelection};
pub use metrics::key_metrics::{KEY_METRICS, KeyMetric, QuantityKind};
pub use metrics::{
    Better, IgnoredFailures, Independent, METRICS, Metric, MetricName, name_in_tables,
};
pub use population::Population;
pub use sessions::{ReadBack, UserSessions};
pub use sites::{LimitedCaches, ReplacedTable, Site};
pub use sweep_axis::SweepAxis;
pub use system_limits::SystemLimits;
pub use token::{Token, WhenBehind};
pub use trace::{LocationShare, Trace, TraceCounts, TraceCoupling};
pub use traffic::{FlashCrowd, Stream};
pub use uncertainty::{UncertainInput, Uncertainty};

/// One simulated case: a point of a sweep, a variant, or the whole scenario.
#[derive(Clone, Debug)]
pub struct Case {
    /// The values of the swept keys, such as `r=1 w=2`, or the name of the variant; empty without
    /// either.
    pub label: String,
    /// Seed of all random draws.
    pub seed: u64,
    /// Number of independent trials.
    pub trials: u32,
    /// End of the warm-up. Operations that start earlier are not measured.
    pub warmup: Time,
    /// End of the trial. No operation starts at this time or later.
    pub horizon: Time,
    /// All locations that the scenario uses.
    pub locations: Vec<Location>,
    /// Delays between the locations.
    pub network: Arc<Network>,
    /// The namespaces, simulated together.
    pub namespaces: Vec<Namespace>,
    /// The client populations.
    pub populations: Vec<Population>,
    /// Faults, and outages of replicas.
    pub faults: Vec<Fault>,
    /// Maximum number of requests that may wait for servers at once.
    pub max_waiting: u64,
    /// Servers and links of each location; empty without `[site]` tables.
    pub sites: Vec<Option<Site>>,
    /// Capacity of each cache at each location, `None` if unlimited; empty if no capacity is
    /// limited.
    pub capacities: Vec<Option<Capacity>>,
    /// The `[site]` tables without effect at a location.
    pub replaced_tables: Vec<ReplacedTable>,
    /// Conditions that the results must meet.
    pub gates: Vec<GateCondition>,
    /// What `edgelag solve` optimises, if anything.
    pub objective: Option<Objective>,
    /// The case of each trial, if numbers of the scenario are uncertain. The case itself has their
    /// middle values.
    pub uncertainty: Uncertainty,
}

/// Keys with the same placement, replication and caches.
#[derive(Clone, Debug)]
pub struct Namespace {
    /// Its name.
    pub name: String,
    /// When its clients start: before time zero, early enough for its caches to reach their
    /// long-run state.
    pub begins: Time,
    /// Its keys.
    pub catalogue: Keys,
    /// Locations of its replicas.
    pub placement: Placement,
    /// How writes reach the replicas and how reads are answered.
    pub policy: Policy,
    /// Properties of the policy that other parts depend on.
    pub capabilities: Capabilities,
    /// Rules of the local caches in front of the edge caches, if it has any.
    pub local: Option<LocalSpec>,
    /// Rules of the edge caches, if it has any.
    pub edge: Option<TierSpec>,
    /// The upper tier of caches, if it has one.
    pub upper: Option<UpperTier>,
    /// Whether caches serve values that have expired.
    pub serves_expired: bool,
    /// How long a location keeps a list of keys; zero if each list asks the replicas.
    pub list_ttl: Span,
    /// The stream that brings its writes, if clients write to another namespace.
    pub change_stream: Option<ChangeStream>,
    /// How the visibility of its writes is observed.
    pub visibility: VisibilityPlan,
    /// How conflicting writes of a key are resolved.
    pub conflicts: ConflictsSpec,
    /// How replicas that were down catch up.
    pub catch_up: CatchUp,
    /// Request quota; unlimited if `None`.
    pub quota: Option<QuotaSpec>,
    /// How updates (get, change, put) are executed.
    pub updates: UpdatesSpec,
    /// Timeout of a request to the replicas; none if `None`.
    pub timeout: Option<Span>,
    /// Published limits of its system, if known.
    pub limits: Option<SystemLimits>,
    /// Its prices, if the cost is calculated.
    pub price: Option<Price>,
    /// Whether any fault or replica outage affects it.
    pub has_faults: bool,
    /// Whether an operation may end without an answer, for any reason.
    pub may_fail: bool,
}

/// The upper tier of caches.
#[derive(Clone, Debug)]
pub struct UpperTier {
    /// Its caching rules.
    pub rules: TierSpec,
    /// Its locations.
    pub at: Vec<LocationIx>,
    /// For each location of the case, the index in `at` of the upper cache that it uses.
    pub serving: Vec<u16>,
}

/// All caches of one tier of a namespace at one location.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CacheGroup {
    /// The edge caches of a location.
    Edge(LocationIx),
    /// The upper caches, by the index of their location in [`UpperTier::at`].
    Upper(u16),
}

/// How the visibility of writes is observed.
#[derive(Clone, Debug)]
pub struct VisibilityPlan {
    /// Delays between a commit and its probes.
    pub delays: Vec<Span>,
    /// Locations that send probes.
    pub from: Vec<LocationIx>,
    /// Share of the writes that are probed.
    pub probed_share: Probability,
    /// Number of isolated writes per trial, each with one read. If there are any, `t_visibility` is
    /// estimated from them alone.
    pub isolated_writes: u64,
    /// All locations that read. The spread of a followed write is observed there.
    pub readers: Vec<LocationIx>,
    /// Share of the writes that are followed until they have spread.
    pub followed_share: Probability,
    /// Writes that commit later are not followed: the trial would end before they have spread.
    pub follow_until: Time,
}

impl Case {
    /// Starts the clients when those of a case with the same namespaces start. Otherwise a shorter
    /// TTL would omit the first writes, and the others would get lower version numbers.
    #[must_use]
    pub fn starting_like(mut self, other: &Case) -> Case {
        for (namespace, other) in self.namespaces.iter_mut().zip(&other.namespaces) {
            namespace.begins = other.begins;
        }
        self
    }

    /// If writes are simulated before reads, a group of locations with more reads than this is
    /// simulated in order of time, others key by key: keeping all reads would take too much memory.
    pub const MAX_READS_BY_KEY: f64 = (1 << 23) as f64;

    /// Start time of the first clients.
    pub fn begins(&self) -> Time {
        self.namespaces
            .iter()
            .map(|namespace| namespace.begins)
            .min()
            .unwrap_or(Time::ZERO)
    }

    /// How long clients start operations in a trial, including the unreported time before zero.
    pub fn simulated(&self) -> Span {
        self.horizon.since(self.begins())
    }

    /// Locations where a namespace's edge caches store anything: where its clients read, or write
    /// through the cache.
    fn edge_caches(&self, namespace: NamespaceIx) -> Vec<LocationIx> {
        let Some(edge) = &self.namespaces[namespace].edge else {
            return Vec::new();
        };
        let fills = |population: &&Population| {
            let reads = population.mix.share(OpKind::Read) + population.mix.share(OpKind::Update);
            population.namespace == namespace
                && (reads > 0.0 || edge.write_through != Probability::ZERO)
        };
        let filled = self.populations.iter().filter(fills);
        let mut at: Vec<LocationIx> = filled
            .flat_map(|population| population.at.iter().copied())
            .collect();
        at.sort_unstable();
        at.dedup();
        at
    }

    /// The caches of a namespace that its writes purge.
    pub fn purged_caches(&self, namespace: NamespaceIx) -> Vec<CacheGroup> {
        let Namespace { edge, upper, .. } = &self.namespaces[namespace];
        let mut purged = Vec::new();
        if edge.as_ref().is_some_and(|rules| rules.purge.is_some()) {
            purged.extend(
                self.edge_caches(namespace)
                    .into_iter()
                    .map(CacheGroup::Edge),
            );
        }
        if let Some(upper) = upper.as_ref().filter(|upper| upper.rules.purge.is_some()) {
            purged.extend((0..upper.at.len() as u16).map(CacheGroup::Upper));
        }
        purged
    }

    /// Clients in closed loops: when they start the next operation depends on the last answer.
    pub fn closed_loop_clients(&self) -> impl Iterator<Item = &Population> {
        let is_closed = |stream: &Stream| matches!(stream.process, ArrivalProcess::Closed { .. });
        self.populations
            .iter()
            .filter(move |population| population.streams.iter().any(is_closed))
    }

    /// Clients that replay a trace.
    pub fn trace_clients(&self) -> impl Iterator<Item = &Population> {
        self.populations
            .iter()
            .filter(|population| population.trace.is_some())
    }

    /// Whether clients replay reads of a trace at several locations of a group. The trace then
    /// decides which of them comes first at the same instant, so the reads have to be simulated in
    /// its order.
    pub fn replays_at_several(&self, group: &[LocationIx]) -> bool {
        let is_replayed = |stream: &Stream| {
            matches!(stream.process, ArrivalProcess::Replayed(_))
                && stream.reads_per_second() > 0.0
                && group.contains(&stream.location)
        };
        group.len() > 1
            && self
                .trace_clients()
                .any(|clients| clients.streams.iter().any(is_replayed))
    }

    /// The number of a namespace's hottest keys, which are the first ones; 0 if its keys are alike,
    /// or if traces or clients determine their popularity.
    pub fn hot_keys(&self, namespace: NamespaceIx) -> u32 {
        let has_others = self
            .clients(namespace)
            .any(|clients| clients.trace.is_some() || clients.read_keys.is_some());
        if has_others {
            0
        } else {
            self.namespaces[namespace].catalogue.hottest()
        }
    }

    /// Whether committed writes may be lost, because faults destroy disks or backups are promoted.
    pub fn loses_writes(&self) -> bool {
        let promotes = |it: &Namespace| it.has_faults && it.capabilities.promotes();
        self.faults.iter().any(|fault| fault.effect.loses_disk())
            || self.namespaces.iter().any(promotes)
    }

    /// Clients with sessions. Their operations are simulated in order of time across all locations.
    pub fn session_clients(&self) -> impl Iterator<Item = &Population> {
        self.populations
            .iter()
            .filter(|population| population.sessions.is_some())
    }

    /// Expected number of operations of a trial, with isolated writes, but without the operations
    /// of closed loops, whose number depends on latencies.
    pub fn operations(&self) -> f64 {
        let seconds = |population: &Population| {
            self.horizon
                .since(self.namespaces[population.namespace].begins)
                .as_secs_f64()
        };
        let operations = |population: &Population| {
            let open = population.streams.iter();
            let open =
                open.filter(|stream| !matches!(stream.process, ArrivalProcess::Closed { .. }));
            open.map(|stream| stream.per_second).sum::<f64>() * seconds(population)
        };
        let isolated = self
            .namespaces
            .iter()
            .map(|namespace| namespace.visibility.isolated_writes as f64);
        self.populations.iter().map(operations).sum::<f64>() + isolated.sum::<f64>()
    }

    /// Mean reads per second that start at a location, over all populations.
    pub fn reads_at(&self, location: LocationIx) -> f64 {
        let streams = self
            .populations
            .iter()
            .flat_map(|population| &population.streams);
        streams
            .filter(|stream| stream.location == location)
            .map(Stream::reads_per_second)
            .sum()
    }
}

impl CacheGroup {
    /// Location and purge rules of the caches; `None` if writes do not purge them.
    pub fn purge(self, namespace: &Namespace) -> Option<(LocationIx, &PurgeSpec)> {
        match self {
            CacheGroup::Edge(location) => {
                Some((location, namespace.edge.as_ref()?.purge.as_ref()?))
            }
            CacheGroup::Upper(at) => {
                let upper = namespace.upper.as_ref()?;
                Some((upper.at[usize::from(at)], upper.rules.purge.as_ref()?))
            }
        }
    }

    /// Whether reads at a location use these caches.
    pub fn serves(self, namespace: &Namespace, location: LocationIx) -> bool {
        match self {
            CacheGroup::Edge(at) => at == location,
            CacheGroup::Upper(at) => namespace
                .upper
                .as_ref()
                .is_some_and(|upper| upper.serving[location] == at),
        }
    }
}

impl Namespace {
    /// The TTL of its local caches; zero without them.
    pub fn local_ttl(&self) -> Span {
        self.local.map_or(Span::ZERO, |local| local.ttl)
    }

    /// The purge rules of its tiers.
    fn purges(&self) -> impl Iterator<Item = &PurgeSpec> {
        self.tiers().filter_map(|rules| rules.purge.as_ref())
    }

    /// The rules of its edge tier and of its upper tier, if it has them.
    pub fn tiers(&self) -> impl Iterator<Item = &TierSpec> {
        self.edge
            .iter()
            .chain(self.upper.as_ref().map(|upper| &upper.rules))
    }
}

impl VisibilityPlan {
    /// Whether clients or probes read at a location.
    pub fn reads_at(&self, location: LocationIx) -> bool {
        self.readers.contains(&location) || self.from.contains(&location)
    }
}
