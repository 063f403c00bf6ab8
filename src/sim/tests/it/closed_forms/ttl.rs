//! Checks TTL cache hit ratios, latency, and origin load against renewal theory.
//!
//! The TTL starts when an entry is filled. With Poisson reads at rate λ, each key cycles through a
//! fetch (D), the TTL (T), and a wait for the next read (mean 1/λ). A cycle therefore averages 1 +
//! λ(D + T) reads (J. Jung, A. Berger, and H. Balakrishnan, "Modeling TTL-based Internet caches,"
//! INFOCOM 2003).

use indoc::formatdoc;

use edgelag_sim::Execution;
use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{
    agrees, agrees_within, agrees_within_resolution, load, run, run_with_execution,
};

use super::edge_and_origin;

/// With read rate λ = 0.5 and TTL T = 60 s, the hit ratio is λT/(1 + λT) and the fetch rate is
/// λ/(1 + λT).
#[test]
fn hit_ratio_matches_renewal_formula() {
    let text = edge_and_origin("201000s", "ttl = '60s'")
        .readers("edge", "0.5/s")
        .writers("origin", "0/s");
    let result = run(&text.text());
    result.assert_reads("hit_ratio", "rate", 0.967_741_935_483_871);
    result.assert_reads("origin_requests", "rate", 0.016_129_032_258_064_516);
}

/// Each cycle averages λT hits, one miss that waits the full fetch time D, and λD coalesced reads
/// with a mean wait of D/2. Here D = 0.4 s, λ = 2, and T = 5 s.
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

    // The p95 falls among the 8.47% of reads that wait the full 0.4 s. Waits for coalesced reads
    // (6.78%) are uniform between 0 and 0.4 s.
    agrees_within_resolution("p95", result.read("latency", "p95"), 0.4);
}

/// The fetch time D is exponential with mean m = 0.1 s. In each cycle, one miss waits D, and λE(D −
/// x)⁺ coalesced reads wait longer than x. That gives P(latency > x) = exp(−x/m)(1 + λm)/(1 + λ(m +
/// T)), with λ = 2 and T = 5 s.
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

/// The overall hit ratio is the weighted sum Σ p · pλT/(1 + pλT) over 1,000 keys with Zipf
/// popularity p ∝ i^-0.9. Here λ = 100 and T = 10 s.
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

/// With exactly one read per second and TTL T = 2.5 s, the hit ratio is ⌊T⌋/(1 + ⌊T⌋) = 2/3.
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

/// A zero-TTL response can't be shared, so coalescing serializes a key's fetches. The result is an
/// M/D/1 queue with λ = 5 and fetch time D = 0.1 s, whose mean latency is D + λD²/(2(1 − λD)) =
/// 0.15 s. No read is stale, because its fetch never starts before the read does.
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

/// After a cold start, each of 1,000 keys is refetched at time TTL + G. The TTL is uniform from 10
/// s to 15 s. G sums the waits for the first read and the first read after expiry, each exponential
/// with mean 0.5 s, so P(G > g) = e^(−2g) (1 + 2g).
///
/// The fraction refetched between 13 s and 14 s is (1 − ∫ P(G > g) dg from 3 to 4) / 5 = 0.19835. A
/// fixed 10 s TTL would concentrate 59.4% of refetches between 10 s and 11 s.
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
    // The 20,000 samples across all trials give a relative standard error of 1.4%.
    agrees_within(0.05, "fetched keys", refetch_fraction, 0.19835, 0.0);
}

/// Estimates the peak origin load after a cold start, in requests per second, excluding the 1 s
/// warm-up.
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
    let warmup = load(&text).cases[0].plan.warmup.as_secs_f64();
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

/// A cold start synchronizes expiry across 1,000 keys with a 10 s TTL, causing a thundering herd.
/// The waits for a key's first read and its first read after expiry are each exponential with mean
/// 0.5 s, and total under 1 s with probability 1 − 3e⁻². That fraction of keys is refetched between
/// 10 s and 11 s, the busiest second after the initial fill. TTL jitter flattens the spike.
#[test]
fn synchronized_expiry_spikes_origin_load() {
    let expected = 1_000.0 * (1.0 - 3.0 * (-2.0_f64).exp());
    agrees_within(0.02, "peak", origin_peak("ttl = '10s'"), expected, 0.0);
    assert!(origin_peak("ttl.uniform = { min = '10s', max = '15s' }").value < 300.0);
}
