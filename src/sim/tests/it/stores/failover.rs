//! Tests downtime and write loss during failover.
//!
//! Estimates from 20 trials must be within four standard errors of the expected value. `SLACK`
//! covers the effect of the 1 ms RTT.

mod properties;

use edgelag_sim::inspect::final_versions;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{CaseResult, agrees_within, load, run, try_load};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

const SLACK: f64 = 0.001;

#[track_caller]
fn assert_agrees(label: &str, estimate: IntervalEstimate, expected: f64) {
    agrees_within(0.05, label, estimate, expected, SLACK);
}

fn lost_write_rate(result: &CaseResult) -> IntervalEstimate {
    result.write("lost_writes", "rate")
}

/// Builds a 100 s primary-backup scenario with `a` as the primary. Each location in `writers` sends
/// 20 writes/s.
fn cluster(replicas: &str, policy: &str, writers: &str) -> ScenarioText {
    let policy = format!("primary-backup = {{ primary = 'a', fan_out = 'log', {policy} }}");
    scenario()
        .times("0s", "100s")
        .network("rtt.constant = '1ms'")
        .keys("count = 20")
        .replicas(replicas, &policy)
        .with("timeout = '100ms'")
        .writers(writers, "20/s")
}

/// Adds a partition that isolates `locations`. Detection is instant, so any split brain ends as
/// soon as the partition heals.
fn partition(
    text: ScenarioText,
    locations: &str,
    start_secs: u32,
    duration_secs: u32,
) -> ScenarioText {
    let fault = format!(
        "what.partition.at = {locations}, start = '{start_secs}s', for = '{duration_secs}s', detection_time = '0s'"
    );
    text.table(&format!("fault.cut{start_secs}"), &fault)
}

/// `a` is partitioned from 10 s to 70 s, and `b` takes over at 20 s. Writes succeed for 100 s at
/// `a` and 90 s at `b`. Everything `a` accepts while partitioned is lost, so the loss rate is
/// 60/190, regardless of overwrites or backup count.
#[test]
fn partitioned_primary_loses_accepted_writes() {
    for (replicas, keys) in [("a b c", 1), ("a b c", 10_000), ("a b", 20)] {
        let text =
            cluster(replicas, "promote_after = '10s'", "a b").keys(&format!("count = {keys}"));
        let result = run(&partition(text, "'a'", 10, 60).text());

        assert_agrees("lost", lost_write_rate(&result), 60.0 / 190.0);
        assert_agrees("answered", result.availability("write"), 0.95);
    }
}

/// `a` is partitioned from 10 s to 70 s. Fencing it at 20 s limits the loss to 10 s of writes, out
/// of 140 s accepted at `a` and `b` combined. Without promotion, no writes are lost, but writers at
/// `b` get no response for 60 s.
#[test]
fn fencing_limits_write_loss() {
    let text = cluster("a b c", "promote_after = '10s', fence_after = '10s'", "a b");
    let result = run(&partition(text, "'a'", 10, 60).text());
    assert_agrees("lost", lost_write_rate(&result), 10.0 / 140.0);

    let text = cluster("a b c", "fence_after = '10s'", "a b");
    let result = run(&partition(text, "'a'", 10, 60).text());
    assert_agrees(
        "refused",
        result.write("error_rate", "unavailable"),
        50.0 / 200.0,
    );
    assert_eq!(
        result
            .per_trial(|counters| counters.lost_writes)
            .sum::<u64>(),
        0
    );
}

/// With 5 s of lag at `a`, a 60 s partition must also lose both locations' writes from the
/// preceding 5 s, for a loss rate of (60 + 2 × 5)/190.
#[test]
fn partition_strands_lagging_writes() {
    let text = cluster("a b c", "promote_after = '10s', lag = '5s'", "a b");
    let result = run(&partition(text, "'a'", 10, 60).text());
    assert_agrees("lost", lost_write_rate(&result), 70.0 / 190.0);
}

