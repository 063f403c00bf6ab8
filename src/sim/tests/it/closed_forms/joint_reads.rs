//! Reads of several keys with one request, whose latency is that of the slowest key.

use edgelag_test_support::lab::{CaseResult, agrees, run};
use edgelag_test_support::scenario_text::scenario;

/// Each of 2,000 keys is read at λ = 0.2/s through a cache with T = 10 s, k = 5 keys at a time. A
/// key misses with probability 1 − h = 1/(1 + λT), and a fetch takes D = 10 ms. So the mean latency
/// is D(1 − h^k), where h = 2/3, apart from reads that join a fetch: less than λD = 0.2%.
#[test]
fn slowest_key_determines_latency() {
    let text = scenario()
        .seed(20)
        .times("0s", "100s")
        .keys("count = 2000")
        .network("legs.request = '10ms'")
        .replicas(
            "origin",
            "quorum = { r = 1, w = 1, coordinator = { at = 'origin' } }",
        )
        .with("cache.edge.ttl = '10s'")
        .table("locations.own.edge", "")
        .table(
            "client.readers",
            "at = 'edge', arrivals.poisson = '80/s', steps = [{ read = 'store', keys = 5 }]",
        );

    let result = run(&text.text());
    result.assert_reads("hit_ratio", "rate", 2.0 / 3.0);
    result.assert_reads("latency", "mean", 0.008_683_127_572_016_46);
    result.assert_reads("throughput", "rate", 400.0);
}

/// Requests for four keys, each of which the replica answers after an exponential time of mean
/// m = 20 ms. The clients have these further fields.
fn run_four_key_reads(client_fields: &str) -> CaseResult {
    let text = scenario()
        .seed(20)
        .times("0s", "1000s")
        .keys("count = 50")
        .network("legs.request.exponential.mean = '20ms'")
        .replicas(
            "origin",
            "quorum = { r = 1, w = 1, coordinator = { at = 'origin' } }",
        )
        .table("locations.own.edge", "").table("client.readers",
            &format!("at = 'edge', arrivals.poisson = '20/s', steps = [{{ read = 'store', keys = 4 }}], {client_fields}"),
        );
    run(&text.text())
}

/// The latest of four keys takes m(1 + 1/2 + 1/3 + 1/4). The request itself has one delay of 3 ms
/// in each direction.
#[test]
#[ignore = "slow"]
fn request_waits_for_last_response() {
    let latency = run_four_key_reads("access = '3ms'").read("latency", "mean");
    agrees("latency", latency, 0.006 + 0.02 * (25.0 / 12.0));
}

/// A client that gives up after 2m needs all keys in time: (1 − e^(−2))^4.
#[test]
#[ignore = "slow"]
fn request_times_out_if_any_key_is_late() {
    let availability = run_four_key_reads("timeout = '40ms'").availability("read");
    agrees("answered", availability, 0.558_973_154_307_191_4);
}
