//! Checks the cache tiers of a namespace.

use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::CacheSpec;
use crate::text::{Diagnostic, Document, SourceRange, quoted};
use edgelag_core::base::Spanned;
use edgelag_core::model::cache::{LocalSpec, PurgeBy, TierSpec};

/// Maximum number of sub-caches of a tier at one location.
const MAX_SUB_CACHES: u16 = 1_000;

/// Checks each tier of caches. Local caches and an upper tier also require an edge tier.
pub(crate) fn check_caches(cache: &CacheSpec, errors: &mut Vec<Diagnostic>) {
    if cache.edge.is_none() {
        check_tiers_without_edge(cache, errors);
    }
    if let Some(local) = &cache.local {
        check_local(local, errors);
    }
    if let Some(edge) = &cache.edge {
        check_tier(edge, errors);
        check_edge(edge, errors);
    }
    if let Some(upper) = &cache.upper {
        check_tier(upper, errors);
        check_upper(upper, errors);
    }
}

fn check_tiers_without_edge(cache: &CacheSpec, errors: &mut Vec<Diagnostic>) {
    if let Some(upper) = &cache.upper {
        errors.push(Diagnostic::new_with_help(
            "an upper tier needs an edge tier",
            upper.span(),
            "for edges that store nothing, set cache.edge = { ttl = \"0s\" }",
        ));
    }
    if let Some(local) = &cache.local {
        errors.push(Diagnostic::new_with_help(
            "local caches need an edge tier behind them",
            local.span(),
            "for a single tier of caches, use cache.edge; it can have `sub_caches`, too",
        ));
    }
}

fn check_local(local: &Spanned<LocalSpec>, errors: &mut Vec<Diagnostic>) {
    let LocalSpec {
        sub_caches,
        entries,
        ..
    } = *local.get_ref();
    if !(1..=MAX_SUB_CACHES).contains(&sub_caches) {
        let error = sub_caches_error(sub_caches, local.span());
        errors.push(error.with_help("it is the number of processes at each location"));
    }
    if entries == Some(0) {
        errors.push(Diagnostic::new_with_help(
            "local caches of 0 entries store nothing",
            local.span(),
            "remove cache.local",
        ));
    }
}

/// Checks the keys that the edge tier and the upper tier have in common.
fn check_tier(tier: &Spanned<TierSpec>, errors: &mut Vec<Diagnostic>) {
    let rules = tier.get_ref();
    if !(1..=MAX_SUB_CACHES).contains(&rules.sub_caches) {
        errors.push(sub_caches_error(rules.sub_caches, tier.span()));
    }

    let Some(purge) = &rules.purge else { return };
    if purge.by == PurgeBy::Tags(0) {
        let message = "`purge` distributes keys over 0 tags; at least 1 is needed";
        errors.push(Diagnostic::unlabelled(message, tier.span()));
    }
    if purge.lease && !rules.coalesce {
        let message = "`purge.lease` needs `coalesce`: it allows one fetch of a key at a time";
        errors.push(Diagnostic::unlabelled(message, tier.span()));
    }
}

fn sub_caches_error(count: u16, place: SourceRange) -> Diagnostic {
    let message = format!("`sub_caches` is {count}; it must be from 1 to {MAX_SUB_CACHES}");
    Diagnostic::unlabelled(message, place)
}

fn check_edge(edge: &Spanned<TierSpec>, errors: &mut Vec<Diagnostic>) {
    if let Some(at) = &edge.get_ref().at {
        let message = "`at` applies only to the upper tier; edge caches are where clients read";
        errors.push(Diagnostic::unlabelled(message, at.span()));
    } else if edge.get_ref().refresh_with_edge {
        let message = "`refresh_with_edge` applies only to the upper tier";
        errors.push(Diagnostic::unlabelled(message, edge.span()));
    }
}

fn check_upper(upper: &Spanned<TierSpec>, errors: &mut Vec<Diagnostic>) {
    if upper.get_ref().write_through.as_f64() > 0.0 {
        let message = "`write_through` applies only to the edge tier; writes bypass the upper tier";
        errors.push(Diagnostic::unlabelled(message, upper.span()));
    }
}

/// Reports tiers whose `refresh_ahead` is longer than their TTL.
///
/// The rules of a service only have to fit the TTLs that it accepts. With a shorter one, the fault
/// is the TTL: the case runs, and is reported as beyond the limits of the system.
pub(crate) fn check_refresh_ahead(
    file: &ScenarioFile,
    document: &Document,
    errors: &mut Vec<Diagnostic>,
) {
    for (name, namespace) in &file.namespace {
        let CacheSpec { edge, upper, .. } = &namespace.cache;
        let limits = namespace.limits.as_ref();
        let min_ttl = limits.and_then(|limits| limits.min_ttl).unwrap_or_default();

        for (tier_name, tier) in [("edge", edge), ("upper", upper)] {
            if let Some(tier) = tier
                && tier.get_ref().refresh_ahead > tier.get_ref().ttl.mean.max(min_ttl)
            {
                let path = format!("namespace.{}.cache.{tier_name}", quoted(name.get_ref()));
                errors.push(refresh_ahead_error(tier, &path, document));
            }
        }
    }
}

/// The error for a tier whose `refresh_ahead` is longer than its TTL. `path` is the dotted key of
/// the tier.
fn refresh_ahead_error(tier: &Spanned<TierSpec>, path: &str, document: &Document) -> Diagnostic {
    let place_of = |key: &str| match document.get(&format!("{path}.{key}")) {
        Some(node) => node.place.clone(),
        None => tier.span(),
    };

    // The two values often come from different texts, such as a preset and a sweep. The error
    // points at the value that the user has written.
    let (primary, secondary) = if document.is_in_preset(&place_of("ttl")) {
        (place_of("refresh_ahead"), place_of("ttl"))
    } else {
        (place_of("ttl"), place_of("refresh_ahead"))
    };

    let TierSpec {
        ttl, refresh_ahead, ..
    } = tier.get_ref();
    let message = format!(
        "`refresh_ahead` is {refresh_ahead}, but the TTL is only {}",
        ttl.mean
    );
    let help = format!("set {path}.refresh_ahead to less than the TTL, or to \"0s\"");
    Diagnostic::new_with_help(message, primary, help).with_secondary(secondary, "")
}
