//! Decides which queues, links, and quotas can be modeled accurately under sampling.
//!
//! The sampled queue model assumes independent arrivals, so this module acts as an allowlist.
//! Servers can qualify at any load, links only at a steady load below capacity, and quotas only if
//! they practically never throttle. Any other resource is *unmodeled* unless it has practically no
//! queueing, and the metrics it affects are omitted from the results.
//!
//! Validate a feature with `benches/audit/sampled_vs_full.py` before allowing it here.

use serde::{Deserialize, Serialize};

use edgelag_base::dist::Dist;
use edgelag_base::math::{hypot, pow};
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, RateLimit, StationIx, Time};

use crate::cache::TtlFrom;
use crate::case::constraints::{ExecutionConstraints, NonPoissonCause};
use crate::case::{Case, ClientGroup, MetricKey, Namespace, Stat};
use crate::network::Leg;
use crate::quota::{PartitionLimit, QuotaRequest};
use crate::replication::{KeyLayout, LagStep};
use crate::station::{
    Balance, ServerRole, ServiceKind, Sharding, StationOwner, waiting_probability,
};
use crate::workload::OpKind;

/// A queue counts as uncontended if requests wait with at most this probability. Waits this rare
/// don't show up at p99.9 or below.
const MAX_WAITING_PROBABILITY: f64 = 1e-4;
/// The highest rejection probability we ignore. It's far below `MAX_WAITING_PROBABILITY` because
/// error rate thresholds can be very strict.
const MAX_REJECTION_PROBABILITY: f64 = 1e-9;
/// A safety factor for highly variable service times. We assume that tail queue lengths are at most
/// this many times those under exponential service times.
const MAX_VARIABILITY: f64 = 10.0;

/// The required headroom below capacity, in standard errors of the measured load. Waits scale with
/// 1 / (1 − utilization), and this much headroom keeps noise from inflating the p99 wait by 4% or
/// more.
const HEADROOM_SIGMAS: f64 = 8.0;
/// How far load must exceed capacity to count as overload, in standard errors.
const OVERLOAD_SIGMAS: f64 = 4.0;

/// With a larger relative error in its load, a sample can't bracket the waits near capacity, because
/// even its pessimistic trials must keep that far below it.
const MAX_ERROR_NEAR_CAPACITY: f64 = 0.03;

/// The largest burst we ignore at a link or quota, as a fraction of √concurrency, the typical
/// fluctuation in the number of requests in service.
const NEGLIGIBLE_BURST: f64 = 0.1;
/// The longest negligible queueing delay, as a fraction of the one-way delay between replicas.
const NEGLIGIBLE_WAIT: f64 = 0.03;

/// A capacity-limited resource that requests contend for across keys.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Resource {
    /// A station (server pool) with limited concurrency.
    Servers(StationIx),
    /// A location's bandwidth-limited egress link.
    Link(LocationIx),
    /// One rate limit in a namespace's quota, as applied to the busiest partition.
    Quota(NamespaceIx, PartitionLimit),
}

/// The offered load on a [`Resource`] from the full, unsampled traffic. For a sharded resource,
/// this describes the busiest machine.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    /// The mean number of busy servers, excluding peaks.
    pub busy: f64,
    /// The mean number of busy servers at peak load, or 0 if unknown.
    pub peak_busy: f64,
    /// The size-biased mean service time, E(S²) / E(S), in seconds.
    pub service: f64,
    /// The relative standard error of `busy`.
    pub relative_error: f64,
}

/// How a [`Resource`] is modeled under sampling.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum QueueModel {
    /// Queueing and rejections are rare enough to ignore.
    Uncontended,
    /// Requests see the same queueing delay as under full traffic.
    Busy,
    /// Sampling can't reliably reproduce queueing delays and rejections.
    Unmodeled(UnmodeledQueue),
}

/// A queue, link, or quota whose behavior sampling can't reproduce.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnmodeledQueue {
    /// The resource's display name, such as "the servers of Frankfurt".
    pub name: String,
    /// The cause, phrased to follow `name` in a message, such as "with hedged reads".
    pub reason: String,
    /// Which results the queue may distort.
    pub reach: QueueImpact,
}

/// How much an [`UnmodeledQueue`] can distort results, ordered from least to most severe.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum QueueImpact {
    /// The queue affects when requests are served, and thus what they return, but not request
    /// counts.
    Timing,
    /// The queue affects both timing and request counts, through retries, hedges, rejections, or a
    /// long backlog.
    Traffic,
    /// The queue grows without bound, which affects everything except utilization.
    Overload,
}

