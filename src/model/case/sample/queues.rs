//! The allow-list of queues, links and quotas that a sample can reproduce.
//!
//! A sampled queue assumes that requests arrive independently of one another. Servers may be under
//! any load, but links need a steady one, and quotas must never throttle. Anything else is
//! *unknown* unless practically no request waits, and results leave out what it affects.
//!
//! A feature joins the list only after `benches/audit/sampled_vs_full.py` shows that it holds.

use serde::{Deserialize, Serialize};

use edgelag_base::dist::Dist;
use edgelag_base::math::{hypot, pow};
use edgelag_base::{Duration, KeyId, LocationIx, NamespaceIx, RateLimit, StationIx, Time};

use crate::cache::TtlFrom;
use crate::case::constraints::{ExecutionConstraints, NonPoissonCause};
use crate::case::{Case, ClientGroup, MetricKey, Namespace, Stat};
use crate::quota::{PartitionLimit, QuotaRequest};
use crate::replication::LagStep;
use crate::station::{
    Balance, ServerRole, ServiceKind, Sharding, StationOwner, waiting_probability,
};
use crate::workload::OpKind;

/// A queue is quiet if at most this share of requests waits, which no percentile up to p99.9 shows.
const MAX_WAITING_PROBABILITY: f64 = 1e-4;
/// Thresholds on errors can be far smaller, so rejections must be practically impossible.
const MAX_REJECTION_PROBABILITY: f64 = 1e-9;
/// Long queues are at most this many times as long as with exponential service times.
const MAX_VARIABILITY: f64 = 10.0;

/// Waits grow as 1 / (1 − utilization). With this many standard errors to the capacity, the noise
/// of the measured load raises the p99 of the wait by less than 4%.
const HEADROOM_SIGMAS: f64 = 8.0;
/// A load that exceeds the capacity by this many standard errors is an overload.
const OVERLOAD_SIGMAS: f64 = 4.0;

/// A burst is negligible below this share of the usual fluctuation of the busy servers.
const NEGLIGIBLE_BURST: f64 = 0.1;
/// A wait is negligible below this fraction of a trip between replicas.
const NEGLIGIBLE_WAIT: f64 = 0.03;

/// Something for which the requests of all keys compete.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Resource {
    /// A limited number of servers.
    Servers(StationIx),
    /// The outgoing link of a location, if its bandwidth is limited.
    Link(LocationIx),
    /// A limit of the quota of a namespace, in its busiest partition.
    Quota(NamespaceIx, PartitionLimit),
}

/// The load that all traffic offers to a [`Resource`], or to its busiest machine.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    /// The mean number of servers that it keeps busy outside of peaks.
    pub busy: f64,
    /// The same at the worst time, or 0 if that's unknown.
    pub peak_busy: f64,
    /// E(S²) / E(S) of the service times S, in seconds.
    pub service: f64,
    /// The standard error of `busy`, as a share of it.
    pub relative_error: f64,
}

/// How a sample treats a [`Resource`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum QueueModel {
    /// No request waits or is rejected.
    Uncontended,
    /// Requests wait as they would among all traffic.
    Busy,
    /// Waits and rejections may be wrong.
    Unmodeled(UnmodeledQueue),
}

/// A queue, link or quota that a sample can't reproduce.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnmodeledQueue {
    /// Such as "the servers of `kv` in FRA".
    pub name: String,
    /// Why, as words that follow the name: "with hedged reads".
    pub reason: String,
    /// What it may change.
    pub reach: QueueImpact,
}

/// What an [`UnmodeledQueue`] may change, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum QueueImpact {
    /// When requests are served, and so what they return, but not how many there are.
    Timing,
    /// Also the number of requests, by retries, hedges, rejections or a long backlog.
    Traffic,
    /// Everything: it grows without bound.
    Overload,
}

impl UnmodeledQueue {
    /// Whether the true value of a measure may differ from that of the sample.
    pub fn affects(&self, metric: MetricKey) -> bool {
        // Demand is known without simulating the queue.
        if self.reach == QueueImpact::Overload && metric == MetricKey::UTILIZATION {
            return false;
        }

        self.reach != QueueImpact::Timing
            || !metric.definition().counts_traffic
            || metric.stat == Stat::Max
    }
}

/// The size of a [`Resource`].
#[derive(Clone, Copy, Debug)]
pub struct QueueSize {
    pub sharding: Sharding,
    /// The requests that one machine serves at once.
    pub concurrency: f64,
    /// The requests that may wait at one machine; unlimited if `None`.
    pub slots: Option<u32>,
}

impl QueueSize {
    pub fn total_concurrency(self) -> f64 {
        self.concurrency * f64::from(self.sharding.machines)
    }
}

/// The direction in which a trial errs when its sample leaves a queue's load in doubt. Confidence
/// intervals cover the results of both kinds of trials.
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

/// How likely requests are to queue at the worst time.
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

/// Decides the [`QueueModel`] of each resource of a case.
pub struct QueueRules<'a> {
    case: &'a Case,
    constraints: ExecutionConstraints,
    /// The highest rate of any stream, divided by its mean rate; at least 1.
    peak_to_mean: f64,
}

