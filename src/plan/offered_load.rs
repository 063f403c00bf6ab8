//! Predicts server and link load without simulating, using mean arrival rates and service times.
//!
//! For example, 500 reads per second at 4 ms each is an offered load of 2, enough to saturate two
//! servers.

use std::cell::LazyCell;

use edgelag_base::{Duration, KeyId, LocationIx, Probability, RngStream, StationIx};
use edgelag_model::case::{Case, ClientGroup, Namespace, StepRef, TrafficStream};
use edgelag_model::replication::{PossibleRoute, ReplicaOpKind, Route};
use edgelag_model::station::{Balance, ServerRole, ServiceKind};
use edgelag_model::workload::{ArrivalProcess, OpKind, Popularity};

/// The utilization at which a queue grows without bound: 1, minus a tolerance for rounding error.
pub const FULL_LOAD: f64 = 1.0 - 1e-9;

/// The number of reads sampled to estimate which replicas a policy queries.
const REPLICA_DRAWS: u32 = 64;

/// The offered load on a station (a server pool and its queue), in seconds of work per second.
/// `uncached` assumes that every machine is as loaded as the busiest one.
#[derive(Clone, Copy, Debug, Default)]
pub struct OfferedLoad {
    /// The load from writes, plus reads in namespaces without a cache.
    pub uncached: f64,
    /// A lower bound on the replica load from cache misses.
    pub misses: f64,
    /// The edge cache load from reads, assuming a 100% hit ratio.
    pub hits: f64,
    /// The replica load from reads, assuming a 0% hit ratio.
    pub cold: f64,
    /// The extra replica load if every uncached read were hedged, assuming that hedges are spread
    /// like the initial requests.
    pub hedges: f64,
}

impl OfferedLoad {
    /// Returns a lower bound on the total load. Only the larger of `misses` and `hits` counts,
    /// because `hits` assumes there are no misses.
    pub fn lower_bound(self) -> f64 {
        self.uncached + self.misses.max(self.hits)
    }

    /// Returns the load if `fraction` of the keys, from 0 to 1, cause the `other` load instead.
    pub(crate) fn blended_with(self, other: OfferedLoad, fraction: f64) -> OfferedLoad {
        let blend = |own: f64, other: f64| own + fraction * (other - own);
        OfferedLoad {
            uncached: blend(self.uncached, other.uncached),
            misses: blend(self.misses, other.misses),
            hits: blend(self.hits, other.hits),
            cold: blend(self.cold, other.cold),
            hedges: blend(self.hedges, other.hedges),
        }
    }
}

/// The offered load on every station and link in a case.
pub struct OfferedLoads {
    /// The load per station.
    pub stations: Vec<OfferedLoad>,
    /// Each location's egress to clients, in bits per second.
    pub egress_bps: Vec<f64>,
}

/// Estimates the mean load that open-loop clients put on each station and link.
pub fn estimate_loads(case: &Case) -> OfferedLoads {
    let mut loads = OfferedLoads {
        stations: vec![OfferedLoad::default(); case.stations.len()],
        egress_bps: vec![0.0; case.locations.len()],
    };
    for clients in &case.client_groups {
        for stream in &clients.streams {
            // Closed-loop clients wait for each response, so they cannot overload a server.
            if matches!(stream.process, ArrivalProcess::Closed { .. }) {
                continue;
            }
            add_read_load(case, clients, stream, &mut loads);
            add_write_load(case, clients, stream, &mut loads);
        }
    }
    loads
}

/// Adds a stream's read load to its local link and edge cache, and to the replicas it queries.
fn add_read_load(
    case: &Case,
    clients: &ClientGroup,
    stream: &TrafficStream,
    loads: &mut OfferedLoads,
) {
    let namespace = &case.namespaces[clients.namespace];
    let from = stream.location;
    let reads = stream.per_second * stream.mix.fraction(OpKind::Read);

    let mut hits = 0.0;
    let mut uncached_reads = 0.0;
    if namespace.local.is_some() {
        // Add nothing to `hits` or `uncached_reads`, since the in-process cache's miss ratio is
        // unknown.
    } else if namespace.edge.is_some() {
        hits += reads;
    } else {
        uncached_reads += reads;
    }

    loads.egress_bps[from] += 8.0 * reads * namespace.catalog.mean_size();
    if let Some((station, seconds)) =
        mean_service(case, namespace, ServerRole::Edge, ServiceKind::Hit, from)
    {
        loads.stations[station].hits += hits * seconds;
    }

    // The miss ratio is expensive to estimate, and only needed if a replica has a service time.
    let misses = LazyCell::new(|| reads * min_miss_ratio(case, clients, from));
    let hedges_per_request = max_hedges_per_request(namespace, from);
    for QueriedReplica {
        at,
        requests_per_read,
    } in replicas_for_reads(namespace, from)
    {
        if let Some((station, seconds)) = mean_service(
            case,
            namespace,
            ServerRole::Replicas,
            ServiceKind::ReplicaRead,
            at,
        ) {
            let uncached = uncached_reads
                * requests_per_read
                * seconds
                * imbalance(case, station, clients, OpKind::Read);

            let load = &mut loads.stations[station];
            load.uncached += uncached;
            load.hedges += uncached * hedges_per_request;
            load.cold += reads * requests_per_read * seconds;
            load.misses += *misses * requests_per_read * seconds;
        }
    }
}

