//! The simulator's input: one case from a scenario, with every name resolved to an index. A
//! [`Case`] is fully validated, so the simulator never has to handle scenario errors.
//!
//! This file defines the struct and its general-purpose methods. Topic-specific methods live in
//! submodules such as `incidents`, `flow`, `trace`, and `sample`.

mod change_stream;
mod client_group;
mod closed_loops;
mod constraints;
mod delays;
mod failover;
mod fast_forward;
mod flow;
mod groups;
mod incidents;
mod location_groups;
mod metrics;
mod namespace;
mod peaks;
mod plan;
mod rounds;
mod routing;
mod sample;
mod sampling_blockers;
mod sessions;
mod sharding;
mod shortcuts;
mod sites;
mod slices;
mod sweep_axis;
mod thresholds;
mod time_grid;
mod trace;
mod trial_limits;

use std::ops::Range;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use edgelag_base::{Bandwidth, Duration, LocationIx, NamespaceIx, Probability, Time};

use crate::cache::Capacity;
use crate::faults::Fault;
use crate::network::Network;
use crate::station::StationSpec;
use crate::topology::Location;
use crate::workload::{OpKind, Peak};

pub use change_stream::ChangeStream;
pub use client_group::{ClientGroup, ClientGroupKeys, FlashCrowd, TrafficStream};
pub use closed_loops::ClosedLoops;
pub use constraints::ExecutionConstraints;
pub use delays::Delays;
pub use fast_forward::{FastForward, Plateau};
pub use flow::{Flow, FlowFailure, FlowSession, FlowStep, Item, ItemKey, Requirement, StepRef};
pub use groups::GroupLayout;
pub use incidents::{Incident, IncidentKind, IncidentTiming, Phase, Stage, UnknownPhase};
pub use metrics::{
    Aggregation, EACH_LOCATION, IndependenceUnit, METRICS, MetricDefinition, MetricKey, MetricName,
    OpLabel, Polarity, Prerequisite, Severity, Stat, TestedBy, TimeCoverage, Unit, WRITE_KINDS,
};
pub use namespace::{
    AdjustableSetting, AssumedValues, CacheGroup, Namespace, SystemLimits, UpperTier, Visibility,
};
pub use plan::{Extension, Method, NamespacePlan, ObservationPlan, Plan, Settling};
pub use rounds::Rounds;
pub use sample::{
    Band, ItemStrata, KeyChooser, Load, LossyPurge, QueueBias, QueueImpact, QueueModel, QueueRules,
    QueueSize, Ranking, RareWrites, Resource, SampledNamespace, SampledPeriod, SamplingPlan,
    TypicalWeights, UnmodeledQueue, WeightMeans, occurrence_probability,
};
pub use sampling_blockers::{SamplingBlocker, SamplingDimension};
pub use sessions::{Token, TokenScope, UserSessions, WhenBehind};
pub use sites::{LimitedCaches, LimitedTiers, StationTable};
pub use slices::{SLICES, slice_width};
pub use sweep_axis::SweepAxis;
pub use thresholds::{LocationFilter, MetricSelector, Objective, Operator, Threshold, TimeFilter};
pub use time_grid::{Episode, Segment, SegmentPosition, TimeGrid};
pub use trace::{LocationFraction, Trace, TraceCounts};
pub use trial_limits::TrialLimits;

/// One configuration to simulate: a sweep point, a variant, or the whole scenario.
///
/// The simulator needs a [`Plan`]. Until the planner has made one, `P` holds the scenario's options
/// for it.
#[derive(Clone, Debug)]
pub struct Case<P = Plan> {
    /// The variant name, sweep values (such as `r=1 w=2`), search value, and fault target, joined
    /// by spaces. Empty if none apply.
    pub label: String,
    /// The root seed for all RNG streams.
    pub seed: u64,
    /// How to simulate the case.
    pub plan: P,
    /// Whether trials start with empty caches rather than in steady state.
    pub starts_cold: bool,
    /// All locations that the scenario uses, indexed by [`LocationIx`].
    pub locations: Vec<Location>,
    /// The latency model for messages between locations.
    pub network: Arc<Network>,
    /// The namespaces, indexed by [`NamespaceIx`]. A trial simulates them all together.
    pub namespaces: Vec<Namespace>,
    /// The index behind [`Case::find_namespace`].
    pub namespace_by_name: Arc<FxHashMap<String, NamespaceIx>>,
    /// The client groups across all namespaces, indexed by
    /// [`ClientGroupIx`](edgelag_base::ClientGroupIx).
    pub client_groups: Vec<ClientGroup>,
    /// The scripted user journeys, indexed by [`FlowIx`](edgelag_base::FlowIx).
    pub flows: Vec<Flow>,
    /// The faults to inject.
    pub faults: Vec<Fault>,
    /// Whether a disk failure or a failover to a backup could lose committed writes.
    pub may_lose_writes: bool,
    /// Traffic peaks in chronological order. They never overlap, and each starts before the trial
    /// ends. The planner adds streams for their extra traffic to the client groups.
    pub peaks: Vec<Peak>,
    /// The stations (queues with servers), indexed by [`StationIx`](edgelag_base::StationIx).
    pub stations: Vec<StationSpec>,
    /// Link bandwidth per location, where `None` means unlimited. Empty if all links are unlimited.
    pub bandwidths: Vec<Option<Bandwidth>>,
    /// Per-location cache capacity shared across namespaces, or `None` where nothing is shared.
    /// Empty if no location sets a capacity.
    pub capacities: Vec<Option<Capacity>>,
    /// The SLOs that the results are checked against.
    pub thresholds: Vec<Threshold>,
    /// How to rank the cases that pass their thresholds. All cases in a scenario share one
    /// objective.
    pub objective: Option<Objective>,
    /// The metrics to list at the top of the summary, right after the objective and threshold
    /// metrics.
    pub featured_metrics: Vec<MetricSelector>,
}

