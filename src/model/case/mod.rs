//! One case of a scenario, with all names resolved to indices. A [`Case`] has passed all checks, so
//! simulating it cannot reveal an error in the scenario.
//!
//! This file has the struct and its general methods. The methods for a single topic are in the file
//! of that topic: `shortcuts.rs`, `incidents.rs`, `sites.rs`, `trace.rs`, `change_stream.rs`,
//! `flow.rs`, `peaks.rs`, `renewal.rs`, `sample/`, `trial_limits.rs`.

mod change_stream;
mod client_group;
mod closed_loops;
mod constraints;
mod delays;
mod failover;
mod flow;
mod guarantees;
mod incidents;
mod key_mix;
mod location_groups;
mod metrics;
mod namespace;
mod peaks;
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
mod writes;

use std::ops::Range;
use std::sync::Arc;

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
pub use delays::Delays;
pub use flow::{Flow, FlowFailure, FlowSession, FlowStep, Item, ItemKey, Requirement, StepRef};
pub use guarantees::TailAssumption;
pub use incidents::{Incident, IncidentKind, IncidentTiming, Phase, Stage, UnknownPhase};
pub use key_mix::KeyMix;
pub use metrics::{
    Aggregation, AlertLevel, EACH_LOCATION, IndependenceUnit, METRICS, MetricDefinition, MetricKey,
    MetricName, OpLabel, Polarity, Prerequisite, Stat, TestedBy, TimeCoverage, Unit, WRITE_KINDS,
};
pub use namespace::{
    AdjustableSetting, CacheGroup, Namespace, SystemLimits, UpperTier, VisibilityPlan,
};
pub use rounds::Rounds;
pub use sample::{
    Band, ItemStrata, KeyChooser, Load, LossyPurge, QueueBias, QueueImpact, QueueModel, QueueRules,
    QueueSize, Ranking, RareWrites, Resource, SampledNamespace, SampledPeriod, SamplingObstacle,
    SamplingPlan, TypicalWeights, UnmodeledQueue, WeightMeans, occurrence_probability,
};
pub use sessions::{Token, TokenScope, UserSessions, WhenBehind};
pub use sites::{LimitedCaches, LimitedTiers, StationTable};
pub use slices::{SLICES, slice_width};
pub use sweep_axis::SweepAxis;
pub use thresholds::{LocationFilter, MetricSelector, Objective, Operator, Threshold, TimeFilter};
pub use time_grid::{Episode, Segment, SegmentPosition, TimeGrid};
pub use trace::{LocationFraction, Trace, TraceCounts};
pub use trial_limits::TrialLimits;

/// One simulated case: a point of a sweep, a variant, or the whole scenario.
#[derive(Clone, Debug)]
pub struct Case {
    /// The values of the swept keys, such as `r=1 w=2`, or the name of the variant; empty without
    /// either.
    pub label: String,
    /// Seed of all random draws.
    pub seed: u64,
    /// How many independent trials it gets.
    pub rounds: Rounds,
    /// Until this time, zero or earlier, the caches fill and no request waits for a server or a
    /// link.
    pub queues_start_at: Time,
    /// Whether the trial starts with empty caches instead of a steady state.
    pub starts_cold: bool,
    /// End of the warm-up. Operations that start earlier are not measured.
    pub warmup: Time,
    /// End of the measured time. Traffic continues for each namespace's [`Namespace::cooldown`].
    pub duration: Time,
    /// All locations that the scenario uses, indexed by [`LocationIx`].
    pub locations: Vec<Location>,
    /// Delays between the locations.
    pub network: Arc<Network>,
    /// The namespaces, which are simulated together, indexed by [`NamespaceIx`].
    pub namespaces: Vec<Namespace>,
    /// The clients of all namespaces, indexed by [`ClientGroupIx`](edgelag_base::ClientGroupIx).
    pub client_groups: Vec<ClientGroup>,
    /// The operations that follow one another, indexed by [`FlowIx`](edgelag_base::FlowIx).
    pub flows: Vec<Flow>,
    /// The faults.
    pub faults: Vec<Fault>,
    /// Peaks of traffic, in order of time. They do not overlap, and start before the end of the
    /// trial. The populations already have streams for the operations that they add.
    pub peaks: Vec<Peak>,
    /// The part of the traffic that its trials simulate; all of it if `None`.
    pub sample: Option<Arc<SamplingPlan>>,
    /// What stops a trial.
    pub limits: TrialLimits,
    /// All pools of servers, indexed by [`StationIx`](edgelag_base::StationIx).
    pub stations: Vec<StationSpec>,
    /// Bandwidth of the link of each location, `None` if unlimited; empty if none is limited.
    pub bandwidths: Vec<Option<Bandwidth>>,
    /// Capacity of the caches that the namespaces at each location share, `None` if they share
    /// none; empty if no site has a capacity.
    pub capacities: Vec<Option<Capacity>>,
    /// The limits that the results must meet.
    pub thresholds: Vec<Threshold>,
    /// What ranks the cases that pass their thresholds; the same in all cases of a
    /// scenario.
    pub objective: Option<Objective>,
    /// The metrics that the summary leads with, after those of the objective and the thresholds.
    pub featured_metrics: Vec<MetricSelector>,
}

impl Case {
    /// A key that sorts locations by their distance from `from`, and equally near ones by name.
    pub fn distance_key(&self, from: LocationIx, to: LocationIx) -> (Option<Duration>, &str) {
        (self.network.distance(from, to), &self.locations[to].name)
    }

