//! Outages of replicas: missed writes, and requests that avoid failed replicas.

use indoc::{formatdoc, indoc};

use edgelag_base::{Duration, Failure};
use edgelag_model::workload::OpKind;
use edgelag_sim::Record;
use edgelag_test_support::lab::{
    agrees, agrees_within, first_history, load, load_with_file, millis, run, run_all,
};
use edgelag_test_support::scenario_text::scenario;

/// Writes to two keys while `n3` is down from 5 s to 45 s, noticed by others from 6 s on, and reads
/// of both keys there at 60 s.
const HINTS: &str = r#"
    trials = 1
    duration = "70s"
    locations.own = { n1 = {}, n2 = {}, n3 = {} }
    network.rtt.constant = "1ms"
    [namespace.kv]
    keys.count = 2
    replicas = ["n1", "n2", "n3"]
    replication.quorum = { r = 1, w = 1, reads_to = "nearest", hints = { after = "1s", retry = "1s", LIMIT } }
    [fault.outage]
    what.replica-down.at = "n3"
    start = "5s"
    for = "40s"
    [client.c]
    at = ["n1", "n3"]
    namespace = "kv"
    trace = { file = "trace.csv", start = "0" }
"#;

/// The number of versions that the reads at `n3` miss.
fn versions_behind(limit: &str) -> Vec<u32> {
    let trace = indoc! {"
        time,key,op,location
        10,early,set,n1
        35,late,set,n1
        60,early,get,n3
        60,late,get,n3
    "};

    let text = HINTS.replace("LIMIT", limit);
    let history = first_history(&load_with_file(&text, trace).cases[0]);
    let reads = history
        .records
        .iter()
        .filter(|record| !record.is_write())
        .map(Record::versions_behind);
    reads.collect()
}

/// Cassandra stores no hint for a node that has been known to be down for longer than
/// `max_hint_window` (`StorageProxy.shouldHint`): 4 s at the first write, 29 s at the second.
/// Stored hints are delivered whatever their age.
#[test]
fn hints_stop_after_hint_window() {
    assert_eq!(versions_behind(r#"window = "20s""#), [0, 1]);
    assert_eq!(versions_behind(r#"window = "3s""#), [1, 1]);
    assert_eq!(versions_behind(r#"window = "29s""#), [0, 0]);
    assert_eq!(versions_behind(""), [0, 0]);
}

/// By hand. The reader's replica is down from 1 s to 6 s, which it notices at 1.5 s. Until then its
/// reads fail, which is not stale; then it reads from the primary. Back up, the replica has caught
/// up after five round trips of 40 ms. If it serves until then, the reader loses the write again.
#[test]
fn staleness_tracks_serving_replica() {
    for (written, serves, seconds) in [
        (1.2, false, 0.0),
        (2.0, false, 0.0),
        (1.2, true, 5.0),
        (2.0, true, 4.2),
    ] {
        let text = formatdoc! {r#"
            trials = 1
            duration = "9s"
            network.rtt.constant = "40ms"
            client.w = {{ at = "FRA", namespace = "kv", trace = {{ file = "t.csv", start = "0" }} }}
            client.r = {{ at = "IAD", namespace = "kv", arrivals.every = "1s" }}
            [namespace.kv]
            replicas = ["FRA", "IAD"]
            replication.primary-backup.primary = "FRA"
            keys.count = 1
            visibility.writes = 1
            catch_up.serves = {serves}
            [fault.outage]
            what.replica-down.at = "IAD"
            start = "1s"
            for = "5s"
            detection_time = "500ms"
        "#};

        let trace = format!("time,key,op\n{written},k,set\n");
        let result = run_all(&load_with_file(&text, &trace)).remove(0);
        let measured = result.read("staleness", "mean").value;
        assert!(
            (measured - seconds).abs() < 1e-4,
            "{measured} s instead of {seconds} s:\n{text}"
        );
    }
}

/// By hand. The reader's replica has the write at 2 s after 20 ms. The write still spreads to Tokyo
/// when that replica loses it with its disk at 5 s. But it answers no reads until it has a copy.
#[test]
fn disk_loss_adds_no_staleness() {
    let text = indoc! {r#"
        trials = 1
        duration = "12s"
        network.rtt.constant = "40ms"
        client.w = { at = "FRA", namespace = "kv", trace = { file = "t.csv", start = "0" } }
        client.r = { at = "IAD", namespace = "kv", arrivals.every = "1s" }
        [namespace.kv]
        replicas = ["FRA", "IAD", "NRT"]
        replication.primary-backup.primary = "FRA"
        keys.count = 1
        visibility.writes = 1
        [fault.tokyo]
        what.replica-down.at = "NRT"
        start = "1s"
        for = "8s"
        [fault.virginia]
        what.replica-down.at = "IAD"
        what.replica-down.disk = "lost"
        start = "5s"
        for = "1s"
        detection_time = "2s"
    "#};

    let result = run_all(&load_with_file(text, "time,key,op\n2,k,set\n")).remove(0);
    assert!((result.read("staleness", "mean").value - 0.02).abs() < 1e-4);
}

/// One of three replicas is down for 100 of 150 s. Coordinators notice it after 20 s. Until then, a
/// third of the reads fail, because each read asks one random replica. Afterward no read asks the
/// failed one.
#[test]
fn random_reads_skip_replicas_marked_down() {
    let text = scenario()
        .seed(3)
        .times("0s", "150s")
        .network("rtt.constant = '0.5ms'")
        .namespace("kv")
        .keys("count = 10")
        .replicas(
            "n1 n2 n3",
            "quorum = { r = 1, w = 1, coordinator = 'local', reads_to = 'random' }",
        )
        .visibility("")
        .clients("c", "dc", "arrivals.poisson = '50/s'");

    let when = "start = '30s', for = '100s', detection_time = '20s'";
    for text in [
        text.clone().table(
            "fault.outage",
            &format!("what.replica-down.at = 'n3', {when}"),
        ),
        text.table("fault.dead", &format!("what.site-down.at = 'n3', {when}")),
    ] {
        let result = run(&text.text());
        agrees(
            "availability",
            result.availability("read"),
            1.0 - 20.0 / 3.0 / 150.0,
        );
    }
}

/// Each key has three copies, and an operation needs two. Two nodes are down, and keys fail that
/// both of them store. On a ring of four nodes, two of the four sets of three successive nodes
/// contain a given pair. On a ring of five nodes, two of five sets contain adjacent nodes, and one
/// contains two others.
#[test]
#[ignore = "slow"]
fn only_keys_on_both_failed_nodes_are_unavailable() {
    for (nodes, failed, unavailable_fraction) in [
        ("n1 n2 n3 n4", "'n3', 'n4'", 0.5),
        ("n1 n2 n3 n4", "'n2', 'n4'", 0.5),
        ("n1 n2 n3 n4 n5", "'n3', 'n4'", 0.4),
        ("n1 n2 n3 n4 n5", "'n2', 'n4'", 0.2),
    ] {
        let down =
            format!("what.replica-down.at = [{failed}], start = '0s', detection_time = '0s'");
        let text = scenario()
            .seed(4)
            .times("0s", "100s")
            .network("rtt.constant = '1ms'")
            .keys("count = 100")
            .replicas(nodes, "quorum = { n = 3, r = 2, w = 2 }")
            .with("timeout = '2s'")
            .table("fault.outage", &down)
            .clients(
                "app",
                "n1",
                "arrivals.poisson = '50/s', mix = { read = 1, write = 1 }",
            );

        let result = run(&text.text());
        for op in ["write", "read"] {
            let availability = result.availability(op);
            agrees_within(0.02, failed, availability, 1.0 - unavailable_fraction, 0.0);
        }
        assert_eq!(result.read("stale_rate", "rate").value, 0.0);
    }
}

/// `n1` is down, and no coordinator notices it. Reads that ask it have no response after 50 ms and
/// ask another replica, as with `speculative_retry` in Cassandra. A third of the reads at one
/// random replica take 60 ms instead of 10 ms. Half of the reads with LOCAL_QUORUM at `n2` ask
/// `n1`, too, and then `n3`: 50 ms, and 10 ms between nodes. The others ask `n3` at once.
#[test]
fn hedged_quorum_reads_bypass_failed_replica() {
    let random = "r = 1, w = 1, coordinator = 'local', reads_to = 'random'";
    assert_hedged_read_latency("n1 n2 n3", "dc", random, 10.0 + 50.0 / 3.0);

    let regions = "scope = 'local', regions = [['n1', 'n2', 'n3'], ['m1', 'm2', 'm3']]";
    let nearest = format!("r = 2, w = 2, reads_to = 'nearest', {regions}");
    assert_hedged_read_latency("n1 n2 n3 m1 m2 m3", "n2", &nearest, 10.0 + 50.0 / 2.0);
}

/// Asserts that all reads succeed while `n1` is down, in `expected` milliseconds on average.
#[track_caller]
fn assert_hedged_read_latency(replicas: &str, client: &str, settings: &str, expected_ms: f64) {
    let undetected_outage =
        "what.replica-down.at = 'n1', start = '0s', for = '100s', detection_time = '100s'";
    let text = scenario()
        .seed(3)
        .times("0s", "100s")
        .network("rtt.constant = '10ms'")
        .replicas(
            replicas,
            &format!("quorum = {{ {settings}, hedge = '50ms' }}"),
        )
        .table("fault.outage", undetected_outage)
        .with("timeout = '1s'")
        .readers(client, "50/s");

    let result = run(&text.text());
    assert_eq!(result.availability("read").value, 1.0, "{settings}");
    agrees(
        settings,
        millis(result.read("latency", "mean")),
        expected_ms,
    );
}

/// One of three nodes of a remote region is down for 100 of 150 s, which the others notice after
/// 20 s. Cassandra sends each write to one random node there, which forwards it
/// (`StorageProxy.pickReplica`). So a third of the writes reach no quorum in that region for 20 s,
/// although two of its nodes are up.
#[test]
#[ignore = "slow"]
fn writes_via_failed_forwarder_fail_until_detection() {
    let regions = "regions = [['a1', 'a2', 'a3'], ['b1', 'b2', 'b3']]";
    let policy = format!("quorum = {{ r = 2, w = 2, scope = 'each', {regions} }}");
    let text = scenario()
        .seed(3)
        .times("0s", "150s")
        .network("rtt.constant = '0.5ms'")
        .keys("count = 10")
        .replicas("a1 a2 a3 b1 b2 b3", &policy)
        .table(
            "fault.outage",
            "what.replica-down.at = 'b1', start = '30s', for = '100s', detection_time = '20s'",
        )
        .writers("a1", "50/s");

    let availability = run(&text.text()).availability("write");
    agrees("answered", availability, 1.0 - 20.0 / 3.0 / 150.0);
}

/// `max-age=0, stale-if-error=60` (RFC 5861): each read asks the store, and gets the last value
/// while the store is down.
#[test]
fn stale_if_error_serves_zero_ttl_entries() {
    let text = scenario()
        .trials(1)
        .times("0s", "60s")
        .network("rtt.constant = '10ms'")
        .namespace("kv")
        .replicas("IAD", "single = {}")
        .with("cache.edge = { ttl = '0s', stale_if_error = '60s' }")
        .table(
            "fault.outage",
            "what.replica-down.at = 'IAD', start = '20s', for = '20s'",
        )
        .visibility("")
        .clients("c", "FRA", "arrivals.every = '1s'");
    let result = run(&text.text());
    assert_eq!(result.availability("read").value, 1.0);
}

/// Two of three voters are down from 10 s to 30 s. The leader answers until its lease of 1 s
/// expires, and again after the outage. Requests that begin less than the timeout of 500 ms before
/// that also get a response.
#[test]
fn leader_without_majority_serves_until_lease_expires() {
    let text = scenario()
        .trials(1)
        .times("0s", "40s")
        .network("rtt.constant = '10ms'")
        .namespace("kv")
        .replicas(
            "a b c",
            "consensus = { leader = 'a', reads = 'lease', election_timeout = '1s' }",
        )
        .with("timeout = '500ms'")
        .table(
            "fault.outage",
            "what.replica-down.at = ['b', 'c'], start = '10s', for = '20s'",
        )
        .visibility("")
        .clients("c", "a", "arrivals.every = '100ms'");

    let history = first_history(&load(&text.text()).cases[0]);
    for record in history.records {
        let started_at = record.started_at.as_nanos() as f64 / 1e9;
        assert_eq!(
            record.failure().is_some(),
            (11.0..=29.5).contains(&started_at),
            "{started_at} s"
        );
    }
}

/// One of three replicas is down from 10 s to 30 s, and others notice it after 2 s. Until then,
/// writes that need all replicas are stored by two of them and time out. Afterward Cassandra
/// (`UnavailableException`) and Kafka (`NotEnoughReplicasException`) reject them at once and store
/// nothing, so reads return the same version until 30 s. Reads that need all replicas are rejected,
/// too.
#[test]
fn operations_fail_fast_without_enough_live_replicas() {
    let policies = [
        ("quorum = { r = 1, w = 3 }", OpKind::Write),
        ("quorum = { r = 1, w = 1, scope = 'each' }", OpKind::Write),
        (
            "primary-backup = { primary = 'a', mode.dynamic = 2 }",
            OpKind::Write,
        ),
        ("quorum = { r = 3, w = 1 }", OpKind::Read),
    ];

    for (policy, rejected_kind) in policies {
        let text = scenario()
            .trials(1)
            .times("0s", "40s")
            .replicas("a b c", policy)
            .with("timeout = '500ms'")
            .table(
                "fault.outage",
                "what.replica-down.at = 'c', start = '10s', for = '20s', detection_time = '2s'",
            )
            .clients("reader", "a", "arrivals.every = '90ms'")
            .clients("writer", "a", "arrivals.every = '70ms', mix.write = 1");

        let history = first_history(&load(&text.text()).cases[0]);
        let mut versions = Vec::new();
        for record in history.records {
            let started_at = record.started_at.as_nanos() as f64 / 1e9;
            let latency = record.ended_at().since(record.started_at);
            let expected = match started_at {
                _ if record.kind != rejected_kind => None,
                10.0..12.0 => Some((Failure::TimedOut, Duration::from_millis(500))),
                12.0..30.0 => Some((Failure::Unavailable, Duration::ZERO)),
                _ => None,
            };
            assert_eq!(
                record.failure().map(|failure| (failure, latency)),
                expected,
                "{policy}, {started_at} s"
            );

            if record.kind == OpKind::Read && (12.0..30.0).contains(&started_at) {
                versions.push(record.version());
            }
        }

        versions.dedup();
        assert_eq!(versions.len(), 1, "{policy}: {versions:?}");
    }
}
