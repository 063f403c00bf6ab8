//! Warns about capacity problems: overloaded servers and links, and billed machines with no
//! capacity limit.

use edgelag_base::{LocationIx, StationIx};
use edgelag_model::case::Case;
use edgelag_model::faults::FaultEffect;
use edgelag_model::station::{ServerRole, StationOwner};
use edgelag_plan::load_conditions::{TimedLoad, highest_loads};
use edgelag_plan::offered_load::{FULL_LOAD, OfferedLoad, estimate_loads};

use super::{Warning, key_in};

/// Warns about servers and links whose highest estimated load reaches their capacity.
pub(crate) fn overloads(case: &Case) -> Vec<Warning> {
    if case.limited_stations().next().is_none() && case.bandwidths.is_empty() {
        return Vec::new();
    }
    let mean_loads = estimate_loads(case);
    let max_loads = highest_loads(case, &mean_loads);

    let mut warnings = Vec::new();
    for (station, servers) in case.limited_stations() {
        let servers = f64::from(servers);
        let warning = server_warning(case, station, servers, &max_loads.stations[station])
            .or_else(|| slow_server_warning(case, station, servers, mean_loads.stations[station]));
        warnings.extend(warning.map(|text| Warning {
            subject: format!("load of {}", case.station_name(station)),
            key: servers_key(case, station),
            text,
        }));
    }

    for (position, bits) in max_loads.bits.iter().enumerate() {
        let at = LocationIx::from_position(position);
        let Some(bandwidth) = case.bandwidth(at) else {
            continue;
        };

        let link_load = bits.load / bandwidth.as_bits_per_second();
        if link_load >= FULL_LOAD {
            let location = &case.locations[at].name;
            warnings.push(Warning { subject: format!("link of {location}"), key: key_in("site", location, "bandwidth"), text: format!(
                "offered load exceeds capacity: the load on the link of {} is {link_load:.2}{}; \
                 its queue grows {}",
                case.locations[at].name,
                bits.when_suffix(),
                bits.growth_phrase()
            ) });
        }
    }
    warnings
}

fn servers_key(case: &Case, station: StationIx) -> String {
    let station = &case.stations[station];
    let StationOwner::Namespace(namespace, role) = station.owner else {
        return key_in("site", &case.locations[station.at].name, "concurrency");
    };

    let setting = match role {
        ServerRole::Replicas => "concurrency",
        ServerRole::Edge => "cache.edge.concurrency",
        ServerRole::Upper => "cache.upper.concurrency",
    };
    key_in("namespace", &case.namespaces[namespace].name, setting)
}

/// Warns about replicas that are billed per machine but have unlimited capacity, which makes them
/// look cheap at any traffic level.
pub(crate) fn billed_without_capacity(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for namespace in &case.namespaces {
        if !namespace.pays_for_machines() {
            continue;
        }
        let unlimited_replica = namespace
            .placement
            .at
            .iter()
            .find(|&&at| case.replica_stations(namespace, at).is_empty());
        let Some(&at) = unlimited_replica else {
            continue;
        };

        warnings.push(Warning {
            subject: format!("capacity of the billed machines of {}", namespace.name),
            key: key_in("namespace", &namespace.name, "price"),
            text: format!(
                "the replica of `{}` in {} is billed as one machine, but has unlimited capacity; \
                 set `concurrency` and `service` in the namespace",
                namespace.name, case.locations[at].name
            ),
        });
    }
    warnings
}

fn server_warning(
    case: &Case,
    station: StationIx,
    servers: f64,
    timed_load: &TimedLoad<OfferedLoad>,
) -> Option<String> {
    let load = timed_load.load;
    let uncached = load.uncached / servers;
    let with_misses = (load.uncached + load.misses) / servers;
    let with_hits = (load.uncached + load.hits) / servers;

    let time = timed_load.when_suffix();
    let amount = if uncached >= FULL_LOAD {
        format!("{uncached:.2}{time}")
    } else if with_misses >= FULL_LOAD {
        format!("about {with_misses:.1}{time}, because caches miss too often")
    } else if with_hits >= FULL_LOAD {
        format!("{with_hits:.2}{time} if its cache serves all reads")
    } else {
        return None;
    };
    let consequence = match case.stations[station].queue {
        None => format!("the queue grows {}", timed_load.growth_phrase()),
        Some(_) => "a full queue rejects requests".to_owned(),
    };
    Some(format!(
        "offered load exceeds capacity: the load on the servers of {} is {amount}; {consequence}",
        case.station_name(station)
    ))
}

/// Warns if a slowdown fault overloads the server pool `station`.
fn slow_server_warning(
    case: &Case,
    station: StationIx,
    servers: f64,
    load: OfferedLoad,
) -> Option<String> {
    let location = case.stations[station].at;
    let baseline_load = load.uncached / servers;
    let loads_in_faults = case.faults.iter().filter_map(|fault| match &fault.effect {
        FaultEffect::Slow { at, factor, .. } if at.contains(&location) => {
            Some((&fault.name, baseline_load * factor))
        }
        _ => None,
    });
    let (fault, highest_load) = loads_in_faults
        .max_by(|(_, a), (_, b)| a.total_cmp(b))
        .filter(|&(_, load)| load >= FULL_LOAD)?;

    Some(format!(
        "offered load exceeds capacity: the load on the servers of {} is {highest_load:.2} during \
         `fault.{fault}`; the queue grows until the fault ends",
        case.station_name(station)
    ))
}
