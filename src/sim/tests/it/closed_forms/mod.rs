//! Settings with an exact answer. Each test names its formula; rates are per second unless stated.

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

/// Clients read at `edge` through a cache. Writes are visible at `origin` immediately. Without
/// delays a fetch is instant.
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

/// Clients at `hub` coordinate their operations. Reads and writes each use random replicas, and
/// other replicas never receive the write.
fn random_quorums(n: usize, r: usize, w: usize) -> ScenarioText {
    let sizes = format!("n = {n}, r = {r}, w = {w}");
    let policy = format!(
        "quorum = {{ {sizes}, coordinator = 'local', reads_to = 'random', writes_to = 'random' }}"
    );
    scenario()
        .seed(20)
        .replicas(&location_names("r", n), &policy)
}

/// The names of this number of locations, such as `r1 r2 r3`.
fn location_names(prefix: &str, count: usize) -> String {
    (1..=count)
        .map(|number| format!("{prefix}{number}"))
        .collect::<Vec<_>>()
        .join(" ")
}

/// The share of committed updates that had not read the update before them.
fn blind_updates(result: &CaseResult) -> IntervalEstimate {
    result.fraction(|counters| (counters.all.updates.blind, counters.all.updates.committed))
}
