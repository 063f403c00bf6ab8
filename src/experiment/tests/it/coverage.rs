//! Checks that 95% confidence intervals achieve their nominal coverage.
//!
//! Each test runs a scenario with a known true value under 400 seeds and requires 91% to 98.25%
//! coverage. The limits come from the binomial distribution, plus one percentage point of slack
//! because Student's t assumes normality. A correct interval fails once in a few thousand runs.

mod rare_events;

use edgelag_experiment::{self as experiment, MetricComparison, Scope, Summary};
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::fixtures::coverage::{STALE_RATE, covers, ttl_scenario};
use edgelag_test_support::lab::{FindByName, all_rows, load_with, metric_key, run_cases};
use edgelag_test_support::scenario_text::scenario;

const SEEDS: u32 = 400;

/// Counts, for each metric, the seeds whose confidence interval covers the true value.
fn count_covered<const N: usize>(
    text: &str,
    metrics: impl Fn(&Summary) -> [IntervalEstimate; N],
    true_values: [f64; N],
) -> [u32; N] {
    let mut counts = [0; N];
    for seed in 1..=SEEDS {
        let scenario = load_with(text, &[format!("seed={seed}")]);
        let estimates = metrics(&experiment::summarize(&run_cases(&scenario)));
        for metric in 0..N {
            counts[metric] += u32::from(covers(estimates[metric].interval, true_values[metric]));
        }
    }
    counts
}

#[track_caller]
fn assert_nominal_coverage(label: &str, covered_count: u32) {
    let coverage = f64::from(covered_count) / f64::from(SEEDS);
    assert!(
        (0.91..=0.9825).contains(&coverage),
        "{label}: {coverage} of the intervals hold the truth"
    );
}

/// With a TTL of T = 60 s, λ = 0.5 reads/s, and 0.05 writes/s, the stale rate is 0.66122 and the
/// hit ratio is λT / (1 + λT) = 30/31. Stale reads are correlated because one write causes many, so
/// treating reads as independent would give under 50% coverage.
#[test]
#[ignore = "slow"]
fn rate_intervals_cover_true_value() {
    let metrics = |summary: &Summary| {
        ["stale_rate", "hit_ratio"]
            .map(|metric| summary.find("kv", "read", metric, "rate").unwrap())
    };
    let text = ttl_scenario("3600s", "0.05/s").text();
    let [stale, hits] = count_covered(&text, metrics, [STALE_RATE, 30.0 / 31.0]);
    assert_nominal_coverage("stale rate", stale);
    assert_nominal_coverage("hit ratio", hits);
}

/// A scenario whose two variants differ in `kv`'s TTL and `plain`'s latency.
const TWO_VARIANTS: &str = r#"
trials = 10
warmup = "600s"
duration = "3600s"
locations.own = { edge = {}, origin = {} }
network.rtt.constant = "0ms"
network.legs.request = "0ms"
network.legs.read_request.exponential.mean = "10ms"
[namespace.kv]
keys.count = 1
replicas = ["origin"]
replication.quorum = { r = 1, w = 1 }
cache.edge = { ttl = "60s" }
visibility.writes = 0
[namespace.plain]
keys.count = 1
replicas = ["origin"]
replication.quorum = { r = 1, w = 1, coordinator = "local" }
visibility.writes = 0
[client.readers]
at = "edge"
namespace = "kv"
arrivals.poisson = "0.5/s"
[client.writers]
at = "origin"
namespace = "kv"
arrivals.poisson = "0.05/s"
mix = { write = 1 }
[client.others]
at = "edge"
namespace = "plain"
arrivals.poisson = "0.5/s"
[variant.long]
[variant.short]
namespace.kv.cache.edge.ttl = "20s"
network.legs.read_request.exponential.mean = "12ms"
"#;

/// Confidence interval statistics for one difference between variants, accumulated across seeds.
#[derive(Debug, Default)]
struct IntervalStats {
    covered_count: u32,
    /// Sum of the paired intervals' half-widths.
    paired: f64,
    /// Sum of the unpaired intervals' half-widths (variants treated as independent).
    unpaired: f64,
}

impl IntervalStats {
    fn record(&mut self, row: &MetricComparison, true_value: f64) {
        self.covered_count += u32::from(covers(row.difference.interval, true_value));

        let (low, high) = row.difference.interval.unwrap();
        self.paired += (high - low) / 2.0;
        self.unpaired += half_width(row.a.estimate).hypot(half_width(row.b.estimate));
    }
}

