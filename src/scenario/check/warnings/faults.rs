//! Warns about faults that have less or more impact than the scenario's author probably expects.

use indexmap::IndexMap;

use edgelag_base::geography::great_circle_km;
use edgelag_base::{Duration, LocationIx, NamespaceIx};
use edgelag_model::case::{Case, Namespace};
use edgelag_model::faults::{DiskState, FaultEffect, FaultSchedule, LinkImpairment};
use edgelag_model::topology::Location;

use super::key_in;
use crate::check::faults::has_replica_at;
use crate::check::warnings::Warning;

/// A fault is reported as rare if it's expected to occur fewer than this many times in the first
/// round. Even at a Poisson mean of 3, the probability of never seeing the fault is 5% (e⁻³).
const MIN_EXPECTED_OCCURRENCES: f64 = 3.0;

/// Locations closer together than this are assumed to be in the same city.
const SAME_CITY_KM: f64 = 60.0;

/// Warns about faults that barely affect the results, which would let thresholds pass vacuously.
pub(crate) fn harmless_faults(case: &Case) -> Vec<Warning> {
    let mut warnings = rare_faults(case);
    warnings.extend(lost_disks_without_replicas(case));
    warnings.extend(spared_cloud_regions(case));
    warnings
}

/// Warns about random faults that are so rare that the run may never trigger them.
fn rare_faults(case: &Case) -> Vec<Warning> {
    let seconds = case.plan.duration.since(case.plan.warmup).as_secs_f64()
        * f64::from(case.plan.rounds.first());

    // Sum by name, because `each` expands a fault into one copy per location.
    let mut occurrences: IndexMap<&str, f64> = IndexMap::new();
    for fault in &case.faults {
        if let FaultSchedule::Random { rate, .. } = &fault.schedule {
            *occurrences.entry(&fault.name).or_default() += rate.as_per_second() * seconds;
        }
    }

    let mut warnings = Vec::new();
    for (name, expected) in occurrences {
        if expected >= MIN_EXPECTED_OCCURRENCES {
            continue;
        }
        let count = if expected < 0.1 {
            "less than 0.1".to_owned()
        } else {
            format!("about {expected:.1}")
        };
        warnings.push(Warning {
            subject: format!("rare {name}"),
            key: key_in("fault", name, "rate"),
            text: format!(
                "fault `{name}` occurs {count} times across all trials, so it barely affects the \
                 results; set a longer duration, more trials, or a fixed time with `start`"
            ),
        });
    }
    warnings
}

/// Warns about disk-loss faults whose locations host no replicas.
fn lost_disks_without_replicas(case: &Case) -> Vec<Warning> {
    let mut destroys_data: IndexMap<&str, bool> = IndexMap::new();
    for fault in &case.faults {
        if let FaultEffect::Site {
            at,
            disk: DiskState::Lost,
            ..
        } = &fault.effect
        {
            let has_replica = case
                .namespaces
                .iter()
                .any(|namespace| has_replica_at(namespace, at));
            *destroys_data.entry(&fault.name).or_default() |= has_replica;
        }
    }

    destroys_data
        .into_iter()
        .filter(|(_, destroys_data)| !destroys_data)
        .map(|(name, _)| Warning {
            subject: format!("disks of {name}"),
            key: key_in("fault", name, "what"),
            text: format!(
                "fault `{name}` destroys no data: its locations have no replicas, so `disk` has \
                 no effect"
            ),
        })
        .collect()
}

