//! Cross-checks user-facing metrics by recomputing them from the trial history.

use edgelag_base::Duration;
use edgelag_sim::oracle::Guarantee;
use edgelag_sim::{History, OpStatus, Record};
use edgelag_test_support::lab::{first_history, load, run};

/// A scenario with missing keys, editors who read back their writes in Singapore, and a 20 s outage
/// during which most writes time out.
const USERS: &str = r#"
    seed = 3
    trials = 1
    warmup = "2s"
    duration = "202s"
    [locations]
    edges = ["FRA", "SIN"]
    [network]
    rtt.constant = "80ms"
    [namespace.kv]
    keys = { count = 200, existing = 0.7, popularity.zipf = 0.9 }
    replicas = ["FRA", "IAD", "SIN"]
    replication.quorum = { r = 1, w = 2 }
    cache.edge = { ttl = "5s" }
    timeout = "200ms"
    [fault.outage]
    what.replica-down.at = ["IAD", "SIN"]
    start = "50s"
    for = "20s"
    [client.users]
    at = "edges"
    per_location = true
    namespace = "kv"
    arrivals.poisson = "34/s"
    mix = { read = 0.8, delete = 0.05 }
    sessions = { users = 5, route_change = 0.2 }
    [client.editors]
    at = "edges"
    per_location = true
    arrivals.poisson = "6/s"
    steps = [
        { write = "kv", session = "user" },
        { read = "kv", session = "user", at = "SIN", after = "1s" },
    ]
    sessions = { users = 5, route_change = 0.2 }
    "#;

fn is_done(record: &Record) -> bool {
    record.status() == OpStatus::Done
}

fn fraction(records: &[&Record], predicate: impl Fn(&Record) -> bool) -> f64 {
    records.iter().filter(|record| predicate(record)).count() as f64 / records.len() as f64
}

fn history() -> History {
    first_history(&load(USERS).cases[0])
}

#[test]
fn not_found_rate_matches_history() {
    let result = run(USERS);
    let history = history();
    let reads: Vec<&Record> = history
        .records
        .iter()
        .filter(|record| record.measured && !record.is_write() && is_done(record))
        .collect();

    let not_found = fraction(&reads, |record| record.version().is_absent());
    assert_eq!(result.read("not_found", "rate").value, not_found);
    assert!(not_found > 0.1, "{not_found}");
}

/// Checks the read-back metrics against the history. Each user reads back a write exactly 1 s after
/// it completes.
#[test]
fn read_backs_match_history() {
    let result = run(USERS);
    let history = history();
    let delay = Duration::from_secs(1);

    let case = &load(USERS).cases[0];
    let is_editor = |record: &Record| {
        case.client_groups[record.client.client_group]
            .step
            .is_some()
    };

    let mut flows = 0;
    let mut stale = 0;
    for write in &history.records {
        if !write.is_write() || !write.measured || !is_editor(write) {
            continue;
        }
        flows += 1;

        let read_back = history.records.iter().find(|read| {
            is_done(write)
                && read.client == write.client
                && read.key == write.key
                && read.started_at == write.ended_at() + delay
        });
        if let Some(read) = read_back.filter(|read| is_done(read)) {
            stale += u32::from(read.version() < write.version());
        }
    }

    let expected = f64::from(stale) / f64::from(flows);
    assert_eq!(result.missed_own_writes().value, expected);
    assert!(stale > 100, "{stale}");
    assert!(result.read("staleness", "max").value >= delay.as_secs_f64());
}

#[test]
fn monotonic_read_violations_match_history() {
    let history = history();
    let mut expected = 0;
    for (record, violations) in history.records.iter().zip(history.violations()) {
        if record.measured && is_done(record) && violations.contains(Guarantee::MonotonicReads) {
            expected += 1;
        }
    }
    let actual: u64 = run(USERS)
        .per_trial(|counters| {
            counters.all.sessions.reads.violated[Guarantee::MonotonicReads as usize]
        })
        .sum();
    assert_eq!(actual, expected);
}

/// A single replica receives one write per second for 100 s, each to a different key. Losing the
/// disk at 50 s destroys the first 50 writes, and the 1 s outage fails one more. That makes 50 lost
/// writes out of 99 commits.
#[test]
fn disk_loss_loses_committed_writes() {
    let result = run(r#"
        seed = 1
        trials = 2
        start = "cold"
        warmup = "0s"
        duration = "100s"
        locations.own = { here = {} }
        network.rtt.constant = "0s"
        [namespace.store]
        keys.count = 1_000_000
        replicas = ["here"]
        replication.single = {}
        timeout = "100ms"
        visibility = { delays = [], writes = 0 }
        [client.writers]
        at = "here"
        namespace = "store"
        arrivals.every = "1s"
        mix = { write = 1 }
        [fault.disk]
        what.site-down = { at = "here", disk = "lost" }
        start = "50s"
        for = "1s"
        "#);
    let lost = result.write("lost_writes", "rate");
    assert_eq!(lost.value, 50.0 / 99.0);
    assert_eq!(lost.n, 2 * 99);
}
