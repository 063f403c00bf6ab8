//! How much longer broken flows would have had to wait.
//!
//! Messages between two locations take 5 ms, and those within a location no time.

use indoc::{formatdoc, indoc};

use edgelag_model::case::Break;
use edgelag_sim::counters::{Observations, StepTally};
use edgelag_test_support::lab::{trial, trials};

use super::counts::{MS, all_broken, assert_ratio, begun, broken, last_step};

/// 100 users write in IAD and read in NRT. `db` are further settings, and `read` those of the read.
fn own_write(db: &str, read: &str) -> String {
    formatdoc! {"
        trials = 1
        warmup = '0s'
        duration = '10s'
        network.rtt.constant = '10ms'
        [namespace.db]
        keys.count = 100_000
        replicas = ['IAD', 'NRT']
        {db}
        [client.signup]
        at = 'IAD'
        arrivals.every = '100ms'
        steps = [{{ write = 'db' }}, {{ read = 'db', at = 'NRT', {read} }}]
    "}
}

fn lagging(lag: &str) -> String {
    format!("replication.primary-backup = {{ primary = 'IAD', lag = {lag} }}")
}

/// Asserts that all 100 flows broke, and that each would have had to wait exactly so long.
#[track_caller]
fn assert_all_need(trial: &Observations, millis: u64) {
    let step = last_step(trial);
    let waits = &step.wait_needed;

    assert_eq!(all_broken(trial), 100);
    assert_eq!(waits.count(), 100);
    assert_eq!(step.wait_unknown, 0);
    assert_eq!(waits.sum(), u128::from(100 * millis * MS));
    assert_eq!(waits.min(), waits.max());
}

/// The write reaches NRT after the lag and 5 ms. With 20 s, that is after the end of the trial.
#[test]
fn a_constant_lag_gives_the_exact_wait() {
    for (lag, after) in [(1_000, 200), (70, 0), (20_000, 4_000)] {
        let db = lagging(&format!("'{lag}ms'"));
        let reading = |after: u64| trial(&own_write(&db, &format!("after = '{after}ms'")));

        assert_all_need(&reading(after), lag + 5 - after);
        if lag < 10_000 {
            assert_eq!(all_broken(&reading(lag + 5)), 0);
            assert_all_need(&reading(lag + 4), 1);
        }
    }
}

/// The attempts begin after 200, 500 and 800 ms.
#[test]
fn the_wait_counts_from_the_last_attempt() {
    let read = "after = '200ms', \
        retries = { retries = 2, backoff = '300ms', growth = 'constant', jitter = false }";
    assert_all_need(&trial(&own_write(&lagging("'1s'"), read)), 1_005 - 800);
}

/// The leader applies a write when it answers, and a read sees it `past` later.
#[test]
fn reads_of_the_past_wait_for_their_age() {
    for (past, after) in [(3_000, 500), (800, 0)] {
        let db = format!("replication.consensus = {{ leader = 'IAD', reads.past = '{past}ms' }}");
        let text = own_write(&db, &format!("after = '{after}ms'"));
        assert_all_need(&trial(&text), past - after);
    }
}

/// The read that comes too early puts the old value into the cache, for its whole TTL. A read that
/// names its version is not held up by that.
#[test]
fn a_cache_prolongs_the_wait_unless_the_read_names_its_version() {
    for ttl in ["'4s'", "'never'"] {
        let db = format!("{}\ncache.edge.ttl = {ttl}", lagging("'1s'"));
        let text = own_write(&db, "after = '200ms', by_version = true");
        assert_all_need(&trial(&format!("start = 'cold'\n{text}")), 805);
    }

    let db = format!("{}\ncache.edge.ttl = '4s'", lagging("'1s'"));
    let text = own_write(&db, "after = '200ms'");
    assert_all_need(&trial(&format!("start = 'cold'\n{text}")), 4_000);
}

/// The greatest of n exponential lags with mean L has the mean L (1 + 1/2 + … + 1/n).
#[test]
fn several_keys_wait_for_the_last() {
    for (keys, harmonic) in [(2, 1.5), (4, 25.0 / 12.0)] {
        let db = lagging("{ exponential.mean = '300ms' }");
        let text = own_write(&db, &format!("keys = {keys}"))
            .replace("write = 'db'", &format!("write = 'db', keys = {keys}"))
            .replace("trials = 1", "trials = 20");

        let expected = (5.0 + 300.0 * harmonic) * MS as f64;
        assert_ratio("mean wait", &trials(&text), expected, |trial| {
            let waits = &last_step(trial).wait_needed;
            (waits.sum() as u64, waits.count())
        });
    }
}

/// A page and its file change every 10 s, and are read every 10 ms in NRT, where files lag.
fn deployments(lag: u64, steps: &str) -> Observations {
    let prompt = lagging("'0s'");
    let late = lagging(&format!("'{lag}ms'"));
    trial(&formatdoc! {"
        trials = 1
        warmup = '0s'
        duration = '60s'
        network.rtt.constant = '10ms'
        [namespace.pages]
        keys.count = 1
        replicas = ['IAD', 'NRT']
        {prompt}
        [namespace.files]
        keys.count = 1
        replicas = ['IAD', 'NRT']
        {late}
        [client.deploy]
        at = 'IAD'
        arrivals.every = '10s'
        steps = [{steps}]
        [client.visitors]
        at = 'NRT'
        arrivals.every = '10ms'
        steps = [{{ read = 'pages' }}, {{ read = 'files', requires = 'at-least' }}]
    "})
}

/// Deployments that write the page `after` milliseconds later than its file.
fn file_first(lag: u64, after: u64) -> Observations {
    let steps = format!("{{ write = 'files' }}, {{ write = 'pages', after = '{after}ms' }}");
    deployments(lag, &steps)
}

/// Asserts the longest wait. The first visitor comes up to 10 ms after the new page.
#[track_caller]
fn assert_longest_is_about(step: &StepTally, millis: u64) {
    let longest = step.wait_needed.max().expect("a flow broke");
    assert!(
        (millis - 10) * MS < longest && longest <= millis * MS,
        "{longest} ns"
    );
    assert_eq!(step.wait_unknown, 0);
}

/// The page is there `lag - after` before its file.
#[test]
fn the_longest_wait_belongs_between_the_writes_of_a_change() {
    for (lag, after) in [(3_000, 1_000), (500, 0)] {
        assert_longest_is_about(last_step(&file_first(lag, after)), lag - after);
        assert_eq!(all_broken(&file_first(lag, lag)), 0);
        assert!(broken(&file_first(lag, lag - 20), Break::TooOld) > 0);
    }
}

/// The file is written `after` the page, and then lags.
#[test]
fn the_version_may_be_written_after_it_was_missed() {
    for (lag, after) in [(0, 2_000), (700, 1_000)] {
        let steps = format!("{{ write = 'pages' }}, {{ write = 'files', after = '{after}ms' }}");
        assert_longest_is_about(last_step(&deployments(lag, &steps)), lag + after);
    }
}

/// The first reader fills the cache for good, or for as long as others follow. So all later flows
/// miss their write. There are 100,000 of them, each with its own version of the one key: looking
/// at all of them after each write would take many minutes.
#[test]
#[ignore = "slow"]
fn the_wait_for_a_version_that_never_comes_is_unknown() {
    let replication = lagging("'0s'");
    for cache in ["ttl = 'never'", "ttl = 'never', sliding_ttl = '1s'"] {
        let db = formatdoc! {"
            {replication}
            visibility.writes = 0
            cache.edge = {{ {cache} }}"};
        let text = own_write(&db, "after = '20ms'")
            .replace("100_000", "1")
            .replace("'100ms'", "'100us'");
        let trial = trial(&format!("start = 'cold'\n{text}"));

        // The first read finds the writes of 15 ms.
        let step = last_step(&trial);
        assert_eq!(begun(&trial), 100_000);
        assert_eq!(all_broken(&trial), 100_000 - 151);
        assert_eq!(step.wait_needed.count(), 0);
        assert_eq!(step.wait_unknown, all_broken(&trial));
    }
}

fn cut_off_with_wait(nanos: u64) -> Observations {
    let text = own_write(&lagging("'0s'"), &format!("after = '{nanos}ns'"));
    let fault = indoc! {"
        [fault.cut]
        what.partition.at = ['NRT']
        start = '2s'
        for = '4s'
    "};
    trial(&format!("{text}{fault}"))
}

/// NRT is cut off from 2 s to 6 s, but keeps answering. So a write of the first 100 ms of that
/// time needs at least 3.9 s, and more until its connection tries again.
#[test]
fn a_fault_is_waited_out() {
    let hasty = cut_off_with_wait(0);
    let longest = last_step(&hasty).wait_needed.max().expect("a flow broke");

    assert!(longest > 3_900 * MS, "{longest} ns");
    assert_eq!(all_broken(&cut_off_with_wait(longest)), 0);
    assert!(all_broken(&cut_off_with_wait(longest - MS)) > 0);
}

/// A fetch begins every 130 ms, and its answer travels for 1 s. So old values go on arriving for
/// almost 1 s after a write, although each stays for only 50 ms and the cache is empty in between.
#[test]
fn the_wait_lasts_until_no_old_value_returns() {
    let trial = trial(indoc! {"
        trials = 1
        warmup = '5s'
        duration = '200s'
        network.rtt.constant = '2s'
        [namespace.db]
        keys.count = 1
        replicas = ['IAD']
        replication.single = {}
        cache.edge = { ttl = '50ms', coalesce = false }
        [client.others]
        at = 'NRT'
        namespace = 'db'
        arrivals.every = '130ms'
        [client.signup]
        at = 'IAD'
        arrivals.every = '4100ms'
        steps = [{ write = 'db' }, { read = 'db', at = 'NRT' }]
    "});

    let waits = &last_step(&trial).wait_needed;
    assert!(waits.count() > 10);
    assert_eq!(waits.count(), all_broken(&trial));
    assert!(
        waits.min() > Some(780 * MS) && waits.max() <= Some(1_050 * MS),
        "{waits:?}"
    );
}