/// The scenario includes an election, so `lost_writes` is reported. The rate is zero because a
/// majority stores every committed write.
#[test]
fn election_loses_no_writes() {
    let text = scenario()
        .times("0s", "100s")
        .network("rtt.constant = '1ms'")
        .replicas("a b c", "consensus = { leader = 'a' }")
        .writers("a b", "20/s");
    assert_eq!(
        lost_write_rate(&run(&partition(text, "'a'", 10, 60).text())).value,
        0.0
    );
}

/// The partition outlasts the trial. `a` accepts writes for 100 s and `b` for 90 s. The last 90 s
/// at `a` count as lost, for a loss rate of 90/190.
#[test]
fn unhealed_split_brain_counts_as_loss() {
    let text = cluster("a b c", "promote_after = '10s'", "a b");
    let result = run(&partition(text, "'a'", 10, 1000).text());
    assert_agrees("lost", lost_write_rate(&result), 90.0 / 190.0);
}

/// Checks that backups on a partition's minority side also lose writes. Cut off from the other
/// three replicas, `a` keeps committing with acks from `b`, and both later discard those writes
/// (60/190 of the total). Isolated alone, `a` can't commit and loses nothing.
#[test]
fn minority_backups_also_lose_writes() {
    let policy = "promote_after = '10s', mode.semi-synchronous = 1";
    let text = cluster("a b c d e", policy, "b c");
    let split = partition(text.clone(), "['a', 'b']", 10, 60).text();
    assert_agrees("lost", lost_write_rate(&run(&split)), 60.0 / 190.0);

    for versions in final_versions(&load(&split).cases[0], 0).expect("it exceeds no limit") {
        assert!(
            versions
                .per_replica
                .iter()
                .all(|&held| held == versions.per_replica[0])
        );
    }

    let alone = partition(cluster("a b c d e", policy, "a c"), "'a'", 10, 60);
    assert_eq!(lost_write_rate(&run(&alone.text())).value, 0.0);
}

/// `a` is partitioned from 10 s to 40 s, and its successor `b` from 30 s to 60 s. The overlap also
/// isolates `c`, delaying its promotion until 40 s. `a` and `b` each lose 30 s of writes. The only
/// downtime is at `b`, from 10 s to 15 s, so the loss rate is 60/195.
#[test]
fn failovers_can_overlap() {
    let text = cluster("a b c", "promote_after = '5s'", "a b");
    let text = partition(partition(text, "'a'", 10, 30), "'b'", 30, 30);
    assert_agrees("lost", lost_write_rate(&run(&text.text())), 60.0 / 195.0);
}

/// Checks three faults that must not trigger a failover: repeated partitions that are each shorter
/// than `promote_after`, a single link failure, and a partition that targets the backup in a
/// two-replica cluster.
#[test]
fn failover_requires_sustained_primary_isolation() {
    let three = cluster("a b c", "promote_after = '10s'", "a");
    let link = "what.link-down = { from = 'a', to = 'b' }, start = '10s', for = '60s'";

    for text in [
        partition(partition(three.clone(), "'a'", 10, 9), "'a'", 20, 9),
        three.table("fault.link", link),
        partition(cluster("a b", "promote_after = '10s'", "a"), "'b'", 10, 60),
    ] {
        assert_eq!(lost_write_rate(&run(&text.text())).value, 0.0);
    }
}

/// The replication link fails at 20 s without triggering a failover. The primary crashes at 80 s,
/// so 60 s of writes must be lost out of 99 s (failover takes 1 s).
#[test]
fn promoting_disconnected_backup_loses_writes() {
    let link = "what.link-down = { from = 'a', to = 'b' }, start = '20s', for = '80s'";
    let text = cluster("a b", "promote_after = '1s'", "app")
        .table(
            "fault.outage",
            "what.replica-down.at = 'a', start = '80s', for = '20s'",
        )
        .table("fault.link", link);
    assert_agrees("lost", lost_write_rate(&run(&text.text())), 60.0 / 99.0);
}

