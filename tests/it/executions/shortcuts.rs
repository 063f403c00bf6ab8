//! Cases at the limits of what the direct execution computes ahead. Unless a test says otherwise,
//! the general execution is the reference.

use edgelag_core::base::Failure;
use edgelag_core::model::workload::OpKind;
use edgelag_world::{Execution, run_trial};
use indoc::{formatdoc, indoc};

use super::{assert_same, run};
use crate::lab::{load, load_with_file};

#[track_caller]
fn agree(text: &str, trace: &str) {
    let scenario = load_with_file(text, trace);
    assert_same(
        &run(&scenario, Execution::General, 1),
        &run(&scenario, Execution::Direct, 1),
        text,
    );
}

fn with_probes(policy: &str, delays: &str) -> String {
    formatdoc! {r#"
        trials = 1
        horizon = "10s"
        [namespace.kv]
        keys.count = 5
        replicas = ["FRA", "SIN", "SJC"]
        replication.{policy}
        visibility.delays = {delays}
        [client.users]
        at = ["LHR", "NRT"]
        namespace = "kv"
        arrivals.poisson = "10/s"
        mix = {{ read = 0.5, write = 0.5 }}
    "#}
}

/// Probes cause no events if the policy guarantees their answer. The general execution simulates
/// them, and finds the same.
#[test]
fn only_probes_with_a_certain_answer_are_skipped() {
    for (policy, is_certain) in [
        ("quorum = { r = 2, w = 2 }", true),
        ("quorum = { r = 1, w = 2 }", false),
        ("quorum = { r = 2, w = 2 }\ntimeout = \"30ms\"", false),
        ("quorum = { r = 2, w = 2 }\ncache.edge.ttl = \"1s\"", false),
        (
            r#"primary-backup = { primary = "FRA", read_from = "primary" }"#,
            true,
        ),
        (r#"primary-backup = { primary = "FRA" }"#, false),
        (r#"consensus = { leader = "FRA" }"#, true),
        (r#"consensus = { leader = "FRA", reads = "local" }"#, false),
    ] {
        let with = with_probes(policy, "['0s']");
        let without = with_probes(policy, "[]");

        let direct = run(&load(&with), Execution::Direct, 1);
        let unprobed = run(&load(&without), Execution::Direct, 1);
        assert_eq!(direct.events == unprobed.events, is_certain, "{policy}");
        assert_same(&run(&load(&with), Execution::General, 1), &direct, &with);
    }
}

/// Confirmations of the leader end in the same nanosecond in which further reads arrive, which may
/// or may not share the next one.
#[test]
fn executions_agree_on_who_shares_a_confirmation() {
    let text = indoc! {r#"
        trials = 40
        horizon = "300ns"
        network = { rtt.constant = "40ns", jitter.exponential.mean = "30ns" }
        [namespace.kv]
        keys.count = 3
        replicas = ["GRU", "LHR", "SIN", "IAD", "NRT"]
        replication.consensus = { leader = "GRU", reads = "read-index" }
        [client.users]
        at = ["FRA", "GRU"]
        namespace = "kv"
        arrivals.poisson = "2e8/s"
    "#};

    let scenario = load(text);
    assert_same(
        &run(&scenario, Execution::General, 1),
        &run(&scenario, Execution::Direct, 1),
        text,
    );
}

/// With such short tombstones, old values return. Users who have seen the delete would wait for it
/// forever.
#[test]
fn tokens_of_forgotten_deletes_time_out() {
    let text = indoc! {r#"
        trials = 1
        horizon = "20s"
        [namespace.kv]
        keys.count = 200
        replicas = ["FRA", "SIN"]
        replication.gossip = { every = "100ms", tombstones = "0s" }
        [client.users]
        at = "FRA"
        namespace = "kv"
        arrivals.poisson = "20/s"
        mix = { read = 0.7, delete = 0.3 }
        sessions.users = 1
        token.when_behind = "wait"
    "#};

    let trial = run_trial(&load(text).cases[0], 0, Execution::Direct, 1, &|_| true)
        .expect("it exceeds no limit");
    assert!(trial.namespaces[0].all.op(OpKind::Read).failed[Failure::TimedOut as usize] > 0);
}

/// A replica has the delete that a token requires when the read begins, but takes an old value back
/// before it arrives.
#[test]
fn replicas_forget_what_a_token_requires() {
    let text = indoc! {r#"
        trials = 20
        horizon = "600ms"
        [namespace.kv]
        keys.count = 20
        replicas = ["FRA", "LHR", "NRT"]
        replication.gossip = { every = "20ms", tombstones = "10ms" }
        [client.c]
        at = ["LHR", "IAD"]
        namespace = "kv"
        arrivals.every = "2ms"
        mix = { read = 0.7, write = 0.2, delete = 0.1 }
        sessions.users = 2
        token.when_behind = "wait"
    "#};
    agree(text, "");
}

/// By hand: the first read stores the key for 60 s instead of 2 s, so both others are hits.
#[test]
fn reads_of_a_trace_set_their_ttl() {
    let text = indoc! {r#"
        trials = 1
        horizon = "20s"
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

    for execution in [Execution::Direct, Execution::General] {
        let trial =
            run_trial(&scenario.cases[0], 0, execution, 1, &|_| true).expect("it exceeds no limit");
        assert_eq!(trial.namespaces[0].all.first.hits, 2, "{execution:?}");
    }
}

/// The read takes no time, so it has ended when the next row begins.
#[test]
fn a_read_does_not_miss_the_write_in_the_next_row() {
    for policy in ["single = {}", "quorum = { r = 1, w = 1 }"] {
        let text = formatdoc! {r#"
            trials = 1
            horizon = "1s"
            network.rtt.constant = "40ms"
            client.c = {{ at = "FRA", namespace = "kv", trace.file = "t.csv" }}
            namespace.kv = {{ replicas = ["FRA"], replication.{policy} }}
        "#};

        let scenario = load_with_file(&text, "time,key,op\n0.1,k,read\n0.1,k,delete\n");
        for execution in [Execution::Direct, Execution::General] {
            let trial = run_trial(&scenario.cases[0], 0, execution, 1, &|_| true)
                .expect("it exceeds no limit");
            let tally = &trial.namespaces[0];
            assert_eq!(tally.all.op(OpKind::Read).judged.stale, 0, "{text}");
            assert_eq!(tally.answers.not_found, 0, "{text}");
        }
    }
}

/// Replicas send no bytes for a value that has expired, also if it came from another namespace.
#[test]
fn values_of_a_source_expire() {
    let text = indoc! {r#"
        trials = 1
        horizon = "5s"
        namespace.a = { replicas = ["IAD"], replication.single = {}, keys.count = 1 }
        client.w.at = "IAD"
        client.w.namespace = "a"
        client.w.arrivals.poisson = "10/s"
        client.w.mix.write = 1
        client.w.expires = "50ms"
        client.r = { at = "FRA", namespace = "b", arrivals.poisson = "50/s" }
        site.all = { at = ["IAD", "FRA", "NRT"], servers = 100, service.replica_read = "1ms" }
        [namespace.b]
        replicas = ["IAD", "FRA", "NRT"]
        replication.quorum = { r = 2, w = 1 }
        keys.count = 1
        source.namespace = "a"
    "#};
    agree(text, "");
}

/// The disk is lost while stale answers are on their way to the clients, which changes their cause.
#[test]
fn writes_are_lost_before_answers_arrive() {
    let text = indoc! {r#"
        trials = 1
        horizon = "2s"
        client.w = { at = "IAD", namespace = "kv", arrivals.poisson = "20/s", mix.write = 1 }
        client.r = { at = "FRA", namespace = "kv", arrivals.every = "2ms", access = "50ms" }
        [namespace.kv]
        replicas = ["IAD", "FRA"]
        keys.count = 1
        replication.primary-backup = { primary = "IAD", lag = "5s" }
        outages = [{ replicas = ["IAD"], at = "1s", for = "100ms", disk = "lost" }]
    "#};
    agree(text, "");
}

/// The expected numbers of groups follow from "Threads" in `docs/src/model/execution.md`.
#[test]
fn only_independent_keys_are_divided() {
    let groups = |more: &str| {
        load(&format!("extends = \"preset:workers-kv\"\n{more}")).cases[0].key_groups(4)
    };
    assert_eq!(groups(""), 4);
    assert_eq!(groups("namespace.kv.keys.count = 2_000_000"), 4);

    for joins in [
        r#"namespace.kv.replication.quorum = { r = 1, w = 1, hints.rate = "100/s" }"#,
        "namespace.kv.replication.quorum = { r = 1, w = 1, reads_to = \"nearest\", hedge.quantile = 0.9 }",
        r#"namespace.kv.quota.writes = "1000/s""#,
        "client.users.sessions.users = 2",
    ] {
        assert_eq!(groups(joins), 1, "{joins}");
    }
}

/// Delays vary so much that writes would overtake those of other keys, if the log did not keep
/// their order.
#[test]
fn threads_keep_the_order_of_a_log() {
    let text = indoc! {r#"
        trials = 1
        horizon = "2s"
        network = { rtt.constant = "10ms", jitter.exponential.mean = "50ms" }
        [namespace.kv]
        replicas = ["IAD", "FRA"]
        keys.count = 10
        replication.multi-primary.fan_out = "log"
        [client.c]
        at = ["IAD", "FRA"]
        namespace = "kv"
        arrivals.poisson = "200/s"
        mix = { read = 0.5, update = 0.5 }
    "#};

    let scenario = load(text);
    assert_same(
        &run(&scenario, Execution::General, 1),
        &run(&scenario, Execution::Direct, 2),
        text,
    );
}

/// Three answers arrive together, and the one that has passed a server comes last.
#[test]
fn a_service_changes_the_order_of_simultaneous_answers() {
    let text = indoc! {r#"
        trials = 10
        horizon = "500ms"
        network.rtt.constant = "10ms"
        namespace.kv.replicas = ["NRT", "SYD", "FRA", "LHR"]
        namespace.kv.replication.quorum = { r = 3, w = 1 }
        client.c.at = ["LHR", "IAD"]
        client.c.namespace = "kv"
        client.c.trace = { file = "t.csv", unit = "ms" }
        site.one = { at = "NRT", servers = 30, service.replica_read = "0ms" }
    "#};
    agree(text, "time,key,op\n275.2,k,delete\n275.5,k,read\n");
}

/// Followed writes must notice that a replica takes an old value back.
#[test]
fn followed_deletes_are_forgotten() {
    let text = indoc! {r#"
        trials = 20
        horizon = "500ms"
        network.rtt.constant = "10ms"
        [namespace.kv]
        replicas = ["LHR", "IAD", "NRT"]
        keys.count = 2
        replication.gossip = { every = "20ms", tombstones = "4ms" }
        cache.edge = { ttl = "30ms", purge = { delay = "0ms", lease = true } }
        [client.c]
        at = ["NRT", "SYD"]
        namespace = "kv"
        arrivals.every = "4ms"
        mix = { read = 0.7, write = 0.2, delete = 0.1 }
    "#};
    agree(text, "");
}

/// The value is deleted after the read has begun, but before the replica can send it.
#[test]
fn a_delete_follows_a_read_in_the_same_instant() {
    let text = indoc! {r#"
        trials = 1
        horizon = "1s"
        network.rtt.constant = "4ms"
        namespace.kv = { replicas = ["IAD"], replication.stores.ack = "all" }
        client.c = { at = ["LHR", "IAD"], namespace = "kv", trace.file = "t.csv" }
        site.store = { at = "IAD", servers = 1000, service.replica_write = "0ms" }
    "#};

    agree(
        text,
        indoc! {"
            time,key,op,location
            0.1,k,read,LHR
            0.1,k,delete,IAD
        "},
    );
}

/// The namespace with the lag has no third replica.
#[test]
fn outages_concern_only_the_replicas_of_their_namespace() {
    let text = indoc! {r#"
        trials = 1
        horizon = "1s"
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
        outages = [{ replicas = ["NRT"], at = "500ms", for = "100ms" }]
    "#};
    agree(text, "");
}

/// The connections of London resume 100 ms after both faults have ended. The replicas then catch
/// up, and reads from Sydney that are on their way go to another one.
#[test]
fn reads_notice_a_catch_up_after_connections_resume() {
    let text = r#"
        trials = 5
        horizon = "1s"
        fault.cut = { what.cut-off.at = "LHR", at = "20ms", for = "100ms" }
        fault.down = { what.site-down.at = "NRT", at = "0ms", for = "100ms", noticed_after = "4ms" }

        [namespace.kv]
        replicas = ["NRT", "LHR"]
        keys.count = 2
        replication.multi-primary = { fan_out = "log" }
        catch_up.serves = false

        [client.users]
        at = ["LHR", "SYD"]
        namespace = "kv"
        arrivals.poisson = "500/s"
        mix = { read = 0.7, write = 0.3 }
    "#;
    agree(text, "");
}
