//! Tests the features that wait on a log position: session tokens, staleness bounds, and historical
//! reads.

use std::ops::Range;

use edgelag_base::{Duration, Time};
use edgelag_model::case::Case;
use edgelag_sim::Record;
use edgelag_test_support::generator::policy::{self, ALL_MODES, ReadSource, Reads};
use edgelag_test_support::generator::{Feature, GeneratedScenario, READS_AND_WRITES, Scenarios};
use edgelag_test_support::lab::{agrees, agrees_within, first_history, load, run, trial};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

const LAGGING: &str = "primary-backup = { primary = 'a', fan_out = 'log', lag = '1s'";

/// Builds a three-replica scenario with a 40 ms one-way delay. The keyspace is large enough that
/// reads rarely hit a recently written key.
fn store(policy: &str) -> ScenarioText {
    scenario()
        .times("20s", "120s")
        .network("rtt.constant = '80ms'")
        .keys("count = 20000")
        .replicas("a b c", policy)
}

/// Extends `store` with a write every 100 ms at the leader and readers at a follower.
fn busy_store(policy: &str) -> ScenarioText {
    store(policy)
        .clients("writers", "a", "arrivals.every = '100ms', mix.write = 1")
        .clients("readers", "b", "arrivals.poisson = '20/s'")
}

const TOKEN: &str = "token.when_behind = 'wait'";

/// Enables session tokens and adds ten users at location `at`, each averaging one write and nine
/// reads per second.
fn with_tokens(text: ScenarioText, at: &str) -> ScenarioText {
    let users = "arrivals.poisson = '100/s', mix = { read = 0.9, write = 0.1 }, \
                 sessions.users = 10";
    text.with(TOKEN).clients("users", at, users)
}

/// Runs the first trial and returns its operation records.
fn operations(case: &Case) -> Vec<Record> {
    let history = first_history(case);
    history.records
}

/// Runs the first trial and returns its read records.
fn reads(text: &ScenarioText) -> Vec<Record> {
    let mut reads = operations(&load(&text.text()).cases[0]);
    reads.retain(|record| !record.is_write());
    reads
}

/// Returns the operations that started within `period`, in seconds. Panics if there are none.
#[track_caller]
fn started_in(records: &[Record], period: Range<f64>) -> Vec<&Record> {
    let is_in_period = |record: &&Record| period.contains(&seconds(record.started_at));
    let matches: Vec<&Record> = records.iter().filter(is_in_period).collect();
    assert!(!matches.is_empty(), "nothing begins in {period:?}");
    matches
}

fn seconds(time: Time) -> f64 {
    time.since(Time::ZERO).as_secs_f64()
}

fn latency(record: &Record) -> Duration {
    record.ended_at().since(record.started_at)
}

/// A write commits every second, and the follower gets the commit notice 12.04 s later. A read at
/// time t needs the last write before t − 10 s, which committed U(0, 1 s) before that cutoff. A
/// read of any key therefore waits 2.04 s − U(0, 1 s). With a single key, every read is stale.
#[test]
fn historical_read_waits_for_fixed_timestamp() {
    for keys in [1, 1000] {
        let text = store("consensus = { leader = 'a', reads.past = '10s', commit_notice = '12s' }")
            .keys(&format!("count = {keys}"))
            .clients("writers", "a", "arrivals.every = '1s', mix.write = 1")
            .clients("readers", "b", "arrivals.poisson = '20/s'");
        let result = run(&text.text());

        result.assert_reads("latency", "mean", 1.54);
        assert!(result.read("latency", "max").value <= 2.04);
        assert!(keys > 1 || result.read("stale_rate", "rate").value == 1.0);
    }
}

/// Checks that reads from 3 s in the past need leader contact, even with no writes. The follower is
/// partitioned from 30 s to 40 s, so reads block from 33 s until the partition heals.
#[test]
fn historical_read_waits_for_leader_contact() {
    let text = store("consensus = { leader = 'a', reads.past = '3s' }")
        .with("timeout = '20s'")
        .clients("readers", "b", "arrivals.every = '100ms'")
        .table(
            "fault.cut",
            "what.partition.at = 'b', start = '30s', for = '10s'",
        );

    for read in reads(&text) {
        let started_at = seconds(read.started_at);
        let waits = (33.0..40.0).contains(&started_at);
        let expected_end = if waits { 40.0 } else { started_at };
        assert!(
            (seconds(read.ended_at()) - expected_end).abs() < 1e-6,
            "{read:?}"
        );
    }
}

