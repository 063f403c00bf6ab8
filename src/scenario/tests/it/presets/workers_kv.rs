//! Workers KV and KV Instant match the values that Cloudflare publishes. Unless a test names
//! another source, it is blog.cloudflare.com/workers-kv-instant, 2026-10-01.

use indoc::indoc;

use edgelag_scenario::Scenario;
use edgelag_test_support::lab::{self, Finding};

use super::show;

/// Only writes, of so many keys that hardly any is rejected: 48,000 in all trials.
const WRITES: [&str; 3] = [
    "namespace.kv.keys={ count = 100_000 }",
    "client.users.arrivals={ poisson = '2/s' }",
    "client.users.mix={ write = 1 }",
];

/// Asserts that a time is within 20% of the published one, the tolerance of the cards.
#[track_caller]
fn assert_near(what: &str, seconds: f64, published_ms: f64) {
    let deviation = seconds * 1e3 / published_ms - 1.0;
    assert!(
        deviation.abs() < 0.2,
        "{what}: {seconds} s for {published_ms} ms"
    );
}

fn read_latency(found: &Finding, stat: &str) -> f64 {
    found.read("latency", stat).value
}

fn run_first(scenario: &Scenario) -> Finding {
    lab::run_all(scenario).remove(0)
}

/// Median and p90 are from blog.cloudflare.com/faster-workers-kv, 2024-09-26.
#[test]
#[ignore = "slow"]
fn reads_have_the_published_percentiles() {
    let found = show("workers-kv", &[]);
    for (stat, published_ms) in [("p50", 1.0), ("p90", 12.0), ("p99", 287.0)] {
        assert_near(stat, read_latency(&found, stat), published_ms);
    }
}

/// developers.cloudflare.com/changelog, 2025-08-22.
#[test]
fn reads_in_europe_asia_and_africa_have_the_published_percentiles() {
    let cities = "client.users.at=['LHR', 'FRA', 'MAD', 'JNB', 'DXB', 'BOM', 'SIN', 'HKG', 'NRT']";
    let found = show("workers-kv", &[cities]);
    for (stat, published_ms) in [("p95", 50.0), ("p99", 250.0)] {
        assert_near(stat, read_latency(&found, stat), published_ms);
    }
}

/// With long TTLs and no writes, nearly all reads are hits. Their p99 once was 27 ms.
#[test]
fn cached_reads_have_the_published_tail() {
    let settings = ["trials=2", "ttl=24h", "client.users.mix={ read = 1 }"];
    let found = show("workers-kv", &settings);

    assert!(found.read("hit_ratio", "rate").value > 0.99);
    assert_near("p99", read_latency(&found, "p99"), 160.0);
}

/// The time of a hit belongs to the system. So it also applies to another workload, whose hits once
/// took no time.
#[test]
fn the_tail_also_applies_to_another_workload() {
    let text = indoc! {"
        trials = 2
        duration = '5min'
        sweep.system = ['workers-kv']
        namespace.kv.keys.count = 1
        client.c = { at = ['CDG', 'IAD'], namespace = 'kv', reads = '300/s' }
    "};
    let found = run_first(&lab::load(text));

    assert_near("p50", read_latency(&found, "p50"), 1.0);
    assert_near("p99", read_latency(&found, "p99"), 160.0);
}

/// A client's location need not be one of the preset's edges.
#[test]
fn hits_take_their_time_in_every_city() {
    let found = show("workers-kv", &["client.users.at=['CDG']"]);
    assert_near("p50", read_latency(&found, "p50"), 1.0);
}

/// A write that waits for all stores shows when they have it: the p95 is below 1 s, the p99 4.38 s.
#[test]
fn writes_reach_all_stores_in_the_published_time() {
    let mut settings = WRITES.to_vec();
    settings.push("namespace.kv.replication.stores.ack=all");
    let found = show("workers-kv", &settings);

    assert!(found.write("latency", "p95").value < 1.0);
    assert_near("p99", found.write("latency", "p99").value, 4_380.0);
}

/// One application reports 200 to 350 ms (github.com/Holojerm/frontier-terminal, 2026-11). No city
/// is more than a factor of 2.5 outside of this range. Frankfurt once had 3.5 ms.
#[test]
fn a_put_takes_a_plausible_time_in_each_city() {
    for city in ["FRA", "LHR", "IAD", "SJC", "SYD"] {
        let at = format!("client.users.at='{city}'");
        let mut settings = WRITES.to_vec();
        settings.extend(["trials=1", &at]);

        let median = show("workers-kv", &settings).write("latency", "p50").value;
        assert!((0.08..0.875).contains(&median), "{city}: {median} s");
    }
}

/// The quota leaves about 4,000 writes in all trials, of which 40 are slower than the p99.
#[test]
#[ignore = "slow"]
fn instant_reaches_all_cities_in_the_published_time() {
    let settings = [
        "client.users.arrivals={ poisson = '0.1/s' }",
        "client.users.mix={ read = 0.8, write = 0.2 }",
        "namespace.kv.visibility.writes=1",
    ];
    let found = show("workers-kv-instant", &settings);

    for (stat, published_ms) in [("p50", 107.0), ("p95", 181.0), ("p99", 256.0)] {
        assert_near(stat, found.read("staleness", stat).value, published_ms);
    }
    assert_near("reads", read_latency(&found, "p99"), 1.62);
    assert!(read_latency(&found, "p95") < 0.001);
}
