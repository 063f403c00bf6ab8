//! Tokens, bounds and clocks while two primaries accept writes, and after a failover.
//!
//! Estimates agree within four standard errors of their 20 trials. Round trips of 1 ms and requests
//! that are under way at a fault move the values by less than `SLACK`.

use indoc::{formatdoc, indoc};

use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{agrees_within, run};

const SLACK: f64 = 0.003;

#[track_caller]
fn assert_agrees(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_within(0.05, label, estimate, expected, SLACK);
}

/// The primary `a` and four backups, for 100 s. A promotion takes 10 s. `rest` has further tables.
fn cluster(policy: &str, extra_tables: &str) -> String {
    format!(
        "trials = 20
        duration = '100s'
        network.rtt.constant = '1ms'
        locations.own = {{ a = {{}}, b = {{}}, c = {{}}, d = {{}}, e = {{}} }}
        [namespace.db]
        timeout = '200ms'
        keys.count = 5
        replicas = ['a', 'b', 'c', 'd', 'e']
        [namespace.db.replication.primary-backup]
        primary = 'a'
        fan_out = 'log'
        promote_after = '10s'
        {policy}
        {extra_tables}"
    )
}

fn client(name: &str, at: &str, mix: &str) -> String {
    format!(
        "[client.{name}]
        at = {at}
        per_location = true
        namespace = 'db'
        arrivals.poisson = '20/s'
        mix = {{ {mix} }}\n"
    )
}

/// Cuts `a` and its backup `b` off from 10 s on.
fn partition(seconds: u32) -> String {
    formatdoc! {"
        [fault.split]
        what.partition.at = ['a', 'b']
        start = '10s'
        for = '{seconds}s'
    "}
}

/// `b` gets each write of `a` after 100 ms, whatever the other side does. So a read with a token
/// waits for less than its timeout, and finds its user's write. Only the read-backs that still wait
/// when the split ends with the trial lose theirs: those of the last 90 ms of 100 s.
#[test]
fn token_holds_on_old_primary_side() {
    let users = indoc! {"
        [namespace.db.token]
        when_behind = 'wait'
        [client.users]
        at = 'b'
        arrivals.poisson = '10/s'
        steps = [{ write = 'db' }, { read = 'db', after = '10ms' }]
        sessions.users = 10
    "};

    for other_side in [String::new(), client("others", "'c'", "write = 1")] {
        let extra_tables = format!("{users}{other_side}{}", partition(1000));
        let result = run(&cluster("lag = '100ms'", &extra_tables));

        let missed = result.missed_own_writes();
        assert!(missed.value < 2.0 * 0.0009, "{missed:?}");
        assert_agrees("answered", result.availability("read"), 1.0);
    }
}

/// The primary fails at 30 s with 10 s of writes that no backup has. Reads go to the primary, which
/// has all other writes, so none of them waits. Those of the lost writes are stale.
#[test]
fn token_does_not_wait_for_lost_write() {
    for covers in ["log", "key"] {
        let extra_tables = client("users", "'b'", "write = 0.02, read = 0.98")
            + &formatdoc! {"
                sessions.users = 1
                [namespace.db.token]
                when_behind = 'wait'
                covers = '{covers}'
                [fault.down]
                what.site-down.at = ['a']
                start = '30s'
                for = '1000s'
            "};
        let result = run(&cluster(
            "lag = '10s'\nread_from = 'primary'",
            &extra_tables,
        ));

        assert_eq!(result.read("waiting_reads", "rate").value, 0.0, "{covers}");
        assert!(result.read("stale_rate", "rate").value > 0.01, "{covers}");
    }
}

/// `b` hears from `a` all the time and has its writes after 0.5 ms, so no read waits. It knows
/// nothing of the writes on the other side.
#[test]
#[ignore = "slow"]
fn backup_on_old_primary_side_stays_within_bounds() {
    let extra_tables = client("users", "'b'", "write = 0.2, read = 0.8")
        + &client("others", "'c'", "write = 1")
        + &partition(1000);

    for limit in ["age = '2s'", "versions = 10"] {
        let policy = format!("bounds = {{ {limit}, waits = 'reader' }}");
        let result = run(&cluster(&policy, &extra_tables));
        assert_agrees("answered", result.availability("read"), 1.0);
    }
}

/// The primary is down from 10 s on, and replaced at 20 s. Only the writes of these 10 s fail.
#[test]
#[ignore = "slow"]
fn throttled_writers_do_not_wait_for_old_primary() {
    let extra_tables = client("users", "'b'", "write = 1")
        + indoc! {"
            [fault.down]
            what.site-down.at = ['a']
            start = '10s'
            for = '1000s'
        "};

    for limit in ["age = '2s'", "versions = 10"] {
        let policy = format!("bounds = {{ {limit}, waits = 'writer' }}");
        let result = run(&cluster(&policy, &extra_tables));
        assert_agrees("answered", result.availability("write"), 0.9);
    }
}

/// The split lasts from 10 s to 70 s. Writers at `a` are answered for 100 s, those at `c` for 90 s,
/// and the writes at `a` during the split are lost: 60/190. Each primary stamps its writes with one
/// clock, so none is discarded, although the stamps of `a` are 5 s ahead of those of its successor.
#[test]
#[ignore = "slow"]
fn lost_writes_supersede_nothing() {
    let extra_tables = client("users", "['a', 'c']", "write = 1")
        + &partition(60)
        + indoc! {"
            [namespace.db.conflicts]
            clock = { skew.normal = '1ms' }
            [fault.clock]
            what.clock = { at = ['a'], ahead = '5s' }
            start = '0s'
            for = '1000s'
        "};
    let result = run(&cluster("", &extra_tables));

    assert_agrees("superseded", result.write("superseded_writes", "rate"), 0.0);
    assert_agrees("lost", result.write("lost_writes", "rate"), 60.0 / 190.0);
}
