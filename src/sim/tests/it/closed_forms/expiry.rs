//! Checks value expiry in the store against closed forms. L is a value's lifetime.

use std::fmt::Write;

use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{
    CaseResult, agrees_within, load_with_file, reads, run_all, run_with_execution,
};
use edgelag_test_support::scenario_text::scenario;

/// Runs an uncached scenario in both execution modes, rewriting each of 100 keys at μ = 0.02/s. A
/// read finds a value only if the latest write hasn't expired.
fn run_with_rewrites(expires: &str) -> Vec<CaseResult> {
    let writers = format!("arrivals.poisson = '2/s', mix.write = 1, expires = {expires}");
    let text = scenario()
        .seed(20)
        .times("1000s", "7000s")
        .keys("count = 100, existing = 0")
        .replicas("origin", "single = {}")
        .readers("origin", "10/s")
        .clients("writers", "origin", &writers);
    [Execution::Sequential, Execution::Partitioned]
        .map(|execution| run_with_execution(execution, &text.text()))
        .into()
}

/// With Poisson write rate μ and lifetime L = 50 s, a read finds a value with probability 1 −
/// e^(−μL).
#[test]
#[ignore = "slow"]
fn value_exists_until_expiry() {
    for result in run_with_rewrites("'50s'") {
        result.assert_reads("not_found", "rate", 0.367_879_441_171_442_33);
        assert_eq!(result.read("stale_rate", "rate").value, 0.0);
    }
}

/// With write rate μ and exponential lifetimes of mean 1/ν = 150 s, each key is a two-state Markov
/// chain. A read should find a value with probability μ/(μ + ν).
#[test]
#[ignore = "slow"]
fn exponential_lifetimes_match_closed_form() {
    for result in run_with_rewrites("{ exponential = { mean = '150s' } }") {
        result.assert_reads("not_found", "rate", 0.25);
    }
}

/// Builds a scenario of duration H = 250 s that writes 1,000 keys once, at 50 s, with lifetime L =
/// 100 s. Clients read each key at λ = 0.2/s through a cache with TTL T = 10 s.
fn write_once_scenario() -> Scenario {
    let mut trace = "time,key,op,expires\n".to_owned();
    for key in 0..1_000 {
        writeln!(trace, "50,k{key},set,100").expect("a text");
    }

    let text = scenario()
        .seed(20)
        .times("0s", "250s")
        .keys("count = 1000, existing = 0")
        .replicas("origin", "single = {}")
        .with("cache.edge.ttl = '10s'")
        .readers("edge", "200/s")
        .clients(
            "writer",
            "origin",
            "trace = { file = 't.csv', start = '0' }",
        );
    load_with_file(&text.text(), &trace)
}

/// Caches know each value's expiry time, so only the write causes stale reads.
///
/// With per-key read rate λ and TTL T, the key is cached with probability λT/(1 + λT) when the
/// write lands. The entry's remaining TTL is uniform on [0, T), so it serves λT/2 more hits on
/// average. That gives λ²T²/(2(1 + λT)) stale reads per key, or a stale rate of T²λ/(2(1 + λT)H)
/// over a trial of duration H.
#[test]
fn caches_do_not_serve_expired_values() {
    let result = run_all(&write_once_scenario()).remove(0);
    result.assert_reads("hit_ratio", "rate", 2.0 / 3.0);
    result.assert_reads("not_found", "rate", 0.613_333_333_333_333_3);

    let expected = 0.013_333_333_333_333_334;
    agrees_within(
        0.03,
        "stale",
        result.read("stale_rate", "rate"),
        expected,
        0.0,
    );

    let edge = result.fraction(|counters| {
        (
            counters.all.causes[Cause::EdgeCache as usize],
            reads(counters),
        )
    });
    assert_eq!(edge.value, 0.0);

    // In the worst case, an entry cached just before the write stays stale for T.
    assert_eq!(result.stale_by(10.0).value, 0.0);
    assert!(result.stale_by(9.5).value > 0.0);
}
