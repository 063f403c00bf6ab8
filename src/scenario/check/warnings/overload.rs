//! Estimates the offered load of servers and links from means, and warns if it exceeds their
//! capacity. Also warns of `[site]` tables without effect.

use std::cell::LazyCell;

use indexmap::IndexMap;

use edgelag_core::base::{KeyId, LocationIx, Probability, RngStream, Span, Time};
use edgelag_core::case::ReplacedTable;
use edgelag_core::case::Stream;
use edgelag_core::case::{Case, Namespace, Population};
use edgelag_core::model::faults::FaultEffect;
use edgelag_core::model::replication::{Exchange, ExchangeKind};
use edgelag_core::model::site::{ServiceKind, StationSpec};
use edgelag_core::model::workload::{ArrivalProcess, OpKind};

/// The load from which a queue has no steady state: 1, apart from rounding.
pub(super) const FULL_LOAD: f64 = 1.0 - 1e-9;

/// Number of random choices of replicas that are averaged.
const REPLICA_DRAWS: u32 = 64;

/// Number of random keys that are averaged.
const KEY_DRAWS: u32 = 256;

/// The load that clients put on a location, per second.
#[derive(Clone, Copy, Debug, Default)]
struct OfferedLoad {
    /// Seconds of work for writes, and for reads if there is no cache.
    uncached_work: f64,
    /// Seconds of work at the replicas for the misses of caches; a lower bound.
    miss_work: f64,
    /// Seconds of work for reads, if caches answer all of them.
    hit_work: f64,
    /// Bits sent to clients.
    bits: f64,
}

/// Warns of servers and links with an offered load of 1 or more, and of replaced `[site]` tables.
pub(crate) fn overloads(case: &Case) -> Vec<String> {
    let loads = offered_loads(case);

    let mut warnings = Vec::new();
    for (position, site) in case.sites.iter().enumerate() {
        let Some(site) = site else { continue };
        let at = LocationIx::from_position(position);
        let location = &case.locations[at].name;
        let load = loads[at];

        if let Some(station) = &site.station {
            let warning = server_warning(station, location, load)
                .or_else(|| slow_server_warning(case, at, station, load));
            warnings.extend(warning);
        }

        if let Some(bandwidth) = site.bandwidth {
            let link_load = load.bits / bandwidth.as_bits_per_second();
            if link_load >= FULL_LOAD {
                warnings.push(format!(
                    "offered load exceeds capacity: the load on the link of {location} is \
                     {link_load:.2}; its queue grows without bound"
                ));
            }
        }
    }

    warnings.extend(replaced_tables(case));
    warnings
}

/// Estimates the mean number of busy servers at each location.
pub(crate) fn set_mean_busy(case: &mut Case) {
    let loads = offered_loads(case);
    for (site, load) in case.sites.iter_mut().zip(loads) {
        if let Some(site) = site
            && let Some(station) = &mut site.station
        {
            station.mean_busy = load.uncached_work + load.miss_work + load.hit_work;
        }
    }
}

fn server_warning(station: &StationSpec, location: &str, load: OfferedLoad) -> Option<String> {
    let servers = f64::from(station.servers);
    let uncached = load.uncached_work / servers;
    let with_misses = (load.uncached_work + load.miss_work) / servers;
    let with_hits = (load.uncached_work + load.hit_work) / servers;

    let amount = if uncached >= FULL_LOAD {
        format!("{uncached:.2}")
    } else if with_misses >= FULL_LOAD {
        format!("about {with_misses:.1}, because caches miss too often")
    } else if with_hits >= FULL_LOAD {
        format!("{with_hits:.2} if its cache answers all reads")
    } else {
        return None;
    };
    let consequence = match station.queue {
        None => "the queue grows without bound",
        Some(_) => "a full queue rejects requests",
    };
    Some(format!(
        "offered load exceeds capacity: the load on the servers of {location} is {amount}; \
         {consequence}"
    ))
}

/// A warning if a fault slows servers down until the offered load exceeds their capacity.
fn slow_server_warning(
    case: &Case,
    location: LocationIx,
    station: &StationSpec,
    load: OfferedLoad,
) -> Option<String> {
    let usual_load = load.uncached_work / f64::from(station.servers);
    let loads_in_faults = case.faults.iter().filter_map(|fault| match &fault.effect {
        FaultEffect::Slow { at, factor, .. } if at.contains(&location) => {
            Some((&fault.name, usual_load * factor))
        }
        _ => None,
    });
    let (fault, highest_load) = loads_in_faults
        .max_by(|(_, a), (_, b)| a.total_cmp(b))
        .filter(|&(_, load)| load >= FULL_LOAD)?;

    Some(format!(
        "offered load exceeds capacity: the load on the servers of {} is {highest_load:.2} during \
         `fault.{fault}`; the queue grows until the fault ends",
        case.locations[location].name
    ))
}

/// Warns of `[site]` tables that a later table replaces.
fn replaced_tables(case: &Case) -> Vec<String> {
    let mut locations_by_tables: IndexMap<(&str, &str), Vec<&str>> = IndexMap::new();
    for ReplacedTable { at, name, by } in &case.replaced_tables {
        let locations = locations_by_tables.entry((name, by)).or_default();
        locations.push(&case.locations[*at].name);
    }

    let mut warnings = Vec::new();
    for ((replaced, later), locations) in locations_by_tables {
        let first = locations[0];
        let others = if locations.len() > 1 {
            " and other locations"
        } else {
            ""
        };
        warnings.push(format!(
            "[site.{replaced}] has no effect at {first}{others}: the later table [site.{later}] \
             replaces all of its keys"
        ));
    }
    warnings
}

