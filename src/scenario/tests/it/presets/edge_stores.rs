//! Presets of edge stores, CDNs and replicated SQLite, held against statements of their sources.

use edgelag_test_support::lab::{self, Finding};

/// Runs a preset with the keys of `changes`.
fn run(preset: &str, changes: &str) -> Finding {
    lab::run(&format!("extends = 'cards/{preset}.toml'\n{changes}"))
}

/// Fastly's own tests wait up to 3 s for a write (fastly/go-fastly, pull request 634). The preset
/// assumes a log-normal delay with a median of 1 s and sigma 0.5, which exceeds 3 s with
/// probability 1 − Φ(ln 3 / 0.5) = 1.4%. Of 1,800 updates, that is known to ± 0.28%.
#[test]
fn fastly_kv_nearly_always_has_a_write_after_three_seconds() {
    let found = run(
        "fastly-kv",
        r#"
        namespace.kv.keys = { count = 10_000, popularity = "uniform" }

        [client.users]
        at = ["IAD"]
        reads = "4/s"
        writes = "0/s"

        [client.editors]
        at = ["IAD"]
        arrivals.poisson = "1/s"
        steps = [{ update = "kv" }, { read = "kv", after = "3s" }]
        sessions.users = 10
        "#,
    );

    let stale = found.read("read_your_writes_violations", "rate").value;
    assert!((stale - 0.014).abs() < 4.0 * 0.0028, "{stale}");
}

/// Vercel's CDN keeps a blob for up to a month. With a TTL of 60 s, each of the ten keys would miss
/// once a minute at each edge: 10 of 3,000 reads.
#[test]
fn vercel_blob_keeps_a_blob_that_nobody_writes() {
    let found = run(
        "vercel-blob",
        r"
        trials = 2
        namespace.kv.keys.count = 10
        client.users.mix = { read = 1, write = 0 }
        ",
    );

    let hits = found.read("hit_ratio", "rate").value;
    assert!(hits > 0.9995, "{hits}");
}

/// Neither vendor caches "not found". Each read of a missing key then takes one round trip from
/// Singapore to Virginia or Ohio, 0.25 s. One after another, 50 reads a second would form a queue.
#[test]
fn reads_of_a_missing_blob_form_no_queue() {
    for preset in ["netlify-blobs", "vercel-blob"] {
        let found = run(
            preset,
            r#"
            trials = 2
            duration = "20s"
            locations.edges = ["SIN"]
            namespace.kv.keys = { count = 1, existing = 0 }
            client.users.mix = { read = 1, write = 0, delete = 0 }
            "#,
        );

        let slow = found.read("latency", "p99").value;
        assert!((0.2..0.5).contains(&slow), "{preset}: {slow} s");
    }
}

/// Functions cannot write. An update gets the value and its ETag from the central API, so the lag
/// of the edges causes no retry. One round trip from the farthest edge takes less than 0.4 s.
#[test]
fn updates_of_cloudfront_kvs_read_no_old_copy() {
    let found = run(
        "cloudfront-kvs",
        r"
        trials = 2
        namespace.kv.keys.count = 1
        ",
    );

    let longest = found.metric("update", "latency", "max").value;
    assert!(longest < 0.4, "{longest} s");
    assert_eq!(found.metric("update", "lost_updates", "rate").value, 0.0);
}

/// Scaling Memcache at Facebook, section 4.1: a web server that writes also invalidates its own
/// cluster, so that it reads its own write. The deletes of the daemon take 10 ms at the median.
#[test]
fn writers_of_memcache_read_their_own_writes() {
    let found = run(
        "fb-memcache",
        r#"
        trials = 2
        duration = "1min"

        [client.users]
        mix = { read = 1, write = 0 }

        [client.editors]
        at = "edges"
        arrivals.poisson = "2/s"
        steps = [{ write = "kv" }, { read = "kv", after = "1ms" }]
        per_location = true
        sessions.users = 100
        "#,
    );

    assert_eq!(found.read("read_your_writes_violations", "rate").value, 0.0);
}

