//! Checks that strongly consistent presets never serve stale reads, and that their weaker modes do.

use super::{find, load, run_preset};

/// Returns TOML faults that take down up to four of the preset's replicas, one at a time. Each
/// replica comes back without the writes it missed.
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

/// Under strong consistency, a read sees every write that was acknowledged before the read started.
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

/// Weakly consistent presets must show stale reads. This is the control for the strong consistency
/// test.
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