/// Warns about faults that take down a city (`FRA`) but leave a colocated cloud region
/// (`aws:eu-central-1`) running.
fn spared_cloud_regions(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for fault in &case.faults {
        let FaultEffect::Site {
            at,
            caches_only: false,
            ..
        } = &fault.effect
        else {
            continue;
        };

        let mut failed_locations = Vec::new();
        let mut spared_regions = Vec::new();
        for (position, location) in case.locations.iter().enumerate() {
            if location.is_node() {
                continue;
            }
            if at.contains(&LocationIx::from_position(position)) {
                failed_locations.push(location);
            } else if is_cloud_region(location) {
                spared_regions.push(location);
            }
        }

        for down in failed_locations {
            for up in &spared_regions {
                if are_in_same_city(down, up) {
                    let text = format!(
                        "fault `{name}` leaves {up} up, in the same location as {down}; for both: \
                         at = [\"{down}\", \"{up}\"]",
                        name = fault.name,
                        down = down.name,
                        up = up.name,
                    );
                    warnings.push(Warning::new(key_in("fault", &fault.name, "what"), text));
                }
            }
        }
    }

    warnings
}

/// Detects a cloud region by its provider prefix, as in `aws:eu-central-1`.
fn is_cloud_region(location: &Location) -> bool {
    location.name.contains(':')
}

fn are_in_same_city(a: &Location, b: &Location) -> bool {
    match (a.coordinates, b.coordinates) {
        (Some(a), Some(b)) => great_circle_km(a, b) < SAME_CITY_KM,
        _ => false,
    }
}

/// Warns about namespaces that keep serving stale reads after a fault because they have no replica
/// repair mechanism.
pub(crate) fn missing_repairs(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for (position, namespace) in case.namespaces.iter().enumerate() {
        if namespace.placement.count() <= 1 || !namespace.policy.stays_stale_after_faults() {
            continue;
        }
        let index = NamespaceIx::from_position(position);
        let misses_writes = case
            .faults
            .iter()
            .any(|fault| makes_replicas_diverge(&fault.effect, index, namespace));
        if !misses_writes {
            continue;
        }

        let text = format!(
            "replicas of `{}` never receive the writes that they miss in a fault, so reads stay \
             stale after it; set `hints`, `read_repair` or `anti_entropy`",
            namespace.name
        );
        warnings.push(Warning::new(
            key_in("namespace", &namespace.name, "replication"),
            text,
        ));
    }
    warnings
}

/// Returns whether a fault can cause a write to reach only some of the namespace's replicas.
fn makes_replicas_diverge(effect: &FaultEffect, index: NamespaceIx, namespace: &Namespace) -> bool {
    match effect {
        FaultEffect::Link { impairment, .. } => !matches!(impairment, LinkImpairment::Slow { .. }),
        FaultEffect::Site {
            at, caches_only, ..
        } => !caches_only && has_replica_at(namespace, at),
        FaultEffect::Replicas { namespaces, at, .. } => {
            let mut replicas = namespace.placement.at.iter();
            namespaces.contains(&index) && replicas.any(|replica| !at.contains(replica))
        }
        FaultEffect::StoreErrors { .. }
        | FaultEffect::ChangeStreams { .. }
        | FaultEffect::Slow { .. }
        | FaultEffect::Clock { .. } => false,
    }
}

/// Warns about clients that time out during an outage before `stale_if_error` can serve them an
/// expired entry.
pub(crate) fn impatient_clients(case: &Case) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for clients in &case.client_groups {
        let namespace = &case.namespaces[clients.namespace];
        let (Some(client_timeout), Some(cache_timeout)) = (clients.timeout, namespace.timeout)
        else {
            continue;
        };

        let serves_expired = namespace
            .first_tier_spec()
            .is_some_and(|rules| rules.stale_if_error > Duration::ZERO);
        if serves_expired && clients.reads_per_second() > 0.0 && client_timeout <= cache_timeout {
            warnings.push(Warning {
                subject: format!("timeout of {}", clients.name),
                key: key_in("client", &clients.name, "timeout"),
                text: format!(
                    "clients `{}` time out after {client_timeout}, before caches serve expired \
                     entries (`stale_if_error`): until an outage is detected, caches wait \
                     {cache_timeout} for the replicas; shorten the timeout of namespace `{}`",
                    clients.name, namespace.name
                ),
            });
        }
    }
    warnings
}
