//! Cross-checks three independent ways to measure write visibility: sampled time to visibility,
//! propagation tracking, and probes.

use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::{CaseResult, RESOLUTION, run, standard_error};
use edgelag_test_support::scenario_text::scenario;

/// Returns the allowed difference between two independent estimates of a fraction: four standard
/// errors plus the histogram resolution.
fn tolerance(first: &IntervalEstimate, second: &IntervalEstimate) -> f64 {
    4.0 * standard_error(first).hypot(standard_error(second)) + RESOLUTION
}

/// Simulates three replicas with two readers and a remote writer. Message delays are in the tens of
/// milliseconds.
fn run_store(replication: &str) -> CaseResult {
    let legs = "request.exponential.mean = '10ms', response.exponential.mean = '10ms', \
                read_request.exponential.mean = '20ms', read_response.exponential.mean = '20ms', \
                write_request.exponential.mean = '60ms', write_ack.exponential.mean = '5ms'";
    let text = scenario()
        .seed(31)
        .times("0s", "600s")
        .network(&format!("legs = {{ {legs} }}"))
        .namespace("kv")
        .replicas("a b c", replication)
        .visibility(
            "delays = ['0s', '10ms', '30ms', '80ms', '200ms'], from = ['near', 'a'], writes = 1",
        )
        .readers("near far", "1/s")
        .writers("writer", "1/s");
    run(&text.text())
}

/// A sampled read is fresh once its time to visibility has elapsed. The CDF of that time must
/// therefore match the fraction of fresh probes at every delay, however reads are routed.
#[test]
#[ignore = "slow"]
fn time_to_visibility_matches_probes() {
    for replication in [
        "quorum = { r = 1, w = 1 }",
        "quorum = { r = 2, w = 1 }",
        "quorum = { r = 1, w = 1, reads_to = 'nearest' }",
        "quorum = { r = 1, w = 1, reads_to = 'random' }",
        "quorum = { r = 2, w = 1, coordinator = 'local', reads_to = 'random' }",
        "quorum = { r = 1, w = 2, coordinator = { at = 'b' } }",
        "primary-backup = { primary = 'b', mode = 'asynchronous' }",
        "primary-backup = { primary = 'b', mode = { semi-synchronous = 1 }, read_from = 'primary' }",
        "stores = { ack = 'first', read = 'race' }",
        "stores = { ack = 'first', read = 'nearest' }",
    ] {
        let result = run_store(replication);
        for seconds in [0.0, 0.01, 0.03, 0.08, 0.2] {
            let sampled = result.fresh_at("threshold", "*", seconds);
            let probed = result.fresh_at("probe", "elsewhere", seconds);
            assert!(
                (sampled.value - probed.value).abs() <= tolerance(&sampled, &probed),
                "{replication} at {seconds} s: threshold {sampled:?} and probe {probed:?}"
            );
        }
    }
}

/// Checks that policies don't report time to visibility if their reads depend on the whole log or
/// their replicas can roll back. The metric is computed from a single write's delays, so these
/// policies rely on probes and client reads instead.
#[test]
fn history_dependent_reads_have_no_time_to_visibility() {
    for replication in [
        "primary-backup = { primary = 'b', bounds.age = '20ms' }",
        "primary-backup = { primary = 'b', bounds = { versions = 1, waits = 'reader' } }",
        "consensus = { leader = 'b', reads = 'local', bounds.versions = 1 }",
        "consensus = { leader = 'b', reads = 'follower' }",
        "consensus = { leader = 'b', reads.past = '50ms' }",
        "gossip = { every = '100ms', tombstones = '0s' }",
    ] {
        let curves = run_store(replication).curves.visibility;
        let has_curve = |source| curves.iter().any(|point| point.source == source);
        assert!(has_curve("probe"), "{replication}");
        assert!(!has_curve("threshold"), "{replication}");
    }
}

/// Simulates one edge cache in front of one replica, with propagation tracking and probes enabled.
/// The replica applies each write at commit time.
fn run_edge_cache(cache_settings: &str) -> CaseResult {
    let text = scenario()
        .seed(32)
        .times("20s", "2000s")
        .network("legs.response.exponential.mean = '400ms'")
        .namespace("kv")
        .replicas("origin", "quorum = { r = 1, w = 1 }")
        .with(&format!("cache.edge = {{ ttl = '2s', {cache_settings} }}"))
        .visibility("delays = ['500ms', '1s', '1500ms', '2s', '3s', '4s'], writes = 1")
        .readers("edge", "3/s")
        .writers("origin", "0.2/s");
    run(&text.text())
}

/// Estimates the fraction of writes that reach a location within `seconds`.
fn fraction_propagated(result: &CaseResult, seconds: f64) -> IntervalEstimate {
    let nanos = (seconds * 1e9) as u64;
    result.fraction(|counters| {
        let mut reached = 0;
        let mut total = 0;
        for location in counters.locations.iter().flatten() {
            for bucket in location.stale_times.sample.ended.buckets() {
                total += bucket.count;
                if bucket.value <= nanos {
                    reached += bucket.count;
                }
            }
        }
        (reached, total)
    })
}

/// With request coalescing, a cache never reverts to an older value, so the propagated fraction
/// must match the fraction of fresh probes.
#[test]
fn propagation_matches_probes() {
    for cache_settings in [
        "coalesce = true",
        r#"refresh_ahead = "500ms""#,
        r#"stale_while_revalidate = "1s""#,
    ] {
        let result = run_edge_cache(cache_settings);
        for seconds in [0.5, 1.0, 1.5, 2.0, 3.0, 4.0] {
            let propagated = fraction_propagated(&result, seconds);
            let probed = result.fresh_at("probe", "elsewhere", seconds);
            assert!(
                (propagated.value - probed.value).abs() <= tolerance(&propagated, &probed),
                "{cache_settings} at {seconds} s: spread {propagated:?} and probe {probed:?}"
            );
        }
    }
}

/// Without coalescing, a slow fetch can overwrite a newer value, so a probe may see a write that
/// the cache later reverts. The propagated fraction can therefore trail the fraction of fresh
/// probes, but must not exceed it.
#[test]
fn without_coalescing_propagation_is_no_faster_than_probes() {
    let result = run_edge_cache("coalesce = false");
    for seconds in [0.5, 1.0, 1.5, 2.0, 3.0, 4.0] {
        let propagated = fraction_propagated(&result, seconds);
        let probed = result.fresh_at("probe", "elsewhere", seconds);
        assert!(
            propagated.value <= probed.value + tolerance(&propagated, &probed),
            "at {seconds} s: spread {propagated:?} and probe {probed:?}"
        );
    }
}
