//! Checks that sampling doesn't bias the estimates from tracked writes and probes.

use edgelag_experiment::{Check, InconclusiveReason, Status};
use edgelag_test_support::sample_comparison::SamplingComparison;

use crate::flows::check;

const SAMPLE: u32 = 20_000;
/// Allows an error of one histogram bucket width.
const TOLERANCE: f64 = 0.002;

/// Builds a scenario with 100,000 operations per trial, of which sampling keeps about a fifth.
///
/// Hot keys are cached everywhere and cold keys almost nowhere, so an unweighted sample would
/// greatly overestimate staleness.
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

/// Evaluates `threshold` over two sampled trials, with edge caches in front of `store`.
fn check_sampled(threshold: &str, store: &str) -> Check {
    let store = format!("{store}\ncache.edge.ttl = '2s'");
    let text = scenario(&store).replace("trials = 20", "trials = 2");
    check(threshold, &format!("sample = {SAMPLE}\n{text}"))
}

/// The lossy store misses one write in a million and repairs it within a minute. Two trials (20,000
/// writes) rarely observe a miss, but one is possible, so a 5 s staleness threshold must be
/// inconclusive. The quorum store passes, because its 2 s TTL and subsecond delays guarantee
/// staleness under 5 s.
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