/// Checks that `wipes_backups` loses 60 of 86 seconds of writes when the primary crashes at 60 s
/// and restarts empty 14 s later. If the backup is promoted first, or the primary restores from it,
/// only in-flight writes are at risk.
#[test]
fn empty_primary_wipes_backups() {
    let outage = "what.replica-down = { at = 'a', disk = 'lost' }, start = '60s', for = '14s'";
    for (policy, expected) in [
        ("promote_after = '20s', wipes_backups = true", 60.0 / 86.0),
        ("wipes_backups = true", 60.0 / 86.0),
        ("promote_after = '10s', wipes_backups = true", 0.0),
        ("promote_after = '20s'", 0.0),
    ] {
        let result = run(&cluster("a b", policy, "app")
            .table("fault.outage", outage)
            .text());
        assert_agrees(policy, lost_write_rate(&result), expected);
    }
}

/// `a` is partitioned from 20 s to 80 s. It loses its disk and restarts at 24 s, either empty or
/// restored from `e`. The majority never sees the restart and promotes `b` at 30 s with all earlier
/// writes intact.
///
/// Writers at `b` succeed for 90 s and lose nothing. Writers at `a` succeed for 98 s but lose the
/// 58 s inside the partition, so the combined loss rate is 58/188.
#[test]
#[ignore = "slow"]
fn partitioned_primary_with_lost_disk_is_replaced() {
    let outage = "what.replica-down = { at = 'a', disk = 'lost' }, start = '22s', for = '2s'";
    for (replicas, policy, side) in [
        (
            "a b c",
            "promote_after = '10s', wipes_backups = true",
            "'a'",
        ),
        ("a b c d e", "promote_after = '10s'", "['a', 'e']"),
    ] {
        for (writers, availability, loss_rate) in [("b", 0.9, 0.0), ("a b", 0.94, 58.0 / 188.0)] {
            let text = cluster(replicas, policy, writers).table("fault.outage", outage);
            let text = partition(text, side, 20, 60).text();
            let result = run(&text);
            assert_agrees(policy, result.availability("write"), availability);
            assert_agrees(policy, lost_write_rate(&result), loss_rate);

            for versions in final_versions(&load(&text).cases[0], 0).expect("it exceeds no limit") {
                assert!(
                    versions
                        .per_replica
                        .iter()
                        .all(|&held| held == versions.per_replica[0])
                );
            }
        }
    }
}

/// The primary fails at 10 s, so promotion is due at 40 s. A backup that recovers at 39 s is
/// promoted on schedule, and one that recovers at 50 s is promoted immediately.
#[test]
fn promotion_timer_runs_while_backup_is_down() {
    for (seconds, availability) in [(30, 0.7), (41, 0.6)] {
        let backup = format!("what.replica-down.at = 'b', start = '9s', for = '{seconds}s'");
        let text = cluster("a b", "promote_after = '30s'", "app")
            .table("fault.backup", &backup)
            .table(
                "fault.primary",
                "what.replica-down.at = 'a', start = '10s', for = '90s'",
            );
        let result = run(&text.text());
        assert_agrees("answered", result.availability("write"), availability);
    }
}

/// The link is down from 18 s to 20.2 s, and the primary loses its disk at 20 s. No replica can
/// retransmit the last 2 s of writes, so the loss rate is 2/20.
#[test]
fn dead_primary_does_not_retransmit() {
    let link = "what.link-down = { from = 'a', to = 'b' }, start = '18s', for = '2.2s'";
    for policy in [
        "primary-backup = { primary = 'a', fan_out = 'log', promote_after = '5s' }",
        "primary-backup = { primary = 'a' }",
        "multi-primary = {}",
        "quorum = { r = 1, w = 1, hints = { after = '100ms', retry = '3s' } }",
    ] {
        let writes = "arrivals.bursts = { at = ['0s'], for = '20s', rate = '50/s' }, mix.write = 1";
        let text = scenario()
            .times("0s", "40s")
            .network("rtt.constant = '1ms'")
            .keys("count = 1")
            .replicas("a b", policy)
            .table("fault.outage", "what.replica-down.at = 'a', what.replica-down.disk = 'lost', start = '20s', for = '15s'")
            .clients("writers", "a", writes)
            .table("fault.link", link);
        assert_agrees(policy, lost_write_rate(&run(&text.text())), 0.1);
    }
}