impl<'a> QueueRules<'a> {
    /// Reads all clients and namespaces of the case.
    pub fn new(case: &'a Case) -> QueueRules<'a> {
        QueueRules {
            case,
            constraints: ExecutionConstraints::for_case(case),
            peak_to_mean: case.max_peak_factor() * daily_peak_to_mean(case),
        }
    }

    /// Decides how a sample treats a resource under this load.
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
        let is_scattered = size.sharding.balance == Balance::Scattered;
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

    /// Returns the largest burst at one machine, in requests, or 0 if that's too large to model.
    /// Pessimistic trials put part of it ahead of each request.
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

    /// Returns the largest burst that drains within one service time, or that network delays hide.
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

    /// Returns true if a retry comes back before a short queue has drained, so that it isn't
    /// independent of the attempt before it.
    fn retries_hit_full_queue(&self, size: QueueSize, service: f64) -> bool {
        /// Longer queues fill up only in an overload, and then stay full anyway.
        const SHORT_QUEUE: u32 = 100;
        /// New arrivals keep a queue full for several times as long as it takes to drain.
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

    /// The copies of one write that queue behind the first one.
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

    /// The relative error of the load of a link that comes from the sizes of the drawn keys. A
    /// sample without any of a few huge values can't show it.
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

    /// Whether the load exceeds the capacity even without incidents. Caches coalesce more fetches
    /// the longer those wait, so the queues behind them don't grow without bound.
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

    /// The expected number of requests that arrive within one `service` time because of one event.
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

    /// The shortest trip between two replicas that send each other requests through a resource, in
    /// seconds; infinite if there are none.
    fn min_replica_delay(&self, resource: Resource) -> f64 {
        let namespaces = self.namespaces_using(resource);
        let trips = namespaces
            .flat_map(|index| self.case.inter_replica_delays(&self.case.namespaces[index]));
        trips.min().map_or(f64::INFINITY, Duration::as_secs_f64)
    }

    /// The namespaces whose writes or fetches may use a resource. The first tier of caches gets
    /// each read as it comes, whatever happens behind it.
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

    /// Whether one miss can wait in the same queue for its read and then for its fill.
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
    /// All that the requests of different keys compete for.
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

    /// Names a resource in a message, such as "the servers of `kv` in FRA".
    pub fn resource_name(&self, resource: Resource) -> String {
        match resource {
            Resource::Servers(station) => format!("the servers of {}", self.station_name(station)),
            Resource::Link(at) => format!("the link of {}", self.locations[at].name),
            Resource::Quota(index, _) => format!("the quota of `{}`", self.namespaces[index].name),
        }
    }

    /// An upper bound of the load on a limit of a quota, if this many reads per second reach the
    /// replicas of the namespace.
    ///
    /// Successive keys belong to the partitions in turn, so none gets more than the hottest key
    /// and an even share of the rest.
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

    /// One of the limits of a namespace's quota, if it is set.
    pub fn rate_limit(&self, index: NamespaceIx, limit: PartitionLimit) -> Option<RateLimit> {
        self.namespaces[index].quota?.rate_for(limit)
    }

    pub fn queue_size(&self, resource: Resource) -> QueueSize {
        match resource {
            Resource::Servers(station) => QueueSize {
                sharding: self.stations[station].sharding,
                concurrency: self.stations[station]
                    .concurrency
                    .map_or(f64::INFINITY, f64::from),
                slots: self.stations[station].queue,
            },
            Resource::Link(_) => QueueSize {
                sharding: Sharding::ONE_MACHINE,
                concurrency: 1.0,
                slots: None,
            },
            // A quota rejects no more than one server for each request of a burst would.
            Resource::Quota(index, limit) => QueueSize {
                sharding: Sharding::ONE_MACHINE,
                concurrency: self
                    .rate_limit(index, limit)
                    .map_or(f64::INFINITY, RateLimit::burst),
                slots: Some(0),
            },
        }
    }

    /// The largest share that one key has among the operations of any clients of a namespace.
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

    /// The writes that a replica receives together, because they were batched or held up.
    fn write_burst_size(&self, index: NamespaceIx) -> f64 {
        /// Longer delays than one of this many are too rare to matter.
        const DRAWS: f64 = 100.0;

        let Namespace {
            policy, placement, ..
        } = &self.namespaces[index];
        let spread =
            |lag: &Dist<Duration>| lag.tail_bound(DRAWS).as_secs_f64() - lag.median().as_secs_f64();

        // With no room for random lags, the typical lag is the interval between transfers.
        let mut seconds = policy
            .typical_lag(placement.count(), Duration::ZERO)
            .as_secs_f64();
        if policy.repairs_lazily(false) && policy.time_to_repair() < Duration::MAX {
            seconds += policy.time_to_repair().as_secs_f64();
        }
        if policy.keeps_message_order() {
            // A replay lag starts only after the write has left its server.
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

    /// The fetches within this many seconds after several caches have lost an entry together, by a
    /// batch of purges or because they share its time of expiry.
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

/// The highest rate of any stream that follows the day, divided by its mean rate; at least 1.
fn daily_peak_to_mean(case: &Case) -> f64 {
    const STEPS: u64 = 96;

    let step = case.duration.as_nanos() / STEPS;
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
        max_ratio = max_ratio.max(peak_rate / stream.process.mean_rate(case.duration));
    }
    max_ratio
}
