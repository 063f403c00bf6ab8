//! Checks timeouts, retries, quotas, and hedged reads against closed-form results.

use edgelag_experiment::{self as experiment, Status};
use edgelag_sim::Execution;
use edgelag_test_support::lab::{
    RESOLUTION, agrees, agrees_within, agrees_within_resolution, load, millis, run,
};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// Response times are exponential with mean 10 ms, so an attempt hits the 20 ms timeout with
/// probability q = exp(−2). Clients make up to three attempts without backoff and ignore late
/// responses.
///
/// A read therefore averages 1 + q + q² attempts and fails with probability q³. Successful reads
/// average about 9.85 ms, measured from the start of the first attempt.
#[test]
#[ignore = "slow"]
fn request_timeout_triggers_retries() {
    assert_retry_metrics(
        &exponential_responses("1s", "2001s")
            .with("timeout = '20ms'")
            .clients("users", "here", RETRYING_CLIENT),
    );
}

/// A client-side timeout leaves the request in flight, but yields the same metrics as a request
/// timeout.
#[test]
#[ignore = "slow"]
fn client_timeout_triggers_retries() {
    let users = format!("{RETRYING_CLIENT}, timeout = '20ms'");
    assert_retry_metrics(&exponential_responses("1s", "2001s").clients("users", "here", &users));
}

const RETRYING_CLIENT: &str =
    "arrivals.poisson = '100/s', retries = { retries = 2, backoff = '0s' }";

/// Builds a single-replica scenario whose read response time is exponential with mean 10 ms.
fn exponential_responses(warmup: &str, duration: &str) -> ScenarioText {
    scenario()
        .seed(4)
        .times(warmup, duration)
        .network("legs.read_response.exponential.mean = '10ms'")
        .keys("count = 10")
        .replicas("here", "quorum = { r = 1, w = 1 }")
}

fn assert_retry_metrics(text: &ScenarioText) {
    let result = run(&text.text());
    result.assert_reads("error_rate", "timed_out", 0.002_478_752_176_666_359);
    agrees(
        "availability",
        result.availability("read"),
        1.0 - 0.002_478_752_176_666_359,
    );
    result.assert_reads("retries", "mean", 0.153_650_922_125_347);
    agrees_within_resolution(
        "latency",
        millis(result.read("latency", "mean")),
        9.850_905_300_589_325,
    );
}

/// With a 10 ms mean response time, none of the 1,000 reads hits the 250 ms timeout. Observing zero
/// retries only bounds the retry rate at 1 − 0.05^(1/1000) = 0.3% (the rule of three).
#[test]
fn zero_observed_retries_yield_upper_bound() {
    let text = exponential_responses("0s", "50s")
        .trials(2)
        .clients(
            "users",
            "here",
            "arrivals.every = '100ms', timeout = '250ms', retries.retries = 1",
        )
        .top_level("require = ['retries < 1%', 'retries < 0.1%']");

    let scenario = load(&text.text());
    let trials = experiment::run(&scenario.cases, 1, Execution::Partitioned, &|_| true).unwrap();
    let checks = experiment::ExperimentResults::new(&trials)
        .assessments
        .remove(0)
        .checks;
    let retries = checks[0].value.as_ref().unwrap().estimate;
    assert_eq!(retries.value, 0.0);
    assert_eq!(retries.n, 1000);

    let (_, bound) = retries.interval.unwrap();
    assert!((bound - (1.0 - 0.05f64.powf(1e-3))).abs() < 1e-9, "{bound}");
    assert_eq!(Status::Pass, checks[0].status);
    assert_eq!(Status::Inconclusive, checks[1].status);
}

/// Each accepted write blocks its key for one second. With Poisson writes at rate μ = 2, the next
/// write arrives 1/μ after that on average, so the quota admits one in 1 + μ writes.
#[test]
#[ignore = "slow"]
fn quota_admits_one_write_per_key_per_second() {
    let text = scenario()
        .seed(4)
        .times("100s", "50100s")
        .replicas("here", "quorum = { r = 1, w = 1 }")
        .with("quota.writes_per_key = '1/s'")
        .clients("users", "here", "arrivals.poisson = '2/s', mix.write = 1");
    let result = run(&text.text());
    agrees("taken", result.availability("write"), 1.0 / 3.0);
    agrees(
        "refused",
        result.write("error_rate", "throttled"),
        2.0 / 3.0,
    );
}