impl UnmodeledQueue {
    /// Returns true if this queue makes the sampled value of `metric` unreliable.
    pub fn affects(&self, metric: MetricKey) -> bool {
        // In overload, utilization is demand over capacity, which needs no queue model.
        if self.reach == QueueImpact::Overload && metric == MetricKey::UTILIZATION {
            return false;
        }

        self.reach != QueueImpact::Timing
            || !metric.definition().counts_traffic
            || metric.stat == Stat::Max
    }
}

/// The service and queueing capacity of a [`Resource`].
#[derive(Clone, Copy, Debug)]
pub struct QueueSize<'a> {
    pub sharding: &'a Sharding,
    /// The maximum number of requests in service per machine.
    pub concurrency: f64,
    /// The maximum queue length per machine, or `None` if unbounded.
    pub slots: Option<u32>,
}

impl QueueSize<'_> {
    pub fn total_concurrency(self) -> f64 {
        self.concurrency * f64::from(self.sharding.machines)
    }
}

/// Whether a trial overestimates or underestimates queueing when sampling leaves the load
/// uncertain. Trials alternate between the two biases, and confidence intervals cover both.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QueueBias {
    Pessimistic,
    Optimistic,
}

impl QueueBias {
    pub fn for_trial(number: u32) -> QueueBias {
        if number.is_multiple_of(2) {
            QueueBias::Pessimistic
        } else {
            QueueBias::Optimistic
        }
    }
}

/// An estimate of queueing and rejection risk at peak load.
struct Congestion {
    utilization: f64,
    waiting_probability: f64,
    may_reject: bool,
}

impl Congestion {
    fn new(size: QueueSize, busy: f64, burst: f64) -> Congestion {
        let utilization = busy / size.concurrency;
        let waiting = waiting_probability(size.concurrency - burst, busy);
        let rejection_probability =
            |slots| waiting * pow(utilization.min(1.0), f64::from(slots) / MAX_VARIABILITY);
        Congestion {
            utilization,
            waiting_probability: waiting,
            may_reject: size
                .slots
                .is_some_and(|slots| rejection_probability(slots) > MAX_REJECTION_PROBABILITY),
        }
    }
}

/// Selects a [`QueueModel`] for each resource in a case.
pub struct QueueRules<'a> {
    case: &'a Case,
    constraints: ExecutionConstraints,
    /// The peak-to-mean traffic ratio, combining scheduled peaks and daily cycles. At least 1.
    peak_to_mean: f64,
}

