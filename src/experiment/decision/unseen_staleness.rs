//! How much longer than in a sample an old value can last in the full traffic. A sample has few of
//! the writes, and misses those that meet a rare delay or an entry that has just been stored.

use edgelag_base::{NamespaceIx, Span};
use edgelag_model::case::{Case, Namespace, Population};

/// A delay is taken to occur if its chance in the full traffic of all trials is above this.
const RISK: f64 = 0.05;

/// The seconds by which the maximum of `staleness` may exceed the `seen` ones in the full traffic
/// of this many trials; 0 without a sample, and infinite if the scenario sets no limit.
pub(super) fn unseen_staleness(case: &Case, index: NamespaceIx, seen: f64, trials: u32) -> f64 {
    let namespace = &case.namespaces[index];
    if case.sample.is_none() {
        return 0.0;
    }

    // A write that a clock discards, or a fault loses, is missed until its key is written again.
    // The rarely used keys wait longest, and a sample has few of them.
    if namespace.conflicts.uses_clocks() || case.loses_writes() {
        return f64::INFINITY;
    }
    let reads_own_replicas = !namespace.has_caches() && namespace.change_stream.is_none();
    if reads_own_replicas && namespace.policy.reads_are_fresh() {
        return 0.0;
    }

    let writes = expected_writes(case, index, trials);
    if writes == 0.0 {
        return 0.0;
    }
    let draws = writes * delays_of_write(case, index) / RISK;

    let limit = rare_lag(case, index, draws) + rare_time_in_caches(namespace, draws);
    if limit == Span::MAX {
        return f64::INFINITY;
    }
    (limit.as_secs_f64() - seen).max(0.0) + case.network.rare_extra_delay(draws).as_secs_f64()
}

/// The writes that the full traffic brings to a namespace in the measured time of all trials.
pub(super) fn expected_writes(case: &Case, index: NamespaceIx, trials: u32) -> f64 {
    let origin = case
        .streams_into(index)
        .last()
        .map_or(index, |it| it.source);
    let per_second: f64 = case
        .clients(origin)
        .map(Population::writes_per_second)
        .sum();
    per_second * case.duration.since(case.warmup).as_secs_f64() * f64::from(trials)
}

/// A write meets a delay on its way to each replica and to each location that reads.
pub(super) fn delays_of_write(case: &Case, index: NamespaceIx) -> f64 {
    let namespace = &case.namespaces[index];
    f64::from(namespace.placement.count()) + namespace.visibility.readers.len() as f64
}

/// For how long streams of changes and replicas together keep an old value, if each random time is
/// the longest of `draws` draws.
pub(super) fn rare_lag(case: &Case, index: NamespaceIx, draws: f64) -> Span {
    let namespace = &case.namespaces[index];

    let mut limit = Span::ZERO;
    for stream in case.streams_into(index) {
        limit += stream.batch
            + stream
                .lag
                .as_ref()
                .map_or(Span::ZERO, |lag| lag.rare(draws));
    }

    if !namespace.policy.reads_are_fresh() {
        let max_age = namespace.policy.max_age().unwrap_or(Span::MAX);
        let lag = namespace.policy.rare_lag(draws).min(max_age);
        limit += namespace.policy.age_of_reads().unwrap_or(lag);
    }
    limit
}

/// For how long all tiers of caches together keep an old value, if each random TTL is the longest
/// of `draws` draws. Purges do not shorten it: among many, one is overtaken by a fetch.
fn rare_time_in_caches(namespace: &Namespace, draws: f64) -> Span {
    let mut in_caches = Span::ZERO;
    for tier in namespace.lifetimes().rev() {
        let mut lifetime = tier.max_added;
        if let Some(ttl) = tier.random_ttl {
            lifetime = lifetime.max(ttl.rare(draws));
        }

        let until_poll = in_caches + tier.poll_interval.unwrap_or(Span::MAX);
        let until_expiry = if tier.counts_from_origin {
            in_caches.max(lifetime)
        } else {
            in_caches + lifetime
        };
        in_caches = until_expiry.min(until_poll);
    }
    in_caches
}