impl<P> Case<P> {
    /// Replaces the case's plan.
    pub fn with_plan<Q>(self, plan: Q) -> Case<Q> {
        Case {
            label: self.label,
            seed: self.seed,
            plan,
            starts_cold: self.starts_cold,
            locations: self.locations,
            network: self.network,
            namespaces: self.namespaces,
            namespace_by_name: self.namespace_by_name,
            client_groups: self.client_groups,
            flows: self.flows,
            faults: self.faults,
            may_lose_writes: self.may_lose_writes,
            peaks: self.peaks,
            stations: self.stations,
            bandwidths: self.bandwidths,
            capacities: self.capacities,
            thresholds: self.thresholds,
            objective: self.objective,
            featured_metrics: self.featured_metrics,
        }
    }

    /// Returns a sort key that orders locations by distance from `from`, breaking ties by name.
    pub fn distance_key(&self, from: LocationIx, to: LocationIx) -> (Option<Duration>, &str) {
        (self.network.distance(from, to), &self.locations[to].name)
    }

    /// Iterates over all namespace indices.
    pub fn namespace_indices(&self) -> impl Iterator<Item = NamespaceIx> + use<P> {
        (0..self.namespaces.len()).map(NamespaceIx::from_position)
    }

    /// Iterates over the client groups that use `namespace`.
    pub fn clients(&self, namespace: NamespaceIx) -> impl Iterator<Item = &ClientGroup> + Clone {
        self.namespaces[namespace]
            .client_groups
            .iter()
            .map(|&index| &self.client_groups[index])
    }

    /// Populates [`Case::may_lose_writes`] from the faults and the replication policies.
    pub fn detect_write_loss(&mut self) {
        let loses_disks = self.faults.iter().any(|fault| fault.effect.loses_disk());
        let has_lossy_failover = self
            .namespaces
            .iter()
            .any(|namespace| namespace.has_faults && namespace.policy.failover_loses_writes());

        self.may_lose_writes = loses_disks || has_lossy_failover;
    }
}

impl Case {
    /// Iterates over the faults that affect a namespace, along with their indices in
    /// [`Case::faults`].
    pub fn faults_affecting(&self, index: NamespaceIx) -> impl Iterator<Item = (usize, &Fault)> {
        let orders_by_clock = self.namespaces[index].conflicts.uses_clocks();
        self.faults
            .iter()
            .enumerate()
            .filter(move |(_, fault)| fault.effect.affects_namespace(index, orders_by_clock))
    }

    /// The read count limit for simulating a location group (locations that share upper caches) one
    /// key at a time.
    ///
    /// Key-by-key simulation buffers all of the group's reads, and this limit caps the buffer at
    /// 100 MB. Groups with more reads run in chronological order. The limit applies only when
    /// writes are simulated before reads.
    pub const MAX_READS_BY_KEY: f64 = (1 << 21) as f64;

    /// Returns whether an operation's start time falls within the measurement window.
    #[inline]
    pub fn measures(&self, started_at: Time) -> bool {
        (self.plan.warmup..self.plan.duration).contains(&started_at)
    }

    /// Returns whether a write committed at time `at` is measured. Without a cooldown, commits
    /// after the measurement window count too, since their operations started inside it.
    #[inline]
    pub fn measures_commit(&self, index: NamespaceIx, at: Time) -> bool {
        self.measures(at)
            || (at >= self.plan.duration && self.plan.namespaces[index].cooldown == Duration::ZERO)
    }

    /// Returns when the first clients start.
    pub fn starts_at(&self) -> Time {
        self.plan
            .namespaces
            .iter()
            .map(|namespace| namespace.starts_at)
            .min()
            .unwrap_or(Time::ZERO)
    }

    /// Returns the time range in which a namespace's clients send requests, including warm-up and
    /// cooldown.
    pub fn traffic_times(&self, index: NamespaceIx) -> Range<Time> {
        let namespace = &self.plan.namespaces[index];
        namespace.starts_at..self.plan.duration + namespace.cooldown
    }

