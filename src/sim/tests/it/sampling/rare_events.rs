//! Tests importance sampling. When rare events drive a result, a sample must include enough of them
//! and weight them correctly.

use edgelag_experiment::Scope;
use edgelag_model::case::{MetricName, Stat};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab;

const DAY: f64 = 86_400.0;
const TTL: f64 = 60.0;
const READS: f64 = 5_000.0;

/// Builds a scenario with one cache, uniform key popularity, and no network delay.
fn cached_scenario(keys: u32, writes_per_day: f64, rest: &str) -> String {
    format!(
        "trials = 40
         network.rtt.constant = '0ms'
         namespace.kv.keys = {{ count = {keys}, popularity = 'uniform' }}
         namespace.kv.replicas = ['IAD']
         namespace.kv.cache.edge.ttl = '{TTL}s'
         client.users.at = 'FRA'
         client.users.reads = '{READS}/s'
         client.users.writes = '{writes_per_day}/day'
         {rest}"
    )
}

/// Returns the restricted mean survival time, E[min(X, `time`)], where X is exponential with rate
/// `hazard`.
fn mean_survival(hazard: f64, time: f64) -> f64 {
    -(-hazard * time).exp_m1() / hazard
}

/// Returns the expected stale read fraction, given per-key read and write rates and the purge loss
/// probability.
///
/// This applies the renewal-reward theorem, with one cycle per cache fill. An entry goes stale at
/// the first write and stays cached until it expires or a purge arrives.
fn stale_rate(reads: f64, writes: f64, loss: f64) -> f64 {
    let lifetime = if loss == 1.0 {
        TTL
    } else {
        mean_survival(writes * (1.0 - loss), TTL)
    };
    reads * (lifetime - mean_survival(writes, TTL)) / (1.0 + reads * lifetime)
}

/// Asserts that `estimate` is within two margins of error of `expected`, and that the margin is at
/// most `precision * expected`.
#[track_caller]
fn assert_agrees(label: &str, estimate: IntervalEstimate, expected: f64, precision: f64) {
    let (low, high) = estimate.interval.expect("several trials have an interval");
    let margin = (high - estimate.value).max(estimate.value - low);

    let comparison = format!(
        "{label}: {:e} ± {margin:e} for {expected:e}",
        estimate.value
    );
    println!("{comparison}");
    assert!(
        (estimate.value - expected).abs() <= 2.0 * margin,
        "{comparison}"
    );
    assert!(margin <= precision * expected, "{comparison}");
}

/// Checks the sampled stale rate against its closed form when writes are rare. If sampling windows
/// were placed at random, only about one trial in three would contain a write.
#[test]
#[ignore = "slow"]
fn rare_writes_cause_stale_reads_without_bias() {
    for (keys, writes_per_day) in [(1, 3.0), (40, 5.0), (1_000, 100.0)] {
        let result = lab::run(&cached_scenario(keys, writes_per_day, ""));

        let (reads, writes) = (
            READS / f64::from(keys),
            writes_per_day / DAY / f64::from(keys),
        );
        let stale = stale_rate(reads, writes, 1.0);
        assert_agrees("stale", result.read("stale_rate", "rate"), stale, 0.2);
        assert_agrees(
            "writes",
            result.write("throughput", "rate"),
            writes_per_day / DAY,
            0.15,
        );
        assert_agrees("reads", result.read("throughput", "rate"), READS, 0.02);

        let fetches = READS / (1.0 + reads * TTL);
        assert_agrees(
            "fetches",
            result.read("origin_requests", "rate"),
            fetches,
            0.03,
        );
    }
}

/// Each write leaves the cache entry stale until it expires, on average half a TTL later.
#[test]
#[ignore = "slow"]
fn rare_periodic_writes_cause_stale_reads_without_bias() {
    for (keys, at, hours) in [
        (1, "'IAD'", 8.0),
        (1, "['IAD', 'SIN']", 1.0),
        (20, "'IAD'", 168.0),
    ] {
        let editors =
            format!("client.editors = {{ at = {at}, arrivals.every = '{hours}h', mix.write = 1 }}");
        let result = lab::run(&cached_scenario(keys, 0.0, &editors));

        let writes = 1.0 / (3_600.0 * hours);
        let stale = writes / f64::from(keys) * TTL / 2.0;
        assert_agrees("stale", result.read("stale_rate", "rate"), stale, 0.2);
        assert_agrees("writes", result.write("throughput", "rate"), writes, 0.15);
    }
}

