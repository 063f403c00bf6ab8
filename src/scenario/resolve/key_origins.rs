//! Determines where keys are created, for policies that place each key near its users.

use edgelag_model::replication::KeyOrigins;
use edgelag_model::workload::{HomeKeys, Keys, PopularitySpec};

use crate::check::clients::ResolvedClients;
use crate::resolve::clients::regular_rates;

/// Returns where a namespace's keys are created. Uses the home locations from the first client
/// group with `at_home`. If there is no such group, uses all client locations, weighted by request
/// rate.
pub(super) fn key_origins(all_clients: &[ResolvedClients], keys: &Keys) -> KeyOrigins {
    if let Some(homes) = all_clients
        .iter()
        .find_map(|clients| home_keys(clients, keys))
    {
        return KeyOrigins::Blocks(homes.counts().collect());
    }

    let mut rates = Vec::new();
    for clients in all_clients {
        for (location, rate) in regular_rates(clients.client_group) {
            // A closed loop without think time has an infinite nominal rate.
            rates.push((location, if rate.is_finite() { rate } else { 1.0 }));
        }
    }
    KeyOrigins::Anywhere(rates)
}

/// Returns the mapping from keys to home locations if `clients` set `at_home`. The mapping ignores
/// key popularity.
fn home_keys(clients: &ResolvedClients, keys: &Keys) -> Option<HomeKeys> {
    let key_specs = [&clients.spec.keys, &clients.spec.write_keys];
    let at_home = key_specs
        .into_iter()
        .flatten()
        .find_map(|spec| spec.get_ref().at_home)?;

    // Ignore errors here; `set_client_keys` reports them.
    let rates = regular_rates(clients.client_group);
    HomeKeys::new(
        at_home,
        PopularitySpec::Uniform,
        keys.popularity().count(),
        rates,
    )
    .ok()
}
