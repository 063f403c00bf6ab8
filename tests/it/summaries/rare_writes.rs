//! Tests that summaries don't draw conclusions from too few writes.
//!
//! A handful of writes can easily miss the worst case. The tests model a shop whose feature flags
//! rarely change and whose settings change often.

use indoc::indoc;

use super::{cell, run_summary};
use crate::edgelag::TestDir;

/// A shop that sees about four flag writes across all trials. Flag reads hit a cache, while
/// settings reads take a 200 ms round trip to Frankfurt.
const SHOP: &str = indoc! {r#"
    trials = 4
    duration = "5min"
    network.rtt.constant = "200ms"

    [namespace.flags]
    keys.count = 1
    replicas = ["FRA"]
    cache.edge.ttl = "60s"

    [namespace.settings]
    keys.count = 100
    replicas = ["FRA"]

    [client.storefront]
    at = "NRT"
    namespace = "flags"
    reads = "2/s"
    writes = "12/h"

    [client.shoppers]
    at = "NRT"
    namespace = "settings"
    reads = "2/s"
    writes = "1/s"
"#};

/// Returns the seeds in `1..=20` for which `scenario` passes `threshold`.
fn passing_seeds(threshold: &str, scenario: &str) -> Vec<u32> {
    let text = format!("require = ['{threshold}']\n{scenario}");
    let dir = TestDir::empty().file("s.toml", text);

    let mut seeds = Vec::new();
    for seed in 1..=20 {
        let output = dir.edgelag(&format!("run s.toml --seed {seed}")).run();
        let summary = output.stdout();
        assert!(!summary.is_empty(), "{}", output.stderr());
        if summary.contains("PASS: ") {
            seeds.push(seed);
        }
    }
    seeds
}

/// The true maximum staleness is the 60 s TTL: eventually a write lands right after a cache fill,
/// and no entry outlives its TTL.
#[test]
#[ignore = "slow"]
fn threshold_below_ttl_never_passes() {
    let below = passing_seeds(r#"staleness{namespace="flags"} < 58s"#, SHOP);
    assert_eq!(below, [0; 0]);

    let above = passing_seeds(r#"staleness{namespace="flags"} < 62s"#, SHOP);
    assert!(!above.is_empty());
}

/// Four writes must not be enough to pass a 2 s staleness threshold. The lag exceeds 2 s for
/// exp(−2) = 14% of writes, a tail that small samples often miss.
#[test]
#[ignore = "slow"]
fn few_writes_do_not_prove_lag_bound() {
    let lagging = indoc! {r#"
        trials = 4
        duration = "5min"

        [namespace.flags]
        keys.count = 1
        replicas = ["FRA", "NRT"]
        replication.primary-backup = { primary = "FRA", lag.exponential.mean = "1s" }

        [client.storefront]
        at = "NRT"
        namespace = "flags"
        reads = "2/s"
        writes = "12/h"
    "#};

    assert_eq!(passing_seeds("staleness.max < 2s", lagging), [0; 0]);
    assert!(!passing_seeds("staleness.max < 20s", lagging).is_empty());
}

/// A 115 s staleness limit must not pass. An edge can fetch just before the upper tier's entry
/// expires, so the two 60 s TTLs add up.
#[test]
#[ignore = "slow"]
fn ttls_add_up_across_tiers() {
    let upper = "cache.upper = { at = ['SIN'], ttl = '60s' }\ncache.edge";
    let two_tiers = SHOP
        .replace("cache.edge", upper)
        .replace(r#""NRT""#, "['NRT', 'HKG']")
        .replace("12/h", "70/h");
    assert_eq!(passing_seeds("staleness.max < 115s", &two_tiers), [0; 0]);
}

/// The `flags` namespace can be stale for 60 s, so it must affect the verdict even when short
/// trials see no writes to it.
#[test]
#[ignore = "slow"]
fn namespace_without_observed_writes_affects_verdict() {
    let rare = SHOP.replace("12/h", "1/h").replace("5min", "10s");
    let with_limit = |limit| format!("require = ['staleness.max < {limit}']\n{rare}");
    run_summary(&with_limit("2min"), "", 0);

    run_summary(&with_limit("5s"), "", 3);
    run_summary(&with_limit("5s"), "--set duration=off --set trials=off", 1);
}

/// Trials too short to see a write must be inconclusive. Each hourly write leaves reads one version
/// behind for 30 s on average, so the true mean of `read.behind` is 30 / 3600 = 0.008, which
/// exceeds the threshold.
#[test]
fn trials_without_writes_do_not_prove_freshness() {
    let rare = SHOP.replace("12/h", "1/h").replace("5min", "10s");
    let threshold = r#"require = ['read.behind{namespace="flags"} < 0.001']"#;
    run_summary(&format!("{threshold}\n{rare}"), "", 3);
}

/// Spanner must pass a zero-staleness threshold, because reads wait for lagging followers.
#[test]
fn few_writes_suffice_for_strongly_consistent_store() {
    let workload = SHOP
        .replace("replicas = [\"FRA\"]", "")
        .replace("cache.edge.ttl = \"60s\"", "");
    run_summary(&workload, "--on spanner --require staleness.max<=0s", 0);
}

#[test]
fn failed_thresholds_name_their_namespace() {
    let thresholds = "require = ['read.p50 < 100ms', 'read.p90 < 50ms', 'staleness.max < 1ms']";
    let lines = run_summary(&format!("{thresholds}\n{SHOP}"), "", 1).lines;

    assert!(
        lines[0].starts_with("FAIL: max staleness in flags "),
        "{lines:#?}"
    );
    assert_eq!(
        lines[1],
        "FAIL: read latency p90 in settings is 200 ms (must be < 50 ms)"
    );
}

/// The table must show `flags`, which the sweep affects, even though `settings` has more origin
/// requests (2/s). With TTL T, `flags` has 2 / (1 + 2T) per second: 0.67 at 1 s and 0.095 at 10 s.
#[test]
fn table_shows_namespace_affected_by_sweep() {
    let summary = run_summary(SHOP, "--vary ttl=1s,10s --set network.rtt.constant=1ms", 0);
    for (case, expected) in [("TTL 1 s", 0.667), ("TTL 10 s", 0.095)] {
        let text = cell(&summary, "In flags: Origin requests", case).trim_end_matches("/s");
        let actual: f64 = text.parse().unwrap();
        assert!((actual / expected - 1.0).abs() < 0.05, "{actual}");
    }
}
