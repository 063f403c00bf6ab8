//! Clients that choose keys by another popularity than their namespace. For reads of a key at rate
//! l, writes at rate m and a TTL of T, the share of stale reads is f(l, m) = l (T − (1 −
//! exp(−mT))/m)/(1 + lT), as in `staleness`. Here 50 keys with popularities p ~ 1/i are read 20
//! times per second in total and written twice; T = 10.

use edgelag_sim::Execution;
use edgelag_test_support::lab::{agrees_within, run, run_with_execution};

use super::edge_and_origin;

/// The scenario with these additional fields of the writers.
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

/// Σ p f(20p, 2p) if the writers use the popularity of the namespace, and Σ p f(20p, 2/50) if they
/// write all keys equally often.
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

/// The mean of Σ p f(20p, 2q) over all assignments of the popularities q to the keys: Σ Σ p f(20p,
/// 2q)/50. Each trial draws one of them.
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

/// Readers with the popularities of `ttl::a_zipf_catalog` in a namespace of equally popular keys
/// have its hit ratio, also from the start of a trial on.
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

/// Keys of users: of 1,000 keys, 500 are at home at each of two locations. Each location reads 20
/// times per second, 90% of that on its own keys and 10% on any key: its own keys 20 (0.9/500 +
/// 0.1/1000) = 0.038 times per second each, the others 0.002 times. All keys are written 0.02 times
/// per second. The stale share is 0.95 f(0.038, 0.02) + 0.05 f(0.002, 0.02), instead of f(0.02,
/// 0.02) = 0.0156 if both locations read all keys equally.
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

/// If users read and write only at home, and writes fill the cache there, no read is stale. If all
/// locations use all keys, reads miss the writes of the other location.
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
