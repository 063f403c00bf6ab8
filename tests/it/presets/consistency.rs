//! Presets of strongly consistent systems have no stale reads, and those of their weaker modes do.

use edgelag_core::base::LocationIx;
use edgelag_core::case::Case;

use super::{find, load, show};

/// Strong consistency: no read misses a write that was acknowledged before the read began.
#[test]
fn strongly_consistent_presets_are_never_stale() {
    let strong = [
        "etcd",
        "zookeeper-sync",
        "spanner",
        "cockroachdb",
        "cockroachdb-global",
        "foundationdb",
        "dynamodb-mrsc",
        "dynamodb-mrsc-witness",
        "deno-kv-strong",
        "cosmos-strong",
        "riak",
        "dynamo-quorum",
        "netlify-blobs-strong",
        "consul",
        "consul-consistent",
    ];

    for name in strong {
        // Each replica is down in turn, and returns without the writes that it has missed.
        let scenario = load(find(name), &[]);
        let Case {
            namespaces,
            locations,
            ..
        } = &scenario.cases[0];
        let outage = |(at, replica): (usize, &LocationIx)| {
            format!(
                "{{ replicas = [{:?}], at = \"{}s\", for = \"3s\" }}",
                locations[*replica].name,
                4 + 7 * at
            )
        };

        let outages: Vec<String> = namespaces[0]
            .placement
            .at
            .iter()
            .enumerate()
            .take(4)
            .map(outage)
            .collect();

        // The quorums of Riak are sloppy, so it promises nothing then.
        let outages = if name == "riak" {
            String::new()
        } else {
            outages.join(", ")
        };
        let found = show(
            name,
            &[
                "trials=2",
                "warmup=2s",
                "horizon=32s",
                &format!("namespace.kv.outages=[{outages}]"),
            ],
        );
        assert_eq!(found.read("stale_rate", "rate").value, 0.0, "{name}");
    }
}

/// The weaker modes of the same systems have stale reads, so the previous test can detect them.
#[test]
fn weakly_consistent_presets_are_stale() {
    for name in [
        "etcd-serializable",
        "zookeeper",
        "spanner-stale",
        "cockroachdb-follower",
        "deno-kv",
        "cassandra-one",
        "yugabytedb-follower",
        "mysql-replicas",
        "aurora-global",
        "elasticache-global",
    ] {
        let found = show(name, &["trials=2", "warmup=20s", "horizon=50s"]);
        assert!(found.read("stale_rate", "rate").value > 0.001, "{name}");
    }
}