/// A 100/s quota caps the rate without enforcing a minimum gap between writes. It admits all
/// Poisson writes at 80/s, and two thirds of them at 150/s.
#[test]
#[ignore = "slow"]
fn quota_limits_per_key_write_rate() {
    for (rate, throttled) in [("80/s", 0.0), ("150/s", 1.0 / 3.0)] {
        let text = scenario()
            .times("10s", "510s")
            .replicas("here", "single = {}")
            .with("quota.writes_per_key = '100/s'")
            .clients(
                "users",
                "here",
                &format!("arrivals.poisson = '{rate}', mix.write = 1"),
            );
        agrees(
            rate,
            run(&text.text()).availability("write"),
            1.0 - throttled,
        );
    }
}

/// Each of two partitions admits 40 reads/s and 15 writes/s. The first owns two of the three keys,
/// so it receives 60 reads/s and 20 writes/s and throttles the excess. The second receives 30 and
/// 10, which fit the quota.
#[test]
fn quota_applies_per_partition() {
    let text = scenario()
        .times("10s", "510s")
        .keys("count = 3")
        .replicas("here", "single = {}")
        .with("quota = { reads = '40/s', writes = '15/s', partitions = 2 }")
        .readers("here", "90/s")
        .writers("here", "30/s");
    let result = run(&text.text());
    agrees("availability", result.availability("read"), 70.0 / 90.0);
    agrees("writes", result.availability("write"), 25.0 / 30.0);
}

/// The client hedges after d = 10 ms, so the latency is min(X, d + Y). The response times X and Y
/// come from separate messages and are independent exponentials with mean 10 ms. A read is hedged
/// with probability exp(−1), and the mean latency is d · (1 − exp(−1) + exp(−1)/2).
#[test]
#[ignore = "slow"]
fn fixed_delay_hedging_reduces_latency() {
    let users = "arrivals.poisson = '100/s', hedge.after = '10ms'";
    let result = run(&exponential_responses("1s", "1001s")
        .clients("users", "here there", users)
        .text());
    let hedge_rate = (-1.0f64).exp();
    result.assert_reads("hedges", "mean", hedge_rate);
    agrees(
        "latency",
        millis(result.read("latency", "mean")),
        10.0 * (1.0 - hedge_rate / 2.0),
    );
}

/// The hedge delay d tracks the observed p95 of min(X, d + Y), where X and Y are the two response
/// times. Hedging has no effect below d, so d = 10 ln 20 ms and 5% of reads are hedged. For t > d,
/// P(latency > t) = exp(−(2t − d)/10), which cuts the p99 from 10 ln 100 = 46.1 ms to (d + 10 ln
/// 100)/2 = 38.0 ms.
///
/// Estimating a q-quantile from n responses gives its level a standard error of √(q(1 − q)/n), with
/// n = 25,000 after warm-up. The estimate also runs slightly low because hedging trims the tail.
#[test]
#[ignore = "slow"]
fn p95_hedging_duplicates_five_percent_of_reads() {
    let users = "arrivals.poisson = '250/s', hedge.after.quantile = 0.95";
    let result = run(&exponential_responses("100s", "160s")
        .clients("users", "here there", users)
        .text());
    let standard_error = (0.05f64 * 0.95 / 25_000.0).sqrt();
    agrees_within(
        0.01,
        "hedged",
        result.read("hedges", "mean"),
        0.05,
        standard_error,
    );

    let hedge_delay = 10.0 * f64::ln(20.0);
    let unhedged_p99 = 10.0 * f64::ln(100.0);
    let expected = f64::midpoint(hedge_delay, unhedged_p99);
    let slack = RESOLUTION * expected + 10.0 * standard_error / 0.05 / 2.0;
    agrees_within(
        0.01,
        "p99",
        millis(result.read("latency", "p99")),
        expected,
        slack,
    );
}