/// The load of each location; empty without `[site]` tables.
fn offered_loads(case: &Case) -> Vec<OfferedLoad> {
    if case.sites.is_empty() {
        return Vec::new();
    }

    let mut loads = vec![OfferedLoad::default(); case.sites.len()];
    for clients in &case.populations {
        for stream in &clients.streams {
            // Clients in closed loops adapt to the capacity.
            if matches!(stream.process, ArrivalProcess::Closed { .. }) {
                continue;
            }
            add_read_load(case, clients, stream, &mut loads);
            add_write_load(case, clients, stream, &mut loads);
        }
    }
    loads
}

/// Adds the reads and lists of a stream to the loads of its own location and of the replicas.
fn add_read_load(case: &Case, clients: &Population, stream: &Stream, loads: &mut [OfferedLoad]) {
    let namespace = &case.namespaces[clients.namespace];
    let from = stream.location;
    let reads = stream.per_second * stream.mix.share(OpKind::Read);
    let lists = stream.per_second * stream.mix.share(OpKind::List);

    let mut hits = 0.0;
    let mut uncached_reads = 0.0;
    if namespace.edge.is_some() {
        hits += reads;
    } else {
        uncached_reads += reads;
    }
    // A location that keeps lists answers nearly all of them itself.
    if namespace.list_ttl > Span::ZERO {
        hits += lists;
    } else {
        uncached_reads += lists * f64::from(clients.keys_per_list);
    }

    if let Some(load) = loads.get_mut(from.index()) {
        load.bits += 8.0 * reads * namespace.catalogue.mean_size();
        if let Some(seconds) = mean_service_seconds(case, from, ServiceKind::Hit) {
            load.hit_work += hits * seconds;
        }
    }

    // Estimating the misses takes many draws, and most replicas have no service time.
    let misses = LazyCell::new(|| reads * miss_share(case, clients, from));
    for AskedReplica {
        at,
        requests_per_read,
    } in replicas_asked(namespace, from)
    {
        if let Some(seconds) = mean_service_seconds(case, at, ServiceKind::ReplicaRead) {
            loads[at].uncached_work += uncached_reads * requests_per_read * seconds;
            loads[at].miss_work += *misses * requests_per_read * seconds;
        }
    }
}

/// Adds the writes of a stream to the loads of the replicas that store them.
fn add_write_load(case: &Case, clients: &Population, stream: &Stream, loads: &mut [OfferedLoad]) {
    let Namespace {
        policy,
        placement,
        capabilities,
        ..
    } = &case.namespaces[clients.namespace];
    let mut add_writes = |at: LocationIx, per_second: f64| {
        if let Some(seconds) = mean_service_seconds(case, at, ServiceKind::ReplicaWrite) {
            loads[at].uncached_work += per_second * seconds;
        }
    };

    let writes = stream.writes_per_second();
    let copies = policy.copies(placement);
    if capabilities.reaches_all || copies < placement.count() {
        let writes_per_replica = writes * f64::from(copies) / f64::from(placement.count());
        for &at in &placement.at {
            add_writes(at, writes_per_replica);
        }
    } else if policy.coordinator_stores() {
        let coordinator = policy.coordinator(ExchangeKind::Write, stream.location, placement);
        add_writes(coordinator, writes);
    }
}

/// The mean service time of a kind of request; `None` if it takes no time at this location.
pub(super) fn mean_service_seconds(case: &Case, at: LocationIx, kind: ServiceKind) -> Option<f64> {
    case.station(at)?.mean_service[kind as usize]
}

/// A lower bound of the share of reads that miss an edge cache: each key is fetched once in the TTL
/// and the mean time between two reads.
///
/// It is 0 without a cache, and where this does not hold: with write-through, with further tiers,
/// and for keys of unknown popularity.
fn miss_share(case: &Case, clients: &Population, at: LocationIx) -> f64 {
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
        .map(Stream::reads_per_second)
        .sum();

    // The keys are drawn by their popularity, so their mean is the mean over reads.
    let popularity = namespace.catalogue.popularity();
    let mut rng = RngStream::of_trial(0, 0).rng();
    let mut sum = 0.0;
    for _ in 0..KEY_DRAWS {
        let key = popularity.sample(Time::ZERO, &mut rng);
        let reads_of_key = reads * popularity.share(key, Time::ZERO);
        sum += 1.0 / (1.0 + reads_of_key * edge.ttl.mean.as_secs_f64());
    }
    sum / f64::from(KEY_DRAWS)
}

/// A replica that answers reads.
pub(super) struct AskedReplica {
    pub(super) at: LocationIx,
    /// The mean number of requests that it receives for each read.
    pub(super) requests_per_read: f64,
}

/// The replicas that answer the reads from a location.
pub(super) fn replicas_asked(namespace: &Namespace, from: LocationIx) -> Vec<AskedReplica> {
    let Namespace {
        policy, placement, ..
    } = namespace;
    let coordinator = policy.coordinator(ExchangeKind::Read, from, placement);
    if policy.coordinator_stores() {
        return vec![AskedReplica {
            at: coordinator,
            requests_per_read: 1.0,
        }];
    }

    // The choice can depend on the key and on chance.
    let mut replicas: Vec<AskedReplica> = placement
        .at
        .iter()
        .map(|&at| AskedReplica {
            at,
            requests_per_read: 0.0,
        })
        .collect();
    for draw in 0..REPLICA_DRAWS {
        let stream = RngStream::of_trial(0, draw);
        let exchange = Exchange::new(KeyId(draw), ExchangeKind::Read, coordinator, stream);
        policy.asked(&exchange, placement, |replica| {
            replicas[replica].requests_per_read += 1.0 / f64::from(REPLICA_DRAWS);
        });
    }

    replicas.retain(|replica| replica.requests_per_read > 0.0);
    replicas
}
