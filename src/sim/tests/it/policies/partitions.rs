//! Worked examples of replicas that are cut off or lose their disks.

use edgelag_base::Time;
use edgelag_scenario::Scenario;
use edgelag_test_support::generator::part::{SettingsStrategy, fields, set};
use edgelag_test_support::generator::{Context, Feature, Scenarios, policy};
use edgelag_test_support::lab::{count_stale, first_history, load};
use edgelag_test_support::scenario_text::scenario;

/// Seconds since the start of the trial.
fn seconds(time: Time) -> f64 {
    time.since(Time::ZERO).as_secs_f64()
}

/// The leader of three replicas is cut off from 10 s to 20 s.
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

/// Under its lease the leader answers reads until 10.5 s. One to two seconds after the cut, another
/// replica becomes a candidate and needs a round trip of 0.1 s to be elected. From then on all
/// requests outside are answered, and those at the old leader after the cut ends.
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
            // Requests waiting at the old leader are forwarded to the new one when the cut ends.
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

/// One replica is cut off from 4 s to 7 s and loses its disk at 6 s. All others are up. With W ≥ 2,
/// another of the W replicas with a committed write remains, and a read asks R of the other
/// replicas, all but W − 2 of them. So reads stay fresh if R + W > N. The replica is up again at
/// 8.5 s. By then earlier writes have committed or timed out after 2 s, and it has copied them
/// before it answers. With W = 1, the replica alone acknowledges its own clients' writes during the
/// cut, unless the coordinator is elsewhere. No other replica has these writes at 6 s, so reads
/// miss them until the keys are written again.
///
/// Hints change nothing: those on the lost disk are gone, so no write commits later with the
/// acknowledgment of that disk among its W.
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

/// A replica with writers of its own is cut off, and then loses its disk.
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

/// A follower 1 ms from the readers is cut off from the leader at 10 s. From about 15 s on, it
/// lacks what the leader had 5 s ago, so the leader answers after 78 ms more. Consul, YugabyteDB,
/// MongoDB and CockroachDB keep their bounds this way.
#[test]
fn reads_fall_back_to_leader_past_staleness_bound() {
    // `r3` is a little farther from the readers, or it would get half of their reads.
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
