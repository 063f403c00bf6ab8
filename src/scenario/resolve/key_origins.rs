//! Where the keys of a namespace are created, for policies that store each key near its users.

use edgelag_model::replication::KeyOrigins;
use edgelag_model::workload::{HomeKeys, Keys, PopularitySpec};

use crate::check::clients::ResolvedClients;
use crate::resolve::clients::regular_rates;

/// Keys are created at their homes, as the first clients with `at_home` define them. Otherwise all
/// clients create keys.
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

/// The homes that these clients give to the keys. They do not depend on the popularity.
fn home_keys(clients: &ResolvedClients, keys: &Keys) -> Option<HomeKeys> {
    let key_specs = [&clients.spec.keys, &clients.spec.write_keys];
    let at_home = key_specs
        .into_iter()
        .flatten()
        .find_map(|spec| spec.get_ref().at_home)?;

    // An error is reported when the keys of the clients are resolved.
    let rates = regular_rates(clients.client_group);
    HomeKeys::new(
        at_home,
        PopularitySpec::Uniform,
        keys.popularity().count(),
        rates,
    )
    .ok()
}
