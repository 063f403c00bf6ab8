//! Differential tests against an independent reference simulator.
//!
//! The reference is a small, stdlib-only Python program that shares edgelag's definitions but none
//! of its code. Each test lists its reference spec and the results from one run (20 replications,
//! seed 1) as means and 95% half-widths.
//!
//! Spec delays are in milliseconds: `exp` takes a mean, `lognormal` a median and sigma, and
//! `uniform` its bounds. Rates are per second, with `read_rate` per edge and `write_rate` at the
//! origin.
//!
//! The tests skip `lat_max` (too noisy) and `lat_p95` (redundant with `p50` and `p99`). The
//! reference averages percentiles across replications, whereas edgelag pools its trials. At
//! thousands of reads per trial, the resulting bias is much smaller than the confidence intervals.

mod edge;
mod leaderless;

use edgelag_model::workload::OpKind;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{CaseResult, RESOLUTION, millis, reads, standard_error};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// A reference result: the metric name, then its mean and 95% half-width over 20 replications.
struct Reference(&'static str, f64, f64);

/// The critical value behind the reference half-widths: Student's t at 97.5% with 19 degrees of
/// freedom.
const T_975: f64 = 2.093;
/// The critical value for comparing two 20-trial samples: Student's t at 99.995% with 38 degrees of
/// freedom.
const T_99995: f64 = 4.346;

/// Asserts that each metric matches its reference value, using a two-sample t-test at 99.99%
/// confidence. The suite makes over 100 comparisons, so 99.9% would fail for one seed in ten.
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
        // With no stale reads, both simulators report 0 and an upper bound, which gives no standard
        // error.
        "stale_rate" if result.read("stale_rate", "rate").value == 0.0 => IntervalEstimate {
            interval: None,
            ..result.read("stale_rate", "rate")
        },
        "stale_rate" => result.read("stale_rate", "rate"),
        "mean_k" => result.read("behind", "mean"),
        "mean_delta_ms" => result.ratio(|counters| {
            (
                counters.all.op(OpKind::Read).checked.stale_by as f64 / 1e6,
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

/// Quorum sizes: out of `n` replicas, a read waits for `r` and a write waits for `w`.
#[derive(Clone, Copy)]
struct Quorum {
    n: usize,
    r: u32,
    w: u32,
}

/// A trial's warm-up and measurement durations.
#[derive(Clone, Copy)]
struct TrialSeconds {
    warmup: u32,
    measured: u32,
}

/// Builds a quorum store scenario with the per-message delays in `legs`.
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
