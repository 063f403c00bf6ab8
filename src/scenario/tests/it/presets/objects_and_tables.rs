//! Presets of Durable Objects, Cassandra, and DynamoDB, checked against their sources.

use indoc::indoc;

use edgelag_base::Duration;
use edgelag_test_support::lab;

use super::{find, load, show};

/// Cloudflare, data location: an object is created near its first user. So with all operations at
/// home, a read in a city that has objects takes 1 ms of work and no long-distance hop.
#[test]
fn a_durable_object_lives_near_its_user() {
    let settings = [
        "trials=2",
        "client.users.at=['SJC', 'FRA', 'SIN', 'SYD']",
        "client.users.keys.at_home=1",
    ];
    let found = show("durable-objects", &settings);

    let slow_read = found.read("latency", "p99").value;
    assert!(slow_read < 0.005, "{slow_read} s");
    assert_eq!(found.read("stale_rate", "rate").value, 0.0);
}

fn share_answered_by_objects(count: u32) -> f64 {
    let settings = [
        "trials=2",
        "warmup=2s",
        "duration=7s",
        "client.users={ at = 'IAD', namespace = 'kv', reads = '4000/s', writes = '0/s' }",
        &format!("namespace.kv.keys={{ count = {count}, popularity = 'uniform' }}"),
    ];
    let found = show("durable-objects", &settings);
    found.availability("read").value
}

/// Cloudflare, limits: each object serves about 1,000 requests a second, and a namespace can have
/// any number of objects. Of 40,000 reads, the share that one object serves has a standard
/// deviation of 0.25 × 0.5%.
#[test]
fn the_limit_of_durable_objects_holds_for_each_object() {
    let of_one = share_answered_by_objects(1);
    assert!((of_one - 0.25).abs() < 0.005, "{of_one}");
    assert_eq!(share_answered_by_objects(100), 1.0);
}

/// Cloudflare, SQLite in Durable Objects: three of five followers have each acknowledged write.
#[test]
fn a_durable_object_loses_no_write_with_its_disk() {
    for fault in [
        "fault.outage={ what.replica-down.at = 'IAD', what.replica-down.disk = 'lost', start = '20s', for = '5s' }",
        "fault.fire={ what.site-down = { at = 'IAD', disk = 'lost' }, start = '20s', for = '5s' }",
    ] {
        let settings = ["trials=2", "duration=40s", fault];
        let found = show("durable-objects", &settings);
        assert_eq!(found.write("lost_writes", "rate").value, 0.0, "{fault}");
        assert_eq!(found.read("stale_rate", "rate").value, 0.0, "{fault}");
    }
}

/// Cassandra, dynamo.adoc: a read asks only as many replicas as it needs, and one more if it is
/// slow. A request takes 0.1 ms × e^(1.35² / 2) on average, with a coefficient of variation of 2.3.
/// So the work for 60,000 reads is known to 1%, and speculative retries add 1% at most.
#[test]
#[ignore = "slow"]
fn cassandra_asks_only_the_replicas_that_it_needs() {
    let seconds_per_request = 1e-4 * (1.35_f64.powi(2) / 2.0).exp();

    for (name, needed) in [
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
        let found = show(name, &settings);

        let mut busy_servers = 0.0;
        for node in ["IAD.1", "IAD.2", "IAD.3"] {
            busy_servers += 32.0 * found.site(node, "utilization", "rate").value;
        }
        let requests_per_read = busy_servers / seconds_per_request / 1000.0;
        assert!(
            (requests_per_read / needed - 1.0).abs() < 0.05,
            "{name}: {requests_per_read}"
        );
    }
}

/// cassandra.yaml: 5 s for reads, 2 s for writes. Tables retry speculatively at p99.
#[test]
fn cassandra_has_its_default_timeouts_and_retries() {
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

/// The timeouts of a system apply unless the workload's own file has others, and stay with it.
#[test]
fn timeouts_follow_their_system() {
    let seconds = |count: u64| Some(Duration::from_secs(count));
    let own = indoc! {"
        duration = '60s'
        network.rtt.geo.profile = 'backbone'
        namespace.kv.keys.count = 10
        client.app = { at = 'IAD', namespace = 'kv', reads = '50/s', writes = '5/s' }
    "};
    let patient = format!("{own}namespace.kv.timeout = '9s'");
    let extended = "extends = 'cards/cassandra-one.toml'";

    for (workload, system, expected) in [
        (own, "cassandra-one", (seconds(5), seconds(2))),
        (&patient, "cassandra-one", (seconds(9), seconds(2))),
        (&patient, "etcd", (seconds(9), seconds(9))),
        (extended, "etcd", (None, None)),
    ] {
        let scenario = lab::load_with(workload, &[format!("sweep.system=['{system}']")]);

        let namespace = &scenario.cases[0].namespaces[0];
        let timeouts = (namespace.timeout, namespace.write_timeout);
        assert_eq!(timeouts, expected, "{workload} on {system}");
    }
}

/// The share of about 20,000 writes that a read in the same region misses after this time.
fn missed_writes(name: &str, after: &str, further: &[&str]) -> f64 {
    let clients = format!(
        "client={{ users = {{ at = 'aws:us-east-1', arrivals.poisson = '50/s', \
         steps = [{{ write = 'kv' }}, {{ read = 'kv', after = '{after}' }}] }} }}"
    );
    let settings = [
        "trials=2",
        "duration=210s",
        "namespace.kv.keys={ count = 10000, popularity = 'uniform' }",
        &clients,
    ];

    let found = show(name, &[&settings[..], further].concat());
    found.missed_own_writes().value
}

/// A. DeBrie measured these shares, with 5,000 reads each. The tolerance is four standard errors of
/// the simulated share. A region of a global table is assumed to behave like a table.
#[test]
#[ignore = "slow"]
fn dynamodb_is_stale_within_a_region_as_measured() {
    for (name, after, measured) in [
        ("dynamodb", "0s", 0.005),
        ("dynamodb", "10ms", 0.0032),
        ("dynamodb-mrec", "0s", 0.005),
    ] {
        let stale = missed_writes(name, after, &[]);

        let tolerance = 4.0 * (measured / 20_000.0_f64).sqrt();
        assert!(
            (stale - measured).abs() < tolerance,
            "{name} after {after}: {stale}"
        );
    }
}

/// AWS, read consistency: a strongly consistent read reflects all earlier successful writes. The
/// heads of the presets name these settings.
#[test]
#[ignore = "slow"]
fn strongly_consistent_reads_of_dynamodb_are_fresh() {
    for (name, setting) in [
        ("dynamodb", "primary-backup.read_from=primary"),
        ("dynamodb-mrec", "multi-primary.replay_lag=0s"),
    ] {
        let setting = format!("namespace.kv.replication.{setting}");
        assert_eq!(missed_writes(name, "0s", &[&setting]), 0.0, "{name}");
    }
}
