//! Tests that edgelag detects stale reads, attributes them to the right cause, and explains them.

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

/// Runs `command` on the scenario in `text` and returns stdout collapsed to a single line.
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

/// Builds a three-node strict quorum scenario with clock offset `error` on n1. Each node sends 1
/// write/s across ten keys.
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

/// With n1's clock 2 s ahead, last-writer-wins discards another node's write if n1 wrote the key in
/// the previous 2 s: 2/3 (1 − e^−0.2) = 12.1% of writes. With the clock 3 s behind, it discards
/// n1's write if another node wrote the key in the previous 3 s: 1/3 (1 − e^−0.6) = 15.0%. Clients
/// fail to read back their own writes at the same rate.
///
/// The 0.001 bias allowance covers early writes, which have fewer predecessors, and writes that
/// land in the 10 ms before a read-back. The 8% relative tolerance is four standard errors at
/// 36,000 writes.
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
    // Each trial loses 12% of its 1,800 writes. The count is a lower bound because losses continue
    // until the trial ends.
    assert_contains(&summary, "s ≥220 acknowledged writes are lost");
    assert_contains(&summary, "clock skew");
}

/// With a 200 ms RTT and negligible clock skew, many writes overlap. Losing to a concurrent write
/// isn't data loss.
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

/// Returns the writes that started after another write with a higher timestamp had already
/// committed.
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

/// Recomputes lost writes and stale reads from the exported history by brute force. A read is
/// definitely stale if some write started after the returned version committed, and committed
/// before the read started.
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

        // Disable the cooldown so that the counters cover every write in the history.
        let mut case = sample.case().clone();
        case.plan.namespaces[0].cooldown = edgelag_base::Duration::ZERO;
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

/// Hybrid logical clocks should be the best fix. Writes reach every node within 1 ms, so each clock
/// has almost always seen the latest timestamp.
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

/// At 0.05 writes/s per key, a read from a 10 s old snapshot is stale with probability 1 − e^−0.5 =
/// 39.3%. Replication lag is never the cause, because a lagging replica waits until it has caught
/// up to the snapshot.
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
        "are stale, for up to 10 s (cause: snapshot reads)",
    );

    let fixes = Fixes::with_options(&text, "--trials 4");
    assert_contains(
        &fixes.json["reads"][0].to_string(),
        "reads use an old snapshot",
    );
    assert!(fixes.ratio_to_baseline("no historical reads", "stale_rate") == 0.0);
}

/// An unordered change stream with up to 2 s of lag, where a late change overwrites a newer value.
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

/// Every change arrives within 2 s of its commit, so only an out-of-order overwrite can make a read
/// staler than that. Comparing versions (`overwrites = false`) prevents such overwrites.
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

/// Clock skew at `a` reorders timestamps, but changes still arrive in commit order, so they must
/// not count as overwriting newer ones.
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
    let fixes = Fixes::with_options(
        OVERWRITING,
        "--trials 12 --count 2 --require staleness.p99<2.1s",
    );

    assert_eq!(fixes.json["reads"][1]["cause"], "overwritten");
    assert_contains(
        &fixes.json["reads"][1].to_string(),
        "goes back to an older write",
    );
    fixes.assert_best("compare versions");
}

/// Builds a scenario with 2 s of replication lag, where primary `p` fails at 30 s and backup `s` is
/// promoted at 40 s.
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

/// Writes from the 2 s before the outage never reach a backup, so `why` must blame the failover.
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

/// Waiting for one backup's ack prevents lost writes on failover, even with two backups, since they
/// lag equally. The fix also makes more writes fail, so it doesn't rank first.
#[test]
#[ignore = "slow"]
fn waiting_for_backup_fixes_lost_writes() {
    for replicas in ["['p', 's']", "['p', 's', 't']"] {
        let fixes = Fixes::with_options(&failover_scenario(replicas), "--trials 8");

        assert_eq!(fixes.get("wait for one backup")["is_best"], false);
        assert!(fixes.value("wait for one backup", "lost_writes") == 0.0);
    }
}

/// Builds a scenario where clients at the backup's location read back each write after 100 ms.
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

/// Each fix restores read-your-writes. The "after a write" fix pins reads to the primary for longer
/// than the 0.8 s lag.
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

/// Checks the explanation for a backup that acks writes on arrival but applies them 0.8 s later.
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

/// Primary `p` is partitioned from 20 s to 60 s, and a backup takes over at 30 s. Every write that
/// `p` accepts during the 40 s partition is lost. Fencing shrinks that window to 1 s.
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

/// Exports `history` and parses it back into rows. `write_end` selects whether a write ends at its
/// client response or at its commit.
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
