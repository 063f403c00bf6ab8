//! Tests client groups that override their namespace's key popularity.
//!
//! As in `staleness`, a key with read rate l, write rate m, and TTL T has stale rate f(l, m) = l (T
//! − (1 − exp(−mT))/m)/(1 + lT). The base scenario has T = 10 and spreads 20 reads/s and 2 writes/s
//! over 50 keys with Zipf popularity p ~ 1/i.

use edgelag_sim::Execution;
use edgelag_test_support::lab::{agrees_within, run, run_with_execution};

use super::edge_and_origin;

/// Builds the base scenario, appending the TOML fields in `writers` to the writing client group.
fn base_scenario(duration: &str, writers: &str) -> String {
    edge_and_origin(duration, "ttl = '10s'")
        .keys("count = 50, popularity.zipf = 1.0")
        .readers("edge", "20/s")
        .clients(
            "writers",
            "origin",
            &format!("arrivals.poisson = '2/s', mix.write = 1{writers}"),
        )
        .text()
}

/// Checks that writers can override key popularity. In the module's notation, the stale rate is Σ p
/// f(20p, 2p) by default and Σ p f(20p, 2/50) with uniform writers.
#[test]
#[ignore = "slow"]
fn writers_override_key_popularity() {
    for (writers, expected) in [
        ("", INHERITED_STALE_RATE),
        (", keys.popularity = 'uniform'", UNIFORM_STALE_RATE),
    ] {
        let result = run(&base_scenario("4000s", writers));
        agrees_within(
            0.02,
            writers,
            result.read("stale_rate", "rate"),
            expected,
            0.0,
        );
    }
}

const INHERITED_STALE_RATE: f64 = 0.353_358_746_356_614_4;
const UNIFORM_STALE_RATE: f64 = 0.146_582_570_653_403_13;

/// Each trial randomly permutes the write popularities q. Averaging Σ p f(20p, 2q) over all
/// permutations gives a stale rate of Σ Σ p f(20p, 2q)/50.
#[test]
fn shuffling_permutes_key_popularity() {
    let result = run(&base_scenario("3000s", ", write_keys.shuffled = true"));
    agrees_within(
        0.3,
        "shuffled",
        result.read("stale_rate", "rate"),
        SHUFFLED_STALE_RATE,
        0.0,
    );
}

const SHUFFLED_STALE_RATE: f64 = 0.117_322_607_230_008_19;

/// Zipf readers in a uniform namespace must get the same hit ratio as the Zipf catalog test in
/// `ttl`, even without a warmup.
#[test]
fn readers_override_key_popularity() {
    for shuffled in ["", ", keys.shuffled = true"] {
        let readers = format!("arrivals.poisson = '100/s', keys.popularity.zipf = 0.9{shuffled}");
        let text = edge_and_origin("300s", "ttl = '10s'")
            .keys("count = 1000")
            .clients("readers", "edge", &readers);
        let result = run(&text.text().replace("warmup = '1000s'", ""));
        agrees_within(
            0.01,
            shuffled,
            result.read("hit_ratio", "rate"),
            0.671_678_009_441_932_9,
            0.0,
        );
    }
}

/// Two locations are each home to 500 of the 1,000 keys. Each issues 20 reads/s, 90% to home keys
/// and 10% to any key. A home key thus gets 20 (0.9/500 + 0.1/1000) = 0.038 reads/s, and a remote
/// key gets 0.002.
///
/// At 0.02 writes/s per key, the stale rate is 0.95 f(0.038, 0.02) + 0.05 f(0.002, 0.02). Without
/// locality, it would be f(0.02, 0.02) = 0.0156.
#[test]
#[ignore = "slow"]
fn reads_favor_home_keys() {
    let users = "arrivals.poisson = '20/s', keys.at_home = '90%'";
    let text = edge_and_origin("2000s", "ttl = '10s'")
        .keys("count = 1000")
        .clients("users", "edge far", users)
        .writers("origin", "20/s");
    for execution in EXECUTIONS {
        let result = run_with_execution(execution, &text.text());
        agrees_within(
            0.05,
            "at home",
            result.read("stale_rate", "rate"),
            AT_HOME_STALE_RATE,
            0.0,
        );
    }
}

const EXECUTIONS: [Execution; 2] = [Execution::Sequential, Execution::Partitioned];
const AT_HOME_STALE_RATE: f64 = 0.024_591_099_522_670_076;

/// A write-through cache is never stale if each key is accessed only from its home location. Once
/// locations share keys, each cache misses the other's writes.
#[test]
fn home_only_access_is_never_stale() {
    let stale_rates = |keys: &str| {
        let users = format!("arrivals.poisson = '20/s', mix = {{ read = 9, write = 1 }}{keys}");
        let text = edge_and_origin("1300s", "ttl = '10s', write_through = 1")
            .trials(4)
            .keys("count = 20");
        let text = text.clients("users", "edge far", &users).text();
        EXECUTIONS.map(|execution| {
            run_with_execution(execution, &text)
                .read("stale_rate", "rate")
                .value
        })
    };
    assert_eq!(stale_rates(", keys.at_home = 1"), [0.0; 2]);
    assert!(stale_rates("").iter().all(|&rate| rate > 0.1));
}