/// The leader loses its disk before announcing its latest commits. Those writes are already in the
/// followers' logs, so they survive even if the old leader is reelected.
#[test]
fn consensus_survives_single_disk_loss() {
    for seconds in ["500ms", "5s"] {
        let outage = format!(
            "what.replica-down = {{ at = 'a', disk = 'lost' }}, start = '3s', for = '{seconds}'"
        );
        let text = scenario()
            .times("0s", "10s")
            .network("rtt.constant = '10ms'")
            .keys("count = 1000")
            .replicas(
                "a b c",
                "consensus = { leader = 'a', commit_notice = '2s' }",
            )
            .table("fault.outage", &outage)
            .writers("b", "50/s")
            .text();

        assert_eq!(lost_write_rate(&run(&text)).value, 0.0);
        let keys = final_versions(&load(&text).cases[0], 0).expect("it exceeds no limit");
        assert!(keys.iter().all(|versions| !versions.is_outdated));
    }
}

/// The minimum of n election timers drawn from U(1 s, 2 s) has mean 1 + 1/(n + 1) s. In the 4 s
/// measurement window, writes fail for that long minus their 50 ms timeout. For comparison, a
/// five-member etcd cluster took 1.1 s.
#[test]
fn earliest_timer_starts_election() {
    const TRIALS: u32 = 200;

    for (replicas, followers) in [("a b c", 2.0_f64), ("a b c d e", 4.0)] {
        let text = scenario()
            .trials(TRIALS)
            .times("2s", "6s")
            .network("rtt.constant = '1ms'")
            .replicas(
                replicas,
                "consensus = { leader = 'a', election_timeout = '1s' }",
            )
            .with("timeout = '50ms'")
            .table(
                "fault.outage",
                "what.replica-down.at = 'a', start = '2s', for = '4s'",
            )
            .clients("writers", "c", "arrivals.every = '20ms', mix.write = 1");
        let availability = run(&text.text()).availability("write").value;
        let seconds = (1.0 - availability) * 4.0 + 0.05;

        let expected = 1.0 + 1.0 / (followers + 1.0);
        let variance = followers / ((followers + 1.0).powi(2) * (followers + 2.0));
        let tolerance = 4.0 * (variance / f64::from(TRIALS)).sqrt();
        assert!((seconds - expected).abs() < tolerance, "{seconds} s");
    }
}

/// With no lost writes in 20 trials, the rule of three gives an upper bound of 3/n for effective
/// sample size n. Without lag, all 40,000 writes are independent. With a 2 s lag, losses are
/// assumed to come in 4 s bursts, so n is 500.
#[test]
fn zero_loss_bound_uses_effective_sample_size() {
    for (lag, effective_sample_size) in [("", 40_000.0), (", lag = '2s'", 500.0)] {
        let policy = format!("promote_after = '1s'{lag}");
        let text = partition(cluster("a b c", &policy, "a"), "'c'", 10, 10);
        let (_, bound) = lost_write_rate(&run(&text.text()))
            .interval
            .expect("a share has one");
        assert!(
            (bound * effective_sample_size / 3.0 - 1.0).abs() < 0.03,
            "{bound}"
        );
    }
}

#[test]
fn fencing_and_wiping_need_backups() {
    for (key, value) in [("fence_after", "'1s'"), ("wipes_backups", "true")] {
        let text = cluster("a", &format!("{key} = {value}"), "a").text();
        let message = try_load(&text, "").expect_err("the key has no effect");
        let expected = format!("`{key}` requires backups, but there are none");
        assert!(message.contains(&expected), "{message}");
    }
}
