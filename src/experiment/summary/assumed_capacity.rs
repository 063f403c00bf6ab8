//! Detects results that hinge on a preset's guess at server capacity.
//!
//! A preset can't know the user's hardware. That's harmless while the servers are mostly idle, but
//! once requests queue, the verdict reflects the guess rather than the user's system.

use edgelag_model::case::{Case, MetricKey, Resource};

use super::overload::Overload;
use super::row::SummaryRow;
use crate::scope::Scope;

/// Above this utilization, servers with half the assumed capacity would be overloaded.
const BUSY_UTILIZATION: f64 = 0.5;

/// Returns the name of the first station that has an assumed capacity and is busy or overloaded.
pub(super) fn busy_assumed_servers(
    case: &Case,
    rows: &[SummaryRow],
    overload: Option<&Overload>,
) -> Option<String> {
    let stations = case
        .namespaces
        .iter()
        .filter(|namespace| namespace.assumed.capacity)
        .flat_map(|namespace| {
            namespace
                .placement
                .at
                .iter()
                .flat_map(|&at| case.replica_stations(namespace, at))
        });

    for station in stations {
        let name = case.resource_name(Resource::Servers(station));
        let scope = Scope::from_station(case, &case.stations[station]);
        let is_overloaded = overload.is_some_and(|overload| overload.resource == name);
        let is_busy = rows.iter().any(|row| {
            row.metric_key() == MetricKey::UTILIZATION
                && row.estimate.value > BUSY_UTILIZATION
                && row.scope().clone().with_phase(None) == scope
        });
        if is_overloaded || is_busy {
            return Some(name);
        }
    }
    None
}
