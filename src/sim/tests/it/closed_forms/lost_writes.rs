//! Writes that are lost when a primary with asynchronous backups loses its disk.

use edgelag_base::{Duration, Time};
use edgelag_sim::Record;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{Finding, agrees, agrees_within, first_history, load, run};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// A primary that sends each write to its backup after `lag`.
fn primary_and_backup(lag: &str) -> ScenarioText {
    let policy = format!("primary-backup = {{ primary = 'a', lag = '{lag}' }}");
    scenario()
        .seed(17)
        .replicas("a b", &policy)
        .with("timeout = '100ms'")
}

/// The primary's disk is destroyed at 2 s.
const SITE_DOWN: &str = "what.site-down = { at = 'a', disk = 'lost' }, start = '2s', for = '500ms'";
const OUTAGE: &str = "what.replica-down = { at = 'a', disk = 'lost' }, start = '2s', for = '500ms'";

fn at(millis: u64) -> Time {
    Time::ZERO + Duration::from_millis(millis)
}

/// The operations of the first trial.
fn records(text: &ScenarioText) -> Vec<Record> {
    let history = first_history(&load(&text.text()).cases[0]);
    history.records
}

#[track_caller]
fn assert_mean_lost_writes(found: &Finding, expected: f64) {
    let lost = found.ratio(|tally| (tally.lost_writes as f64, 1));
    agrees_within(0.02, "lost writes", lost, expected, 0.0);
}

/// With a constant lag L and Poisson writes of rate λ, λL writes have committed but not left the
/// primary. Here these are 2000, although later writes overwrite all ten keys.
#[test]
#[ignore = "slow"]
fn a_failover_loses_the_writes_of_the_lag() {
    let text = primary_and_backup("1s")
        .times("0s", "4s")
        .keys("count = 10")
        .writers("w", "2000/s");
    let by_site = run(&text.clone().table("fault.disk", SITE_DOWN).text());
    assert_mean_lost_writes(&by_site, 2000.0);

    // The server alone may fail, too.
    let by_outage = run(&text.table("fault.outage", OUTAGE).text());
    let of_site: Vec<_> = by_site.each(|tally| tally.lost_writes).collect();
    let of_outage: Vec<_> = by_outage.each(|tally| tally.lost_writes).collect();
    assert_eq!(of_site, of_outage);
}

/// The primary is down from 2 s on, and its backup is promoted after 500 ms. The writes of the lag
/// of 1 s are lost, as above. Writes fail until 100 ms before the promotion, their timeout, and
/// then succeed at the new primary.
#[test]
fn a_promoted_backup_lacks_the_writes_of_the_lag() {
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

    let found = run(&text.text());
    assert_mean_lost_writes(&found, 2000.0);
    let answered = found.availability("write");
    agrees("answered", answered, 1.0 - 0.4 / 4.0);
}

/// A primary that is down sends nothing. So its backup has the same version from 2 s on, until the
/// primary is up again at 5 s and sends the writes of the last second, which it has kept.
#[test]
fn writes_that_were_not_sent_wait_until_their_replica_is_up() {
    let outage = "what.replica-down.at = 'a', start = '2s', for = '3s'";
    let text = primary_and_backup("1s")
        .times("0s", "8s")
        .keys("count = 1")
        .table("fault.outage", outage)
        .writers("w", "50/s")
        .readers("b", "100/s");
    let records = records(&text);
    let versions = |from, until| -> Vec<_> {
        records
            .iter()
            .filter(|read| !read.writes() && read.begun > from && read.ended() < until)
            .map(|read| read.version().number())
            .collect()
    };

    let meanwhile = versions(at(2_200), at(5_000));
    let later = versions(at(5_200), at(5_600));
    assert!(meanwhile.len() > 200, "{meanwhile:?}");
    assert!(
        meanwhile.iter().all(|&version| version == meanwhile[0]),
        "{meanwhile:?}"
    );
    assert!(!later.is_empty(), "{later:?}");
    assert!(
        later.iter().all(|&version| version > meanwhile[0] + 20),
        "{later:?}"
    );
}

/// No write reaches the backup within the trial. So its reads are stale because it is behind, until
/// the disk with the writes is destroyed.
#[test]
fn reads_that_miss_a_lost_write_have_their_own_cause() {
    let text = primary_and_backup("1h")
        .times("0s", "4s")
        .table("fault.outage", OUTAGE)
        .writers("w", "20/s")
        .readers("b", "50/s");

    let mut before = 0;
    let mut after = 0;
    for read in records(&text) {
        let Some(cause) = read.cause() else {
            continue;
        };
        if read.ended() <= at(2_000) {
            assert_eq!(cause, Cause::ReplicaBehind);
            before += 1;
        } else {
            assert_eq!(cause, Cause::LostWrite);
            after += 1;
        }
    }
    assert!(before > 50 && after > 50, "{before} {after}");
}
