//! Bounds the queueing and service time of replica reads.

use std::collections::BTreeSet;

use edgelag_base::math::ln;
use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::{Case, ClientGroup};
use edgelag_model::station::{ServiceKind, StationSpec, ample_servers};

/// Latency bounds ignore delays that affect fewer than 1 in this many requests.
pub(crate) const RARE_DELAY: f64 = 1e6;

/// Returns an upper bound on read response time for each of [`Case::stations`], ignoring faults.
/// The bound is [`Duration::MAX`] if the queue may be unstable.
pub(super) fn slowest_reads(case: &Case) -> Vec<Duration> {
    case.stations
        .iter()
        .map(|station| slowest_read(station, max_rate_at(case, station)))
        .collect()
}

/// Sums the peak rates, in operations per second, of all clients that may reach `station`.
fn max_rate_at(case: &Case, station: &StationSpec) -> f64 {
    let namespaces: BTreeSet<NamespaceIx> = case
        .namespace_indices()
        .filter(|&index| {
            station.serves(index) && case.locations_used_by(index).any(|at| at == station.at)
        })
        .flat_map(|index| case.with_sources(index))
        .collect();

    // Only a flow's first step carries its peak rate, so include the whole flow if any step may
    // reach the station.
    let may_reach = |clients: &&ClientGroup| match clients.step {
        Some(step) => case.flows[step.flow]
            .steps
            .iter()
            .any(|step| namespaces.contains(&step.namespace)),
        None => namespaces.contains(&clients.namespace),
    };
    let streams = case
        .client_groups
        .iter()
        .filter(may_reach)
        .flat_map(|clients| &clients.streams);
    streams.map(|stream| stream.process.max_rate()).sum()
}

/// Bounds a read's response time at `station`, given Poisson arrivals at `max_rate` per second.
/// Conservatively assumes that every operation uses every service the station offers.
fn slowest_read(station: &StationSpec, max_rate: f64) -> Duration {
    let Some(read) = station.service.get(ServiceKind::ReplicaRead) else {
        return Duration::ZERO;
    };
    let slowest_service = read.tail_bound(RARE_DELAY);
    let Some(servers) = station.concurrency.map(f64::from) else {
        return slowest_service;
    };

    let mean_work: f64 = station.mean_service.iter().flatten().sum();
    if ample_servers(max_rate * mean_work) <= servers {
        return slowest_service;
    }

    let tail_work: f64 = ServiceKind::ALL
        .into_iter()
        .filter_map(|kind| station.service.get(kind))
        .map(|service| service.tail_bound(RARE_DELAY).as_secs_f64())
        .sum();
    let spare_servers = servers - max_rate * tail_work;
    if spare_servers <= 0.0 {
        return Duration::MAX;
    }

    // For an M/M/c queue with mean service time s, P(wait > t) ≤ exp(−t (c − λs) / s) (L.
    // Kleinrock, Queueing Systems, vol. 1, 1975). Waits are shorter when service times never exceed
    // s.
    let wait = tail_work * (1.0 + ln(RARE_DELAY) / spare_servers);
    slowest_service + Duration::from_secs_f64(wait)
}
