//! The cost of requests to the origin behind a cache with a TTL.

use edgelag_test_support::lab::{agrees, run};
use edgelag_test_support::scenario_text::scenario;

use super::edge_and_origin;

/// A cache makes λ/(1 + λT) fetches per second for λ = 0.5 and T = 60, so 0.016129
/// · 2,592,000 in a month of 30 days. At 1,000 USD per million after the first 10,000, this costs
/// 31.806 USD.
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

/// Half of 100 reads a second find a value of 1 kB. The responses take an exponential time with
/// mean 10 ms, and a share of 1 − e^(−2) arrives within the timeout. Nothing else is billed.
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