/// A write reaches the replica 0.5 s after the user gets the ack. The time x since the last ack is
/// exponential with mean 1 s, and a read of any key waits max(0, 0.5 s − x). The mean wait is 0.5 −
/// (1 − e^−0.5) = 106.5 ms, and p90 is 0.5 + ln 0.9 = 394.6 ms. With 20,000 writes, both standard
/// errors are under 1%.
#[test]
#[ignore = "slow"]
fn token_covers_all_keys() {
    for policy in [
        "primary-backup = { primary = 'a', fan_out = 'log', lag = '500ms' }",
        "primary-backup = { primary = 'a', lag = '500ms' }",
        "consensus = { leader = 'a', reads = 'local', commit_notice = '500ms' }",
    ] {
        let result = run(&with_tokens(store(policy), "b").text());
        agrees_within(0.03, policy, result.read("latency", "mean"), 0.106_53, 0.0);
        agrees_within(0.03, policy, result.read("latency", "p90"), 0.394_64, 0.0);
    }
}

/// A read-only user alternates every second between the primary and a backup that lags by 1.04 s.
/// Reading at the primary advances the token to the latest write. If that write has age x, the next
/// backup read waits exactly max(0, 40 ms − x).
#[test]
fn token_advances_to_serving_replica_position() {
    let user = "arrivals.every = '1s', sessions = { users = 1, route_change = 1, sticky = true }";
    let text = store(&format!("{LAGGING} }}"))
        .clients("writers", "a", "arrivals.poisson = '10/s', mix.write = 1")
        .with(TOKEN)
        .clients("users", "a b", user);

    let longest = reads(&text).iter().map(latency).max().expect("users read");
    assert!((0.03..=0.04).contains(&longest.as_secs_f64()), "{longest}");
}

/// The follower's request takes 40 ms to reach the leader. The latest commit is then U(0, 100 ms)
/// old, and commit notices take 1.04 s, so mean latency is 40 + 1040 − 50 ms.
#[test]
fn follower_read_waits_for_leader_position() {
    let text = busy_store("consensus = { leader = 'a', reads = 'follower', commit_notice = '1s' }");
    agrees("mean", run(&text.text()).read("latency", "mean"), 1.03);
}

/// A replica partitioned from 20 s to 80 s must stop serving reads after 10 s, even if there are no
/// writes. Reads then fail because they go to the unreachable leader.
#[test]
fn partitioned_replica_stops_serving_all_keys() {
    for policy in [
        "primary-backup = { primary = 'a', fan_out = 'log', bounds.age = '10s' }",
        "consensus = { leader = 'a', reads = 'local', bounds.age = '10s' }",
    ] {
        let idle = store(policy).clients("readers", "b", "arrivals.poisson = '20/s'");
        for text in [busy_store(policy), idle] {
            let fault = "what.partition.at = 'b', start = '20s', for = '60s'";
            let reads = reads(&text.with("timeout = '100ms'").table("fault.cut", fault));

            let has_failed = |read: &&Record| read.failure().is_some();
            assert!(!started_in(&reads, 0.0..30.0).iter().any(has_failed));
            assert!(started_in(&reads, 30.0..80.0).iter().all(has_failed));
            assert!(!started_in(&reads, 81.0..120.0).iter().any(has_failed));
        }
    }
}

/// The backup lags by 1.04 s. Depending on the bound, a read waits for the write five versions
/// behind the latest, or for the latest write that is at least 300 ms old. When the read arrives,
/// that write is 500 ms or 300 ms old, plus U(0, 100 ms), so the mean wait is 490 ms or 690 ms.
#[test]
fn bounded_read_waits_for_position_fixed_on_arrival() {
    for (bound, mean) in [("versions = 5", 0.49), ("age = '300ms'", 0.69)] {
        let policy = format!("{LAGGING}, bounds = {{ {bound}, waits = 'reader' }} }}");
        let result = run(&busy_store(&policy).text());
        agrees(bound, result.read("latency", "mean"), mean);
    }
}

/// The backup lags by 1.04 s, but the age bound stops it from serving an old value after 300 ms.
#[test]
fn age_bound_caps_staleness() {
    let text = busy_store(&format!("{LAGGING}, bounds.age = '300ms' }}")).trials(1);
    let text = text.visibility("delays = [], writes = 1");
    let longest = run(&text.text()).read("staleness", "max").value;
    assert!((longest - 0.3).abs() < 0.001, "{longest}");
}

