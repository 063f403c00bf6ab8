//! Resolves the capacity that a `[site.NAME]` table gives to the caches of its locations.

use edgelag_base::{LocationIx, Problem, Spanned};
use edgelag_model::cache::{Capacity, EvictionSpec, Limit, TierSpec};
use edgelag_model::case::{Case, Namespace};

use crate::spec::OptionalValue;
use crate::spec::sites::{CapacitySpec, SiteSpec};
use crate::text::Diagnostic;

/// The capacity of each cache; `None` if an error leaves it undefined.
pub(super) fn resolve_capacity(
    cache: &Spanned<CapacitySpec>,
    errors: &mut Vec<Diagnostic>,
) -> Option<Capacity> {
    let spec = cache.get_ref();
    let limit = resolve_limit(cache, errors)?;

    Some(Capacity {
        limit,
        eviction: spec.eviction.value().copied().unwrap_or(EvictionSpec::Lru),
    })
}

/// The limit in bytes or in entries; `None` unless the table sets exactly one of them.
fn resolve_limit(cache: &Spanned<CapacitySpec>, errors: &mut Vec<Diagnostic>) -> Option<Limit> {
    let CapacitySpec { bytes, entries, .. } = cache.get_ref();
    match (bytes, entries) {
        (Some(bytes), None) => Some(Limit::Bytes(bytes.get_ref().as_u64())),
        (None, Some(entries)) => Some(Limit::Entries(*entries.get_ref())),
        (None, None) => {
            let help = "set `bytes` or `entries`: cache.bytes = \"1GiB\"";
            errors.push(Diagnostic::new_with_help(
                "`cache` sets no capacity",
                cache.span(),
                help,
            ));
            None
        }
        (Some(_), Some(entries)) => {
            let message = "`bytes` and `entries` cannot be combined";
            errors.push(Diagnostic::new_with_help(
                message,
                entries.span(),
                "remove one of them",
            ));
            None
        }
    }
}

/// Checks that the capacity of a table limits at least one cache at its `locations`, and that it
/// can be divided among the sub-caches.
pub(super) fn check_capacity(
    site: &SiteSpec,
    locations: &[LocationIx],
    case: &Case,
    errors: &mut Vec<Diagnostic>,
) {
    let Some(spec) = &site.cache else { return };

    // For each edge cache and each upper cache, the namespaces that share it.
    let caches: Vec<_> = locations
        .iter()
        .flat_map(|&at| [case.edges_at(at), case.uppers_at(at)])
        .collect();
    if caches.iter().all(Vec::is_empty) {
        errors.push(Diagnostic::new_with_help(
            "the capacity has no effect: no namespace is cached at these locations",
            spec.span(),
            "add a cache to a namespace that is read there: cache.edge = { ttl = \"60s\" }",
        ));
    }

    for namespaces in &caches {
        if let Err(problem) = check_sub_caches(spec.get_ref(), namespaces) {
            errors.push(Diagnostic::from_problem(problem, spec.span()));
            // Report the problem once. The other locations usually have the same problem.
            return;
        }
    }
}

/// Checks the `namespaces` that share one cache. They must have the same number of sub-caches, and
/// dividing a capacity among them must not round it down to 0.
fn check_sub_caches(
    spec: &CapacitySpec,
    namespaces: &[(&Namespace, &TierSpec)],
) -> Result<(), Problem> {
    let Some((first, first_rules)) = namespaces.first() else {
        return Ok(());
    };
    let sub_caches = first_rules.sub_caches;

    for (namespace, rules) in namespaces {
        if rules.sub_caches != sub_caches {
            let message = format!(
                "`{}` and `{}` share this cache, but have {sub_caches} and {} sub-caches",
                first.name, namespace.name, rules.sub_caches
            );
            let help = "set the same `sub_caches` for both; a sub-cache is one machine, used by \
                        all namespaces";
            return Err(Problem::new(message).help(help));
        }
    }

    let bytes = spec.bytes.value().map(|bytes| bytes.as_u64());
    let amount = bytes.or(spec.entries.value().copied());
    if amount.is_some_and(|amount| amount > 0 && amount < u64::from(sub_caches)) {
        return Err(Problem::new(format!(
            "the capacity is too small for {sub_caches} sub-caches: no value fits into one of them"
        )));
    }
    Ok(())
}
