//! Presets of DNS and replicated SQLite, held against statements of their sources.

use edgelag_test_support::lab::{self, CaseResult};

/// Runs a preset with the keys of `changes`.
fn run(preset: &str, overrides: &str) -> CaseResult {
    lab::run(&format!("extends = 'cards/{preset}.toml'\n{overrides}"))
}

/// BIND serves expired records only if configured. Five minutes into an outage of the zone, all
/// records have expired. Only reads of the last 5 of these 20 s can succeed: they may still be
/// waiting at the end of the trial, where every fault ends.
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

/// A client keeps a record for its own maximum of 5 s, or for what remains of the resolver's 30 s.
/// With 5 reads a second, about one in 25 misses. If the 5 s counted from the query to the zone,
/// five in six would.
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

    // A cycle of 30.2 s has 151 reads and six misses.
    let hit_ratio = result.metric("edge", "hit_ratio", "rate").value;
    assert!((hit_ratio - 145.0 / 151.0).abs() < 0.005, "{hit_ratio}");
    let max_staleness = result.read("staleness", "max").value;
    assert!(max_staleness < 30.1, "{max_staleness} s");
}

/// On the Scaler plan, a commit waits for up to 25 ms: 12.5 ms on
/// average, with a standard deviation of 7.2 ms. For 720 writes that is ± 0.27 ms.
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

/// The "confirm lag" from a primary in eastern North America (blog.cloudflare.com,
/// d1-read-replication-beta). The cities of the regions are assumed, hence a tolerance of 10%.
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