impl<'a> QueueRules<'a> {
    /// Builds the rules for `case` by scanning all of its client groups and namespaces.
    pub fn new(case: &'a Case) -> QueueRules<'a> {
        QueueRules {
            case,
            constraints: ExecutionConstraints::for_case(case),
            peak_to_mean: case.max_peak_factor() * daily_peak_to_mean(case),
        }
    }

    /// Returns true if only a full trial can tell which of the machines of `resource` is the busiest.
    fn is_scattered(&self, resource: Resource) -> bool {
        // With ranges, the hot keys of a failed machine can move to any other.
        let moves_keys = |index: NamespaceIx| {
            let namespace = &self.case.namespaces[index];
            namespace.placement.layout == KeyLayout::Ranges && namespace.groups.has_machine_faults()
        };
        match self.case.queue_size(resource).sharding.balance {
            Balance::Even => false,
            Balance::Ranked => self.namespaces_using(resource).any(moves_keys),
            Balance::Scattered => true,
        }
    }

    /// Classifies `resource` as uncontended, busy, or unmodeled under `load`.
    pub fn model(&self, resource: Resource, load: Load) -> QueueModel {
        if load.busy == 0.0 {
            return QueueModel::Uncontended;
        }

        let size = self.case.queue_size(resource);
        let burst = self.largest_burst(resource, load.service);
        let congestion = Congestion::new(
            size,
            load.peak_busy.max(load.busy * self.peak_to_mean),
            burst,
        );
        let negligible_wait = NEGLIGIBLE_WAIT * self.min_replica_delay(resource);
        let delays_fanout = self.fanout_backlog(resource) * load.service > negligible_wait;
        let is_scattered = self.is_scattered(resource);
        if congestion.waiting_probability <= MAX_WAITING_PROBABILITY
            && !congestion.may_reject
            && !delays_fanout
            && !is_scattered
        {
            return QueueModel::Uncontended;
        }

        let error = hypot(load.relative_error, self.value_size_error(resource));
        let is_near_limit = congestion.may_reject
            || congestion.utilization * (1.0 + HEADROOM_SIGMAS * error) >= 1.0;
        let follows_load = matches!(resource, Resource::Servers(_));
        let min_severity = if follows_load {
            NonPoissonCause::Irregularity
        } else {
            NonPoissonCause::Variation
        };
        let mean_wait =
            congestion.waiting_probability * load.service / (2.0 * (size.concurrency - load.busy));

        let reason = if is_scattered {
            "with hot keys on unknown machines".to_owned()
        } else if let Some(feature) = self.constraints.worst_non_poisson_feature(min_severity) {
            format!("with {feature}")
        } else if is_near_limit && !follows_load {
            "near or above the limit".to_owned()
        } else if error > MAX_ERROR_NEAR_CAPACITY
            && (1.0 / congestion.utilization - 1.0).abs() < 2.0 * error
        {
            "near their capacity with so few operations".to_owned()
        } else if congestion.may_reject && self.retries_hit_full_queue(size, load.service) {
            "with a short queue and quick retries".to_owned()
        } else if burst > self.max_burst(resource, load.service) {
            "with batches, purges or joint expiries".to_owned()
        } else if delays_fanout {
            "with writes that go to several replicas".to_owned()
        } else if !follows_load && mean_wait > negligible_wait {
            "with replicas so close together".to_owned()
        } else if self.is_visited_twice(resource) {
            "if they serve both caches and replicas".to_owned()
        } else {
            return QueueModel::Busy;
        };

        let impact = if self.is_overloaded(
            resource,
            Load {
                relative_error: error,
                ..load
            },
        ) {
            QueueImpact::Overload
        } else if is_near_limit || is_scattered || self.waits_change_traffic() {
            QueueImpact::Traffic
        } else {
            QueueImpact::Timing
        };
        QueueModel::Unmodeled(UnmodeledQueue {
            name: self.case.resource_name(resource),
            reason,
            reach: impact,
        })
    }

    /// Returns the largest per-machine burst, in requests. To bound queueing delay, pessimistic
    /// trials put part of this burst ahead of each request.
    ///
    /// Returns 0 for links, quotas, and bursts too large to model.
    pub fn tolerated_burst(&self, resource: Resource) -> f64 {
        let Resource::Servers(station) = resource else {
            return 0.0;
        };

        let service = self.case.stations[station].typical_service();
        let burst = self.largest_burst(resource, service);
        if burst <= self.max_burst(resource, service) {
            burst
        } else {
            0.0
        }
    }

    /// Returns the largest burst the model can handle, in requests. At a station, a burst must
    /// drain within one service time or be masked by network delay.
    fn max_burst(&self, resource: Resource, service: f64) -> f64 {
        let concurrency = self.case.queue_size(resource).concurrency;
        let trip = self.min_replica_delay(resource);
        match resource {
            Resource::Servers(_) if trip.is_finite() => {
                concurrency * (NEGLIGIBLE_WAIT * trip / service).max(1.0)
            }
            Resource::Servers(_) => concurrency,
            Resource::Link(_) | Resource::Quota(..) => NEGLIGIBLE_BURST * concurrency.sqrt(),
        }
    }

    /// Returns true if a rejected request can be retried before a short queue has drained. The two
    /// attempts then have correlated outcomes.
    fn retries_hit_full_queue(&self, size: QueueSize, service: f64) -> bool {
        /// Queues with at least this many slots fill up only under overload, and then stay full
        /// regardless of retry timing.
        const SHORT_QUEUE: u32 = 100;
        /// How long a full queue takes to recover, as a multiple of the time it would take to drain
        /// with no new arrivals.
        const RECOVERY_DRAIN_TIMES: f64 = 5.0;

        let Some(slots) = size.slots.filter(|&slots| slots < SHORT_QUEUE) else {
            return false;
        };
        let drain_time = f64::from(slots + 1) * service / size.concurrency;
        let mut rules = self
            .case
            .client_groups
            .iter()
            .filter_map(|clients| clients.retries);
        rules.any(|rule| rule.mean_backoff_nanos(0) / 1e9 < RECOVERY_DRAIN_TIMES * drain_time)
    }

    /// Returns how many replication messages queue behind the first when a write fans out over a
    /// link. Returns 0 for other resources.
    fn fanout_backlog(&self, resource: Resource) -> f64 {
        let Resource::Link(_) = resource else {
            return 0.0;
        };

        let written_namespaces = self
            .case
            .namespace_indices()
            .filter(|&index| self.case.write_rate(index) > 0.0);
        let replicas =
            written_namespaces.map(|index| self.case.namespaces[index].placement.count());
        f64::from(replicas.max().unwrap_or(0).saturating_sub(2))
    }

    /// Returns the relative standard error that value size variance adds to a link's sampled load.
    /// The sample itself can't reveal this error, since it may miss the few huge values entirely.
    fn value_size_error(&self, resource: Resource) -> f64 {
        let Resource::Link(_) = resource else {
            return 0.0;
        };

        let catalogs = self
            .case
            .namespaces
            .iter()
            .map(|namespace| &namespace.catalog);
        let variances = catalogs
            .map(|catalog| catalog.length_biased_mean_size() / catalog.mean_size().max(1.0) - 1.0);
        (variances.fold(0.0, f64::max) / self.case.simulated_keys() as f64).sqrt()
    }

    /// Returns true if the queue grows without bound even with no incident. Queues behind caches
    /// never do, because longer waits make the caches coalesce more fetches.
    fn is_overloaded(&self, resource: Resource, load: Load) -> bool {
        let size = self.case.queue_size(resource);
        let mut namespaces = self.namespaces_using(resource);
        let is_behind_caches = namespaces.any(|index| self.case.namespaces[index].has_caches());

        let min_busy = load.busy * (1.0 - OVERLOAD_SIGMAS * load.relative_error);
        size.slots.is_none()
            && !is_behind_caches
            && !self
                .constraints
                .has_non_poisson_cause(NonPoissonCause::Bursts)
            && !self
                .constraints
                .has_non_poisson_cause(NonPoissonCause::Surges)
            && min_busy > size.concurrency * self.peak_to_mean
    }

    fn waits_change_traffic(&self) -> bool {
        let Case {
            namespaces,
            client_groups,
            ..
        } = self.case;
        let times_out =
            |namespace: &Namespace| namespace.timeout.or(namespace.write_timeout).is_some();

        self.constraints
            .has_non_poisson_cause(NonPoissonCause::Feedback)
            || namespaces.iter().any(times_out)
            || client_groups.iter().any(|group| group.timeout.is_some())
    }

    /// Estimates how many requests a single event can trigger within `service` seconds. Returns
    /// infinity if the traffic has bursts that the model can't bound.
    fn largest_burst(&self, resource: Resource, service: f64) -> f64 {
        let has_unseen_surges = !matches!(resource, Resource::Servers(_))
            && self
                .constraints
                .has_non_poisson_cause(NonPoissonCause::Surges);
        if has_unseen_surges
            || self
                .constraints
                .has_non_poisson_cause(NonPoissonCause::Bursts)
        {
            return f64::INFINITY;
        }

        let machines = f64::from(self.case.queue_size(resource).sharding.machines);
        let burst = |index: NamespaceIx| {
            self.case.write_burst_size(index) / machines
                + self.case.fetch_burst_size(index, service)
        };
        self.namespaces_using(resource).map(burst).sum::<f64>() * self.peak_to_mean
    }

    /// Returns the shortest one-way delay, in seconds, between replicas that communicate through
    /// `resource`, or infinity if none do.
    fn min_replica_delay(&self, resource: Resource) -> f64 {
        let namespaces = self.namespaces_using(resource);
        let trips = namespaces
            .flat_map(|index| self.case.inter_replica_delays(&self.case.namespaces[index]));
        trips.min().map_or(f64::INFINITY, Duration::as_secs_f64)
    }

    /// Returns the namespaces whose writes or fetches may use `resource`. Ignores use by the first
    /// cache tier, whose reads come straight from clients regardless of what happens upstream.
    fn namespaces_using(&self, resource: Resource) -> impl Iterator<Item = NamespaceIx> {
        let case = self.case;
        case.namespace_indices()
            .filter(move |&index| match resource {
                Resource::Servers(station) => {
                    let at = case.stations[station].at;
                    let has_local_caches = case.namespaces[index].local.is_some();
                    ServerRole::ALL
                        .into_iter()
                        .filter(|&role| role != ServerRole::Edge || has_local_caches)
                        .any(|role| {
                            let serves = |kind| {
                                case.namespaces[index].station(role, kind, at) == Some(station)
                            };
                            role.kinds().into_iter().any(serves)
                        })
                }
                Resource::Link(_) => true,
                Resource::Quota(namespace, _) => namespace == index,
            })
    }

    /// Returns true if a cache miss can queue at `resource` twice: once for the read and again for
    /// the fill.
    fn is_visited_twice(&self, resource: Resource) -> bool {
        let Resource::Servers(station) = resource else {
            return false;
        };

        let station = &self.case.stations[station];
        let has_caches = self.case.namespaces.iter().any(Namespace::has_caches);
        station.owner == StationOwner::Location
            && has_caches
            && station.service.get(ServiceKind::Fill).is_some()
            && self.namespaces_using(resource).next().is_some()
    }
}

impl Case {
    /// Returns the median one-way write delay for each ordered pair of replicas in different
    /// locations.
    pub fn inter_replica_delays(&self, namespace: &Namespace) -> impl Iterator<Item = Duration> {
        let replicas = &namespace.placement.at;
        replicas.iter().flat_map(move |&from| {
            let others = replicas.iter().filter(move |&&to| to != from);
            others.map(move |&to| self.network.median_delay(Leg::WriteRequest, from, to))
        })
    }

