//! Tests how replicas recover writes missed during an outage, and how requests route around failed
//! replicas.

use indoc::{formatdoc, indoc};

use edgelag_base::{Duration, Failure};
use edgelag_model::workload::OpKind;
use edgelag_sim::Record;
use edgelag_test_support::lab::{
    agrees, agrees_within, first_history, load, load_with_file, millis, run, run_all,
};
use edgelag_test_support::scenario_text::scenario;

/// A hinted handoff scenario in which `n3` is down from 5 s to 45 s. Its peers detect the failure
/// at 6 s.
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

/// Writes one key at 10 s and another at 35 s, reads both from `n3` at 60 s, and returns how many
/// versions behind each read is.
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

/// Cassandra stops storing hints once a node has been marked down for longer than `max_hint_window`
/// (`StorageProxy.shouldHint`). Here, `n3` has been marked down for 4 s at the first write and 29 s
/// at the second. Hints that are already stored don't expire.
#[test]
fn hints_stop_after_hint_window() {
    assert_eq!(versions_behind(r#"window = "20s""#), [0, 1]);
    assert_eq!(versions_behind(r#"window = "3s""#), [1, 1]);
    assert_eq!(versions_behind(r#"window = "29s""#), [0, 0]);
    assert_eq!(versions_behind(""), [0, 0]);
}

/// The reader's replica is down from 1 s to 6 s. Reads fail until the reader fails over to the
/// primary at 1.5 s, but failed reads don't count as stale. After restarting, the replica needs
/// five 40 ms round trips to catch up. If it serves reads in the meantime, they are stale until 6.2
/// s.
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

/// The write at 2 s reaches the reader's replica in 20 ms. That replica loses its disk at 5 s,
/// while the write is still propagating to Tokyo. The wiped replica serves no reads until it has
/// resynced, so staleness stays at 20 ms.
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

/// Each read queries one of three replicas at random. One replica is down for 100 s of the 150 s
/// trial, but coordinators avoid it once they detect the failure. A third of the reads fail during
/// the 20 s detection time.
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

/// With three copies per key and a quorum of two, a key is unavailable if both failed nodes store
/// it. Each replica set is three consecutive nodes on the ring. With four nodes, any pair appears
/// in 2 of 4 sets. With five nodes, an adjacent pair appears in 2 of 5 sets, and any other pair in
/// 1 of 5.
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

/// The failure of `n1` goes undetected, so reads that query it hedge to another replica after 50
/// ms, like Cassandra's `speculative_retry`. These reads take 60 ms instead of 10 ms.
///
/// With one random replica per read, a third of the reads hedge. With `LOCAL_QUORUM` at `n2`, half
/// of them do, because the second replica is either `n1` or `n3`.
#[test]
fn hedged_quorum_reads_bypass_failed_replica() {
    let random = "r = 1, w = 1, coordinator = 'local', reads_to = 'random'";
    assert_hedged_read_latency("n1 n2 n3", "dc", random, 10.0 + 50.0 / 3.0);

    let regions = "scope = 'local', regions = [['n1', 'n2', 'n3'], ['m1', 'm2', 'm3']]";
    let nearest = format!("r = 2, w = 2, reads_to = 'nearest', {regions}");
    assert_hedged_read_latency("n1 n2 n3 m1 m2 m3", "n2", &nearest, 10.0 + 50.0 / 2.0);
}

/// Asserts that every read succeeds while `n1` is down, with a mean latency of `expected_ms`.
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

/// Cassandra forwards each write to a remote region through one random node in that region
/// (`StorageProxy.pickReplica`). Here, one of the three remote nodes is down for 100 s of the 150 s
/// trial. During the 20 s detection time, a third of the writes miss the remote quorum even though
/// two nodes are healthy.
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

/// Models `max-age=0, stale-if-error=60` (RFC 5861). Every read goes to the store and falls back to
/// the last cached value during the outage.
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

/// The leader loses both followers from 10 s to 30 s, but its 1 s lease lets it serve reads until
/// 11 s. Reads that start after 29.5 s succeed because the outage ends within their 500 ms timeout.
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

/// One of three replicas is down from 10 s to 30 s, and detection takes 2 s. Before detection, a
/// write that needs all three replicas lands on two and times out. After detection, it fails fast
/// and stores nothing, as in Cassandra (`UnavailableException`) and Kafka
/// (`NotEnoughReplicasException`), so reads see a single version until 30 s. Reads that need all
/// three replicas also fail fast.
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
