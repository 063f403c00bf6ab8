//! Values that expire after a time L.

use std::fmt::Write;

use edgelag_scenario::Scenario;
use edgelag_sim::Execution;
use edgelag_sim::oracle::Cause;
use edgelag_test_support::lab::{
    CaseResult, agrees_within, load_with_file, reads, run_all, run_with_execution,
};
use edgelag_test_support::scenario_text::scenario;

/// 100 keys, each written at μ = 0.02/s. A read without caches finds a value if the last write is
/// not older than its time to live.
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

/// The last of many Poisson writes is younger than L with probability 1 − e^(−μL): L = 50 s.
#[test]
#[ignore = "slow"]
fn value_exists_until_expiry() {
    for result in run_with_rewrites("'50s'") {
        result.assert_reads("not_found", "rate", 0.367_879_441_171_442_33);
        assert_eq!(result.read("stale_rate", "rate").value, 0.0);
    }
}

/// With exponential times to live of mean 1/ν, a key changes between two states, so a read finds a
/// value with probability μ/(μ + ν): 1/ν = 150 s.
#[test]
#[ignore = "slow"]
fn exponential_lifetimes_match_closed_form() {
    for result in run_with_rewrites("{ exponential = { mean = '150s' } }") {
        result.assert_reads("not_found", "rate", 0.25);
    }
}

/// 1,000 keys that are written once, at 50 s, and expire at L = 100 s later, in a trial of H =
/// 250 s. Each is read at λ = 0.2/s through a cache with T = 10 s.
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

/// A cache holds an entry of the key for λT/(1 + λT) of the time, so also at the instant when the
/// key is written. Then its remaining time is uniform in [0, T), and λT/2 reads hit it. So the
/// write makes λ²T²/(2(1 + λT)) reads stale, that is T²λ/(2(1 + λT)H) of all. Caches know when a
/// value expires, so the expiry makes no read stale.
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

    // An entry that was stored just before the write ends T later.
    assert_eq!(result.stale_by(10.0).value, 0.0);
    assert!(result.stale_by(9.5).value > 0.0);
}
