//! Tests automatic run sizing on scenarios where too few or too short trials give a wrong or
//! inconclusive verdict.
//!
//! A comment in each scenario file derives the true value.

use serde_json::Value;

use edgelag_test_support::repository::root;

use crate::edgelag::TestDir;
use crate::json_results::{assert_covers, metric, run, wide_interval};

/// Test cases as `(scenario name, expected verdict, true value)`.
const EXPECTED_VERDICTS: [(&str, &str, f64); 10] = [
    ("failover-utilization-too-low", "fail", 0.84),
    ("keys-start-in-step", "fail", 0.0534),
    ("long-wait-outlasts-trial", "fail", 0.0161),
    ("longest-outage-is-only-observed", "fail", 20.0),
    ("random-outages-undecided", "pass", 0.00309),
    ("rare-flow-is-dropped", "fail", 1.0),
    ("rare-stall", "fail", 0.7),
    ("rare-writes-and-fault-undecided", "fail", 0.00176),
    ("retries-hide-overload", "fail", 0.1667),
    ("think-time-outlasts-trial", "fail", 0.0582),
];

fn scenario(name: &str) -> String {
    std::fs::read_to_string(root().join(format!("tests/it/sizing/{name}.toml"))).unwrap()
}

fn first_threshold(scenario: &str, options: &str) -> Value {
    run(scenario, options)["thresholds"][0].take()
}

fn assert_expected_verdicts(seed: u32) {
    let options = format!("--seed {seed}");
    for (name, verdict, true_value) in EXPECTED_VERDICTS {
        let check = first_threshold(&scenario(name), &options);
        assert_eq!(check["status"], verdict, "{name}, seed {seed}: {check}");

        // A percentile whose tail comes from a few stalls has only a lower confidence bound.
        if name == "rare-stall" && check["ci_hi"].is_null() {
            let low = check["ci_lo"].as_f64();
            assert!(low.is_some_and(|low| low <= true_value), "{check}");
        } else {
            assert_covers(&check, true_value);
        }
    }

    let race = first_threshold(&scenario("rare-purge-race"), &options);
    assert_ne!(race["status"], "pass", "seed {seed}");
}

#[test]
#[ignore = "slow"]
fn verdicts_are_correct() {
    assert_expected_verdicts(1);
}

#[test]
#[ignore = "slow"]
fn verdicts_are_correct_across_seeds() {
    (2..=10).for_each(assert_expected_verdicts);
}

#[test]
fn unused_revalidation_window_needs_no_warmup() {
    let results = run(&scenario("long-stale-while-revalidate-is-refused"), "");
    assert_covers(metric(&results, "stale_rate"), 0.395);
}

/// Sampling must preserve cross-key purges. Each key gets 5 reads/s and 0.002 purges/s, half from
/// another key with the same tag, so one cache's miss ratio is 0.002 / 5.002. TTL expiry adds under
/// 1% more misses.
#[test]
#[ignore = "slow"]
fn sampling_preserves_cross_key_purges() {
    let results = run(&scenario("cdn-purge-is-refused"), "--set u.at=IAD");
    assert_covers(metric(&results, "origin_requests"), 2.0);
}

#[test]
#[ignore = "slow"]
fn expensive_trials_reduce_trial_count() {
    let dir = TestDir::empty().file("s.toml", scenario("budget-ignores-read-fan-out"));
    dir.edgelag("run s.toml -o out --effort 0.1").run().exits(3);

    let case = &dir.json("out/run.json")["cases"][0];
    let planned = case["rounds"].as_array().unwrap().last().unwrap();
    assert!(
        4 * case["trials"].as_u64().unwrap() < planned.as_u64().unwrap(),
        "{case}"
    );
}

/// Four 1 s trials are too short to observe a rare server stall or a rare flow, so both verdicts
/// must be inconclusive.
#[test]
fn unobserved_events_are_inconclusive() {
    for name in ["rare-stall", "rare-flow-is-dropped"] {
        let check = first_threshold(&scenario(name), "--duration 1s --trials 4");
        assert_eq!(check["status"], "inconclusive", "{name}");
    }
}

