//! Generates cache settings for a namespace.

use super::context::FOREVER;
use super::part::{SettingsStrategy, all, instead, maybe, one_of, set};
use super::{Context, Feature, site};

pub(super) fn caches(context: &Context) -> SettingsStrategy {
    let edge = set(
        "edge",
        all([front_tier(context), site::dedicated_cache(context)]),
    );
    let local = set(
        "local",
        all([front_tier(context), maybe(40, set("capacity.entries", 2))]),
    );
    let upper = all([
        tier(context),
        site::dedicated_cache(context),
        set("at", context.some_cities()),
        maybe(30, set("refresh_with_edge", true)),
    ]);
    let with_edge = all([edge, context.feature(Feature::LocalCaches, local.clone())]);

    all([
        instead(context.percent(Feature::LocalCaches) / 3, local, with_edge),
        context.feature(Feature::UpperTiers, set("upper", upper)),
    ])
}

/// Generates settings for a client-facing tier (local or edge).
fn front_tier(context: &Context) -> SettingsStrategy {
    all([
        tier(context),
        maybe(50, set("write_through", one_of([1.0, 0.5]))),
        maybe(20, set("ttl_capped", true)),
    ])
}

fn tier(context: &Context) -> SettingsStrategy {
    let negative_ttl = one_of([context.short(), context.long()]);
    let revalidation = context.ticks(&[2, 10, 20, 25, 50]);
    let stale_if_error = context.ticks(&[40, 100, 150, 250]);

    all([
        ttl_and_refresh(context),
        maybe(15, set("sliding_ttl", context.ticks(&[3, 10, 40]))),
        maybe(12, set("refresh_every", context.ticks(&[5, 20, 50]))),
        maybe(35, set("sub_caches", one_of([2, 3]))),
        maybe(50, set("ttl_from", one_of(["fill", "origin", "origin"]))),
        maybe(30, set("negative", false)),
        maybe(20, set("negative_ttl", negative_ttl)),
        maybe(30, set("coalesce", false)),
        maybe(35, set("stale_while_revalidate", revalidation)),
        context.feature(Feature::StaleIfError, set("stale_if_error", stale_if_error)),
        context.feature(Feature::Purges, set("purge", purge(context))),
    ])
}

/// Generates `ttl` and `refresh_ahead` together, because the refresh-ahead window must not exceed
/// the TTL.
fn ttl_and_refresh(context: &Context) -> SettingsStrategy {
    let usual = all([
        set("ttl", context.lifetime()),
        maybe(25, set("refresh_ahead", context.ticks(&[2, 3, 4]))),
    ]);
    let long = all([
        set("ttl", context.ticks(&[50, 100, FOREVER, FOREVER, FOREVER])),
        maybe(40, set("refresh_ahead", context.ticks(&[10, 15]))),
    ]);
    let tiny = set("ttl", context.ticks(&[0, 0, 1]));
    let finite = instead(15, tiny, instead(35, long, usual));
    instead(6, set("ttl", "never"), finite)
}

fn purge(context: &Context) -> SettingsStrategy {
    let by = one_of(["key".into(), set("tags", one_of([1, 2, 3]))]);
    all([
        set("delay", instead(15, context.long(), context.delay())),
        maybe(50, set("by", by)),
        maybe(35, set("soft", true)),
        maybe(35, set("lease", true)),
        maybe(35, set("loss", one_of([0.2, 0.3, 1.0]))),
        maybe(25, set("batch", context.medium())),
        maybe(20, set("repeat_after", context.medium())),
    ])
}
