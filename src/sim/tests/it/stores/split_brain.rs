//! Tests tokens, staleness bounds, and clock skew during split brain and after failover.
//!
//! Estimates come from 20 trials and must match within four standard errors. `SLACK` covers the
//! bias from 1 ms round trips and from requests in flight when a fault starts.

use indoc::{formatdoc, indoc};

use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{agrees_within, run};

const SLACK: f64 = 0.003;

#[track_caller]
fn assert_agrees(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_within(0.05, label, estimate, expected, SLACK);
}

/// Builds a 100 s scenario with primary `a`, four backups, and a 10 s promotion delay.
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

/// Returns a fault that isolates primary `a` and backup `b` from the other replicas, starting at 10
/// s.
fn partition(seconds: u32) -> String {
    formatdoc! {"
        [fault.split]
        what.partition.at = ['a', 'b']
        start = '10s'
        for = '{seconds}s'
    "}
}

/// The partition doesn't stop `a` from replicating to `b` in 100 ms, so reads with a session token
/// see their user's write before timing out. The exceptions are reads still waiting when the
/// partition heals at the end of the trial: those from the last 90 ms of 100 s, or 0.09%.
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

/// The primary fails at 30 s and loses 10 s of unreplicated writes. Reads go to the current
/// primary, which has every surviving write, so they never wait. Reads that miss a lost write count
/// as stale.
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

/// `b` stays connected to `a` and receives its writes in 0.5 ms. Writes on the other side of the
/// partition don't count against the staleness bound at `b`, so no read blocks.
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

/// The partition lasts from 10 s to 70 s. Writes succeed for 100 s at `a` and 90 s at `c`. `a`
/// loses the 60 s of writes it accepted while partitioned, so the loss rate is 60/190.
///
/// No write should count as superseded, even though `a`'s clock runs 5 s ahead of its successor's,
/// because each primary timestamps its writes with a single clock.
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