/// Returns the ratio of hedged to initial requests if every read from location `from` is hedged:
/// 0.5 for a quorum of two, or 0 if no spare replica is up.
fn max_hedges_per_request(namespace: &Namespace, from: LocationIx) -> f64 {
    let Namespace {
        policy, placement, ..
    } = namespace;
    if policy.hedge().is_none() {
        return 0.0;
    }

    // On a ring, other keys may have a spare replica even if the route's key doesn't.
    let is_ring = policy.copies_per_key(placement) < placement.count();
    policy
        .possible_routes(ReplicaOpKind::Read, from, placement)
        .iter()
        .flat_map(|possible| possible.route.candidates())
        .filter(|group| {
            let replicas = group.certain.iter().chain(&group.possible);
            let live = replicas.filter(|&&replica| !placement.is_avoided(from, replica));
            is_ring || live.count() > usize::from(group.queried)
        })
        .map(|group| 1.0 / f64::from(group.queried))
        .fold(0.0, f64::max)
}

/// Adds a stream's write load to the replicas that store the data.
fn add_write_load(
    case: &Case,
    clients: &ClientGroup,
    stream: &TrafficStream,
    loads: &mut OfferedLoads,
) {
    let namespace = &case.namespaces[clients.namespace];
    let Namespace {
        policy, placement, ..
    } = namespace;
    let mut add_writes = |at: LocationIx, per_second: f64| {
        if let Some((station, seconds)) = mean_service(
            case,
            namespace,
            ServerRole::Replicas,
            ServiceKind::ReplicaWrite,
            at,
        ) {
            loads.stations[station].uncached +=
                per_second * seconds * imbalance(case, station, clients, OpKind::Write);
        }
    };

    let writes = stream.writes_per_second();
    let copies = policy.copies_per_key(placement);
    let is_at_coordinator = copies == 1 && policy.coordinator_stores();
    if !is_at_coordinator && (policy.reaches_all() || copies < placement.count()) {
        let data_replicas = placement
            .replicas()
            .filter(|&replica| !policy.is_arbiter(replica));
        let writes_per_replica = writes * f64::from(copies) / data_replicas.clone().count() as f64;
        for replica in data_replicas {
            add_writes(placement.at[replica], writes_per_replica);
        }
    } else if policy.coordinator_stores() {
        for PossibleRoute {
            route,
            fraction: share,
        } in policy.possible_routes(ReplicaOpKind::Write, stream.location, placement)
        {
            add_writes(route.coordinator(), writes * share);
        }
    }
}

/// Returns an upper bound on the rate, per second, at which `clients` send `kind` operations to the
/// busiest machine of `station`. Assumes that all of their peak traffic reaches the station.
pub fn max_machine_rate(
    case: &Case,
    station: StationIx,
    clients: &ClientGroup,
    kind: OpKind,
) -> f64 {
    let rate: f64 = match clients.step {
        // The streams of later steps omit peaks, so use the flow's own arrivals.
        Some(StepRef { flow, index }) => {
            let steps = &case.flows[flow].steps;
            let streams = &case.client_groups[steps[0].client_group].streams;
            let flows: f64 = streams.iter().map(|stream| stream.process.max_rate()).sum();
            flows * f64::from(steps[index].keys) * clients.mix.fraction(kind)
        }
        None => clients
            .streams
            .iter()
            .map(|stream| stream.process.max_rate() * stream.mix.fraction(kind))
            .sum(),
    };

    let sharding = &case.stations[station].sharding;
    match sharding.balance {
        Balance::Even | Balance::Ranked => {
            rate * imbalance(case, station, clients, kind) / f64::from(sharding.machines)
        }
        Balance::Scattered => rate,
    }
}

fn imbalance(case: &Case, station: StationIx, clients: &ClientGroup, kind: OpKind) -> f64 {
    let default_popularity = case.namespaces[clients.namespace].catalog.popularity();
    let popularity = clients
        .keys_for(kind)
        .map_or(default_popularity, |keys| &keys.popularity);
    case.stations[station].sharding.imbalance(popularity)
}

