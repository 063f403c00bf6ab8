//! Checks that every preset works with any workload, cites its sources, and reproduces published
//! values.

mod consistency;
mod databases;
mod edge_stores;
mod limits;
mod objects_and_tables;
mod self_hosted;
mod sources;
mod workers_kv;

use std::collections::BTreeMap;

use edgelag_model::workload::OpKind;
use edgelag_scenario::{self as scenario, Preset, Scenario, Setting};
use edgelag_test_support::cards;
use edgelag_test_support::lab::{self, CaseResult};

fn load(preset: &Preset, settings: &[&str]) -> Scenario {
    let settings: Vec<_> = settings
        .iter()
        .map(|&setting| Setting::new("test", setting))
        .collect();
    let text = cards::workload(preset.name);
    scenario::load(preset.name, text.as_bytes(), &settings, &cards::open)
        .unwrap_or_else(|failure| panic!("{}: {failure:?}", preset.name))
}

fn find(name: &str) -> &'static Preset {
    let preset = scenario::presets()
        .iter()
        .find(|preset| preset.name == name);
    preset.unwrap_or_else(|| panic!("no preset `{name}`"))
}

/// Runs the named preset with `settings` applied and returns the result for the last case.
fn run_preset(name: &str, settings: &[&str]) -> CaseResult {
    lab::run_all(&load(find(name), settings))
        .pop()
        .expect("a preset has a case")
}

