//! Checks bounded caches under the independent reference model. The TTL is long enough that entries
//! leave only by eviction.
//!
//! Expected hit ratios come from:
//! - Exact LRU: W. F. King, "Analysis of demand paging algorithms," 1971.
//! - Exact FIFO: E. Gelenbe, "A unified approach to the evaluation of a class of replacement
//!   algorithms," 1973.
//! - Che's LRU approximation: H. Che, Y. Tung, and Z. Wang, "Hierarchical Web caching systems,"
//!   JSAC 20(7), 2002.

use edgelag_sim::Execution;
use edgelag_test_support::lab::{CaseResult, agrees, agrees_with_slack, run, run_with_execution};

use super::edge_and_origin;

fn scenario(keys: u32, exponent: f64, entries: u32, eviction: &str) -> String {
    edge_and_origin("4000s", "ttl = '1000000s'")
        .keys(&format!("count = {keys}, popularity.zipf = {exponent}"))
        .readers("edge", "20/s")
        .writers("origin", "0/s")
        .table(
            "site.edge",
            &format!("at = 'edge', capacity = {{ entries = {entries}, eviction = '{eviction}' }}"),
        )
        .text()
}

/// Asserts that the hit, miss, and eviction metrics all agree with `hit_ratio`. A full cache evicts
/// one entry per miss, so the eviction rate equals the fetch rate.
fn assert_hit_ratio(result: &CaseResult, hit_ratio: f64) {
    result.assert_reads("hit_ratio", "rate", hit_ratio);
    result.assert_reads("byte_hit_ratio", "rate", hit_ratio);
    agrees("misses", result.origin_fraction(), 1.0 - hit_ratio);
    agrees(
        "evictions",
        result.metric("*", "evictions", "rate"),
        20.0 * (1.0 - hit_ratio),
    );
}

#[test]
#[ignore = "slow"]
fn caching_3_of_8_keys_matches_exact_hit_ratios() {
    assert_hit_ratio(&run(&scenario(8, 1.0, 3, "lru")), 0.535_615_335_901_961);
    assert_hit_ratio(
        &run_with_execution(Execution::Sequential, &scenario(8, 1.0, 3, "fifo")),
        0.508_958_086_229_269_9,
    );
}

#[test]
#[ignore = "slow"]
fn caching_4_of_10_keys_matches_exact_hit_ratios() {
    assert_hit_ratio(
        &run_with_execution(Execution::Sequential, &scenario(10, 0.8, 4, "lru")),
        0.520_602_416_893_305_9,
    );
    let fifo = run(&scenario(10, 0.8, 4, "fifo"));
    assert_hit_ratio(&fifo, 0.496_875_636_273_996);
    // The cache is already full when measurement starts.
    assert_eq!(fifo.metric("*", "cache_entries", "mean").value, 4.0);
}

/// Checks LRU and FIFO hit ratios when 500 of 10,000 keys fit. LRU gets 0.003 of slack because
/// Che's formula is approximate.
#[test]
#[ignore = "slow"]
fn large_caches_match_known_hit_ratios() {
    let lru = run(&scenario(10_000, 0.8, 500, "lru"));
    agrees_with_slack(
        "Che",
        lru.read("hit_ratio", "rate"),
        0.331_186_233_742_238_16,
        0.003,
    );
    agrees(
        "exact FIFO",
        run(&scenario(10_000, 0.8, 500, "fifo")).read("hit_ratio", "rate"),
        0.293_819_620_197_916_63,
    );
}
