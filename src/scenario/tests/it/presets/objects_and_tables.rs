//! Checks the Durable Objects, Cassandra, and DynamoDB presets against their published sources.

use indoc::indoc;

use edgelag_base::Duration;
use edgelag_test_support::lab;

use super::{find, load, run_preset};

/// Per Cloudflare's data location docs, an object is created near its first user. Here, every user
/// is in a city that hosts objects and accesses only local keys, so a read costs 1 ms of service
/// time and no WAN hop.
#[test]
fn durable_object_is_placed_near_user() {
    let settings = [
        "trials=2",
        "client.users.at=['SJC', 'FRA', 'SIN', 'SYD']",
        "client.users.keys.at_home=1",
    ];
    let result = run_preset("durable-objects", &settings);

    let p99 = result.read("latency", "p99").value;
    assert!(p99 < 0.005, "{p99} s");
    assert_eq!(result.read("stale_rate", "rate").value, 0.0);
}

fn durable_object_availability(object_count: u32) -> f64 {
    let settings = [
        "trials=2",
        "warmup=2s",
        "duration=7s",
        "client.users={ at = 'IAD', namespace = 'kv', reads = '4000/s', writes = '0/s' }",
        &format!("namespace.kv.keys={{ count = {object_count}, popularity = 'uniform' }}"),
    ];
    let result = run_preset("durable-objects", &settings);
    result.availability("read").value
}

/// Per Cloudflare's limits page, one object handles about 1,000 requests/s, but a namespace can
/// hold any number of objects. At 4,000 reads/s, a single object therefore serves 25% of the reads.
/// Over 40,000 reads, that fraction has a relative standard error of 0.5%.
#[test]
fn durable_object_throughput_limit_is_per_object() {
    let availability = durable_object_availability(1);
    assert!((availability - 0.25).abs() < 0.005, "{availability}");
    assert_eq!(durable_object_availability(100), 1.0);
}

/// Per Cloudflare's "SQLite in Durable Objects," every acknowledged write is stored on three of
/// five followers.
#[test]
fn durable_object_writes_survive_disk_loss() {
    for fault in [
        "fault.outage={ what.replica-down.at = 'IAD', what.replica-down.disk = 'lost', start = '20s', for = '5s' }",
        "fault.fire={ what.site-down = { at = 'IAD', disk = 'lost' }, start = '20s', for = '5s' }",
    ] {
        let settings = ["trials=2", "duration=40s", fault];
        let result = run_preset("durable-objects", &settings);
        assert_eq!(result.write("lost_writes", "rate").value, 0.0, "{fault}");
        assert_eq!(result.read("stale_rate", "rate").value, 0.0, "{fault}");
    }
}

/// Per Cassandra's `dynamo.adoc`, a read queries only the required number of replicas, plus one
/// more if the response is slow.
///
/// The test infers replicas per read from server busy time. Mean service time is 0.1 ms × e^(1.35²
/// / 2), with a coefficient of variation of 2.3. Total busy time over 60,000 reads thus has a 1%
/// standard error, and speculative retries add at most 1%.
#[test]
#[ignore = "slow"]
fn cassandra_queries_only_required_replicas() {
    let seconds_per_request = 1e-4 * (1.35_f64.powi(2) / 2.0).exp();

    for (name, required_replicas) in [
        ("cassandra-one", 1.0),
        ("cassandra-local-quorum", 2.0),
        ("cassandra-each-quorum", 2.0),
    ] {
        let settings = [
            "trials=2",
            "duration=40s",
            "client.users={ at = 'IAD', namespace = 'kv', reads = '1000/s', writes = '0/s' }",
            "namespace.kv.concurrency=32",
        ];
        let result = run_preset(name, &settings);

        let mut busy_servers = 0.0;
        for node in ["IAD.1", "IAD.2", "IAD.3"] {
            busy_servers += 32.0 * result.site(node, "utilization", "rate").value;
        }
        let requests_per_read = busy_servers / seconds_per_request / 1000.0;
        assert!(
            (requests_per_read / required_replicas - 1.0).abs() < 0.05,
            "{name}: {requests_per_read}"
        );
    }
}

