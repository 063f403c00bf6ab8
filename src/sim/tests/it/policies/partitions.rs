//! Checks replica behavior under network partitions and disk loss against hand-derived results.

use edgelag_base::Time;
use edgelag_scenario::Scenario;
use edgelag_test_support::generator::part::{SettingsStrategy, fields, set};
use edgelag_test_support::generator::{Context, Feature, Scenarios, policy};
use edgelag_test_support::lab::{count_stale, first_history, load};
use edgelag_test_support::scenario_text::scenario;

/// Converts `time` to seconds since the trial started.
fn seconds(time: Time) -> f64 {
    time.since(Time::ZERO).as_secs_f64()
}

/// Builds a three-replica consensus group whose leader is partitioned from 10 s to 20 s.
fn partitioned_leader() -> Scenario {
    let text = scenario()
        .seed(3)
        .trials(1)
        .times("0s", "30s")
        .network("rtt.constant = '100ms'")
        .namespace("kv")
        .keys("count = 5")
        .replicas(
            "a b c",
            "consensus = { leader = 'a', election_timeout = '1s', lease = '500ms' }",
        )
        .with("timeout = '400ms'")
        .clients("readers", "a b", "arrivals.every = '20ms'")
        .clients("writers", "b", "arrivals.every = '100ms', mix.write = 1")
        .table(
            "fault.cut",
            "what.partition.at = 'a', start = '10s', for = '10s'",
        );
    load(&text.text())
}

/// The old leader serves reads until its lease expires at 10.5 s. Another replica calls an election
/// 1 to 2 s into the partition and wins it in one 0.1 s round trip, which restores service on the
/// majority side. Clients at the old leader recover only when the partition heals.
#[test]
fn partitioned_leader_serves_reads_until_lease_expires() {
    let case = &partitioned_leader().cases[0];
    let history = first_history(case);
    assert!(
        history
            .records
            .iter()
            .all(|record| record.cause().is_none()),
        "a read is stale"
    );

    let mut last_majority_failure: f64 = 0.0;
    for read in history.records.iter().filter(|record| !record.is_write()) {
        let started_at = seconds(read.started_at);
        let has_failed = read.failure().is_some();
        if case.locations[read.location].name == "a" {
            // When the partition heals, the old leader forwards its pending requests to the new
            // leader.
            let may_wait = (19.5..20.0).contains(&started_at);
            let has_no_lease = (10.5..20.0).contains(&started_at);
            assert!(
                may_wait || has_failed == has_no_lease,
                "{started_at} {:?}",
                read.failure()
            );
        } else if has_failed {
            last_majority_failure = last_majority_failure.max(started_at);
        }
    }
    assert!(
        (10.5..12.15).contains(&last_majority_failure),
        "{last_majority_failure}"
    );
}

/// One replica is partitioned from 4 s to 7 s, loses its disk at 6 s, and restarts at 8.5 s. The
/// others stay up.
///
/// With W ≥ 2 and R + W > N, reads stay fresh. A committed write survives on at least W − 1 other
/// replicas, and a read skips at most W − 2 of them. By the restart, earlier writes have committed
/// or hit the 2 s timeout, and the replica resyncs before serving reads.
///
/// With W = 1, the partitioned replica acknowledges local writes by itself, unless the coordinator
/// is remote. The disk failure destroys the only copy, so reads are stale until those keys are
/// rewritten.
///
/// Hinted handoff doesn't affect this argument. The replica's hints are lost with its disk, so no
/// write can commit later by counting that disk's ack toward W.
#[test]
#[ignore = "slow"]
fn single_disk_loss_causes_stale_reads_only_with_w1() {
    let scenarios = Scenarios::any_policy()
        .replicas(3..=5)
        .never(Feature::ReadRepair)
        .with(set("namespace.kv.timeout", "2s"))
        .with_in_context(lost_disk);

    let multi_ack = scenarios
        .clone()
        .policies(&[|context| policy::minimal_quorum(context, 2)])
        .mixes(&["read = 0.5, write = 0.5"]);
    let mut total_reads = 0;
    multi_ack.check(100, |sample| {
        let (reads, stale) = count_stale(&sample.trial().namespaces[0]);
        assert_eq!(stale, 0, "of {reads} reads");
        total_reads += reads;
    });
    assert!(total_reads > 5_000, "{total_reads} reads");

    let single_ack = scenarios
        .policies(&[|context| {
            let sizes = format!("r = {}, w = 1", context.replicas.len());
            policy::quorum_with(context, fields(&sizes))
        }])
        .mixes(&["read = 1"]);
    let mut total_stale = 0;
    single_ack.check(70, |sample| {
        let (_, stale) = count_stale(&sample.trial().namespaces[0]);
        total_stale += stale;
    });
    assert!(total_stale > 0, "no read is stale with W = 1");
}

/// Returns settings that give the first replica local writers, partition it, and then wipe its
/// disk.
fn lost_disk(context: &Context) -> SettingsStrategy {
    let replica = context.replicas[0];
    fields(&format!(
        "client.near = {{ at = '{replica}', namespace = 'kv', arrivals.poisson = '4/s', \
         mix.write = 1 }}, \
         fault.cut = {{ what.partition.at = '{replica}', start = '4s', for = '3s', \
         detection_time = '1h' }}, \
         fault.disk = {{ what.site-down = {{ at = '{replica}', disk = 'lost' }}, start = '6s', \
         for = '2500ms' }}"
    ))
}

/// A follower 1 ms from the readers loses contact with the leader at 10 s. At about 15 s, it
/// exceeds the 5 s staleness bound and reads fall back to the leader, which adds 78 ms. Consul,
/// YugabyteDB, MongoDB, and CockroachDB enforce bounded staleness the same way.
#[test]
fn reads_fall_back_to_leader_past_staleness_bound() {
    // Keep `r3` slightly farther from the readers than `r2`, since a tie would split the reads
    // evenly.
    for policy in [
        "primary-backup = { primary = 'r1', ",
        "consensus = { leader = 'r1', reads = 'local', ",
    ] {
        let text = scenario()
            .trials(1)
            .times("0s", "30s")
            .network(
                "rtt.between = { r1 = { r2 = '11ms', r3 = '69ms', r4 = '78ms' }, \
                 r2 = { r3 = '1ms', r4 = '1ms' }, r3.r4 = '2ms' }",
            )
            .replicas("r1 r2 r3", &format!("{policy} bounds.age = '5s' }}"))
            .clients("readers", "r4", "arrivals.every = '50ms'")
            .clients("writers", "r1", "arrivals.every = '100ms', mix.write = 1")
            .table(
                "fault.cut",
                "what.link-down = { from = 'r2', to = ['r1', 'r3'] }, start = '10s', for = '1h'",
            );

        let scenario = load(&text.text());
        let history = first_history(&scenario.cases[0]);
        for record in history.records.iter().filter(|record| !record.is_write()) {
            let started_at = seconds(record.started_at);
            let latency = record.ended_at().since(record.started_at);
            let by_leader = started_at > 15.0 && latency.as_nanos() == 79_000_000;
            let by_follower = started_at < 15.3 && latency.as_nanos() == 1_000_000;
            assert!(
                record.failure().is_none() && (by_leader || by_follower),
                "{policy}: {started_at} s, {latency}"
            );
        }
    }
}
