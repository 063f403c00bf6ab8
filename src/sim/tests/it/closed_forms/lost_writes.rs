//! Tests data loss under asynchronous replication, where a primary can fail before its committed
//! writes reach a backup.

use edgelag_base::{Duration, Time};
use edgelag_sim::Record;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{CaseResult, agrees, agrees_within, first_history, load, run};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// Builds a scenario where primary `a` replicates each write to backup `b` after `lag`.
fn primary_and_backup(lag: &str) -> ScenarioText {
    let policy = format!("primary-backup = {{ primary = 'a', lag = '{lag}' }}");
    scenario()
        .seed(17)
        .replicas("a b", &policy)
        .with("timeout = '100ms'")
}

/// A fault that takes down the primary's location at 2 s and destroys its disk.
const SITE_DOWN: &str = "what.site-down = { at = 'a', disk = 'lost' }, start = '2s', for = '500ms'";
const REPLICA_DOWN: &str =
    "what.replica-down = { at = 'a', disk = 'lost' }, start = '2s', for = '500ms'";

fn at_millis(millis: u64) -> Time {
    Time::ZERO + Duration::from_millis(millis)
}

/// Runs the first trial and returns its operation records.
fn first_trial_records(text: &ScenarioText) -> Vec<Record> {
    let history = first_history(&load(&text.text()).cases[0]);
    history.records
}

#[track_caller]
fn assert_mean_lost_writes(result: &CaseResult, expected: f64) {
    let lost = result.ratio(|counters| (counters.lost_writes as f64, 1));
    agrees_within(0.02, "lost writes", lost, expected, 0.0);
}

/// With Poisson writes at rate λ and a constant replication lag L, an average of λL = 2,000
/// committed writes exist only on the primary (Little's law). They all count as lost, even though
/// all ten keys are later overwritten.
#[test]
#[ignore = "slow"]
fn disk_loss_drops_unreplicated_writes() {
    let text = primary_and_backup("1s")
        .times("0s", "4s")
        .keys("count = 10")
        .writers("w", "2000/s");
    let site_down = run(&text.clone().table("fault.disk", SITE_DOWN).text());
    assert_mean_lost_writes(&site_down, 2000.0);

    // Failing just the replica loses as many writes as failing its whole location.
    let replica_down = run(&text.table("fault.outage", REPLICA_DOWN).text());
    let site_down_losses: Vec<_> = site_down
        .per_trial(|counters| counters.lost_writes)
        .collect();
    let replica_down_losses: Vec<_> = replica_down
        .per_trial(|counters| counters.lost_writes)
        .collect();
    assert_eq!(site_down_losses, replica_down_losses);
}

/// Checks that promoting the backup 500 ms after the primary fails loses 1 s of unreplicated
/// writes. New writes fail for only 400 ms, because those within one 100 ms timeout of the
/// promotion succeed on the new primary.
#[test]
fn failover_drops_unreplicated_writes() {
    let policy = "primary-backup = { primary = 'a', lag = '1s', promote_after = '500ms' }";
    let text = scenario()
        .seed(17)
        .times("0s", "4s")
        .keys("count = 10")
        .replicas("a b", policy)
        .with("timeout = '100ms'")
        .table(
            "fault.outage",
            "what.replica-down.at = 'a', start = '2s', for = '2s', detection_time = '500ms'",
        )
        .writers("w", "2000/s");

    let result = run(&text.text());
    assert_mean_lost_writes(&result, 2000.0);
    let availability = result.availability("write");
    agrees("answered", availability, 1.0 - 0.4 / 4.0);
}

/// Replication stalls while the primary is down from 2 s to 5 s, so the backup stays on one
/// version. The primary keeps its last second of unsent writes and ships them on restart.
#[test]
fn unsent_writes_replicate_after_primary_restarts() {
    let outage = "what.replica-down.at = 'a', start = '2s', for = '3s'";
    let text = primary_and_backup("1s")
        .times("0s", "8s")
        .keys("count = 1")
        .table("fault.outage", outage)
        .writers("w", "50/s")
        .readers("b", "100/s");
    let records = first_trial_records(&text);
    let versions = |from, until| -> Vec<_> {
        records
            .iter()
            .filter(|read| !read.is_write() && read.started_at > from && read.ended_at() < until)
            .map(|read| read.version().number())
            .collect()
    };

    let during_outage = versions(at_millis(2_200), at_millis(5_000));
    let after_restart = versions(at_millis(5_200), at_millis(5_600));
    assert!(during_outage.len() > 200, "{during_outage:?}");
    assert!(
        during_outage
            .iter()
            .all(|&version| version == during_outage[0]),
        "{during_outage:?}"
    );
    assert!(!after_restart.is_empty(), "{after_restart:?}");
    assert!(
        after_restart
            .iter()
            .all(|&version| version > during_outage[0] + 20),
        "{after_restart:?}"
    );
}

/// The lag outlasts the trial, so the backup never receives a write. The oracle blames stale reads
/// on replication lag until the primary loses its disk, and on lost writes afterward.
#[test]
fn stale_reads_after_disk_loss_are_attributed_to_lost_writes() {
    let text = primary_and_backup("1h")
        .times("0s", "4s")
        .table("fault.outage", REPLICA_DOWN)
        .writers("w", "20/s")
        .readers("b", "50/s");

    let mut before = 0;
    let mut after = 0;
    for read in first_trial_records(&text) {
        let Some(cause) = read.cause() else {
            continue;
        };
        if read.ended_at() <= at_millis(2_000) {
            assert_eq!(cause, Cause::ReplicaBehind);
            before += 1;
        } else {
            assert_eq!(cause, Cause::LostWrite);
            after += 1;
        }
    }
    assert!(before > 50 && after > 50, "{before} {after}");
}
