//! Checks the Workers KV and KV Instant presets against Cloudflare's published numbers. Expected
//! values come from blog.cloudflare.com/workers-kv-instant (2026-10-01) unless a test cites another
//! source.

use indoc::indoc;

use edgelag_scenario::Scenario;
use edgelag_test_support::lab::{self, CaseResult};

use super::run_preset;

/// A write-only workload with 48,000 writes across all trials, spread over enough keys that the
/// per-key write quota rejects almost none.
const WRITE_ONLY: [&str; 3] = [
    "namespace.kv.keys={ count = 100_000 }",
    "client.users.arrivals={ poisson = '2/s' }",
    "client.users.mix={ write = 1 }",
];

/// Asserts that `seconds` is within 20% of the published time. The preset accuracy reports in
/// `tools/cards` use the same tolerance.
#[track_caller]
fn assert_near(label: &str, seconds: f64, published_ms: f64) {
    let deviation = seconds * 1e3 / published_ms - 1.0;
    assert!(
        deviation.abs() < 0.2,
        "{label}: {seconds} s for {published_ms} ms"
    );
}

fn read_latency(result: &CaseResult, stat: &str) -> f64 {
    result.read("latency", stat).value
}

fn run_first(scenario: &Scenario) -> CaseResult {
    lab::run_all(scenario).remove(0)
}

/// The p50 and p90 values come from blog.cloudflare.com/faster-workers-kv (2024-09-26).
#[test]
#[ignore = "slow"]
fn read_latency_matches_published_percentiles() {
    let result = run_preset("workers-kv", &[]);
    for (stat, published_ms) in [("p50", 1.0), ("p90", 12.0), ("p99", 287.0)] {
        assert_near(stat, read_latency(&result, stat), published_ms);
    }
}

/// The expected values come from developers.cloudflare.com/changelog (2025-08-22).
#[test]
fn emea_and_asia_reads_match_published_percentiles() {
    let cities = "client.users.at=['LHR', 'FRA', 'MAD', 'JNB', 'DXB', 'BOM', 'SIN', 'HKG', 'NRT']";
    let result = run_preset("workers-kv", &[cities]);
    for (stat, published_ms) in [("p95", 50.0), ("p99", 250.0)] {
        assert_near(stat, read_latency(&result, stat), published_ms);
    }
}

/// A long TTL and a read-only mix make nearly every read a cache hit. Regression test: the p99 for
/// hits used to be only 27 ms.
#[test]
#[ignore = "slow"]
fn cache_hits_match_published_tail_latency() {
    let settings = ["trials=2", "ttl=24h", "client.users.mix={ read = 1 }"];
    let result = run_preset("workers-kv", &settings);

    assert!(result.read("hit_ratio", "rate").value > 0.99);
    assert_near("p99", read_latency(&result, "p99"), 160.0);
}

/// Hit latency is a property of the system, so it must carry over to any workload. Regression test:
/// hits used to be instantaneous under a custom workload.
#[test]
fn hit_latency_applies_to_custom_workload() {
    let text = indoc! {"
        trials = 2
        duration = '5min'
        sweep.system = ['workers-kv']
        namespace.kv.keys.count = 1
        client.c = { at = ['CDG', 'IAD'], namespace = 'kv', reads = '300/s' }
    "};
    let result = run_first(&lab::load(text));

    assert_near("p50", read_latency(&result, "p50"), 1.0);
    assert_near("p99", read_latency(&result, "p99"), 160.0);
}

/// Hit latency also applies to clients in a city that isn't listed in `locations.edges`.
#[test]
fn hit_latency_applies_in_any_city() {
    let result = run_preset("workers-kv", &["client.users.at=['CDG']"]);
    assert_near("p50", read_latency(&result, "p50"), 1.0);
}

/// With `ack=all`, write latency measures the time to reach every store. Cloudflare reports under 1
/// s at p95 and 4.38 s at p99.
#[test]
fn writes_reach_all_stores_in_published_time() {
    let mut settings = WRITE_ONLY.to_vec();
    settings.push("namespace.kv.replication.stores.ack=all");
    let result = run_preset("workers-kv", &settings);

    assert!(result.write("latency", "p95").value < 1.0);
    assert_near("p99", result.write("latency", "p99").value, 4_380.0);
}

/// One application reports `put` latencies of 200 to 350 ms (github.com/Holojerm/frontier-terminal,
/// 2026-11). Each city's median must be within a factor of 2.5 of that range. Regression test: a
/// `put` from Frankfurt used to take 3.5 ms.
#[test]
fn put_latency_is_plausible_in_each_city() {
    for city in ["FRA", "LHR", "IAD", "SJC", "SYD"] {
        let at = format!("client.users.at='{city}'");
        let mut settings = WRITE_ONLY.to_vec();
        settings.extend(["trials=1", &at]);

        let median = run_preset("workers-kv", &settings)
            .write("latency", "p50")
            .value;
        assert!((0.08..0.875).contains(&median), "{city}: {median} s");
    }
}

/// Checks KV Instant's propagation time and read latency percentiles. The write quota admits about
/// 4,000 writes across all trials, which leaves 40 samples above the p99.
#[test]
#[ignore = "slow"]
fn instant_propagation_matches_published_times() {
    let settings = [
        "client.users.arrivals={ poisson = '0.1/s' }",
        "client.users.mix={ read = 0.8, write = 0.2 }",
        "namespace.kv.visibility.writes=1",
    ];
    let result = run_preset("workers-kv-instant", &settings);

    for (stat, published_ms) in [("p50", 107.0), ("p95", 181.0), ("p99", 256.0)] {
        assert_near(stat, result.read("staleness", stat).value, published_ms);
    }
    assert_near("reads", read_latency(&result, "p99"), 1.62);
    assert!(read_latency(&result, "p95") < 0.001);
}