/// The primary fails at 30 s and loses writes that session tokens and staleness bounds still
/// require. Once a primary is back at 32 s, no read should wait longer than the replication lag.
#[test]
fn reads_do_not_wait_for_lost_writes() {
    let lost_disk = "what.site-down = { at = 'a', disk = 'lost' }, for = '2s'";
    for (failover, fault) in [
        (
            "promote_after = '2s',",
            "what.site-down.at = 'a', for = '20s'",
        ),
        (
            "promote_after = '2s',",
            "what.partition.at = 'a', for = '20s'",
        ),
        ("", lost_disk),
        ("wipes_backups = true,", lost_disk),
    ] {
        let bounds = "bounds = { age = '5s', versions = 50, waits = 'reader' }";
        let text = with_tokens(store(&format!("{LAGGING}, {failover} {bounds} }}")), "c")
            .writers("a", "10/s")
            .trials(1)
            .with("timeout = '5s'")
            .table("fault.f", &format!("start = '30s', {fault}"));

        assert!(trial(&text.text()).namespaces[0].lost_writes > 0, "{fault}");
        for read in started_in(&reads(&text), 32.5..120.0) {
            assert!(latency(read).as_secs_f64() < 1.05, "{fault}: {read:?}");
        }
    }
}

/// A partitioned primary doesn't know it has been deposed, so it serves local users immediately,
/// even though their tokens refer to writes that will be lost. It follows the new log after the
/// partition heals.
#[test]
fn deposed_primary_satisfies_own_tokens_and_bounds() {
    let policy = format!("{LAGGING}, promote_after = '2s', bounds.age = '5s' }}");
    let text = with_tokens(store(&policy), "a").writers("b", "10/s").table(
        "fault.cut",
        "what.partition.at = 'a', start = '30s', for = '20s'",
    );
    let reads = reads(&text);

    for read in started_in(&reads, 0.0..50.0) {
        assert_eq!(latency(read), Duration::ZERO, "{read:?}");
    }
    for read in started_in(&reads, 60.0..120.0) {
        assert!(latency(read).as_secs_f64() < 1.05, "{read:?}");
    }
}

/// Checks that reads and writes never starve.
///
/// Replicas keep up with the write rate and all faults end by 30 s, so later operations succeed
/// with stationary latency. Means over hundreds of operations should agree to well within 2x. An
/// operation waiting on a moving log position or a permanent log gap would instead block until it
/// times out or the trial ends.
#[test]
#[ignore = "slow"]
fn latency_does_not_grow_with_duration() {
    let scenarios = Scenarios::any_policy()
        .policies(&[
            policy::bounded_backups,
            policy::bounded_followers,
            |context| policy::primary_backup_with(context, ALL_MODES, ReadSource::Nearest),
            |context| {
                policy::consensus_with(context, &[Reads::Local, Reads::Follower, Reads::Past])
            },
        ])
        .mixes(&[READS_AND_WRITES])
        .sometimes(Feature::Sessions, 80)
        .sometimes(Feature::Tokens, 80)
        .allow(&[
            Feature::Outages,
            Feature::Faults,
            Feature::LostDisks,
            Feature::Failover,
            Feature::ReplicaLags,
        ])
        .without("namespace.kv.token.timeout");

    let mut with_long_waits = 0;
    let mut with_faults = 0;
    let cases = scenarios.check(200, |sample| {
        let mut sample = sample.with("namespace.kv.timeout = '20s'");
        for fault in ["first", "second", "third", "fourth"] {
            if sample.has(&format!("fault.{fault}.rate")) {
                sample = sample.without(&format!("fault.{fault}"));
            }
        }

        // A historical read only blocks if the follower's lag exceeds the requested age.
        let consensus = "namespace.kv.replication.consensus";
        if sample.has(&format!("{consensus}.reads.past")) {
            sample = sample
                .with(&format!("{consensus}.reads.past = '1s'"))
                .with(&format!("{consensus}.commit_notice = '4s'"));
        }

        let short = mean_latency_after_faults(&sample, "60s");
        let long = mean_latency_after_faults(&sample, "150s");
        assert!(long <= 2.0 * short + 0.1, "{short} s grow to {long} s");

        with_long_waits += usize::from(long > 0.2);
        with_faults += usize::from(sample.has("fault"));
    });
    assert!(with_long_waits > cases / 20, "{with_long_waits}");
    assert!(with_faults > cases / 3, "{with_faults}");
}

/// Returns the mean latency, in seconds, of operations that start after 30 s. Panics if any of them
/// failed.
fn mean_latency_after_faults(sample: &GeneratedScenario, duration: &str) -> f64 {
    let records = operations(sample.with(&format!("duration = '{duration}'")).case());
    let late = started_in(&records, 30.0..f64::INFINITY);

    let mut sum = 0.0;
    for record in &late {
        assert!(record.failure().is_none(), "{record:?}");
        sum += latency(record).as_secs_f64();
    }
    sum / late.len() as f64
}
