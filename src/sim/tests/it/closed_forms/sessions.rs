//! Checks read-your-writes and monotonic-reads violation rates against closed-form results.

use edgelag_scenario::Scenario;
use edgelag_sim::oracle::Guarantee;
use edgelag_sim::{History, record_trial};
use edgelag_stats as stats;
use edgelag_test_support::lab::{agrees, agrees_within, load, run};
use edgelag_test_support::scenario_text::scenario;

use super::{edge_and_origin, random_quorums};

/// A user writes at the origin and, after a delay d, reads the key back through an edge cache with
/// TTL T = 60 s and total read rate λ = 0.5. The read misses the write if a live entry is older
/// than d. The probability is:
///
/// - λ(T − d)/(1 + λT) for a constant d = 10 s.
/// - λ(T − (1 − e^(−θT))/θ)/(1 + λT) for an exponential d with rate θ = 0.1.
///
/// Read-backs are also Poisson and make up a fifth of λ. Users almost never write twice within T.
///
/// A write becomes visible when the entry expires. The key is cached with probability 30/31 and its
/// remaining TTL is uniform on [0, T], so the mean staleness window is 30/31 · T/2.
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

/// If g writes land between a user's write and read, the read misses all 1 + g writes with
/// probability (C(N−W, R)/C(N, R))^(1+g). This is k-staleness for non-expanding quorums from the
/// Probabilistically Bounded Staleness (PBS) paper, with k = 1 + g. The user writes every 4 s, and
/// other clients write every second.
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

/// After a user reads the latest version, the next read regresses with probability (C(N−W, R)/C(N,
/// R))^(1+g). This is the monotonic-reads formula from the PBS paper, where g = 2 is the number of
/// writes per read.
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

/// Runs `trial` and returns `(monotonic-reads violations, reads)`, counting only reads whose
/// preceding read saw the latest version.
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

/// In a read-only workload, every entry satisfies every session token. The hit ratio stays at the
/// usual λT/(1 + λT), with λ = 0.5/s and T = 10 s.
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