    /// Lists every station, link, and quota limit with finite capacity.
    pub fn resources(&self) -> Vec<Resource> {
        let stations = self.limited_stations();
        let mut resources: Vec<_> = stations
            .map(|(station, _)| Resource::Servers(station))
            .collect();

        let locations = (0..self.bandwidths.len()).map(LocationIx::from_position);
        let limited_locations = locations.filter(|&at| self.bandwidth(at).is_some());
        resources.extend(limited_locations.map(Resource::Link));

        for index in self.namespace_indices() {
            let quota = self.namespaces[index].quota;
            let is_set = |&limit: &_| quota.is_some_and(|quota| quota.rate_for(limit).is_some());
            let limits = PartitionLimit::ALL.into_iter().filter(is_set);
            resources.extend(limits.map(|limit| Resource::Quota(index, limit)));
        }
        resources
    }

    /// Formats a resource name for messages, such as "the servers of Frankfurt".
    pub fn resource_name(&self, resource: Resource) -> String {
        match resource {
            Resource::Servers(station) => format!("the servers of {}", self.station_name(station)),
            Resource::Link(at) => format!("the link of {}", self.locations[at].name),
            Resource::Quota(index, _) => format!("the quota of `{}`", self.namespaces[index].name),
        }
    }

    /// Returns an upper bound on the load against a quota `limit`. The namespace's replicas receive
    /// `reads` read requests per second.
    ///
    /// Keys are assigned to partitions round-robin, so a partition gets at most the hottest key's
    /// traffic plus an even split of the rest.
    pub fn quota_load(&self, index: NamespaceIx, limit: PartitionLimit, reads: f64) -> Load {
        let quota = self.namespaces[index].quota;
        let even_fraction = quota.map_or(1.0, |quota| 1.0 / f64::from(quota.partitions));
        let partition_fraction =
            |kind| (self.hottest_key_fraction(index, kind) + even_fraction).min(1.0);

        let mut requests = 0.0;
        if limit.applies_to(QuotaRequest::Read) {
            requests += reads * partition_fraction(OpKind::Read);
        }
        if limit.applies_to(QuotaRequest::Write) {
            requests += self.write_rate(index) * partition_fraction(OpKind::Write);
        }

        let service = self
            .rate_limit(index, limit)
            .map_or(0.0, |rate| rate.burst() / rate.as_per_second());
        Load {
            busy: requests * service,
            peak_busy: 0.0,
            service,
            relative_error: 0.0,
        }
    }

