//! Tests how replicas catch up on the writes they missed during a fault.

use indoc::{formatdoc, indoc};

use edgelag_base::{Duration, Time};
use edgelag_scenario::{self as scenarios, Scenario};
use edgelag_test_support::cards;
use edgelag_test_support::lab::{first_history, load, load_with_file};
use edgelag_test_support::scenario_text::scenario;

/// A scenario template in which `FAULT` separates stores `a` and `b` from 5 s to 15 s. The trace
/// writes to `a` at 10 s and reads from `b` at 20 s.
const TEMPLATE: &str = r#"
    trials = 1
    duration = "30s"
    locations.own = { a = {}, b = {} }
    network.rtt.constant = "10ms"
    [namespace.kv]
    keys.count = 1
    replicas = ["a", "b"]
    replication.stores = { ack = "first", read = "nearest" }
    [client.c]
    at = ["a", "b"]
    namespace = "kv"
    trace = { file = "trace.csv", start = "0" }
    [fault.f]
    what = FAULT
    start = "5s"
    for = "10s"
"#;
const TRACE: &str = "time,key,op,location\n10,x,set,a\n20,x,get,b\n";
const FAULTS: [&str; 3] = [
    "{ site-down.at = 'b' }",
    "{ partition.at = 'b' }",
    "{ link-down = { to = 'b' } }",
];

fn load_with_fault(fault: &str) -> Scenario {
    load_with_file(&TEMPLATE.replace("FAULT", fault), TRACE)
}

/// Runs the first trial and returns how many versions behind its first read is.
fn versions_behind(scenario: &Scenario) -> u32 {
    let history = first_history(&scenario.cases[0]);
    let read = history.records.iter().find(|record| !record.is_write());
    read.expect("there is a read").versions_behind()
}

/// Store `b` requests its missed writes at 15 s and should receive them within 50 ms, so the read
/// at 20 s must be fresh.
#[test]
fn recovered_store_catches_up() {
    for fault in FAULTS {
        let scenario = load_with_fault(fault);
        assert_eq!(versions_behind(&scenario), 0, "{fault}");
        let warnings = scenario.warnings().join("\n");
        assert!(!warnings.contains("stale after it"), "{fault}");
    }
}

