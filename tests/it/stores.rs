//! Which reads are stale, and the causes and stories that edgelag gives.

use std::collections::BTreeMap;

use indoc::{formatdoc, indoc};

use edgelag_model::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_sim::counters::NamespaceCounters;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{History, record_trial};
use edgelag_test_support::exported_history::{self, HistoryRow};
use edgelag_test_support::generator::{Feature, READS_AND_WRITES, Scenarios};
use edgelag_test_support::lab::{
    agrees_within, count_stale, first_history, load, reads, run, trial,
};

use crate::edgelag::TestDir;
use crate::why::fixes::Fixes;

/// The output of a command for a scenario, on one line.
#[track_caller]
fn run_command(text: &str, command: &str, options: &str) -> String {
    let dir = TestDir::empty().file("s.toml", text);
    let output = dir.edgelag(&format!("{command} s.toml {options}")).run();
    let stdout = output.exits(0).stdout();
    stdout.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_contains(text: &str, needle: &str) {
    assert!(text.contains(needle), "no `{needle}` in: {text}");
}

fn stale_reads(counters: &NamespaceCounters) -> u64 {
    let (_, stale) = count_stale(counters);
    stale
}

fn cause_count(counters: &NamespaceCounters, cause: Cause) -> u64 {
    counters.all.causes[cause as usize]
}

/// A strict quorum of three nodes, each of which writes once a second to one of ten keys.
fn clock_skew_scenario(error: &str) -> String {
    formatdoc! {"
        trials = 20
        duration = '600s'
        network.rtt.constant = '1ms'
        locations.own = {{ n1 = {{}}, n2 = {{}}, n3 = {{}} }}
        [namespace.db]
        keys.count = 10
        replicas = ['n1', 'n2', 'n3']
        replication.quorum = {{ r = 2, w = 2 }}
        conflicts.clock.skew.normal = '0ms'
        [client.app]
        at = ['n1', 'n2', 'n3']
        per_location = true
        arrivals.poisson = '1/s'
        steps = [
            {{ write = 'db', session = 'app' }},
            {{ read = 'db', session = 'app', at = 'n2', after = '10ms' }},
        ]
        sessions.users = 1
        [fault.f]
        what.clock = {{ at = 'n1', {error} }}
        start = '0s'
        for = '600s'
    "}
}

/// If the clock of n1 is 2 s ahead, a write of the two other nodes is discarded if n1 has written
/// its key in the last 2 s: 2/3 (1 − e^−0.2) = 12.1%. If it is 3 s behind, a write of n1 is
/// discarded if another node has done so in 3 s: 1/3 (1 − e^−0.6) = 15.0%. As many read-backs miss
/// their write. The first seconds have fewer predecessors, and another write may come within the
/// 10 ms: together less than 0.001. Of 36,000 writes, four standard errors are 8% of the share.
#[test]
#[ignore = "slow"]
fn clock_skew_write_loss_matches_closed_form() {
    for (error, expected) in [("ahead = '2s'", 0.120_846), ("behind = '3s'", 0.150_396)] {
        let results = run(&clock_skew_scenario(error));

        for (label, rate) in [
            ("lost", results.write("lost_writes", "rate")),
            ("superseded", results.write("superseded_writes", "rate")),
            ("read-backs", results.missed_own_writes()),
            (
                "own writes",
                results.read("read_your_writes_violations", "rate"),
            ),
            ("stale", results.read("stale_rate", "rate")),
        ] {
            agrees_within(0.08, label, rate, expected, 0.001);
        }
        let mut other_cause_counts = results
            .per_trial(|counters| stale_reads(counters) - cause_count(counters, Cause::WrongClock));
        assert!(other_cause_counts.all(|count| count == 0));
    }
}

#[test]
fn summary_leads_with_writes_lost_to_clock_skew() {
    let summary = run_command(&clock_skew_scenario("ahead = '2s'"), "run", "--trials 5");
    // That's 12% of the 1,800 writes in a trial, and the losses go on until its end.
    assert_contains(&summary, "Summary ≥220 acknowledged writes are lost");
    assert_contains(&summary, "clock skew");
}

/// With right clocks and round trips of 200 ms, many writes overlap, and one of them wins.
#[test]
fn concurrent_writes_are_not_lost() {
    let text = clock_skew_scenario("ahead = '20ms'")
        .replace("'1ms'", "'200ms'")
        .replace("count = 10", "count = 1");
    let counters = &trial(&text).namespaces[0];

    assert!(counters.commits > 1_500);
    assert_eq!(counters.lost_writes, 0);
    assert_eq!(stale_reads(counters), 0);
}

/// The writes of an exported history that began after one with a later time stamp had committed.
fn superseded_writes(writes: &[&HistoryRow]) -> Vec<HistoryRow> {
    let mut superseded = Vec::new();
    for &write in writes {
        let is_superseded = writes
            .iter()
            .any(|other| other.end < Some(write.start) && other.version > write.version);
        if is_superseded {
            superseded.push(write.clone());
        }
    }
    superseded
}

/// Counts in the exported history, by the definitions. A read is surely stale if a write began
/// after the commit of its version, and had committed when the read began.
#[test]
#[ignore = "slow"]
fn lost_writes_match_exported_history() {
    let scenarios = Scenarios::any_policy()
        .mixes(&[READS_AND_WRITES])
        .never(Feature::Bounds)
        .allow(&[Feature::Caches, Feature::Sessions]);

    let mut discarded = 0;
    let mut missed_in_real_time = 0;
    scenarios.check(80, |sample| {
        let rule = sample.pick(&["clock", "hybrid-clock"]);
        let sample = sample
            .with(&format!(
                "namespace.kv.conflicts.{rule}.skew.uniform = '1s'"
            ))
            .with("warmup = '0s', start = 'cold'");

        // Every write in the history must be measured.
        let mut case = sample.case().clone();
        case.namespaces[0].cooldown = edgelag_base::Duration::ZERO;
        let (result, history) = record_trial(&case, 0).expect("nothing waits");
        let all_rows = exported_rows(&case, &history, WriteEnd::Commit);

        let mut writes: BTreeMap<&str, Vec<&HistoryRow>> = BTreeMap::new();
        for write in all_rows.iter().filter(|row| row.ok && !row.is_read()) {
            writes.entry(&write.key).or_default().push(write);
        }
        let lost: usize = writes
            .values()
            .map(|key_writes| superseded_writes(key_writes).len())
            .sum();
        assert_eq!(result.namespaces[0].lost_writes, lost as u64);
        discarded += lost;

        for read in all_rows.iter().filter(|row| row.ok && row.is_read()) {
            let key_writes = writes.get(read.key.as_str()).map_or(&[][..], Vec::as_slice);
            let Some(returned_write) = key_writes
                .iter()
                .find(|write| write.version == read.version)
            else {
                continue;
            };
            let missed_writes: Vec<_> = key_writes
                .iter()
                .filter(|write| {
                    returned_write.end < Some(write.start) && write.end <= Some(read.start)
                })
                .collect();

            assert!(read.behind >= Some(missed_writes.len() as u64), "{read:?}");
            missed_in_real_time += usize::from(
                missed_writes
                    .iter()
                    .any(|write| write.version < read.version),
            );
        }
    });

    assert!(
        discarded > 50 && missed_in_real_time > 50,
        "{discarded} {missed_in_real_time}"
    );
}

/// All nodes have each write after 1 ms, so a hybrid clock has seen nearly every stamp.
#[test]
fn hybrid_clock_fixes_clock_skew() {
    let fixes = Fixes::with_options(
        &clock_skew_scenario("ahead = '2s'"),
        "--trials 4 --namespace db",
    );

    assert_eq!(fixes.json["reads"][0]["cause"], "wrong_clock");
    assert_contains(
        &fixes.json["reads"][0].to_string(),
        "a wrong clock gave the old value a later timestamp",
    );
    fixes.assert_best("hybrid clocks");
    assert!(fixes.ratio_to_baseline("hybrid clocks", "lost_writes") < 0.01);
}

fn snapshot_read_scenario(age: &str, rtt: &str) -> String {
    formatdoc! {"
        trials = 20
        warmup = '20s'
        duration = '120s'
        network.rtt.constant = '{rtt}'
        locations.own = {{ a = {{}}, b = {{}}, c = {{}} }}
        [namespace.db]
        keys.count = 100
        replicas = ['a', 'b', 'c']
        replication.consensus = {{ leader = 'a', reads.past = '{age}' }}
        [client.app]
        at = 'b'
        namespace = 'db'
        arrivals.poisson = '50/s'
        mix = {{ write = 0.1, read = 0.9 }}
    "}
}

/// A key gets 0.05 writes a second, so 1 − e^−0.5 = 39.3% of the reads of 10 s ago are stale. None
/// is stale because of its replica: even one that is further behind waits for that state.
#[test]
fn snapshot_reads_are_distinct_cause() {
    let results = run(&snapshot_read_scenario("10s", "10ms"));
    let rate =
        results.fraction(|counters| (cause_count(counters, Cause::PastRead), reads(counters)));
    agrees_within(0.04, "reads of the past", rate, 0.393_469, 0.001);

    for (age, rtt) in [("10s", "10ms"), ("500ms", "400ms")] {
        let counters = &trial(&snapshot_read_scenario(age, rtt)).namespaces[0];
        assert!(stale_reads(counters) > 0);
        assert_eq!(
            cause_count(counters, Cause::PastRead),
            stale_reads(counters)
        );
    }
}

#[test]
fn disabling_snapshot_reads_fixes_staleness() {
    let text = snapshot_read_scenario("10s", "10ms");
    assert_contains(
        &run_command(&text, "run", "--trials 3"),
        "are stale (snapshot reads)",
    );

    let fixes = Fixes::with_options(&text, "--trials 4");
    assert_contains(
        &fixes.json["reads"][0].to_string(),
        "reads use an old snapshot",
    );
    assert!(fixes.ratio_to_baseline("no historical reads", "stale_rate") == 0.0);
}

/// Changes take up to 2 s, and an older one that arrives later replaces a newer one.
const OVERWRITING: &str = indoc! {"
    trials = 3
    warmup = '20s'
    duration = '320s'
    network.rtt.constant = '1ms'
    locations.own.a = {}
    [namespace.ledger]
    keys.count = 20
    replicas = ['a']
    replication.single = {}
    [namespace.search]
    keys.count = 20
    replicas = ['a']
    replication.single = {}
    source.namespace = 'ledger'
    source.lag.uniform = { min = '0s', max = '2s' }
    source.unordered = true
    source.overwrites = true
    [client.writers]
    at = 'a'
    namespace = 'ledger'
    arrivals.poisson = '2/s'
    mix = { write = 1 }
    [client.readers]
    at = 'a'
    namespace = 'search'
    arrivals.poisson = '50/s'
"};

/// Every change has arrived 2 s after its commit. So a read that is overdue for longer has hit an
/// overwritten value, and none does if versions are compared.
#[test]
fn out_of_order_overwrite_is_distinct_cause() {
    for (overwrites, expect_overwrites) in
        [("overwrites = true", true), ("overwrites = false", false)]
    {
        let scenario = load(&OVERWRITING.replace("overwrites = true", overwrites));
        let history = first_history(&scenario.cases[0]);
        let all_rows = exported_rows(&scenario.cases[0], &history, WriteEnd::Commit);

        let mut overwritten = 0;
        for (row, record) in all_rows.iter().zip(&history.records) {
            let is_overwritten = record.cause() == Some(Cause::Overwritten);
            assert!(
                is_overwritten || row.stale_by <= Some(2_000_000_000),
                "{row:?}"
            );
            overwritten += usize::from(is_overwritten);
        }
        assert_eq!(overwritten > 0, expect_overwrites);
    }
}

/// Changes arrive in the order of their commits, so none replaces a newer one. That holds although
/// the wrong clock of `a` gives many of them an earlier time stamp than their predecessors.
#[test]
fn in_order_change_with_older_timestamp_is_not_overwrite() {
    let text = indoc! {"
        trials = 1
        duration = '60s'
        network.rtt.constant = '1ms'
        locations.own = { a = {}, b = {} }
        [namespace.ledger]
        keys.count = 1
        replicas = ['a', 'b']
        replication.multi-primary = {}
        conflicts.clock.skew.normal = '0ms'
        [namespace.search]
        keys.count = 1
        replicas = ['a']
        replication.single = {}
        source = { namespace = 'ledger', lag = '80ms', overwrites = true }
        [client.writers]
        at = ['a', 'b']
        per_location = true
        namespace = 'ledger'
        arrivals.poisson = '2/s'
        mix = { write = 1 }
        [client.readers]
        at = 'a'
        namespace = 'search'
        arrivals.poisson = '50/s'
        [fault.clock]
        what.clock = { at = 'a', ahead = '2s' }
        start = '0s'
        for = '60s'
    "};
    let history = first_history(&load(text).cases[0]);

    let has_cause = |cause| {
        history
            .records
            .iter()
            .any(|read| read.cause() == Some(cause))
    };
    assert!(has_cause(Cause::ChangeStream) && !has_cause(Cause::Overwritten));
}

#[test]
#[ignore = "slow"]
fn version_check_fixes_out_of_order_overwrites() {
    let fixes = Fixes::with_options(OVERWRITING, "--trials 12 --count 2");

    assert_eq!(fixes.json["reads"][1]["cause"], "overwritten");
    assert_contains(
        &fixes.json["reads"][1].to_string(),
        "goes back to an older write",
    );
    fixes.assert_best("compare versions");
}

/// Backups lag by 2 s. The primary p fails at 30 s, and s takes its place at 40 s.
fn failover_scenario(replicas: &str) -> String {
    formatdoc! {"
        trials = 2
        duration = '100s'
        network.rtt.constant = '2ms'
        locations.own = {{ p = {{}}, s = {{}}, t = {{}} }}
        [namespace.db]
        keys.count = 200
        replicas = {replicas}
        replication.primary-backup.primary = 'p'
        replication.primary-backup.fan_out = 'log'
        replication.primary-backup.lag = '2s'
        replication.primary-backup.promote_after = '10s'
        [fault.outage]
        what.replica-down.at = 'p'
        start = '30s'
        for = '30s'
        [client.app]
        at = ['p', 's', 't']
        per_location = true
        namespace = 'db'
        arrivals.poisson = '50/s'
        mix = {{ write = 0.05, read = 0.95 }}
    "}
}

/// The writes of the last 2 s before the outage are only at p, which drops them at the promotion.
#[test]
#[ignore = "slow"]
fn why_explains_write_lost_in_failover() {
    let text = failover_scenario("['p', 's', 't']");
    let narrative = run_command(&text, "why", "--at 89.876s --location p");
    for sentence in [
        "a failover loses the write",
        "533 ms Replica in p goes down",
        "10.5 s Replica in p drops the write after a failover",
        "10.5 s Replica in s becomes the primary",
    ] {
        assert_contains(&narrative, sentence);
    }
}

/// A write that a backup has acknowledged survives the promotion of the only backup. With two
/// backups and equal lags, both have it. But more writes fail, so the fix isn't called best.
#[test]
#[ignore = "slow"]
fn waiting_for_backup_fixes_lost_writes() {
    for replicas in ["['p', 's']", "['p', 's', 't']"] {
        let fixes = Fixes::with_options(&failover_scenario(replicas), "--trials 8");

        assert_eq!(fixes.get("wait for one backup")["is_best"], false);
        assert!(fixes.value("wait for one backup", "lost_writes") == 0.0);
    }
}

/// Users at a backup read their writes back after 100 ms.
fn read_back_scenario(policy: &str) -> String {
    formatdoc! {"
        duration = '60s'
        network.rtt.constant = '2ms'
        locations.own = {{ p = {{}}, s = {{}} }}
        [namespace.db]
        keys.count = 200
        replicas = ['p', 's']
        replication.primary-backup = {{ primary = 'p', {policy} }}
        [client.app]
        at = 's'
        namespace = 'db'
        reads = '45/s'
        [client.editors]
        at = 's'
        arrivals.poisson = '5/s'
        steps = [{{ write = 'db' }}, {{ read = 'db', after = '100ms' }}]
    "}
}

/// Each of them makes a read-back find its write. The time at the primary exceeds the lag of 0.8 s.
#[test]
fn evaluates_all_read_your_writes_fixes() {
    let fixes = Fixes::with_options(&read_back_scenario("lag = '800ms'"), "--trials 4");

    for name in [
        "session token",
        "after a write",
        "lag bounded to",
        "wait for one backup",
    ] {
        assert!(
            fixes.ratio_to_baseline(name, "flow_failures") < 0.01,
            "{name}"
        );
    }
}

/// The backup acknowledges a write on receipt, and applies it 0.8 s later.
#[test]
fn why_explains_replay_lag() {
    let policy = "mode = 'synchronous', fan_out = 'log', replay_lag = '800ms', \
                  read_from = 'random-backup'";
    let fixes = Fixes::with_options(&read_back_scenario(policy), "--namespace db --trials 4");

    let narrative = fixes.json["reads"][0].to_string();
    assert_contains(
        &narrative,
        "Replica in s logs the write without applying it",
    );
    assert!(fixes.value("wait until all replicas have applied", "stale_rate") == 0.0);
}

/// The primary p is cut off from 20 to 60 s, and replaced after 10 s. It loses all that it accepts
/// in these 40 s, or in 1 s if it is fenced by then.
#[test]
#[ignore = "slow"]
fn fencing_fixes_split_brain() {
    let outage = "[fault.outage]\nwhat.replica-down.at = 'p'\nstart = '30s'\nfor = '30s'";
    let text = failover_scenario("['p', 's', 't']")
        .replace(outage, "")
        .replace("replication.primary-backup.lag = '2s'", "")
        + indoc! {"
            [fault.cut]
            what.partition.at = 'p'
            start = '20s'
            for = '40s'
        "};

    let fixes = Fixes::with_options(&text, "--trials 8");
    assert_eq!(fixes.json["reads"][0]["cause"], "promotion");
    assert!(fixes.ratio_to_baseline("fence after 1 s", "lost_writes") < 0.1);

    let mut narratives = (55..59).map(|second| {
        run_command(
            &text,
            "why",
            &format!("--location s --at {second}s --trials 4"),
        )
    });
    assert!(narratives.any(|narrative| {
        narrative
            .split_once("s becomes the primary")
            .is_some_and(|(_, later)| later.contains("Writer in p writes"))
    }));
}

/// The rows of a history. Writes end with the response to their client or with their commit.
fn exported_rows(case: &Case, history: &History, write_end: WriteEnd) -> Vec<HistoryRow> {
    let mut bytes = Vec::new();
    write_history(
        &mut bytes,
        case,
        history,
        write_end,
        HistoryColumns::Checked,
    )
    .unwrap();
    exported_history::parse(&bytes)
}
