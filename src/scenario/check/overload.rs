//! Warns of servers and links whose offered load exceeds their capacity, and of `[site]` tables
//! without effect.

use indexmap::IndexMap;

use edgelag_core::base::{KeyId, LocationIx, Probability, RngStream, Span, Time};
use edgelag_core::case::sites::ReplacedTable;
use edgelag_core::case::traffic::Stream;
use edgelag_core::case::{Case, Namespace, Population};
use edgelag_core::model::faults::FaultEffect;
use edgelag_core::model::replication::{Exchange, ExchangeKind};
use edgelag_core::model::site::{ServiceKind, StationSpec};
use edgelag_core::model::workload::{ArrivalProcess, OpKind};

/// Number of random choices of replicas that are averaged.
const DRAWS: u32 = 64;
/// The load from which a queue has no steady state: 1, apart from rounding.
pub(super) const FULL: f64 = 1.0 - 1e-9;
/// Number of random keys that are averaged.
const KEY_DRAWS: u32 = 256;

/// The load that clients put on a location, per second.
#[derive(Clone, Copy, Debug, Default)]
struct Load {
    /// Seconds of work for writes, and for reads if there is no cache.
    uncached_work: f64,
    /// Seconds of work at the replicas for the misses of caches; at least.
    miss_work: f64,
    /// Seconds of work for reads, if caches answer all of them.
    hit_work: f64,
    /// Number of requests.
    requests: f64,
    /// Bits sent to clients.
    bits: f64,
}

/// Warnings about servers and links with an offered load of 1 or more, estimated from means.
/// Clients in closed loops are ignored: they adapt to the capacity.
pub(crate) fn overloads(case: &Case) -> Vec<String> {
    let loads = loads(case);
    let mut notes = Vec::new();
    for (at, (site, load)) in case.sites.iter().zip(loads).enumerate() {
        let (Some(site), place) = (site, &case.locations[at]) else {
            continue;
        };
        let station = site.station.as_ref();
        let note = station.and_then(|station| server_warning(station, &place.name, load));
        let slow = || station.and_then(|station| slow_server_warning(case, at, station, load));
        notes.extend(note.or_else(slow));
        let link = site
            .bandwidth
            .map(|bandwidth| load.bits / bandwidth.as_bits_per_second());
        if let Some(load) = link.filter(|&load| load >= FULL) {
            notes.push(format!(
                "offered load exceeds capacity: the load on the link of {} is {load:.2}; its queue grows without \
                 bound",
                place.name
            ));
        }
    }
    notes.extend(replaced_tables(case));
    notes
}

/// Estimates the mean number of busy servers at each location.
pub(crate) fn set_mean_busy(case: &mut Case) {
    let loads = loads(case);
    for (site, load) in case.sites.iter_mut().zip(loads) {
        if let Some(station) = site.as_mut().and_then(|site| site.station.as_mut()) {
            station.mean_busy = load.uncached_work + load.miss_work + load.hit_work;
        }
    }
}

fn loads(case: &Case) -> Vec<Load> {
    let mut loads = vec![Load::default(); case.sites.len()];
    for clients in &case.populations {
        let open = clients
            .streams
            .iter()
            .filter(|stream| !matches!(stream.process, ArrivalProcess::Closed { .. }));
        if !loads.is_empty() {
            open.for_each(|stream| add_load(case, clients, stream, &mut loads));
        }
    }
    loads
}

/// Warnings about `[site]` tables that a later table replaces.
fn replaced_tables(case: &Case) -> Vec<String> {
    let mut tables: IndexMap<(&str, &str), Vec<&str>> = IndexMap::new();
    for ReplacedTable { at, name, by } in &case.replaced_tables {
        tables
            .entry((name, by))
            .or_default()
            .push(&case.locations[*at].name);
    }
    let note = |((replaced, by), places): ((&str, &str), Vec<&str>)| {
        let others = if places.len() > 1 {
            " and other locations"
        } else {
            ""
        };
        let first = places[0];
        format!(
            "[site.{replaced}] has no effect at {first}{others}: the later table [site.{by}] replaces all of its keys"
        )
    };
    tables.into_iter().map(note).collect()
}

fn server_warning(station: &StationSpec, place: &str, load: Load) -> Option<String> {
    let consequence = match station.queue {
        None => "the queue grows without bound",
        Some(_) => "a full queue rejects requests",
    };
    let servers = f64::from(station.servers);
    let work_with = |work: f64| (load.uncached_work + work) / servers;
    let (uncached, with_misses, with_hits) = (
        work_with(0.0),
        work_with(load.miss_work),
        work_with(load.hit_work),
    );
    if uncached >= FULL {
        Some(format!(
            "offered load exceeds capacity: the load on the servers of {place} is {uncached:.2}; {consequence}"
        ))
    } else if with_misses >= FULL {
        Some(format!(
            "offered load exceeds capacity: the load on the servers of {place} is about {with_misses:.1}, because caches \
             miss too often; {consequence}"
        ))
    } else {
        (with_hits >= FULL).then(|| {
            format!(
                "offered load exceeds capacity: the load on the servers of {place} is {with_hits:.2} if its cache \
                 answers all reads; {consequence}"
            )
        })
    }
}