/// Returns whether a scenario with these `quorum` and `site-down` settings warns that reads stay
/// stale after the fault.
fn warns_about_gap(quorum: &str, fault: &str) -> bool {
    let text = formatdoc! {"
        trials = 2
        duration = '9s'
        [namespace.kv]
        keys.count = 1
        replicas = ['FRA', 'IAD', 'SIN']
        replication.quorum = {{ {quorum} }}
        cache.edge.ttl = '1s'
        [client.c]
        at = 'FRA'
        namespace = 'kv'
        arrivals.poisson = '9/s'
        [fault.f]
        start = '1s'
        for = '1s'
        what.site-down = {{ {fault} }}
    "};
    load(&text)
        .warnings()
        .iter()
        .any(|warning| warning.contains("reads stay stale after it"))
}

/// Without a repair mechanism, missed writes cause lasting stale reads unless read and write
/// quorums overlap. Cache and clock faults need no warning, because replicas still receive every
/// write.
#[test]
fn partial_quorum_without_repair_warns() {
    assert!(warns_about_gap("r = 1, w = 2", "at = 'FRA'"));
    assert!(!warns_about_gap("r = 2, w = 2", "at = 'FRA'"));
    assert!(!warns_about_gap("r = 1, w = 2, hints = {}", "at = 'FRA'"));
    assert!(!warns_about_gap(
        "r = 1, w = 2",
        "at = 'FRA', caches_only = true"
    ));
}

/// Returns the start times, in milliseconds, of reads that miss more than the writes in flight.
fn outdated_read_times(policy: &str, serves: bool) -> Vec<u64> {
    let text = scenario()
        .trials(1)
        .times("0s", "25s")
        .network("rtt.constant = '200ms'")
        .replicas("a b c", policy)
        .table(
            "fault.outage",
            "what.replica-down.at = 'c', start = '10s', for = '10s', detection_time = '0s'",
        )
        .with(&format!(
            "catch_up = {{ rate = '1000/s', serves = {serves} }}"
        ))
        .clients("writer", "a", "arrivals.every = '10ms', mix.write = 1")
        .clients("reader", "c", "arrivals.every = '9ms'");
    let history = first_history(&load(&text.text()).cases[0]);

    let reads = history.records.iter().filter(|record| !record.is_write());
    reads
        .filter(|read| read.versions_behind() > 21)
        .map(|read| read.started_at.as_nanos() / 1_000_000)
        .collect()
}

/// A follower 100 ms from the leader is down from 10 s to 20 s, while one key takes 100 writes/s.
/// At 20.1 s, the leader learns of a 10.2 s backlog, or 1,020 writes. Replay at 1,000/s delivers
/// the last one 1.12 s later, and the lag returns to 100 ms (10 writes). Under primary-backup,
/// catching up takes another 0.8 s to open the connection, plus 80 ms for the extra backlog.
///
/// While catching up, the follower serves what it has so far, like a Redis replica, PostgreSQL hot
/// standby, or etcd member. With `serves = false`, other replicas take its reads.
#[test]
fn recovered_follower_serves_stale_data_until_caught_up() {
    for (policy, caught_up) in [
        (
            "consensus = { leader = 'a', reads = 'local' }",
            21_200..21_230,
        ),
        ("primary-backup = { primary = 'a' }", 22_080..22_110),
    ] {
        let times = outdated_read_times(policy, true);
        let [first, last] = [times[0], times[times.len() - 1]];
        assert!((20_000..20_010).contains(&first), "{policy}: {first}");
        assert!(caught_up.contains(&last), "{policy}: {last}");

        assert!(outdated_read_times(policy, false).is_empty(), "{policy}");
    }
}

/// A follower misses 1,000 writes in 10 s. Sending them and storing them overlap, so the slower of the
/// two sets the pace. The 100 new writes per second also take their turn at the server.
#[test]
fn missed_writes_are_stored_as_they_arrive() {
    for (rate, servers, seconds) in [
        ("200/s", "", 5.0),
        ("200/s", ", concurrency = 1, service.write = '2ms'", 5.0),
        ("1000/s", ", concurrency = 1, service.write = '5ms'", 5.5),
    ] {
        let text = scenario()
            .trials(1)
            .times("0s", "35s")
            .network("rtt.constant = '1ms'")
            .replicas("a b", "primary-backup = { primary = 'a' }")
            .table(
                "fault.outage",
                "what.replica-down.at = 'b', start = '10s', for = '10s', detection_time = '0s'",
            )
            .with(&format!("catch_up.rate = '{rate}'{servers}"))
            .clients("writer", "a", "arrivals.every = '10ms', mix.write = 1")
            .clients("reader", "b", "arrivals.every = '50ms'");
        let history = first_history(&load(&text.text()).cases[0]);

        // By then, the follower has half of what it missed, and has missed 100 more each second.
        let halfway = Time::ZERO + Duration::from_secs_f64(20.0 + seconds / 2.0);
        let mut reads = history.records.iter().filter(|record| !record.is_write());
        let read = reads.find(|read| read.started_at >= halfway).unwrap();
        let behind = f64::from(read.versions_behind());
        let expected = 500.0 + 100.0 * seconds / 2.0;
        assert!(
            (behind - expected).abs() < 50.0,
            "{rate}{servers}: {behind}"
        );
    }
}

/// A follower misses 1,000 writes, and gets 100 per second from 20 s on. Whatever interrupts that from
/// 22 s to 32 s, it has only the first 200 when it can go on.
#[test]
fn transfer_makes_no_progress_while_interrupted() {
    for fault in [
        "replica-down.at = 'a'",
        "replica-down.at = 'b'",
        "partition.at = 'a'",
        "link-down = { from = 'a', to = 'b' }",
    ] {
        let text = scenario()
            .trials(1)
            .times("0s", "70s")
            .network("rtt.constant = '1ms'")
            .replicas("a b", "primary-backup = { primary = 'a' }")
            .table(
                "fault.outage",
                "what.replica-down.at = 'b', start = '10s', for = '10s'",
            )
            .table(
                "fault.second",
                &format!("what.{fault}, start = '22s', for = '10s', detection_time = '0s'"),
            )
            .with("catch_up.rate = '100/s'")
            .clients(
                "writer",
                "a",
                "arrivals.bursts = { at = ['10s'], for = '10s', rate = '100/s' }, mix.write = 1",
            )
            .clients("reader", "b", "arrivals.every = '100ms'");
        let history = first_history(&load(&text.text()).cases[0]);

        let behind_at = |seconds| {
            let time = Time::ZERO + Duration::from_secs(seconds);
            let mut reads = history.records.iter().filter(|record| !record.is_write());
            let read = reads.find(|read| read.started_at >= time).unwrap();
            read.versions_behind()
        };
        let done = behind_at(20) - behind_at(33);
        assert!((160..=310).contains(&done), "{fault}: {done}");
        assert_eq!(behind_at(69), 0, "{fault}");
    }
}

/// Writes are uniform, so it can't matter which keys the readers prefer. The follower is behind on 63%
/// of the keys, and takes 31 s to receive them. On average, half of them are still missing.
#[test]
fn popular_keys_do_not_catch_up_first() {
    let text = indoc! {"
        duration = '62s'
        warmup = '0s'
        trials = 1
        fault.outage = { what.replica-down.at = 'FRA', start = '10s', for = '20s' }
        client.reader = { at = 'FRA', reads = '100/s' }
        [client.writer]
        at = 'IAD'
        arrivals.bursts = { at = ['10s'], for = '20s', rate = '250/s' }
        mix.write = 1
        write_keys.popularity = 'uniform'
        [namespace.kv]
        keys = { count = 5000, popularity.zipf = 0.7 }
        replicas = ['IAD', 'FRA']
        replication.multi-primary.fan_out = 'log'
        catch_up.rate = '100/s'
    "};
    let history = first_history(&load(text).cases[0]);

    let recovered_at = Time::ZERO + Duration::from_secs(31);
    let reads = history.records.iter().filter(|record| !record.is_write());
    let reads: Vec<_> = reads
        .filter(|read| read.started_at > recovered_at)
        .collect();
    let stale = reads.iter().filter(|read| read.versions_behind() > 0);
    let rate = stale.count() as f64 / reads.len() as f64;
    assert!((0.26..0.36).contains(&rate), "{rate}");
}

/// Presets model real systems, which repair missed writes, so none may stay stale after an outage.
#[test]
fn every_preset_heals() {
    for preset in scenarios::presets() {
        let policy = &load(&cards::workload(preset.name)).cases[0].namespaces[0].policy;
        assert!(!policy.stays_stale_after_faults(), "{}", preset.name);
    }
}
