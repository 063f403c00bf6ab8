//! Round-trip tests for `calibrate`: a scenario built from measurements must reproduce the measured
//! latencies.

mod command;

use rand::RngExt;
use rand::seq::SliceRandom;
use snapbox::str;

use edgelag_base::{RngStream, math};
use edgelag_test_support::measured_times::{
    MODES, TAIL_MIN, TAIL_SHAPE, TAIL_WEIGHT, log, samples,
};

use crate::edgelag::TestDir;

/// Evaluates the reference distribution's CDF, using the textbook formulas for its two lognormal
/// modes and Pareto tail.
fn reference_cdf(millis: f64) -> f64 {
    let mut probability = 0.0;
    for hump in MODES {
        let z_score = math::ln(millis / hump.median) / hump.sigma;
        probability += hump.weight * math::erfc(-z_score / std::f64::consts::SQRT_2) / 2.0;
    }
    if millis > TAIL_MIN {
        probability += TAIL_WEIGHT * (1.0 - math::pow(TAIL_MIN / millis, TAIL_SHAPE));
    }
    probability
}

/// Finds the reference distribution's `q` quantile by bisection, in milliseconds.
fn reference_quantile(q: f64) -> f64 {
    let mut low = 0.0;
    let mut high = 1e6;
    for _ in 0..100 {
        let middle = f64::midpoint(low, high);
        if reference_cdf(middle) < q {
            low = middle;
        } else {
            high = middle;
        }
    }
    low
}

/// Returns the midpoint quantiles of `count` equal-probability strata, shuffled and in nanoseconds.
/// Unlike [`samples`], this has no sampling noise in the tail.
fn stratified_samples(count: u32) -> Vec<u64> {
    let mut samples: Vec<u64> = (0..count)
        .map(|index| reference_quantile((f64::from(index) + 0.5) / f64::from(count)))
        .map(|millis| (millis * 1e6) as u64)
        .collect();
    samples.shuffle(&mut RngStream::for_trial(5, 0).rng());
    samples
}

/// A single replica in Frankfurt whose latency comes entirely from `measured.toml`.
const STORE: &str = r#"
extends = "measured.toml"
trials = 4
duration = "1000s"
network.rtt.constant = "0s"
[namespace.store]
keys.count = 10
replicas = ["FRA"]
replication.single = {}
[client.users]
at = "FRA"
namespace = "store"
arrivals.poisson = "250/s"
mix = { read = 1 }
"#;

/// Calibrates from the measurements in `text`, then runs `scenario`, which extends the result. The
/// returned closure maps a statistic such as `"p99"` to the read latency in milliseconds.
fn calibrate_and_run(file: &str, text: &str, scenario: &str) -> impl Fn(&str) -> f64 + use<> {
    let dir = TestDir::empty().file(file, text).file("s.toml", scenario);
    let output = dir
        .edgelag(&format!("calibrate {file} -o measured.toml"))
        .run()
        .exits(0);
    output.stderr_eq(str![[r#"
created measured.toml; use it in a scenario: extends = "measured.toml"

"#]]);
    dir.edgelag("run s.toml -o out -q").run().exits(0);

    let summary = dir.text("out/summary.csv");
    move |stat| {
        let prefix = format!("s,,store,*,read,latency,{stat},");
        let line = summary
            .lines()
            .find_map(|line| line.strip_prefix(&prefix))
            .expect("reads have a latency");
        line.split(',').next().unwrap().parse::<f64>().unwrap() * 1e3
    }
}

/// A million simulated reads must match the reference distribution up to p99, whether the latency
/// comes from the store or the network. The 100,000 input samples are too noisy above p99, so p99.9
/// is compared with the samples' own p99.9.
#[test]
#[ignore = "slow"]
fn bimodal_distribution_survives_round_trip() {
    let mut samples = samples(100_000);
    let millis = samples
        .iter()
        .map(|&nanos| format!(" {:.3}", nanos as f64 / 1e6));
    let round_trips = format!("fra.example :{}\n", millis.collect::<String>());
    let remote_scenario = STORE
        .replace(r#"at = "FRA""#, r#"at = "SIN""#)
        .replace(r#"network.rtt.constant = "0s""#, "");
    let store_latency = calibrate_and_run("pgbench.log", &log(&samples), STORE);
    let network_latency = calibrate_and_run("fping-sin.txt", &round_trips, &remote_scenario);
    samples.sort_unstable();

    let empirical_p999 = samples[99_900] as f64 / 1e6;
    let [p50, p90, p95, p99] = [0.5, 0.9, 0.95, 0.99].map(reference_quantile);
    for (stat, expected) in [
        ("p50", p50),
        ("p90", p90),
        ("p95", p95),
        ("p99", p99),
        ("p99.9", empirical_p999),
    ] {
        for simulated in [store_latency(stat), network_latency(stat)] {
            assert!(
                (simulated / expected - 1.0).abs() < 0.05,
                "{stat}: {simulated} ms for {expected} ms"
            );
        }
    }
}

/// Simulates one trial of a FIFO M/G/2 queue at 58 requests/s, drawing service times from
/// `samples`. Returns latencies in seconds, in arrival order.
fn simulate_two_server_queue(samples: &[u64], trial: u32) -> Vec<f64> {
    let mut rng = RngStream::for_trial(6, trial).rng();
    let mut now = 0.0;
    let mut free_at = [0.0f64; 2];
    let mut latencies = Vec::new();
    while now < 1000.0 {
        now -= math::ln(1.0 - rng.random::<f64>()) / 58.0;
        let server = usize::from(free_at[1] < free_at[0]);
        let service = samples[rng.random_range(0..samples.len())] as f64 / 1e9;
        free_at[server] = free_at[server].max(now) + service;
        latencies.push(free_at[server] - now);
    }
    latencies
}

/// Near saturation, queueing delay depends on the entire service time distribution. Expected values
/// come from a standalone queue simulation with the same trial count and duration.
///
/// A few extreme samples dominate p99, so the test uses stratified sampling and pools 60 trials
/// from each simulation.
#[test]
#[ignore = "slow"]
fn latency_near_saturation_matches_reference_queue() {
    const TRIALS: u32 = 60;
    let samples = stratified_samples(100_000);
    let mut latencies: Vec<f64> = (0..TRIALS)
        .flat_map(|trial| simulate_two_server_queue(&samples, trial))
        .collect();
    latencies.sort_unstable_by(f64::total_cmp);

    let busy = STORE
        .replace("250/s", "58/s")
        .replace("trials = 4", &format!("trials = {TRIALS}"))
        + "[site.store]\nat = 'replicas'\nconcurrency = 2\n";
    let simulated = calibrate_and_run("pgbench.log", &log(&samples), &busy);

    for (stat, percent, tolerance) in [("p50", 50, 0.05), ("p99", 99, 0.2)] {
        let expected = 1e3 * latencies[latencies.len() * percent / 100];
        let simulated = simulated(stat);
        assert!(
            (simulated / expected - 1.0).abs() < tolerance,
            "{stat}: {simulated} ms for {expected} ms"
        );
    }
}
