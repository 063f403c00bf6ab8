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
use crate::case::needs::{Disturbance, Needs};
use crate::case::{Case, MetricKey, Namespace, Population, Stat};
use crate::quota::{PartitionLimit, QuotaRequest};
use crate::replication::LagStep;
use crate::station::{
    Balance, ServerRole, ServiceKind, Sharding, StationOwner, waiting_probability,
};
use crate::workload::OpKind;

/// A queue is quiet if at most this share of requests waits, which no percentile up to p99.9 shows.
const MAX_WAITING: f64 = 1e-4;
/// Thresholds on errors can be far smaller, so rejections must be practically impossible.
const MAX_REJECTED: f64 = 1e-9;
/// Long queues are at most this many times as long as with exponential service times.
const MAX_VARIABILITY: f64 = 10.0;

/// Waits grow as 1 / (1 − utilization). With this many standard errors to the capacity, the noise
/// of the measured load raises the p99 of the wait by less than 4%.
const ERRORS_TO_CAPACITY: f64 = 8.0;
/// A load that exceeds the capacity by this many standard errors is an overload.
const ERRORS_OF_OVERLOAD: f64 = 4.0;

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
    pub error: f64,
}

/// How a sample treats a [`Resource`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum QueueModel {
    /// No request waits or is rejected.
    Quiet,
    /// Requests wait as they would among all traffic.
    Busy,
    /// Waits and rejections may be wrong.
    Unknown(UnknownQueue),
}

/// A queue, link or quota that a sample can't reproduce.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UnknownQueue {
    /// Such as "the servers of `kv` in FRA".
    pub name: String,
    /// Why, as words that follow the name: "with hedged reads".
    pub reason: String,
    /// What it may change.
    pub reach: Reach,
}

/// What an [`UnknownQueue`] may change, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Reach {
    /// When requests are served, and so what they return, but not how many there are.
    Timing,
    /// Also the number of requests, by retries, hedges, rejections or a long backlog.
    Traffic,
    /// Everything: it grows without bound.
    Overload,
}

impl UnknownQueue {
    /// Whether the true value of a measure may differ from that of the sample.
    pub fn affects(&self, measure: MetricKey) -> bool {
        // Demand is known without simulating the queue.
        if self.reach == Reach::Overload && measure == MetricKey::UTILIZATION {
            return false;
        }

        self.reach != Reach::Timing
            || !measure.definition().counts_traffic
            || measure.stat == Stat::Max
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
        let rejected =
            |slots| waiting * pow(utilization.min(1.0), f64::from(slots) / MAX_VARIABILITY);
        Congestion {
            utilization,
            waiting_probability: waiting,
            may_reject: size
                .slots
                .is_some_and(|slots| rejected(slots) > MAX_REJECTED),
        }
    }
}

/// Decides the [`QueueModel`] of each resource of a case.
pub struct QueueRules<'a> {
    case: &'a Case,
    needs: Needs,
    /// The highest rate of any stream, divided by its mean rate; at least 1.
    swing: f64,
}