/// When read and write rates both vary as 1 + a sin t, the stale read rate must be 1 + a² / 2 times
/// the constant-traffic rate.
#[test]
#[ignore = "slow"]
fn rare_writes_follow_daily_cycle() {
    let day = "client.users.day.sine = { peak = '20h', night = 0.2 }";
    let result = lab::run(&cached_scenario(1, 10.0, day).replace("trials = 40", "trials = 100"));

    let amplitude = (1.0 - 0.2) / (1.0 + 0.2);
    let stale = stale_rate(READS, 10.0 / DAY, 1.0) * (1.0 + amplitude * amplitude / 2.0);
    assert_agrees("stale", result.read("stale_rate", "rate"), stale, 0.2);
    assert_agrees(
        "writes",
        result.write("throughput", "rate"),
        10.0 / DAY,
        0.15,
    );
}

#[test]
#[ignore = "slow"]
fn rare_purge_loss_causes_stale_reads() {
    for (writes_per_day, loss) in [(3.0, 0.01), (1_440.0, 1e-4), (14_400.0, 1e-3)] {
        let purge = format!("namespace.kv.cache.edge.purge = {{ lease = true, loss = {loss} }}");
        let result = lab::run(&cached_scenario(1, writes_per_day, &purge));

        let stale = stale_rate(READS, writes_per_day / DAY, loss);
        assert_agrees("stale", result.read("stale_rate", "rate"), stale, 0.25);
        assert_agrees(
            "writes",
            result.write("throughput", "rate"),
            writes_per_day / DAY,
            0.15,
        );
    }
}

/// Checks the sampled failure rate against a closed form. A visit fails if its page was replaced
/// over 6 s ago, which leaves a 54 s window in the 60 s TTL.
#[test]
#[ignore = "slow"]
fn rare_deployments_break_some_visits() {
    for arrivals in ["poisson = '2/day'", "every = '12h'"] {
        let rows = lab::rows(&format!(
            "trials = 40
             network.rtt.constant = '0ms'
             namespace.pages = {{ keys = 1, replicas = ['IAD'], cache.edge.ttl = '60s' }}
             namespace.assets = {{ keys = 1, replicas = ['IAD'] }}
             client.deploy = {{ at = 'IAD', arrivals.{arrivals}, \
                 steps = [{{ write = 'assets' }}, {{ write = 'pages' }}] }}
             client.visitors = {{ at = 'FRA', arrivals.poisson = '5000/s', \
                 steps = [{{ read = 'pages' }}, {{ read = 'assets', keep = '6s' }}] }}"
        ));

        let mut failures = rows.iter().filter(|row| {
            row.metric() == MetricName::FlowFailures && row.stat() == Stat::Rate && row.is_overall()
        });
        let visitors_row = failures.find(|row| *row.scope() == Scope::for_flow("visitors"));

        let expected = READS * (54.0 - mean_survival(2.0 / DAY, 54.0)) / (1.0 + READS * TTL);
        assert_agrees(arrivals, visitors_row.unwrap().estimate, expected, 0.2);
    }
}

/// The failover loses about 10 writes (the last 100 ms). Higher read rates shrink the key sample
/// but must not change that count.
#[test]
#[ignore = "slow"]
fn read_traffic_does_not_hide_lost_writes() {
    const TRIALS: f64 = 12.0;

    for reads in [2_000, 200_000, 2_000_000] {
        let result = lab::run(&format!(
            "trials = {TRIALS}
             duration = '10min'
             sample = 50_000
             network.rtt.constant = '0ms'
             namespace.kv = {{ keys = 1_000_000, replicas = ['IAD', 'FRA'], \
                               replication.primary-backup = {{ lag = '100ms', promote_after = '1s' }} }}
             client.users = {{ at = 'ORD', reads = '{reads}/s', writes = '100/s' }}
             fault.crash = {{ what.site-down.at = 'IAD', start = '1min', for = '1min' }}"
        ));

        let lost: Vec<u64> = result.per_trial(|counters| counters.lost_writes).collect();
        let mean = lost.iter().sum::<u64>() as f64 / TRIALS;
        assert!(
            lost.iter().all(|&count| count > 0),
            "{reads} reads/s: {lost:?}"
        );
        assert!(
            (mean - 10.0).abs() < 4.0 * (10.0 / TRIALS).sqrt(),
            "{reads} reads/s: {lost:?}"
        );
    }
}
