//! Warns of servers and links whose offered load exceeds their capacity, of servers that are
//! billed without a capacity, and of `[site]` tables without effect.

use indexmap::{IndexMap, IndexSet};

use edgelag_base::LocationIx;
use edgelag_model::case::{Case, ReplacedTable, SitePart};
use edgelag_model::faults::FaultEffect;
use edgelag_model::site::StationSpec;

use super::Warning;
use super::situations::{Situation, situations};
use crate::offered_load::{FULL_LOAD, OfferedLoad, estimate_loads};

/// Warns of servers and links with an offered load of 1 or more at any time.
pub(crate) fn overloads(case: &Case) -> Vec<String> {
    let mean_loads = estimate_loads(case);
    let highest_loads = highest_loads(case, &mean_loads);

    let mut warnings = Vec::new();
    for (position, site) in case.sites.iter().enumerate() {
        let Some(site) = site else { continue };
        let at = LocationIx::from_position(position);
        let location = &case.locations[at].name;
        let HighestLoads { servers, link } = &highest_loads[at];

        if let Some(station) = &site.station {
            let warning = server_warning(station, location, servers)
                .or_else(|| slow_server_warning(case, at, station, mean_loads[at]));
            warnings.extend(warning);
        }

        if let Some(bandwidth) = site.bandwidth {
            let link_load = link.load.bits / bandwidth.as_bits_per_second();
            if link_load >= FULL_LOAD {
                warnings.push(format!(
                    "offered load exceeds capacity: the load on the link of {location} is \
                     {link_load:.2}{}; its queue grows {}",
                    link.time(),
                    link.duration()
                ));
            }
        }
    }
    warnings
}

/// Warns of replicas whose servers are billed, but answer any load. Their price would look good at
/// any traffic.
pub(crate) fn billed_without_capacity(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for namespace in &case.namespaces {
        if !namespace.pays_for_servers() {
            continue;
        }
        let without_servers = namespace
            .placement
            .at
            .iter()
            .find(|&&at| case.servers_of_replicas(at).is_none());
        let Some(&at) = without_servers else {
            continue;
        };

        warnings.push(Warning {
            subject: format!("capacity of the billed servers of {}", namespace.name),
            text: format!(
                "the replica of `{}` in {} is billed as one server, but answers any load; give it a \
                 capacity: [site.NAME] at = \"replicas\", with `servers` and `service.replica_read`",
                namespace.name, case.locations[at].name
            ),
        });
    }
    warnings
}

/// The load of a location in some situation.
#[derive(Clone)]
struct TimedLoad {
    load: OfferedLoad,
    /// See [`Situation::when`]; `None` for the mean over the run.
    when: Option<String>,
}

impl TimedLoad {
    /// The words that follow the amount of the load.
    fn time(&self) -> String {
        match &self.when {
            Some(when) => format!(" {when}"),
            None => String::new(),
        }
    }

    /// How long a queue grows under this load.
    fn duration(&self) -> &'static str {
        match self.when {
            Some(_) => "as long as this load lasts",
            None => "without bound",
        }
    }
}

/// The situations in which the servers and the link of a location have most to do.
struct HighestLoads {
    servers: TimedLoad,
    link: TimedLoad,
}

/// The highest loads of each location, among the mean and all situations.
fn highest_loads(case: &Case, mean_loads: &[OfferedLoad]) -> Vec<HighestLoads> {
    /// A situation must exceed the load by this factor, so that rounding errors name none.
    const HIGHER: f64 = 1.0 + 1e-9;

    let mut highest = Vec::new();
    for &load in mean_loads {
        let mean = TimedLoad { load, when: None };
        highest.push(HighestLoads {
            servers: mean.clone(),
            link: mean,
        });
    }
    if highest.is_empty() {
        return highest;
    }

    for Situation { when, case, down } in situations(case) {
        for (position, load) in estimate_loads(&case).into_iter().enumerate() {
            if down.contains(&LocationIx::from_position(position)) {
                continue;
            }

            let HighestLoads { servers, link } = &mut highest[position];
            let timed = TimedLoad {
                load,
                when: Some(when.clone()),
            };
            if load.least_work() > HIGHER * servers.load.least_work() {
                servers.clone_from(&timed);
            }
            if load.bits > HIGHER * link.load.bits {
                *link = timed;
            }
        }
    }
    highest
}

fn server_warning(station: &StationSpec, location: &str, timed: &TimedLoad) -> Option<String> {
    let load = timed.load;
    let servers = f64::from(station.servers);
    let uncached = load.uncached_work / servers;
    let with_misses = (load.uncached_work + load.miss_work) / servers;
    let with_hits = (load.uncached_work + load.hit_work) / servers;

    let time = timed.time();
    let amount = if uncached >= FULL_LOAD {
        format!("{uncached:.2}{time}")
    } else if with_misses >= FULL_LOAD {
        format!("about {with_misses:.1}{time}, because caches miss too often")
    } else if with_hits >= FULL_LOAD {
        format!("{with_hits:.2}{time} if its cache answers all reads")
    } else {
        return None;
    };
    let consequence = match station.queue {
        None => format!("the queue grows {}", timed.duration()),
        Some(_) => "a full queue rejects requests".to_owned(),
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

/// Warns of `[site]` tables of which a later table replaces a part.
pub(crate) fn replaced_table_warnings(case: &Case) -> Vec<String> {
    let mut locations_by_tables: IndexMap<_, IndexSet<&str>> = IndexMap::new();
    for ReplacedTable { at, part, name, by } in &case.replaced_tables {
        let locations = locations_by_tables.entry((name, by, part)).or_default();
        locations.insert(&case.locations[*at].name);
    }

    let mut warnings = Vec::new();
    for ((replaced, later, part), locations) in locations_by_tables {
        let part = match part {
            SitePart::Servers => "servers and service times",
            SitePart::Bandwidth => "bandwidth",
            SitePart::Cache => "cache capacity",
        };
        let first = locations[0];
        let others = if locations.len() > 1 {
            " and other locations"
        } else {
            ""
        };
        warnings.push(format!(
            "[site.{later}] replaces the {part} of [site.{replaced}] at {first}{others}"
        ));
    }
    warnings
}