impl<'a> QueueRules<'a> {
    /// Reads all clients and namespaces of the case.
    pub fn new(case: &'a Case) -> QueueRules<'a> {
        QueueRules {
            case,
            needs: Needs::for_case(case),
            swing: case.highest_factor() * daily_swing(case),
        }
    }

    /// Decides how a sample treats a resource under this load.
    pub fn model(&self, resource: Resource, load: Load) -> QueueModel {
        if load.busy == 0.0 {
            return QueueModel::Quiet;
        }

        let size = self.case.queue_size(resource);
        let burst = self.largest_burst(resource, load.service);
        let congestion = Congestion::new(size, load.peak_busy.max(load.busy * self.swing), burst);
        let negligible_wait = NEGLIGIBLE_WAIT * self.shortest_trip(resource);
        let holds_up_copies = self.further_copies(resource) * load.service > negligible_wait;
        let is_scattered = size.sharding.balance == Balance::Scattered;
        if congestion.waiting_probability <= MAX_WAITING
            && !congestion.may_reject
            && !holds_up_copies
            && !is_scattered
        {
            return QueueModel::Quiet;
        }

        let error = hypot(load.error, self.error_of_sizes(resource));
        let is_near_limit = congestion.may_reject
            || congestion.utilization * (1.0 + ERRORS_TO_CAPACITY * error) >= 1.0;
        let follows_load = matches!(resource, Resource::Servers(_));
        let mildest = if follows_load {
            Disturbance::Irregularity
        } else {
            Disturbance::Variation
        };
        let mean_wait =
            congestion.waiting_probability * load.service / (2.0 * (size.concurrency - load.busy));

        let reason = if is_scattered {
            "with hot keys on unknown machines".to_owned()
        } else if let Some(feature) = self.needs.worst_disturbance(mildest) {
            format!("with {feature}")
        } else if is_near_limit && !follows_load {
            "near or above the limit".to_owned()
        } else if congestion.may_reject && self.retries_meet_full_queue(size, load.service) {
            "with a short queue and quick retries".to_owned()
        } else if burst > self.max_burst(resource, load.service) {
            "with batches, purges or joint expiries".to_owned()
        } else if holds_up_copies {
            "with writes that go to several replicas".to_owned()
        } else if !follows_load && mean_wait > negligible_wait {
            "with replicas so close together".to_owned()
        } else if self.is_visited_twice(resource) {
            "if they serve both caches and replicas".to_owned()
        } else {
            return QueueModel::Busy;
        };

        let reach = if self.is_overloaded(resource, Load { error, ..load }) {
            Reach::Overload
        } else if is_near_limit || is_scattered || self.waits_change_traffic() {
            Reach::Traffic
        } else {
            Reach::Timing
        };
        QueueModel::Unknown(UnknownQueue {
            name: self.case.resource_name(resource),
            reason,
            reach,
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
        let trip = self.shortest_trip(resource);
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
    fn retries_meet_full_queue(&self, size: QueueSize, service: f64) -> bool {
        /// Longer queues fill up only in an overload, and then stay full anyway.
        const SHORT_QUEUE: u32 = 100;
        /// New arrivals keep a queue full for several times as long as it takes to drain.
        const DRAINS_TO_FORGET: f64 = 5.0;

        let Some(slots) = size.slots.filter(|&slots| slots < SHORT_QUEUE) else {
            return false;
        };
        let drain_time = f64::from(slots + 1) * service / size.concurrency;
        let mut rules = self
            .case
            .populations
            .iter()
            .filter_map(|clients| clients.retries);
        rules.any(|rule| rule.mean_backoff_nanos(0) / 1e9 < DRAINS_TO_FORGET * drain_time)
    }

    /// The copies of one write that queue behind the first one.
    fn further_copies(&self, resource: Resource) -> f64 {
        let Resource::Link(_) = resource else {
            return 0.0;
        };

        let written = self
            .case
            .namespace_indices()
            .filter(|&it| self.case.write_rate(it) > 0.0);
        let replicas = written.map(|it| self.case.namespaces[it].placement.count());
        f64::from(replicas.max().unwrap_or(0).saturating_sub(2))
    }

    /// The relative error of the load of a link that comes from the sizes of the drawn keys. A
    /// sample without any of a few huge values can't show it.
    fn error_of_sizes(&self, resource: Resource) -> f64 {
        let Resource::Link(_) = resource else {
            return 0.0;
        };

        let catalogs = self.case.namespaces.iter().map(|it| &it.catalog);
        let variances = catalogs.map(|it| it.size_of_a_byte() / it.mean_size().max(1.0) - 1.0);
        (variances.fold(0.0, f64::max) / self.case.simulated_keys() as f64).sqrt()
    }

    /// Whether the load exceeds the capacity even without incidents. Caches coalesce more fetches
    /// the longer those wait, so the queues behind them don't grow without bound.
    fn is_overloaded(&self, resource: Resource, load: Load) -> bool {
        let size = self.case.queue_size(resource);
        let mut namespaces = self.namespaces_behind(resource);
        let is_behind_caches = namespaces.any(|it| self.case.namespaces[it].has_caches());

        let at_least = load.busy * (1.0 - ERRORS_OF_OVERLOAD * load.error);
        size.slots.is_none()
            && !is_behind_caches
            && !self.needs.is_disturbed_by(Disturbance::Bursts)
            && !self.needs.is_disturbed_by(Disturbance::Surges)
            && at_least > size.concurrency * self.swing
    }

    fn waits_change_traffic(&self) -> bool {
        let Case {
            namespaces,
            populations,
            ..
        } = self.case;
        let times_out = |it: &Namespace| it.timeout.or(it.write_timeout).is_some();

        self.needs.is_disturbed_by(Disturbance::Feedback)
            || namespaces.iter().any(times_out)
            || populations.iter().any(|it| it.timeout.is_some())
    }

    /// The expected number of requests that arrive within one `service` time because of one event.
    fn largest_burst(&self, resource: Resource, service: f64) -> f64 {
        let has_unseen_surges = !matches!(resource, Resource::Servers(_))
            && self.needs.is_disturbed_by(Disturbance::Surges);
        if has_unseen_surges || self.needs.is_disturbed_by(Disturbance::Bursts) {
            return f64::INFINITY;
        }

        let machines = f64::from(self.case.queue_size(resource).sharding.machines);
        let burst = |index: NamespaceIx| {
            self.case.writes_at_once(index) / machines + self.case.fetches_at_once(index, service)
        };
        self.namespaces_behind(resource).map(burst).sum::<f64>() * self.swing
    }

    /// The shortest trip between two replicas that send each other requests through a resource, in
    /// seconds; infinite if there are none.
    fn shortest_trip(&self, resource: Resource) -> f64 {
        let namespaces = self.namespaces_behind(resource);
        let trips =
            namespaces.flat_map(|it| self.case.trips_between_replicas(&self.case.namespaces[it]));
        trips.min().map_or(f64::INFINITY, Duration::as_secs_f64)
    }

    /// The namespaces whose writes or fetches may use a resource. The first tier of caches gets
    /// each read as it comes, whatever happens behind it.
    fn namespaces_behind(&self, resource: Resource) -> impl Iterator<Item = NamespaceIx> {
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
        station.owner == StationOwner::Site
            && has_caches
            && station.service.of(ServiceKind::Fill).is_some()
            && self.namespaces_behind(resource).next().is_some()
    }
}

impl Case {
    /// All that the requests of different keys compete for.
    pub fn resources(&self) -> Vec<Resource> {
        let stations = self.limited_stations();
        let mut resources: Vec<_> = stations.map(|(it, _)| Resource::Servers(it)).collect();

        let locations = (0..self.bandwidths.len()).map(LocationIx::from_position);
        let limited = locations.filter(|&at| self.bandwidth(at).is_some());
        resources.extend(limited.map(Resource::Link));

        for index in self.namespace_indices() {
            let quota = self.namespaces[index].quota;
            let is_set = |&limit: &_| quota.is_some_and(|it| it.rate_of(limit).is_some());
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
        let even_share = quota.map_or(1.0, |it| 1.0 / f64::from(it.partitions));
        let of_partition = |kind| (self.share_of_hottest_key(index, kind) + even_share).min(1.0);

        let mut requests = 0.0;
        if limit.applies_to(QuotaRequest::Read) {
            requests += reads * of_partition(OpKind::Read);
        }
        if limit.applies_to(QuotaRequest::Write) {
            requests += self.write_rate(index) * of_partition(OpKind::Write);
        }

        let service = self
            .rate_limit(index, limit)
            .map_or(0.0, |it| it.burst() / it.as_per_second());
        Load {
            busy: requests * service,
            peak_busy: 0.0,
            service,
            error: 0.0,
        }
    }

    /// One of the limits of a namespace's quota, if it is set.
    pub fn rate_limit(&self, index: NamespaceIx, limit: PartitionLimit) -> Option<RateLimit> {
        self.namespaces[index].quota?.rate_of(limit)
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
    pub fn share_of_hottest_key(&self, index: NamespaceIx, kind: OpKind) -> f64 {
        let usual = self.namespaces[index].catalog.popularity();
        let share = |clients: &Population| {
            let own = clients.keys_for(kind).map(|keys| &keys.popularity);
            own.unwrap_or(usual).share(KeyId(0), Time::ZERO)
        };
        self.clients(index).map(share).fold(0.0, f64::max)
    }

    /// The writes that a replica receives together, because they were batched or held up.
    fn writes_at_once(&self, index: NamespaceIx) -> f64 {
        /// Longer delays than one of this many are too rare to matter.
        const DRAWS: f64 = 100.0;

        let Namespace {
            policy, placement, ..
        } = &self.namespaces[index];
        let spread =
            |lag: &Dist<Duration>| lag.rare(DRAWS).as_secs_f64() - lag.median().as_secs_f64();

        // With no room for random lags, the typical lag is the interval between transfers.
        let mut seconds = policy
            .typical_lag(placement.count(), Duration::ZERO)
            .as_secs_f64();
        if policy.lacks_writes_until_used(false) && policy.time_to_repair() < Duration::MAX {
            seconds += policy.time_to_repair().as_secs_f64();
        }
        if policy.keeps_message_order() {
            // A replay lag starts only after the write has left its server.
            let lag_of = |replica| {
                let lags = policy.lags()?;
                Some(&lags.distributions()[lags.position(LagStep::Receive, replica)?])
            };
            seconds += placement
                .replicas()
                .filter_map(lag_of)
                .map(spread)
                .fold(0.0, f64::max);
            seconds += self.network.rare_extra_delay(DRAWS).as_secs_f64();
        }
        for stream in self.streams_into(index) {
            seconds += stream.batch.as_secs_f64() + stream.lag.as_ref().map_or(0.0, spread);
        }
        self.write_rate(index) * seconds
    }

    /// The fetches within this many seconds after several caches have lost an entry together, by a
    /// batch of purges or because they share its time of expiry.
    fn fetches_at_once(&self, index: NamespaceIx, seconds: f64) -> f64 {
        let namespace = &self.namespaces[index];
        let writes = self.write_rate(index);
        let has_expiries = self.writers(index).any(|it| it.expires.is_some());

        let reads: f64 = self.clients(index).map(Population::reads_per_second).sum();
        let of_hottest = reads * self.share_of_hottest_key(index, OpKind::Read) * seconds;
        let mut fetches: f64 = 0.0;
        for tier in namespace.tiers() {
            let purge = tier.purge.as_ref();
            let shares_expiry = has_expiries || tier.ttl_capped || tier.ttl_from == TtlFrom::Origin;
            if (purge.is_none() || writes == 0.0) && !shares_expiry {
                continue;
            }

            let caches = namespace.visibility.readers.len() as f64 * f64::from(tier.sub_caches);
            let keys = 1.0 + writes * purge.map_or(0.0, |it| it.batch.as_secs_f64());
            fetches = fetches.max(keys * of_hottest.min(caches - 1.0));
        }
        fetches
    }
}

/// The highest rate of any stream that follows the day, divided by its mean rate; at least 1.
fn daily_swing(case: &Case) -> f64 {
    const TIMES: u64 = 96;

    let step = case.duration.as_nanos() / TIMES;
    let streams = case.populations.iter().flat_map(|clients| &clients.streams);
    let mut swing: f64 = 1.0;
    for stream in streams.filter(|stream| stream.process.follows_day()) {
        let times = (0..=TIMES).map(|index| Time::ZERO + Duration::from_nanos(index * step));
        let highest = times
            .map(|at| stream.process.rate_at(at))
            .fold(0.0, f64::max);
        swing = swing.max(highest / stream.process.per_second(case.duration));
    }
    swing
}