/// About 200 reads are too few for a two-sided p99 interval, but enough to fail a 1 ms limit. Every
/// format must report the one-sided bound behind that verdict, or the estimate would look exact.
#[test]
fn percentile_with_few_samples_reports_lower_bound() {
    let scenario =
        "namespace.kv = { keys = 10, replicas = ['IAD'], service.exponential.mean = '100ms' }
        client.users = { at = 'IAD', reads = '10/s' }";
    let options = "--duration 5s --trials 4 --require read.p99<1ms";
    // The p99 of an exponential distribution is ln 100 times its mean.
    let true_p99 = 0.1 * 100f64.ln();

    let results = run(scenario, options);
    let check = &results["thresholds"][0];
    assert_eq!(check["status"], "fail");
    assert!(check["ci_hi"].is_null(), "{check}");
    let low = check["ci_lo"].as_f64().unwrap();
    assert!(0.001 < low && low < true_p99, "{check}");
    assert_eq!(metric(&results, "read.p99")["ci_lo"], check["ci_lo"]);

    let dir = TestDir::empty().file("s.toml", scenario);
    let output = dir.edgelag(&format!("run s.toml -o out {options}")).run();
    assert!(output.stdout().contains("✗  ≥"), "{}", output.stdout());
    assert_eq!(dir.table("out/thresholds.csv")[0]["ci_hi"], "1e999");
}

/// Throughput must stay within 500 reads/s, whether a server pool or a quota sets that limit.
#[test]
#[ignore = "slow"]
fn retries_never_raise_throughput_above_capacity() {
    for limit in [
        "concurrency = 2, service = '4ms', queue = 10",
        "quota.reads = '500/s'",
    ] {
        for (rate, backoff) in [(550, "2s"), (600, "100ms"), (1_500, "1s")] {
            let scenario = format!(
                "namespace.kv = {{ keys = 1000, replicas = ['IAD'], {limit} }}
                 client.users = {{ at = 'IAD', reads = '{rate}/s', retries.backoff = '{backoff}' }}"
            );
            let results = run(&scenario, "--trials 4");
            let errors = wide_interval(metric(&results, "read.error_rate"));
            assert!(
                f64::from(rate) * (1.0 - errors.end()) <= 500.0,
                "{scenario}: {errors:?}"
            );
        }
    }
}

/// By the utilization law, 4,000 requests/s × 2 ms keeps 8 of 10 servers busy, no matter how long
/// requests take to arrive.
#[test]
#[ignore = "slow"]
fn utilization_is_independent_of_arrival_delay() {
    for clients in [
        "at = 'SYD', reads = '4000/s'",
        "at = 'IAD', reads = '4000/s', access = '2s'",
        "at = 'IAD', updates = '2000/s', think.exponential.mean = '2s'",
        "at = 'IAD', arrivals.poisson = '2000/s', steps = [{ read = 'kv' }, { read = 'kv', after.exponential.mean = '3s' }]",
    ] {
        let scenario = format!(
            "namespace.kv = {{ keys = 100_000, replicas = ['IAD'], concurrency = 10, service = '2ms' }}
             client.users = {{ {clients} }}"
        );
        assert_covers(metric(&run(&scenario, ""), "utilization"), 0.8);
    }
}

