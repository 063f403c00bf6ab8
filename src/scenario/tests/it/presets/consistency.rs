//! Presets of strongly consistent systems have no stale reads, and those of their weaker modes do.

use super::{find, load, run_preset};

/// Outages as TOML in which up to four replicas of a preset are down in turn. Each returns without
/// the writes that it has missed.
fn rolling_outages(preset: &str) -> String {
    let case = &load(find(preset), &[]).cases[0];
    let mut outages = Vec::new();
    for (&replica, second) in case.namespaces[0].placement.at.iter().zip([4, 11, 18, 25]) {
        let name = &case.locations[replica].name;
        outages.push(format!(
            "at-{second} = {{ what.replica-down.at = {name:?}, start = '{second}s', for = '3s' }}"
        ));
    }
    outages.join(", ")
}

/// Strong consistency: no read misses a write that was acknowledged before the read began.
#[test]
fn strongly_consistent_presets_are_never_stale() {
    let strong = [
        "etcd",
        "zookeeper-sync",
        "spanner",
        "cockroachdb",
        "cockroachdb-global",
        "dynamodb-mrsc",
        "cosmos-strong",
        "dynamo-quorum",
    ];

    for name in strong {
        let outages = rolling_outages(name);
        let outages = format!("fault={{ {outages} }}");

        let result = run_preset(name, &["trials=2", "warmup=2s", "duration=32s", &outages]);
        assert_eq!(result.read("stale_rate", "rate").value, 0.0, "{name}");
    }
}

/// The weaker modes of the same systems have stale reads, so the previous test can detect them.
#[test]
#[ignore = "slow"]
fn weakly_consistent_presets_are_stale() {
    for name in [
        "etcd-serializable",
        "zookeeper",
        "spanner-stale",
        "cockroachdb-follower",
        "cassandra-one",
        "yugabytedb-follower",
        "mysql-replicas",
        "elasticache-global",
    ] {
        let result = run_preset(name, &["trials=2", "warmup=20s", "duration=50s"]);
        assert!(result.read("stale_rate", "rate").value > 0.001, "{name}");
    }
}
