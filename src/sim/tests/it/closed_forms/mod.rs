//! Validates the simulator against closed-form results. Each test gives its formula, with rates per
//! second unless noted.

mod capacity;
mod change_streams;
mod client_keys;
mod conflicts;
mod cost;
mod expiry;
mod failures;
mod faults;
mod joint_reads;
mod lost_writes;
mod merging;
mod percentiles;
mod policies;
mod purge;
mod queues;
mod quorum;
mod sessions;
mod staleness;
mod staleness_window;
mod tiers;
mod ttl;
mod visibility;

use edgelag_stats::IntervalEstimate;
use edgelag_test_support::lab::CaseResult;
use edgelag_test_support::scenario_text::{ScenarioText, scenario};

/// Builds a zero-latency scenario with an edge cache in front of one replica at `origin`. Fetches
/// are instantaneous, and writes are visible at the origin immediately.
fn edge_and_origin(duration: &str, cache: &str) -> ScenarioText {
    scenario()
        .seed(20)
        .times("1000s", duration)
        .replicas(
            "origin",
            "quorum = { r = 1, w = 1, coordinator = { at = 'origin' } }",
        )
        .with(&format!("cache.edge = {{ {cache} }}"))
}

/// Builds a scenario with `n` replicas and client-coordinated probabilistic quorums. Each read or
/// write picks its replicas at random, and writes never propagate to the rest.
fn random_quorums(n: usize, r: usize, w: usize) -> ScenarioText {
    let sizes = format!("n = {n}, r = {r}, w = {w}");
    let policy = format!(
        "quorum = {{ {sizes}, coordinator = 'local', reads_to = 'random', writes_to = 'random' }}"
    );
    scenario()
        .seed(20)
        .replicas(&location_names("r", n), &policy)
}

/// Returns `count` space-separated location names, such as `r1 r2 r3`.
fn location_names(prefix: &str, count: usize) -> String {
    (1..=count)
        .map(|number| format!("{prefix}{number}"))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns the fraction of committed updates that didn't see the preceding update.
fn blind_updates(result: &CaseResult) -> IntervalEstimate {
    result.fraction(|counters| (counters.all.updates.blind, counters.all.updates.committed))
}
