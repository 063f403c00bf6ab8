//! Validates the cache capacities set on tiers and in `[site.NAME]` tables.

use edgelag_base::{InputError, LocationIx, NamespaceIx};
use edgelag_model::cache::{Capacity, Tier};
use edgelag_model::case::Case;
use edgelag_model::station::ServerRole;

use crate::spec::file::ScenarioFile;
use crate::text::Diagnostic;

/// Checks that every capacity applies to at least one cache and can be split across its sub-caches.
pub(super) fn check_capacities(
    case: &Case,
    file: &ScenarioFile,
    site_locations: &[Vec<LocationIx>],
    errors: &mut Vec<Diagnostic>,
) {
    for index in file.namespace_indices() {
        for tier in [Tier::Edge, Tier::Upper] {
            if let Some(rules) = case.namespaces[index].tier(tier)
                && let Some(capacity) = &rules.capacity
                && let Err(error) = check_sub_caches(case, *capacity.get_ref(), tier, &[index])
            {
                errors.push(Diagnostic::from_input_error(error, capacity.span()));
            }
        }
    }

    let edges = case.namespaces_by_host(ServerRole::Edge);
    let uppers = case.namespaces_by_host(ServerRole::Upper);
    for (site, locations) in file.site.values().zip(site_locations) {
        let Some(capacity) = &site.capacity else {
            continue;
        };

        // Pair each edge and upper cache with the namespaces that share it.
        let mut caches = locations
            .iter()
            .flat_map(|&at| [(Tier::Edge, &edges[at]), (Tier::Upper, &uppers[at])]);
        if caches.clone().all(|(_, namespaces)| namespaces.is_empty()) {
            errors.push(Diagnostic::new_with_help(
                "the capacity has no effect: no namespace is cached at these locations",
                capacity.span(),
                "add a cache to a namespace that is read there: cache.edge = { ttl = \"60s\" }",
            ));
        }

        // Stop at the first error, since the other locations would usually repeat it.
        let result = caches.try_for_each(|(tier, namespaces)| {
            check_sub_caches(case, *capacity.get_ref(), tier, namespaces)
        });
        if let Err(error) = result {
            errors.push(Diagnostic::from_input_error(error, capacity.span()));
        }
    }
}

/// Checks that the `namespaces` sharing a cache agree on its sub-cache count, and that the
/// per-sub-cache capacity doesn't round down to zero.
fn check_sub_caches(
    case: &Case,
    capacity: Capacity,
    tier: Tier,
    namespaces: &[NamespaceIx],
) -> Result<(), InputError> {
    let mut namespaces = namespaces.iter().filter_map(|&index| {
        let namespace = &case.namespaces[index];
        Some((&namespace.name, namespace.tier(tier)?.sub_caches))
    });
    let Some((first, sub_caches)) = namespaces.next() else {
        return Ok(());
    };

    if let Some((other, count)) = namespaces.find(|&(_, count)| count != sub_caches) {
        let message = format!(
            "`{first}` and `{other}` share this cache, but have {sub_caches} and {count} sub-caches"
        );
        let help = "set the same `sub_caches` for both; a sub-cache is one machine, used by all \
                    namespaces";
        return Err(InputError::new(message).help(help));
    }

    if (1..u64::from(sub_caches)).contains(&capacity.limit.amount()) {
        return Err(InputError::new(format!(
            "the capacity is too small for {sub_caches} sub-caches: no value fits into one of them"
        )));
    }
    Ok(())
}
