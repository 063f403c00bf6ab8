//! How long the servers of a location can hold up a read at a replica.

use edgelag_base::Span;
use edgelag_model::case::Case;
use edgelag_model::site::{ServiceKind, StationSpec, ample_servers};

/// A delay that only one request in this many exceeds counts as impossible.
pub(crate) const RARE_DELAY: f64 = 1e6;

/// The longest time from the arrival of a read until its response, for each of [`Case::sites`].
/// [`Span::MAX`] if reads can queue. Faults are not included.
pub(super) fn slowest_reads(case: &Case) -> Vec<Span> {
    let streams = case.populations.iter().flat_map(|clients| &clients.streams);
    let max_rate: f64 = streams.map(|stream| stream.process.max_rate()).sum();

    case.sites
        .iter()
        .map(|site| site.as_ref().and_then(|site| site.station.as_ref()))
        .map(|station| station.map_or(Span::ZERO, |station| slowest_read(station, max_rate)))
        .collect()
}

fn slowest_read(station: &StationSpec, max_rate: f64) -> Span {
    let Some(service) = station.service.of(ServiceKind::ReplicaRead) else {
        return Span::ZERO;
    };

    // An overestimate: every operation in the world needs every kind of service here.
    let mean_busy = max_rate * station.mean_service.iter().flatten().sum::<f64>();
    if ample_servers(mean_busy) <= f64::from(station.servers) {
        service.rare(RARE_DELAY)
    } else {
        Span::MAX
    }
}