#[test]
#[ignore = "slow"]
fn busy_namespace_does_not_mask_quiet_namespace_failure() {
    let busy = "namespace.busy = { keys = 1_000_000, replicas = ['IAD'] }
        client.busy = { at = 'IAD', namespace = 'busy', reads = '50000/s', writes = '500/s' }
        namespace.kv = { keys = 100, replicas = ['IAD', 'FRA'], replication.primary-backup.lag = '1s' }";

    for (clients, threshold) in [
        ("namespace = 'kv', reads = '1/min'", "read.p50<100ms"),
        ("namespace = 'kv', writes = '10/day'", "write.p50<100ms"),
        (
            "arrivals.poisson = '1/h', steps = [{ write = 'kv' }, { read = 'kv', at = 'FRA' }]",
            "flow_failures<1%",
        ),
    ] {
        let scenario = format!("{busy}\nclient.quiet = {{ at = 'SYD', {clients} }}");
        let check = first_threshold(&scenario, &format!("--require {threshold}"));
        assert_eq!(check["status"], "fail", "{clients}: {check}");
    }
}

/// The flow generates all the writes, so write throughput must match its 0.2/s arrival rate. The
/// flow fails if Tokyo cached the key less than 60 s before the final read, which has probability
/// 50 / 120. Other clients' reads have a negligible effect on that probability.
#[test]
#[ignore = "slow"]
fn oversampling_preserves_flow_rate_and_failure_rate() {
    let scenario = "network.rtt.constant = '0ms'
        namespace.kv = { keys = 50_000, replicas = ['IAD'], cache.edge.ttl = '60s' }
        client.users = { at = 'IAD', reads = '5000/s' }
        client.device.at = 'NRT'
        client.device.arrivals.poisson = '0.2/s'
        client.device.steps = [
            { read = 'kv' },
            { write = 'kv', at = 'CDG', after.uniform = { min = '0s', max = '2min' } },
            { read = 'kv', after = '10s' },
        ]";

    let results = run(scenario, "--trials 20 --require write.throughput<1/s");
    assert_covers(metric(&results, "flow_failures"), 50.0 / 120.0);
    assert_covers(&results["thresholds"][0], 0.2);
}

#[test]
#[ignore = "slow"]
fn rare_or_slow_causes_never_pass() {
    for name in [
        "faults-during-the-warm-up",
        "rare-long-think-time",
        "rare-long-stream-lag",
        "rare-updates",
    ] {
        assert_ne!(
            first_threshold(&scenario(name), "--trials 10")["status"],
            "pass",
            "{name}"
        );
    }
}

/// A 100,000 s delay with probability 1e-7 adds 10 ms to the true mean. The confidence interval
/// must cover that mean even though the run is too short to observe the delay.
#[test]
fn mean_accounts_for_unobserved_tail_delays() {
    let spiky = "mixture = [{ weight = 1_000_000, of = '0ms' }, { weight = 0.1, of = '100000s' }]";
    let reads = "client.users.reads = '1000/s'";
    let flows = "client.users.arrivals.poisson = '1000/s'";

    for (traffic, delay, mean) in [
        (reads, format!("client.users.access.{spiky}"), "read.mean"),
        (reads, format!("network.jitter.{spiky}"), "read.mean"),
        (
            flows,
            format!("client.users.steps = [{{ write = 'kv' }}, {{ read = 'kv', after.{spiky} }}]"),
            "flow_time.mean",
        ),
    ] {
        let scenario = format!(
            "network.rtt.constant = '1ms'
             namespace.kv = {{ keys = 1000, replicas = ['IAD'] }}
             client.users.at = 'FRA'
             {traffic}
             {delay}"
        );
        let check = first_threshold(
            &scenario,
            &format!("--duration 2s --trials 4 --require {mean}<5ms"),
        );
        assert_ne!(check["status"], "pass", "{delay}");
        assert_covers(&check, 0.011);
    }
}

/// Checks that a read transfers its 1 kB value with probability 1 − e^−0.05. Each key is written
/// every 10 s on average, and a value is readable only from age 0.5 s to 1 s.
#[test]
fn historical_reads_do_not_transfer_expired_values() {
    let scenario =
        "client.users = { at = 'FRA', reads = '200/s', writes = '100/s', expires = '1s' }
        namespace.kv.keys = { count = 1000, size = '1kB' }
        namespace.kv.replicas = ['FRA', 'IAD', 'SIN']
        namespace.kv.replication.consensus.reads.past = '500ms'
        network.rtt.constant = '0ms'
        namespace.kv.cache.edge.ttl = '1ms'";

    for options in ["--duration 5s", "--duration 60s", "--execution sequential"] {
        let results = run(scenario, &format!("--trials 10 {options}"));
        assert_covers(metric(&results, "origin_bytes"), 200e3 * 0.0488);
    }
}

