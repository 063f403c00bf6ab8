//! Failures, retries and hedged reads, compared with exact results.

use edgelag_experiment::{self as experiment, Status};
use edgelag_sim::Execution;
use edgelag_test_support::lab::{
    RESOLUTION, agrees, agrees_within, agrees_within_resolution, load, millis, run,
};
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// Responses take an exponential time with mean 10 ms. Requests time out after 20 ms, with up to
/// three immediate attempts; late responses are ignored. An operation fails with probability q³, q
/// = exp(−2), after 1 + q + q² attempts on average. Responses take 9.85… ms from the first start
/// (entry E5).
#[test]
#[ignore = "slow"]
fn request_timeout_triggers_retries() {
    assert_retry_metrics(
        &exponential_responses("1s", "2001s")
            .with("timeout = '20ms'")
            .clients("users", "here", RETRYING_CLIENT),
    );
}

/// The same if the client itself times out while its request continues.
#[test]
#[ignore = "slow"]
fn client_timeout_triggers_retries() {
    let users = format!("{RETRYING_CLIENT}, timeout = '20ms'");
    assert_retry_metrics(&exponential_responses("1s", "2001s").clients("users", "here", &users));
}

const RETRYING_CLIENT: &str =
    "arrivals.poisson = '100/s', retries = { retries = 2, backoff = '0s' }";

/// The responses of a single replica take an exponential time with mean 10 ms.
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

/// Responses take 10 ms on average, so none of 1,000 operations is repeated after 250 ms. This only
/// shows that the share is below 1 − 0.05^(1/1000) = 0.3%.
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

/// The quota allows one write per key and second. For Poisson writes with rate μ = 2, each accepted
/// write causes the rejection of those in the next second, and the next one arrives 1/μ later. One
/// in 1 + μ writes is accepted.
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

/// A rate limit is no minimum gap: all Poisson writes below 100/s are accepted, and 100 of 150
/// above it.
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

/// Two partitions accept 40 reads and 15 writes per second each. The first one has two of the three
/// keys, and receives 60 reads and 20 writes per second. The second one receives 30 and 10, and
/// accepts all.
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

/// Responses take an exponential time X with mean 10 ms. After d = 10 ms the client sends a hedged
/// read, which takes Y. The mean of min(X, d + Y) is 1 − exp(−1) + exp(−1)/2 in units of d, and
/// exp(−1) of the reads are hedged. Both times are independent, as their messages are.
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

/// Hedging after a measured quantile: d is the 0.95-quantile of min(X, d + Y). Up to d this equals
/// X, so d = 10 ln 20 ms, and one read in twenty is hedged. Beyond d, min(X, d + Y) exceeds t with
/// probability exp(−(2t − d)/10), so the 0.99-quantile is (d + 10 ln 100)/2 = 38.0 ms instead of 10
/// ln 100 = 46.1 ms. A quantile q estimated from n responses has a standard deviation of √(q(1 −
/// q)/n) and is slightly low, because hedging removes longer times. At the end of the warm-up n is
/// 25,000.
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