    /// Returns when the last clients stop.
    pub fn traffic_end(&self) -> Time {
        let cooldowns = self
            .plan
            .namespaces
            .iter()
            .map(|namespace| namespace.cooldown);
        self.plan.duration + cooldowns.max().unwrap_or_default()
    }

    /// Looks up a namespace by name in constant time.
    pub fn find_namespace(&self, name: &str) -> Option<NamespaceIx> {
        self.namespace_by_name.get(name).copied()
    }

    /// Returns how long clients generate traffic in a trial, including warm-up and cooldown.
    pub fn simulated_span(&self) -> Duration {
        self.traffic_end().since(self.starts_at())
    }

    /// Yields every location that a namespace's messages can reach, possibly with repeats.
    pub fn locations_used_by(&self, index: NamespaceIx) -> impl Iterator<Item = LocationIx> {
        let namespace = &self.namespaces[index];
        let Visibility { from, readers, .. } = &namespace.visibility;
        let observers = from.iter().chain(readers).copied();
        namespace
            .hosts()
            .chain(self.entry_locations(index))
            .chain(observers)
    }

    /// Iterates over the closed-loop client groups, which wait for each response before sending the
    /// next request.
    pub fn closed_loop_clients(&self) -> impl Iterator<Item = &ClientGroup> {
        self.client_groups
            .iter()
            .filter(|client_group| client_group.has_closed_loop())
    }

    /// Iterates over the client groups with sessions. Their operations are simulated in
    /// chronological order across all locations.
    pub fn session_clients(&self) -> impl Iterator<Item = &ClientGroup> {
        self.client_groups
            .iter()
            .filter(|client_group| client_group.sessions.is_some())
    }

    /// Returns the expected operation count per trial. Includes the isolated writes that measure
    /// visibility, but not closed-loop operations, whose count depends on latency.
    pub fn operations(&self) -> f64 {
        let client_operations: f64 = self
            .client_groups
            .iter()
            .map(|client_group| self.open_loop_operations(client_group))
            .sum();
        let isolated_writes: f64 = self
            .namespaces
            .iter()
            .map(|namespace| namespace.visibility.isolated_writes as f64)
            .sum();

        client_operations + isolated_writes
    }

    fn open_loop_operations(&self, client_group: &ClientGroup) -> f64 {
        let times = self.traffic_times(client_group.namespace);

        let mut baseline_rate = 0.0;
        let mut peak_operations = 0.0;
        for stream in &client_group.streams {
            if stream.peak.is_some() {
                peak_operations += stream.per_second * self.plan.duration.as_secs_f64();
            } else if !stream.is_closed_loop() {
                baseline_rate += stream.per_second;
            }
        }
        baseline_rate * times.end.since(times.start).as_secs_f64() + peak_operations
    }

    /// Returns a namespace's mean reads per second at one location.
    pub fn read_rate_at(&self, namespace: NamespaceIx, location: LocationIx) -> f64 {
        self.clients(namespace)
            .flat_map(|client_group| &client_group.streams)
            .filter(|stream| stream.location == location)
            .map(TrafficStream::reads_per_second)
            .sum()
    }

    /// Returns the cache groups that writes to `namespace` purge, in tier order.
    pub fn purged_caches(&self, namespace: NamespaceIx) -> Vec<CacheGroup> {
        let Namespace {
            local, edge, upper, ..
        } = &self.namespaces[namespace];
        let mut purged = Vec::new();

        if let Some(local) = local
            && local.purge.is_some()
        {
            let locations = self.filled_locations(namespace, local.write_through);
            purged.extend(locations.into_iter().map(CacheGroup::Local));
        }

        if let Some(edge) = edge
            && edge.purge.is_some()
        {
            let locations = self.filled_locations(namespace, edge.write_through);
            purged.extend(locations.into_iter().map(CacheGroup::Edge));
        }

        if let Some(upper) = upper
            && upper.rules.purge.is_some()
        {
            purged.extend((0..upper.at.len() as u16).map(CacheGroup::Upper));
        }

        purged
    }

    /// Returns the sorted locations whose local or edge caches can hold entries for `namespace`.
    /// These are the failover standbys and every location where clients read. If `write_through` is
    /// nonzero, locations with write-only clients are included too.
    fn filled_locations(
        &self,
        namespace: NamespaceIx,
        write_through: Probability,
    ) -> Vec<LocationIx> {
        let mut locations = self.namespaces[namespace].standby.clone();
        for client_group in self.clients(namespace) {
            let read_fraction =
                client_group.mix.fraction(OpKind::Read) + client_group.mix.fraction(OpKind::Update);
            if read_fraction > 0.0 || write_through != Probability::ZERO {
                locations.extend_from_slice(&client_group.at);
            }
        }

        locations.sort_unstable();
        locations.dedup();
        locations
    }
}
