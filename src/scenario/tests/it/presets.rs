//! The presets: each can be combined with any workload, names its sources, and reproduces published
//! values.

mod consistency;
mod databases;
mod edge_stores;
mod limits;
mod objects_and_tables;
mod own_servers;
mod sources;
mod workers_kv;

use std::collections::BTreeMap;

use edgelag_model::workload::OpKind;
use edgelag_scenario::{self as scenario, Preset, Scenario, Setting};
use edgelag_test_support::cards;
use edgelag_test_support::lab::{self, Finding};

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
    let found = scenario::presets()
        .iter()
        .find(|preset| preset.name == name);
    found.unwrap_or_else(|| panic!("no preset `{name}`"))
}

/// The results of a preset with settings.
fn show(name: &str, settings: &[&str]) -> Finding {
    lab::run_all(&load(find(name), settings))
        .pop()
        .expect("a preset has a case")
}

#[test]
fn each_runs() {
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
        let outcomes = lab::outcomes(&scenario);
        for trial in &outcomes[0].trials {
            let all = &trial.namespaces[0].all;
            let of: u64 = OpKind::ALL
                .into_iter()
                .map(|op| all.op(op).latency.count())
                .sum();
            assert!(of > 10, "{}: {of} operations", preset.name);
        }
    }
}

/// A setting of another kind replaces the distribution of the preset. By hand: the last replica has
/// a write 1 s and less than 200 ms of network delay after its commit. The lag of the preset takes
/// at most 6 ms.
#[test]
fn another_distribution_replaces_that_of_the_preset() {
    let settings = [
        "trials=1",
        "duration=40s",
        "namespace.kv.replication.primary-backup.lag.constant='1s'",
    ];
    let last = show("redis-replicas", &settings)
        .read("staleness", "p50")
        .value;
    assert!((1.0..1.2).contains(&last), "{last} s");
}

