//! Flows whose failure rate is known from a formula.

use indoc::{formatdoc, indoc};

use edgelag_experiment::summarize;
use edgelag_model::case::FlowFailure;
use edgelag_model::workload::OpKind;
use edgelag_sim::Execution;
use edgelag_sim::counters::TrialResult;
use edgelag_test_support::lab::{FindByName, load, rows, trial, trials};

use super::counts::{
    MS, assert_ratio, failure_count, last_flow, pooled_last_step, started_count, total_failures,
};

/// A namespace with one replica in IAD, which answers its neighbors at once.
fn store(name: &str, keys: u32, more: &str) -> String {
    formatdoc! {"
        [namespace.{name}]
        keys.count = {keys}
        replicas = ['IAD']
        replication.single = {{}}
        visibility.writes = 0
        {more}
    "}
}

/// A namespace whose writes reach NRT 5 ms after their lag.
fn lagging_store(name: &str, keys: u32, options: &str) -> String {
    formatdoc! {"
        [namespace.{name}]
        keys.count = {keys}
        replicas = ['IAD', 'NRT']
        visibility.writes = 0
        replication.primary-backup = {{ primary = 'IAD', {options} }}
    "}
}

fn clients(name: &str, at: &str, arrivals: &str, steps: &str) -> String {
    formatdoc! {"
        [client.{name}]
        at = '{at}'
        arrivals.{arrivals}
        steps = [{steps}]
    "}
}

/// 20 trials. The times are in seconds.
fn scenario(warmup: u32, duration: u32, tables: &[String]) -> String {
    let tables = tables.concat();
    formatdoc! {"
        trials = 20
        warmup = '{warmup}s'
        duration = '{duration}s'
        network.rtt.constant = '10ms'
        {tables}"}
}

/// The number of changes, if they are the first flow.
fn change_count(trial: &TrialResult) -> u64 {
    trial.flows[0].outcomes().count()
}

/// A cache holds an entry for T, and is then empty for 1/λ on average. So a change finds an entry
/// with probability λT / (1 + λT), and the rest of its life is uniform up to T. This is the mean
/// number of reads that get the old value more than R after the change.
fn expected_stale_reads(rate: f64, ttl: f64, grace_period: f64) -> f64 {
    (rate * (ttl - grace_period)).powi(2) / (2.0 * (1.0 + rate * ttl))
}

/// 200 changes of `first` and `second` in each trial. Visitors read them in the other order.
fn run_two_keys(first: &str, second: &str, rate: f64, read: &str) -> Vec<TrialResult> {
    let change = "{ write = 'first' }, { write = 'second' }";
    let visit = format!("{{ read = 'second' }}, {{ read = 'first', {read} }}");
    let tables = [
        store("first", 1, first),
        store("second", 1, second),
        clients("deploy", "IAD", "every = '23s'", change),
        clients("visitors", "IAD", &format!("poisson = '{rate}/s'"), &visit),
    ];
    trials(&scenario(100, 4_700, &tables))
}

/// An old page from a cache names a file that is kept for R.
#[test]
#[ignore = "slow"]
fn deleted_asset_breaks_stale_pages() {
    for (rate, ttl, keep) in [(2.0, 10.0, 4.0), (0.5, 15.0, 0.0)] {
        let cache = format!("cache.edge.ttl = '{ttl}s'");
        let trials = run_two_keys("", &cache, rate, &format!("keep = '{keep}s'"));

        assert_ratio(
            "too new",
            &trials,
            expected_stale_reads(rate, ttl, keep),
            |trial| {
                assert_eq!(
                    total_failures(trial),
                    failure_count(trial, FlowFailure::TooNew)
                );
                (total_failures(trial), change_count(trial))
            },
        );
    }
}

/// A new token meets an old set of keys in a cache. Nothing
/// fails if the verifier fetches the set for an unknown id.
#[test]
#[ignore = "slow"]
fn key_rotation_fails_unless_read_by_version() {
    for (rate, ttl) in [(1.0, 10.0), (0.3, 18.0)] {
        let cache = format!("cache.edge.ttl = '{ttl}s'");
        let trials = run_two_keys(&cache, "", rate, "requires = 'at-least'");

        assert_too_old_per_change(&trials, expected_stale_reads(rate, ttl, 0.0));

        let versioned_trials =
            run_two_keys(&cache, "", rate, "requires = 'at-least', by_version = true");
        assert_eq!(pooled_last_step(&versioned_trials).failed, [0; 4]);
    }
}

/// 100 pages of two keys, which are cached for 1 s. Each page changes m times a second, and is
/// viewed `views` times a second. `others` are further clients.
fn pages(change_rate: f64, view_rate: u32, extra_clients: &[String]) -> String {
    let change = "{ write = 'data' }, { write = 'page' }";
    let view = "{ read = 'page' }, { read = 'data' }";
    let change_arrivals = format!("poisson = '{}/s'", 100.0 * change_rate);
    let view_arrivals = format!("poisson = '{}/s'", 100 * view_rate);

    let tables = [
        store("page", 100, "cache.edge.ttl = '1s'"),
        store("data", 100, "cache.edge.ttl = '1s'"),
        extra_clients.concat(),
        clients("deploy", "IAD", &change_arrivals, change),
        clients("visitors", "IAD", &view_arrivals, view),
    ];
    scenario(2, 8, &tables)
}

/// Clients who read only this namespace.
fn readers_for(name: &str) -> String {
    formatdoc! {"
        [client.{name}]
        at = 'IAD'
        namespace = '{name}'
        arrivals.poisson = '2000/s'
    "}
}

/// A page is mixed if it changed between the fills of its keys. If their ages are independent and
/// uniform up to T, that has the probability 1 - 2 (m - 1 + e^-m) / m². With λT = 21, a view finds
/// each key missing with q = 1/22. Its age is then 0, and the other key differs with probability
/// 1 - (1 - e^-m) / m.
#[test]
#[ignore = "slow"]
fn independently_cached_keys_mix_versions() {
    for m in [0.3_f64, 2.0] {
        let both_cached = 1.0 - 2.0 * (m - 1.0 + (-m).exp()) / (m * m);
        let one_cached = 1.0 - (1.0 - (-m).exp()) / m;
        let q = 1.0 / 22.0;
        let expected = (1.0 - q) * (1.0 - q) * both_cached + 2.0 * q * (1.0 - q) * one_cached;

        let trials = trials(&pages(m, 1, &[readers_for("page"), readers_for("data")]));
        assert_ratio("mixed", &trials, expected, |trial| {
            (total_failures(trial), started_count(trial))
        });
    }
}

/// Keys that are only read together are filled together, and expire together. That must also hold
/// for the entries with which a trial begins.
#[test]
fn keys_read_together_never_mix_versions() {
    for (start, m, views) in [("start = 'cold'", 0.3, 2), ("", 2.0, 1), ("", 0.5, 10)] {
        let text = format!("{start}\n{}", pages(m, views, &[]));
        let trial = trial(&text.replace("trials = 20", "trials = 1"));

        assert!(trial.namespaces[0].overdue.count() > 20, "reads are stale");
        assert_eq!(total_failures(&trial), 0, "{text}");
    }

    // The same within one namespace, whose keys differ in popularity.
    let write = "{ write = 'kv', key = 'a' }, { write = 'kv', key = 'b' }";
    let read = "{ read = 'kv', key = 'a' }, { read = 'kv', key = 'b' }";
    let settings = indoc! {"
        cache.edge.ttl = '1s'
        keys.popularity.zipf = 1"};
    let tables = [
        store("kv", 20, settings),
        clients("deploy", "IAD", "poisson = '10/s'", write),
        clients("visitors", "IAD", "poisson = '100/s'", read),
    ];
    let trials = trials(&scenario(2, 8, &tables));
    assert_eq!(pooled_last_step(&trials).failed, [0; 4]);
}

/// So many keys that a flow hardly ever meets another.
const MANY_KEYS: u32 = 500_000;

/// The probability that a write has not reached NRT after this time, if the lag is
/// exponential with a mean of 1 s.
fn miss_probability(millis: u32) -> f64 {
    (-f64::from(millis - 5) / 1_000.0).exp()
}

/// 1,000 users in each trial write in IAD, and read in NRT.
fn run_jobs(db: &str, write: &str, read: &str) -> Vec<TrialResult> {
    let steps = format!(
        "{{ write = 'db', session = 'user'{write} }}, {{ read = 'db', at = 'NRT', session = 'user', {read} }}"
    );
    let tables = [
        lagging_store("db", MANY_KEYS, "lag.exponential.mean = '1s'"),
        format!("{db}\n"),
        clients("jobs", "IAD", "poisson = '20/s'", &steps),
    ];
    trials(&scenario(0, 50, &tables))
}

#[track_caller]
fn assert_missed_writes(trials: &[TrialResult], expected: f64) {
    assert_ratio("own missed", trials, expected, |trial| {
        (
            failure_count(trial, FlowFailure::ReadYourWrites),
            started_count(trial),
        )
    });
}

/// A flow fails if the lag outlasts its last attempt, and needs j retries if the write arrives
/// between two attempts.
#[test]
fn retries_wait_out_replication_lag() {
    for (growth, attempts) in [
        ("constant", &[200, 500, 800, 1_100][..]),
        ("exponential", &[50, 350, 950]),
    ] {
        let retries = attempts.len() - 1;
        let read = format!(
            "after = '{}ms', retries = {{ retries = {retries}, backoff = '300ms', \
             growth = '{growth}', jitter = false }}",
            attempts[0]
        );
        let trials = run_jobs("", "", &read);

        assert_missed_writes(&trials, miss_probability(attempts[retries]));
        for j in 1..=retries {
            let expected = miss_probability(attempts[j - 1]) - miss_probability(attempts[j]);
            assert_ratio("retries", &trials, expected, |trial| {
                (last_flow(trial).retries[j], started_count(trial))
            });
        }
    }
}

/// Attempts begin after 200, 700 and 1,200 ms. Only those that find no "not found" in the cache
/// can succeed.
#[test]
#[ignore = "slow"]
fn retries_within_negative_ttl_do_not_help() {
    let read = "after = '200ms', \
        retries = { retries = 2, backoff = '500ms', growth = 'constant', jitter = false }";

    for (negative, last_fetch) in [
        ("negative_ttl = '2s'", 200),
        ("negative_ttl = '1100ms'", 200),
        ("negative_ttl = '900ms'", 1_200),
        ("negative = false", 1_200),
    ] {
        let db = format!("keys.existing = 0\ncache.edge = {{ ttl = '5s', {negative} }}");
        assert_missed_writes(&run_jobs(&db, "", read), miss_probability(last_fetch));
    }
}

/// All keys must have arrived, and each has its own lag.
#[test]
#[ignore = "slow"]
fn parallel_read_requires_every_key() {
    for (keys, after) in [(2, 500), (5, 2_000)] {
        let read = format!("keys = {keys}, after = '{after}ms'");
        let trials = run_jobs("", &format!(", keys = {keys}"), &read);
        assert_missed_writes(&trials, 1.0 - (1.0 - miss_probability(after)).powi(keys));
    }
}

/// A change writes two keys, `gap` seconds apart. Visitors in NRT read them in the other order.
fn run_visits(stores: String, first: &str, second: &str, gap: f64) -> Vec<TrialResult> {
    let change = format!("{{ write = {first} }}, {{ write = {second}, after = '{gap}s' }}");
    let visit = format!("{{ read = {second} }}, {{ read = {first}, requires = 'at-least' }}");
    let tables = [
        stores,
        clients("deploy", "IAD", "every = '15s'", &change),
        clients("visitors", "NRT", "poisson = '1/s'", &visit),
    ];
    trials(&scenario(0, 6_000, &tables))
}

#[track_caller]
fn assert_too_old_per_change(trials: &[TrialResult], expected: f64) {
    assert_ratio("too old", trials, expected, |trial| {
        (
            failure_count(trial, FlowFailure::TooOld),
            change_count(trial),
        )
    });
}

/// Two writes g apart have independent exponential lags with mean L. The second overtakes the first
/// by L/2 e^(-g/L) on average, and λ times as many visitors see it alone. Only one log prevents
/// that, which needs one namespace.
#[test]
#[ignore = "slow"]
fn writes_reorder_without_shared_log() {
    let lag = "lag.exponential.mean = '1s'";
    let archive = "'db', key = 'archive'";
    let index = "'db', key = 'index'";

    let one_item = run_visits(lagging_store("db", 2, lag), archive, index, 0.0);
    assert_too_old_per_change(&one_item, 0.5);

    // A visitor draws one of three items, each of which has two keys.
    let gap = 0.5;
    let three_items = run_visits(lagging_store("db", 6, lag), archive, index, gap);
    assert_too_old_per_change(&three_items, 0.5 * f64::exp(-gap) / 3.0);

    let in_log = format!("{lag}, fan_out = 'log'");
    let stores = lagging_store("a", 1, &in_log) + &lagging_store("b", 1, &in_log);
    let two_logs = run_visits(stores, "'a'", "'b'", 0.0);
    assert_too_old_per_change(&two_logs, 0.5);

    let one_log = run_visits(lagging_store("db", 2, &in_log), archive, index, 0.0);
    assert_eq!(pooled_last_step(&one_log).failed, [0; 4]);
}

/// A search index receives the changes of a database after an exponential lag with a mean of 1 s.
#[test]
fn derived_namespace_violates_read_your_writes() {
    for (after, unordered) in [(0.3_f64, true), (1.5, false)] {
        let source = format!(
            "source = {{ namespace = 'db', lag.exponential.mean = '1s', unordered = {unordered} }}"
        );
        let steps = format!("{{ write = 'db' }}, {{ read = 'index', after = '{after}s' }}");
        let tables = [
            store("db", MANY_KEYS, ""),
            store("index", MANY_KEYS, &source),
            clients("users", "IAD", "poisson = '1/s'", &steps),
        ];
        let trials = trials(&scenario(0, 1_500, &tables));

        assert_missed_writes(&trials, (-after).exp());
    }
}

/// Each request fails with probability p, so a step with k retries and n keys with
/// f = (1 - (1 - p)^n)^(k + 1). A flow reaches step i with probability (1 - f)^i.
#[test]
fn flow_stops_at_first_failed_step() {
    for (p, keys, retries) in [(0.2_f64, 1, 0), (0.3, 2, 1)] {
        let mut options = format!("keys = {keys}");
        if retries > 0 {
            options += &format!(", retries.retries = {retries}");
        }
        let steps = ["write", "read", "delete"].map(|op| format!("{{ {op} = 'db', {options} }}"));
        let tables = [
            store("db", 100, ""),
            clients("users", "IAD", "poisson = '100/s'", &steps.join(", ")),
            formatdoc! {"
                [fault.errors]
                what.store-errors = {{ namespaces = ['db'], share = {p} }}
                start = '0s'
                for = '10s'
            "},
        ];
        let trials = trials(&scenario(0, 10, &tables));

        let failure_probability = (1.0 - (1.0 - p).powi(keys)).powi(retries + 1);
        for step in 0..3_u8 {
            let expected = (1.0 - failure_probability).powi(i32::from(step)) * failure_probability;
            assert_ratio("failed", &trials, expected, |trial| {
                let failed = last_flow(trial).steps[usize::from(step)].failed;
                (failed[FlowFailure::Error as usize], started_count(trial))
            });
        }
    }
}

/// Flows last 12 s, so those of the last 12 s end after the end of the trial. Each measured write
/// is the begin of a measured flow.
#[test]
fn flows_complete_after_trial_ends() {
    let steps = "{ write = 'db' }, { read = 'db', after = '6s' }, { update = 'db', after = '6s' }";
    let peak = indoc! {"
        [peak.sale]
        start = '15s'
        for = '5s'
        factor = 3
    "};
    let fault = indoc! {"
        [fault.slow]
        what.site-slow = { at = 'IAD', added = '1s' }
        start = '16s'
        for = '3s'
    "};

    for (arrivals, incident) in [
        ("every = '100ms'", ""),
        ("poisson = '10/s'", peak),
        ("poisson = '10/s'", fault),
    ] {
        let tables = [
            store("db", 10, ""),
            clients("users", "IAD", arrivals, steps),
            incident.to_owned(),
        ];
        let text = scenario(2, 20, &tables).replace("trials = 20", "trials = 2");
        let trial = trial(&text);

        let flows = last_flow(&trial);
        let writes = trial.namespaces[0].all.op(OpKind::Write).started();
        assert!(writes > 130, "{text}");
        assert_eq!(started_count(&trial), writes, "{text}");
        assert_eq!(flows.time.count(), writes, "{text}");
        assert!(
            flows.time.sum() >= u128::from(writes * 12_000 * MS),
            "{text}"
        );
        assert!(!rows(&text).is_empty());
    }
}

/// Ten flows a second for 100 s. A month has 2,592,000 s, so 25.92 million writes for $2 a million
/// and, with n keys, n times as many reads for $1.
#[test]
fn later_step_operations_count_once() {
    for (keys, at) in [(1_u32, "'IAD'"), (3, "['NRT', 'CDG']")] {
        let price = "price = { reads.each_million = 1, writes.each_million = 2 }";
        let steps = format!(
            "{{ write = 'db' }}, {{ read = 'db', keys = {keys}, at = {at}, after = '1s' }}"
        );
        let tables = [
            store("db", 1_000, price),
            clients("users", "IAD", "every = '100ms'", &steps),
        ];
        let scenario = load(&scenario(2, 102, &tables).replace("trials = 20", "trials = 2"));
        let results =
            edgelag_experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true);
        let results = results.expect("it exceeds no limit");

        let all = &results[0].trials[0].namespaces[0].all;
        assert_eq!(all.op(OpKind::Write).started(), 1_000);
        assert_eq!(all.op(OpKind::Read).started(), 1_000 * u64::from(keys));

        let summary = summarize(&results);
        for (part, expected) in [("writes", 51.84), ("reads", 25.92 * f64::from(keys))] {
            let cost = summary.find("db", part, "cost", "per_month");
            let cost = cost.expect("it has a price").value;
            assert!(
                (cost - expected).abs() < 1e-9,
                "{part}: {cost} for {expected}"
            );
        }
    }
}