    /// Looks up `limit` in the namespace's quota. Returns `None` if it isn't configured.
    pub fn rate_limit(&self, index: NamespaceIx, limit: PartitionLimit) -> Option<RateLimit> {
        self.namespaces[index].quota?.rate_for(limit)
    }

    pub fn queue_size(&self, resource: Resource) -> QueueSize<'_> {
        static ONE_MACHINE: Sharding = Sharding::ONE_MACHINE;

        match resource {
            Resource::Servers(station) => QueueSize {
                sharding: &self.stations[station].sharding,
                concurrency: self.stations[station]
                    .concurrency
                    .map_or(f64::INFINITY, f64::from),
                slots: self.stations[station].queue,
            },
            Resource::Link(_) => QueueSize {
                sharding: &ONE_MACHINE,
                concurrency: 1.0,
                slots: None,
            },
            // Model the quota as a loss system (no queue) whose server count is the burst size.
            // This gives an upper bound on rejections.
            Resource::Quota(index, limit) => QueueSize {
                sharding: &ONE_MACHINE,
                concurrency: self
                    .rate_limit(index, limit)
                    .map_or(f64::INFINITY, RateLimit::burst),
                slots: Some(0),
            },
        }
    }

    /// Returns the fraction of `kind` operations that go to the hottest key, taking the maximum
    /// over the namespace's client groups.
    pub fn hottest_key_fraction(&self, index: NamespaceIx, kind: OpKind) -> f64 {
        let default_popularity = self.namespaces[index].catalog.popularity();
        let fraction = |clients: &ClientGroup| {
            let group_popularity = clients.keys_for(kind).map(|keys| &keys.popularity);
            group_popularity
                .unwrap_or(default_popularity)
                .fraction(KeyId(0), Time::ZERO)
        };
        self.clients(index).map(fraction).fold(0.0, f64::max)
    }

