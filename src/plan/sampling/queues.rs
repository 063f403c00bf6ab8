//! Predicts whether sampling will preserve a case's queuing behavior. This is only a forecast,
//! since the cache miss load isn't known until trials measure it.

use edgelag_base::Bandwidth;
use edgelag_model::case::{Case, ClientGroup, Load, QueueModel, QueueRules, Resource};
use edgelag_model::faults::FaultEffect;

use crate::load_conditions::peak_loads;
use crate::offered_load::{OfferedLoads, estimate_loads};
use crate::tuning::SAMPLED_OPERATIONS;

/// A safety factor for load estimates, which are lower bounds.
const HEADROOM: f64 = 1.25;

/// The most demanding [`QueueModel`] that a case is expected to need.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum QueueForecast {
    Quiet,
    Busy,
    Unknown,
}

impl QueueForecast {
    pub(crate) fn new(case: &Case) -> QueueForecast {
        let resources = case.resources();
        if resources.is_empty() {
            return QueueForecast::Quiet;
        }

        let rules = QueueRules::new(case);
        let loads = estimate_loads(case);
        let peaks = peak_loads(case);
        let may_lose_caches = case.starts_cold
            || case
                .faults
                .iter()
                .any(|fault| matches!(fault.effect, FaultEffect::Site { .. }));
        // Unequal sampling weights roughly double a count's standard error.
        let error = 2.0 * (resources.len() as f64 / SAMPLED_OPERATIONS).sqrt();

        let forecast = |resource| {
            let mut load = estimated_load(case, &loads, resource, error);
            if let Resource::Servers(station) = resource {
                let cold = if may_lose_caches {
                    loads.stations[station].cold
                } else {
                    0.0
                };
                load.peak_busy = HEADROOM * peaks[station].max(cold)
                    / f64::from(case.stations[station].sharding.machines);
            }

            match rules.model(resource, load) {
                QueueModel::Uncontended => QueueForecast::Quiet,
                QueueModel::Busy => QueueForecast::Busy,
                QueueModel::Unmodeled(_) => QueueForecast::Unknown,
            }
        };
        resources
            .into_iter()
            .map(forecast)
            .fold(QueueForecast::Quiet, QueueForecast::max)
    }
}

fn estimated_load(case: &Case, loads: &OfferedLoads, resource: Resource, error: f64) -> Load {
    let (busy, mean_service) = match resource {
        Resource::Servers(station) => {
            let spec = &case.stations[station];
            (
                loads.stations[station].lower_bound() / f64::from(spec.sharding.machines),
                Some(spec.typical_service()),
            )
        }
        Resource::Link(at) => {
            let bandwidth = case
                .bandwidth(at)
                .map_or(f64::INFINITY, Bandwidth::as_bits_per_second);
            let sizes = case
                .namespaces
                .iter()
                .map(|namespace| namespace.catalog.mean_size());
            let seconds = sizes.map(|bytes| 8.0 * bytes / bandwidth).reduce(f64::max);
            (loads.egress_bps[at] / bandwidth, seconds)
        }
        Resource::Quota(index, limit) => {
            let reads = case.clients(index).map(ClientGroup::reads_per_second).sum();
            return case.quota_load(index, limit, reads);
        }
    };

    Load {
        // Keep the load positive. A resource behind multiple caches has an estimated load of zero,
        // but its queue can still be disrupted.
        busy: (HEADROOM * busy).max(f64::MIN_POSITIVE),
        peak_busy: 0.0,
        // Assume exponential service times, so E(S²) / E(S) is twice the mean.
        service: 2.0 * mean_service.unwrap_or(0.0),
        relative_error: error,
    }
}
