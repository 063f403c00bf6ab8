//! Tests a read's version requirement under overlapping changes, deleted or expired keys, and
//! multi-key steps.

use edgelag_model::case::FlowFailure;
use edgelag_test_support::fixtures::flows::client;
use edgelag_test_support::lab;

/// Runs a trial with namespaces `a` and `b` plus `tables`, and returns the fraction of the last
/// client group's flows that fail with `cause`.
fn failure_rate(cause: FlowFailure, keys: u32, tables: &str) -> f64 {
    let store = format!("keys.count = {keys}, replicas = ['IAD'], replication.single = {{}}");
    let text = format!(
        "duration = '10min'
        namespace.a = {{ {store} }}
        namespace.b = {{ {store} }}
        {tables}"
    );

    let outcomes = lab::trial(&text).flows.last().unwrap().outcomes();
    assert!(outcomes.count() > 50);
    outcomes.failed[cause as usize] as f64 / outcomes.count() as f64
}

fn visitors(second: &str) -> String {
    let steps = format!("{{ read = 'a' }}, {{ read = 'b', {second} }}");
    client("visitors", "poisson = '10/s'", &steps)
}

/// Every deploy writes `b` before `a`, and reads are always fresh, so a visitor who sees a deploy
/// in `a` also sees it in `b`. No visit should fail with `TooOld`, even if deploys finish out of
/// order.
#[test]
fn reordered_changes_cause_no_too_old_failures() {
    let steps = "{ read = 'a' }, { write = 'b', after.exponential.mean = '5s' }, { write = 'a' }";
    let tables = client("deploy", "poisson = '1/s'", steps) + &visitors("requires = 'at-least'");

    assert!(failure_rate(FlowFailure::TooOld, 1, &tables) <= 0.0);
}

/// Key `b` is absent for 45 s of every minute, so the flow failure rate must be (45 − `keep`) / 60.
/// The tolerance allows for the first deploy coming up to a minute into the 10-minute trial.
#[test]
#[ignore = "slow"]
fn deleted_key_fails_reads_after_keep_expires() {
    let steps = "{ write = 'b' }, { write = 'a' }, { delete = 'b', after = '15s' }";
    for (keep, expected) in [(0, 0.75), (30, 0.25)] {
        let tables =
            client("deploy", "every = '60s'", steps) + &visitors(&format!("keep = '{keep}s'"));
        let ratio = failure_rate(FlowFailure::TooNew, 1, &tables) / expected;
        assert!((0.85..1.1).contains(&ratio), "{keep} {ratio}");
    }
}

#[test]
fn expired_value_satisfies_at_least_but_not_same() {
    for (requires, expected) in [("same", 1.0), ("at-least", 0.0)] {
        let steps =
            format!("{{ write = 'a' }}, {{ read = 'a', after = '2s', requires = '{requires}' }}");
        let tables = client("users", "every = '5s'", &steps) + "expires.constant = '1s'";
        assert!((failure_rate(FlowFailure::TooNew, 1, &tables) - expected).abs() < 1e-9);
    }
}

/// Each deploy writes one key in `a` and 20 in `b`. The 19 extra writes have no counterpart in `a`,
/// so they must not count as version mismatches. With no caching or network delay, the one key
/// written in both namespaces can't cause a mismatch either.
#[test]
#[ignore = "slow"]
fn change_links_only_items_written_by_both_steps() {
    let steps = "{ write = 'a' }, { write = 'b', keys = 20 }";
    let tables = client("deploy", "poisson = '1/s'", steps) + &visitors("");

    assert!(failure_rate(FlowFailure::TooNew, 1_000, &tables) <= 0.0);
}

/// Checks that a multi-key read never picks the same key twice. With 1 s polls and a 2.5 s TTL,
/// every third poll misses, so the hit ratio is exactly 2/3 as long as each poll reads every key
/// once.
#[test]
fn batch_keys_are_distinct() {
    for (keys, skew) in [(2, 0.0), (20, 0.0), (20, 4.0)] {
        let run = lab::run(&format!(
            "duration = '90s'
            trials = 2
            warmup = '30s'
            [namespace.kv]
            keys = {{ count = {keys}, popularity.zipf = {skew} }}
            replicas = ['IAD']
            cache.edge.ttl = '2.5s'
            {}",
            client(
                "poller",
                "every = '1s'",
                &format!("{{ read = 'kv', keys = {keys} }}")
            )
        ));
        let hit_ratio = run.read("hit_ratio", "rate").value;
        assert!(
            (hit_ratio - 2.0 / 3.0).abs() < 1e-9,
            "{keys} {skew}: {hit_ratio}"
        );
    }
}

/// Checks that a read must still see the flow's write when another read comes between them. FRA
/// lags by a minute, so the final read always violates read-your-writes.
#[test]
fn intermediate_read_keeps_read_your_writes_requirement() {
    let lagging = "[namespace.db]
        keys.count = 1
        replicas = ['IAD', 'FRA']
        replication.primary-backup = { primary = 'IAD', mode = 'asynchronous', \
          read_from = 'nearest', lag.constant = '1min' }\n";

    for between in ["", ", at = 'FRA', requires = 'nothing'"] {
        let steps = format!(
            "{{ write = 'db' }}, {{ read = 'db'{between} }}, {{ read = 'db', at = 'FRA' }}"
        );
        let tables = lagging.to_owned() + &client("users", "every = '5s'", &steps);
        assert!(failure_rate(FlowFailure::ReadYourWrites, 1, &tables) >= 1.0);
    }
}
