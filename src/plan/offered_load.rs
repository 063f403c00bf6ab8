//! Estimates the load that clients offer to servers and links, from mean rates and mean service
//! times. Nothing is simulated.

use std::cell::LazyCell;

use edgelag_base::{Duration, KeyId, LocationIx, Probability, RngStream, StationIx};
use edgelag_model::case::{Case, ClientGroup, Namespace, TrafficStream};
use edgelag_model::replication::{PossibleRoute, ReplicaOpKind, Route};
use edgelag_model::station::{ServerRole, ServiceKind};
use edgelag_model::workload::{ArrivalProcess, OpKind, Popularity};

/// A queue with this load or more grows without bound. The value is 1, less a margin for rounding
/// errors.
pub const FULL_LOAD: f64 = 1.0 - 1e-9;

/// How many reads are sampled to estimate which replicas a policy asks.
const REPLICA_DRAWS: u32 = 64;

/// The load that clients put on a station, per second, if each machine were like the busiest.
#[derive(Clone, Copy, Debug, Default)]
pub struct OfferedLoad {
    /// Seconds of work for writes, and for reads if there is no cache.
    pub uncached: f64,
    /// Seconds of work at the replicas for the misses of caches; a lower bound.
    pub misses: f64,
    /// Seconds of work for reads, if caches serve all of them.
    pub hits: f64,
    /// Seconds of work at the replicas for reads, if no cache serves any.
    pub cold: f64,
}

impl OfferedLoad {
    /// A lower bound of the seconds of work. The work for misses and that for hits are not added,
    /// because the latter assumes that no read misses.
    pub fn lower_bound(self) -> f64 {
        self.uncached + self.misses.max(self.hits)
    }
}

/// The load that clients put on all stations and links.
pub struct OfferedLoads {
    /// By station.
    pub stations: Vec<OfferedLoad>,
    /// By location: the bits per second that it sends to clients.
    pub egress_bps: Vec<f64>,
}

/// Estimates the mean load of each station and link.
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

/// Adds the reads of a stream to the loads of its own location and of the replicas.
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
        // How many of the reads leave the application is not known.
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

    // Estimating the misses is slow, so it is done only if a replica has a service time.
    let misses = LazyCell::new(|| reads * min_miss_ratio(case, clients, from));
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
            let load = &mut loads.stations[station];
            load.uncached += uncached_reads
                * requests_per_read
                * seconds
                * imbalance(case, station, clients, OpKind::Read);
            load.cold += reads * requests_per_read * seconds;
            load.misses += *misses * requests_per_read * seconds;
        }
    }
}

/// Adds the writes of a stream to the loads of the replicas that store them.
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

fn imbalance(case: &Case, station: StationIx, clients: &ClientGroup, kind: OpKind) -> f64 {
    let default_popularity = case.namespaces[clients.namespace].catalog.popularity();
    let popularity = clients
        .keys_for(kind)
        .map_or(default_popularity, |keys| &keys.popularity);
    case.stations[station].sharding.imbalance(popularity)
}

/// The station that does a kind of work at a location, and its mean service time in seconds; `None`
/// if the work takes no time there.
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

/// The mean service time of a read at a replica; `None` if it takes no time.
pub fn mean_read_seconds(case: &Case, namespace: &Namespace, at: LocationIx) -> Option<f64> {
    case.stations[namespace.read_station(at)?].mean_service[ServiceKind::ReplicaRead as usize]
}

/// A lower bound of the share of reads that miss the edge cache at a location.
///
/// Returns 0 if there is no edge cache. Also returns 0 where the formula does not apply: with
/// write-through, with further tiers of caches, and if the clients have their own keys or a trace.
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

/// The share of `reads` per second that miss, if each miss keeps its key for a `ttl`. For a key
/// with r reads per second, it is 1 / (1 + r × TTL).
pub fn ttl_miss_ratio(popularity: &Popularity, read_rate: f64, ttl: Duration) -> f64 {
    popularity
        .mean_over_requests(|_, fraction| 1.0 / (1.0 + read_rate * fraction * ttl.as_secs_f64()))
}

/// A replica that serves reads.
pub struct QueriedReplica {
    pub at: LocationIx,
    /// The mean number of requests that it receives for each read.
    pub requests_per_read: f64,
}

/// The replicas that serve the reads from a location.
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

/// The replicas that serve the reads on one route.
pub fn replicas_on_route(namespace: &Namespace, route: Route) -> Vec<QueriedReplica> {
    if route.serving_replica().is_some() {
        return vec![QueriedReplica {
            at: route.coordinator(),
            requests_per_read: 1.0,
        }];
    }

    // The policy may choose replicas by key or at random, so average over many reads.
    let mut replicas: Vec<QueriedReplica> = namespace
        .placement
        .at
        .iter()
        .map(|&at| QueriedReplica {
            at,
            requests_per_read: 0.0,
        })
        .collect();
    for draw in 0..REPLICA_DRAWS {
        let read = route.for_request(KeyId(draw), RngStream::for_trial(0, draw));
        read.for_each_queried(|replica| {
            replicas[replica].requests_per_read += 1.0 / f64::from(REPLICA_DRAWS);
        });
    }

    replicas.retain(|replica| replica.requests_per_read > 0.0);
    replicas
}
