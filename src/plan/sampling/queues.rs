//! Predicts whether a sample will reproduce the queues of a case. Only its trials know for sure,
//! because they measure the load behind caches.

use edgelag_base::Bandwidth;
use edgelag_model::case::{Case, Load, Population, QueueModel, QueueRules, Resource};

use crate::offered_load::{OfferedLoads, estimate_loads};
use crate::tuning::SAMPLED_OPERATIONS;

/// The estimated loads are lower bounds, so they are raised by this factor.
const HEADROOM: f64 = 1.25;

/// Whether all queues, links and quotas are on the allow-list at their estimated loads.
pub(crate) fn queues_look_known(case: &Case) -> bool {
    let resources = case.resources();
    if resources.is_empty() {
        return true;
    }

    let rules = QueueRules::new(case);
    let loads = estimate_loads(case);
    // Unequal weights about double the error of a count.
    let error = 2.0 * (resources.len() as f64 / SAMPLED_OPERATIONS).sqrt();
    resources.into_iter().all(|resource| {
        let load = estimated_load(case, &loads, resource, error);
        !matches!(rules.model(resource, load), QueueModel::Unknown(_))
    })
}

fn estimated_load(case: &Case, loads: &OfferedLoads, resource: Resource, error: f64) -> Load {
    let (busy, mean_service) = match resource {
        Resource::Servers(station) => {
            // The first kind of work is the most frequent one.
            let mut means = case.stations[station].mean_service.into_iter().flatten();
            (loads.stations[station].least_work(), means.next())
        }
        Resource::Link(at) => {
            let bandwidth = case
                .bandwidth(at)
                .map_or(f64::INFINITY, Bandwidth::as_bits_per_second);
            let sizes = case.namespaces.iter().map(|it| it.catalog.mean_size());
            let seconds = sizes.map(|bytes| 8.0 * bytes / bandwidth).reduce(f64::max);
            (loads.bits[at] / bandwidth, seconds)
        }
        Resource::Quota(index, limit) => {
            let reads = case.clients(index).map(Population::reads_per_second).sum();
            return case.quota_load(index, limit, reads);
        }
    };

    Load {
        // A load behind several caches is estimated as zero, but is no less likely to be disturbed.
        busy: (HEADROOM * busy).max(f64::MIN_POSITIVE),
        busy_in_incident: 0.0,
        // As if service times were exponential.
        service: 2.0 * mean_service.unwrap_or(0.0),
        error,
    }
}