    /// The faults that affect a namespace, each with its position in [`Case::faults`].
    pub fn faults_affecting(&self, index: NamespaceIx) -> impl Iterator<Item = (usize, &Fault)> {
        let orders_by_clock = self.namespaces[index].conflicts.uses_clocks();
        self.faults
            .iter()
            .enumerate()
            .filter(move |(_, fault)| fault.effect.affects_namespace(index, orders_by_clock))
    }

    /// The greatest number of reads that a group of locations may have to be simulated key by key.
    ///
    /// Going key by key requires all reads of the group in memory, at most 100 MB. A group with
    /// more reads is simulated in order of time. The limit matters only if writes are simulated
    /// before reads.
    pub const MAX_READS_BY_KEY: f64 = (1 << 21) as f64;

    /// Returns true if an operation that starts at this time is measured.
    #[inline]
    pub fn measures(&self, started_at: Time) -> bool {
        (self.warmup..self.duration).contains(&started_at)
    }

    /// Returns true if a write that commits at this time is measured. Without a cooldown, even the
    /// last commit belongs to a measured operation.
    #[inline]
    pub fn measures_commit(&self, index: NamespaceIx, at: Time) -> bool {
        self.measures(at)
            || (at >= self.duration && self.namespaces[index].cooldown == Duration::ZERO)
    }

    /// Start time of the first clients.
    pub fn starts_at(&self) -> Time {
        self.namespaces
            .iter()
            .map(|namespace| namespace.starts_at)
            .min()
            .unwrap_or(Time::ZERO)
    }

    /// Returns when a namespace's clients send requests, from its warm-up through its cooldown.
    pub fn traffic_times(&self, index: NamespaceIx) -> Range<Time> {
        let namespace = &self.namespaces[index];
        namespace.starts_at..self.duration + namespace.cooldown
    }

    /// Returns when the last clients stop.
    pub fn traffic_end(&self) -> Time {
        let cooldowns = self.namespaces.iter().map(|namespace| namespace.cooldown);
        self.duration + cooldowns.max().unwrap_or_default()
    }

    /// The indices of all namespaces.
    pub fn namespace_indices(&self) -> impl Iterator<Item = NamespaceIx> + use<> {
        (0..self.namespaces.len()).map(NamespaceIx::from_position)
    }

    /// How long clients start operations in a trial, including the time that isn't measured.
    pub fn simulated_span(&self) -> Duration {
        self.traffic_end().since(self.starts_at())
    }

    /// The populations that use a namespace.
    pub fn clients(&self, namespace: NamespaceIx) -> impl Iterator<Item = &ClientGroup> + Clone {
        self.namespaces[namespace]
            .client_groups
            .iter()
            .map(|&index| &self.client_groups[index])
    }

    /// Yields every location that a namespace's messages can reach, possibly with repeats.
    pub fn locations_used_by(&self, index: NamespaceIx) -> impl Iterator<Item = LocationIx> {
        let namespace = &self.namespaces[index];
        let VisibilityPlan { from, readers, .. } = &namespace.visibility;
        let observers = from.iter().chain(readers).copied();
        namespace
            .hosts()
            .chain(self.entry_locations(index))
            .chain(observers)
    }

    /// Clients in closed loops: when they start the next operation depends on the last answer.
    pub fn closed_loop_clients(&self) -> impl Iterator<Item = &ClientGroup> {
        self.client_groups
            .iter()
            .filter(|client_group| client_group.has_closed_loop())
    }

    /// Clients with sessions. Their operations are simulated in order of time across all locations.
    pub fn session_clients(&self) -> impl Iterator<Item = &ClientGroup> {
        self.client_groups
            .iter()
            .filter(|client_group| client_group.sessions.is_some())
    }

    /// Expected number of operations of a trial, with isolated writes, but without the operations
    /// of closed loops, whose number depends on latencies.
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
                peak_operations += stream.per_second * self.duration.as_secs_f64();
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

    /// Whether committed writes may be lost, because faults destroy disks or backups are promoted.
    pub fn may_lose_writes(&self) -> bool {
        let loses_disks = self.faults.iter().any(|fault| fault.effect.loses_disk());
        let has_lossy_failover = self
            .namespaces
            .iter()
            .any(|namespace| namespace.has_faults && namespace.policy.failover_loses_writes());

        loses_disks || has_lossy_failover
    }

    /// Whether a namespace is put to a test in which it could lose acknowledged writes: by lost
    /// disks, by a change of its leader, or by clocks. Only then does "none lost" say anything.
    /// Replicas that merge count the updates that they keep instead.
    pub fn tests_for_lost_writes(&self, namespace: &Namespace) -> bool {
        let may_change_leader = namespace.has_faults && namespace.policy.election().is_some();
        let is_tested = self.may_lose_writes() || may_change_leader;

        (is_tested && !namespace.conflicts.merges()) || namespace.conflicts.uses_clocks()
    }

    /// Returns what `lost_writes` means in this case: a rate if only steady causes can lose writes,
    /// and otherwise a count per incident.
    pub fn lost_writes_key(&self) -> MetricKey {
        let can_lose_writes = self
            .namespaces
            .iter()
            .any(|namespace| self.tests_for_lost_writes(namespace));
        if can_lose_writes && !self.has_incidents() {
            MetricKey::LOST_WRITE_RATE
        } else {
            MetricKey::LOST_WRITES
        }
    }

    /// The caches of a namespace that its writes purge, tier by tier.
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

    /// Locations where local or edge caches of a namespace store anything, in ascending order:
    /// where its clients read or write through the cache.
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