/// A warning if a fault slows servers down until the offered load exceeds their capacity.
fn slow_server_warning(
    case: &Case,
    at: usize,
    station: &StationSpec,
    load: Load,
) -> Option<String> {
    let slowed = case.faults.iter().filter_map(|fault| match &fault.effect {
        FaultEffect::Slow {
            at: places, factor, ..
        } if places.contains(&LocationIx::from_position(at)) => Some((
            fault,
            load.uncached_work / f64::from(station.servers) * factor,
        )),
        _ => None,
    });
    let (fault, load) = slowed
        .max_by(|a, b| a.1.total_cmp(&b.1))
        .filter(|&(_, load)| load >= FULL)?;
    let (place, fault) = (&case.locations[at].name, &fault.name);
    Some(format!(
        "offered load exceeds capacity: the load on the servers of {place} is {load:.2} during `fault.{fault}`; the \
         queue grows until the fault ends"
    ))
}

/// Adds the load of one arrival stream.
fn add_load(case: &Case, clients: &Population, stream: &Stream, loads: &mut [Load]) {
    let namespace = &case.namespaces[clients.namespace];
    let mean = |at: LocationIx, work: ServiceKind| case.station(at)?.mean_service[work as usize];
    let (from, rate) = (stream.location, stream.per_second);
    let [reads, lists] = [OpKind::Read, OpKind::List].map(|kind| rate * stream.mix.share(kind));
    // A location that keeps lists answers nearly all of them itself.
    let keeps_lists = namespace.list_ttl > Span::ZERO;
    if let Some(load) = loads.get_mut(from.index()) {
        load.bits += 8.0 * reads * namespace.catalogue.mean_size();
        let cached_reads = if namespace.edge.is_some() { reads } else { 0.0 };
        let hits = cached_reads + if keeps_lists { lists } else { 0.0 };
        if let Some(mean) = mean(from, ServiceKind::Hit) {
            load.hit_work += hits * mean;
            load.requests += hits;
        }
    }
    let (policy, placement) = (&namespace.policy, &namespace.placement);
    let listed_keys = if keeps_lists {
        0.0
    } else {
        lists * f64::from(clients.keys_per_list)
    };
    let uncached_reads = listed_keys + if namespace.edge.is_none() { reads } else { 0.0 };
    let asked: Vec<(LocationIx, f64, f64)> = replicas_asked(namespace, from)
        .into_iter()
        .filter_map(|(at, requests)| Some((at, requests, mean(at, ServiceKind::ReplicaRead)?)))
        .collect();
    let misses = if asked.is_empty() {
        0.0
    } else {
        reads * miss_share(case, clients, from)
    };
    for (at, requests, mean) in asked {
        loads[at].uncached_work += uncached_reads * requests * mean;
        loads[at].miss_work += misses * requests * mean;
        loads[at].requests += uncached_reads * requests;
    }
    let mut add_work = |at: LocationIx, work: ServiceKind, rate: f64| {
        if let Some(mean) = mean(at, work) {
            loads[at].uncached_work += rate * mean;
            loads[at].requests += rate;
        }
    };
    let writes = stream.writes_per_second();
    let coordinator = policy.coordinator(ExchangeKind::Write, from, placement);
    let copies = policy.copies(placement);
    if namespace.capabilities.reaches_all || copies < placement.count() {
        let writes = writes * f64::from(copies) / f64::from(placement.count());
        placement
            .at
            .iter()
            .for_each(|&at| add_work(at, ServiceKind::ReplicaWrite, writes));
    } else if policy.coordinator_stores() {
        add_work(coordinator, ServiceKind::ReplicaWrite, writes);
    }
}

/// The share of reads that miss an edge cache, at least. Each key is fetched once in the TTL and
/// the mean time between two reads. 0 without a cache, and where this does not hold: with
/// write-through, with further tiers, and for keys of unknown popularity.
fn miss_share(case: &Case, clients: &Population, at: LocationIx) -> f64 {
    let namespace = &case.namespaces[clients.namespace];
    let is_known = clients.read_keys.is_none() && clients.trace.is_none();
    let Some(edge) = &namespace.edge else {
        return 0.0;
    };
    let has_other_fills = edge.write_through > Probability::ZERO;
    if !is_known || has_other_fills || namespace.upper.is_some() || namespace.local.is_some() {
        return 0.0;
    }
    let streams = case
        .clients(clients.namespace)
        .flat_map(|clients| &clients.streams)
        .filter(|stream| stream.location == at);
    let reads: f64 = streams.map(Stream::reads_per_second).sum();
    let (popularity, mut rng) = (
        namespace.catalogue.popularity(),
        RngStream::of_trial(0, 0).rng(),
    );
    let missed = |_| {
        let share = popularity.share(popularity.sample(Time::ZERO, &mut rng), Time::ZERO);
        1.0 / (1.0 + reads * share * edge.ttl.mean.as_secs_f64())
    };
    (0..KEY_DRAWS).map(missed).sum::<f64>() / f64::from(KEY_DRAWS)
}

/// The locations whose replicas answer reads from a location, with the mean number of requests to
/// each.
pub(super) fn replicas_asked(namespace: &Namespace, from: LocationIx) -> Vec<(LocationIx, f64)> {
    let (policy, placement) = (&namespace.policy, &namespace.placement);
    let coordinator = policy.coordinator(ExchangeKind::Read, from, placement);
    if policy.coordinator_stores() {
        return vec![(coordinator, 1.0)];
    }
    let mut requests = vec![0.0; placement.at.len()];
    for draw in 0..DRAWS {
        let exchange = Exchange::new(
            KeyId(draw),
            ExchangeKind::Read,
            coordinator,
            RngStream::of_trial(0, draw),
        );
        policy.asked(&exchange, placement, |asked| {
            requests[usize::from(asked)] += 1.0 / f64::from(DRAWS);
        });
    }
    placement
        .at
        .iter()
        .copied()
        .zip(requests)
        .filter(|&(_, requests)| requests > 0.0)
        .collect()
}
