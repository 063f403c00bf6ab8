//! Checks the DNS and replicated SQLite presets against their published sources.

use edgelag_test_support::lab::{self, CaseResult};

/// Runs `preset` with the TOML in `overrides` applied on top.
fn run(preset: &str, overrides: &str) -> CaseResult {
    lab::run(&format!("extends = 'cards/{preset}.toml'\n{overrides}"))
}

/// By default, BIND doesn't serve expired records, and every record has expired five minutes into a
/// zone outage. Only reads in the last 5 s of the 20 s window can succeed, because they may still
/// be pending when the trial ends and all faults clear.
#[test]
fn dns_fails_after_ttl_during_zone_outage() {
    let result = run(
        "dns",
        r#"
        trials = 2
        warmup = "310s"
        duration = "330s"
        fault.outage = { what.replica-down.at = "IAD", start = "1s", for = "10min" }
        "#,
    );

    let availability = result.availability("read").value;
    assert!(availability < 0.25, "{availability}");
}

/// The client caches a record for its 5 s maximum TTL or the rest of the resolver's 30 s TTL,
/// whichever is shorter. At 5 reads/s, about 1 read in 25 should miss. If the client's TTL wrongly
/// started when the resolver fetched the record, 5 reads in 6 would miss.
#[test]
fn dns_client_with_short_max_ttl_still_hits() {
    let result = run(
        "dns",
        r#"
        locations.edges = ["IAD"]

        [namespace.kv]
        keys = { count = 1, existing = 1 }
        cache.edge.ttl = "5s"
        cache.upper.ttl = "30s"

        [client.users]
        arrivals.poisson = "5/s"
        mix = { read = 0.99, write = 0.01 }
        "#,
    );

    // Each 30.2 s cycle averages 151 reads, six of which miss.
    let hit_ratio = result.metric("edge", "hit_ratio", "rate").value;
    assert!((hit_ratio - 145.0 / 151.0).abs() < 0.005, "{hit_ratio}");
    let max_staleness = result.read("staleness", "max").value;
    assert!(max_staleness < 30.1, "{max_staleness} s");
}

/// Mean write latency should be 12.5 ms, because Turso's Scaler plan delays each commit by up to 25
/// ms (standard deviation 7.2 ms). Over 720 writes, the standard error is 0.27 ms.
#[test]
fn turso_batches_commits() {
    let result = run(
        "turso-embedded",
        r#"
        trials = 2
        client.users.at = ["IAD"]
        "#,
    );

    let mean = 1e3 * result.write("latency", "mean").value;
    assert!((mean - 12.5).abs() < 4.0 * 0.27, "{mean} ms");
}

/// The expected values are Cloudflare's "confirm lag" for a primary in eastern North America
/// (blog.cloudflare.com, d1-read-replication-beta). The tolerance is 10% because we had to guess a
/// city for each region.
#[test]
fn d1_lag_matches_cloudflare_measurements() {
    for (city, published) in [("SJC", 45.0), ("LHR", 55.0), ("WAW", 67.0)] {
        let clients = format!("{{ at = ['{city}'], sessions.route_change = 0 }}");
        let overrides = format!("trials = 2\nclient.users = {clients}");
        let result = run("d1-replicas", &overrides);

        let lag = 1e3 * result.read("staleness", "p50").value;
        assert!((lag / published - 1.0).abs() < 0.1, "{city}: {lag} ms");
    }
}
