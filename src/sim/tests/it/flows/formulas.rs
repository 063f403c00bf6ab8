//! Checks flow failure rates against closed-form results.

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

/// Returns TOML for a single-replica namespace in IAD. Local clients see zero latency.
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

/// Returns TOML for a namespace that replicates from IAD to NRT in 5 ms, plus any lag set in
/// `options`.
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

/// Assembles `tables` into a 20-trial scenario. `warmup` and `duration` are in seconds.
fn scenario(warmup: u32, duration: u32, tables: &[String]) -> String {
    let tables = tables.concat();
    formatdoc! {"
        trials = 20
        warmup = '{warmup}s'
        duration = '{duration}s'
        network.rtt.constant = '10ms'
        {tables}"}
}

/// Returns how many times the `deploy` flow ran. That flow must be the scenario's first.
fn change_count(trial: &TrialResult) -> u64 {
    trial.flows[0].outcomes().count()
}

/// Returns the expected number of reads that still see the old value more than `grace_period`
/// seconds after a change.
///
/// With read rate λ and TTL T, the cache alternates between holding the entry for T and sitting
/// empty for a mean of 1/λ. The entry is therefore cached at the time of a change with probability
/// λT / (1 + λT), and its residual lifetime is uniform between 0 and T.
fn expected_stale_reads(rate: f64, ttl: f64, grace_period: f64) -> f64 {
    (rate * (ttl - grace_period)).powi(2) / (2.0 * (1.0 + rate * ttl))
}

/// Runs trials of 200 deploys each. A deploy writes two namespaces, configured by `first` and
/// `second`, and visitors read them in reverse order.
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

/// Checks how often a stale cached page references an asset deleted `keep` seconds after a deploy.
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

/// Models signing key rotation, where a new token is verified against a stale cached key set.
/// Refetching the set on an unknown key ID (`by_version`) eliminates the failures.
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

/// Builds a scenario with 100 pages, each made of two keys with a 1 s TTL. Both rates are per page
/// per second.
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

/// Returns TOML for a client group that reads only namespace `name`.
fn readers_for(name: &str) -> String {
    formatdoc! {"
        [client.{name}]
        at = 'IAD'
        namespace = '{name}'
        arrivals.poisson = '2000/s'
    "}
}

/// A view mixes versions if the page changed between the two cache fills. With m changes per TTL
/// and independent, uniform entry ages, the probability is 1 - 2 (m - 1 + e^-m) / m².
///
/// At 21 reads per TTL, each key also misses with probability q = 1/22. If only one key misses, its
/// entry has age 0, and the versions differ with probability 1 - (1 - e^-m) / m.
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

/// Keys that are always read together fill and expire in lockstep. Prewarmed entries must preserve
/// that correlation.
#[test]
fn keys_read_together_never_mix_versions() {
    for (start, m, views) in [("start = 'cold'", 0.3, 2), ("", 2.0, 1), ("", 0.5, 10)] {
        let text = format!("{start}\n{}", pages(m, views, &[]));
        let trial = trial(&text.replace("trials = 20", "trials = 1"));

        assert!(trial.namespaces[0].stale_by.count() > 20, "reads are stale");
        assert_eq!(total_failures(&trial), 0, "{text}");
    }

    // Repeat with both keys in one namespace and skewed popularity.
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

/// A key count large enough that two flows almost never pick the same key.
const MANY_KEYS: u32 = 500_000;

/// Returns the probability that a write still hasn't reached NRT after `millis`, given an
/// exponential lag with a 1 s mean.
fn miss_probability(millis: u32) -> f64 {
    (-f64::from(millis - 5) / 1_000.0).exp()
}

/// Runs trials in which about 1,000 users each write in IAD and then read in NRT.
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

/// Checks the retry distribution. A flow retries j times if the write arrives between attempts j -
/// 1 and j (zero-based), and fails if it arrives after the last.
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

/// Attempts start at 200, 700, and 1,200 ms. An attempt that hits a negative cache entry always
/// fails, so the failure rate depends on the last attempt that reaches the store.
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

/// Keys replicate with independent lags, and the step fails if any one of them is late.
#[test]
#[ignore = "slow"]
fn parallel_read_requires_every_key() {
    for (keys, after) in [(2, 500), (5, 2_000)] {
        let read = format!("keys = {keys}, after = '{after}ms'");
        let trials = run_jobs("", &format!(", keys = {keys}"), &read);
        assert_missed_writes(&trials, 1.0 - (1.0 - miss_probability(after)).powi(keys));
    }
}

/// Runs trials in which each change writes `first` and, `gap` seconds later, `second`. Visitors in
/// NRT read the keys in reverse order.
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

/// Suppose two writes are g seconds apart, with independent exponential lags of mean L. On average,
/// the second is visible without the first for (L/2) e^(-g/L) seconds. Multiplying by the visit
/// rate gives the failures per deploy. A shared log prevents this reordering, but a log can't span
/// namespaces.
#[test]
#[ignore = "slow"]
fn writes_reorder_without_shared_log() {
    let lag = "lag.exponential.mean = '1s'";
    let archive = "'db', key = 'archive'";
    let index = "'db', key = 'index'";

    let one_item = run_visits(lagging_store("db", 2, lag), archive, index, 0.0);
    assert_too_old_per_change(&one_item, 0.5);

    // Six keys form three archive/index pairs, so only a third of the visitors read the pair that
    // changed.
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

/// A search index trails its database by an exponential lag (mean 1 s), so a read t seconds after a
/// write must miss it with probability e^(−t).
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

/// If requests fail with probability p, a step with n keys and k retries fails with probability f =
/// (1 - (1 - p)^n)^(k + 1). Step i (zero-based) then runs with probability (1 - f)^i.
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

/// Flows take 12 s, so any that start in the last 12 s outlive the trial. They must still be
/// counted: every flow starts with one write, so the measured flow and write counts must match.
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

/// Ten flows per second give 1,000 writes in 100 s, or 25.92 million per month (2,592,000 s), at $2
/// per million. Reading n keys per flow gives n times as many reads, at $1 per million.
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
