//! Which reads are stale, and the causes and stories that edgelag gives.

use std::collections::BTreeMap;

use indoc::{formatdoc, indoc};

use edgelag_model::case::Case;
use edgelag_report::{HistoryColumns, WriteEnd, write_history};
use edgelag_sim::counters::NamespaceTally;
use edgelag_sim::oracle::Cause;
use edgelag_sim::{History, record_trial};
use edgelag_test_support::exported_history::{self, Row};
use edgelag_test_support::generator::{Feature, READS_AND_WRITES, Scenarios};
use edgelag_test_support::lab::{
    agrees_within, count_stale, first_history, load, reads, run, trial,
};

use crate::edgelag::Folder;
use crate::why::fixes::Fixes;

/// The output of a command for a scenario, on one line.
#[track_caller]
fn said(text: &str, command: &str, options: &str) -> String {
    let folder = Folder::empty().file("s.toml", text);
    let ran = folder.edgelag(&format!("{command} s.toml {options}")).run();
    let words = ran.exits(0).stdout();
    words.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "no `{words}` in: {text}");
}

fn stale_reads(tally: &NamespaceTally) -> u64 {
    let (_, stale) = count_stale(tally);
    stale
}

fn with_cause(tally: &NamespaceTally, cause: Cause) -> u64 {
    tally.all.causes[cause as usize]
}

/// A strict quorum of three nodes, each of which writes once a second to one of ten keys.
fn wrong_clock(error: &str) -> String {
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
fn writes_that_a_wrong_clock_discards_are_lost_and_missed() {
    for (error, expected) in [("ahead = '2s'", 0.120_846), ("behind = '3s'", 0.150_396)] {
        let found = run(&wrong_clock(error));

        for (what, share) in [
            ("lost", found.write("lost_writes", "rate")),
            ("superseded", found.write("superseded_writes", "rate")),
            ("read-backs", found.missed_own_writes()),
            (
                "own writes",
                found.read("read_your_writes_violations", "rate"),
            ),
            ("stale", found.read("stale_rate", "rate")),
        ] {
            agrees_within(0.08, what, share, expected, 0.001);
        }
        let mut others =
            found.each(|tally| stale_reads(tally) - with_cause(tally, Cause::WrongClock));
        assert!(others.all(|count| count == 0));
    }
}

#[test]
fn the_summary_begins_with_the_writes_that_a_wrong_clock_discards() {
    let summary = said(&wrong_clock("ahead = '2s'"), "run", "--trials 5");
    // That's 12% of the 1,800 writes in a trial, and the losses go on until its end.
    assert_says(&summary, "Summary ≥220 acknowledged writes are lost");
    assert_says(&summary, "clock skew");
}

/// With right clocks and round trips of 200 ms, many writes overlap, and one of them wins.
#[test]
fn concurrent_writes_of_which_one_wins_are_no_loss() {
    let text = wrong_clock("ahead = '20ms'")
        .replace("'1ms'", "'200ms'")
        .replace("count = 10", "count = 1");
    let tally = &trial(&text).namespaces[0];

    assert!(tally.commits > 1_500);
    assert_eq!(tally.lost_writes, 0);
    assert_eq!(stale_reads(tally), 0);
}

/// The writes of an exported history that began after one with a later time stamp had committed.
fn superseded(writes: &[&Row]) -> Vec<Row> {
    let mut found = Vec::new();
    for &write in writes {
        let is_superseded = writes
            .iter()
            .any(|other| other.end < Some(write.start) && other.version > write.version);
        if is_superseded {
            found.push(write.clone());
        }
    }
    found
}

/// Counts in the exported history, by the definitions. A read is surely stale if a write began
/// after the commit of its version, and had committed when the read began.
#[test]
#[ignore = "slow"]
fn discarded_writes_agree_with_the_exported_history() {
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
        let (observations, history) = record_trial(&case, 0).expect("nothing waits");
        let all = rows(&case, &history, WriteEnd::Commit);

        let mut writes: BTreeMap<&str, Vec<&Row>> = BTreeMap::new();
        for write in all.iter().filter(|row| row.ok && !row.reads()) {
            writes.entry(&write.key).or_default().push(write);
        }
        let lost: usize = writes.values().map(|of_key| superseded(of_key).len()).sum();
        assert_eq!(observations.namespaces[0].lost_writes, lost as u64);
        discarded += lost;

        for read in all.iter().filter(|row| row.ok && row.reads()) {
            let of_key = writes.get(read.key.as_str()).map_or(&[][..], Vec::as_slice);
            let Some(returned) = of_key.iter().find(|write| write.version == read.version) else {
                continue;
            };
            let missed: Vec<_> = of_key
                .iter()
                .filter(|write| returned.end < Some(write.start) && write.end <= Some(read.start))
                .collect();

            assert!(read.behind >= Some(missed.len() as u64), "{read:?}");
            missed_in_real_time += usize::from(missed.iter().any(|one| one.version < read.version));
        }
    });

    assert!(
        discarded > 50 && missed_in_real_time > 50,
        "{discarded} {missed_in_real_time}"
    );
}

