//! Session guarantees of users who read at another location than they write, or continue reading.

use edgelag_scenario::Scenario;
use edgelag_sim::oracle::Guarantee;
use edgelag_sim::{History, record_trial};
use edgelag_stats as stats;
use edgelag_test_support::lab::{agrees, agrees_within, load, run};
use edgelag_test_support::scenario_text::scenario;

use super::{edge_and_origin, random_quorums};

/// A user writes at the origin and reads at an edge d later, through a cache with TTL T and λ reads
/// per second in total. It misses its own write if the cache was filled more than d ago and still
/// serves the entry: λ(T − d)/(1 + λT). For an exponential d with rate θ this is λ(T − (1 −
/// e^(−θT))/θ)/(1 + λT). Here λ = 0.5, T = 60, d = 10, θ = 0.1. A fifth of the reads at the edge
/// are of such users, also in a Poisson process. Hardly any user writes twice within T.
///
/// The time E from the write until the entry expires is uniform up to T. The edge returns the write
/// from then on. An entry exists in 30 of 31 cases, so the old value lasts 30/31 · T/2 on average.
#[test]
#[ignore = "slow"]
fn ttl_cache_violates_read_your_writes() {
    for (after, expected) in [
        ("constant = '10s'", 0.806_451_612_903_225_8),
        ("exponential.mean = '10s'", 0.806_851_411_641_397_7),
    ] {
        let steps = format!(
            "steps = [{{ write = 'store', session = 'user' }}, {{ read = 'store', at = 'edge', session = 'user', after.{after} }}]"
        );
        let writers = format!("arrivals.poisson = '0.1/s', sessions.users = 1_000_000, {steps}");
        let text = edge_and_origin("201000s", "ttl = '60s'")
            .visibility("delays = [], writes = 1")
            .readers("edge", "0.4/s")
            .clients("writers", "origin", &writers);
        let result = run(&text.text());
        agrees(
            after,
            result.read("read_your_writes_violations", "rate"),
            expected,
        );
        agrees("missed", result.missed_own_writes(), expected);

        let mean = result.read("staleness", "mean");
        agrees_within(0.01, "stale for", mean, 30.0 / 31.0 * 30.0, 0.0);
        result.assert_reads("hit_ratio", "rate", 30.0 / 31.0);
    }
}

/// A user reads after its own write and g further writes. It misses all of them with probability
/// (C(N−W, R)/C(N, R))^(1+g) (PBS, k-staleness of non-expanding quorums, k = 1 + g). Other clients
/// write once a second, the user every 4 s.
#[test]
#[ignore = "slow"]
fn random_quorums_violate_read_your_writes() {
    struct Example {
        n: usize,
        r: usize,
        w: usize,
        intervening_writes: u32,
        expected: f64,
    }
    let examples = [
        Example {
            n: 3,
            r: 1,
            w: 1,
            intervening_writes: 2,
            expected: 0.296_296_296_296_296_3,
        },
        Example {
            n: 5,
            r: 2,
            w: 2,
            intervening_writes: 0,
            expected: 0.3,
        },
    ];

    for Example {
        n,
        r,
        w,
        intervening_writes,
        expected,
    } in examples
    {
        let steps = format!(
            "steps = [{{ write = 'store' }}, {{ read = 'store', after = '{intervening_writes}s' }}]"
        );
        let text = random_quorums(n, r, w)
            .times("0s", "120000s")
            .clients(
                "user",
                "hub",
                &format!("arrivals.every = '4s', sessions.users = 1, {steps}"),
            )
            .clients("others", "hub", "arrivals.every = '1s', mix.write = 1");

        let result = run(&text.text());
        let label = format!("N = {n}, R = {r}, W = {w}, {intervening_writes} further writes");
        agrees(
            &label,
            result.read("read_your_writes_violations", "rate"),
            expected,
        );
    }
}

/// A user reads the newest version, and g = 2 writes follow before its next read. It returns an
/// older version with probability (C(N−W, R)/C(N, R))^(1+g) (PBS, monotonic reads, where g is the
/// ratio of write and read rates).
#[test]
#[ignore = "slow"]
fn random_quorums_violate_monotonic_reads() {
    let text = random_quorums(3, 1, 1)
        .times("0s", "120000s")
        .clients(
            "user",
            "hub",
            "arrivals.every = '2s', mix.read = 1, sessions.users = 1",
        )
        .clients("others", "hub", "arrivals.every = '1s', mix.write = 1");

    let scenario = load(&text.text());
    let counts: Vec<(u64, u64)> = (0..20)
        .map(|trial| count_regressions(&scenario, trial))
        .collect();
    agrees(
        "monotonic reads",
        stats::fraction_with_interval(&counts, u64::MAX).expect("there are reads"),
        0.296_296_296_296_296_3,
    );
}

/// Among reads that follow a read of the newest version: those that return an older one, and all.
fn count_regressions(scenario: &Scenario, trial: u32) -> (u64, u64) {
    let (_, history) = record_trial(&scenario.cases[0], trial).expect("nothing waits");
    let violations = history.violations();
    let History { records, .. } = history;

    let mut newest = 0;
    let mut saw_newest = false;
    let mut regressions = 0;
    let mut reads = 0;
    for (record, violated) in records.iter().zip(violations) {
        if record.is_write() {
            newest = record.version().number();
            continue;
        }

        if saw_newest {
            reads += 1;
            if violated.contains(Guarantee::MonotonicReads) {
                regressions += 1;
            }
        }
        saw_newest = record.version().number() == newest && newest > 0;
    }

    (regressions, reads)
}

/// Without writes no entry is older than a session token, so the cache hits as without tokens:
/// λT/(1 + λT), here for λ = 0.5/s and T = 10 s.
#[test]
fn session_tokens_do_not_bypass_cache() {
    let text = scenario()
        .seed(20)
        .times("0s", "2000s")
        .keys("count = 20")
        .replicas("origin", "primary-backup = { primary = 'origin' }")
        .with("cache.edge.ttl = '10s'")
        .clients(
            "users",
            "edge",
            "arrivals.poisson = '10/s', sessions.users = 5",
        )
        .with("token.when_behind = 'wait'");
    agrees(
        "hits",
        run(&text.text()).read("hit_ratio", "rate"),
        5.0 / 6.0,
    );
}
