//! Followed writes and probes estimate the same in a sample as in a full run.

use edgelag_experiment::{Check, InconclusiveReason, Status};
use edgelag_test_support::sample_comparison::SamplingComparison;

use crate::flows::check;

const SAMPLE: u32 = 20_000;
/// The width of a bucket of a histogram.
const TOLERANCE: f64 = 0.002;

/// Each trial has 100,000 operations, of which a sample simulates about a fifth. Writes to hot keys
/// meet an entry in every cache, and those to the others mostly none. So unweighted times are far
/// too long.
fn scenario(store: &str) -> String {
    format!(
        r#"
trials = 20
duration = "1000s"
network = {{ rtt.constant = "100ms", jitter.exponential.mean = "20ms" }}
[namespace.kv]
keys = {{ count = 2000, popularity.zipf = 0.9 }}
replicas = ["IAD", "FRA", "SIN"]
visibility.delays = ["0s", "1s"]
{store}
[client.users]
at = ["SJC", "IAD", "FRA", "NRT"]
per_location = true
namespace = "kv"
arrivals.poisson = "25/s"
mix = {{ read = 0.9, write = 0.1 }}
"#
    )
}

const QUORUM: &str = "replication.quorum = { r = 1, w = 1 }";

#[test]
#[ignore = "slow"]
fn sampled_cache_staleness_matches_full_run() {
    for caches in [
        "cache.edge.ttl = '2s'",
        "cache = { edge.ttl = '2s', upper = { ttl = '2s', at = ['IAD'] } }",
        "cache.edge = { ttl = '2s', purge.loss = 0.3 }",
    ] {
        let runs = SamplingComparison::run(&scenario(&format!("{QUORUM}\n{caches}")), SAMPLE);
        for stat in ["mean", "p50"] {
            runs.assert_agree(stat, TOLERANCE, |run| run.read("staleness", stat));
        }
        runs.assert_agree("probes", TOLERANCE, |run| {
            run.fresh_at("probe", "elsewhere", 1.0)
        });
    }
}

#[test]
#[ignore = "slow"]
fn sampled_quorum_staleness_matches_full_run() {
    let runs = SamplingComparison::run(&scenario(QUORUM), SAMPLE);

    runs.assert_agree("mean", TOLERANCE, |run| run.read("staleness", "mean"));
    runs.assert_agree("thresholds", TOLERANCE, |run| {
        run.read("fresh_at_commit", "rate")
    });
    runs.assert_agree("probes", TOLERANCE, |run| {
        run.fresh_at("probe", "elsewhere", 0.0)
    });
}

/// Checks a threshold in two sampled trials, with edge caches in front of the store.
fn check_sampled(threshold: &str, store: &str) -> Check {
    let store = format!("{store}\ncache.edge.ttl = '2s'");
    let text = scenario(&store).replace("trials = 20", "trials = 2");
    check(threshold, &format!("sample = {SAMPLE}\n{text}"))
}

/// By hand: a store misses one write in a million, and gets it within a minute. The 20,000 writes
/// of two trials hardly show that, and a sample must not rule it out. Without such misses, entries
/// of 2 s and delays of less than a second keep any old value below 5 s.
#[test]
fn sampled_max_passes_only_if_guaranteed() {
    let lossy_store = "replication.stores = { ack = 'first', read = 'nearest', \
                   repair = { missed = 1e-6, crawler = '1min' } }";

    assert_eq!(
        check_sampled("staleness.max < 5s", QUORUM).status,
        Status::Pass
    );
    assert_eq!(
        check_sampled("staleness.max < 1s", lossy_store).status,
        Status::Fail
    );
    assert_eq!(
        check_sampled("staleness.max < 65s", lossy_store).status,
        Status::Pass
    );

    let inconclusive_check = check_sampled("staleness.max < 5s", lossy_store);
    assert_eq!(
        inconclusive_check.inconclusive_reason,
        Some(InconclusiveReason::NotGuaranteed)
    );
    assert!(
        inconclusive_check
            .value
            .is_ok_and(|longest| longest.is_lower_bound)
    );
}
