//! Presets of DNS and replicated SQLite, held against statements of their sources.

use edgelag_test_support::lab::{self, Finding};

/// Runs a preset with the keys of `changes`.
fn run(preset: &str, changes: &str) -> Finding {
    lab::run(&format!("extends = 'cards/{preset}.toml'\n{changes}"))
}

/// BIND serves expired records only if configured. Five minutes into an outage of the zone, all
/// records have expired. Only reads of the last 5 of these 20 s can succeed: they may still be
/// waiting at the end of the trial, where every fault ends.
#[test]
fn dns_answers_nothing_after_the_ttl_while_the_zone_is_down() {
    let found = run(
        "dns",
        r#"
        trials = 2
        warmup = "310s"
        duration = "330s"
        fault.outage = { what.replica-down.at = "IAD", start = "1s", for = "10min" }
        "#,
    );

    let answered = found.availability("read").value;
    assert!(answered < 0.25, "{answered}");
}

/// A client keeps a record for its own maximum of 5 s, or for what remains of the resolver's 30 s.
/// With 5 reads a second, about one in 25 misses. If the 5 s counted from the query to the zone,
/// five in six would.
#[test]
fn a_dns_client_with_a_short_maximum_ttl_still_has_hits() {
    let found = run(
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
    let hits = found.metric("edge", "hit_ratio", "rate").value;
    assert!((hits - 145.0 / 151.0).abs() < 0.005, "{hits}");
    let longest = found.read("staleness", "max").value;
    assert!(longest < 30.1, "{longest} s");
}

/// On the Scaler plan, a commit waits for up to 25 ms: 12.5 ms on
/// average, with a standard deviation of 7.2 ms. For 720 writes that is ± 0.27 ms.
#[test]
fn turso_batches_commits() {
    let found = run(
        "turso-embedded",
        r#"
        trials = 2
        client.users.at = ["IAD"]
        "#,
    );

    let mean = 1e3 * found.write("latency", "mean").value;
    assert!((mean - 12.5).abs() < 4.0 * 0.27, "{mean} ms");
}

/// The "confirm lag" from a primary in eastern North America (blog.cloudflare.com,
/// d1-read-replication-beta). The cities of the regions are assumed, hence a tolerance of 10%.
#[test]
fn d1_lags_as_cloudflare_measured() {
    for (city, published) in [("SJC", 45.0), ("LHR", 55.0), ("WAW", 67.0)] {
        let clients = format!("{{ at = ['{city}'], sessions.route_change = 0 }}");
        let changes = format!("trials = 2\nclient.users = {clients}");
        let found = run("d1-replicas", &changes);

        let lag = 1e3 * found.read("staleness", "p50").value;
        assert!((lag / published - 1.0).abs() < 0.1, "{city}: {lag} ms");
    }
}
