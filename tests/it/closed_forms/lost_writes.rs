//! Writes that are lost when a primary with asynchronous backups loses its disk.

use edgelag_core::base::{Span, Time};
use edgelag_core::truth::Cause;
use edgelag_world::record_trial;

use crate::lab::{agrees, agrees_within, load, run};
use crate::scenario_text::{ScenarioText, scenario};

/// A primary that sends each write to its backup after `lag`.
fn primary_and_backup(lag: &str) -> ScenarioText {
    let policy = format!("primary-backup = {{ primary = 'a', lag = '{lag}' }}");
    scenario()
        .seed(17)
        .replicas("a b", &policy)
        .with("timeout = '100ms'")
}

/// The primary's disk is destroyed at 2 s.
const SITE_DOWN: &str = "what.site-down = { at = 'a', disk = 'lost' }, at = '2s', for = '500ms'";
const OUTAGE: &str = "outages = [{ replicas = ['a'], at = '2s', for = '500ms', disk = 'lost' }]";

/// With a constant lag L and Poisson writes of rate λ, λL writes have committed but not left the
/// primary. Here these are 2000, although later writes overwrite all ten keys.
#[test]
fn a_failover_loses_the_writes_of_the_lag() {
    let text = primary_and_backup("1s")
        .times("0s", "4s")
        .keys("count = 10")
        .writers("w", "2000/s");
    let by_site = run(&text.clone().table("fault.disk", SITE_DOWN).text());
    let lost = by_site.ratio(|tally| (tally.lost_writes as f64, 1));
    agrees_within(0.02, "lost writes", lost, 2000.0, 0.0);
    // The server alone may fail, too.
    let by_outage = run(&text.with(OUTAGE).text());
    let counts =
        |found: &crate::lab::Finding| found.each(|tally| tally.lost_writes).collect::<Vec<_>>();
    assert_eq!(counts(&by_site), counts(&by_outage));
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
        .with("timeout = '100ms', outages = [{ replicas = ['a'], at = '2s', for = '2s' }]")
        .writers("w", "2000/s");

    let found = run(&text.text());
    agrees_within(
        0.02,
        "lost writes",
        found.ratio(|tally| (tally.lost_writes as f64, 1)),
        2000.0,
        0.0,
    );
    agrees(
        "answered",
        found.write("availability", "rate"),
        1.0 - 0.4 / 4.0,
    );
}

/// A primary that is down sends nothing. So its backup has the same version from 2 s on, until the
/// primary is up again at 5 s and sends the writes of the last second, which it has kept.
#[test]
fn writes_that_were_not_sent_wait_until_their_replica_is_up() {
    let outage = "outages = [{ replicas = ['a'], at = '2s', for = '3s' }]";
    let text = primary_and_backup("1s")
        .times("0s", "8s")
        .keys("count = 1")
        .with(outage);
    let text = text.writers("w", "50/s").readers("b", "100/s").text();
    let (_, history) = record_trial(&load(&text).cases[0], 0).expect("nothing waits");
    let at = |millis: u64| Time::ZERO + Span::from_nanos(millis * 1_000_000);
    let versions = |from, until| {
        let reads = history
            .records
            .iter()
            .filter(|read| !read.writes() && read.begun > from && read.ended < until);
        reads.map(|read| read.version.number()).collect::<Vec<_>>()
    };

    let meanwhile = versions(at(2_200), at(5_000));
    let later = versions(at(5_200), at(5_600));
    assert!(
        meanwhile.len() > 200 && meanwhile.iter().all(|&version| version == meanwhile[0]),
        "{meanwhile:?}"
    );
    assert!(
        !later.is_empty() && later.iter().all(|&version| version > meanwhile[0] + 20),
        "{later:?}"
    );
}

/// No write reaches the backup within the trial. So its reads are stale because it is behind, until
/// the disk with the writes is destroyed.
#[test]
fn reads_that_miss_a_lost_write_have_their_own_cause() {
    let text = primary_and_backup("1h").times("0s", "4s").with(OUTAGE);
    let text = text.writers("w", "20/s").readers("b", "50/s").text();
    let (_, history) = record_trial(&load(&text).cases[0], 0).expect("nothing waits");
    let destroyed = Time::ZERO + Span::from_nanos(2_000_000_000);
    let causes = |is_later: bool| {
        let reads = history
            .records
            .iter()
            .filter(|read| (read.ended > destroyed) == is_later);
        reads.filter_map(|read| read.cause).collect::<Vec<_>>()
    };

    let before = causes(false);
    let after = causes(true);
    assert!(
        before.len() > 50 && after.len() > 50,
        "{} {}",
        before.len(),
        after.len()
    );
    assert!(
        before.iter().all(|&cause| cause == Cause::ReplicaBehind),
        "{before:?}"
    );
    assert!(
        after.iter().all(|&cause| cause == Cause::LostWrite),
        "{after:?}"
    );
}
