//! Checks namespaces fed by a change stream (change data capture) against closed forms.
//!
//! Everything runs at one location, so only the stream and caches add delay. λ is the per-key write
//! rate.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_sim::Record;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{
    agrees_within, first_history, load, load_with_file, run, try_load,
};
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

/// Builds a scenario in which clients write to `db` and read from `kv`, which `source` feeds. Each
/// of the ten keys gets 0.2 writes/s and 5 reads/s.
fn stream_scenario(source: &str, extra: &str) -> String {
    formatdoc! {"
        trials = 20
        warmup = '100s'
        duration = '500s'
        [locations.own]
        a = {{}}
        [network]
        rtt.constant = '0s'
        [namespace.kv]
        keys.count = 10
        replicas = ['a']
        replication.single = {{}}
        source = {{ {source} }}
        visibility.writes = 0
        [namespace.db]
        keys.count = 10
        replicas = ['a']
        replication.single = {{}}
        visibility.writes = 0
        [client.writers]
        at = 'a'
        namespace = 'db'
        arrivals.poisson = '2/s'
        mix.write = 1
        [client.readers]
        at = 'a'
        namespace = 'kv'
        arrivals.poisson = '50/s'
        {extra}"}
}

const WRITES: f64 = 0.2;
const READS: f64 = 5.0;

/// Runs the scenario and asserts that its stale rate agrees with `expected`.
#[track_caller]
fn assert_stale(text: &str, expected: f64) {
    let stale = run(text).read("stale_rate", "rate");
    agrees_within(0.02, "stale reads", stale, expected, 0.0);
}

/// With lag L, a read is stale if a write committed in the preceding L seconds, which has
/// probability 1 − exp(−λL).
#[test]
fn reads_miss_writes_within_lag() {
    let text = stream_scenario("namespace = 'db', lag.constant = '1s'", "");
    assert_stale(&text, 1.0 - (-WRITES).exp());
}

/// A stream that flushes every B seconds hides all writes since the last flush. The time since that
/// flush is uniform on [0, B), so the stale rate is 1 − (1 − exp(−λB)) / (λB).
#[test]
fn reads_miss_unflushed_batch() {
    let writes_per_batch = WRITES * 4.0;
    let expected = 1.0 - (1.0 - (-writes_per_batch).exp()) / writes_per_batch;
    assert_stale(
        &stream_scenario("namespace = 'db', batch = '4s'", ""),
        expected,
    );
}

/// Checks the stale rate. With read rate r and TTL T, each miss precedes rT hits at entry ages
/// uniform on [0, T). With stream lag L, a read at age s misses the last L + s seconds of writes.
#[test]
fn cache_age_adds_to_lag() {
    let text = stream_scenario(
        "namespace = 'db', lag.constant = '1s'",
        "[namespace.kv.cache.edge]\nttl = '5s'\n",
    );
    let lag = 1.0;
    let ttl = 5.0;
    let fresh_after = |seconds: f64| (-WRITES * seconds).exp();
    let stale_hits = READS * (ttl - fresh_after(lag) * (1.0 - fresh_after(ttl)) / WRITES);
    let stale_misses = 1.0 - fresh_after(lag);
    assert_stale(&text, (stale_misses + stale_hits) / (1.0 + READS * ttl));
}

/// Staleness is measured from the original commit, so chained lags of 2 s and 1 s act as one 3 s
/// lag.
#[test]
#[ignore = "slow"]
fn chained_lags_add_up() {
    let between = indoc! {"
        [namespace.between]
        keys.count = 10
        replicas = ['a']
        replication.single = {}
        source = { namespace = 'db', lag.constant = '2s' }
    "};
    let text = stream_scenario("namespace = 'between', lag.constant = '1s'", between);
    assert_stale(&text, 1.0 - (-WRITES * 3.0).exp());
}

/// The stream is paused for 100 of the 400 measured seconds, which delays about 20 writes per key.
/// A read s seconds into the pause is stale with probability 1 − exp(−λs).
#[test]
#[ignore = "slow"]
fn paused_stream_delays_changes() {
    let pause = indoc! {"
        [fault.consumer]
        what.changes-paused.namespaces = ['kv']
        start = '200s'
        for = '100s'
    "};
    let stale_secs = 100.0 - (1.0 - (-WRITES * 100.0).exp()) / WRITES;
    assert_stale(
        &stream_scenario("namespace = 'db'", pause),
        stale_secs / 400.0,
    );
}

/// Exponential lags with mean 1/λ deliver changes out of order. A key's latest write has age t with
/// density λ exp(−λt), and has arrived with probability 1 − exp(−λt). A store that compares
/// versions therefore has a stale rate of 1/2.
///
/// If the last arrival wins, a fresh read also requires that no older write arrived afterward.
/// Substituting v = exp(−λt), the fresh fraction is ∫ 1 − exp(v − 1) dv from 0 to 1, or 1/e.
#[test]
#[ignore = "slow"]
fn out_of_order_overwrites_raise_stale_rate() {
    let source = "namespace = 'db', lag.exponential.mean = '5s', unordered = true";
    assert_stale(&stream_scenario(source, ""), 0.5);

    let overwriting = format!("{source}, overwrites = true");
    assert_stale(&stream_scenario(&overwriting, ""), 1.0 - (-1.0_f64).exp());
}

/// The two namespaces replay different columns of one trace, so they encounter the keys in
/// different orders. Key x is written at 10 s with a 5 s lifetime, and y at 20 s. The stream must
/// apply the first write to x, not y, at 11 s and preserve its expiry time.
#[test]
fn replayed_changes_preserve_key_and_expiry() {
    let rows = indoc! {"
        time,location,op,key,expires,then,reads,also
        10,a,set,x,5,10.5,get,y
        20,a,set,y,,10.6,get,x
        30,a,set,y,,16,get,x
    "};
    let text = indoc! {"
        trials = 1
        duration = '40s'
        locations.own.a = {}
        network.rtt.constant = '0s'
        [namespace.kv]
        keys.count = 2
        replicas = ['a']
        replication.single = {}
        source = { namespace = 'db', lag.constant = '1s' }
        [namespace.db]
        keys.count = 2
        replicas = ['a']
        replication.single = {}
        [client.writers]
        at = 'a'
        namespace = 'db'
        trace = { file = 't.csv', start = '0' }
        [client.readers]
        at = 'a'
        namespace = 'kv'
        trace.file = 't.csv'
        trace.start = '0'
        trace.columns = { time = 'then', operation = 'reads', key = 'also' }
    "};

    let history = first_history(&load_with_file(text, rows).cases[0]);
    let reads = history
        .records
        .iter()
        .filter(|record| !record.is_write())
        .map(|read| (read.versions_behind(), read.version().is_absent()));

    assert_eq!(
        reads.collect::<Vec<_>>(),
        [(0, false), (1, false), (0, true)]
    );
}

/// Each stale read is attributed to the stage that delayed the write: the stream or the downstream
/// cache.
#[test]
fn causes_distinguish_stream_from_cache() {
    let text = stream_scenario(
        "namespace = 'db', lag.constant = '3s'",
        "[namespace.kv.cache.edge]\nttl = '3s'\n",
    );
    let history = first_history(&load(&text).cases[0]);

    let mut by_stream = 0;
    let mut by_cache = 0;
    for cause in history.records.iter().filter_map(Record::cause) {
        match cause {
            Cause::ChangeStream => by_stream += 1,
            Cause::EdgeCache => by_cache += 1,
            other => panic!("{other:?}"),
        }
    }
    assert!(
        by_stream > 1_000 && by_cache > 1_000,
        "{by_stream} {by_cache}"
    );
}

/// Each key gets 2 writes/s, but the destination accepts only 1/s. The stream doesn't retry a
/// throttled change that a newer one supersedes, so the latest values get through and no backlog
/// outlives the trial.
#[test]
#[ignore = "slow"]
fn newer_changes_supersede_throttled_changes() {
    let quota = "[namespace.kv.quota]\nwrites_per_key = '1/s'\n";
    let text = stream_scenario("namespace = 'db'", quota).replace("'2/s'", "'20/s'");
    let commits: Vec<u64> = run(&text).per_trial(|counters| counters.commits).collect();
    assert!(
        commits
            .iter()
            .all(|commits| (2_000..=4_010).contains(commits)),
        "{commits:?}"
    );
}

#[test]
fn sources_must_fit() {
    let mut messages = Transcript::default();
    for (source, extra) in [
        ("namespace = 'kv'", ""),
        ("namespace = 'dbs'", ""),
        ("namespace = 'db'", "mix.write = 1"),
        (
            "namespace = 'db'",
            indoc! {"
                [fault.some]
                what.changes-paused.namespaces = ['db']
                start = '1s'
                for = '1s'"},
        ),
    ] {
        let error = try_load(&stream_scenario(source, extra), "").expect_err("it does not fit");
        messages.add(format!("{source}\n{extra}"), error);
    }

    messages.assert_eq(stored("closed_forms/change_streams/sources_must_fit"));
}

#[test]
fn rejects_source_with_different_key_count() {
    let other_keys =
        stream_scenario("namespace = 'db'", "").replacen("count = 10", "count = 11", 1);
    let error = try_load(&other_keys, "").expect_err("the keys differ");
    assert_text(
        &error,
        str![[r#"
error: `kv` has 11 keys, but its source `db` has 10
 --> case.toml:9:1
  |
9 | keys.count = 11
  | ^^^^
  |
  = help: set keys.count = 10

"#]],
    );
}
