//! Tests `ttl_capped`, which limits an entry's lifetime on top of its configured TTL.
//!
//! Network latency is zero. λ and μ are the read and write rates per key, per second.

use edgelag_stats::IntervalEstimate;
use edgelag_test_support::caches::twenty_keys;
use edgelag_test_support::lab::{CaseResult, agrees_within, load, run, try_load};

use super::rules::stale_rate;

/// Returns the maximum staleness of any read in seconds, or 0 if no read was stale.
fn max_stale_secs(result: &CaseResult) -> f64 {
    let nanos = result
        .per_trial(|counters| counters.stale_by.max())
        .max()
        .flatten();
    nanos.unwrap_or(0) as f64 / 1e9
}

fn hits_with_ttl_from(start: &str) -> IntervalEstimate {
    let caches = format!(
        "cache.local = {{ ttl = '1h', ttl_from = '{start}', ttl_capped = true }}, \
         cache.edge.ttl = '3s', cache.upper = {{ ttl = '60s', at = ['origin'] }}"
    );
    run(&twenty_keys(&caches, 2.0, 0.05, 120).text()).metric("local", "hit_ratio", "rate")
}

/// A 3 s TTL cap should give the same hit ratio for both `ttl_from` settings. Values are at most 63
/// s old, so the one-hour TTL never expires first, even with `ttl_from = 'origin'`.
#[test]
fn cap_starts_at_fill_regardless_of_ttl_from() {
    // Each miss is followed by λ × 3 s = 6 hits on average.
    for start in ["fill", "origin"] {
        agrees_within(0.01, start, hits_with_ttl_from(start), 6.0 / 7.0, 0.0);
    }
}

/// Returns the maximum read staleness in seconds when an `editors` client group sends the
/// operations in `mix` through write-through local caches with `ttl_capped` set.
fn max_stale_secs_with_editors(edge: &str, mix: &str) -> f64 {
    let caches = format!(
        "cache.local = {{ ttl = '1h', ttl_capped = true, write_through = 1, sub_caches = 2 }}, \
         cache.edge = {{ {edge} }}"
    );
    let editors = format!("arrivals.poisson = '1/s', mix = {{ {mix} }}");
    let text = twenty_keys(&caches, 2.0, 0.05, 100).clients("editors", "app", &editors);
    max_stale_secs(&run(&text.text()))
}

/// Checks that the edge tier's `ttl` caps locally cached values, while its `negative_ttl` caps
/// locally cached deletes. Two processes each cache their own writes, so neither sees the other's
/// later writes until the local entry expires.
#[test]
fn positive_and_negative_entries_have_separate_caps() {
    for (edge, mix) in [
        ("ttl = '2s', negative_ttl = '1min'", "write = 1"),
        ("ttl = '2s', negative_ttl = '1s'", "delete = 1"),
        ("ttl = '2s', negative = false", "delete = 1"),
    ] {
        let seconds = max_stale_secs_with_editors(edge, mix);
        assert!((1.8..=2.02).contains(&seconds), "{edge}: {seconds}");
    }
    assert!(max_stale_secs_with_editors("ttl = '2s', negative_ttl = '1min'", "delete = 1") > 30.0);
}

/// Checks that a tier capped by an upstream sliding TTL T acts as a fixed-TTL cache. Its hits never
/// reset the upstream TTL, so both entries expire together. At read rate λ and write rate μ, the
/// stale rate is λ(T − (1 − e^(−μT))/μ) / (1 + λT).
#[test]
fn cap_follows_sliding_ttl() {
    let reads = 0.5;
    let writes = 0.05;
    let ttl = 10.0;
    let expected = reads * (ttl - (1.0 - f64::exp(-writes * ttl)) / writes) / (1.0 + reads * ttl);

    for caches in [
        "cache.local = { ttl = '1h', ttl_capped = true }, cache.edge.sliding_ttl = '10s'",
        "cache.edge = { ttl = 'never', ttl_capped = true }, \
         cache.upper = { sliding_ttl = '10s', at = ['origin'] }",
    ] {
        let text = twenty_keys(caches, reads, writes, 400).visibility("delays = [], writes = 1");
        assert_eq!(load(&text.text()).warnings(), [""; 0], "{caches}");

        let result = run(&text.text());
        agrees_within(0.05, caches, stale_rate(&result), expected, 0.0);
        let max_staleness = result.read("staleness", "max");
        assert!(
            (9.5..=10.1).contains(&max_staleness.value),
            "{max_staleness:?}"
        );
    }
}

/// Builds a scenario with a refresh-ahead edge cache that inherits its expiry from the upper tier.
fn capped_by_upper(upper: &str) -> String {
    let caches = format!(
        "cache.edge = {{ ttl = 'never', ttl_capped = true, refresh_ahead = '5s' }}, \
         cache.upper = {{ {upper}, at = ['origin'] }}"
    );
    twenty_keys(&caches, 2.0, 0.05, 100).text()
}

/// A local cache that keeps nothing for long must not change how the tiers behind it refresh.
#[test]
fn local_cache_keeps_edge_refreshes() {
    let tiers = capped_by_upper("ttl = '30s', refresh_with_edge = true");
    let text = tiers.replace("cache.edge =", "cache.local.ttl = '1ms', cache.edge =");
    assert_ne!(text, tiers);
    assert!(run(&text).read("hit_ratio", "rate").value > 0.999);
}

/// With `refresh_with_edge`, any read in an entry's last 5 s refreshes both tiers. The probability
/// of no reads in those 5 s is e^(−10), so almost every read should hit. Without the refresh, 1
/// read in 61 would miss.
#[test]
fn refresh_ahead_uses_capped_expiry() {
    let result = run(&capped_by_upper("ttl = '30s', refresh_with_edge = true"));
    assert!(result.read("hit_ratio", "rate").value > 0.999);
    assert!(try_load(&capped_by_upper("sliding_ttl = '30s'"), "").is_ok());

    let error = try_load(&capped_by_upper("refresh_every = '30s'"), "").unwrap_err();
    assert!(error.contains("entries never expire"), "{error}");
}
