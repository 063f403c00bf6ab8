//! Tests multi-key reads, where one request fans out and waits for its slowest key.

use edgelag_test_support::lab::{CaseResult, agrees, run};
use edgelag_test_support::scenario_text::scenario;

/// Each request reads k = 5 of 2,000 keys, for a per-key rate of λ = 0.2/s. With TTL T = 10 s, the
/// hit ratio is h = λT/(1 + λT) = 2/3. Any miss costs a D = 10 ms fetch, so the mean latency is D(1
/// − h^k). The formula ignores coalesced reads, which are under λD = 0.2% of the total.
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

/// Simulates four-key reads whose per-key latency is exponential with mean m = 20 ms. Appends
/// `client_fields` to the client group's TOML table.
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

/// The maximum of four exponentials with mean m averages m(1 + 1/2 + 1/3 + 1/4). The access delay
/// of 3 ms each way applies once per request.
#[test]
#[ignore = "slow"]
fn request_waits_for_last_response() {
    let latency = run_four_key_reads("access = '3ms'").read("latency", "mean");
    agrees("latency", latency, 0.006 + 0.02 * (25.0 / 12.0));
}

/// All four keys must beat a timeout of twice the mean per-key latency, so availability is (1 −
/// e^(−2))^4.
#[test]
#[ignore = "slow"]
fn request_times_out_if_any_key_is_late() {
    let availability = run_four_key_reads("timeout = '40ms'").availability("read");
    agrees("answered", availability, 0.558_973_154_307_191_4);
}
