//! Hits of a cache with a TTL from the fill. The time between two fetches of a key consists of the
//! fetch (D), the TTL (T) and, for Poisson reads with rate λ, 1/λ on average until the next read.
//! This is a renewal process with 1 + λ(D + T) reads per cycle (J. Jung, A. Berger, H.
//! Balakrishnan, Modeling TTL-based Internet caches, INFOCOM 2003).

use indoc::formatdoc;

use edgelag_sim::Execution;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{
    agrees, agrees_within, agrees_within_resolution, load, run, run_with_execution,
};

use super::edge_and_origin;

/// λT/(1 + λT) for λ = 0.5, T = 60; fetches per second λ/(1 + λT).
#[test]
fn hit_ratio_matches_renewal_formula() {
    let text = edge_and_origin("201000s", "ttl = '60s'")
        .readers("edge", "0.5/s")
        .writers("origin", "0/s");
    let result = run(&text.text());
    result.assert_reads("hit_ratio", "rate", 0.967_741_935_483_871);
    result.assert_reads("origin_requests", "rate", 0.016_129_032_258_064_516);
}

/// Coalesced fetches of D = 0.4, λ = 2, T = 5. Of the 1 + λ(D + T) reads per cycle, λT hit, λD are
/// coalesced and wait D/2 on average, and one fetches and waits D.
#[test]
#[ignore = "slow"]
fn coalesced_reads_wait_for_slow_fetch() {
    let text = edge_and_origin("151000s", "ttl = '5s'")
        .network("legs.request = '400ms'")
        .readers("edge", "2/s")
        .writers("origin", "0/s");
    let result = run(&text.text());
    result.assert_reads("hit_ratio", "rate", 0.847_457_627_118_644);
    result.assert_reads("coalesced_ratio", "rate", 0.067_796_610_169_491_53);
    agrees("misses", result.origin_fraction(), 0.084_745_762_711_864_4);
    result.assert_reads("latency", "mean", 0.047_457_627_118_644_07);

    // A share of 0.0847 waits 0.4 s, and 0.0678 wait uniformly less, so the 95th percentile is
    // 0.4 s.
    agrees_within_resolution("p95", result.read("latency", "p95"), 0.4);
}

/// Fetches take an exponential time D with mean m. Per cycle, one read waits for D, and λE(D − x)+
/// of the coalesced reads wait longer than x. Latency exceeds x with probability exp(−x/m)(1 +
/// λm)/(1 + λ(m + T)); λ = 2, m = 0.1, T = 5.
#[test]
#[ignore = "slow"]
fn latency_with_exponential_fetch_times() {
    let text = edge_and_origin("301000s", "ttl = '5s'")
        .network("legs.request.exponential.mean = '100ms'")
        .readers("edge", "2/s")
        .writers("origin", "0/s");
    let result = run(&text.text());
    result.assert_reads("latency", "mean", 0.010_714_285_714_285_714);
    for (stat, seconds) in [
        ("p95", 0.076_214_005_204_689_67),
        ("p99", 0.237_157_796_448_099_77),
    ] {
        agrees_within_resolution(stat, result.read("latency", stat), seconds);
    }
}

/// Σ p λ T/(1 + pλT) · p over Zipf popularities p ~ i^-0.9 of 1,000 keys, λ = 100, T = 10.
#[test]
#[ignore = "slow"]
fn zipf_hit_ratio_matches_per_key_sum() {
    let text = edge_and_origin("3500s", "ttl = '10s'")
        .keys("count = 1000, popularity.zipf = 0.9")
        .readers("edge", "100/s")
        .writers("origin", "0/s");
    let result = run(&text.text());
    let hit_ratio = 0.671_678_009_441_932_9;
    result.assert_reads("hit_ratio", "rate", hit_ratio);
    agrees("misses", result.origin_fraction(), 1.0 - hit_ratio);
    result.assert_reads("origin_requests", "rate", 32.832_199_055_806_726);
}

/// One read per second and T = 2.5: every third read fetches, and ⌊T⌋/(1 + ⌊T⌋) hit.
#[test]
fn every_third_periodic_read_misses() {
    let text = edge_and_origin("4000s", "ttl = '2500ms'")
        .clients("readers", "edge", "arrivals.every = '1s'")
        .writers("origin", "0/s");
    let result = run(&text.text());
    let requests: Vec<(u64, u64)> = result
        .per_trial(|counters| (counters.all.first.hits, counters.all.origin_requests))
        .collect();
    assert_eq!(requests, [(2_000, 1_000); 20]);
    assert!((result.read("hit_ratio", "rate").value - 2.0 / 3.0).abs() < 1e-12);
}