/// All nodes have each write after 1 ms, so a hybrid clock has seen nearly every stamp.
#[test]
fn the_fix_for_a_wrong_clock_is_a_hybrid_one() {
    let fixes = Fixes::with_options(&wrong_clock("ahead = '2s'"), "--trials 4 --namespace db");

    assert_eq!(fixes.json["reads"][0]["cause"], "wrong_clock");
    assert_says(
        &fixes.json["reads"][0].to_string(),
        "a wrong clock gave the old value a later timestamp",
    );
    fixes.assert_best("hybrid clocks");
    assert!(fixes.remaining("hybrid clocks", "lost_writes") < 0.01);
}

fn reads_of_the_past(age: &str, rtt: &str) -> String {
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
fn reads_of_the_past_are_a_cause_of_their_own() {
    let found = run(&reads_of_the_past("10s", "10ms"));
    let share = found.share(|tally| (with_cause(tally, Cause::PastRead), reads(tally)));
    agrees_within(0.04, "reads of the past", share, 0.393_469, 0.001);

    for (age, rtt) in [("10s", "10ms"), ("500ms", "400ms")] {
        let tally = &trial(&reads_of_the_past(age, rtt)).namespaces[0];
        assert!(stale_reads(tally) > 0);
        assert_eq!(with_cause(tally, Cause::PastRead), stale_reads(tally));
    }
}

#[test]
fn the_fix_for_reads_of_the_past_is_the_present() {
    let text = reads_of_the_past("10s", "10ms");
    assert_says(
        &said(&text, "run", "--trials 3"),
        "are stale (snapshot reads)",
    );

    let fixes = Fixes::with_options(&text, "--trials 4");
    assert_says(
        &fixes.json["reads"][0].to_string(),
        "reads use an old snapshot",
    );
    assert!(fixes.remaining("no historical reads", "stale_rate") == 0.0);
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
fn an_older_change_that_overwrites_is_a_cause_of_its_own() {
    for (overwrites, has_any) in [("overwrites = true", true), ("overwrites = false", false)] {
        let scenario = load(&OVERWRITING.replace("overwrites = true", overwrites));
        let history = first_history(&scenario.cases[0]);
        let all = rows(&scenario.cases[0], &history, WriteEnd::Commit);

        let mut overwritten = 0;
        for (row, record) in all.iter().zip(&history.records) {
            let is_overwritten = record.cause() == Some(Cause::Overwritten);
            assert!(
                is_overwritten || row.overdue <= Some(2_000_000_000),
                "{row:?}"
            );
            overwritten += usize::from(is_overwritten);
        }
        assert_eq!(overwritten > 0, has_any);
    }
}

/// Changes arrive in the order of their commits, so none replaces a newer one. That holds although
/// the wrong clock of `a` gives many of them an earlier time stamp than their predecessors.
#[test]
fn a_later_change_with_an_earlier_stamp_overwrites_nothing() {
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

    let has = |cause| {
        history
            .records
            .iter()
            .any(|read| read.cause() == Some(cause))
    };
    assert!(has(Cause::ChangeStream) && !has(Cause::Overwritten));
}

#[test]
#[ignore = "slow"]
fn the_fix_for_overwriting_changes_is_to_compare_versions() {
    let fixes = Fixes::with_options(OVERWRITING, "--trials 12 --count 2");

    assert_eq!(fixes.json["reads"][1]["cause"], "overwritten");
    assert_says(
        &fixes.json["reads"][1].to_string(),
        "goes back to an older write",
    );
    fixes.assert_best("compare versions");
}

/// Backups lag by 2 s. The primary p fails at 30 s, and s takes its place at 40 s.
fn promotion(replicas: &str) -> String {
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
fn the_story_of_a_write_that_a_promotion_loses() {
    let text = promotion("['p', 's', 't']");
    let story = said(&text, "why", "--at 89.876s --location p");
    for sentence in [
        "a failover loses the write",
        "533 ms Replica in p goes down",
        "10.5 s Replica in p drops the write after a failover",
        "10.5 s Replica in s becomes the primary",
    ] {
        assert_says(&story, sentence);
    }
}

/// A write that a backup has acknowledged survives the promotion of the only backup. With two
/// backups and equal lags, both have it. But more writes fail, so the fix isn't called best.
#[test]
#[ignore = "slow"]
fn the_fix_for_lost_writes_is_to_wait_for_a_backup() {
    for replicas in ["['p', 's']", "['p', 's', 't']"] {
        let fixes = Fixes::with_options(&promotion(replicas), "--trials 8");

        assert_eq!(fixes.get("wait for one backup")["is_best"], false);
        assert!(fixes.value("wait for one backup", "lost_writes") == 0.0);
    }
}

/// Users at a backup read their writes back after 100 ms.
fn read_backs(policy: &str) -> String {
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
fn the_fixes_for_missed_own_writes_are_all_tested() {
    let fixes = Fixes::with_options(&read_backs("lag = '800ms'"), "--trials 4");

    for name in [
        "session token",
        "after a write",
        "lag bounded to",
        "wait for one backup",
    ] {
        assert!(fixes.remaining(name, "flow_failures") < 0.01, "{name}");
    }
}

/// The backup acknowledges a write on receipt, and applies it 0.8 s later.
#[test]
fn a_write_that_is_received_but_not_applied() {
    let policy = "mode = 'synchronous', fan_out = 'log', replay_lag = '800ms', \
                  read_from = 'random-backup'";
    let fixes = Fixes::with_options(&read_backs(policy), "--namespace db --trials 4");

    let story = fixes.json["reads"][0].to_string();
    assert_says(&story, "Replica in s logs the write without applying it");
    assert!(fixes.value("wait until all replicas have applied", "stale_rate") == 0.0);
}

/// The primary p is cut off from 20 to 60 s, and replaced after 10 s. It loses all that it accepts
/// in these 40 s, or in 1 s if it is fenced by then.
#[test]
#[ignore = "slow"]
fn the_fix_for_a_split_brain_is_to_fence() {
    let outage = "[fault.outage]\nwhat.replica-down.at = 'p'\nstart = '30s'\nfor = '30s'";
    let text = promotion("['p', 's', 't']")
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
    assert!(fixes.remaining("fence after 1 s", "lost_writes") < 0.1);

    let mut stories = (55..59).map(|second| {
        said(
            &text,
            "why",
            &format!("--location s --at {second}s --trials 4"),
        )
    });
    assert!(stories.any(|story| {
        story
            .split_once("s becomes the primary")
            .is_some_and(|(_, later)| later.contains("Writer in p writes"))
    }));
}

/// The rows of a history. Writes end with the response to their client or with their commit.
fn rows(case: &Case, history: &History, write_end: WriteEnd) -> Vec<Row> {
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