/// The default timeouts in `cassandra.yaml` are 5 s for reads and 2 s for writes. Tables default to
/// speculative retry at p99.
#[test]
fn cassandra_uses_default_timeouts_and_retries() {
    let seconds = |count: u64| Some(Duration::from_secs(count));

    for name in [
        "cassandra-one",
        "cassandra-local-quorum",
        "cassandra-each-quorum",
    ] {
        let scenario = load(find(name), &[]);
        let namespace = &scenario.cases[0].namespaces[0];

        assert_eq!(namespace.timeout, seconds(5), "{name}");
        assert_eq!(namespace.write_timeout, seconds(2), "{name}");
        assert!(namespace.policy.hedges_by_quantile(), "{name}");
    }
}

/// A system's timeouts apply unless the workload file overrides them. Switching to another system
/// drops the first system's timeouts.
#[test]
fn timeouts_follow_selected_system() {
    let seconds = |count: u64| Some(Duration::from_secs(count));
    let base = indoc! {"
        duration = '60s'
        network.rtt.geo.profile = 'backbone'
        namespace.kv.keys.count = 10
        client.app = { at = 'IAD', namespace = 'kv', reads = '50/s', writes = '5/s' }
    "};
    let with_long_timeout = format!("{base}namespace.kv.timeout = '9s'");
    let extended = "extends = 'cards/cassandra-one.toml'";

    for (workload, system, expected) in [
        (base, "cassandra-one", (seconds(5), seconds(2))),
        (
            &with_long_timeout,
            "cassandra-one",
            (seconds(9), seconds(2)),
        ),
        (&with_long_timeout, "etcd", (seconds(9), seconds(9))),
        (extended, "etcd", (None, None)),
    ] {
        let scenario = lab::load_with(workload, &[format!("sweep.system=['{system}']")]);

        let namespace = &scenario.cases[0].namespaces[0];
        let timeouts = (namespace.timeout, namespace.write_timeout);
        assert_eq!(timeouts, expected, "{workload} on {system}");
    }
}

/// Simulates about 20,000 writes and returns the fraction missed by a same-region read issued
/// `delay` later.
fn missed_write_fraction(name: &str, delay: &str, extra_settings: &[&str]) -> f64 {
    let clients = format!(
        "client={{ users = {{ at = 'aws:us-east-1', arrivals.poisson = '50/s', \
         steps = [{{ write = 'kv' }}, {{ read = 'kv', after = '{delay}' }}] }} }}"
    );
    let settings = [
        "trials=2",
        "duration=210s",
        "namespace.kv.keys={ count = 10000, popularity = 'uniform' }",
        &clients,
    ];

    let result = run_preset(name, &[&settings[..], extra_settings].concat());
    result.missed_own_writes().value
}

/// The expected stale rates come from A. DeBrie, who measured each over 5,000 reads. The tolerance
/// is four standard errors of the simulated rate. We assume that each region of a global table
/// behaves like a standalone table.
#[test]
#[ignore = "slow"]
fn dynamodb_in_region_stale_rate_matches_measurements() {
    for (name, after, measured) in [
        ("dynamodb", "0s", 0.005),
        ("dynamodb", "10ms", 0.0032),
        ("dynamodb-mrec", "0s", 0.005),
    ] {
        let stale = missed_write_fraction(name, after, &[]);

        let tolerance = 4.0 * (measured / 20_000.0_f64).sqrt();
        assert!(
            (stale - measured).abs() < tolerance,
            "{name} after {after}: {stale}"
        );
    }
}

/// Per AWS's read consistency docs, a strongly consistent read reflects all prior successful
/// writes. The settings below come from the presets' header comments.
#[test]
#[ignore = "slow"]
fn dynamodb_strongly_consistent_reads_are_fresh() {
    for (name, setting) in [
        ("dynamodb", "primary-backup.read_from=primary"),
        ("dynamodb-mrec", "multi-primary.replay_lag=0s"),
    ] {
        let setting = format!("namespace.kv.replication.{setting}");
        assert_eq!(
            missed_write_fraction(name, "0s", &[&setting]),
            0.0,
            "{name}"
        );
    }
}