fn half_width(estimate: IntervalEstimate) -> f64 {
    estimate
        .interval
        .map_or(0.0, |(_, high)| high - estimate.value)
}

/// Paired intervals must cover the true difference and be narrower than unpaired ones.
///
/// With TTL T, read rate λ, and write rate μ, a cache cycle has 1 + λT reads, of which λ(T − (1 −
/// e^(−μT)) / μ) are stale. At λ = 0.5/s and μ = 0.05/s, the stale rate is 0.661222 for T = 60 s
/// and 0.334436 for T = 20 s. The 10 ms fetch shifts both by less than 0.001. Latencies are
/// exponential with means of 10 and 12 ms, so the medians differ by 2 ln 2 ms.
#[test]
#[ignore = "slow"]
fn difference_intervals_cover_true_value() {
    let stale = |ttl: f64| 0.5 * (ttl - (1.0 - (-0.05 * ttl).exp()) / 0.05) / (1.0 + 0.5 * ttl);
    let expected = [
        ("kv", "stale_rate", "rate", stale(20.0) - stale(60.0)),
        ("plain", "latency", "mean", 0.002),
        ("plain", "latency", "p50", 0.002 * std::f64::consts::LN_2),
    ];

    let mut interval_stats: [IntervalStats; 3] = Default::default();
    for seed in 1..=SEEDS {
        let scenario = load_with(TWO_VARIANTS, &[format!("seed={seed}")]);
        let trials = run_cases(&scenario);
        let comparison = experiment::compare(&trials, &experiment::summarize(&trials));

        for (intervals, (namespace, metric, stat, true_value)) in
            interval_stats.iter_mut().zip(expected)
        {
            let row = comparison.rows.iter().find(|row| {
                *row.a.scope() == Scope::for_namespace(namespace)
                    && row.a.metric_key() == metric_key("read", metric, stat)
            });
            intervals.record(row.expect("it was measured"), true_value);
        }
    }

    for (intervals, (_, metric, stat, _)) in interval_stats.iter().zip(expected) {
        println!("{metric} {stat}: {intervals:?}");
        assert_nominal_coverage(
            &format!("difference of {metric} {stat}"),
            intervals.covered_count,
        );
        assert!(
            intervals.paired < 0.95 * intervals.unpaired,
            "{metric}: {intervals:?}"
        );
    }
}

/// Intervals must cover the true median (10 ln 2 ms) and p99 (10 ln 100 ms) of an exponential
/// latency with a 10 ms mean.
#[test]
#[ignore = "slow"]
fn percentile_intervals_cover_true_value() {
    let text = scenario()
        .trials(10)
        .times("0s", "3000s")
        .network("legs.read_request.exponential.mean = '10ms'")
        .namespace("kv")
        .replicas("there", "quorum = { r = 1, w = 1, coordinator = 'local' }")
        .visibility("")
        .readers("here", "1/s");

    let metrics = |summary: &Summary| {
        ["mean", "p50", "p99"].map(|stat| summary.find("kv", "read", "latency", stat).unwrap())
    };
    let true_values = [0.01, 0.01 * std::f64::consts::LN_2, 0.01 * 100f64.ln()];
    let [mean, median, p99] = count_covered(&text.text(), metrics, true_values);
    assert_nominal_coverage("mean", mean);
    assert_nominal_coverage("median", median);
    assert_nominal_coverage("99th percentile", p99);
}

/// Half of the reads take 10 ms, and half take 100 ms. Three that happen to agree must not rule out
/// the mean of 55 ms.
#[test]
fn mean_of_a_few_values_is_not_certain() {
    let text = "
        trials = 3
        duration = '10s'
        network.rtt.constant = '90ms'
        namespace.kv = { keys = 1, replicas = ['IAD'], service = '10ms' }
        client.app = { at = ['IAD', 'FRA'], reads = '0.1/s' }";

    let misses = (1..=100).filter(|seed| {
        let scenario = load_with(text, &[format!("seed={seed}")]);
        let rows = all_rows(&run_cases(&scenario));
        let mut means = rows.iter().filter(|row| {
            row.metric_key() == metric_key("read", "latency", "mean")
                && row.scope().location().is_none()
        });
        means.any(|row| row.estimate.interval.is_some() && !covers(row.estimate.interval, 0.055))
    });
    assert!(misses.count() <= 5);
}
