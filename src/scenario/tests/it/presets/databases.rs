//! Checks the replicated database presets against their published sources.

use indoc::formatdoc;

use edgelag_test_support::lab::{self, CaseResult};

use super::run_preset;

/// A setting that makes users read back every write immediately.
const READ_BACK: &str = "client.users.steps=[{ write = 'kv' }, { read = 'kv' }]";

/// Runs `system` under a custom workload that defines its own network and puts all clients at
/// `location`.
fn run_custom_workload(system: &str, location: &str) -> CaseResult {
    let workload = formatdoc! {"
        trials = 2
        duration = '60s'
        network.rtt.geo.profile = 'backbone'
        namespace.kv.keys.count = 10
        client.app = {{ at = '{location}', namespace = 'kv', reads = '50/s', writes = '5/s' }}
    "};
    let on_system = format!("sweep.system=['{system}']");

    lab::run_all(&lab::load_with(&workload, &[on_system]))
        .pop()
        .expect("the system has a case")
}

/// Per Microsoft's consistency level docs, a write reaches three of four replicas, and an eventual
/// read queries any one of the four. Some read-backs are therefore stale, but no more than 25%.
#[test]
fn cosmos_eventual_reads_can_be_stale_in_region() {
    let result = run_preset("cosmos-eventual", &[READ_BACK]);

    let stale = result.missed_own_writes().value;
    assert!(stale > 0.0 && stale <= 0.25, "{stale}");
}

/// Microsoft's consistency level docs put median read latency at 4 ms or less. That's server-side
/// time, so it must also apply to a custom workload. With 6,000 reads, the median has a standard
/// error of 0.03 ms.
#[test]
fn cosmos_read_latency_applies_to_any_workload() {
    for level in ["eventual", "session", "strong"] {
        let result = run_custom_workload(&format!("cosmos-{level}"), "azure:eastus");

        let millis = 1e3 * result.read("latency", "p50").value;
        assert!((3.5..4.1).contains(&millis), "{level}: {millis} ms");
    }
}

/// The preset's replication lag must carry over to a custom workload. Lag is under 1 s for 85% of
/// writes, which puts the Frankfurt backup's median near 0.5 s. Network delay alone would be 0.05
/// s.
#[test]
fn primary_backup_lag_applies_to_any_workload() {
    let result = run_custom_workload("primary-backup", "FRA");

    let seconds = result.read("staleness", "p50").value;
    assert!((0.4..0.7).contains(&seconds), "{seconds} s");
}

/// The Iowa replica is a witness, so local reads must go elsewhere. The next closest replica is
/// over 1,000 km away, a round trip of at least 10 ms in fiber.
#[test]
fn spanner_witness_serves_no_reads() {
    let settings = ["trials=1", "client.users.at='gcp:us-central1'"];
    let result = run_preset("spanner-stale", &settings);

    let millis = 1e3 * result.read("latency", "p50").value;
    assert!(millis > 10.0, "{millis} ms");
}

/// The leader is down for the entire 30 s measurement window, and writes fail until a new leader
/// takes over. Each expected range comes from the system's timers, minus up to 1 s because a write
/// still succeeds if failover finishes within its timeout.
#[test]
#[ignore = "slow"]
fn leader_failover_matches_published_timers() {
    let systems = [
        // Every Paxos group has a leader once the 10 s leases expire.
        ("spanner", "gcp:us-east4", 4.0..10.0),
        // Failover takes six missed 500 ms heartbeats, plus up to another 3 s.
        ("yugabytedb-follower", "aws:us-east-2", 2.0..6.0),
        // `syncLimit` is 10 s. Averaging eight elections gives a standard error of 0.5 s.
        ("zookeeper", "IAD", 7.0..12.0),
        ("zookeeper-sync", "IAD", 7.0..12.0),
    ];

    for (name, leader, expected) in systems {
        let outage = format!(
            "fault.outage={{ what.replica-down.at = '{leader}', start = '5s', for = '30s' }}"
        );
        let settings = [
            "trials=8",
            "warmup=5s",
            "duration=35s",
            "namespace.kv.timeout=1s",
            &outage,
        ];
        let result = run_preset(name, &settings);

        let seconds = 30.0 * (result.write("error_rate", "rate").value);
        assert!(expected.contains(&seconds), "{name}: {seconds} s");
    }
}

/// A ZooKeeper follower drops its connections if it hasn't heard from the leader within `syncLimit`
/// (10 s). That caps staleness at 10 s, even in a 40 s partition.
#[test]
fn partitioned_zookeeper_follower_stops_serving() {
    let settings = [
        "trials=2",
        "warmup=5s",
        "duration=45s",
        "fault.cut={ what.partition.at = 'SIN', start = '5s', for = '40s' }",
    ];
    let result = run_preset("zookeeper", &settings);

    let seconds = result.read("staleness", "max").value;
    assert!((9.0..10.1).contains(&seconds), "{seconds} s");
}
