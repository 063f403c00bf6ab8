//! Presets of replicated databases, held against statements of their sources.

use indoc::formatdoc;

use edgelag_test_support::lab::{self, CaseResult};

use super::run_preset;

/// Users who read each of their writes back at once.
const READ_BACK: &str = "client.users.steps=[{ write = 'kv' }, { read = 'kv' }]";

/// The results of a system under a workload with a network of its own, next to the first replica.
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

/// Microsoft, consistency levels: a write reaches three of four replicas, and an eventual read asks
/// any one. So some read-backs are stale, but at most one in four.
#[test]
fn cosmos_eventual_reads_can_be_stale_in_region() {
    let result = run_preset("cosmos-eventual", &[READ_BACK]);

    let stale = result.missed_own_writes().value;
    assert!(stale > 0.0 && stale <= 0.25, "{stale}");
}

/// The same page: reads take 4 ms or less at p50. That is the time of the service, so it stays when
/// the clients are replaced. The median of 6,000 reads has a standard error of 0.03 ms.
#[test]
fn cosmos_read_latency_applies_to_any_workload() {
    for level in ["eventual", "session", "strong"] {
        let result = run_custom_workload(&format!("cosmos-{level}"), "azure:eastus");

        let millis = 1e3 * result.read("latency", "p50").value;
        assert!((3.5..4.1).contains(&millis), "{level}: {millis} ms");
    }
}

/// A backup lags by less than 1 s for 85% of the writes, so half of them reach the backup in
/// Frankfurt only after 0.5 s. The network alone would take 0.05 s.
#[test]
fn primary_backup_lag_applies_to_any_workload() {
    let result = run_custom_workload("primary-backup", "FRA");

    let seconds = result.read("staleness", "p50").value;
    assert!((0.4..0.7).contains(&seconds), "{seconds} s");
}

/// A witness of Spanner serves no reads. The nearest other replica is more than 1,000 km from
/// Iowa, which takes light in fibre 10 ms there and back.
#[test]
fn spanner_witness_serves_no_reads() {
    let settings = ["trials=1", "client.users.at='gcp:us-central1'"];
    let result = run_preset("spanner-stale", &settings);

    let millis = 1e3 * result.read("latency", "p50").value;
    assert!(millis > 10.0, "{millis} ms");
}

/// The leader is down for all 30 s of the measurement, and writes fail until another one leads. The
/// ranges are those of the timers, less up to 1 s, for which a write can wait.
#[test]
#[ignore = "slow"]
fn leader_failover_matches_published_timers() {
    let systems = [
        // All groups have leaders when the leases of 10 s have ended.
        ("spanner", "gcp:us-east4", 4.0..10.0),
        // Six missed heartbeats of 500 ms, and up to as much again.
        ("yugabytedb-follower", "aws:us-east-2", 2.0..6.0),
        // syncLimit is 10 s. The mean of eight elections has a standard error of 0.5 s.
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

/// A follower of ZooKeeper closes its connections when the leader has been silent for syncLimit,
/// 10 s. So it serves no older data, although it is cut off for 40 s.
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