/// Historical reads lag by 2 s, so they never see values that expire after 1 s. With negative
/// caching off, every read must reach the origin.
#[test]
fn historical_reads_do_not_cache_expired_values() {
    let scenario = "client.users = { at = 'FRA', reads = '200/s', writes = '10/s', expires = '1s' }
        namespace.kv.keys = 10
        namespace.kv.replicas = ['FRA', 'IAD', 'SIN']
        namespace.kv.replication.consensus.reads.past = '2s'
        namespace.kv.cache.edge = { ttl = '5s', negative = false, coalesce = false }";
    assert_covers(
        metric(&run(scenario, "--trials 4"), "origin_requests"),
        200.0,
    );
}

/// Half the source keys were last written with a 1 s expiry, and nearly all of those have expired.
/// Half the reads from the derived namespace should therefore find nothing.
#[test]
fn derived_namespace_starts_with_unexpired_source_values() {
    let scenario = "namespace.kv = { keys = 100_000, replicas = ['IAD'] }
        namespace.copy = { keys = 100_000, replicas = ['FRA'], source.namespace = 'kv' }
        client.guests = { at = 'IAD', namespace = 'kv', writes = '10/s', expires = '1s' }
        client.members = { at = 'IAD', namespace = 'kv', writes = '10/s' }
        client.search = { at = 'FRA', namespace = 'copy', reads = '100/s' }";

    assert_covers(metric(&run(scenario, "--trials 10"), "not_found"), 0.5);
}

/// Builds a scenario with uniform key popularity, so its stale-read rate equals the per-key write
/// rate times the mean lag.
fn rarely_stale_scenario(keys: u32, lag: &str) -> String {
    format!(
        "network.rtt.constant = '0ms'
        namespace.kv = {{ keys = {keys}, replicas = ['IAD', 'FRA'], replication.primary-backup.{lag} }}
        client.users = {{ at = 'FRA', reads = '5000/s', writes = '1/s' }}"
    )
}

#[test]
fn short_lag_passes_with_few_writes() {
    let check = first_threshold(
        &rarely_stale_scenario(1_000_000, "lag = '100ms'"),
        "--trials 4 --require stale_rate<0.1%",
    );
    assert_eq!(check["status"], "pass", "{check}");
}

#[test]
#[ignore = "slow"]
fn intervals_cover_unobserved_stale_reads() {
    for keys in [1_000, 100_000] {
        for (lag, mean_seconds) in [
            ("lag = '10ms'", 0.01),
            ("fan_out.pull = '2s'", 1.0),
            (
                "lag.mixture = [{ weight = 99, of = '0ms' }, { weight = 1, of = '60s' }]",
                0.6,
            ),
        ] {
            let results = run(&rarely_stale_scenario(keys, lag), "--trials 4");
            assert_covers(
                metric(&results, "stale_rate"),
                mean_seconds / f64::from(keys),
            );
        }
    }
}

/// Frankfurt polls one key, which is stale 0.1% of the time and receives 200 of every 5,200 reads,
/// so the true stale rate exceeds the threshold. Writes to other keys say nothing about the polled
/// key and must not count as evidence for a pass.
#[test]
fn hot_key_needs_own_writes_to_pass() {
    let scenario = "network.rtt.constant = '0ms'
        namespace.kv = { keys = 10_000, replicas = ['IAD', 'FRA'], replication.primary-backup.lag = '1s' }
        client.users = { at = 'IAD', reads = '5000/s', writes = '10/s' }
        client.poll = { at = 'FRA', reads = '200/s', keys.popularity.hot-spot = { keys = '0.01%', operations = '100%' } }";
    let check = first_threshold(scenario, "--trials 4 --require stale_rate<0.003%");
    assert_ne!(check["status"], "pass", "{check}");
}