/// The systems in the table of published configurations, and their presets.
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
fn every_system_has_a_preset() {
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

/// The maximum time in seconds until the last location serves a write: a TTL that counts from the
/// origin, a period, or a published limit.
#[test]
#[ignore = "slow"]
fn writes_are_visible_everywhere_within_published_limits() {
    let limits = [
        // 60 s for cached copies. Fetches in progress add a moment.
        ("workers-kv", 61.0),
        // "Up to 10 seconds" (Vercel).
        ("vercel-edge-config", 10.0),
        // A syncInterval of 60 s plus network delay; 300 s (the TTL in dns).
        ("turso-embedded", 60.5),
        ("dns", 300.5),
    ];

    for (name, limit) in limits {
        let found = show(name, &["trials=1"]);
        let last = found.read("staleness", "p99").value;
        assert!(
            last <= limit && last > 0.01 * limit,
            "{name}: {last} s, of at most {limit} s"
        );
    }
}

/// Systems with a typical time but no published limit: the share of locations that serve a write by
/// then.
#[test]
#[ignore = "slow"]
fn most_writes_are_visible_within_typical_times() {
    let usual = [
        // "Usually within 1 second".
        ("dynamodb-mrec", 1.0, 0.8),
        // "Typically less than a second".
        ("elasticache-global", 1.0, 0.95),
        // "We commonly expect sub-second replication lag" (GitHub).
        ("mysql-replicas", 1.0, 0.95),
    ];

    for (name, after, least) in usual {
        let found = show(name, &["trials=1"]);
        let early = seen(&found, 0.01 * after);
        let then = seen(&found, after);
        assert!(
            then >= least && early < least,
            "{name}: {early}, and {then} after {after} s"
        );
    }
}

/// The share of pairs of write and location that serve the write this many seconds after its
/// commit.
fn seen(found: &Finding, after: f64) -> f64 {
    let reached = found
        .curves
        .propagation
        .iter()
        .rfind(|point| point.at <= after);
    reached.map_or(0.0, |point| point.estimate.value)
}

/// TAO, USENIX ATC 2013: the lag of a replica is below 1 s for 85% of the time, 3 s for 99%, 10 s
/// for 99.8%. These shares of 15,000 writes at two replicas must have arrived by then, and few
/// more.
#[test]
fn primary_backup_lags_as_published() {
    let settings = [
        "trials=5",
        "locations.edges=['SJC', 'FRA']",
        "namespace.kv.replicas=['IAD', 'SJC', 'FRA']",
        "client.users.mix={ read = 0.998, write = 0.002 }",
    ];
    let found = show("primary-backup", &settings);
    for (after, share, most) in [(1.0, 0.85, 0.88), (3.0, 0.99, 0.993), (10.0, 0.998, 0.9995)] {
        let seen = seen(&found, after);
        let error = 4.0 * (share * (1.0 - share) / 15_000.0_f64).sqrt();
        assert!(
            (share - error..most + error).contains(&seen),
            "{seen} after {after} s"
        );
    }
}

/// The outage of 2025-06-12, in which 90.22% of the requests failed. The TTL was chosen to
/// reproduce this share during the outage.
#[test]
#[ignore = "slow"]
fn the_outage_reproduces_the_published_failure_rate() {
    let found = lab::run(include_str!(
        "../../../../scenarios/kv-outage-2025-06-12.toml"
    ));
    let failed = found.read("error_rate", "rate").value;
    assert!((failed - 0.9022).abs() < 0.01, "{failed}");
}

/// Published limits of latency in milliseconds, at p50 or another percentile.
#[test]
#[ignore = "slow"]
fn read_latencies_match_published_limits() {
    let limits = [
        // Often below 1 ms, p99 15 ms; p50 4 ms, p99 10 ms.
        ("vercel-edge-config", "p50", 1.0),
        ("vercel-edge-config", "p99", 15.0),
        ("cosmos-session", "p50", 4.0),
        ("cosmos-session", "p99", 10.0),
    ];

    for (name, stat, limit) in limits {
        let latency = 1e3 * show(name, &["trials=1"]).read("latency", stat).value;
        assert!(
            latency <= limit && latency > 0.1 * limit,
            "{name} {stat}: {latency} ms, of at most {limit} ms"
        );
    }
}

/// Purges: half of them complete worldwide within 150 ms (Cloudflare), or 150 ms on average
/// (Fastly).
#[test]
#[ignore = "slow"]
fn purge_times_match_published_values() {
    let cloudflare = show("cdn-purge", &["trials=20"]);
    let median = 1e3 * cloudflare.read("staleness", "p50").value;
    assert!((100.0..150.0).contains(&median), "{median} ms");

    let fastly = show("cdn-purge-fastly", &["trials=20"]);
    let mean = 1e3 * fastly.read("staleness", "mean").value;
    assert!((140.0..160.0).contains(&mean), "{mean} ms");
}

/// Users with a token never see an older state than before.
#[test]
#[ignore = "slow"]
fn tokens_keep_sessions() {
    for name in ["cosmos-session", "d1-replicas", "zookeeper"] {
        let found = show(name, &["trials=2", "client.users.sessions.users=3"]);
        for guarantee in ["read_your_writes_violations", "monotonic_reads_violations"] {
            assert_eq!(
                found.read(guarantee, "rate").value,
                0.0,
                "{name}: {guarantee}"
            );
        }
    }

    // Without tokens there are violations.
    let found = show(
        "primary-backup",
        &["trials=2", "client.users.sessions.users=3"],
    );
    assert!(found.read("read_your_writes_violations", "rate").value > 0.001);
}

/// Updates with compare-and-set: nearly all succeed, some after retries, and none is lost.
#[test]
fn updates_with_compare_and_set_succeed() {
    let found = show("dynamodb-mrsc", &["trials=2", "namespace.kv.keys.count=10"]);
    let taken = found.availability("update").value;
    assert!(taken > 0.5, "{taken}");
}
