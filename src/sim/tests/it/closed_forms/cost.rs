//! Checks billed origin requests and bytes against closed forms.

use edgelag_test_support::lab::{agrees, run};
use edgelag_test_support::scenario_text::scenario;

use super::edge_and_origin;

/// With read rate λ = 0.5 and TTL T = 60, the cache fetches λ/(1 + λT) = 0.016129 times per second.
/// Over a 30-day month (2,592,000 s), at 1,000 USD per million with the first 10,000 free, those
/// fetches cost 31.806 USD.
#[test]
fn miss_cost_matches_closed_form() {
    let text = edge_and_origin("201000s", "ttl = '60s'")
        .with("price.origin_requests = { each_million = 1_000, included = 10_000 }")
        .readers("edge", "0.5/s")
        .writers("origin", "0/s");
    let result = run(&text.text());
    for op in ["*", "origin_requests"] {
        agrees(
            "cost",
            result.metric(op, "cost", "per_month"),
            0.016_129_032_258_064_516 * 2_592.0 - 10.0,
        );
    }
}

/// Only delivered values count as billable bytes. Half of the 100 reads/s find a 1 kB value.
/// Response latency is exponential with mean 10 ms, so 1 − e^(−2) of the responses beat the 20 ms
/// timeout.
#[test]
#[ignore = "slow"]
fn only_delivered_values_count_as_origin_bytes() {
    let text = scenario()
        .seed(4)
        .times("0s", "2000s")
        .network("legs.read_response.exponential.mean = '10ms'")
        .keys("count = 10_000, existing = '50%', size = '1kB'")
        .replicas("here", "quorum = { r = 1, w = 1 }")
        .with("timeout = '20ms'")
        .clients("users", "here", "arrivals.poisson = '100/s'");

    let result = run(&text.text());
    result.assert_reads("origin_requests", "rate", 100.0);
    result.assert_reads("origin_bytes", "rate", 50_000.0 * (1.0 - (-2.0f64).exp()));
}