/// Each read fans out to nine replicas, so trials cost far more than predicted. The run must stop
/// after its two pilot trials.
#[test]
#[ignore = "slow"]
fn expensive_first_round_stops_after_pilot() {
    let dir = TestDir::empty().file("s.toml", scenario("budget-ignores-read-fan-out"));
    dir.edgelag("run s.toml -o out --duration 30min").run();
    assert_eq!(dir.json("out/run.json")["cases"][0]["trials"], 2);
}

#[test]
fn staleness_without_sampled_writes_is_untested() {
    let scenario = rarely_stale_scenario(10, "lag = '1s'").replace("'1/s'", "'1/day'");
    let check = first_threshold(
        &scenario,
        "--duration 1s --trials 4 --require staleness.p99<1min",
    );
    assert_eq!(check["reason"], "untested", "{check}");
}

#[test]
fn failed_run_does_not_suggest_more_effort() {
    let options = "--effort 0.01 --require read.throughput<1/s --require stale_rate<0.0001%";
    let results = run(&rarely_stale_scenario(1_000_000, "lag = '100ms'"), options);
    assert_eq!(results["thresholds"][1]["status"], "inconclusive");
    assert!(
        !results["summary"].to_string().contains("effort"),
        "{results}"
    );
}

/// The longest outage must reflect the 1% of elections that take over 19 s. If trials were pooled,
/// the error rate after 19 s would be too low to count as an outage.
#[test]
#[ignore = "slow"]
fn more_trials_do_not_hide_slowest_election() {
    let options = "--trials 600 --set users.reads=10/s --set users.writes=10/s";
    let check = first_threshold(&scenario("longest-outage-is-only-observed"), options);
    assert!(check["value"].as_f64().unwrap() > 19.0, "{check}");
}

/// A 280 s timer fires exactly once in most 300 s trials. If a few such trials agreed, the rate
/// would be 7% too low, with a confidence interval that is too narrow to reveal it.
#[test]
fn timers_fire_at_their_true_rate() {
    let ten_keys = |settings| {
        format!(
            "client.users = {{ at = 'FRA', reads = '50/s', writes = '10/s' }}
             namespace.kv = {{ keys = 10, {settings} }}"
        )
    };
    let pull = "replicas = ['IAD', 'FRA'], replication.primary-backup.fan_out.pull = '280s'";
    let refresh = "replicas = ['IAD'], cache.edge.refresh_every = '280s'";
    let purge = "replicas = ['IAD'], cache.edge = { ttl = 'never', purge.batch = '280s' }";

    // Each batch of 14,000 writes drains in 14 s, so the queue averages 7,000 for 5% of the time.
    let stream = "client.editors = { at = 'FRA', namespace = 'db', writes = '50/s' }
        client.users = { at = 'FRA', namespace = 'kv', reads = '1/s' }
        namespace.db = { keys = 100_000, replicas = ['FRA'] }
        [namespace.kv]
        keys = 100_000
        replicas = ['FRA']
        service = '1ms'
        concurrency = 1
        source = { namespace = 'db', batch = '280s' }";

    for (scenario, name, true_value) in [
        (ten_keys(pull), "polls", 1.0 / 280.0),
        (ten_keys(refresh), "polls", 10.0 / 280.0),
        (ten_keys(purge), "origin_requests", 10.0 / 280.0),
        (stream.to_owned(), "queue_length", 350.0),
    ] {
        for seed in 1..=3 {
            let results = run(&scenario, &format!("--seed {seed} --trials 4"));
            let value = metric(&results, name)["value"].as_f64().unwrap();
            assert!(
                (value / true_value - 1.0).abs() < 0.03,
                "{scenario}\nseed {seed}: {name} is {value}, not {true_value}"
            );
        }
    }
}
