//! Validates a namespace's cache tiers.

use edgelag_base::{Duration, Spanned};
use edgelag_model::cache::{PurgeBy, Tier, TierSpec};

use crate::spec::file::ScenarioFile;
use crate::spec::namespaces::CacheSpec;
use crate::text::{Diagnostic, Document, SourceRange, quoted};

/// Maximum number of sub-caches per tier and location.
const MAX_SUB_CACHES: u16 = 1_000;

/// Minimum for `refresh_every`. A shorter interval would flood the trial with background polls.
const MIN_POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Validates each cache tier and how the tiers stack. For example, an upper tier needs a local or
/// edge tier in front of it.
pub(crate) fn check_caches(cache: &CacheSpec, errors: &mut Vec<Diagnostic>) {
    if let Some(upper) = &cache.upper
        && cache.local.is_none()
        && cache.edge.is_none()
    {
        errors.push(Diagnostic::new_with_help(
            "an upper tier needs local or edge caches in front of it",
            upper.span(),
            "for edges that store nothing, set cache.edge = { ttl = \"0s\" }",
        ));
    }

    for (tier, table) in cache.tiers() {
        check_tier(table, errors);
        check_timers(table, errors);
        check_tier_specific_keys(tier, table, errors);
    }

    if let Some((_, last)) = cache.tiers().last()
        && last.get_ref().ttl_capped
    {
        errors.push(Diagnostic::new_with_help(
            "`ttl_capped` has no effect: there is no cache behind this tier",
            last.span(),
            "set it in the tier that fetches from another one",
        ));
    }
}

/// Validates the `sub_caches` and `purge` settings, which apply to every tier.
fn check_tier(tier: &Spanned<TierSpec>, errors: &mut Vec<Diagnostic>) {
    let spec = tier.get_ref();
    if !(1..=MAX_SUB_CACHES).contains(&spec.sub_caches) {
        errors.push(sub_caches_error(spec.sub_caches, tier.span()));
    }

    let Some(purge) = &spec.purge else { return };
    if purge.by == PurgeBy::Tags(0) {
        let message = "`purge` distributes keys over 0 tags; at least 1 is needed";
        errors.push(Diagnostic::unlabeled(message, tier.span()));
    }
    if purge.lease && !spec.coalesce {
        let message = "`purge.lease` needs `coalesce`: it allows one fetch per key at a time";
        errors.push(Diagnostic::unlabeled(message, tier.span()));
    }
}

fn sub_caches_error(count: u16, span: SourceRange) -> Diagnostic {
    let message = format!("`sub_caches` is {count}; it must be from 1 to {MAX_SUB_CACHES}");
    Diagnostic::unlabeled(message, span)
}

/// Rejects a zero `sliding_ttl` and a `refresh_every` below 1 ms.
fn check_timers(tier: &Spanned<TierSpec>, errors: &mut Vec<Diagnostic>) {
    let spec = tier.get_ref();
    let mut report = |message: &str, help: &str| {
        errors.push(Diagnostic::new_with_help(message, tier.span(), help));
    };

    if spec.sliding_ttl == Some(Duration::ZERO) {
        report(
            "`sliding_ttl` must be longer than 0s",
            "for a cache that stores nothing, set ttl = \"0s\" instead",
        );
    }
    if spec
        .refresh_every
        .is_some_and(|interval| interval < MIN_POLL_INTERVAL)
    {
        report(
            "`refresh_every` must be 1ms or longer",
            "for a cache without a timer, remove it",
        );
    }
}

/// Rejects settings that are only valid on a different tier.
fn check_tier_specific_keys(tier: Tier, table: &Spanned<TierSpec>, errors: &mut Vec<Diagnostic>) {
    let spec = table.get_ref();
    let mut report = |message: &str, span| errors.push(Diagnostic::unlabeled(message, span));

    if tier == Tier::Upper {
        if spec.write_through.as_f64() > 0.0 {
            let message = "`write_through` does not apply to the upper tier; writes bypass it";
            report(message, table.span());
        }
    } else if let Some(at) = &spec.at {
        let message = format!(
            "`at` applies only to the upper tier; {} caches are where clients read",
            tier.name()
        );
        report(&message, at.span());
    } else if spec.refresh_with_edge {
        report(
            "`refresh_with_edge` applies only to the upper tier",
            table.span(),
        );
    }

    if tier == Tier::Local {
        check_local_tier(spec, errors);
    }
}