#[test]
fn every_preset_runs() {
    for preset in scenario::presets() {
        let mut settings = vec![
            "trials=2",
            "warmup=1s",
            "duration=6s",
            "namespace.kv.visibility.writes=0.1",
        ];
        if !load(preset, &[]).cases[0].faults.is_empty() {
            settings
                .push(r#"fault.outage={ what.replica-down.at = "IAD", start = "2s", for = "2s" }"#);
        }

        let scenario = load(preset, &settings);
        let case_trials = lab::run_cases(&scenario);
        for trial in &case_trials[0].trials {
            let counters = &trial.namespaces[0].all;
            let op_count: u64 = OpKind::ALL
                .into_iter()
                .map(|op| counters.op(op).latency.count())
                .sum();
            assert!(op_count > 10, "{}: {op_count} operations", preset.name);
        }
    }
}

/// Overriding the lag with a different distribution type discards the preset's distribution, which
/// stays under 6 ms. A write should reach the last replica 1 s after commit, plus under 200 ms of
/// network delay.
#[test]
fn override_replaces_preset_distribution() {
    let settings = [
        "trials=1",
        "duration=40s",
        "namespace.kv.replication.primary-backup.lag.constant='1s'",
    ];
    let staleness = run_preset("redis-replicas", &settings)
        .read("staleness", "p50")
        .value;
    assert!((1.0..1.2).contains(&staleness), "{staleness} s");
}

/// Maps each real-world system to the presets that model it.
const SYSTEMS: &[(&str, &[&str])] = &[
    ("Workers KV 2025", &["workers-kv"]),
    ("Workers KV Instant", &["workers-kv-instant"]),
    ("Durable Objects", &["durable-objects"]),
    (
        "PostgreSQL",
        &["postgres-async", "postgres-sync", "postgres-failover"],
    ),
    ("MySQL, MariaDB", &["mysql-replicas"]),
    ("MongoDB", &["mongodb-majority", "mongodb-nearest"]),
    ("Redis, Valkey", &["redis-replicas", "elasticache-global"]),
    ("Global Config", &["vercel-edge-config"]),
    ("DynamoDB", &["dynamodb"]),
    ("DynamoDB MREC", &["dynamodb-mrec"]),
    ("DynamoDB MRSC", &["dynamodb-mrsc"]),
    (
        "Cosmos strong, session, eventual",
        &["cosmos-strong", "cosmos-session", "cosmos-eventual"],
    ),
    (
        "Cassandra",
        &[
            "cassandra-local-quorum",
            "cassandra-each-quorum",
            "cassandra-one",
        ],
    ),
    ("Dynamo", &["dynamo-quorum"]),
    ("Turso", &["turso-embedded"]),
    ("D1", &["d1-replicas"]),
    ("Spanner", &["spanner", "spanner-stale"]),
    (
        "Cockroach",
        &["cockroachdb", "cockroachdb-follower", "cockroachdb-global"],
    ),
    ("YugabyteDB", &["yugabytedb-follower"]),
    ("etcd", &["etcd", "etcd-serializable"]),
    ("ZooKeeper", &["zookeeper", "zookeeper-sync"]),
    ("Primary-backup", &["primary-backup"]),
    ("CDN purge", &["cdn-purge", "cdn-purge-fastly"]),
    ("DNS", &["dns"]),
];

#[test]
fn every_system_has_preset() {
    let mut uses: BTreeMap<&str, u32> = scenario::presets()
        .iter()
        .map(|preset| (preset.name, 0))
        .collect();
    for (system, presets) in SYSTEMS {
        assert!(!presets.is_empty(), "{system}");
        for name in *presets {
            let Some(count) = uses.get_mut(name) else {
                panic!("{system}: no preset `{name}`");
            };
            *count += 1;
        }
    }

    assert!(
        uses.values().all(|&uses| uses == 1),
        "a preset that stands for no system, or for two: {uses:?}"
    );
}

/// Checks the p99 time until a write is visible at every location. Each limit is in seconds and
/// comes from a sync interval, a published bound, or a TTL that starts when the value leaves the
/// origin server.
#[test]
#[ignore = "slow"]
fn writes_are_visible_everywhere_within_published_limits() {
    let limits = [
        // The 60 s cache TTL, plus slack for in-flight fetches.
        ("workers-kv", 61.0),
        // "Up to 10 seconds" (Vercel).
        ("vercel-edge-config", 10.0),
        // Turso's 60 s `syncInterval` and the 300 s DNS TTL, plus network delay.
        ("turso-embedded", 60.5),
        ("dns", 300.5),
    ];

    for (name, limit) in limits {
        let result = run_preset(name, &["trials=1"]);
        let staleness = result.read("staleness", "p99").value;
        assert!(
            staleness <= limit && staleness > 0.01 * limit,
            "{name}: {staleness} s, of at most {limit} s"
        );
    }
}

/// Some vendors publish a typical propagation time instead of a bound. For those systems, we check
/// the fraction of locations that serve a write within that time.
#[test]
#[ignore = "slow"]
fn most_writes_are_visible_within_typical_times() {
    let typical_times = [
        // The vendor says "usually within 1 second".
        ("dynamodb-mrec", 1.0, 0.8),
        // "Typically less than a second".
        ("elasticache-global", 1.0, 0.95),
        // "We commonly expect sub-second replication lag" (GitHub).
        ("mysql-replicas", 1.0, 0.95),
    ];

    for (name, typical_secs, min_fraction) in typical_times {
        let result = run_preset(name, &["trials=1"]);
        let early_fraction = visible_fraction(&result, 0.01 * typical_secs);
        let fraction = visible_fraction(&result, typical_secs);
        assert!(
            fraction >= min_fraction && early_fraction < min_fraction,
            "{name}: {early_fraction}, and {fraction} after {typical_secs} s"
        );
    }
}

/// Returns the fraction of (write, location) pairs where the write is visible `elapsed_secs` after
/// commit.
fn visible_fraction(result: &CaseResult, elapsed_secs: f64) -> f64 {
    let last_point = result
        .curves
        .propagation
        .iter()
        .rfind(|point| point.at <= elapsed_secs);
    last_point.map_or(0.0, |point| point.estimate.value)
}

/// The TAO paper (USENIX ATC 2013) reports replication lag under 1 s 85% of the time, under 3 s 99%
/// of the time, and under 10 s 99.8% of the time. With 15,000 writes and two backups, the simulated
/// fractions should match these or slightly exceed them.
#[test]
fn primary_backup_lag_matches_tao() {
    let settings = [
        "trials=5",
        "locations.edges=['SJC', 'FRA']",
        "namespace.kv.replicas=['IAD', 'SJC', 'FRA']",
        "client.users.mix={ read = 0.998, write = 0.002 }",
    ];
    let result = run_preset("primary-backup", &settings);
    for (elapsed_secs, expected, upper_bound) in
        [(1.0, 0.85, 0.88), (3.0, 0.99, 0.993), (10.0, 0.998, 0.9995)]
    {
        let actual = visible_fraction(&result, elapsed_secs);
        let tolerance = 4.0 * (expected * (1.0 - expected) / 15_000.0_f64).sqrt();
        assert!(
            (expected - tolerance..upper_bound + tolerance).contains(&actual),
            "{actual} after {elapsed_secs} s"
        );
    }
}

/// Checks the simulated error rate against the 90.22% reported for the Workers KV outage on
/// 2025-06-12. The scenario's TTL was fitted to that figure.
#[test]
#[ignore = "slow"]
fn kv_outage_reproduces_published_error_rate() {
    let result = lab::run(include_str!(
        "../../../../scenarios/kv-outage-2025-06-12.toml"
    ));
    let error_rate = result.read("error_rate", "rate").value;
    assert!((error_rate - 0.9022).abs() < 0.01, "{error_rate}");
}

/// Checks read latency percentiles against published limits, given in milliseconds.
#[test]
#[ignore = "slow"]
fn read_latencies_match_published_limits() {
    let limits = [
        // Vercel: often under 1 ms, and 15 ms at p99. Cosmos DB: 4 ms at p50 and 10 ms at p99.
        ("vercel-edge-config", "p50", 1.0),
        ("vercel-edge-config", "p99", 15.0),
        ("cosmos-session", "p50", 4.0),
        ("cosmos-session", "p99", 10.0),
    ];

    for (name, stat, limit) in limits {
        let latency = 1e3 * run_preset(name, &["trials=1"]).read("latency", stat).value;
        assert!(
            latency <= limit && latency > 0.1 * limit,
            "{name} {stat}: {latency} ms, of at most {limit} ms"
        );
    }
}

/// Cloudflare reports a median global purge time under 150 ms. Fastly reports a mean of 150 ms.
#[test]
#[ignore = "slow"]
fn purge_times_match_published_values() {
    let cloudflare = run_preset("cdn-purge", &["trials=20"]);
    let median = 1e3 * cloudflare.read("staleness", "p50").value;
    assert!((100.0..150.0).contains(&median), "{median} ms");

    let fastly = run_preset("cdn-purge-fastly", &["trials=20"]);
    let mean = 1e3 * fastly.read("staleness", "mean").value;
    assert!((140.0..160.0).contains(&mean), "{mean} ms");
}

/// A session token prevents a user from reading anything older than what they've already seen.
#[test]
#[ignore = "slow"]
fn tokens_preserve_session_guarantees() {
    for name in ["cosmos-session", "d1-replicas", "zookeeper"] {
        let result = run_preset(name, &["trials=2", "client.users.sessions.users=3"]);
        for guarantee in ["read_your_writes_violations", "monotonic_reads_violations"] {
            assert_eq!(
                result.read(guarantee, "rate").value,
                0.0,
                "{name}: {guarantee}"
            );
        }
    }

    // As a control, a preset without tokens does violate read-your-writes.
    let result = run_preset(
        "primary-backup",
        &["trials=2", "client.users.sessions.users=3"],
    );
    assert!(result.read("read_your_writes_violations", "rate").value > 0.001);
}

/// Most compare-and-set updates succeed despite contention, though some need retries.
#[test]
fn compare_and_set_updates_succeed() {
    let result = run_preset("dynamodb-mrsc", &["trials=2", "namespace.kv.keys.count=10"]);
    let success_rate = result.availability("update").value;
    assert!(success_rate > 0.5, "{success_rate}");
}
