//! Servers, links and quotas get the full load of a sampled trial.

use std::sync::atomic::{AtomicU32, Ordering};

use indoc::{formatdoc, indoc};

use edgelag_sim::{Execution, record_trial, run_trial};
use edgelag_stats::Estimate;
use edgelag_test_support::lab::{Finding, load, run};

/// A million reads a second for ten minutes, at one replica without a cache. `rest` continues the
/// table of the namespace.
fn million_reads(rest: &str) -> String {
    format!(
        r#"
        seed = 1
        trials = 8
        duration = "10min"
        warmup = "0s"
        sample = 100_000
        network.rtt.constant = "1ms"

        [client.users]
        at = ["FRA"]
        namespace = "kv"
        arrivals.poisson = "1000000/s"
        mix = {{ read = 1 }}

        [namespace.kv]
        keys = {{ count = 1_000_000, popularity.zipf = 1 }}
        replicas = ["FRA"]
        replication.single = {{}}
        {rest}
        "#
    )
}

/// The same with servers whose exponential service times have this mean.
fn with_servers(servers: u32, mean: &str, rest: &str) -> String {
    million_reads(&formatdoc! {"
        [site.store]
        at = 'replicas'
        servers = {servers}
        service.read.exponential.mean = '{mean}'
        {rest}"})
}

/// Half the length of the 95 % interval.
fn margin(estimate: Estimate) -> f64 {
    let (low, high) = estimate.interval.expect("several trials have an interval");
    (high - estimate.value).max(estimate.value - low)
}

/// Asserts agreement within twice the margin, which must itself be at most this share of the value.
#[track_caller]
fn agrees(what: &str, estimate: Estimate, expected: f64, precision: f64) {
    let margin = margin(estimate);
    let comparison = format!(
        "{what}: {:.7} ± {margin:.7} for {expected:.7}",
        estimate.value
    );
    println!("{comparison}");
    assert!(
        (estimate.value - expected).abs() <= 2.0 * margin,
        "{comparison}"
    );
    assert!(margin <= precision * expected, "{comparison}");
}

/// Erlang B: the share of requests that find all servers busy, without a queue.
fn erlang_b(servers: u32, offered: f64) -> f64 {
    let mut blocked = 1.0;
    for server in 1..=servers {
        blocked = offered * blocked / (f64::from(server) + offered * blocked);
    }
    blocked
}

/// In M/M/c with the load ρ, the share C = B / (1 − ρ (1 − B)) waits, for C S / (c (1 − ρ)) on
/// average. By Little's law a million times as many requests wait.
///
/// 100,000 operations give the load to 0.3 %. At 95 % that moves the mean wait of a trial by 14 %.
#[test]
#[ignore = "slow"]
fn waits_follow_erlang_c() {
    for (servers, micros) in [(50, 40.0), (200, 190.0)] {
        let found = run(&with_servers(servers, &format!("{micros}us"), ""));

        let load = micros / f64::from(servers);
        let b = erlang_b(servers, micros);
        let waiting = b / (1.0 - load * (1.0 - b));
        let wait = waiting * micros * 1e-6 / (f64::from(servers) - micros);

        let site = |metric, stat| found.site("FRA", metric, stat);
        agrees("utilization", site("utilization", "rate"), load, 0.01);
        agrees("peak", site("utilization", "max"), load, 0.01);
        // Histograms count less than 512 ns as no wait. Those who wait do so exponentially.
        let beyond_512ns = waiting * (-512e-9 * waiting / wait).exp();
        agrees("waiting", found.waits("FRA"), beyond_512ns, 0.2);
        agrees("wait", site("queue_wait", "mean"), wait, 0.3);
        agrees("queue", site("queue_length", "mean"), wait * 1e6, 0.3);
    }
}

/// The backup refuses 99 % of its requests, and the primary repeats each write until it is taken.
/// That must happen once the clients have stopped.
#[test]
fn a_trial_ends_although_a_queue_is_full_at_the_end() {
    /// Progress is reported every 16,384 events, and the trial has about 2,000 operations.
    const MAX_REPORTS: u32 = 1_000;

    let scenario = load(indoc! {r#"
        seed = 1
        trials = 2
        duration = "20s"
        sample = 2_000
        network.rtt.constant = "20ms"

        [namespace.kv]
        keys.count = 100
        replicas = ["IAD", "FRA"]
        replication.primary-backup = { primary = "IAD", read_from = "nearest", fan_out = "log" }

        [client.users]
        at = "FRA"
        namespace = "kv"
        reads = "1000/s"
        writes = "10/s"

        [site.backup]
        at = "FRA"
        servers = 1
        queue = 2
        service = { read = "100ms", write = "5ms" }
    "#});
    let case = &scenario.cases[0];
    assert!(case.sample.is_some());

    for execution in [Execution::General, Execution::Direct] {
        let reports = AtomicU32::new(0);
        let may_continue = |_| reports.fetch_add(1, Ordering::Relaxed) < MAX_REPORTS;
        run_trial(case, 0, execution, 1, &may_continue).expect("it ends by itself");
    }
}

/// A million servers never queue. A million reads of 1 ms keep 1,000 busy.
#[test]
fn ample_servers_count_all_work() {
    let found = run(&with_servers(1_000_000, "1ms", ""));
    agrees("busy", found.site("FRA", "utilization", "rate"), 1e-3, 0.01);
    agrees("peak", found.site("FRA", "utilization", "max"), 1e-3, 0.01);
    assert!(found.site("FRA", "queue_wait", "mean").value == 0.0);
}

/// In M/M/c/K, each further place in the queue is ρ times as likely to be the last one taken. So
/// the share B ρ^K / (1 + B (ρ + … + ρ^K)) is refused.
#[test]
#[ignore = "slow"]
fn a_full_queue_refuses_as_in_m_m_c_k() {
    for (micros, places) in [(19.0, 5), (30.0, 300)] {
        let queue = format!("queue = {places}");
        let found = run(&with_servers(20, &format!("{micros}us"), &queue));

        let b = erlang_b(20, micros);
        let load = micros / 20.0;
        let queued: f64 = (1..=places).map(|place| load.powi(place)).sum();
        let refused = b * load.powi(places) / (1.0 + b * queued);
        agrees(
            "refused",
            found.site("FRA", "queue_rejections", "rate"),
            refused,
            0.05,
        );
        agrees(
            "failed",
            found.read("error_rate", "overloaded"),
            refused,
            0.05,
        );
    }
}

/// The load is 0.5, and 1.5 for 20 s: the backlog grows to 10 s, and is gone 20 s later. Its mean is
/// 5 s for 40 of 600 s, and the servers complete 2 million requests in each of its seconds.
///
/// A peak of three times the traffic brings 60 + 20 million of 640 million reads in those 40 s. If
/// a fault makes the servers three times as slow instead, 20 / 3 million reads remain when it ends,
/// and are gone after 20 / 3 s.
#[test]
#[ignore = "slow"]
fn a_backlog_grows_and_drains_as_a_fluid() {
    let peak = indoc! {"
        [peak.sale]
        start = '2min'
        for = '20s'
        factor = 3"};
    let found = run(&with_servers(1_000, "500us", peak));
    let site = |metric, stat| found.site("FRA", metric, stat);
    agrees(
        "queue",
        site("queue_length", "mean"),
        2e6 * 200.0 / 600.0,
        0.1,
    );
    agrees("wait", site("queue_wait", "mean"), 5.0 * 80.0 / 640.0, 0.1);
    assert!((site("utilization", "max").value - 1.0).abs() < 1e-3);

    let fault = indoc! {"
        [fault.slow]
        what.site-slow = { at = 'FRA', factor = 3 }
        start = '2min'
        for = '20s'"};
    let found = run(&with_servers(1_000, "500us", fault));
    let area = 20e6 / 3.0 * (20.0 + 20.0 / 3.0) / 2.0;
    agrees(
        "slow queue",
        found.site("FRA", "queue_length", "mean"),
        area / 600.0,
        0.15,
    );
    agrees(
        "slow wait",
        found.site("FRA", "queue_wait", "mean"),
        area / 600e6,
        0.15,
    );
}

/// A value of 1,000 bytes takes 0.8 µs at 10 Gbit/s. In M/D/1 at the load 0.8 it waits for twice
/// that time (Pollaczek and Khinchine).
#[test]
#[ignore = "slow"]
fn a_link_is_a_queue_with_one_server() {
    let text = million_reads(indoc! {"
        [site.store]
        at = 'replicas'
        bandwidth = '10Gbit/s'"})
    .replace("popularity.zipf = 1", "size.constant = '1000B'");
    let found = run(&text);
    agrees("latency", found.read("latency", "mean"), 2.4e-6, 0.03);
    agrees("egress", found.site("FRA", "egress", "rate"), 1e9, 0.01);
}

/// A partition with λ reads a second and the limit L rejects λ − L of them, if that is positive: the
/// burst of a second evens out chance. Key k has the share 1 / (k H) of the reads.
#[test]
#[ignore = "slow"]
fn each_partition_of_a_quota_has_its_own_load() {
    let harmonic: f64 = (1..=1_000_000).map(|rank| 1.0 / f64::from(rank)).sum();

    for (partitions, limit) in [
        (1, 700_000),
        (8, 110_000),
        (1_000, 1_000),
        (1_000_000, 5_000),
    ] {
        let quota = format!("quota = {{ reads = '{limit}/s', partitions = {partitions} }}");
        let found = run(&million_reads(&quota));

        let mut loads = vec![0.0; partitions];
        for key in 0..1_000_000 {
            loads[key % partitions] += 1e6 / (key + 1) as f64 / harmonic;
        }
        let excess = loads.iter().map(|load| (load - f64::from(limit)).max(0.0));
        let rejected = excess.sum::<f64>() / 1e6;
        agrees(
            &quota,
            found.read("error_rate", "throttled"),
            rejected,
            0.05,
        );
    }
}

/// Servers refuse a third of the attempts, and clients try once more.
fn overloaded_with_retries() -> String {
    let retries = "retries = { retries = 1, backoff = '50ms' }";
    with_servers(20, "30us", "queue = 100").replace("mix =", &format!("{retries}\nmix ="))
}

/// Retries change the load, so the trial needs many passes.
#[test]
#[ignore = "slow"]
fn executions_and_recordings_see_the_same_waits() {
    let text = overloaded_with_retries().replace("sample = 100_000", "sample = 20_000");
    let case = &load(&text).cases[0];

    let general = run_trial(case, 0, Execution::General, 1, &|_| true).unwrap();
    let direct = run_trial(case, 0, Execution::Direct, 2, &|_| true).unwrap();
    let (recorded, _history) = record_trial(case, 0).unwrap();
    assert!(direct.to_bytes() == general.to_bytes());
    assert!(recorded.to_bytes() == general.to_bytes());
}

/// With one retry, λ (1 + p) attempts arrive and the capacity λ / 1.5 accepts the share 1 − p. So
/// p² = 1 / 3 of the reads fail, as without retries, but the servers refuse p = 0.577.
#[test]
#[ignore = "slow"]
fn retries_add_to_the_load() {
    let text = overloaded_with_retries().replace("trials = 8", "trials = 4");
    let found = run(&text);
    let refused = (1.0_f64 / 3.0).sqrt();
    agrees(
        "refused",
        found.site("FRA", "queue_rejections", "rate"),
        refused,
        0.03,
    );
    agrees(
        "failed",
        found.read("error_rate", "overloaded"),
        1.0 / 3.0,
        0.05,
    );
}

fn error_of(text: &str) -> String {
    let result = run_trial(&load(text).cases[0], 0, Execution::Direct, 1, &|_| true);
    result.expect_err("it is refused").to_string()
}

#[test]
fn what_a_sample_cannot_tell_is_refused() {
    let two_limits = million_reads("quota = { requests = '500000/s', reads = '600000/s' }");
    assert!(error_of(&two_limits).starts_with(
        "trial 0 was stopped: the quota of kv rejects requests both by `requests` and by `reads`"
    ));

    // Each of 100 cities has 200 operations of the sample, which give its load to 7 %.
    let cities = indoc! {"
        seed = 1
        trials = 8
        duration = '10min'
        warmup = '0s'
        sample = 20_000
        network.rtt.geo.profile = 'backbone'
        [client.users]
        at = 'edges'
        per_location = true
        namespace = 'kv'
        arrivals.poisson = '10000/s'
        mix = { read = 1 }
        [namespace.kv]
        keys = { count = 10, popularity.zipf = 1 }
        replicas = ['FRA']
        cache.edge.ttl = '1s'
        replication.single = {}
        [site.store]
        at = 'edges'
        servers = 10
        service.hit.exponential.mean = '950us'
        [locations]
        edges = { top = 100 }
    "};
    assert!(error_of(cities).contains("the sample is too small to tell whether the load on"));
}

/// 4,000 reads a second through two caches with a TTL of 5 s, whose misses keep the origin busy.
fn behind_caches(sample: &str, servers: u32, rest: &str) -> Finding {
    run(&format!(
        r#"
        seed = 1
        trials = 6
        duration = "150s"
        warmup = "10s"
        sample = {sample}
        network.rtt.constant = "10ms"

        [client.users]
        at = ["LHR", "AMS"]
        per_location = true
        namespace = "kv"
        arrivals.poisson = "2000/s"
        mix = {{ read = 1 }}

        [namespace.kv]
        keys = {{ count = 10_000, popularity.zipf = 1 }}
        replicas = ["FRA"]
        replication.single = {{}}
        cache.edge.ttl = "5s"

        [site.origin]
        at = "replicas"
        servers = {servers}
        service.read.lognormal = {{ median = "10ms", sigma = 0.5 }}
        {rest}
        "#
    ))
}

/// Asserts that a figure of a sample lies within twice the joint margin of that of a full run.
#[track_caller]
fn assert_alike(what: &str, sampled: Estimate, full: Estimate) {
    let joint = margin(sampled).hypot(margin(full));
    let comparison = format!("{what}: {} for {} ± {joint}", sampled.value, full.value);
    println!("{comparison}");
    assert!(
        (sampled.value - full.value).abs() <= 2.0 * joint,
        "{comparison}"
    );
}

fn compare_with_full_run(servers: u32, rest: &str) {
    let sampled = behind_caches("150_000", servers, rest);
    let full = behind_caches("'off'", servers, rest);

    for (metric, stat) in [
        ("utilization", "rate"),
        ("queue_wait", "mean"),
        ("queue_length", "mean"),
    ] {
        assert_alike(
            metric,
            sampled.site("FRA", metric, stat),
            full.site("FRA", metric, stat),
        );
    }
    for stat in ["mean", "p99"] {
        assert_alike(
            &format!("{stat} latency"),
            sampled.read("latency", stat),
            full.read("latency", stat),
        );
    }
}

#[test]
#[ignore = "slow: simulates 4 million operations"]
fn a_busy_origin_behind_caches_is_as_in_a_full_run() {
    compare_with_full_run(14, "");
}

#[test]
#[ignore = "slow: simulates 4 million operations"]
fn a_restart_of_caches_floods_the_origin_as_in_a_full_run() {
    let restart = indoc! {"
        [fault.restart]
        start = '60s'
        for = '1s'
        what.site-down = { at = ['LHR', 'AMS'], caches_only = true }"};
    compare_with_full_run(16, restart);
}
