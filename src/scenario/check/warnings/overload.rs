//! Warns of servers and links whose offered load exceeds their capacity, and of `[site]` tables
//! without effect.

use indexmap::IndexMap;

use crate::offered_load::{FULL_LOAD, OfferedLoad, estimate_highest_loads, estimate_loads};
use edgelag_core::base::LocationIx;
use edgelag_core::case::{Case, ReplacedTable};
use edgelag_core::model::faults::FaultEffect;
use edgelag_core::model::site::StationSpec;

/// Warns of servers and links with an offered load of 1 or more, and of replaced `[site]` tables.
pub(crate) fn overloads(case: &Case) -> Vec<String> {
    let mean_loads = estimate_loads(case);
    let highest_loads = estimate_highest_loads(case);
    let period = Period::of_highest_load(case);

    let mut warnings = Vec::new();
    for (position, site) in case.sites.iter().enumerate() {
        let Some(site) = site else { continue };
        let at = LocationIx::from_position(position);
        let location = &case.locations[at].name;
        let load = highest_loads[at];

        if let Some(station) = &site.station {
            let warning = server_warning(station, location, load, &period)
                .or_else(|| slow_server_warning(case, at, station, mean_loads[at]));
            warnings.extend(warning);
        }

        if let Some(bandwidth) = site.bandwidth {
            let link_load = load.bits / bandwidth.as_bits_per_second();
            if link_load >= FULL_LOAD {
                warnings.push(format!(
                    "offered load exceeds capacity: the load on the link of {location} is \
                     {link_load:.2}{}; its queue grows {}",
                    period.when, period.growth
                ));
            }
        }
    }

    warnings.extend(replaced_table_warnings(case));
    warnings
}

/// The words of a warning for the time in which the load is highest.
struct Period {
    /// Follows the load; empty if the load is the mean of the whole trial.
    when: String,
    /// Follows "the queue grows".
    growth: &'static str,
}

impl Period {
    fn of_highest_load(case: &Case) -> Period {
        match case.highest_peak() {
            Some(peak) => Period {
                when: format!(" during `peak.{}`", peak.name),
                growth: "as long as this load lasts",
            },
            None => Period {
                when: String::new(),
                growth: "without bound",
            },
        }
    }
}

fn server_warning(
    station: &StationSpec,
    location: &str,
    load: OfferedLoad,
    period: &Period,
) -> Option<String> {
    let Period { when, growth } = period;
    let servers = f64::from(station.servers);
    let uncached = load.uncached_work / servers;
    let with_misses = (load.uncached_work + load.miss_work) / servers;
    let with_hits = (load.uncached_work + load.hit_work) / servers;

    let amount = if uncached >= FULL_LOAD {
        format!("{uncached:.2}{when}")
    } else if with_misses >= FULL_LOAD {
        format!("about {with_misses:.1}{when}, because caches miss too often")
    } else if with_hits >= FULL_LOAD {
        format!("{with_hits:.2}{when} if its cache answers all reads")
    } else {
        return None;
    };
    let consequence = match station.queue {
        None => format!("the queue grows {growth}"),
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

/// Warns of `[site]` tables that a later table replaces.
fn replaced_table_warnings(case: &Case) -> Vec<String> {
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