/// Fastly's caches honor the `Age` that the shield sends. So two tiers with a TTL of 10 s keep an
/// old value for 10 s, not for 20 s.
#[test]
fn the_time_in_the_shield_counts_toward_the_ttl() {
    let found = run(
        "cdn-shield-fastly",
        r#"
        trials = 2
        duration = "1min"

        [namespace.kv.cache]
        edge = { ttl = "10s", stale_while_revalidate = "0s", purge = "off" }
        upper = { ttl = "10s", stale_while_revalidate = "0s", purge = "off" }
        "#,
    );

    let longest = found.read("staleness", "max").value;
    assert!((9.0..10.5).contains(&longest), "{longest} s");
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

/// FUSE limits LiteFS to about 100 transactions a second, a third of these 300. The first second
/// allows for 100 more, but lies in the warm-up. The 12,000 arrivals vary by 0.9%.
#[test]
fn litefs_commits_a_hundred_writes_a_second() {
    let found = run(
        "litefs",
        r#"
        trials = 2
        duration = "30s"
        client.users.mix = { read = 0, write = 1 }
        "#,
    );

    let accepted = found.availability("write").value;
    assert!((3.0 * accepted - 1.0).abs() < 4.0 * 0.009, "{accepted}");
}

/// The proxy of LiteFS waits for 5 s (`DefaultPollTXIDTimeout`), and then returns an error.
#[test]
fn reads_of_litefs_wait_for_five_seconds_at_most() {
    let found = run(
        "litefs",
        r#"
        trials = 2
        duration = "40s"
        namespace.kv.replication.primary-backup.lag = "8s"
        "#,
    );

    let longest = found.read("latency", "max").value;
    assert!((4.9..5.2).contains(&longest), "{longest} s");
    assert!(found.availability("read").value < 1.0);
}

/// On the plan Scaler, whose prices the preset has, a commit waits for up to 25 ms: 12.5 ms on
/// average, with a standard deviation of 7.2 ms. For 720 writes that is ± 0.27 ms.
#[test]
fn commits_of_turso_wait_as_on_the_plan_that_is_billed() {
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

/// Deno states "under 5 seconds" for other regions, not the 45 ms that a message needs to
/// Frankfurt.
#[test]
fn deno_kv_lags_by_seconds() {
    let found = run(
        "deno-kv",
        r#"
        trials = 2
        client.users.at = ["gcp:europe-west3"]
        "#,
    );

    let lag = found.read("staleness", "p95").value;
    assert!((4.0..5.0).contains(&lag), "{lag} s");
}

/// Both vendors state a typical time, and no limit. About 3% of several hundred writes exceed it.
#[test]
fn a_typical_lag_is_no_guarantee() {
    for (preset, typical) in [("gcore-fastedge", 2.0), ("deno-kv", 5.0)] {
        let found = run(preset, "trials = 2");
        let longest = found.read("staleness", "max").value;
        assert!(longest > typical, "{preset}: {longest} s");
    }
}

/// AWS states that 99.9% of the objects are copied within 15 minutes. Of 72,000 writes, 72 ± 8.5
/// take longer. Four standard errors, 0.053 to 0.147%, put the p99.9 between 740 s and 1,230 s;
/// with 99.99% it was 374 s.
#[test]
#[ignore = "slow"]
fn s3_copies_all_but_one_object_in_a_thousand_within_fifteen_minutes() {
    let found = run(
        "s3-replication",
        r#"
        trials = 2

        [namespace.kv]
        keys = { count = 1_000_000, popularity = "uniform" }
        visibility.writes = 1

        [client.users]
        at = ["aws:eu-west-1"]
        arrivals.poisson = "11/s"
        mix = { read = 1, write = 10 }
        "#,
    );

    let lag = found.read("staleness", "p99.9").value;
    assert!((740.0..1230.0).contains(&lag), "{lag} s");
}