fn check_local_tier(spec: &TierSpec, errors: &mut Vec<Diagnostic>) {
    if let Some(capacity) = &spec.capacity
        && capacity.get_ref().limit.amount() == 0
    {
        errors.push(Diagnostic::new_with_help(
            "local caches with a capacity of 0 store nothing",
            capacity.span(),
            "remove cache.local",
        ));
    }

    let server_keys = [
        spec.service.as_ref().map(Spanned::span),
        spec.concurrency.as_ref().map(Spanned::span),
        spec.queue.as_ref().map(Spanned::span),
    ];
    if let Some(span) = server_keys.into_iter().flatten().next() {
        errors.push(Diagnostic::new_with_help(
            "local caches have no servers: they run inside the application",
            span,
            "remove `service`, `concurrency` and `queue`, or set them in cache.edge",
        ));
    }
}

/// Rejects tiers that specify no entry lifetime, or whose `refresh_ahead` conflicts with their TTL.
///
/// `refresh_ahead` is compared to the larger of the TTL and `min_ttl`, because a preset only has to
/// work with TTLs that the real system allows. A case with a TTL below `min_ttl` still runs, and
/// the system limit check flags an edge TTL that is too short.
pub(crate) fn check_ttls(file: &ScenarioFile, document: &Document, errors: &mut Vec<Diagnostic>) {
    for (name, namespace) in &file.namespace {
        let limits = namespace.limits.as_ref();
        let min_ttl = limits.and_then(|limits| limits.min_ttl).unwrap_or_default();

        for (tier, table) in namespace.cache.tiers() {
            let spec = table.get_ref();
            let path = format!("namespace.{}.cache.{}", quoted(name.get_ref()), tier.name());

            if spec.ttl.is_omitted && spec.sliding_ttl.is_none() && spec.refresh_every.is_none() {
                errors.push(Diagnostic::new_with_help(
                    "missing key `ttl`",
                    table.span(),
                    "set `ttl` to a duration or to \"never\", or set `sliding_ttl` or \
                     `refresh_every`",
                ));
            } else if spec.refresh_ahead > Duration::ZERO && !entries_expire(&namespace.cache, tier)
            {
                errors.push(Diagnostic::new_with_help(
                    "`refresh_ahead` counts back from the expiry, but entries never expire",
                    table.span(),
                    "set refresh_ahead = \"0s\"; to refresh on a read after some time, make that \
                     time the `ttl`, and add `stale_while_revalidate`",
                ));
            } else if spec.refresh_ahead > spec.ttl.mean.max(min_ttl) {
                errors.push(refresh_ahead_error(table, &path, document));
            }
        }
    }
}

/// Returns true if entries in `tier` ever expire, through either its own TTL or a cap inherited
/// from the tiers behind it.
fn entries_expire(cache: &CacheSpec, tier: Tier) -> bool {
    let tiers: Vec<_> = cache
        .tiers()
        .skip_while(|&(other, _)| other != tier)
        .collect();

    let mut capped_spec: Option<TierSpec> = None;
    for (_, table) in tiers.into_iter().rev() {
        let mut spec = table.get_ref().clone();
        if let Some(upstream) = &capped_spec {
            spec.cap_by(upstream);
        }
        capped_spec = Some(spec);
    }
    capped_spec.is_some_and(|spec| spec.lifetimes().mean_fresh < Duration::MAX)
}

/// Builds the error for a `refresh_ahead` that exceeds the TTL. `path` is the tier's dotted key.
fn refresh_ahead_error(tier: &Spanned<TierSpec>, path: &str, document: &Document) -> Diagnostic {
    let key_span = |key: &str| match document.get(&format!("{path}.{key}")) {
        Some(node) => node.span.clone(),
        None => tier.span(),
    };

    // The two values often come from different sources, such as a preset and a sweep. Put the
    // primary span on the one the user wrote.
    let (primary, secondary) = if document.is_in_preset(&key_span("ttl")) {
        (key_span("refresh_ahead"), key_span("ttl"))
    } else {
        (key_span("ttl"), key_span("refresh_ahead"))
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