/// With a TTL of 0, coalesced reads of a key cannot share a response. Each fetch takes D = 0.1 s,
/// and the next one begins when it ends: an M/D/1 queue with λ = 5, in which a read takes D +
/// λD²/(2(1 − λD)) = 0.15 s. Each fetch begins after its read, so no read is stale.
#[test]
#[ignore = "slow"]
fn zero_ttl_serializes_coalesced_reads() {
    let at_edge = edge_and_origin("5000s", "ttl = '0s'");
    let at_upper = edge_and_origin("5000s", "ttl = '0s', coalesce = false")
        .with("cache.upper = { ttl = '0s', at = ['edge'] }");
    for text in [at_edge, at_upper] {
        let text = text
            .network("rtt.constant = '100ms'")
            .readers("edge", "5/s")
            .writers("origin", "1/s");
        for execution in [Execution::Sequential, Execution::Partitioned] {
            let result = run_with_execution(execution, &text.text());
            agrees_within(0.02, "latency", result.read("latency", "mean"), 0.15, 0.0);
            assert_eq!(result.read("stale_rate", "rate").value, 0.0);
        }
    }
}

/// A thousand keys are first read after an exponential time with mean 0.5 s, live between 10 s and
/// 15 s, and are fetched at the next read, again after 0.5 s on average. Both waits G together
/// exceed g with probability e^−2g (1 + 2g). So the share of the keys that are fetched between 13 s
/// and 14 s is (1 − ∫ P(G > g) dg from 3 to 4) / 5 = 0.19835. If all lived for 10 s, 0.594 would be
/// fetched between 10 s and 11 s.
#[test]
fn ttl_jitter_spreads_origin_load() {
    let ttl = "ttl.uniform = { min = '10s', max = '15s' }";
    let text = edge_and_origin("60s", ttl)
        .keys("count = 1000")
        .readers("edge", "2000/s")
        .text();
    let result = run(&text.replace("warmup = '1000s'", "warmup = '0s'\nstart = 'cold'"));
    let refetch_fraction = result.fraction(|counters| {
        let cached = counters.all.timeline[13].cached;
        (cached.of - cached.hits, 1_000)
    });
    // 20,000 keys have a relative standard error of 1.4%.
    agrees_within(0.05, "fetched keys", refetch_fraction, 0.19835, 0.0);
}

/// The highest rate of requests to the origin after a cold start.
fn origin_peak(ttl: &str) -> IntervalEstimate {
    let text = formatdoc! {"
        trials = 20
        start = 'cold'
        warmup = '1s'
        duration = '60s'
        locations.own.a = {{}}
        network.rtt.constant = '0s'
        [namespace.kv]
        keys = {{ count = 1_000, popularity = 'uniform' }}
        replicas = ['a']
        replication.single = {{}}
        cache.edge.{ttl}
        [client.users]
        at = 'a'
        namespace = 'kv'
        arrivals.poisson = '2000/s'
    "};
    let warmup = load(&text).cases[0].warmup.as_secs_f64();
    let peaks: Vec<(f64, u64)> = run(&text)
        .per_trial(|counters| {
            let measured = counters
                .timeline
                .iter()
                .filter(|slice| slice.from >= warmup);
            (
                measured
                    .map(|slice| slice.counts.origin as f64 / (slice.to - slice.from))
                    .fold(0.0, f64::max),
                1,
            )
        })
        .collect();
    edgelag_stats::ratio_with_interval(&peaks).unwrap()
}

/// 1,000 keys, each read twice a second, in empty caches with a TTL of 10 s. A key is fetched at
/// its first read, and again at the first read after 10 s. Both waits are exponential with mean
/// 1/2 s, and their sum is below 1 s with probability 1 − 3e⁻². So many keys are fetched between 10
/// and 11 s, the busiest second after the first one. With random times to live, their fetches are
/// spread over the next seconds.
#[test]
fn synchronized_expiry_spikes_origin_load() {
    let expected = 1_000.0 * (1.0 - 3.0 * (-2.0_f64).exp());
    agrees_within(0.02, "peak", origin_peak("ttl = '10s'"), expected, 0.0);
    assert!(origin_peak("ttl.uniform = { min = '10s', max = '15s' }").value < 300.0);
}
