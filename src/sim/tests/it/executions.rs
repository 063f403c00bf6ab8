//! Tests edge cases in how partitioned execution splits a trial. Sequential execution is the
//! reference unless a test says otherwise.

use indoc::{formatdoc, indoc};

use edgelag_base::Failure;
use edgelag_model::workload::OpKind;
use edgelag_sim::inspect::run_by_location;
use edgelag_sim::{Execution, run_trial};
use edgelag_test_support::executions::assert_executions_agree;
use edgelag_test_support::generator::Scenarios;
use edgelag_test_support::lab::{load, load_with_file, without_events};

fn check_executions(text: &str) {
    assert_executions_agree(&load(text).cases[0]);
}

fn probe_scenario(policy: &str) -> String {
    formatdoc! {r#"
        trials = 1
        duration = "10s"
        [namespace.kv]
        keys.count = 5
        replicas = ["FRA", "SIN", "SJC"]
        replication.{policy}
        visibility.delays = ["0s"]
        [client.users]
        at = ["LHR", "NRT"]
        per_location = true
        namespace = "kv"
        arrivals.poisson = "10/s"
        mix = {{ read = 0.5, write = 0.5 }}
    "#}
}

#[test]
fn executions_agree_on_probes() {
    for policy in [
        "quorum = { r = 2, w = 2 }",
        "quorum = { r = 1, w = 2 }",
        "quorum = { r = 2, w = 2 }\ntimeout = \"30ms\"",
        "quorum = { r = 2, w = 2 }\ncache.edge.ttl = \"1s\"",
        r#"primary-backup = { primary = "FRA", read_from = "primary" }"#,
        r#"primary-backup = { primary = "FRA" }"#,
        r#"consensus = { leader = "FRA" }"#,
        r#"consensus = { leader = "FRA", reads = "local" }"#,
    ] {
        check_executions(&probe_scenario(policy));
    }
}

/// Tombstones expire immediately, so deleted values get resurrected. A session that saw a delete
/// then waits for a version that no longer exists, and its reads must time out rather than hang.
#[test]
fn session_token_for_expired_tombstone_times_out() {
    let text = indoc! {r#"
        trials = 1
        duration = "20s"
        [namespace.kv]
        keys = { count = 200, existing = 1 }
        replicas = ["FRA", "SIN"]
        replication.gossip = { every = "100ms", tombstones = "0s" }
        token.when_behind = "wait"
        [client.users]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "20/s"
        mix = { read = 0.7, delete = 0.3 }
        sessions.users = 1
    "#};

    let trial = run_trial(&load(text).cases[0], 0, Execution::Partitioned, 1, &|_| {
        true
    })
    .expect("it exceeds no limit");
    assert!(trial.namespaces[0].all.op(OpKind::Read).failed[Failure::TimedOut as usize] > 0);
}

/// The first read caches the key with the trace's 60 s TTL instead of the tier's 2 s, so the other
/// two reads hit.
#[test]
fn trace_ttl_overrides_tier_ttl() {
    let text = indoc! {r#"
        trials = 1
        duration = "20s"
        client.c = { at = "FRA", namespace = "kv", trace.file = "t.csv" }
        namespace.kv = { replicas = ["IAD"], replication.single = {}, cache.edge.ttl = "2s" }
    "#};
    let scenario = load_with_file(
        text,
        indoc! {"
            time,key,op,ttl
            0,k,read,60
            5,k,read,60
            10,k,read,60
        "},
    );

    for execution in [Execution::Partitioned, Execution::Sequential] {
        let trial =
            run_trial(&scenario.cases[0], 0, execution, 1, &|_| true).expect("it exceeds no limit");
        assert_eq!(trial.namespaces[0].all.first.hits, 2, "{execution:?}");
    }
}

/// A read and a delete share a timestamp in the trace. The zero-latency read is listed first, so it
/// must complete before the delete starts.
#[test]
fn instant_read_precedes_write_in_next_row() {
    for policy in ["single = {}", "quorum = { r = 1, w = 1 }"] {
        let text = formatdoc! {r#"
            trials = 1
            duration = "1s"
            network.rtt.constant = "40ms"
            client.c = {{ at = "FRA", namespace = "kv", trace.file = "t.csv" }}
            namespace.kv = {{ replicas = ["FRA"], replication.{policy} }}
        "#};

        let scenario = load_with_file(&text, "time,key,op\n0.1,k,read\n0.1,k,delete\n");
        for execution in [Execution::Partitioned, Execution::Sequential] {
            let trial = run_trial(&scenario.cases[0], 0, execution, 1, &|_| true)
                .expect("it exceeds no limit");
            let counters = &trial.namespaces[0];
            assert_eq!(counters.all.op(OpKind::Read).checked.stale, 0, "{text}");
            assert_eq!(counters.not_found, 0, "{text}");
        }
    }
}

/// Keys are split across threads only if they share no state. See "Threads" in
/// `docs/src/model/execution.md`.
#[test]
fn only_independent_keys_are_partitioned() {
    let groups = |quorum: &str, extra: &str| {
        let text = formatdoc! {r#"
            duration = "10s"
            namespace.kv.keys.count = 2_000_000
            namespace.kv.replicas = ["FRA", "IAD", "SIN"]
            namespace.kv.replication.quorum = {{ r = 1, w = 1{quorum} }}
            client.users.at = "FRA"
            client.users.namespace = "kv"
            client.users.reads = "10/s"
            client.users.updates = "1/s"
            {extra}
        "#};
        load(&text).cases[0].key_groups(4)
    };
    assert_eq!(groups("", ""), 4);

    for (quorum, extra) in [
        (", reads_to = 'nearest', hedge.quantile = 0.9", ""),
        ("", "namespace.kv.quota.writes = '1000/s'"),
        ("", "client.users.sessions.users = 2"),
        (
            "",
            "site.all = { at = 'FRA', concurrency = 1, service.read = '1ms' }",
        ),
    ] {
        assert_eq!(groups(quorum, extra), 1, "{quorum}{extra}");
    }
}

/// Splitting a trial across threads must preserve the replication log's order across keys. Jitter
/// is high enough that writes would otherwise be reordered.
#[test]
fn threads_preserve_log_order() {
    let text = indoc! {r#"
        trials = 1
        duration = "2s"
        network = { rtt.constant = "10ms", jitter.exponential.mean = "50ms" }
        [namespace.kv]
        replicas = ["IAD", "FRA"]
        keys.count = 10
        replication.multi-primary.fan_out = "log"
        [client.c]
        at = ["IAD", "FRA"]
        per_location = true
        namespace = "kv"
        arrivals.poisson = "200/s"
        mix = { read = 0.5, update = 0.5 }
    "#};
    check_executions(text);
}

/// Write tracking must detect when a replica resurrects a deleted value.
#[test]
fn tracked_deletes_detect_resurrection() {
    let text = indoc! {r#"
        trials = 20
        duration = "500ms"
        network.rtt.constant = "10ms"
        [namespace.kv]
        replicas = ["LHR", "IAD", "NRT"]
        keys.count = 2
        replication.gossip = { every = "20ms", tombstones = "4ms" }
        cache.edge = { ttl = "30ms", purge = { delay = "0ms", lease = true } }
        [client.c]
        at = ["NRT", "SYD"]
        per_location = true
        namespace = "kv"
        arrivals.every = "4ms"
        mix = { read = 0.7, write = 0.2, delete = 0.1 }
    "#};
    check_executions(text);
}

/// An outage in namespace `b` must not affect namespace `a`, which has replication lag. The outage
/// hits the third replica of `b`, an index that is out of range in `a`.
#[test]
fn outage_is_scoped_to_namespace() {
    let text = indoc! {r#"
        trials = 1
        duration = "1s"
        client.a = { at = "IAD", namespace = "a", arrivals.poisson = "50/s", mix.write = 1 }
        client.b = { at = "IAD", namespace = "b", arrivals.poisson = "50/s" }
        [namespace.a]
        replicas = ["IAD", "FRA"]
        keys.count = 1
        replication.primary-backup = { primary = "IAD", lag = "50ms" }
        [namespace.b]
        replicas = ["IAD", "FRA", "NRT"]
        replication.quorum = { r = 1, w = 1 }
        keys.count = 1
        [fault.outage]
        what.replica-down = { at = "NRT", namespaces = ["b"] }
        start = "500ms"
        for = "100ms"
    "#};
    check_executions(text);
}

/// When a location goes down, about ten in-flight reads fail simultaneously. The retry budget
/// covers only ten retries, so both execution modes must retry the reads in the same order.
#[test]
fn executions_agree_on_retry_order() {
    let text = indoc! {r#"
        trials = 10
        seed = 1
        duration = "20s"
        [namespace.kv]
        keys.count = 15
        replicas = ["FRA"]
        replication.single = {}
        [client.users]
        at = ["FRA", "SIN", "SJC"]
        per_location = true
        namespace = "kv"
        arrivals.poisson = "60/s"
        retries = { backoff = "100ms", budget = "10%" }
        [fault.some]
        what.site-down = { at = "SJC", clients = "next-nearest" }
        rate = "600/h"
        for = "2s"
        detection_time = "0s"
    "#};

    assert_executions_agree(&load(text).cases[0]);
}

/// Partitioned execution simulates a location group's reads key by key if the group has few reads,
/// and chronologically otherwise. That choice must not affect the results.
#[test]
#[ignore = "slow"]
fn key_order_matches_time_order() {
    let mut compared = 0;
    Scenarios::simultaneous_events().check(240, |sample| {
        // Skip cases that can't be simulated key by key, such as those with bounded-staleness reads
        // or some reads that go through the replication log.
        if sample.case().needs_time_order() {
            return;
        }

        let in_time_order = run_by_location(sample.case(), 0, false).expect("it exceeds no limit");
        let by_key = run_by_location(sample.case(), 0, true).expect("it exceeds no limit");
        assert!(
            without_events(&in_time_order) == without_events(&by_key),
            "the counts differ"
        );
        compared += 1;
    });

    assert!(
        compared > 150,
        "only {compared} scenarios have no such order"
    );
}
