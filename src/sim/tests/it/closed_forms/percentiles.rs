//! Checks that the simulator reproduces measured latencies, which are often just a few percentiles
//! from a dashboard.

use edgelag_test_support::lab::{CaseResult, RESOLUTION, agrees_within, millis, run};
use edgelag_test_support::scenario_text::scenario;

/// Simulates reads with no network or queueing delay, so their latency follows `service_time`.
fn run_with_service_time(service_time: &str) -> CaseResult {
    let text = scenario()
        .seed(3)
        .times("0s", "100s")
        .replicas("here", "single = {}")
        .readers("here", "500/s")
        .table(
            "site.store",
            &format!("at = 'here', concurrency = 1_000, service.read = {service_time}"),
        );
    run(&text.text())
}

/// Checks read latency against each `(statistic, milliseconds)` pair in `expected`, using a
/// relative `tolerance`.
#[track_caller]
fn assert_latencies(result: &CaseResult, tolerance: f64, expected: &[(&str, f64)]) {
    for &(stat, value) in expected {
        let latency = millis(result.read("latency", stat));
        agrees_within(tolerance, stat, latency, value, RESOLUTION * value);
    }
}

/// A log-normal fit to p50 = 12 ms and p99 = 80 ms has σ = ln(80 / 12) / 2.326348 and mean 12
/// exp(σ² / 2) ms.
#[test]
#[ignore = "slow"]
fn two_percentiles_define_log_normal() {
    let result = run_with_service_time("{ p50 = '12ms', p99 = '80ms' }");
    let expected = [
        ("p50", 12.0),
        ("p90", 34.124_1),
        ("p99", 80.0),
        ("p99.9", 149.152_4),
        ("mean", 16.733_6),
    ];
    assert_latencies(&result, 0.01, &expected);
}

/// Percentiles don't determine the mean: a bimodal distribution can share its p50 and p99 with a
/// log-normal. The fit must match an explicit mean without moving the percentiles.
#[test]
#[ignore = "slow"]
fn fit_matches_mean_and_percentiles() {
    for (mean, extra_fields) in [(14.0, ""), (25.0, ""), (19.0, ", p999 = '300ms'")] {
        let result = run_with_service_time(&format!(
            "{{ p50 = '12ms', p99 = '80ms', mean = '{mean}ms'{extra_fields} }}"
        ));
        assert_latencies(
            &result,
            0.01,
            &[("p50", 12.0), ("p99", 80.0), ("mean", mean)],
        );
    }
}

/// Per-leg delays stay independent even when another location pair has a measured RTT. Two
/// exponential legs with mean 40 ms sum to a gamma distribution with shape 2, so p50 = 1.678347 ·
/// 40 ms and p99 = 6.638352 · 40 ms.
#[test]
fn measured_rtt_does_not_affect_other_pairs() {
    let network = "rtt.between = { far = { here = { uniform = { min = '1ms', max = '2ms' } }, \
                   other = '1ms' }, other.here = '1ms' }, link = [{ from = ['other'], to = \
                   ['here'], legs = { request.exponential.mean = '40ms', \
                   response.exponential.mean = '40ms' } }]";
    let text = scenario()
        .seed(4)
        .times("0s", "100s")
        .network(network)
        .replicas("here", "single = {}")
        .readers("other", "500/s")
        .writers("far", "1/s");

    let result = run(&text.text());
    assert_latencies(&result, 0.005, &[("p50", 67.133_9), ("p99", 265.534_1)]);
}

/// The RTT is uniform from 100 to 200 ms, so its p90 is 190 ms. Read latency must follow that
/// distribution whichever hop crosses the link: client to store, coordinator to replica, or edge
/// cache to upper cache.
#[test]
#[ignore = "slow"]
fn request_and_response_sum_to_measured_rtt() {
    let between = "rtt.between.far.here = { uniform = { min = '100ms', max = '200ms' } }";
    let text = scenario()
        .seed(4)
        .times("0s", "100s")
        .network(between)
        .keys("count = 200_000");
    let direct = text.clone().replicas("here", "single = {}");
    let via_quorum = text
        .clone()
        .replicas("far here", "quorum = { r = 2, w = 2 }");
    let via_upper_cache = text
        .replicas("here", "single = {}")
        .with("cache.edge.ttl = '100ms', cache.upper = { at = ['here'], ttl = '100ms' }");

    for text in [direct, via_quorum, via_upper_cache] {
        let result = run(&text.readers("far", "500/s").text());
        let expected = [
            ("p50", 150.0),
            ("p90", 190.0),
            ("p99", 199.0),
            ("mean", 150.0),
        ];
        assert_latencies(&result, 0.005, &expected);
    }
}
