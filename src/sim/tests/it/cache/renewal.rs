//! Tests staleness bounds and warnings when an edge cache fronts an upper tier with no fixed TTL.

use edgelag_test_support::caches::twenty_keys;
use edgelag_test_support::lab::{load, run};
use edgelag_test_support::scenario_text::ScenarioText;

fn two_tiers(edge: &str, upper: &str) -> ScenarioText {
    let caches = format!("cache.edge = {{ {edge} }}, cache.upper = {{ {upper}, at = ['origin'] }}");
    twenty_keys(&caches, 1.0, 0.05, 200).visibility("delays = [], writes = 1")
}

/// Staleness is bounded by the edge's TTL or refresh interval plus the delay that the upper tier
/// adds. In these cases, that delay is zero with one edge cache. With n > 1 edge caches, it is at
/// most one refresh interval (under `refresh_with_edge`) or n times the upper tier's sliding TTL.
#[test]
#[ignore = "slow"]
fn edge_tier_can_bound_staleness() {
    let with_edge = "ttl = 'never', refresh_with_edge = true";
    for (edge, upper, bound) in [
        ("refresh_every = '10s'", with_edge, 10.0),
        ("refresh_every = '10s', sub_caches = 3", with_edge, 20.0),
        ("ttl = '10s'", "sliding_ttl = '5s'", 10.0),
        ("ttl = '10s'", "sliding_ttl = '10s'", 10.0),
        ("ttl = '10s'", "sliding_ttl = '5s', ttl = '1d'", 10.0),
        ("ttl = '10s', sub_caches = 2", "sliding_ttl = '5s'", 20.0),
        ("refresh_every = '10s'", "sliding_ttl = '5s'", 10.0),
    ] {
        let text = two_tiers(edge, upper).text();
        assert_eq!(load(&text).warnings(), [""; 0], "{edge}; {upper}");

        let max_staleness = run(&text).read("staleness", "max");
        let is_bounded = max_staleness.value <= bound * 1.01;
        assert!(is_bounded, "{edge}; {upper}: {max_staleness:?}");
    }
}

#[test]
fn sweep_warns_only_if_upper_ttl_expires_entries() {
    for (upper, is_limiting) in [
        ("ttl = '30s'", true),
        ("ttl = '30s', refresh_every = '1s'", false),
        ("refresh_every = '1s'", false),
        ("sliding_ttl = '30s'", false),
        ("ttl = 'never'", false),
    ] {
        let sweep = "'namespace.store.cache.edge.ttl' = ['5s', '60s']";
        let text = two_tiers("ttl = '10s'", upper).table("sweep", sweep).text();
        let warnings = load(&text).warnings().join("\n");

        assert_eq!(
            warnings.contains("limits the effect"),
            is_limiting,
            "{upper}"
        );
        assert!(!warnings.contains("years"), "{warnings}");
    }
}