/// Returns the station that handles `kind` requests at location `at`, and its mean service time in
/// seconds. Returns `None` if those requests take no time.
fn mean_service(
    case: &Case,
    namespace: &Namespace,
    role: ServerRole,
    kind: ServiceKind,
    at: LocationIx,
) -> Option<(StationIx, f64)> {
    let station = namespace.station(role, kind, at)?;
    Some((station, case.stations[station].mean_service[kind as usize]?))
}

/// Returns the mean read service time for the replica at `at`, or `None` if reads take no time.
pub fn mean_read_seconds(case: &Case, namespace: &Namespace, at: LocationIx) -> Option<f64> {
    case.stations[namespace.read_station(at)?].mean_service[ServiceKind::ReplicaRead as usize]
}

/// Returns a lower bound on the edge cache miss ratio at location `at`.
///
/// Falls back to 0 if there is no edge cache or the TTL model doesn't apply. The model excludes
/// write-through, multiple cache tiers, and client groups with custom read keys or a trace.
fn min_miss_ratio(case: &Case, clients: &ClientGroup, at: LocationIx) -> f64 {
    let namespace = &case.namespaces[clients.namespace];
    let Some(edge) = &namespace.edge else {
        return 0.0;
    };
    let popularity_is_known = clients.read_keys.is_none() && clients.trace.is_none();
    let has_other_tiers = namespace.upper.is_some() || namespace.local.is_some();
    if !popularity_is_known || has_other_tiers || edge.write_through > Probability::ZERO {
        return 0.0;
    }

    let reads: f64 = case
        .clients(clients.namespace)
        .flat_map(|clients| &clients.streams)
        .filter(|stream| stream.location == at)
        .map(TrafficStream::reads_per_second)
        .sum();

    ttl_miss_ratio(
        namespace.catalog.popularity(),
        reads,
        edge.lifetimes().mean_fresh,
    )
}

/// Returns a TTL cache's miss ratio at `read_rate` reads per second. Each miss caches the key for
/// `ttl`, so a key read r times per second has a miss ratio of 1 / (1 + r × TTL).
pub fn ttl_miss_ratio(popularity: &Popularity, read_rate: f64, ttl: Duration) -> f64 {
    popularity
        .mean_over_requests(|_, fraction| 1.0 / (1.0 + read_rate * fraction * ttl.as_secs_f64()))
}

/// A replica and its share of the read traffic.
pub struct QueriedReplica {
    pub at: LocationIx,
    /// The mean number of requests this replica receives per client read.
    pub requests_per_read: f64,
}

/// Returns the replicas queried by reads from location `from`, weighted by route probability.
fn replicas_for_reads(namespace: &Namespace, from: LocationIx) -> Vec<QueriedReplica> {
    let Namespace {
        policy, placement, ..
    } = namespace;

    let mut replicas = Vec::new();
    for PossibleRoute {
        route,
        fraction: share,
    } in policy.possible_routes(ReplicaOpKind::Read, from, placement)
    {
        for mut replica in replicas_on_route(namespace, route) {
            replica.requests_per_read *= share;
            replicas.push(replica);
        }
    }
    replicas
}

/// Returns the replicas that reads on `route` query, and how often each is queried.
pub fn replicas_on_route(namespace: &Namespace, route: Route) -> Vec<QueriedReplica> {
    if route.serving_replica().is_some() {
        return vec![QueriedReplica {
            at: route.coordinator(),
            requests_per_read: 1.0,
        }];
    }

    // Replica selection can be random or depend on the key, so use a Monte Carlo estimate.
    let placement = &namespace.placement;
    let mut counts = vec![0_u32; placement.at.len()];
    for draw in 0..REPLICA_DRAWS {
        let read = route.for_request(KeyId(draw), RngStream::for_trial(0, draw));
        read.for_each_queried(|replica| counts[replica] += 1);
    }

    // Ties are broken at random, so pool equally near replicas. Otherwise, noise would overstate the
    // busiest one's load by about 10%.
    let from = route.coordinator();
    let mut queried = placement.nearest[from].clone();
    queried.retain(|&replica| counts[replica] > 0);

    let mut replicas = Vec::new();
    for tied in queried.chunk_by(|&a, &b| placement.rank(from, a) == placement.rank(from, b)) {
        let requests: u32 = tied.iter().map(|&replica| counts[replica]).sum();
        let requests_per_read = f64::from(requests) / f64::from(REPLICA_DRAWS) / tied.len() as f64;
        replicas.extend(tied.iter().map(|&replica| QueriedReplica {
            at: placement.at[replica],
            requests_per_read,
        }));
    }
    replicas
}
