//! Checks that sampling preserves the coverage of 95% confidence intervals.
//!
//! Over 500 five-trial runs, the stale rate, p99 read latency, and origin load each need at least
//! 92% coverage, which is three binomial standard deviations below 95%.

use edgelag_experiment::{self as experiment, CaseMetrics};
use edgelag_model::case::{Case, MetricKey};
use edgelag_sim::Execution;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{self, load_with};

const RUNS: u32 = 500;
const METRICS: [MetricKey; 3] = [
    MetricKey::STALE_RATE,
    MetricKey::READ_P99,
    MetricKey::ORIGIN_REQUESTS,
];

fn estimate_metrics(case: &Case) -> [IntervalEstimate; 3] {
    let cases = std::slice::from_ref(case);
    let trials = experiment::run(cases, 2, Execution::Partitioned, &|_| true).expect("it runs");
    let summary = experiment::summarize_overall(&trials);
    let metrics = CaseMetrics::new(case, &summary.cases()[0]);
    METRICS.map(|metric| metrics.get(metric).expect("it is measured").estimate)
}

/// Asserts that the confidence interval covers the true value in at least 92% of sampled runs, for
/// each metric. `true_values` is in [`METRICS`] order.
#[track_caller]
fn assert_covered(text: &str, sample: u32, true_values: [f64; 3]) {
    let settings = ["trials=5".to_owned(), format!("sample={sample}")];
    let mut case = load_with(text, &settings).cases.remove(0);
    let plan = case.plan.sample.as_ref().expect("it is sampled");
    assert!(plan.periods.iter().any(|period| period.weight > 1));
    println!(
        "{:.0} of {:.0} operations",
        plan.operations,
        case.operations()
    );

    let mut covered_count = [0; 3];
    let mut sums = [0.0; 3];
    for seed in 1..=RUNS {
        case.seed = u64::from(seed);
        for (i, estimate) in estimate_metrics(&case).iter().enumerate() {
            // A run with no interval counts against coverage.
            if let Some((low, high)) = estimate.interval
                && (low..=high).contains(&true_values[i])
            {
                covered_count[i] += 1;
            }
            sums[i] += estimate.value;
        }
    }

    let means = sums.map(|sum| sum / f64::from(RUNS));
    println!("{covered_count:?} held; means {means:.5?} for {true_values:.5?}");
    assert!(
        covered_count
            .iter()
            .all(|&covered_count| 100 * covered_count >= 92 * RUNS),
        "{covered_count:?}"
    );
}

/// The expected values come from renewal theory. For a key with read rate λ and write rate μ, a
/// cache cycle consists of an idle period (mean 1/λ), one origin fetch (mean d), and the TTL T. Of
/// the 1 + λ(d + T) reads per cycle, λ(T − (1 − e^(−μT)) / μ) are stale and 1 + λd wait for the
/// fetch.
///
/// Fetch times are memoryless, so coalesced reads see the same exponential wait. If a fraction f of
/// reads wait, the p99 is d ln(100f).
#[test]
#[ignore = "slow: 2,500 trials"]
fn intervals_cover_closed_form_values() {
    const KEYS: u32 = 100_000;
    const TTL: f64 = 10.0;
    const FETCH: f64 = 0.01;
    const READ_RATE_PER_LOCATION: f64 = 50.0;
    const WRITE_RATE: f64 = 2.0;
    let text = r#"
        duration = "24h"
        locations.own = { east = {}, west = {}, origin = {} }
        network.rtt.constant = "0ms"
        network.legs.request = "0ms"
        network.legs.read_request.exponential.mean = "10ms"
        [namespace.kv]
        keys = { count = 100_000, popularity.zipf = 1 }
        replicas = ["origin"]
        replication.quorum = { r = 1, w = 1 }
        cache.edge.ttl = "10s"
        visibility.writes = 0
        [client.readers]
        namespace = "kv"
        at = ["east", "west"]
        per_location = true
        arrivals.poisson = "50/s"
        [client.writers]
        namespace = "kv"
        at = "origin"
        writes = "2/s"
    "#;

    let harmonic: f64 = (1..=KEYS).map(|rank| 1.0 / f64::from(rank)).sum();
    let mut stale = 0.0;
    let mut waiting = 0.0;
    let mut fetches = 0.0;
    for rank in 1..=KEYS {
        let popularity = 1.0 / (f64::from(rank) * harmonic);
        let reads = popularity * READ_RATE_PER_LOCATION;
        let writes = popularity * WRITE_RATE;
        let cycles = 1.0 / (1.0 / reads + FETCH + TTL);

        stale += cycles * reads * (TTL + (-writes * TTL).exp_m1() / writes);
        waiting += cycles * (1.0 + reads * FETCH);
        fetches += cycles;
    }

    let p99 = FETCH * (100.0 * waiting / READ_RATE_PER_LOCATION).ln();
    assert_covered(
        text,
        5_000,
        [stale / READ_RATE_PER_LOCATION, p99, 2.0 * fetches],
    );
}

