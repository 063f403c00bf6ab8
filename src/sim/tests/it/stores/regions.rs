//! Tests region-local reads: random replica selection in a local quorum, and `replay_lag`, which
//! lets one replica model several availability zones.

use indoc::{formatdoc, indoc};

use edgelag_test_support::lab::{self, TRIALS, agrees_within, try_load};

/// Builds a five-replica scenario with a client at `a1` and 100 keys, each written 0.1 times per
/// second.
fn scenario_with(settings: &str) -> String {
    formatdoc! {"
        trials = {TRIALS}
        warmup = '10s'
        duration = '60s'
        network.rtt.constant = '10ms'
        locations.own = {{ a1 = {{}}, a2 = {{}}, a3 = {{}}, b1 = {{}}, b2 = {{}} }}
        client.app = {{ at = 'a1', namespace = 'kv', reads = '90/s', writes = '10/s' }}
        [namespace.kv]
        keys.count = 100
        replicas = ['a1', 'a2', 'a3', 'b1', 'b2']
        {settings}
    "}
}

/// Each read queries one of the three in-region replicas, so 2/3 of reads pay a round trip. Picking
/// from all five replicas would make that 4/5.
#[test]
fn random_reads_stay_in_region() {
    for scope in ["local", "each"] {
        let result = lab::run(&scenario_with(&formatdoc! {"
            [namespace.kv.replication.quorum]
            r = 1
            w = 1
            reads_to = 'random'
            scope = '{scope}'
            regions = [['a1', 'a2', 'a3'], ['b1', 'b2']]"}));

        let mean = result.read("latency", "mean");
        agrees_within(0.02, scope, mean, 2.0 / 3.0 * 0.01, 0.0);
    }
}

/// The client's local replica acknowledges writes immediately but applies them 1 s later, so a read
/// is stale if its key was written in the last second.
#[test]
fn primary_with_replay_lag_misses_own_writes() {
    let result = lab::run(&scenario_with(
        "replication.multi-primary.replay_lag = '1s'",
    ));

    let expected = 1.0 - (-0.1_f64).exp();
    agrees_within(
        0.06,
        "stale",
        result.read("stale_rate", "rate"),
        expected,
        0.0,
    );
    assert_eq!(result.write("latency", "p99").value, 0.0);
}

/// Disk loss must drop both applied and pending writes. At two new keys per second and a 5 s replay
/// lag, a failure at 10 s loses 10 of each per trial.
#[test]
fn disk_loss_drops_unapplied_writes() {
    let result = lab::run(indoc! {"
        trials = 2
        start = 'cold'
        warmup = '0s'
        duration = '20s'
        network.rtt.constant = '0s'
        locations.own = { a = {} }
        client.app = { at = 'a', namespace = 'kv', arrivals.every = '500ms', mix.write = 1 }
        [namespace.kv]
        keys.count = 1_000_000
        replicas = ['a']
        timeout = '100ms'
        replication.multi-primary.replay_lag = '5s'
        visibility = { delays = [], writes = 0 }
        [fault.outage]
        what.replica-down.at = 'a'
        what.replica-down.disk = 'lost'
        start = '10s'
        for = '1s'"});

    let lost = result.write("lost_writes", "rate");
    assert_eq!((lost.value * lost.n as f64).round(), 2.0 * 20.0);
}

/// The loader must reject merges and atomic updates when `replay_lag` is set. Both build on the
/// replica's current value, which excludes writes still awaiting replay.
#[test]
fn replay_lag_rejects_merging_and_atomic_updates() {
    for (setting, message) in [
        (
            "conflicts = 'counter'",
            "use multi-primary without `replay_lag`",
        ),
        (
            "updates = 'at-owner'",
            "`at-owner` needs one replica that orders all writes",
        ),
    ] {
        let text = scenario_with(&format!(
            "replication.multi-primary.replay_lag = '1s'\n{setting}"
        ));
        let text = text.replace("['a1', 'a2', 'a3', 'b1', 'b2']", "['a1']");

        let error = try_load(&text, "").err().unwrap_or_default();
        assert!(error.contains(message), "{error}");
    }
}

/// Every operation takes a 10 ms round trip. Writes use the shorter of `timeout` and
/// `write_timeout`.
#[test]
#[ignore = "slow"]
fn writes_can_time_out_before_reads() {
    for (timeouts, read_availability, write_availability) in [
        ("write_timeout = '5ms'", 1.0, 0.0),
        ("timeout = '1s'\nwrite_timeout = '5ms'", 1.0, 0.0),
        ("timeout = '1s'\nwrite_timeout = '15ms'", 1.0, 1.0),
        ("timeout = '5ms'\nwrite_timeout = '1s'", 0.0, 0.0),
    ] {
        let namespace = format!("replication.quorum = {{ r = 2, w = 2 }}\n{timeouts}");
        let result = lab::run(&scenario_with(&namespace));

        assert_eq!(
            result.availability("read").value,
            read_availability,
            "{timeouts}"
        );
        assert_eq!(
            result.availability("write").value,
            write_availability,
            "{timeouts}"
        );
    }
}
