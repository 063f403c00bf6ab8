//! Which version a read requires when changes overlap, keys vanish, or steps have several keys.

use edgelag_model::case::FlowFailure;
use edgelag_test_support::fixtures::flows::client;
use edgelag_test_support::lab;

/// The share of the last client's flows that fail for a cause. `more` has further tables.
fn share(cause: FlowFailure, keys: u32, more: &str) -> f64 {
    let store = format!("keys.count = {keys}, replicas = ['IAD'], replication.single = {{}}");
    let text = format!(
        "duration = '10min'
        namespace.a = {{ {store} }}
        namespace.b = {{ {store} }}
        {more}"
    );

    let outcomes = lab::trial(&text).flows.last().unwrap().outcomes();
    assert!(outcomes.count() > 50);
    outcomes.failed[cause as usize] as f64 / outcomes.count() as f64
}

fn visitors(second: &str) -> String {
    let steps = format!("{{ read = 'a' }}, {{ read = 'b', {second} }}");
    client("visitors", "poisson = '10/s'", &steps)
}

/// Each change writes `b` first, and no read is stale, in whichever order the changes began.
#[test]
fn changes_that_overtake_one_another_leave_no_key_behind() {
    let steps = "{ read = 'a' }, { write = 'b', after.exponential.mean = '5s' }, { write = 'a' }";
    let tables = client("deploy", "poisson = '1/s'", steps) + &visitors("requires = 'at-least'");

    assert!(share(FlowFailure::TooOld, 1, &tables) <= 0.0);
}

/// `b` is gone for 45 of every 60 s, of which `keep` covers a part. The first change comes within
/// a minute, which is a tenth of the trial.
#[test]
#[ignore = "slow"]
fn a_deleted_key_is_gone_after_it_was_kept() {
    let steps = "{ write = 'b' }, { write = 'a' }, { delete = 'b', after = '15s' }";
    for (keep, expected) in [(0, 0.75), (30, 0.25)] {
        let tables =
            client("deploy", "every = '60s'", steps) + &visitors(&format!("keep = '{keep}s'"));
        let gone = share(FlowFailure::TooNew, 1, &tables) / expected;
        assert!((0.85..1.1).contains(&gone), "{keep} {gone}");
    }
}

#[test]
fn an_expired_value_is_not_the_same_but_at_least_as_new() {
    for (requires, expected) in [("same", 1.0), ("at-least", 0.0)] {
        let steps =
            format!("{{ write = 'a' }}, {{ read = 'a', after = '2s', requires = '{requires}' }}");
        let tables = client("users", "every = '5s'", &steps) + "expires.constant = '1s'";
        assert!((share(FlowFailure::TooNew, 1, &tables) - expected).abs() < 1e-9);
    }
}

/// Without caches or delays, the keys that a change writes together always agree.
#[test]
#[ignore = "slow"]
fn a_change_links_only_the_items_that_both_steps_write() {
    let steps = "{ write = 'a' }, { write = 'b', keys = 20 }";
    let tables = client("deploy", "poisson = '1/s'", steps) + &visitors("");

    assert!(share(FlowFailure::TooNew, 1_000, &tables) <= 0.0);
}

/// Every third poll of each key comes after its TTL, but only if each batch has every key.
#[test]
fn a_batch_has_distinct_keys() {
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

/// FRA has no write for a minute, so every last read misses it.
#[test]
fn a_read_in_between_does_not_relieve_a_flow_of_its_own_write() {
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
        assert!(share(FlowFailure::ReadYourWrites, 1, &tables) >= 1.0);
    }
}
