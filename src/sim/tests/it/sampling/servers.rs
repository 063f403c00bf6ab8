//! Checks that servers, links, and quotas see the full load even when a trial simulates only a
//! sample of it.

use indoc::{formatdoc, indoc};

use edgelag_model::case::{QueueImpact, UnmodeledQueue};
use edgelag_sim::{Execution, record_trial, run_trial};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{CaseResult, load, load_with, run};

/// Builds a ten-minute scenario that sends a million reads/s to one uncached replica. `rest` is
/// appended to the namespace table.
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

/// Extends `million_reads` with a pool of servers that have exponential service times.
fn with_servers(servers: u32, mean: &str, rest: &str) -> String {
    million_reads(&formatdoc! {"
        [site.store]
        at = 'replicas'
        concurrency = {servers}
        service.read.exponential.mean = '{mean}'
        {rest}"})
}

/// Returns the margin of error: the wider side of the 95% confidence interval.
fn margin(estimate: IntervalEstimate) -> f64 {
    let (low, high) = estimate.interval.expect("several trials have an interval");
    (high - estimate.value).max(estimate.value - low)
}

/// Asserts that `estimate` is within two margins of error of `expected`, and that the margin is at
/// most `precision * expected`.
#[track_caller]
fn assert_agrees(label: &str, estimate: IntervalEstimate, expected: f64, precision: f64) {
    let margin = margin(estimate);
    let comparison = format!(
        "{label}: {:.7} ± {margin:.7} for {expected:.7}",
        estimate.value
    );
    println!("{comparison}");
    assert!(
        (estimate.value - expected).abs() <= 2.0 * margin,
        "{comparison}"
    );
    assert!(margin <= precision * expected, "{comparison}");
}

/// Returns the Erlang B blocking probability: the fraction of requests that find every server busy
/// in a system with no queue.
fn erlang_b(servers: u32, offered_load: f64) -> f64 {
    let mut blocked = 1.0;
    for server in 1..=servers {
        blocked = offered_load * blocked / (f64::from(server) + offered_load * blocked);
    }
    blocked
}

/// In an M/M/c queue with utilization ρ, Erlang B value B, and mean service time S, a request waits
/// with probability C = B / (1 − ρ (1 − B)). The mean wait is C S / (c (1 − ρ)). By Little's law,
/// the mean queue length is that wait times a million reads/s.
///
/// Confidence intervals include the error in the load estimate, so 95% utilization needs a larger
/// sample.
#[test]
#[ignore = "slow"]
fn waits_follow_erlang_c() {
    for (servers, micros) in [(50, 40.0), (200, 190.0)] {
        let scenario = with_servers(servers, &format!("{micros}us"), "");
        let result = run(&scenario.replace("sample = 100_000", "sample = 600_000"));

        let load = micros / f64::from(servers);
        let b = erlang_b(servers, micros);
        let wait_probability = b / (1.0 - load * (1.0 - b));
        let wait = wait_probability * micros * 1e-6 / (f64::from(servers) - micros);

        let site = |metric, stat| result.site("FRA", metric, stat);
        assert_agrees("utilization", site("utilization", "rate"), load, 0.01);

        // Histograms round waits under 512 ns to zero. Nonzero waits are exponentially distributed.
        let beyond_512ns = wait_probability * (-512e-9 * wait_probability / wait).exp();
        assert_agrees("waiting", result.queued_fraction("FRA"), beyond_512ns, 0.2);
        assert_agrees("wait", site("queue_wait", "mean"), wait, 0.3);
        assert_agrees("queue", site("queue_length", "mean"), wait * 1e6, 0.3);
    }
}

/// Checks for 0.1% utilization and no queueing when a million servers handle a million reads/s at 1
/// ms each.
#[test]
fn ample_servers_count_all_work() {
    let result = run(&with_servers(1_000_000, "1ms", ""));
    assert_agrees(
        "busy",
        result.site("FRA", "utilization", "rate"),
        1e-3,
        0.01,
    );

    assert!(result.site("FRA", "queue_wait", "mean").value == 0.0);
}

/// A permanent fault counts as steady state. This one doubles utilization to 0.8, where the mean
/// M/M/1 wait is four service times.
#[test]
#[ignore = "slow"]
fn permanent_slowdown_is_steady_state() {
    let fault = "[fault.slow]\nwhat.site-slow = { at = 'FRA', factor = 2 }";
    let text = with_servers(1, "400us", fault).replace("1000000/s", "1000/s");
    assert_agrees(
        "wait",
        run(&text).site("FRA", "queue_wait", "mean"),
        3.2e-3,
        0.15,
    );
}

/// Checks link latency against an M/D/1 queue. Sending 1,000 bytes at 10 Gbit/s takes 0.8 µs, and
/// the mean wait at 80% utilization is 1.6 µs (Pollaczek-Khinchine).
#[test]
#[ignore = "slow"]
fn link_is_single_server_queue() {
    let text = million_reads(indoc! {"
        [site.store]
        at = 'replicas'
        bandwidth = '10Gbit/s'"})
    .replace("popularity.zipf = 1", "size.constant = '1000B'");
    let result = run(&text);
    assert_agrees("latency", result.read("latency", "mean"), 2.4e-6, 0.03);
    assert_agrees("egress", result.site("FRA", "egress", "rate"), 1e9, 0.01);
}

#[test]
#[ignore = "slow"]
fn waits_match_across_execution_modes_and_recording() {
    let text = with_servers(20, "15us", "").replace("sample = 100_000", "sample = 20_000");
    let case = &load(&text).cases[0];

    let sequential = run_trial(case, 0, Execution::Sequential, 1, &|_| true).unwrap();
    let partitioned = run_trial(case, 0, Execution::Partitioned, 2, &|_| true).unwrap();
    let (recorded, _history) = record_trial(case, 0).unwrap();

    assert!(sequential.stations[0].bins.iter().any(|bin| bin.queued > 0));
    assert!(partitioned.to_bytes() == sequential.to_bytes());
    assert!(recorded.to_bytes() == sequential.to_bytes());
}

/// Runs a sampled trial and returns the queue that sampling couldn't model, if any. `settings`
/// override a baseline of 3,000 reads/s and 200 writes/s on one replica.
fn unmodeled_queue(settings: &[&str]) -> Option<UnmodeledQueue> {
    let text = indoc! {"
        trials = 2
        duration = '10min'
        sample = 20_000
        network.rtt.constant = '100ms'
        namespace.kv = { keys.count = 100_000, replicas = ['FRA'] }
        client.users = { at = 'FRA', namespace = 'kv', reads = '3000/s', writes = '200/s' }
        site.store = { at = 'replicas', concurrency = 4, service = { read = '0.7ms', write = '0.7ms' } }"};
    let settings: Vec<String> = settings.iter().map(|&setting| setting.to_owned()).collect();

    let case = &load_with(text, &settings).cases[0];
    assert!(case.plan.sample.is_some());
    let trial = run_trial(case, 0, Execution::Partitioned, 1, &|_| true).unwrap();
    trial.unknown_queue
}

const TWO_REPLICAS: &str = "namespace.kv.replicas=['IAD', 'FRA']";
const QUORUM: &str = "namespace.kv.replication.quorum={ r = 1, w = 2 }";
const PULLS: &str = "namespace.kv.replication.primary-backup={ fan_out.pull = '5s' }";
const HEDGES: &str = "client.users.hedge.after='5ms'";
const PEAK: &str = "peak.sale={ start = '1min', for = '2s', factor = 2 }";
const FAULT: &str = "fault.down={ what.site-down.at = 'FRA', start = '1min', for = '1s' }";
const SLOWDOWN: &str = "fault.slow={ what.site-slow = { at = 'FRA', factor = 3 }, for = '9s' }";
const FLOW: &str = "client.jobs={ at = 'FRA', arrivals.poisson = '9/s', \
                    steps = [{ write = 'kv' }, { read = 'kv' }] }";
const RETRIES: &str = "client.users.retries.retries=3";
const SHORT_QUEUE: &str = "site.store.queue=9";
const AMPLE_SERVERS: &str = "site.store.concurrency=40";

#[test]
#[ignore = "slow"]
fn busy_queues_need_independent_arrivals() {
    let unmodeled_cases: [(&[&str], &str, QueueImpact); 4] = [
        (&[HEDGES], "with hedged reads", QueueImpact::Traffic),
        (
            &[RETRIES, SHORT_QUEUE],
            "with a short queue and quick retries",
            QueueImpact::Traffic,
        ),
        (
            &[TWO_REPLICAS, PULLS],
            "with batches, purges or joint expiries",
            QueueImpact::Timing,
        ),
        (
            &[HEDGES, "site.store.concurrency=1"],
            "with hedged reads",
            QueueImpact::Overload,
        ),
    ];
    for (settings, reason, impact) in unmodeled_cases {
        let queue = unmodeled_queue(settings).unwrap_or_else(|| panic!("{settings:?} is allowed"));
        assert_eq!((&*queue.reason, queue.reach), (reason, impact));
    }

    for setting in [RETRIES, SHORT_QUEUE, PEAK, FAULT, SLOWDOWN, FLOW] {
        assert_eq!(unmodeled_queue(&[TWO_REPLICAS, QUORUM, setting]), None);
    }
}

/// Checks that cache and link bursts are detected. They used to make sampled and full runs reach
/// opposite latency verdicts.
#[test]
#[ignore = "slow"]
fn detects_cache_and_link_bursts() {
    let cached = "namespace.kv.cache.edge.ttl='1s'";
    let polled = "namespace.kv.cache.edge.refresh_every='1s'";
    assert_eq!(unmodeled_queue(&[cached]), None);
    assert!(
        unmodeled_queue(&[
            "namespace.kv.keys.count=1000",
            AMPLE_SERVERS,
            cached,
            polled
        ])
        .is_some()
    );

    let purged = "namespace.kv.cache.local={ ttl = '1s', sub_caches = 20, purge.batch = '1s' }";
    let batched =
        unmodeled_queue(&["namespace.kv.keys.popularity.zipf=1", cached, purged]).unwrap();
    assert_eq!(batched.reason, "with batches, purges or joint expiries");

    let large_writes = [
        AMPLE_SERVERS,
        "namespace.kv.replicas=['IAD', 'FRA', 'SIN', 'NRT']",
        QUORUM,
        "namespace.kv.keys.size='1MB'",
        "site.store.bandwidth='1Gbit/s'",
        "client.users={ reads = '0/s', writes = '5/s' }",
        "duration='10h'",
    ];
    let link = unmodeled_queue(&large_writes).unwrap();
    assert_eq!(link.reason, "with writes that go to several replicas");
}

/// A quota rejects nothing until its initial burst allowance runs out. The run must last long
/// enough to show the steady-state rejection rate: 20% for 5,000 reads/s against a 4,000/s quota.
#[test]
#[ignore = "slow"]
fn run_outlasts_quota_burst_allowance() {
    let text = indoc! {"
        trials = 6
        namespace.kv = { keys.count = 1000, replicas = ['IAD'], quota.reads = '4000/s' }
        client.users = { at = 'IAD', reads = '5000/s' }"};
    assert_agrees("failed", run(text).read("error_rate", "rate"), 0.2, 0.05);
}

/// Checks that sampling reports even a lightly loaded queue as unmodeled if its servers can't
/// absorb a burst. Pulling every 5 s at 200 writes/s delivers 1,000 writes at once, which
/// overwhelms 40 servers but not 1,100.
#[test]
#[ignore = "slow"]
fn quiet_queues_need_burst_headroom() {
    assert_eq!(unmodeled_queue(&[AMPLE_SERVERS, HEDGES, PEAK, FLOW]), None);

    assert!(unmodeled_queue(&[AMPLE_SERVERS, TWO_REPLICAS, PULLS]).is_some());
    assert_eq!(
        unmodeled_queue(&["site.store.concurrency=1100", TWO_REPLICAS, PULLS]),
        None
    );
}

/// Checks that sampling reports a quota as unmodeled if the hottest partition could exceed it. With
/// 100,000 Zipf-distributed keys, the hottest key gets 1 / H = 8% of reads, or 250/s (H is the
/// 100,000th harmonic number).
#[test]
#[ignore = "slow"]
fn quota_needs_headroom_for_hottest_partition() {
    let skewed = "namespace.kv.keys.popularity.zipf=1";
    let quota = |limit| format!("namespace.kv.quota={{ reads = '{limit}/s', partitions = 1000 }}");

    assert_eq!(unmodeled_queue(&[&quota(250)]), None);
    assert_eq!(unmodeled_queue(&[skewed, &quota(500)]), None);
    let hot = unmodeled_queue(&[skewed, &quota(250)]).unwrap();
    assert_eq!(
        (&*hot.name, hot.reach),
        ("the quota of `kv`", QueueImpact::Traffic)
    );
}

/// An immediate retry finds the queue still full, so the error rate is the M/M/1/10 blocking
/// probability at load 0.8: 0.2 × 0.8¹⁰ / (1 − 0.8¹¹). Sampling used to let every retry succeed.
#[test]
#[ignore = "slow"]
fn unmodeled_queue_disables_sampling() {
    let text = indoc! {"
        trials = 6
        namespace.kv = { keys.count = 100_000, replicas = ['IAD'] }
        client.users = { at = 'IAD', reads = '320000/s', retries.retries = 3 }
        site.store = { at = 'IAD', concurrency = 1, queue = 9, service.read.exponential.mean = '2.5us' }"};
    assert!(load(text).cases[0].plan.sample.is_none());

    let rejected = 0.2 * 0.8_f64.powi(10) / (1.0 - 0.8_f64.powi(11));
    assert_agrees(
        "failed",
        run(text).read("error_rate", "rate"),
        rejected,
        0.05,
    );
}

/// Runs 4,000 reads/s through two caches with a 5 s TTL. Cache misses keep the origin heavily
/// loaded.
fn run_busy_origin(sample: &str) -> CaseResult {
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
        concurrency = 14
        service.read.lognormal = {{ median = "10ms", sigma = 0.5 }}
        "#
    ))
}

/// Asserts that the two estimates differ by at most twice their combined margin of error.
#[track_caller]
fn assert_alike(label: &str, sampled: IntervalEstimate, full: IntervalEstimate) {
    let joint = margin(sampled).hypot(margin(full));
    let comparison = format!("{label}: {} for {} ± {joint}", sampled.value, full.value);
    println!("{comparison}");
    assert!(
        (sampled.value - full.value).abs() <= 2.0 * joint,
        "{comparison}"
    );
}

#[test]
#[ignore = "slow: simulates 4 million operations"]
fn busy_origin_matches_full_run() {
    let sampled = run_busy_origin("150_000");
    let full = run_busy_origin("'off'");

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

/// Synchronized cache expiry causes small fetch bursts. The sampled confidence interval must
/// account for them.
#[test]
#[ignore = "slow"]
fn synchronized_expiry_matches_full_run() {
    let wait = |sample: &str| {
        let text = formatdoc! {"
            trials = 8
            duration = '60s'
            sample = {sample}
            client.users = {{ at = 'FRA', reads = '3000/s', writes = '200/s' }}
            site.store = {{ at = 'FRA', concurrency = 2, service = {{ read = '0.7ms', write = '0.7ms' }} }}
            [namespace.kv]
            keys = {{ count = 100_000, popularity.zipf = 1 }}
            replicas = ['FRA']
            cache.edge.ttl = '1s'
            cache.local = {{ ttl = '1s', sub_caches = 20, ttl_capped = true }}"};
        run(&text).site("FRA", "queue_wait", "mean")
    };
    assert_alike("wait", wait("50_000"), wait("'off'"));
}