    /// Estimates how many writes reach a replica at once due to batching or head-of-line blocking.
    fn write_burst_size(&self, index: NamespaceIx) -> f64 {
        /// Sets the tail cutoff: delays with a probability below 1 / `DRAWS` are ignored.
        const DRAWS: f64 = 100.0;

        let Namespace {
            policy, placement, ..
        } = &self.namespaces[index];
        let spread =
            |lag: &Dist<Duration>| lag.tail_bound(DRAWS).as_secs_f64() - lag.median().as_secs_f64();

        // Capping random lag at zero leaves just the polling or gossip delay.
        let mut seconds = policy
            .typical_lag(placement.count(), Duration::ZERO)
            .as_secs_f64();
        if policy.repairs_lazily(false) && policy.time_to_repair() < Duration::MAX {
            seconds += policy.time_to_repair().as_secs_f64();
        }
        if policy.keeps_message_order() {
            // Only receive lag counts. Replay lag starts after the write has left the server.
            let receive_lag = |replica| {
                let lags = policy.lags()?;
                Some(&lags.distributions()[lags.distribution_index(LagStep::Receive, replica)?])
            };
            seconds += placement
                .replicas()
                .filter_map(receive_lag)
                .map(spread)
                .fold(0.0, f64::max);
            seconds += self.network.extra_delay_tail_bound(DRAWS).as_secs_f64();
        }
        for stream in self.streams_into(index) {
            seconds += stream.batch.as_secs_f64() + stream.lag.as_ref().map_or(0.0, spread);
        }
        self.write_rate(index) * seconds
    }

    /// Estimates the size of a cache stampede: the number of fetches within `seconds` after a purge
    /// batch or shared expiry time invalidates an entry in several caches at once.
    fn fetch_burst_size(&self, index: NamespaceIx, seconds: f64) -> f64 {
        let namespace = &self.namespaces[index];
        let writes = self.write_rate(index);
        let has_expiries = self.writers(index).any(|group| group.expires.is_some());

        let reads: f64 = self.clients(index).map(ClientGroup::reads_per_second).sum();
        let hottest_key_reads = reads * self.hottest_key_fraction(index, OpKind::Read) * seconds;
        let mut fetches: f64 = 0.0;
        for tier in namespace.tiers() {
            let purge = tier.purge.as_ref();
            let shares_expiry = has_expiries || tier.ttl_capped || tier.ttl_from == TtlFrom::Origin;
            if (purge.is_none() || writes == 0.0) && !shares_expiry {
                continue;
            }

            let caches = namespace.visibility.readers.len() as f64 * f64::from(tier.sub_caches);
            let keys = 1.0 + writes * purge.map_or(0.0, |purge| purge.batch.as_secs_f64());
            fetches = fetches.max(keys * hottest_key_reads.min(caches - 1.0));
        }
        fetches
    }
}

/// Returns the highest peak-to-mean rate ratio among streams with a daily cycle, at least 1.
fn daily_peak_to_mean(case: &Case) -> f64 {
    const STEPS: u64 = 96;

    let step = case.plan.duration.as_nanos() / STEPS;
    let streams = case
        .client_groups
        .iter()
        .flat_map(|clients| &clients.streams);
    let mut max_ratio: f64 = 1.0;
    for stream in streams.filter(|stream| stream.process.has_daily_cycle()) {
        let times = (0..=STEPS).map(|index| Time::ZERO + Duration::from_nanos(index * step));
        let peak_rate = times
            .map(|at| stream.process.rate_at(at))
            .fold(0.0, f64::max);
        max_ratio = max_ratio.max(peak_rate / stream.process.mean_rate(case.plan.duration));
    }
    max_ratio
}
