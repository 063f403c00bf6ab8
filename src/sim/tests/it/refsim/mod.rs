//! Comparison with an independent simulator: a small Python program (standard library only, no
//! shared code) with the same definitions. Each setting was run there once, with 20 replications
//! and seed 1. Its specification is next to the recorded results: mean and 95% half-width over
//! replications. In specifications, delays are `exp` by mean, `lognormal` by median and sigma, and
//! `uniform` by bounds, in milliseconds. Rates are per second: `read_rate` per edge, and
//! `write_rate` at the origin.
//!
//! Omits `lat_max`, which is not a stable statistic, and `lat_p95`, which adds nothing to `p50` and
//! `p99`. The Python percentiles are means over replications, while this program merges all trials.
//! With thousands of reads in each, the bias is far below the intervals.

mod edge;
mod leaderless;

use edgelag_model::workload::OpKind;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{CaseResult, RESOLUTION, millis, reads, standard_error};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// A result of the Python simulator: mean and 95% half-width of 20 replications.
struct Reference(&'static str, f64, f64);

/// The 97.5% quantile of Student's t with 19 degrees of freedom, as in that simulator.
const T_975: f64 = 2.093;
/// The 99.995% quantile of Student's t with 38 degrees of freedom, for two sets of 20 trials.
const T_99995: f64 = 4.346;

/// Asserts that the difference from the recorded result lies within its 99.99% interval. There are
/// more than a hundred comparisons, so one in ten random seeds would fail at 99.9%.
fn assert_matches_reference(setting: &str, result: &CaseResult, reference: &[Reference]) {
    for &Reference(metric, mean, half_width) in reference {
        let estimate = estimate(result, metric);
        let std_error = if estimate.interval.is_some() {
            standard_error(&estimate)
        } else {
            0.0
        };
        let reference_std_error = half_width / T_975;
        let difference = estimate.value - mean;
        let tolerance = T_99995 * std_error.hypot(reference_std_error) + resolution(metric) * mean;
        let comparison = format!(
            "{setting} {metric}: {:.7} for {mean:.7}, {difference:+.2e} of {tolerance:.2e}",
            estimate.value
        );
        println!("{comparison}");
        assert!(difference.abs() <= tolerance, "{comparison}");
    }
}

fn resolution(metric: &str) -> f64 {
    if metric.contains("_p") {
        RESOLUTION
    } else {
        0.0
    }
}

fn estimate(result: &CaseResult, metric: &str) -> IntervalEstimate {
    let behind =
        |k: usize| result.fraction(|counters| (counters.all.behind_by(k), reads(counters)));
    match metric {
        // Events that never occurred have the value 0 and a bound in both programs.
        "stale_rate" if result.read("stale_rate", "rate").value == 0.0 => IntervalEstimate {
            interval: None,
            ..result.read("stale_rate", "rate")
        },
        "stale_rate" => result.read("stale_rate", "rate"),
        "mean_k" => result.read("behind", "mean"),
        "mean_delta_ms" => result.ratio(|counters| {
            (
                counters.all.op(OpKind::Read).checked.overdue as f64 / 1e6,
                reads(counters),
            )
        }),
        "P_k0" => behind(0),
        "P_k1" => behind(1),
        "P_k2" => behind(2),
        "P_k3" => behind(3),
        "hit" => result.metric("edge", "hit_ratio", "rate"),
        "delayed" => result.read("coalesced_ratio", "rate"),
        "miss" => result.origin_fraction(),
        "lat_mean" => millis(result.read("latency", "mean")),
        "lat_p50" => millis(result.read("latency", "p50")),
        "lat_p99" => millis(result.read("latency", "p99")),
        "wlat_mean" => millis(result.write("latency", "mean")),
        "wlat_p50" => millis(result.write("latency", "p50")),
        "wlat_p99" => millis(result.write("latency", "p99")),
        other => panic!("unknown figure {other}"),
    }
}

/// The number of replicas, and how many of them a read and a write wait for.
#[derive(Clone, Copy)]
struct Quorum {
    n: usize,
    r: u32,
    w: u32,
}

/// The parts of a trial.
#[derive(Clone, Copy)]
struct TrialSeconds {
    warmup: u32,
    measured: u32,
}

/// A quorum store whose messages have these delays.
fn quorum_store(
    legs: &str,
    coordinator: &str,
    quorum: Quorum,
    seconds: TrialSeconds,
) -> ScenarioText {
    let Quorum { n, r, w } = quorum;
    let replicas: Vec<String> = (1..=n).map(|replica| format!("r{replica}")).collect();
    let policy = format!("quorum = {{ r = {r}, w = {w}, coordinator = {coordinator} }}");
    let duration = seconds.warmup + seconds.measured;
    scenario()
        .seed(1)
        .times(&format!("{}s", seconds.warmup), &format!("{duration}s"))
        .network(&format!("legs = {{ {legs} }}"))
        .replicas(&replicas.join(" "), &policy)
}