/// Uses 40 unsampled trials as the reference. They simulate over 100 times as many operations as a
/// sampled run, so their error is small relative to the intervals under test.
#[test]
#[ignore = "slow: 2,500 trials"]
fn intervals_cover_unsampled_values() {
    let text = r#"
        duration = "30min"
        network.jitter.exponential.mean = "10ms"
        [namespace.kv]
        keys = { count = 10_000, popularity.zipf = 1.1 }
        replicas = ["IAD", "FRA", "SIN"]
        replication.quorum = { r = 1, w = 2 }
        cache.edge.ttl = "5s"
        cache.upper = { ttl = "5s", at = ["FRA"] }
        visibility.writes = 0
        [client.users]
        namespace = "kv"
        at = ["LHR", "MAD"]
        reads = "50/s"
        writes = "2/s"
    "#;

    let settings = ["trials=40", "seed=0", r#"sample="off""#].map(str::to_owned);
    let true_values = estimate_metrics(&load_with(text, &settings).cases[0]);
    assert_covered(text, 5_000, true_values.map(|estimate| estimate.value));
}

/// Checks that the confidence interval covers the true rejection rate. Most rejections hit
/// long-tail keys, but the sample observes only the few on the most-read keys, which it always
/// includes.
///
/// With a quota of one write per second, each accepted write blocks its key for 1 s (dead time), so
/// a key with m writes/s rejects a fraction m / (1 + m) of its writes.
#[test]
#[ignore = "slow: 125 trials"]
fn rare_event_interval_accounts_for_unsampled_keys() {
    const KEYS: f64 = 1e8;
    const WRITE_RATE: f64 = 300.0;
    const RUNS: u32 = 25;
    let text = r#"
        duration = "24h"
        trials = 5
        sample = 100_000
        [namespace.kv]
        keys = { count = 100_000_000, popularity.zipf = 1 }
        replicas = ["IAD"]
        replication.single = {}
        quota.writes_per_key = "1/s"
        visibility.writes = 0
        [client.users]
        namespace = "kv"
        at = "IAD"
        reads = "1000/s"
        writes = "300/s"
        write_keys.popularity.zipf = 0.4
    "#;

    // Every per-key rate m is below 0.003, so the rejection rate is approximately Σ m² / Σ m. For k
    // up to K, Σ k^−s ≈ K^(1−s) / (1 − s) + ζ(s), where ζ(0.4) = −1.135 and ζ(0.8) = −4.438.
    let sum = KEYS.powf(0.6) / 0.6 - 1.135;
    let sum_of_squares = KEYS.powf(0.2) / 0.2 - 4.438;
    let rejection_rate = WRITE_RATE * sum_of_squares / (sum * sum);

    let mut covered_count = 0;
    for seed in 1..=RUNS {
        let results = lab::run(&format!("seed = {seed}\n{text}"));
        let error_rate = results.write("error_rate", "rate");
        let (low, high) = error_rate.interval.expect("five trials have an interval");
        covered_count += u32::from((low..=high).contains(&rejection_rate));
    }
    assert!(
        100 * covered_count >= 92 * RUNS,
        "{covered_count} of {RUNS} have {rejection_rate}"
    );
}
